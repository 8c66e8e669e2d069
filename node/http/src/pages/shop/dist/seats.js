// Made by .ci/bundle from node/http/src/pages/shop/seats/start.js.
function C(n){let t=document.getElementById(n);if(!t)throw new Error(`The page lacks #${n}`);return t}function k(n,t=""){n.textContent!==t&&(n.textContent=t)}function M(n,t){C(n).hidden===!!t&&(C(n).hidden=
!t)}function Z(n,t,e){for(;n.children.length<t;)n.append(e());for(;n.children.length>t;)n.lastElementChild?.remove();return Array.from(n.children)}function pt(n,t,e){let s=o=>[o-1,o+1].filter(i=>n.rowAt[i]===n.rowAt[o]&&t(i)&&!e.includes(i));return[...new Set(e.flatMap(s))].filter(o=>n.rowOf(o).seats.length>2&&!s(o).length)}function kt(n,t,e,s){
let o={cost:1/0,run:[]};for(let i=0,a=0;i<n.count;i++){if(a=t(i)?n.rowOf(i).first===i?1:a+1:0,a<e)continue;let r=i-e+1,l=Math.hypot(n.x[r]-n.x[s],n.y[r]-n.y[s]);if(l>=o.cost)continue;let h=Array.from(
{length:e},(g,c)=>r+c),d=l+3*pt(n,t,h).length;d<o.cost&&(o={cost:d,run:h})}return o.run}function Mt(n,t,e){let o=e.every((a,r)=>a===e[0]+r&&n.rowAt[a]===n.rowAt[e[0]])?kt(n,t,e.length,e[0]):[];if(o.length)
return o;let i=e.filter(t);for(let a of e.filter(r=>!t(r)))i.push(...kt(n,r=>t(r)&&!i.includes(r),1,a));return i.sort((a,r)=>a-r)}var zt=(n="")=>Uint8Array.from(atob(n),t=>t.charCodeAt(0)),At=(n,t)=>(n[t>>3]>>(t&7)&1)===1;function U(n,t){let e=new Map;for(let s of n)e.get(t(s))?.push(s)||e.set(t(s),[s]);return e}function Vt(n,t){
let e=n.lastIndexOf("-");for(let s=e;s>0;s=n.lastIndexOf("-",s-1))if(t.has(n.slice(0,s)))return n.slice(0,s);return e<n.length-1?n.slice(0,Math.max(e,0)):""}var W=(n,t,e,s=.5,o=.5)=>({left:Math.min(n?.
left??1/0,t-s),top:Math.min(n?.top??1/0,e-o),right:Math.max(n?.right??-1/0,t+s),bottom:Math.max(n?.bottom??-1/0,e+o)}),Ot=(n,t)=>Math.floor(n)*65537+Math.floor(t),V=class{#e;#n=1;constructor({rows:t,labels:e=[]}){
let s=i=>e.filter(({kind:a})=>a===i);this.rowTexts=new Map(s("row").map(({row:i,text:a})=>[i,a])),this.seatTexts=new Map(s("seats").map(({row:i,text:a})=>[i,a])),this.sections=new Set(s("section").map(
({text:i})=>i)),this.count=0,this.rows=t.map(i=>{let[a,r]=[this.count,Vt(i.name,this.sections)];return this.count+=i.seats.length,{...i,first:a,zone:r,own:i.name.slice(r?r.length+1:0)}}),this.named=U(
this.rows,({name:i})=>i),this.rowAt=new Uint32Array(this.count);for(let[i,{first:a,seats:r}]of this.rows.entries())this.rowAt.fill(i,a,a+r.length);this.x=new Float64Array(this.count),this.y=new Float64Array(
this.count),this.#t(),this.#i(),this.signs=this.#a(s("section"));let[o]=s("stage");this.stage=o?.at&&{text:o.text,box:this.#c(o.at.map(i=>i/this.#n))},this.box=this.#r()}rowOf(t){return this.rows[this.
rowAt[t]]}ownNameOf(t){let{seats:e,first:s}=this.rowOf(t);return e[t-s]}nameOf(t){return`${this.rowOf(t).name}-${this.ownNameOf(t)}`}numberOf(t){for(let e=t.indexOf("-");e>=0;e=t.indexOf("-",e+1))for(let{
seats:s,first:o}of this.named.get(t.slice(0,e))??[]){let i=s.indexOf(t.slice(e+1));if(i>=0)return o+i}return-1}labelOf({name:t,own:e}){let s=this.rowTexts.get(t)??e;return s.endsWith(` ${e}`)?e:s}seatAt(t,e,s=.5){
this.#e??=U(this.x.keys(),a=>Ot(this.x[a],this.y[a]));let[o,i]=[-1,s];for(let a=Math.floor(t-s);a<=t+s;a++)for(let r=Math.floor(e-s);r<=e+s;r++)for(let l of this.#e.get(Ot(a,r))??[]){let h=Math.hypot(
this.x[l]-t,this.y[l]-e);h<i&&([o,i]=[l,h])}return o}#t(){let t=this.rows.flatMap(a=>a.at??[]);if(!t.length)return;let e=a=>t.reduce((r,l)=>Math.min(r,(l[0]-a[0])**2+(l[1]-a[1])**2||1/0),1/0),s=t.length/
31,i=Float64Array.from({length:31},(a,r)=>e(t[Math.floor(r*s)])).sort()[15];i<1/0&&(this.#n=Math.sqrt(i));for(let{at:a=[],first:r}of this.rows)for(let[l,[h,d]]of a.entries())[this.x[r+l],this.y[r+l]]=
[h/this.#n,d/this.#n]}#i(){let t=[...this.named.values()].flatMap(Kt);if(!t.length)return;let e=2*this.#s()+1,s=c=>c.reduce((u,w)=>Math.max(u,w.length),0),o=[...U(t,({parts:c})=>c[0].zone).values()].flatMap(
c=>{let u=Math.max(Math.floor(Math.sqrt(1.5*c.length*1.2/(s(c)+e))),1),w=c.length>2*s(c)&&c.length<=30?c.length:Math.ceil(c.length/u);return Array.from({length:Math.ceil(c.length/w)},(y,x)=>c.slice(x*
w,(x+1)*w))}),i=o.map(c=>[s(c)+e,c.length*1.2+2*1.5]),a=Math.sqrt(1.5*i.reduce((c,[u,w])=>c+u*w,0)),r=this.#o(this.rows.filter(({at:c})=>c?.length)),l=r?.left??0,[h,d]=[l,r?r.bottom+2*1.5:0],g=d;for(let[
c,u]of o.entries()){let[w,y]=i[c];h>l&&h-l+w/2>a&&([h,d]=[l,g]);for(let[x,{parts:b,length:_}]of u.entries()){let F=h+(w-_)/2;for(let{first:j,seats:X}of b){for(let I of X.keys())[this.x[j+I],this.y[j+I]]=
[F+I,d+x*1.2];F+=X.length+1}}[h,g]=[h+w,Math.max(g,d+y)]}}#a(t){let e=new Map(Array.from(U(this.rows,({zone:r})=>r),([r,l])=>[r,this.#o(l)])),s=t.flatMap(({text:r,at:l})=>r&&l?[{text:r,at:l.map(h=>h/this.#n),
zone:e.get(r)}]:[]),o=({left:r,right:l,top:h})=>[(r+l)/2,h+.5-1.5],a=[...e].filter(([r])=>r&&!this.sections.has(r)).flatMap(([r,l])=>l?[{text:r,at:o(l),zone:l}]:[]);return[...s,...a].sort((r,l)=>+!r.zone-
+!l.zone)}#c([t,e]){let{left:s=0,top:o=0,right:i=0,bottom:a=0}=this.#o(this.rows)??{},r=Math.max(i-s,a-o),l=Math.max(r/40,.8),h=(w,y,[x,b])=>w.reduce((_,F,j)=>Math.abs(y[j]-b)<l+.6?Math.min(_,Math.abs(
F-x)-1):_,r),[d,g]=[h(this.x,this.y,[t,e]),h(this.y,this.x,[e,t])],c=Math.max(Math.min(Math.max(d,g),r/4.5),2),u=d<c&&g>d;return W(void 0,t,e,u?l:c,u?c:l)}#r(){let t=this.#o(this.rows)??W(void 0,0,0),
e={...t,left:t.left-this.#s(),right:t.right+this.#s()};for(let{text:o,at:i}of this.signs)e=W(e,i[0],i[1],Math.min(o.length*.3,4),.8);let{box:s}=this.stage??{};return s?W(W(e,s.left,s.top,0,0),s.right,
s.bottom,0,0):e}#o(t){let e;for(let{first:s,seats:o}of t)for(let i of o.keys())e=W(e,this.x[s+i],this.y[s+i]);return e}#s(){return Math.min(this.rows.reduce((t,e)=>Math.max(t,this.labelOf(e).length),0)*
.3,4)+.5}};function Kt(n){let t=[];for(let e of n.filter(({at:s})=>!s?.length))(!t.length||t[t.length-1].length+e.seats.length>130)&&t.push({parts:[],length:-1}),t[t.length-1].parts.push(e),t[t.length-
1].length+=e.seats.length+1;return t}var mt=n=>/^(\d{1,4}[A-Za-z]?|[A-Z]{1,3}\d{0,3})$/.test(n);function It(n){let t=n.lastIndexOf("-");return[n.slice(0,Math.max(t,0)),n.slice(t+1)]}function Qt(n){for(let t of L.values()){let e=t?.numberOf(
n)??-1;if(t&&e>=0)return[t.rowOf(e).name,n.slice(t.rowOf(e).name.length+1)]}return It(n)}var Ct=()=>!!f.scene?.seating.stops;function K(n,t=Ct()){let[e,s]=It(n);return mt(s)?e?m("rowInZone",{zone:mt(e)?
m(t?"namedCoach":"namedSection",{zone:e}):e,row:s}):m("namedRow",{row:s}):n}function gt(n,t=Ct()){let e=new Map;for(let s of n){let[o,i]=Qt(s),[a,r]=o&&mt(i)?[o,i]:["",s];e.set(a,[...e.get(a)??[],r])}
return Array.from(e,([s,o])=>m(s?"seatsInRow":"seatNames",{row:K(s,t),count:o.length,names:o.join(", ")}))}function O(n){return{count:n.length,names:gt(n.map(t=>f.layout?.nameOf(t)??"")).join("; ")}}var te={from:"From",to:"To",whichSeats:"Which seats?",bestSeats:"Best available",bestSeatsHint:"side by side",ownSeats:"Choose myself",ownSeatsHint:"in the plan or the list",planOfFree:"Seating plan: \
{count} of {all} seats is free|Seating plan: {count} of {all} seats are free",planOfMine:"Seating plan with your seats",planLoading:"Loading the seating plan …",zoomIn:"Zoom in",zoomOut:"Zoom out",wholePlan:"\
Whole plan",seatFree:"Free",seatGone:"Taken",seatChosen:"Chosen",seatMine:"Yours",seatList:"List of rows and seats",findRow:"Find a row",rowsFound:"{count} row has free seats.|{count} rows have free s\
eats.",rowsCut:"The list has the best {shown} of {count} rows with free seats.",row:"Row",rowOption:"{name} ({count} free)",seat:"Seat",addSeat:"Add this seat",removeSeat:"Remove {name}",noneChosen:"N\
o seat is chosen yet.",bestChosen:"You get the best free seat.|You get the best free seats, side by side.",chooseSeats:"Choose your seats",seatsChosen:"{count} seat is chosen: {names}.|{count} seats a\
re chosen: {names}.",seatNotFree:"{name} is not free.",mostSeats:"You can choose at most {count} seat.|You can choose at most {count} seats.",basketFull:"You cannot add another seat to this order.",strands:"\
That leaves a single seat free: {names}.|That leaves single seats free: {names}.",moveOver:"Please move over if you can.",seatsLost:"Just taken: {names}.",nextBest:"Next best: {names}.",takeInstead:"T\
ake this seat instead|Take these {count} seats instead",category:"Show the seats of",namedRow:"Row {row}",rowInZone:"{zone}, row {row}",namedSection:"Section {zone}",namedCoach:"Coach {zone}",seatsInRow:"\
{row}, seat {names}|{row}, seats {names}",seatNames:"Seat {names}|Seats {names}"},ee={from:"Von",to:"Nach",whichSeats:"Welche Plätze?",bestSeats:"Beste verfügbare",bestSeatsHint:"nebeneinander",ownSeats:"\
Selbst wählen",ownSeatsHint:"in Plan oder Liste",planOfFree:"Sitzplan: {count} von {all} Plätzen ist frei|Sitzplan: {count} von {all} Plätzen sind frei",planOfMine:"Sitzplan mit Ihren Plätzen",planLoading:"\
Der Sitzplan wird geladen …",zoomIn:"Vergrößern",zoomOut:"Verkleinern",wholePlan:"Ganzer Plan",seatFree:"Frei",seatGone:"Vergeben",seatChosen:"Gewählt",seatMine:"Ihre Plätze",seatList:"Liste der\
 Reihen und Plätze",findRow:"Reihe suchen",rowsFound:"{count} Reihe hat freie Plätze.|{count} Reihen haben freie Plätze.",rowsCut:"Die Liste zeigt die besten {shown} von {count} Reihen mit freien P\
lätzen.",row:"Reihe",rowOption:"{name} ({count} frei)",seat:"Platz",addSeat:"Diesen Platz hinzufügen",removeSeat:"{name} entfernen",noneChosen:"Noch ist kein Platz gewählt.",bestChosen:"Sie erhalte\
n den besten freien Platz.|Sie erhalten die besten freien Plätze nebeneinander.",chooseSeats:"Bitte Plätze wählen",seatsChosen:"{count} Platz ist gewählt: {names}.|{count} Plätze sind gewählt: {nam\
es}.",seatNotFree:"{name} ist nicht frei.",mostSeats:"Sie können höchstens {count} Platz wählen.|Sie können höchstens {count} Plätze wählen.",basketFull:"Mehr Plätze passen nicht in diese Beste\
llung.",strands:"So bleibt ein einzelner Platz frei: {names}.|So bleiben einzelne Plätze frei: {names}.",moveOver:"Bitte rücken Sie auf, wenn es geht.",seatsLost:"Gerade vergeben: {names}.",nextBest:"\
Nächstbeste Wahl: {names}.",takeInstead:"Stattdessen diesen Platz nehmen|Stattdessen diese {count} Plätze nehmen",category:"Plätze anzeigen für",namedRow:"Reihe {row}",rowInZone:"{zone}, Reihe {ro\
w}",namedSection:"Block {zone}",namedCoach:"Wagen {zone}",seatsInRow:"{row}, Platz {names}|{row}, Plätze {names}",seatNames:"Platz {names}|Plätze {names}"},ne={from:"出发站",to:"到达站",whichSeats:"\
选座方式",bestSeats:"最佳可选座位",bestSeatsHint:"连座",ownSeats:"自行选座",ownSeatsHint:"在座位图或列表中选择",planOfFree:"座位图：共 {all} 个座位，{count} 个可选",
planOfMine:"标有您座位的座位图",planLoading:"正在加载座位图……",zoomIn:"放大",zoomOut:"缩小",wholePlan:"全图",seatFree:"可选",seatGone:"已订",seatChosen:"已选",seatMine:"\
您的座位",seatList:"排与座位列表",findRow:"查找排",rowsFound:"{count} 排有空座。",rowsCut:"共 {count} 排有空座，列表显示最佳的 {shown} 排。",row:"排",rowOption:"{name\
}（{count} 个可选）",seat:"座位",addSeat:"添加此座位",removeSeat:"移除 {name}",noneChosen:"尚未选座。",bestChosen:"将为您分配最佳空座。",chooseSeats:"请选择座位",seatsChosen:"\
已选 {count} 个座位：{names}。",seatNotFree:"{name} 不可选。",mostSeats:"最多可选 {count} 个座位。",basketFull:"此订单无法再添加座位。",strands:"这样会使 {names} 成为单独的空座。",
moveOver:"请尽量靠拢选座。",seatsLost:"{names} 刚刚被订走。",nextBest:"为您推荐 {names}。",takeInstead:"改订 {names}|改订这 {count} 个座位",category:"查看以下区域的座位",
namedRow:"{row}排",rowInZone:"{zone} {row}排",namedSection:"{zone}区",namedCoach:"{zone}号车厢",seatsInRow:"{row} {names}座",seatNames:"座位：{names}"},Et={en:te,de:ee,zh:ne};var $=new Map,N=new Map,q=({stops:n=[]})=>n.join(`
`),wt=({sku:n,plan:t})=>`${t} ${n}`;function Q(n){let{stops:t}=n;if(!t)return{};let e=({from:s="",to:o=""})=>t.includes(s)&&t.indexOf(s)<t.indexOf(o);return $.get(q(n))??[...$.values()].find(e)??{from:t[0],
to:t.at(-1)}}function Tt(n,t){$.set(q(n),t);for(let e of N.values())e.route===q(n)&&(e.seats=[])}var J=n=>N.get(wt(n))?.seats;function tt(n,t){if(!t)return void N.delete(wt(n));N.set(wt(n),{route:q(n),
seats:t}),n.stops&&$.set(q(n),Q(n))}var Pt=()=>N.clear(),xt=n=>({...Q(n),seats:J(n)}),Lt=()=>({journeys:[...$],chosen:[...N]});function Nt(n){$=new Map(n?.journeys),N=new Map(n?.chosen)}var se=12e4,f={host:{},scene:void 0,layout:void 0,map:void 0,journey:{},left:void 0,isOwn:!1,picked:[],lost:[],lostAt:-1/0,objection:"",refused:new Map},L=new Map,m=(n,t)=>f.host.phrase(Et,n,t);function S(n){
let{map:t,refused:e}=f;return t!==void 0&&At(t.free,n)&&(e.get(n)??0)<=t.index}var bt=()=>(f.scene?.mine??[]).map(n=>f.layout?.numberOf(n)??-1).filter(n=>n>=0);function H(n,t=f.isOwn){let{scene:e,layout:s}=f;
e&&tt(e.seating,t?n.sort((o,i)=>o-i).map(o=>s?.nameOf(o)??""):void 0),D()}function D(){let{scene:n,layout:t}=f,e=n&&J(n.seating),s=(t&&e?.map(o=>t.numberOf(o)))??[];Object.assign(f,{isOwn:e!==void 0,picked:s,
lost:[],objection:""})}function B(n){let{picked:t,scene:e}=f,s=e?.most??1;t.includes(n)?H(t.filter(o=>o!==n)):S(n)?s!==1&&t.length>=s?f.objection=s?m("mostSeats",{count:s}):m("basketFull"):H(s>1?[...t,
n]:[n],!0):f.objection=m("seatNotFree",{name:O([n]).names})}function Rt(n){Object.assign(f,{journey:Q(n),map:void 0,left:void 0,refused:new Map}),D()}function _t(n){f.scene&&(Tt(f.scene.seating,n),Rt(
f.scene.seating))}function Ft(n){let{scene:t,layout:e}=f;return n?(f.scene=n,f.layout=L.get(n.seating.plan),n.seating.sku!==t?.seating.sku||n.seating.plan!==t.seating.plan?(Rt(n.seating),!0):(f.layout!==
e&&D(),n.sku!==t.sku&&(f.left=void 0),n.sku!==t.sku||n.isChoosing!==t.isChoosing)):!1}function jt(){let{layout:n,map:t,scene:e,picked:s}=f;if(!n||!t||!e?.isChoosing||!s.length)return!1;let o=bt(),i=s.
filter(r=>S(r)||!o.includes(r)).slice(0,e.most);i.length<s.length&&H(i);let a=i.filter(r=>!S(r));return a.length?(H(Mt(n,S,i)),Object.assign(f,{lost:a,lostAt:performance.now()}),!0):!1}async function oe(n){
if(L.has(n))return;L.set(n,void 0);let{status:t,body:e}=await f.host.read(`plans/${n}`,{signal:AbortSignal.timeout(se)});t===200?L.set(n,new V(e)):L.delete(n),f.host.changed()}async function et(){let{
scene:n,journey:t,host:e}=f;if(!n||(oe(n.seating.plan),!n.isChoosing))return!0;let s=t.from?`?from=${encodeURIComponent(t.from)}&to=${encodeURIComponent(t.to??"")}`:"",o=(r,l)=>e.read(`skus/${encodeURIComponent(
r)}/${l}${s}`),[i,a]=await Promise.all([o(n.seating.sku,"map"),s?o(n.sku,"availability"):void 0]);return t!==f.journey?!0:(i.status===200&&i.body.plan===n.seating.plan&&i.body.index>(f.map?.index??-1)&&
(f.map={free:zt(i.body.free),available:i.body.available,index:i.body.index}),a?.status===200&&n.sku===f.scene?.sku&&(f.left=a.body),e.changed(),(a??i).status===200)}function p(n,t={},...e){let s=document.createElement(n);return Object.assign(s,t),s.append(...e),s}var z=(n,t)=>p("div",{className:"field"},p("label",{htmlFor:t.id},m(n)),t);function E(n,t,e=n.value){
for(let[o,i]of Z(n,t.length,()=>new Option).entries())i.getAttribute("value")!==t[o][0]&&i.setAttribute("value",t[o][0]),k(i,t[o][1]);let s=t.findIndex(([o])=>o===e);n.selectedIndex!==Math.max(s,0)&&(n.
selectedIndex=Math.max(s,0))}var nt=p("select",{id:"from"}),st=p("select",{id:"to"});function Wt(n){return p("div",{id:"journey",className:"pair",onchange:()=>{let e=f.scene?.seating.stops??[],s=e.indexOf(nt.value)<e.indexOf(st.value);
_t({from:nt.value,to:s?st.value:e.at(-1)}),n()}},z("from",nt),z("to",st))}function $t(n){let{from:t="",to:e}=f.journey,s=n.map(o=>[o,o]);M("journey",n.length),n.length&&(E(nt,s.slice(0,-1),t),E(st,s.slice(
n.indexOf(t)+1),e))}var yt=100,ie=200,it=p("input",{id:"find-row",type:"search",autocomplete:"off"}),St=p("p",{id:"rows-found"}),R=p("select",{id:"row"}),v=p("select",{id:"seat"}),ot={entries:[]};function Ht(n,t){let e=()=>v.
value&&t(Number(v.value));it.setAttribute("aria-describedby",St.id),it.oninput=()=>{R.value="",at()},R.onchange=()=>{at(),e()},v.onchange=e;let s=()=>{if(!v.value)return;let a=Number(v.value);t(a),f.picked.
includes(a)||B(a),f.picked.includes(a)&&v.selectedIndex+1<v.length&&v.selectedIndex++,n()},o=p("div",{className:"pair"},z("row",R),z("seat",v)),i=[z("findRow",it),St,o,p("button",{type:"button",onclick:s},
m("addSeat"))];return p("fieldset",{id:"seat-list"},p("legend",{},m("seatList")),...i)}function ae(n){return Array.from(n.named).flatMap(([t,e])=>{let s=e.map(({first:i,seats:a})=>a.map((r,l)=>i+l));return s.
flat().length<=ie?[{name:t,label:K(t),seats:s.flat()}]:e.map(({seats:i})=>`, ${i[0]}–${i.at(-1)}`).map((i,a)=>({name:t+i,label:K(t)+i,seats:s[a]}))})}function at(){let{layout:n,picked:t}=f;if(!n)return;
ot.layout!==n&&(ot={layout:n,entries:ae(n)});let e=it.value.trim().toLowerCase(),s=(h="",d="")=>(e.length>1?`${h}
${d}`:h).toLowerCase().includes(e),o=ot.entries.map(({name:h,label:d,seats:g},c)=>({name:h,label:d,at:c,count:s(h,d)?g.filter(S).length:0})).filter(({count:h})=>h).sort((h,d)=>+(d.name.toLowerCase()===
e)-+(h.name.toLowerCase()===e));if(k(St,m(o.length>yt?"rowsCut":"rowsFound",{count:o.length,shown:yt})),document.activeElement===v)return;let i=o.slice(0,yt).map(({label:h,at:d,count:g})=>[String(d),m(
"rowOption",{name:h,count:g})]);document.activeElement!==R&&E(R,i);let r=(R.value?ot.entries[Number(R.value)].seats:[]).filter(h=>S(h)&&!t.includes(h)),l=h=>n.rowOf(h).seats[h-n.rowOf(h).first];E(v,r.
map(h=>[String(h),l(h)]))}var T={shaped:5,marked:11,rows:12,named:20},A=26,re=9,rt=6,ct=class{constructor(t,e,s,o){this.pen=t,this.layout=e,this.camera=s,this.wording=o,this.style=getComputedStyle(t.canvas),this.width=t.canvas.
clientWidth,this.height=t.canvas.clientHeight}draw(t,e){let{pen:s,layout:o}=this,{scale:i,x:a,y:r}=this.camera;Object.assign(s,{textAlign:"center",textBaseline:"middle",lineJoin:"round"});let l=new Map,
[h,d]=[this.width/2/i+rt,this.height/2/i+1];for(let c=0;c<t.length;c++)Math.abs(o.x[c]-a)<h&&Math.abs(o.y[c]-r)<d&&!l.get(t[c])?.push(c)&&l.set(t[c],[c]);this.wording.hasCoaches&&this.#a(),this.#c();for(let[
c,u]of l)c.standsOut||this.#o(c,u);let g=new Set(i<T.rows?[]:[...l.values()].flat().map(c=>o.rowOf(c)));for(let c of g)this.#s(c);this.#l();for(let[c,u]of l)c.standsOut&&this.#o(c,u);e&&i>=T.named&&this.#d(
g)}#e(t,e){let{camera:s}=this;return[(t-s.x)*s.scale+this.width/2,(e-s.y)*s.scale+this.height/2]}#n(t){return this.#e(this.layout.x[t],this.layout.y[t])}#t(t,e,s=t){this.pen.fillStyle=this.style.getPropertyValue(
t),this.pen.strokeStyle=this.style.getPropertyValue(s),e&&(this.pen.font=`600 ${e}px ${this.style.fontFamily}`)}#i({left:t,top:e,right:s,bottom:o},i){let{pen:a,camera:r}=this,[l,h]=this.#e(t,e);a.lineWidth=
1,a.beginPath(),a.roundRect(l,h,(s-t)*r.scale,(o-e)*r.scale,i*r.scale),a.fill(),a.stroke()}#a(){this.#t("--card",0,"--seat-taken");for(let{zone:t}of this.layout.signs)t&&this.#i({left:t.left-.25,top:t.
top-.3,right:t.right+.25,bottom:t.bottom+.3},.6)}#c(){let{layout:t,camera:e}=this;if(!t.stage)return;let{text:s=this.wording.stage,box:o}=t.stage,[i,a]=[(o.right-o.left)*e.scale,(o.bottom-o.top)*e.scale];
this.#t("--line"),this.#i(o,Math.min(i,a)/4/e.scale),this.#t("--ink",Math.max(Math.min(i/2.6,a/2.6,22),11));let r=this.#e((o.left+o.right)/2,(o.top+o.bottom)/2);this.#r(s,r,a>i?-Math.PI/2:0,Math.max(i,
a)*.9)}#r(t,[e,s],o,i){let{pen:a}=this;a.save(),a.translate(e,s),a.rotate(o),a.fillText(t,0,0,i),a.restore()}#o({fill:t,ink:e,mark:s,size:o=.86,corners:i=[.5],isHollow:a,isFaint:r,standsOut:l},h){let{
pen:d,layout:g}=this,{scale:c}=this.camera,u=Math.max(c<3?c*o*1.4:c*o,l?re:0),w=i.map(y=>y*u);this.#t(t),Object.assign(d,{globalAlpha:r?.22:1,lineWidth:u/5});for(let y of h){let[x,b]=this.#n(y);if(c<T.
shaped&&!l){d.fillRect(x-u/2,b-u/2,u,u);continue}d.beginPath(),d.roundRect(x-u/2,b-u/2,u,u,w),a?d.stroke():d.fill()}if(d.globalAlpha=1,!(!e||c<(s?T.marked:T.named))){this.#t(r?"--soft":e,s?u*.62:Math.
max(c*.36,9));for(let y of h){let[x,b]=this.#n(y);d.fillText(s??g.ownNameOf(y),x,b+c*.02,u*.86)}}}#s(t){let{pen:e,layout:s,wording:o}=this,{scale:i}=this.camera,{x:a,y:r}=s,l=s.labelOf(t);this.#t("--s\
oft",Math.max(Math.min(i*.4,13),10));let h=Math.min(e.measureText(l).width/i,rt-2),d=t.first+t.seats.length-1;for(let[g,c]of[[t.first,Math.min(t.first+1,d)],[d,Math.max(d-1,t.first)]]){let u=g===c?Math.
PI:Math.atan2(r[g]-r[c],a[g]-a[c]),w=I=>[a[g]+I*Math.cos(u),r[g]+I*Math.sin(u)],y=Math.cos(u)>0,[x,b]=[.5,-1];for(;b<0&&x<rt;){x+=.25;let[I,Ut]=w(x);b=s.seatAt(I,Ut,.7)}let _=b>=0&&(s.rowOf(b).name===
t.name||x<(y?2*h+1.5:h+.5)),F=y&&o.hasCoaches;if(_||F)continue;let[j,X]=w((o.hasCoaches?.95:.7)+h/2);this.#r(l,this.#e(j,X),l.length>3?Math.atan(Math.tan(u)):0,h*i)}}#l(){let{pen:t,layout:e}=this,{scale:s}=this.
camera,o=Math.max(Math.min(s*.8,15),11);this.#t("--ink",o,"--bg"),t.lineWidth=4;let i=[];for(let{text:a,at:r,zone:l}of e.signs){let h=l?this.wording.zone(a):a,d=Math.min(t.measureText(h).width,this.width/
2),g=s>=T.shaped&&this.#h(r,d/s,o/s),c=g||!l&&s<T.shaped?r:l&&s<T.rows&&ce(l);if(!c)continue;let[u,w]=this.#e(c[0],c[1]),y=u<-d||u>this.width+d||w<-o||w>this.height+o,x=b=>Math.abs(b[0]-u)<b[2]+d/2&&Math.
abs(b[1]-w)<o;y||i.some(x)||(i.push([u,w,d/2+4]),g||t.strokeText(h,u,w,d),t.fillText(h,u,w,d))}}#h([t,e],s,o){let i=.3+o/2.5;for(let a=-s/2;a<=s/2;a+=.5)if(this.layout.seatAt(t+a,e,i)>=0)return!1;return!0}#d(t){
let{pen:e,layout:s,camera:o}=this,i=s.rowOf(s.seatAt(o.x,o.y,rt))?.zone,a=[...t].flatMap(r=>{let l=r.seats.map((c,u)=>this.#n(r.first+u)),[h]=l.filter(([c])=>Math.abs(c-A/2)<o.scale).sort((c,u)=>u[0]-
c[0]),[d,g]=[l[0],l[l.length-1]];return h&&Math.abs(d[0]-g[0])>=Math.abs(d[1]-g[1])?[{own:r.own,y:h[1]}]:[]});this.#t("--card"),a.length&&e.fillRect(0,0,A,this.height),this.#t("--soft",12);for(let[r,{
own:l,y:h}]of a.entries())a.findIndex(g=>Math.abs(g.y-h)<12)===r&&l.length<=4&&e.fillText(l,A/2,h,A-4);i&&(this.#t("--card"),e.fillRect(0,0,this.width,A),this.#t("--ink",13),e.fillText(this.wording.zone(
i),this.width/2,A/2,this.width-2*A))}},ce=({left:n,top:t,right:e,bottom:s})=>[(n+e)/2,(t+s)/2];var le=[["#2563eb","#6ea8fe"],["#d12d6b","#f783ac"],["#15803d","#51cf66"],["#b86000","#fcb33d"],["#8b3fe0","#c19bfc"],["#0b7f94","#3bd0e0"],["#6b7a0b","#c5d94a"],["#8a4b38","#dba58f"]],he={taken:["#b9\
bcbd","#50555f"],blocked:["#4b4f57","#b4b9c2"]};var lt=matchMedia("(prefers-color-scheme: dark)");function Dt(){let[{style:n},t]=[document.documentElement,Number(lt.matches)];for(let[e,s]of le.entries())n.setProperty(`--seat-${e+1}`,s[t]);for(let[e,
s]of Object.entries(he))n.setProperty(`--seat-${e}`,s[t])}lt.addEventListener("change",Dt);Dt();var G={mouse:12,finger:32,near:44,most:72},fe=8,Bt=12,ht=class{#e=0;#n={x:0,y:0};#t=new Map;#i=0;#a=0;#c=new AbortController;#r=new ResizeObserver(()=>this.#f());constructor(t,e,s,o,i){this.canvas=t,this.
layout=e,this.wording=s,this.toneAt=[];let{signal:a}=this.#c;t.addEventListener("pointerdown",r=>this.#d(r),{signal:a}),t.addEventListener("pointermove",r=>this.#p(r),{signal:a}),t.addEventListener("m\
ousemove",r=>this.#g(r,o),{signal:a}),t.addEventListener("pointerup",r=>this.#m(r,i),{signal:a}),t.addEventListener("pointercancel",r=>this.#t.delete(r.pointerId),{signal:a}),t.addEventListener("wheel",
r=>this.#w(r),{signal:a,passive:!1}),lt.addEventListener("change",()=>this.#f(),{signal:a}),this.#r.observe(t)}paint(t){for(let e=0;e<this.layout.count;e++)this.toneAt[e]=t(e);this.#f()}zoom(t,e={x:0,
y:0}){let{scale:s,x:o,y:i}=this.#s(),a=Math.max(Math.min(s*t,G.most),this.#o());this.#l(a,o+e.x/s-e.x/a,i+e.y/s-e.y/a)}showAll(){this.#l(0,0,0)}showSeat(t){let{scale:e}=this.#s();this.#l(e<G.finger?G.
near:e,this.layout.x[t],this.layout.y[t])}end(){this.#c.abort(),this.#r.disconnect(),cancelAnimationFrame(this.#a)}#o(){let t=(a,r)=>Math.max(a-2*Bt,1)/r,{left:e,top:s,right:o,bottom:i}=this.layout.box;
return Math.min(t(this.canvas.clientWidth,o-e),t(this.canvas.clientHeight,i-s),G.near)}#s(){let t=Math.max(this.#e,this.#o()),e=(h,d,[g,c])=>{let u=Math.min((d/2-Bt-(this.#e&&A))/t,(c-g)/2);return Math.
max(g+u,Math.min(h,c-u))},{left:s,top:o,right:i,bottom:a}=this.layout.box,{x:r,y:l}=this.#n;return{scale:t,x:e(r,this.canvas.clientWidth,[s,i]),y:e(l,this.canvas.clientHeight,[o,a])}}#l(t,e,s){this.#e=
t>this.#o()?t:0,this.#n={x:e,y:s},this.#f()}#h({clientX:t,clientY:e}){let{left:s,top:o,width:i,height:a}=this.canvas.getBoundingClientRect();return{x:t-s-i/2,y:e-o-a/2}}#d(t){t.button||(this.#i=this.#t.
size?1/0:0,this.#t.set(t.pointerId,this.#h(t)),this.canvas.setPointerCapture(t.pointerId))}#p(t){let[e,s]=[this.#t.get(t.pointerId),this.#h(t)];if(!e)return;this.#t.set(t.pointerId,s),this.#i+=Math.hypot(
s.x-e.x,s.y-e.y);let o=Array.from(this.#t.values()).find(d=>d!==s),{scale:i,x:a,y:r}=this.#s();if(!o)return this.#l(i,a-(s.x-e.x)/i,r-(s.y-e.y)/i);let[l,h]=[e,s].map(d=>Math.max(Math.hypot(d.x-o.x,d.y-
o.y),1));this.zoom(h/l,o)}#m(t,e){if(!this.#t.delete(t.pointerId)||this.#i>fe)return;let[s,o]=this.#u(t),i=this.layout.seatAt(s,o,.75);this.#s().scale<(t.pointerType==="mouse"?G.mouse:G.finger)?this.showSeat(
this.#x(s,o)):i>=0&&e?.(i)}#g(t,e){let[s,o]=this.#u(t),i=this.layout.seatAt(s,o,.75);this.canvas.title=i<0?"":e(i)}#u(t){let[e,{scale:s,x:o,y:i}]=[this.#h(t),this.#s()];return[o+e.x/s,i+e.y/s]}#w(t){!this.#e&&
!t.ctrlKey||(t.preventDefault(),this.zoom(2**Math.max(-.5,Math.min(-t.deltaY/(t.deltaMode?6:100),.5)),this.#h(t)))}#x(t,e){let[s,o]=[0,1/0];for(let i=0;i<this.layout.count;i++){let a=(this.layout.x[i]-
t)**2+(this.layout.y[i]-e)**2;a<o&&([s,o]=[i,a])}return s}#f(){this.#a||=requestAnimationFrame(()=>{this.#a=0,this.#b()})}#b(){let{canvas:t}=this,{clientWidth:e,clientHeight:s}=t,o=t.getContext("2d");
!o||!e||!s||(t.style.touchAction=this.#e?"none":"pan-y",t.width=Math.round(e*devicePixelRatio),t.height=Math.round(s*devicePixelRatio),o.scale(devicePixelRatio,devicePixelRatio),new ct(o,this.layout,this.#s(),
this.wording).draw(this.toneAt,this.#e>0))}};var de=[{fill:"--seat-gone",size:.5},{fill:"--seat-gone",ink:"--ink"},{fill:"--readable",ink:"--card"},{fill:"--ink",ink:"--card",size:.96,mark:"★"},{fill:"--seat-chosen",ink:"--on-chosen",size:.96,
mark:"✓"}],[ue,pe,me,ge,we]=[0,1,2,3,4],Gt=2,ft=p("canvas",{role:"img"}),P,vt=n=>P?.showSeat(n);function Yt(){let n=["seatFree","seatGone","seatChosen","seatMine"].map(o=>p("li",{id:o},m(o))),t=(o,i,a)=>p(
"button",{type:"button",ariaLabel:i,onclick:a},o),e=[t("+",m("zoomIn"),()=>P?.zoom(Gt)),t("−",m("zoomOut"),()=>P?.zoom(1/Gt)),t(m("wholePlan"),m("wholePlan"),()=>P?.showAll())],s=p("div",{id:"plan-b\
ar"},p("ul",{},...n),p("div",{},...e));return p("div",{id:"plan"},p("div",{},p("p",{id:"plan-loading"},m("planLoading")),ft,s))}function xe(n){!f.scene?.isChoosing||!f.map||(B(n),f.host.changed())}function qt(n){
let{layout:t,map:e,picked:s}=f,o=bt();M("plan-loading",!t);for(let a of["seatFree","seatGone","seatChosen"])M(a,n);if(M("seatMine",o.length),ft.style.visibility=t?"":"hidden",!t)return;P?.layout!==t&&
(P?.end(),P=new ht(ft,t,{stage:"",zone:String,hasCoaches:!1},()=>"",xe)),ft.ariaLabel=n?m("planOfFree",{count:e?.available??0,all:t.count}):m("planOfMine");let i=new Map(o.filter(a=>!n||!S(a)).map(a=>[
a,ge]));if(n)for(let a of s)i.set(a,we);P.paint(a=>de[i.get(a)??(n&&e?S(a)?me:ue:pe)])}var Jt=`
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
}`;var be=1e3,Zt=p("input",{type:"radio",name:"way"}),ut=p("input",{type:"radio",name:"way"}),dt=p("select",{id:"category"}),Y=!1,Xt=[];function Sn(n){f.host=n,Nt(n.draft),document.head.append(p("style",
{},Jt));let t=()=>{n.changed(),et()},e=p("div",{id:"seat-status",role:"status"},p("p",{id:"seats-said"}),p("p",{id:"seat-advice"})),s=p("div",{id:"chosen"},p("p",{id:"none-picked"}),p("div",{id:"picke\
d"})),o=[ye(),Wt(t),Se(),n.quantity];return n.root.append(...o,s,Yt(),e,Ht(n.changed,vt)),{draw:ve,refresh:async()=>!Y||et(),wish:()=>f.scene?xt(f.scene.seating):{},button:ze,answered:Ae,journeyLeft:()=>f.
left,wishFor:xt,keepSeats:Oe,labels:gt,draft:Lt}}function ye(){return dt.onchange=()=>{f.host.showCategory?.(dt.value),f.host.changed()},p("div",{id:"categories"},z("category",dt))}function Se(){let n=[
p("label",{className:"option"},Zt,p("b",{},m("bestSeats")),p("small",{},m("bestSeatsHint"))),p("label",{className:"option"},ut,p("b",{},m("ownSeats")),p("small",{},m("ownSeatsHint")))];return p("field\
set",{id:"ways",onchange:()=>{H([],ut.checked),f.host.changed()}},p("legend",{},m("whichSeats")),p("div",{className:"pair"},...n))}function ve(n){(Ft(n)||n&&!Y)&&et(),Y=n!==void 0,n&&jt()&&f.picked.length&&
vt(f.picked[0]);let{layout:t,map:e,picked:s,isOwn:o,refused:i,objection:a}=f,r=n?.isChoosing??!1;document.querySelector("main")?.classList.toggle("seated",Y),$t(r&&n?.seating.stops||[]);let l=r&&(o||n?.
most===1||n?.tickets!==void 0),{categories:h=[]}=n??{};E(dt,h,n?.seating.sku);let d={plan:Y,categories:h.length>1,ways:r,chosen:l,"seat-status":r};M("seat-list",r&&o&&t);for(let[c,u]of Object.entries(
d))M(c,u);(o?ut:Zt).checked=!0;let g=[Y,r,t,e,s,o,i.size,a,String(n?.mine),n?.tickets];!n||g.every((c,u)=>c===Xt[u])||(Xt=g,qt(r),ke(),r&&o&&at())}function ke(){let{layout:n,picked:t,lost:e,objection:s,
host:o,scene:i}=f,a=Z(C("picked"),t.length,()=>p("button",{type:"button",onclick:Me}));for(let[g,c]of a.entries()){let u=O([t[g]]).names;k(c,u),c.ariaLabel=m("removeSeat",{name:u})}let r=i?.tickets??1;
k(C("none-picked"),t.length?"":m(f.isOwn||!r?"noneChosen":"bestChosen",{count:r}));let l=n&&!e.length?pt(n,S,t):[],h=e.length?[m("seatsLost",O(e)),t.length&&m("nextBest",O(t))]:[],d=l.length?[m("stran\
ds",O(l)),m("moveOver")]:[];k(C("seats-said"),t.length?m("seatsChosen",O(t)):""),k(C("seat-advice"),o.sentences(s,...h,...d))}function Me({currentTarget:n}){let t=Array.from(C("picked").querySelectorAll(
"button")),e=t.indexOf(n);e===t.length-1&&(t[e-1]??ut).focus({preventScroll:!0}),B(f.picked[e]),f.host.changed()}function Oe(n,t){let e=J(n);!e||e.length<=t||(tt(n,e.slice(0,t)),D())}function ze(){let{
isOwn:n,picked:t,lost:e,lostAt:s}=f;return n&&!t.length?{text:m("chooseSeats"),isAsleep:!0}:e.length?{text:m("takeInstead",O(t)),isAsleep:performance.now()-s<be}:void 0}function Ae({seats:n=[]},{status:t,
kind:e,body:s}){if(t===201)Pt(),D();else if(e==="seat-taken"){let o=n[Number(s.pointer?.split("/").pop())]??"";f.refused.set(f.layout?.numberOf(o)??-1,s.index)}}export{Sn as startSeats};
