// Made by .ci/bundle from node/http/src/pages/shop/seats/start.js.
function P(e){let t=document.getElementById(e);if(!t)throw new Error(`The page lacks #${e}`);return t}function S(e,t=""){e.textContent!==t&&(e.textContent=t)}function v(e,t){P(e).hidden===!!t&&(P(e).hidden=
!t)}function G(e,t,n){for(;e.children.length<t;)e.append(n());for(;e.children.length>t;)e.lastElementChild?.remove();return Array.from(e.children)}function et(e,t,n){let s=o=>[o-1,o+1].filter(i=>e.rowAt[i]===e.rowAt[o]&&t(i)&&!n.includes(i));return[...new Set(n.flatMap(s))].filter(o=>e.rowOf(o).seats.length>2&&!s(o).length)}function lt(e,t,n,s){
let o={cost:1/0,run:[]};for(let i=0,a=0;i<e.count;i++){if(a=t(i)?e.rowOf(i).first===i?1:a+1:0,a<n)continue;let c=i-n+1,h=Math.hypot(e.x[c]-e.x[s],e.y[c]-e.y[s]);if(h>=o.cost)continue;let p=Array.from(
{length:n},(f,m)=>c+m),l=h+3*et(e,t,p).length;l<o.cost&&(o={cost:l,run:p})}return o.run}function ct(e,t,n){let o=n.every((a,c)=>a===n[0]+c&&e.rowAt[a]===e.rowAt[n[0]])?lt(e,t,n.length,n[0]):[];if(o.length)
return o;let i=n.filter(t);for(let a of n.filter(c=>!t(c)))i.push(...lt(e,c=>t(c)&&!i.includes(c),1,a));return i.sort((a,c)=>a-c)}var k={round:9,named:20,mouse:14,finger:32,near:44,most:72},Ot=8,ht=14,nt=13,dt=(e="")=>Uint8Array.from(atob(e),t=>t.charCodeAt(0)),ft=(e,t)=>(e[t>>3]>>(t&7)&1)===1,q=class{constructor(t){this.count=0,
this.rows=[],this.named=new Map;for(let n of t.rows){let s={...n,first:this.count};this.rows.push(s),this.named.get(n.name)?.push(s)||this.named.set(n.name,[s]),this.count+=n.seats.length}this.rowAt=new Uint32Array(
this.count);for(let[n,{first:s,seats:o}]of this.rows.entries())this.rowAt.fill(n,s,s+o.length);this.x=new Float64Array(this.count),this.y=new Float64Array(this.count),this.width=0,this.height=0,this.#e(),
this.#o()}rowOf(t){return this.rows[this.rowAt[t]]}nameOf(t){let{name:n,seats:s,first:o}=this.rowOf(t);return`${n}-${s[t-o]}`}numberOf(t){for(let n=t.indexOf("-");n>=0;n=t.indexOf("-",n+1))for(let{seats:s,
first:o}of this.named.get(t.slice(0,n))??[]){let i=s.indexOf(t.slice(n+1));if(i>=0)return o+i}return-1}#e(){let t=this.rows.flatMap(l=>l.at??[]);if(!t.length)return;let n=l=>t.reduce((f,m)=>Math.min(f,
(m[0]-l[0])**2+(m[1]-l[1])**2||1/0),1/0),s=t.length/31,i=Float64Array.from({length:31},(l,f)=>n(t[Math.floor(f*s)])).sort()[15],a=i<1/0?Math.sqrt(i):1,[c,h]=[0,1].map(l=>t.reduce((f,m)=>Math.min(f,m[l]),
1/0)),p=this.#t();for(let{at:l=[],first:f}of this.rows)for(let[m,[w,g]]of l.entries())this.#n(f+m,(w-c)/a+p,(g-h)/a);this.width+=p}#o(){let t=[];for(let h of this.named.values())for(let[p,l]of h.filter(
f=>!f.at?.length).entries())(p===0||t[t.length-1].length+l.seats.length>130)&&t.push({parts:[],length:-1}),t[t.length-1].parts.push(l),t[t.length-1].length+=l.seats.length+1;let n=t.reduce((h,p)=>Math.
max(h,p.length),0),s=this.#t(),o=s+n+1,i=Math.max(Math.floor(Math.sqrt(1.5*t.length*1.2/o)),1),a=Math.ceil(t.length/i),c=this.height&&this.height+1;for(let[h,{parts:p,length:l}]of t.entries()){let f=Math.
floor(h/a)*o+s+(n-l)/2;for(let{first:m,seats:w}of p){for(let g of w.keys())this.#n(m+g,f+g,c+h%a*1.2);f+=w.length+1}}}#t(){return this.rows.reduce((t,n)=>Math.max(t,$(n)),0)+.2}#n(t,n,s){this.x[t]=n+.5,
this.y[t]=s+.5,this.width=Math.max(this.width,n+1),this.height=Math.max(this.height,s+1)}},$=e=>Math.min((e.name.length+1)*.24,4),Y=class{#e=0;#o={x:0,y:0};#t=new Map;#n=0;#l=0;#h=new AbortController;#d=new ResizeObserver(
()=>this.#r());constructor(t,n,s,o){this.canvas=t,this.layout=n,this.tones=s,this.toneAt=new Uint8Array(n.count);let{signal:i}=this.#h;t.addEventListener("pointerdown",a=>this.#f(a),{signal:i}),t.addEventListener(
"pointermove",a=>this.#u(a),{signal:i}),t.addEventListener("pointerup",a=>this.#p(a,o),{signal:i}),t.addEventListener("pointercancel",a=>this.#t.delete(a.pointerId),{signal:i}),t.addEventListener("whe\
el",a=>this.#m(a),{signal:i,passive:!1}),matchMedia("(prefers-color-scheme: dark)").addEventListener("change",()=>this.#r(),{signal:i}),this.#d.observe(t)}paint(t){for(let n=0;n<this.layout.count;n++)
this.toneAt[n]=t(n);this.#r()}zoom(t,n={x:0,y:0}){let{scale:s,x:o,y:i}=this.#s(),a=Math.max(Math.min(s*t,k.most),this.#c());this.#i(a,o+n.x/s-n.x/a,i+n.y/s-n.y/a)}showAll(){this.#i(0,0,0)}showSeat(t){
let{scale:n}=this.#s();this.#i(n<k.finger?k.near:n,this.layout.x[t],this.layout.y[t])}end(){this.#h.abort(),this.#d.disconnect(),cancelAnimationFrame(this.#l)}#c(){let t=(o,i)=>Math.max(o-2*ht,1)/i,{canvas:n,
layout:s}=this;return Math.min(t(n.clientWidth,s.width),t(n.clientHeight,s.height),k.near)}#s(){let t=Math.max(this.#e,this.#c()),n=(c,h,p)=>{let l=Math.min((h/2-ht)/t,p/2);return Math.max(l,Math.min(
c,p-l))},{canvas:s,layout:o}=this,{x:i,y:a}=this.#o;return{scale:t,x:n(i,s.clientWidth,o.width),y:n(a,s.clientHeight,o.height)}}#i(t,n,s){this.#e=t>this.#c()?t:0,this.#o={x:n,y:s},this.#r()}#a({clientX:t,
clientY:n}){let{left:s,top:o,width:i,height:a}=this.canvas.getBoundingClientRect();return{x:t-s-i/2,y:n-o-a/2}}#f(t){t.button||(this.#n=this.#t.size?1/0:0,this.#t.set(t.pointerId,this.#a(t)),this.canvas.
setPointerCapture(t.pointerId))}#u(t){let[n,s]=[this.#t.get(t.pointerId),this.#a(t)];if(!n)return;this.#t.set(t.pointerId,s),this.#n+=Math.hypot(s.x-n.x,s.y-n.y);let o=Array.from(this.#t.values()).find(
l=>l!==s),{scale:i,x:a,y:c}=this.#s();if(!o)return this.#i(i,a-(s.x-n.x)/i,c-(s.y-n.y)/i);let[h,p]=[n,s].map(l=>Math.max(Math.hypot(l.x-o.x,l.y-o.y),1));this.zoom(p/h,o)}#p(t,n){if(!this.#t.delete(t.pointerId)||
this.#n>Ot)return;let s=this.#a(t),{scale:o,x:i,y:a}=this.#s(),{seat:c,distance:h}=this.#g(i+s.x/o,a+s.y/o);o<(t.pointerType==="mouse"?k.mouse:k.finger)?this.showSeat(c):h<.75&&n(c,t)}#m(t){!this.#e&&
!t.ctrlKey||(t.preventDefault(),this.zoom(2**Math.max(-.5,Math.min(-t.deltaY/(t.deltaMode?6:100),.5)),this.#a(t)))}#g(t,n){let[s,o]=[0,1/0];for(let i=0;i<this.layout.count;i++){let a=(this.layout.x[i]-
t)**2+(this.layout.y[i]-n)**2;a<o&&([s,o]=[i,a])}return{seat:s,distance:Math.sqrt(o)}}#r(){this.#l||=requestAnimationFrame(()=>{this.#l=0,this.#w()})}#w(){let{canvas:t,layout:n}=this,{clientWidth:s,clientHeight:o}=t,
i=t.getContext("2d");if(!i||!s||!o)return;t.style.touchAction=this.#e?"none":"pan-y",t.width=Math.round(s*devicePixelRatio),t.height=Math.round(o*devicePixelRatio);let{scale:a,x:c,y:h}=this.#s();i.scale(
devicePixelRatio,devicePixelRatio);let p=g=>[(n.x[g]-c)*a+s/2,(n.y[g]-h)*a+o/2],l=this.tones.map(()=>[]),[f,m]=[s/2/a+4+1,o/2/a+1];for(let g=0;g<n.count;g++)Math.abs(n.x[g]-c)<f&&Math.abs(n.y[g]-h)<m&&
l[this.toneAt[g]].push(g);let w=getComputedStyle(t);Object.assign(i,{font:`600 ${a*.36}px ${w.fontFamily}`,textAlign:"center",textBaseline:"middle"});for(let[g,{fill:W,ink:N,size:M=.86,mark:B}]of this.
tones.entries()){i.fillStyle=w.getPropertyValue(W);let j=Math.max(a<3?a*1.2:a*M,B?7:0);for(let O of l[g])Pt(i,p(O),j,a>=k.round);if(!(!N||a<k.named)){i.fillStyle=w.getPropertyValue(N);for(let O of l[g]){
let[{seats:L,first:y},[A,D]]=[n.rowOf(O),p(O)];i.fillText(B??L[O-y],A,D+a*.02,j*.9)}}}a>=k.named&&this.#x(i,l.flat(),p,a)}#x(t,n,s,o){let{x:i,y:a}=this.layout,c=getComputedStyle(this.canvas),h=[this.canvas.
clientWidth,this.canvas.clientHeight],p=l=>s(l).every((f,m)=>f>=0&&f<=h[m]);Object.assign(t,{font:`600 ${Math.min(o*.36,nt)}px ${c.fontFamily}`,fillStyle:c.color});for(let l of new Set(n.map(f=>this.layout.
rowOf(f)))){let f=l.seats.map((L,y)=>l.first+y);i[l.first+f.length-1]<i[l.first]&&f.reverse();let m=f.findIndex(p);if(m<0)continue;let[w,g,W]=[f[m],f[Math.max(m-1,0)],f[Math.max(m,1)]??l.first],N=Math.
atan2(a[W]-a[g],i[W]-i[g]),M=[Math.cos(N),Math.sin(N)],B=L=>{let[y,A]=[i[L]-i[w],a[L]-a[w]],D=-y*M[0]-A*M[1];return Math.abs(A*M[0]-y*M[1])<.6&&D>0&&D<$(l)+1.6},[j,O]=s(w);if(t.save(),t.translate(j,O),
t.rotate(N),m>0){let L=[j,O].map((y,A)=>(M[A]<0?h[A]-y:y)/Math.abs(M[A])||0);At(t,l.name,-Math.min(...L),$(l)*o,c.getPropertyValue("--card"))}else n.some(B)||(t.textAlign="right",t.fillText(l.name,-o*
.65,0,$(l)*o));t.restore()}}};function At(e,t,n,s,o){let[i,a]=[Math.min(e.measureText(t).width,s)+10,e.fillStyle];e.fillStyle=o,e.fillRect(n,-.7*nt,i,1.4*nt),e.fillStyle=a,e.fillText(t,n+i/2,0,s)}function Pt(e,[
t,n],s,o){if(!o)return e.fillRect(t-s/2,n-s/2,s,s);e.beginPath(),e.arc(t,n,s/2,0,2*Math.PI),e.fill()}var Et={from:"From",to:"To",whichSeats:"Which seats?",bestSeats:"Best available",bestSeatsHint:"side by side",ownSeats:"Choose myself",ownSeatsHint:"in the plan or the list",planOfFree:"Seating plan: \
{count} of {all} seats is free|Seating plan: {count} of {all} seats are free",planOfMine:"Seating plan with your seats",planLoading:"Loading the seating plan …",zoomIn:"Zoom in",zoomOut:"Zoom out",wholePlan:"\
Whole plan",seatFree:"Free",seatGone:"Taken",seatChosen:"Chosen",seatMine:"Yours",seatList:"List of rows and seats",findRow:"Find a row",rowsFound:"{count} row has free seats.|{count} rows have free s\
eats.",rowsCut:"The list has the best {shown} of {count} rows with free seats.",row:"Row",rowOption:"{name} ({count} free)",seat:"Seat",addSeat:"Add this seat",removeSeat:"Remove {name}",noneChosen:"N\
o seat is chosen yet.",bestChosen:"You get the best free seat.",chooseSeats:"Choose your seats",seatsChosen:"{count} seat is chosen: {names}.|{count} seats are chosen: {names}.",seatNotFree:"{name} is\
 not free.",mostSeats:"You can choose at most {count} seat.|You can choose at most {count} seats.",strands:"That leaves a single seat free: {names}.|That leaves single seats free: {names}.",moveOver:"\
Please move over if you can.",seatsLost:"{names} was just taken.|{names} were just taken.",nextBest:"The next best is {names}.|The next best are {names}.",takeInstead:"Take {names} instead|Take these \
{count} seats instead"},Tt={from:"Von",to:"Nach",whichSeats:"Welche Plätze?",bestSeats:"Beste verfügbare",bestSeatsHint:"nebeneinander",ownSeats:"Selbst wählen",ownSeatsHint:"in Plan oder Liste",planOfFree:"\
Sitzplan: {count} von {all} Plätzen ist frei|Sitzplan: {count} von {all} Plätzen sind frei",planOfMine:"Sitzplan mit Ihren Plätzen",planLoading:"Der Sitzplan wird geladen …",zoomIn:"Vergrößern",
zoomOut:"Verkleinern",wholePlan:"Ganzer Plan",seatFree:"Frei",seatGone:"Vergeben",seatChosen:"Gewählt",seatMine:"Ihre Plätze",seatList:"Liste der Reihen und Plätze",findRow:"Reihe suchen",rowsFound:"\
{count} Reihe hat freie Plätze.|{count} Reihen haben freie Plätze.",rowsCut:"Die Liste zeigt die besten {shown} von {count} Reihen mit freien Plätzen.",row:"Reihe",rowOption:"{name} ({count} frei)",
seat:"Platz",addSeat:"Diesen Platz hinzufügen",removeSeat:"{name} entfernen",noneChosen:"Noch ist kein Platz gewählt.",bestChosen:"Sie erhalten den besten freien Platz.",chooseSeats:"Bitte Plätze wä\
hlen",seatsChosen:"{count} Platz ist gewählt: {names}.|{count} Plätze sind gewählt: {names}.",seatNotFree:"{name} ist nicht frei.",mostSeats:"Sie können höchstens {count} Platz wählen.|Sie können h\
öchstens {count} Plätze wählen.",strands:"So bleibt ein einzelner Platz frei: {names}.|So bleiben einzelne Plätze frei: {names}.",moveOver:"Bitte rücken Sie auf, wenn es geht.",seatsLost:"{names}\
 wurde gerade vergeben.|{names} wurden gerade vergeben.",nextBest:"Der nächstbeste Platz ist {names}.|Die nächstbesten Plätze sind {names}.",takeInstead:"Stattdessen {names} nehmen|Stattdessen dies\
e {count} Plätze nehmen"},Lt={from:"出发站",to:"到达站",whichSeats:"选座方式",bestSeats:"最佳可选座位",bestSeatsHint:"连座",ownSeats:"自行选座",ownSeatsHint:"在座位图或列表中选择",
planOfFree:"座位图：共 {all} 个座位，{count} 个可选",planOfMine:"标有您座位的座位图",planLoading:"正在加载座位图……",zoomIn:"放大",zoomOut:"缩小",wholePlan:"全图",
seatFree:"可选",seatGone:"已订",seatChosen:"已选",seatMine:"您的座位",seatList:"排与座位列表",findRow:"查找排",rowsFound:"{count} 排有空座。",rowsCut:"共 {count} 排有空座，列表显示最佳的 {s\
hown} 排。",row:"排",rowOption:"{name}（{count} 个可选）",seat:"座位",addSeat:"添加此座位",removeSeat:"移除 {name}",noneChosen:"尚未选座。",bestChosen:"将为您分配最佳空座。",
chooseSeats:"请选择座位",seatsChosen:"已选 {count} 个座位：{names}。",seatNotFree:"{name} 不可选。",mostSeats:"最多可选 {count} 个座位。",strands:"这样会使 {names} 成为单独的空座。",
moveOver:"请尽量靠拢选座。",seatsLost:"{names} 刚刚被订走。",nextBest:"为您推荐 {names}。",takeInstead:"改订 {names}|改订这 {count} 个座位"},ut={en:Et,de:Tt,zh:Lt};var Ct=12e4,r={host:{},scene:void 0,layout:void 0,map:void 0,journey:{},left:void 0,isOwn:!1,picked:[],lost:[],lostAt:-1/0,objection:"",refused:new Map},H=new Map,u=(e,t)=>r.host.phrase(ut,e,t),E=e=>({
count:e.length,names:e.map(t=>r.layout?.nameOf(t)).join(", ")});function x(e){let{map:t,refused:n}=r;return t!==void 0&&ft(t.free,e)&&(n.get(e)??0)<=t.index}var st=()=>(r.scene?.mine??[]).map(e=>r.layout?.
numberOf(e)??-1).filter(e=>e>=0);function C(e){Object.assign(r,{picked:e.sort((t,n)=>t-n),lost:[],objection:""})}function _(e){let{picked:t,scene:n}=r,s=n?.most??1;t.includes(e)?C(t.filter(o=>o!==e)):
x(e)?s>1&&t.length>=s?r.objection=u("mostSeats",{count:s}):(C(s>1?[...t,e]:[e]),r.isOwn=!0):r.objection=u("seatNotFree",{name:E([e]).names})}function ot(e){Object.assign(r,{journey:e,map:void 0,left:void 0,
refused:new Map}),C([])}function pt(e){let t=r.scene;if(!e)return!1;if(r.scene=e,r.layout=H.get(e.seating.plan),e.seating.sku!==t?.seating.sku||e.seating.plan!==t.seating.plan){let{stops:n=[]}=e.seating,
[s,o]=[r.journey.from,r.journey.to].map(i=>n.indexOf(i??""));return ot(s>=0&&s<o?r.journey:{from:n[0],to:n.at(-1)}),!0}return e.sku!==t.sku&&(r.left=void 0),e.sku!==t.sku||e.isChoosing!==t.isChoosing}
function mt(){let{layout:e,map:t,scene:n,picked:s}=r;if(!e||!t||!n?.isChoosing||!s.length)return!1;let o=st(),i=s.filter(c=>x(c)||!o.includes(c)).slice(0,n.most);i.length<s.length&&C(i);let a=i.filter(
c=>!x(c));return a.length?(Object.assign(r,{picked:ct(e,x,i),lost:a,lostAt:performance.now(),objection:""}),!0):!1}async function It(e){if(H.has(e))return;H.set(e,void 0);let{status:t,body:n}=await r.
host.read(`plans/${e}`,{signal:AbortSignal.timeout(Ct)});t===200?H.set(e,new q(n)):H.delete(e),r.host.changed()}async function J(){let{scene:e,journey:t,host:n}=r;if(!e||(It(e.seating.plan),!e.isChoosing))
return!0;let s=t.from?`?from=${encodeURIComponent(t.from)}&to=${encodeURIComponent(t.to??"")}`:"",o=(c,h)=>n.read(`skus/${encodeURIComponent(c)}/${h}${s}`),[i,a]=await Promise.all([o(e.seating.sku,"ma\
p"),s?o(e.sku,"availability"):void 0]);return t!==r.journey?!0:(i.status===200&&i.body.plan===e.seating.plan&&i.body.index>(r.map?.index??-1)&&(r.map={free:dt(i.body.free),available:i.body.available,index:i.
body.index}),a?.status===200&&e.sku===r.scene?.sku&&(r.left=a.body),n.changed(),(a??i).status===200)}function d(e,t={},...n){let s=document.createElement(e);return Object.assign(s,t),s.append(...n),s}var I=(e,t)=>d("div",{className:"field"},d("label",{htmlFor:t.id},u(e)),t);function R(e,t,n=e.value){
for(let[o,i]of G(e,t.length,()=>new Option).entries())i.getAttribute("value")!==t[o][0]&&i.setAttribute("value",t[o][0]),S(i,t[o][1]);let s=t.findIndex(([o])=>o===n);e.selectedIndex!==Math.max(s,0)&&(e.
selectedIndex=Math.max(s,0))}var U=d("select",{id:"from"}),V=d("select",{id:"to"});function gt(e){return d("div",{id:"journey",className:"pair",onchange:()=>{let n=r.scene?.seating.stops??[],s=n.indexOf(U.value)<n.indexOf(V.value);
ot({from:U.value,to:s?V.value:n.at(-1)}),e()}},I("from",U),I("to",V))}function wt(e){let{from:t="",to:n}=r.journey,s=e.map(o=>[o,o]);v("journey",e.length),e.length&&(R(U,s.slice(0,-1),t),R(V,s.slice(e.
indexOf(t)+1),n))}var it=100,zt=200,Z=d("input",{id:"find-row",type:"search",autocomplete:"off"}),at=d("p",{id:"rows-found"}),z=d("select",{id:"row"}),b=d("select",{id:"seat"}),X={entries:[]};function xt(e,t){let n=()=>b.
value&&t(Number(b.value));Z.setAttribute("aria-describedby",at.id),Z.oninput=()=>{z.value="",K()},z.onchange=()=>{K(),n()},b.onchange=n;let s=()=>{if(!b.value)return;let a=Number(b.value);t(a),r.picked.
includes(a)||_(a),r.picked.includes(a)&&b.selectedIndex+1<b.length&&b.selectedIndex++,e()},o=d("div",{className:"pair"},I("row",z),I("seat",b)),i=[I("findRow",Z),at,o,d("button",{type:"button",onclick:s},
u("addSeat"))];return d("fieldset",{id:"seat-list"},d("legend",{},u("seatList")),...i)}function Nt(e){return Array.from(e.named).flatMap(([t,n])=>{let s=n.map(({first:o,seats:i})=>i.map((a,c)=>o+c));return s.
flat().length<=zt?[{name:t,seats:s.flat()}]:n.map(({seats:o},i)=>({name:`${t}, ${o[0]}–${o.at(-1)}`,seats:s[i]}))})}function K(){let{layout:e,picked:t}=r;if(!e)return;X.layout!==e&&(X={layout:e,entries:Nt(
e)});let n=Z.value.trim().toLowerCase(),s=X.entries.map(({name:h,seats:p},l)=>({name:h,at:l,count:h.toLowerCase().includes(n)?p.filter(x).length:0})).filter(({count:h})=>h).sort((h,p)=>+(p.name.toLowerCase()===
n)-+(h.name.toLowerCase()===n));if(S(at,u(s.length>it?"rowsCut":"rowsFound",{count:s.length,shown:it})),document.activeElement===b)return;let o=s.slice(0,it).map(({name:h,at:p,count:l})=>[String(p),u(
"rowOption",{name:h,count:l})]);document.activeElement!==z&&R(z,o);let a=(z.value?X.entries[Number(z.value)].seats:[]).filter(h=>x(h)&&!t.includes(h)),c=h=>e.rowOf(h).seats[h-e.rowOf(h).first];R(b,a.map(
h=>[String(h),c(h)]))}var _t=[{fill:"--seat-gone",size:.5},{fill:"--seat-gone",ink:"--ink"},{fill:"--readable",ink:"--card"},{fill:"--ink",ink:"--card",size:.96,mark:"★"},{fill:"--seat-chosen",ink:"--on-chosen",size:.96,
mark:"✓"}],[Rt,Ft,jt,Ht,Wt]=[0,1,2,3,4],bt=2,Q=d("canvas",{role:"img"}),T,rt=e=>T?.showSeat(e);function yt(){let e=["seatFree","seatGone","seatChosen","seatMine"].map(o=>d("li",{id:o},u(o))),t=(o,i,a)=>d(
"button",{type:"button",ariaLabel:i,onclick:a},o),n=[t("+",u("zoomIn"),()=>T?.zoom(bt)),t("−",u("zoomOut"),()=>T?.zoom(1/bt)),t(u("wholePlan"),u("wholePlan"),()=>T?.showAll())],s=d("div",{id:"plan-b\
ar"},d("ul",{},...e),d("div",{},...n));return d("div",{id:"plan"},d("div",{},d("p",{id:"plan-loading"},u("planLoading")),Q,s))}function Bt(e){!r.scene?.isChoosing||!r.map||(_(e),r.host.changed())}function St(e){
let{layout:t,map:n,picked:s}=r,o=st();v("plan-loading",!t);for(let a of["seatFree","seatGone","seatChosen"])v(a,e);if(v("seatMine",o.length),Q.style.visibility=t?"":"hidden",!t)return;T?.layout!==t&&(T?.
end(),T=new Y(Q,t,_t,Bt)),Q.ariaLabel=e?u("planOfFree",{count:n?.available??0,all:t.count}):u("planOfMine");let i=new Map(o.filter(a=>!e||!x(a)).map(a=>[a,Ht]));if(e)for(let a of s)i.set(a,Wt);T.paint(
a=>i.get(a)??(e&&n?x(a)?jt:Rt:Ft))}var vt=`
:root { --seat-gone: #c9cbc8; --seat-chosen: #f59e0b; --on-chosen: #1b1d22 }
@media (prefers-color-scheme: dark) { :root { --seat-gone: #444853 } }
#seats fieldset { min-width: 0; padding: 0; border: 0 }
#seats legend { padding: 12px 0 6px }
#seats :is(select, input[type="search"], button) { min-height: 44px }
#seats :is(#choice, #chosen) { min-height: 62px; padding-top: 10px }
#chosen { display: flex; align-items: center }
.pair { display: grid; grid-template-columns: 1fr 1fr; gap: 8px }
.pair .option { align-content: start }
.field { display: grid; gap: 2px; min-width: 0; color: var(--soft); font-size: 14px }
.field :is(select, input) { width: 100%; min-width: 0; padding: 10px; font: inherit; font-size: 16px; color: var(--ink) }
.field select { text-overflow: ellipsis }
.field input { background: var(--card); border: 1px solid var(--line); border-radius: 10px }
#journey { margin-top: 12px }
#seat-list legend { color: var(--ink); font-weight: 600 }
#seat-list button { width: 100% }
#rows-found { margin: 4px 0 8px; font-size: 13px }
#picked { display: flex; gap: 6px; margin: -4px; padding: 4px; overflow-x: auto }
#picked button { flex: none; margin: 0; padding: 8px 12px; font-weight: 600; border: 2px solid var(--seat-chosen) }
#picked button::after { content: "×"; margin-left: 8px; color: var(--soft) }
#seat-advice:not(:empty) { margin-top: 10px; padding: 10px 14px; border-radius: 10px; color: var(--ink) }
#seat-advice { background: linear-gradient(#f59e0b2b 0 0) var(--card) }
#seat-status { position: sticky; bottom: 70px }
#seats-said { position: absolute; width: 1px; height: 1px; overflow: hidden; clip-path: inset(50%) }

#plan { margin: 14px -22px 0; background: var(--bg); border-block: 1px solid var(--line) }
#plan > div { position: relative; display: flex; flex-direction: column }
#plan canvas { width: 100%; height: min(320px, 55vh); color: var(--soft); cursor: pointer; user-select: none }
#plan-loading { position: absolute; inset: 40% 0 auto; text-align: center }
#plan-bar { display: flex; justify-content: space-between; align-items: center; gap: 6px; padding: 8px 12px }
#plan-bar ul { display: flex; flex-wrap: wrap; gap: 0 10px }
#plan-bar div { display: flex; flex: none; gap: 6px }
#plan-bar button { min-width: 44px; margin: 0; padding: 8px 10px }
#plan-bar li { display: flex; align-items: center; gap: 5px; margin: 0 }
#plan-bar li::before { content: ""; width: 14px; height: 14px; border-radius: 50%; font: 10px/14px system-ui; text-align: center }
#plan-bar #seatFree::before { background: var(--readable) }
#plan-bar #seatGone::before { background: var(--seat-gone); scale: 0.65 }
#plan-bar #seatChosen::before { content: "✓" / ""; color: var(--on-chosen); background: var(--seat-chosen) }
#plan-bar #seatMine::before { content: "★" / ""; color: var(--card); background: var(--ink) }

/* The button floats over the plan, and has the colour of its seats. */
.seated :is(#go, #sign-in) { box-shadow: 0 0 0 8px var(--card) }

@media (min-width: 600px) { #plan { margin-inline: -28px } }
@media (min-width: 900px) {
  body:has(.seated) { padding-block: 24px }
  main.seated { position: relative; display: block; max-width: 1200px; min-height: min(640px, 100vh - 48px) }
  .seated > :is(#card, #picture) { width: 420px; margin-left: auto }
  .seated #picture { height: 180px; min-height: 0 }
  #plan { position: absolute; inset: 0 420px 0 0; margin: 0; border: 0; border-right: 1px solid var(--line) }
  #picked { flex-wrap: wrap }
  #plan > div { position: sticky; top: 0; height: min(640px, 100vh - 48px) }
  #plan canvas { flex: 1; height: 0 }
}`;var Dt=1e3,Mt=d("input",{type:"radio",name:"way"}),tt=d("input",{type:"radio",name:"way"}),F=!1,kt=[];function Te(e){r.host=e,document.head.append(d("style",{},vt));let t=()=>{e.changed(),J()},n=d("di\
v",{id:"seat-status",role:"status"},d("p",{id:"seats-said"}),d("p",{id:"seat-advice"})),s=d("div",{id:"chosen"},d("p",{id:"none-picked"}),d("div",{id:"picked"}));return e.root.append(gt(t),Gt(),e.quantity,
s,yt(),n,xt(e.changed,rt)),{draw:$t,refresh:async()=>!F||J(),wish:Jt,button:Ut,answered:Vt,journeyLeft:()=>r.left}}function Gt(){let e=[d("label",{className:"option"},Mt,d("b",{},u("bestSeats")),d("sm\
all",{},u("bestSeatsHint"))),d("label",{className:"option"},tt,d("b",{},u("ownSeats")),d("small",{},u("ownSeatsHint")))];return d("fieldset",{id:"ways",onchange:()=>{r.isOwn=tt.checked,C([]),r.host.changed()}},
d("legend",{},u("whichSeats")),d("div",{className:"pair"},...e))}function $t(e){(pt(e)||e&&!F)&&J(),F=e!==void 0,e&&mt()&&r.picked.length&&rt(r.picked[0]);let{layout:t,map:n,picked:s,isOwn:o,refused:i,
objection:a}=r,c=e?.isChoosing??!1;document.querySelector("main")?.classList.toggle("seated",F),wt(c&&e?.seating.stops||[]);let h=c&&(o||e?.most===1),p={plan:F,ways:c,chosen:h,"seat-status":c};v("seat\
-list",c&&o&&t);for(let[f,m]of Object.entries(p))v(f,m);(o?tt:Mt).checked=!0;let l=[F,c,t,n,s,o,i.size,a,String(e?.mine)];!e||l.every((f,m)=>f===kt[m])||(kt=l,St(c),qt(),c&&o&&K())}function qt(){let{layout:e,
picked:t,lost:n,objection:s,host:o}=r,i=G(P("picked"),t.length,()=>d("button",{type:"button",onclick:Yt}));for(let[p,l]of i.entries()){let f=E([t[p]]).names;S(l,f),l.ariaLabel=u("removeSeat",{name:f})}
S(P("none-picked"),t.length?"":u(r.isOwn?"noneChosen":"bestChosen"));let a=e&&!n.length?et(e,x,t):[],c=n.length?[u("seatsLost",E(n)),t.length&&u("nextBest",E(t))]:[],h=a.length?[u("strands",E(a)),u("m\
oveOver")]:[];S(P("seats-said"),t.length?u("seatsChosen",E(t)):""),S(P("seat-advice"),o.sentences(s,...c,...h))}function Yt({currentTarget:e}){let t=Array.from(P("picked").querySelectorAll("button")),
n=t.indexOf(e);n===t.length-1&&(t[n-1]??tt).focus({preventScroll:!0}),_(r.picked[n]),r.host.changed()}function Jt(){let{isOwn:e,picked:t,layout:n,journey:s}=r;return{...s,seats:e?t.map(o=>n?.nameOf(o)??
""):void 0}}function Ut(){let{isOwn:e,picked:t,lost:n,lostAt:s}=r;return e&&!t.length?{text:u("chooseSeats"),isAsleep:!0}:n.length?{text:u("takeInstead",E(t)),isAsleep:performance.now()-s<Dt}:void 0}function Vt({
seats:e=[]},{status:t,kind:n,body:s}){if(t===201)C([]),r.isOwn=!1;else if(n==="seat-taken"){let o=e[Number(s.pointer?.split("/").pop())]??"";r.refused.set(r.layout?.numberOf(o)??-1,s.index)}}export{Te as startSeats};
