// Made by .ci/bundle from node/http/src/pages/shop/seats/start.js.
function P(t){let e=document.getElementById(t);if(!e)throw new Error(`The page lacks #${t}`);return e}function S(t,e=""){t.textContent!==e&&(t.textContent=e)}function v(t,e){P(t).hidden===!!e&&(P(t).hidden=
!e)}function J(t,e,n){for(;t.children.length<e;)t.append(n());for(;t.children.length>e;)t.lastElementChild?.remove();return Array.from(t.children)}function he(t,e,n){let o=s=>[s-1,s+1].filter(a=>t.rowAt[a]===t.rowAt[s]&&e(a)&&!n.includes(a));return[...new Set(n.flatMap(o))].filter(s=>t.rowOf(s).seats.length>2&&!o(s).length)}function ye(t,e,n,o){
let s={cost:1/0,run:[]};for(let a=0,i=0;a<t.count;a++){if(i=e(a)?t.rowOf(a).first===a?1:i+1:0,i<n)continue;let l=a-n+1,p=Math.hypot(t.x[l]-t.x[o],t.y[l]-t.y[o]);if(p>=s.cost)continue;let h=Array.from(
{length:n},(u,m)=>l+m),c=p+3*he(t,e,h).length;c<s.cost&&(s={cost:c,run:h})}return s.run}function Se(t,e,n){let s=n.every((i,l)=>i===n[0]+l&&t.rowAt[i]===t.rowAt[n[0]])?ye(t,e,n.length,n[0]):[];if(s.length)
return s;let a=n.filter(e);for(let i of n.filter(l=>!e(l)))a.push(...ye(t,l=>e(l)&&!a.includes(l),1,i));return a.sort((i,l)=>i-l)}var k={round:9,named:20,mouse:14,finger:32,near:44,most:72},qe=8,ve=14,de=13,ke=(t="")=>Uint8Array.from(atob(t),e=>e.charCodeAt(0)),Me=(t,e)=>(t[e>>3]>>(e&7)&1)===1,V=class{constructor(e){this.count=0,
this.rows=[],this.named=new Map;let n=new Set(e.rows.map(({name:s})=>s.slice(0,s.lastIndexOf("-")+1))),[o=""]=n.size===1?n:[];for(let s of e.rows){let a={...s,first:this.count,label:s.name.slice(o.length)||
s.name};this.rows.push(a),this.named.get(s.name)?.push(a)||this.named.set(s.name,[a]),this.count+=s.seats.length}this.rowAt=new Uint32Array(this.count);for(let[s,{first:a,seats:i}]of this.rows.entries())
this.rowAt.fill(s,a,a+i.length);this.x=new Float64Array(this.count),this.y=new Float64Array(this.count),this.width=0,this.height=0,this.#t(),this.#s()}rowOf(e){return this.rows[this.rowAt[e]]}nameOf(e){
let{name:n,seats:o,first:s}=this.rowOf(e);return`${n}-${o[e-s]}`}numberOf(e){for(let n=e.indexOf("-");n>=0;n=e.indexOf("-",n+1))for(let{seats:o,first:s}of this.named.get(e.slice(0,n))??[]){let a=o.indexOf(
e.slice(n+1));if(a>=0)return s+a}return-1}#t(){let e=this.rows.flatMap(c=>c.at??[]);if(!e.length)return;let n=c=>e.reduce((u,m)=>Math.min(u,(m[0]-c[0])**2+(m[1]-c[1])**2||1/0),1/0),o=e.length/31,a=Float64Array.
from({length:31},(c,u)=>n(e[Math.floor(u*o)])).sort()[15],i=a<1/0?Math.sqrt(a):1,[l,p]=[0,1].map(c=>e.reduce((u,m)=>Math.min(u,m[c]),1/0)),h=this.#e();for(let{at:c=[],first:u}of this.rows)for(let[m,[w,
g]]of c.entries())this.#n(u+m,(w-l)/i+h,(g-p)/i);this.width+=h}#s(){let e=[];for(let p of this.named.values())for(let[h,c]of p.filter(u=>!u.at?.length).entries())(h===0||e[e.length-1].length+c.seats.length>
130)&&e.push({parts:[],length:-1}),e[e.length-1].parts.push(c),e[e.length-1].length+=c.seats.length+1;let n=e.reduce((p,h)=>Math.max(p,h.length),0),o=this.#e(),s=o+n+1,a=Math.max(Math.floor(Math.sqrt(
1.5*e.length*1.2/s)),1),i=Math.ceil(e.length/a),l=this.height&&this.height+1;for(let[p,{parts:h,length:c}]of e.entries()){let u=Math.floor(p/i)*s+o+(n-c)/2;for(let{first:m,seats:w}of h){for(let g of w.
keys())this.#n(m+g,u+g,l+p%i*1.2);u+=w.length+1}}}#e(){return this.rows.reduce((e,n)=>Math.max(e,U(n)),0)+.2}#n(e,n,o){this.x[e]=n+.5,this.y[e]=o+.5,this.width=Math.max(this.width,n+1),this.height=Math.
max(this.height,o+1)}},U=t=>Math.min((t.label.length+1)*.24,4),X=class{#t=0;#s={x:0,y:0};#e=new Map;#n=0;#c=0;#h=new AbortController;#d=new ResizeObserver(()=>this.#r());constructor(e,n,o,s){this.canvas=
e,this.layout=n,this.tones=o,this.toneAt=new Uint8Array(n.count);let{signal:a}=this.#h;e.addEventListener("pointerdown",i=>this.#f(i),{signal:a}),e.addEventListener("pointermove",i=>this.#u(i),{signal:a}),
e.addEventListener("pointerup",i=>this.#p(i,s),{signal:a}),e.addEventListener("pointercancel",i=>this.#e.delete(i.pointerId),{signal:a}),e.addEventListener("wheel",i=>this.#m(i),{signal:a,passive:!1}),
matchMedia("(prefers-color-scheme: dark)").addEventListener("change",()=>this.#r(),{signal:a}),this.#d.observe(e)}paint(e){for(let n=0;n<this.layout.count;n++)this.toneAt[n]=e(n);this.#r()}zoom(e,n={x:0,
y:0}){let{scale:o,x:s,y:a}=this.#o(),i=Math.max(Math.min(o*e,k.most),this.#l());this.#a(i,s+n.x/o-n.x/i,a+n.y/o-n.y/i)}showAll(){this.#a(0,0,0)}showSeat(e){let{scale:n}=this.#o();this.#a(n<k.finger?k.
near:n,this.layout.x[e],this.layout.y[e])}end(){this.#h.abort(),this.#d.disconnect(),cancelAnimationFrame(this.#c)}#l(){let e=(s,a)=>Math.max(s-2*ve,1)/a,{canvas:n,layout:o}=this;return Math.min(e(n.clientWidth,
o.width),e(n.clientHeight,o.height),k.near)}#o(){let e=Math.max(this.#t,this.#l()),n=(l,p,h)=>{let c=Math.min((p/2-ve)/e,h/2);return Math.max(c,Math.min(l,h-c))},{canvas:o,layout:s}=this,{x:a,y:i}=this.#s;
return{scale:e,x:n(a,o.clientWidth,s.width),y:n(i,o.clientHeight,s.height)}}#a(e,n,o){this.#t=e>this.#l()?e:0,this.#s={x:n,y:o},this.#r()}#i({clientX:e,clientY:n}){let{left:o,top:s,width:a,height:i}=this.
canvas.getBoundingClientRect();return{x:e-o-a/2,y:n-s-i/2}}#f(e){e.button||(this.#n=this.#e.size?1/0:0,this.#e.set(e.pointerId,this.#i(e)),this.canvas.setPointerCapture(e.pointerId))}#u(e){let[n,o]=[this.#e.
get(e.pointerId),this.#i(e)];if(!n)return;this.#e.set(e.pointerId,o),this.#n+=Math.hypot(o.x-n.x,o.y-n.y);let s=Array.from(this.#e.values()).find(c=>c!==o),{scale:a,x:i,y:l}=this.#o();if(!s)return this.#a(
a,i-(o.x-n.x)/a,l-(o.y-n.y)/a);let[p,h]=[n,o].map(c=>Math.max(Math.hypot(c.x-s.x,c.y-s.y),1));this.zoom(h/p,s)}#p(e,n){if(!this.#e.delete(e.pointerId)||this.#n>qe)return;let o=this.#i(e),{scale:s,x:a,
y:i}=this.#o(),{seat:l,distance:p}=this.#g(a+o.x/s,i+o.y/s);s<(e.pointerType==="mouse"?k.mouse:k.finger)?this.showSeat(l):p<.75&&n(l,e)}#m(e){!this.#t&&!e.ctrlKey||(e.preventDefault(),this.zoom(2**Math.
max(-.5,Math.min(-e.deltaY/(e.deltaMode?6:100),.5)),this.#i(e)))}#g(e,n){let[o,s]=[0,1/0];for(let a=0;a<this.layout.count;a++){let i=(this.layout.x[a]-e)**2+(this.layout.y[a]-n)**2;i<s&&([o,s]=[a,i])}
return{seat:o,distance:Math.sqrt(s)}}#r(){this.#c||=requestAnimationFrame(()=>{this.#c=0,this.#w()})}#w(){let{canvas:e,layout:n}=this,{clientWidth:o,clientHeight:s}=e,a=e.getContext("2d");if(!a||!o||!s)
return;e.style.touchAction=this.#t?"none":"pan-y",e.width=Math.round(o*devicePixelRatio),e.height=Math.round(s*devicePixelRatio);let{scale:i,x:l,y:p}=this.#o();a.scale(devicePixelRatio,devicePixelRatio);
let h=g=>[(n.x[g]-l)*i+o/2,(n.y[g]-p)*i+s/2],c=this.tones.map(()=>[]),[u,m]=[o/2/i+4+1,s/2/i+1];for(let g=0;g<n.count;g++)Math.abs(n.x[g]-l)<u&&Math.abs(n.y[g]-p)<m&&c[this.toneAt[g]].push(g);let w=getComputedStyle(
e);Object.assign(a,{font:`600 ${i*.36}px ${w.fontFamily}`,textAlign:"center",textBaseline:"middle"});for(let[g,{fill:q,ink:F,size:z=.86,mark:Y}]of this.tones.entries()){a.fillStyle=w.getPropertyValue(
q);let $=Math.max(i<3?i*1.2:i*z,Y?7:0);for(let I of c[g])Ze(a,h(I),$,i>=k.round);if(!(!F||i<k.named)){a.fillStyle=w.getPropertyValue(F);for(let I of c[g]){let[{seats:E,first:y},[A,Z]]=[n.rowOf(I),h(I)];
a.fillText(Y??E[I-y],A,Z+i*.02,$*.9)}}}i>=k.named&&this.#x(a,c.flat(),h,i)}#x(e,n,o,s){let{x:a,y:i}=this.layout,l=getComputedStyle(this.canvas),p=[this.canvas.clientWidth,this.canvas.clientHeight],h=c=>o(
c).every((u,m)=>u>=0&&u<=p[m]);Object.assign(e,{font:`600 ${Math.min(s*.36,de)}px ${l.fontFamily}`,fillStyle:l.color});for(let c of new Set(n.map(u=>this.layout.rowOf(u)))){let u=c.seats.map((E,y)=>c.
first+y);a[c.first+u.length-1]<a[c.first]&&u.reverse();let m=u.findIndex(h);if(m<0)continue;let[w,g,q]=[u[m],u[Math.max(m-1,0)],u[Math.max(m,1)]??c.first],F=Math.atan2(i[q]-i[g],a[q]-a[g]),z=[Math.cos(
F),Math.sin(F)],Y=E=>{let[y,A]=[a[E]-a[w],i[E]-i[w]],Z=-y*z[0]-A*z[1];return Math.abs(A*z[0]-y*z[1])<.6&&Z>0&&Z<U(c)+1.6},[$,I]=o(w);if(e.save(),e.translate($,I),e.rotate(F),m>0){let E=[$,I].map((y,A)=>(z[A]<
0?p[A]-y:y)/Math.abs(z[A])||0);Ye(e,c.label,-Math.min(...E),U(c)*s,l.getPropertyValue("--card"))}else n.some(Y)||(e.textAlign="right",e.fillText(c.label,-s*.65,0,U(c)*s));e.restore()}}};function Ye(t,e,n,o,s){
let[a,i]=[Math.min(t.measureText(e).width,o)+10,t.fillStyle];t.fillStyle=s,t.fillRect(n,-.7*de,a,1.4*de),t.fillStyle=i,t.fillText(e,n+a/2,0,o)}function Ze(t,[e,n],o,s){if(!s)return t.fillRect(e-o/2,n-
o/2,o,o);t.beginPath(),t.arc(e,n,o/2,0,2*Math.PI),t.fill()}var fe=t=>/^(\d{1,4}[A-Za-z]?|[A-Z]{1,3}\d{0,3})$/.test(t);function Oe(t){let e=t.lastIndexOf("-");return[t.slice(0,Math.max(e,0)),t.slice(e+1)]}function Je(t){for(let e of T.values()){let n=e?.numberOf(
t)??-1;if(e&&n>=0)return[e.rowOf(n).name,t.slice(e.rowOf(n).name.length+1)]}return Oe(t)}var ze=()=>!!r.scene?.seating.stops;function K(t,e=ze()){let[n,o]=Oe(t);return fe(o)?n?f("rowInZone",{zone:fe(n)?
f(e?"namedCoach":"namedSection",{zone:n}):n,row:o}):f("namedRow",{row:o}):t}function ue(t,e=ze()){let n=new Map;for(let o of t){let[s,a]=Je(o),[i,l]=s&&fe(a)?[s,a]:["",o];n.set(i,[...n.get(i)??[],l])}
return Array.from(n,([o,s])=>f(o?"seatsInRow":"seatNames",{row:K(o,e),count:s.length,names:s.join(", ")}))}function M(t){return{count:t.length,names:ue(t.map(e=>r.layout?.nameOf(e)??"")).join("; ")}}var Ue={from:"From",to:"To",whichSeats:"Which seats?",bestSeats:"Best available",bestSeatsHint:"side by side",ownSeats:"Choose myself",ownSeatsHint:"in the plan or the list",planOfFree:"Seating plan: \
{count} of {all} seats is free|Seating plan: {count} of {all} seats are free",planOfMine:"Seating plan with your seats",planLoading:"Loading the seating plan …",zoomIn:"Zoom in",zoomOut:"Zoom out",wholePlan:"\
Whole plan",seatFree:"Free",seatGone:"Taken",seatChosen:"Chosen",seatMine:"Yours",seatList:"List of rows and seats",findRow:"Find a row",rowsFound:"{count} row has free seats.|{count} rows have free s\
eats.",rowsCut:"The list has the best {shown} of {count} rows with free seats.",row:"Row",rowOption:"{name} ({count} free)",seat:"Seat",addSeat:"Add this seat",removeSeat:"Remove {name}",noneChosen:"N\
o seat is chosen yet.",bestChosen:"You get the best free seat.|You get the best free seats, side by side.",chooseSeats:"Choose your seats",seatsChosen:"{count} seat is chosen: {names}.|{count} seats a\
re chosen: {names}.",seatNotFree:"{name} is not free.",mostSeats:"You can choose at most {count} seat.|You can choose at most {count} seats.",basketFull:"You cannot add another seat to this order.",strands:"\
That leaves a single seat free: {names}.|That leaves single seats free: {names}.",moveOver:"Please move over if you can.",seatsLost:"Just taken: {names}.",nextBest:"Next best: {names}.",takeInstead:"T\
ake this seat instead|Take these {count} seats instead",category:"Show the seats of",namedRow:"Row {row}",rowInZone:"{zone}, row {row}",namedSection:"Section {zone}",namedCoach:"Coach {zone}",seatsInRow:"\
{row}, seat {names}|{row}, seats {names}",seatNames:"Seat {names}|Seats {names}"},Ve={from:"Von",to:"Nach",whichSeats:"Welche Plätze?",bestSeats:"Beste verfügbare",bestSeatsHint:"nebeneinander",ownSeats:"\
Selbst wählen",ownSeatsHint:"in Plan oder Liste",planOfFree:"Sitzplan: {count} von {all} Plätzen ist frei|Sitzplan: {count} von {all} Plätzen sind frei",planOfMine:"Sitzplan mit Ihren Plätzen",planLoading:"\
Der Sitzplan wird geladen …",zoomIn:"Vergrößern",zoomOut:"Verkleinern",wholePlan:"Ganzer Plan",seatFree:"Frei",seatGone:"Vergeben",seatChosen:"Gewählt",seatMine:"Ihre Plätze",seatList:"Liste der\
 Reihen und Plätze",findRow:"Reihe suchen",rowsFound:"{count} Reihe hat freie Plätze.|{count} Reihen haben freie Plätze.",rowsCut:"Die Liste zeigt die besten {shown} von {count} Reihen mit freien P\
lätzen.",row:"Reihe",rowOption:"{name} ({count} frei)",seat:"Platz",addSeat:"Diesen Platz hinzufügen",removeSeat:"{name} entfernen",noneChosen:"Noch ist kein Platz gewählt.",bestChosen:"Sie erhalte\
n den besten freien Platz.|Sie erhalten die besten freien Plätze nebeneinander.",chooseSeats:"Bitte Plätze wählen",seatsChosen:"{count} Platz ist gewählt: {names}.|{count} Plätze sind gewählt: {nam\
es}.",seatNotFree:"{name} ist nicht frei.",mostSeats:"Sie können höchstens {count} Platz wählen.|Sie können höchstens {count} Plätze wählen.",basketFull:"Mehr Plätze passen nicht in diese Beste\
llung.",strands:"So bleibt ein einzelner Platz frei: {names}.|So bleiben einzelne Plätze frei: {names}.",moveOver:"Bitte rücken Sie auf, wenn es geht.",seatsLost:"Gerade vergeben: {names}.",nextBest:"\
Nächstbeste Wahl: {names}.",takeInstead:"Stattdessen diesen Platz nehmen|Stattdessen diese {count} Plätze nehmen",category:"Plätze anzeigen für",namedRow:"Reihe {row}",rowInZone:"{zone}, Reihe {ro\
w}",namedSection:"Block {zone}",namedCoach:"Wagen {zone}",seatsInRow:"{row}, Platz {names}|{row}, Plätze {names}",seatNames:"Platz {names}|Plätze {names}"},Xe={from:"出发站",to:"到达站",whichSeats:"\
选座方式",bestSeats:"最佳可选座位",bestSeatsHint:"连座",ownSeats:"自行选座",ownSeatsHint:"在座位图或列表中选择",planOfFree:"座位图：共 {all} 个座位，{count} 个可选",
planOfMine:"标有您座位的座位图",planLoading:"正在加载座位图……",zoomIn:"放大",zoomOut:"缩小",wholePlan:"全图",seatFree:"可选",seatGone:"已订",seatChosen:"已选",seatMine:"\
您的座位",seatList:"排与座位列表",findRow:"查找排",rowsFound:"{count} 排有空座。",rowsCut:"共 {count} 排有空座，列表显示最佳的 {shown} 排。",row:"排",rowOption:"{name\
}（{count} 个可选）",seat:"座位",addSeat:"添加此座位",removeSeat:"移除 {name}",noneChosen:"尚未选座。",bestChosen:"将为您分配最佳空座。",chooseSeats:"请选择座位",seatsChosen:"\
已选 {count} 个座位：{names}。",seatNotFree:"{name} 不可选。",mostSeats:"最多可选 {count} 个座位。",basketFull:"此订单无法再添加座位。",strands:"这样会使 {names} 成为单独的空座。",
moveOver:"请尽量靠拢选座。",seatsLost:"{names} 刚刚被订走。",nextBest:"为您推荐 {names}。",takeInstead:"改订 {names}|改订这 {count} 个座位",category:"查看以下区域的座位",
namedRow:"{row}排",rowInZone:"{zone} {row}排",namedSection:"{zone}区",namedCoach:"{zone}号车厢",seatsInRow:"{row} {names}座",seatNames:"座位：{names}"},Ie={en:Ue,de:Ve,zh:Xe};var _=new Map,N=new Map,D=({stops:t=[]})=>t.join(`
`),pe=({sku:t,plan:e})=>`${e} ${t}`;function Q(t){let{stops:e}=t;if(!e)return{};let n=({from:o="",to:s=""})=>e.includes(o)&&e.indexOf(o)<e.indexOf(s);return _.get(D(t))??[..._.values()].find(n)??{from:e[0],
to:e.at(-1)}}function Ae(t,e){_.set(D(t),e);for(let n of N.values())n.route===D(t)&&(n.seats=[])}var G=t=>N.get(pe(t))?.seats;function ee(t,e){if(!e)return void N.delete(pe(t));N.set(pe(t),{route:D(t),
seats:e}),t.stops&&_.set(D(t),Q(t))}var Pe=()=>N.clear(),me=t=>({...Q(t),seats:G(t)}),Ce=()=>({journeys:[..._],chosen:[...N]});function Le(t){_=new Map(t?.journeys),N=new Map(t?.chosen)}var Ke=12e4,r={host:{},scene:void 0,layout:void 0,map:void 0,journey:{},left:void 0,isOwn:!1,picked:[],lost:[],lostAt:-1/0,objection:"",refused:new Map},T=new Map,f=(t,e)=>r.host.phrase(Ie,t,e);function x(t){
let{map:e,refused:n}=r;return e!==void 0&&Me(e.free,t)&&(n.get(t)??0)<=e.index}var ge=()=>(r.scene?.mine??[]).map(t=>r.layout?.numberOf(t)??-1).filter(t=>t>=0);function j(t,e=r.isOwn){let{scene:n,layout:o}=r;
n&&ee(n.seating,e?t.sort((s,a)=>s-a).map(s=>o?.nameOf(s)??""):void 0),W()}function W(){let{scene:t,layout:e}=r,n=t&&G(t.seating),o=(e&&n?.map(s=>e.numberOf(s)))??[];Object.assign(r,{isOwn:n!==void 0,picked:o,
lost:[],objection:""})}function B(t){let{picked:e,scene:n}=r,o=n?.most??1;e.includes(t)?j(e.filter(s=>s!==t)):x(t)?o!==1&&e.length>=o?r.objection=o?f("mostSeats",{count:o}):f("basketFull"):j(o>1?[...e,
t]:[t],!0):r.objection=f("seatNotFree",{name:M([t]).names})}function Ee(t){Object.assign(r,{journey:Q(t),map:void 0,left:void 0,refused:new Map}),W()}function Te(t){r.scene&&(Ae(r.scene.seating,t),Ee(
r.scene.seating))}function Ne(t){let{scene:e,layout:n}=r;return t?(r.scene=t,r.layout=T.get(t.seating.plan),t.seating.sku!==e?.seating.sku||t.seating.plan!==e.seating.plan?(Ee(t.seating),!0):(r.layout!==
n&&W(),t.sku!==e.sku&&(r.left=void 0),t.sku!==e.sku||t.isChoosing!==e.isChoosing)):!1}function Re(){let{layout:t,map:e,scene:n,picked:o}=r;if(!t||!e||!n?.isChoosing||!o.length)return!1;let s=ge(),a=o.
filter(l=>x(l)||!s.includes(l)).slice(0,n.most);a.length<o.length&&j(a);let i=a.filter(l=>!x(l));return i.length?(j(Se(t,x,a)),Object.assign(r,{lost:i,lostAt:performance.now()}),!0):!1}async function Qe(t){
if(T.has(t))return;T.set(t,void 0);let{status:e,body:n}=await r.host.read(`plans/${t}`,{signal:AbortSignal.timeout(Ke)});e===200?T.set(t,new V(n)):T.delete(t),r.host.changed()}async function te(){let{
scene:t,journey:e,host:n}=r;if(!t||(Qe(t.seating.plan),!t.isChoosing))return!0;let o=e.from?`?from=${encodeURIComponent(e.from)}&to=${encodeURIComponent(e.to??"")}`:"",s=(l,p)=>n.read(`skus/${encodeURIComponent(
l)}/${p}${o}`),[a,i]=await Promise.all([s(t.seating.sku,"map"),o?s(t.sku,"availability"):void 0]);return e!==r.journey?!0:(a.status===200&&a.body.plan===t.seating.plan&&a.body.index>(r.map?.index??-1)&&
(r.map={free:ke(a.body.free),available:a.body.available,index:a.body.index}),i?.status===200&&t.sku===r.scene?.sku&&(r.left=i.body),n.changed(),(i??a).status===200)}function d(t,e={},...n){let o=document.createElement(t);return Object.assign(o,e),o.append(...n),o}var O=(t,e)=>d("div",{className:"field"},d("label",{htmlFor:e.id},f(t)),e);function C(t,e,n=t.value){
for(let[s,a]of J(t,e.length,()=>new Option).entries())a.getAttribute("value")!==e[s][0]&&a.setAttribute("value",e[s][0]),S(a,e[s][1]);let o=e.findIndex(([s])=>s===n);t.selectedIndex!==Math.max(o,0)&&(t.
selectedIndex=Math.max(o,0))}var ne=d("select",{id:"from"}),oe=d("select",{id:"to"});function Fe(t){return d("div",{id:"journey",className:"pair",onchange:()=>{let n=r.scene?.seating.stops??[],o=n.indexOf(ne.value)<n.indexOf(oe.value);
Te({from:ne.value,to:o?oe.value:n.at(-1)}),t()}},O("from",ne),O("to",oe))}function _e(t){let{from:e="",to:n}=r.journey,o=t.map(s=>[s,s]);v("journey",t.length),t.length&&(C(ne,o.slice(0,-1),e),C(oe,o.slice(
t.indexOf(e)+1),n))}var we=100,et=200,ae=d("input",{id:"find-row",type:"search",autocomplete:"off"}),xe=d("p",{id:"rows-found"}),R=d("select",{id:"row"}),b=d("select",{id:"seat"}),se={entries:[]};function je(t,e){let n=()=>b.
value&&e(Number(b.value));ae.setAttribute("aria-describedby",xe.id),ae.oninput=()=>{R.value="",ie()},R.onchange=()=>{ie(),n()},b.onchange=n;let o=()=>{if(!b.value)return;let i=Number(b.value);e(i),r.picked.
includes(i)||B(i),r.picked.includes(i)&&b.selectedIndex+1<b.length&&b.selectedIndex++,t()},s=d("div",{className:"pair"},O("row",R),O("seat",b)),a=[O("findRow",ae),xe,s,d("button",{type:"button",onclick:o},
f("addSeat"))];return d("fieldset",{id:"seat-list"},d("legend",{},f("seatList")),...a)}function tt(t){return Array.from(t.named).flatMap(([e,n])=>{let o=n.map(({first:a,seats:i})=>i.map((l,p)=>a+p));return o.
flat().length<=et?[{name:e,label:K(e),seats:o.flat()}]:n.map(({seats:a})=>`, ${a[0]}–${a.at(-1)}`).map((a,i)=>({name:e+a,label:K(e)+a,seats:o[i]}))})}function ie(){let{layout:t,picked:e}=r;if(!t)return;
se.layout!==t&&(se={layout:t,entries:tt(t)});let n=ae.value.trim().toLowerCase(),o=(h="",c="")=>(n.length>1?`${h}
${c}`:h).toLowerCase().includes(n),s=se.entries.map(({name:h,label:c,seats:u},m)=>({name:h,label:c,at:m,count:o(h,c)?u.filter(x).length:0})).filter(({count:h})=>h).sort((h,c)=>+(c.name.toLowerCase()===
n)-+(h.name.toLowerCase()===n));if(S(xe,f(s.length>we?"rowsCut":"rowsFound",{count:s.length,shown:we})),document.activeElement===b)return;let a=s.slice(0,we).map(({label:h,at:c,count:u})=>[String(c),f(
"rowOption",{name:h,count:u})]);document.activeElement!==R&&C(R,a);let l=(R.value?se.entries[Number(R.value)].seats:[]).filter(h=>x(h)&&!e.includes(h)),p=h=>t.rowOf(h).seats[h-t.rowOf(h).first];C(b,l.
map(h=>[String(h),p(h)]))}var nt=[{fill:"--seat-gone",size:.5},{fill:"--seat-gone",ink:"--ink"},{fill:"--readable",ink:"--card"},{fill:"--ink",ink:"--card",size:.96,mark:"★"},{fill:"--seat-chosen",ink:"--on-chosen",size:.96,
mark:"✓"}],[ot,st,at,it,rt]=[0,1,2,3,4],We=2,re=d("canvas",{role:"img"}),L,be=t=>L?.showSeat(t);function Be(){let t=["seatFree","seatGone","seatChosen","seatMine"].map(s=>d("li",{id:s},f(s))),e=(s,a,i)=>d(
"button",{type:"button",ariaLabel:a,onclick:i},s),n=[e("+",f("zoomIn"),()=>L?.zoom(We)),e("−",f("zoomOut"),()=>L?.zoom(1/We)),e(f("wholePlan"),f("wholePlan"),()=>L?.showAll())],o=d("div",{id:"plan-b\
ar"},d("ul",{},...t),d("div",{},...n));return d("div",{id:"plan"},d("div",{},d("p",{id:"plan-loading"},f("planLoading")),re,o))}function ct(t){!r.scene?.isChoosing||!r.map||(B(t),r.host.changed())}function He(t){
let{layout:e,map:n,picked:o}=r,s=ge();v("plan-loading",!e);for(let i of["seatFree","seatGone","seatChosen"])v(i,t);if(v("seatMine",s.length),re.style.visibility=e?"":"hidden",!e)return;L?.layout!==e&&
(L?.end(),L=new X(re,e,nt,ct)),re.ariaLabel=t?f("planOfFree",{count:n?.available??0,all:e.count}):f("planOfMine");let a=new Map(s.filter(i=>!t||!x(i)).map(i=>[i,it]));if(t)for(let i of o)a.set(i,rt);L.
paint(i=>a.get(i)??(t&&n?x(i)?at:ot:st))}var $e=`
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
#journey, #categories { margin-top: 12px }
#seat-list legend { color: var(--ink); font-weight: 600 }
#seat-list .pair { grid-template-columns: 5fr 2fr }
#seat-list button { width: 100% }
#rows-found { margin: 4px 0 8px; font-size: 13px }
#picked { display: flex; gap: 6px; margin: -4px; padding: 4px; overflow-x: auto }
#picked button { flex: none; margin: 0; padding: 8px; font-size: 13px; font-weight: 600; border: 2px solid var(--seat-chosen) }
#picked button::after { content: "×"; margin-left: 8px; color: var(--soft) }
#seat-advice:not(:empty) { margin-top: 10px; padding: 10px 14px; border-radius: 10px; color: var(--ink) }
#seat-advice { background: linear-gradient(#f59e0b2b 0 0) var(--card) }
#seat-status { position: sticky; bottom: 82px }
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

/* Without a bar the button floats over the plan, and has the colour of its seats. */
.seated:not(.with-bar) :is(#go, #sign-in) { box-shadow: 0 0 0 8px var(--card) }

@media (min-width: 600px) { #plan { margin-inline: -28px } }
@media (min-width: 900px) {
  body:has(.seated) { padding-block: 24px 0 }
  main.seated { position: relative; display: block; max-width: 1200px; min-height: calc(100vh - 24px) }
  main.seated { border-bottom: 0; border-radius: var(--radius) var(--radius) 0 0 }
  .seated > :is(#card, #picture) { width: 420px; margin-left: auto }
  .seated #picture { height: 180px; min-height: 0 }
  #plan { position: absolute; inset: 0 420px 0 0; margin: 0; border: 0; border-right: 1px solid var(--line) }
  .seated:has(#ways:not([hidden])) #card { padding-bottom: 88px }
  .seated:has(#ways:not([hidden])) :is(#go, #sign-in) { position: fixed; bottom: 15px; width: 364px }
  .seated:has(#ways:not([hidden])) :is(#go, #sign-in) { box-shadow: 0 0 0 12px var(--card), 0 3px 0 12px var(--card) }
  #picked { flex-wrap: wrap }
  #plan > div { position: sticky; top: 0; height: calc(100vh - 25px) }
  #plan canvas { flex: 1; height: 0 }
}`;var lt=1e3,Ge=d("input",{type:"radio",name:"way"}),le=d("input",{type:"radio",name:"way"}),ce=d("select",{id:"category"}),H=!1,De=[];function an(t){r.host=t,Le(t.draft),document.head.append(d("style",
{},$e));let e=()=>{t.changed(),te()},n=d("div",{id:"seat-status",role:"status"},d("p",{id:"seats-said"}),d("p",{id:"seat-advice"})),o=d("div",{id:"chosen"},d("p",{id:"none-picked"}),d("div",{id:"picke\
d"})),s=[ht(),Fe(e),dt(),t.quantity];return t.root.append(...s,o,Be(),n,je(t.changed,be)),{draw:ft,refresh:async()=>!H||te(),wish:()=>r.scene?me(r.scene.seating):{},button:gt,answered:wt,journeyLeft:()=>r.
left,wishFor:me,keepSeats:mt,labels:ue,draft:Ce}}function ht(){return ce.onchange=()=>{r.host.showCategory?.(ce.value),r.host.changed()},d("div",{id:"categories"},O("category",ce))}function dt(){let t=[
d("label",{className:"option"},Ge,d("b",{},f("bestSeats")),d("small",{},f("bestSeatsHint"))),d("label",{className:"option"},le,d("b",{},f("ownSeats")),d("small",{},f("ownSeatsHint")))];return d("field\
set",{id:"ways",onchange:()=>{j([],le.checked),r.host.changed()}},d("legend",{},f("whichSeats")),d("div",{className:"pair"},...t))}function ft(t){(Ne(t)||t&&!H)&&te(),H=t!==void 0,t&&Re()&&r.picked.length&&
be(r.picked[0]);let{layout:e,map:n,picked:o,isOwn:s,refused:a,objection:i}=r,l=t?.isChoosing??!1;document.querySelector("main")?.classList.toggle("seated",H),_e(l&&t?.seating.stops||[]);let p=l&&(s||t?.
most===1||t?.tickets!==void 0),{categories:h=[]}=t??{};C(ce,h,t?.seating.sku);let c={plan:H,categories:h.length>1,ways:l,chosen:p,"seat-status":l};v("seat-list",l&&s&&e);for(let[m,w]of Object.entries(
c))v(m,w);(s?le:Ge).checked=!0;let u=[H,l,e,n,o,s,a.size,i,String(t?.mine),t?.tickets];!t||u.every((m,w)=>m===De[w])||(De=u,He(l),ut(),l&&s&&ie())}function ut(){let{layout:t,picked:e,lost:n,objection:o,
host:s,scene:a}=r,i=J(P("picked"),e.length,()=>d("button",{type:"button",onclick:pt}));for(let[u,m]of i.entries()){let w=M([e[u]]).names;S(m,w),m.ariaLabel=f("removeSeat",{name:w})}let l=a?.tickets??1;
S(P("none-picked"),e.length?"":f(r.isOwn||!l?"noneChosen":"bestChosen",{count:l}));let p=t&&!n.length?he(t,x,e):[],h=n.length?[f("seatsLost",M(n)),e.length&&f("nextBest",M(e))]:[],c=p.length?[f("stran\
ds",M(p)),f("moveOver")]:[];S(P("seats-said"),e.length?f("seatsChosen",M(e)):""),S(P("seat-advice"),s.sentences(o,...h,...c))}function pt({currentTarget:t}){let e=Array.from(P("picked").querySelectorAll(
"button")),n=e.indexOf(t);n===e.length-1&&(e[n-1]??le).focus({preventScroll:!0}),B(r.picked[n]),r.host.changed()}function mt(t,e){let n=G(t);!n||n.length<=e||(ee(t,n.slice(0,e)),W())}function gt(){let{
isOwn:t,picked:e,lost:n,lostAt:o}=r;return t&&!e.length?{text:f("chooseSeats"),isAsleep:!0}:n.length?{text:f("takeInstead",M(e)),isAsleep:performance.now()-o<lt}:void 0}function wt({seats:t=[]},{status:e,
kind:n,body:o}){if(e===201)Pe(),W();else if(n==="seat-taken"){let s=t[Number(o.pointer?.split("/").pop())]??"";r.refused.set(r.layout?.numberOf(s)??-1,o.index)}}export{an as startSeats};
