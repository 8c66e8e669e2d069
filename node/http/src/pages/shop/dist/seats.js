// Made by .ci/bundle from node/http/src/pages/shop/seats/start.js.
function P(e){let t=document.getElementById(e);if(!t)throw new Error(`The page lacks #${e}`);return t}function A(e,t=""){e.textContent!==t&&(e.textContent=t)}function I(e,t){P(e).hidden===!!t&&(P(e).hidden=
!t)}function Y(e,t,n){for(;e.children.length<t;)e.append(n());for(;e.children.length>t;)e.lastElementChild?.remove();return Array.from(e.children)}function Nt(e,t,n){let s=o=>[o-1,o+1].filter(i=>e.rowAt[i]===e.rowAt[o]&&t(i)&&!n.includes(i));return[...new Set(n.flatMap(s))].filter(o=>e.rowOf(o).seats.length>2&&!s(o).length)}function ne(e,t,n,s){
let o={cost:1/0,run:[]};for(let i=0,a=0;i<e.count;i++){if(a=t(i)?e.rowOf(i).first===i?1:a+1:0,a<n)continue;let r=i-n+1,c=Math.hypot(e.x[r]-e.x[s],e.y[r]-e.y[s]);if(c>=o.cost)continue;let u=Array.from(
{length:n},(p,h)=>r+h),l=c+3*Nt(e,t,u).length;l<o.cost&&(o={cost:l,run:u})}return o.run}function se(e,t,n){let o=n.every((a,r)=>a===n[0]+r&&e.rowAt[a]===e.rowAt[n[0]])?ne(e,t,n.length,n[0]):[];if(o.length)
return o;let i=n.filter(t);for(let a of n.filter(r=>!t(r)))i.push(...ne(e,r=>t(r)&&!i.includes(r),1,a));return i.sort((a,r)=>a-r)}var ie=(e="")=>Uint8Array.from(atob(e),t=>t.charCodeAt(0)),ae=(e,t)=>(e[t>>3]>>(t&7)&1)===1,lt=e=>/^(\d{1,4}[A-Za-z]?|[A-Z]{1,3}\d{0,3})$/.test(e);function rt(e,t){let n=new Map;for(let s of e)n.get(t(
s))?.push(s)||n.set(t(s),[s]);return n}function Ue(e,t){let n=e.lastIndexOf("-");for(let s=n;s>0;s=e.lastIndexOf("-",s-1))if(t.has(e.slice(0,s)))return e.slice(0,s);return n<e.length-1?e.slice(0,Math.
max(n,0)):""}var H=(e,t,n,s=.5,o=.5)=>({left:Math.min(e?.left??1/0,t-s),top:Math.min(e?.top??1/0,n-o),right:Math.max(e?.right??-1/0,t+s),bottom:Math.max(e?.bottom??-1/0,n+o)}),oe=(e,t)=>Math.floor(e)*
65537+Math.floor(t),ct=class{#e;#n=1;constructor({rows:t,labels:n=[]}){let s=i=>n.filter(({kind:a})=>a===i);this.rowTexts=new Map(s("row").map(({row:i,text:a})=>[i,a])),this.seatTexts=new Map(s("seats").
map(({row:i,text:a})=>[i,a])),this.sections=new Set(s("section").map(({text:i})=>i)),this.count=0,this.rows=t.map(i=>{let[a,r]=[this.count,Ue(i.name,this.sections)];return this.count+=i.seats.length,{
...i,first:a,zone:r,own:i.name.slice(r?r.length+1:0)}}),this.named=rt(this.rows,({name:i})=>i),this.rowAt=new Uint32Array(this.count);for(let[i,{first:a,seats:r}]of this.rows.entries())this.rowAt.fill(
i,a,a+r.length);this.x=new Float64Array(this.count),this.y=new Float64Array(this.count),this.#t(),this.#i(),this.signs=this.#a(s("section"));let[o]=s("stage");this.stage=o?.at&&{text:o.text,box:this.#r(
o.at.map(i=>i/this.#n))},this.box=this.#c()}rowOf(t){return this.rows[this.rowAt[t]]}ownNameOf(t){let{seats:n,first:s}=this.rowOf(t);return n[t-s]}nameOf(t){return`${this.rowOf(t).name}-${this.ownNameOf(
t)}`}numberOf(t){for(let n=t.indexOf("-");n>=0;n=t.indexOf("-",n+1))for(let{seats:s,first:o}of this.named.get(t.slice(0,n))??[]){let i=s.indexOf(t.slice(n+1));if(i>=0)return o+i}return-1}labelOf({name:t,
own:n}){let s=this.rowTexts.get(t)??n;return s.endsWith(` ${n}`)?n:s}slantAt(t){let[n,s]=[t-1,t+1].map(o=>this.rowAt[o]===this.rowAt[t]?o:t);return Math.atan((this.y[s]-this.y[n])/(this.x[s]-this.x[n]))||
0}seatAt(t,n,s=.5){this.#e??=rt(this.x.keys(),a=>oe(this.x[a],this.y[a]));let[o,i]=[-1,s];for(let a=Math.floor(t-s);a<=t+s;a++)for(let r=Math.floor(n-s);r<=n+s;r++)for(let c of this.#e.get(oe(a,r))??[]){
let u=Math.hypot(this.x[c]-t,this.y[c]-n);u<i&&([o,i]=[c,u])}return o}#t(){let t=this.rows.flatMap(a=>a.at??[]);if(!t.length)return;let n=a=>t.reduce((r,c)=>Math.min(r,(c[0]-a[0])**2+(c[1]-a[1])**2||1/0),
1/0),s=t.length/31,i=Float64Array.from({length:31},(a,r)=>n(t[Math.floor(r*s)])).sort()[15];i<1/0&&(this.#n=Math.sqrt(i));for(let{at:a=[],first:r}of this.rows)for(let[c,[u,l]]of a.entries())[this.x[r+
c],this.y[r+c]]=[u/this.#n,l/this.#n]}#i(){let t=[...this.named.values()].flatMap(Ye);if(!t.length)return;let n=2*this.#s()+1,s=h=>h.reduce((f,m)=>Math.max(f,m.length),0),o=[...rt(t,({parts:h})=>h[0].
zone).values()].flatMap(h=>{let f=Math.max(Math.floor(Math.sqrt(1.5*h.length*1.2/(s(h)+n))),1),m=h.length>2*s(h)&&h.length<=30?h.length:Math.ceil(h.length/f);return Array.from({length:Math.ceil(h.length/
m)},(k,w)=>h.slice(w*m,(w+1)*m))}),i=o.map(h=>[s(h)+n,h.length*1.2+2*1.5]),a=Math.sqrt(1.5*i.reduce((h,[f,m])=>h+f*m,0)),r=this.#o(this.rows.filter(({at:h})=>h?.length)),c=r?.left??0,[u,l]=[c,r?r.bottom+
2*1.5:0],p=l;for(let[h,f]of o.entries()){let[m,k]=i[h];u>c&&u-c+m/2>a&&([u,l]=[c,p]);for(let[w,{parts:b,length:y}]of f.entries()){let O=u+(m-y)/2;for(let{first:S,seats:T}of b){for(let _ of T.keys())[this.
x[S+_],this.y[S+_]]=[O+_,l+w*1.2];O+=T.length+1}}[u,p]=[u+m,Math.max(p,l+k)]}}#a(t){let n=rt(this.rows,({zone:a})=>a),s=t.flatMap(({text:a,at:r})=>a&&r?[{text:a,at:r.map(c=>c/this.#n)}]:[]),o=new Map(
s.map(({text:a,at:r})=>[a,r]));return[...[...n].flatMap(([a,r])=>{let c=this.#o(r);if(!a||!c)return[];let[u,l]=o.get(a)??[(c.left+c.right)/2,c.top-1],p=r.flatMap(({first:f,seats:m})=>m.map((k,w)=>f+w)).
filter(f=>Math.abs(this.x[f]-u)<3),h=p.reduce((f,m)=>Math.min(f,this.y[m]),1/0);return[{text:a,zone:c,at:[u,l<c.top&&p.length?h-1.5:l]}]}),...s.filter(({text:a})=>!n.has(a))]}#r([t,n]){let{left:s=0,top:o=0,
right:i=0,bottom:a=0}=this.#o(this.rows)??{},r=Math.max(i-s,a-o),c=Math.max(r/40,.8),u=(m,k,[w,b])=>m.reduce((y,O,S)=>Math.abs(k[S]-b)<c+.6?Math.min(y,Math.abs(O-w)-1):y,r),[l,p]=[u(this.x,this.y,[t,n]),
u(this.y,this.x,[n,t])],h=Math.max(Math.min(Math.max(l,p),r/4.5),2);if(l<h&&p>l)return H(void 0,t,n,c,h);let f=l<r&&p<r&&n>o&&n<a;return H(void 0,t,n,h,f?Math.max(Math.min(p/2,h*.6),c):c)}#c(){let t=this.#o(
this.rows)??H(void 0,0,0),n={...t,left:t.left-this.#s(),right:t.right+this.#s()};for(let{text:o,at:i}of this.signs)n=H(n,i[0],i[1],Math.min(o.length*.3,4),.8);let{box:s}=this.stage??{};return s?H(H(n,
s.left,s.top,0,0),s.right,s.bottom,0,0):n}#o(t){let n;for(let{first:s,seats:o}of t)for(let i of o.keys())n=H(n,this.x[s+i],this.y[s+i]);return n}#s(){return Math.min(this.rows.reduce((t,n)=>Math.max(t,
this.labelOf(n).length),0)*.3,4)+.5}};function Ye(e){let t=[];for(let n of e.filter(({at:s})=>!s?.length))(!t.length||t[t.length-1].length+n.seats.length>130)&&t.push({parts:[],length:-1}),t[t.length-
1].parts.push(n),t[t.length-1].length+=n.seats.length+1;return t}var ce=[["#2563eb","#6ea8fe"],["#d12d6b","#f783ac"],["#15803d","#51cf66"],["#b86000","#fcb33d"],["#8b3fe0","#c19bfc"],["#0b7f94","#3bd0e0"],["#6b7a0b","#c5d94a"],["#8a4b38","#dba58f"]],qe={taken:["#b9\
bcbd","#50555f"],blocked:["#4b4f57","#b4b9c2"]},re=[[.5],[.2],[.12,.12,.5,.5]],z={unsold:{fill:"--seat-taken",size:.22},taken:{fill:"--seat-taken",size:.5},held:{fill:"--soft",size:.62,isHollow:!0},blocked:{
fill:"--seat-blocked",ink:"--card",size:.7,corners:[.1],mark:"×"},plain:{fill:"--seat-taken",ink:"--ink",size:.72,isHollow:!0},mine:{fill:"--ink",ink:"--card",size:.96,mark:"★",standsOut:!0},chosen:{
fill:"--ink",ink:"--card",size:.96,mark:"✓",standsOut:!0}},ht=e=>({fill:`--seat-${e%ce.length+1}`,ink:"--card",size:.84,corners:re[e%re.length]});function ft({fill:e,ink:t,mark:n="",size:s=.86,corners:o=[
.5],isHollow:i}){let a=document.createElement("i");return a.ariaHidden="true",a.style.cssText=`display: inline-block; flex: none; box-sizing: border-box; width: 16px; height: 16px; scale: ${s/.86};
    border-radius: ${o.map(r=>`${100*r}%`).join(" ")}; font: 700 11px/16px system-ui; text-align: center;
    ${i?"border: 3px solid":"background:"} var(${e}); color: var(${t??e}); forced-color-adjust: none`,a.textContent=n,a}var dt=matchMedia("(prefers-color-scheme: dark)");function le(){let[{style:e},t]=[
document.documentElement,Number(dt.matches)];for(let[n,s]of ce.entries())e.setProperty(`--seat-${n+1}`,s[t]);for(let[n,s]of Object.entries(qe))e.setProperty(`--seat-${n}`,s[t])}dt.addEventListener("ch\
ange",le);le();var Je=(e,t)=>e?.rows.some(({name:n,seats:s})=>t?.named.get(n)?.some(o=>o.seats.some(i=>s.includes(i))));function Rt(e,t,n){let s=new Map([e,...e.skus??[]].map(h=>[h.sku,h])),o=s.get(t);if(!o?.picture)
return[t];function i(h){let f=s.get(h.sale??"");return f&&f.picture===h.picture?i(f):h}let a=h=>h.picture===o.picture&&String(h.seating?.stops)===String(o.seating?.stops),c=[...s.values()].filter(h=>h.
seating?.sku===h.sku&&a(h)).filter(h=>i(h)===i(o)||h.sale===o.sale),u=({seating:h})=>n.get(h?.plan),l=h=>c.some(f=>f.sale!==h.sale&&Je(u(h),u(f))),p=new Set(c.map(({seating:h})=>h?.plan)).size===c.length&&
!c.some(l);return c.filter(({sale:h})=>p||h===o.sale).map(({sku:h})=>h)}var ut=class{constructor(t,n){this.layout=t,this.covered=new Map,this.categoryAt=new Array(t.count).fill(void 0),this.ownAt=new Uint32Array(
t.count);for(let s of n){let{layout:o}=s,i=new Int32Array(o.count).map((a,r)=>o===t?r:t.numberOf(o.nameOf(r)));if(!i.some(a=>a<0||this.categoryAt[a])){this.covered.set(s,i);for(let[a,r]of i.entries())
[this.categoryAt[r],this.ownAt[r]]=[s,a]}}}};var q=new Map,j=new Map,tt=({stops:e=[]})=>e.join(`
`),pt=({sku:e,plan:t})=>`${t} ${e}`;function J(e){let{stops:t}=e;if(!t)return{};let n=({from:s="",to:o=""})=>t.includes(s)&&t.indexOf(s)<t.indexOf(o);return q.get(tt(e))??[...q.values()].find(n)??{from:t[0],
to:t.at(-1)}}function he(e,t){q.set(tt(e),t);for(let n of j.values())n.route===tt(e)&&Object.assign(n,{seats:[],lost:[]})}var C=e=>j.get(pt(e))?.seats,mt=e=>j.get(pt(e))?.lost??[];function Ft(e){e.stops&&
q.set(tt(e),J(e))}function X(e,t,n){if(!t)return void j.delete(pt(e));j.set(pt(e),{route:tt(e),seats:t,lost:n}),Ft(e)}var _t=()=>j.clear(),jt=e=>({...J(e),seats:C(e)}),fe=()=>({journeys:[...q],chosen:[
...j]});function de(e){q=new Map(e?.journeys),j=new Map(e?.chosen)}var Xe=12e4,M=new Map,Wt,Bt=new Set,Ht=new Set,ue=new Map,me=e=>`plans/${e}`,gt=({categories:e=[],seating:t})=>e.find(n=>n.seating.sku===t.sku);function $t(e){let{sku:t,top_sale:n=t}=e.sale??{};return n&&
n!==t&&e.isChoosing&&gt(e)?.picture?`skus/${encodeURIComponent(n)}/availability`:""}function et({sale:e,seating:t,categories:n=[]}){let s=e?Rt(e,t.sku,M):[];return n.filter(o=>s.includes(o.seating.sku))}
function ge(e){let t=gt(e)?.picture;return[e.seating.plan,...t?[t,...et(e).map(({seating:n})=>n.plan)]:[]]}function we(e,t){async function n(i,a){if(!i||Bt.has(i))return;Bt.add(i);let{status:r,body:c}=await e.
read(i,{signal:AbortSignal.timeout(Xe)});r===200?a(c):Bt.delete(i)&&Ht.add(i),e.changed()}let s=(t.categories??[]).filter(({seating:i,mine:a})=>a.length||C(i)?.length),o=[...ge(t),...s.flatMap(({seating:i,
picture:a})=>a?[i.plan,a]:[i.plan])];for(let i of o)n(me(i),a=>M.set(i,new ct(a)));n($t(t),i=>{Wt=i})}function pe(e,t,n){let s=JSON.stringify([t,n.map(([{sku:a,plan:r,stops:c},u])=>[a,r,c,u])]),o=()=>n.
flatMap(([a,r])=>{let[c,u]=[M.get(a.plan),ht(r)];return c?[{seating:a,layout:c,tone:u,faintTone:{...u,isFaint:!0}}]:[]}),i=ue.get(s)??new ut(e,o());return ue.set(s,i),i}function Dt(e){let{seating:t,sale:n}=e,
[s,o=""]=[M.get(t.plan),gt(e)?.picture],i=ge(e).some(f=>!M.has(f)&&!Ht.has(me(f)));if(!s||i||$t(e)&&!Wt&&!Ht.has($t(e)))return;let[a,r]=[M.get(o),Wt??n],c=r?Rt(r,t.sku,M):[],u=f=>[f,c.includes(f.sku)?
c.indexOf(f.sku):c.length],l=et(e).flatMap(f=>M.has(f.seating.plan)?[u(f.seating)]:[]),p=a&&pe(a,o,l);return p&&[...p.covered.keys()].some(f=>f.seating.sku===t.sku)?p:pe(s,t.plan,[[t,0]])}var nt=e=>e.
tickets===void 0?[gt(e)??{seating:e.seating,mine:e.mine}]:e.categories??[];function xe(e){let t=[...Dt(e)?.covered.keys()??et(e)],n=nt(e).filter(({seating:o})=>C(o)?.length),s=[...t,...n].map(({seating:o})=>o.
sku);return(e.categories??[]).filter(({seating:{sku:o}})=>o!==e.seating.sku&&s.includes(o))}var Ze=3,Ke=3e4,Gt=new Map;function v(e){let{from:t,to:n=""}=J(e),s=t?`?from=${encodeURIComponent(t)}&to=${encodeURIComponent(n)}`:"",o=`${e.plan} ${e.sku}`;return Gt.get(o)?.query!==s&&Gt.set(o,{query:s,
refused:new Map,askedAt:-1/0}),Gt.get(o)}var Z=({map:e,refused:t,isGone:n,offered:s},o)=>s?.includes(o)||!n&&e!==void 0&&ae(e.free,o)&&(t.get(o)??0)<=e.index,wt=({map:e,isGone:t})=>t?0:e?.available;async function Ut(e,t){
let n=Object.assign(v(t),{askedAt:performance.now()}),s=await e.read(`skus/${encodeURIComponent(t.sku)}/map${n.query}`),{plan:o,free:i,available:a,index:r}=s.body;return s.status===200&&o===t.plan&&r>
(n.map?.index??-1)&&(n.map={free:ie(i),available:a,index:r}),s}function Ve({map:e,available:t,askedAt:n,query:s,isGone:o,readFor:i=[]}){if(!e||o)return!e;let a=e.available===t||i[0]===t&&i[1]===t;return s||
!a||performance.now()-n>Ke}async function be(e,t){let n=t.map(s=>({...s,...v(s.seating)})).filter(Ve).sort((s,o)=>s.askedAt-o.askedAt||0).filter(({askedAt:s},o)=>o<Ze||s<0);for(let{seating:s,available:o,
readFor:i=[]}of n)v(s).readFor=[o,i[0]];await Promise.all(n.map(({seating:s})=>Ut(e,s))),n.length&&e.changed()}function ye(e){let t=e.lastIndexOf("-");return[e.slice(0,Math.max(t,0)),e.slice(t+1)]}var Yt=()=>[d.venue?.layout,d.layout].flatMap(e=>e??[]);function Qe({picture:e="",seating:t},n){return[e,t?.plan??
""].flatMap(o=>M.get(o)??[]).filter(o=>n.every(i=>o.numberOf(i)>=0))}var qt=(e,t)=>t.find(({named:n})=>n.has(e));function tn(e,t){for(let n of t){let s=n.numberOf(e);if(s>=0)return[n.rowOf(s).name,n.ownNameOf(
s)]}return ye(e)}var Jt=()=>!!d.scene?.seating.stops,xt=(e,t=Jt())=>lt(e)?x(t?"namedCoach":"namedSection",{zone:e}):e;function yt(e,t=Jt(),n=Yt()){let s=qt(e,n),[o]=s?.named.get(e)??[],[i,a]=o?[o.zone,
o.own]:ye(e),r=s?.rowTexts.get(e);return!r&&lt(a)?i?x("rowInZone",{zone:xt(i,t),row:a}):x("namedRow",{row:a}):s?.sections.has(i)?x("partOf",{whole:xt(i,t),part:r??a}):r??e}var bt=(e,t,n=Yt())=>qt(e,n)?.
seatTexts.get(e)?.split("%s").join(t);function $(e,t=Jt(),n=void 0){let s=n?Qe(n,e):Yt(),o=new Map;for(let i of e){let[a,r]=tn(i,s),c=a&&(lt(r)||bt(a,r,s)||qt(a,s)?.rowTexts.has(a)),[u,l]=c?[a,r]:["",
i];o.set(u,[...o.get(u)??[],l])}return Array.from(o,([i,a])=>{let[r,c]=[yt(i,t,s),a.flatMap(u=>bt(i,u,s)??[])];return c.length?x("partOf",{whole:r,part:c.join(", ")}):x(i?"seatsInRow":"seatNames",{row:r,
count:a.length,names:a.join(", ")})})}function st(e){return{count:e.length,names:$(e.map(t=>d.layout?.nameOf(t)??"")).join("; ")}}var en={from:"From",to:"To",whichSeats:"Which seats?",bestSeats:"Best available",bestSeatsHint:"side by side",ownSeats:"Choose myself",ownSeatsHint:"in the plan or the list",planOfFree:"Seating plan: \
{count} of {all} seats is free|Seating plan: {count} of {all} seats are free",planOfMine:"Seating plan with your seats",planLoading:"Loading the seating plan …",zoomIn:"Zoom in",zoomOut:"Zoom out",wholePlan:"\
Whole plan",seatFree:"Free",seatGone:"Taken",seatChosen:"Chosen",seatMine:"Yours",seatOther:"Other seats",seatList:"List of rows and seats",findRow:"Find a row",rowsFound:"{count} row has free seats.|\
{count} rows have free seats.",rowsCut:"The list has the best {shown} of {count} rows with free seats.",row:"Row",rowOption:"{name} ({count} free)",seat:"Seat",addSeat:"Add this seat",removeSeat:"Remo\
ve {name}",noneChosen:"No seat is chosen yet.",bestChosen:"You get the best free seat.|You get the best free seats, side by side.",bestOfEach:"You get the best free seats of each category.",chooseSeats:"\
Choose your seats",seatsChosen:"{count} seat is chosen: {names}.|{count} seats are chosen: {names}.",seatNotFree:"{name} is not free.",mostSeats:"You can choose at most {count} seat.|You can choose at\
 most {count} seats.",basketFull:"You cannot add another seat to this order.",ticketFirst:"First add a ticket of this category. It replaces one of your others.",strands:"That leaves a single seat free\
: {names}.|That leaves single seats free: {names}.",moveOver:"Please move over if you can.",seatsLost:"Just taken: {names}.",nextBest:"Next best: {names}.",takeInstead:"Take this seat instead|Take the\
se {count} seats instead",category:"Show the seats of",categories:"Categories",notInPicture:"With a separate seating plan: {names}",countFree:"{count} free",noneFree:"None free",stage:"Stage",seatUnsold:"\
Not sold here",howToChoose:"Pick seats, or just say how many.",partOf:"{whole}, {part}",namedRow:"Row {row}",rowInZone:"{zone}, row {row}",namedSection:"Section {zone}",namedCoach:"Coach {zone}",seatsInRow:"\
{row}, seat {names}|{row}, seats {names}",seatNames:"Seat {names}|Seats {names}"},nn={from:"Von",to:"Nach",whichSeats:"Welche Plätze?",bestSeats:"Beste verfügbare",bestSeatsHint:"nebeneinander",ownSeats:"\
Selbst wählen",ownSeatsHint:"in Plan oder Liste",planOfFree:"Sitzplan: {count} von {all} Plätzen ist frei|Sitzplan: {count} von {all} Plätzen sind frei",planOfMine:"Sitzplan mit Ihren Plätzen",planLoading:"\
Der Sitzplan wird geladen …",zoomIn:"Vergrößern",zoomOut:"Verkleinern",wholePlan:"Ganzer Plan",seatFree:"Frei",seatGone:"Vergeben",seatChosen:"Gewählt",seatMine:"Ihre Plätze",seatOther:"Andere P\
lätze",seatList:"Liste der Reihen und Plätze",findRow:"Reihe suchen",rowsFound:"{count} Reihe hat freie Plätze.|{count} Reihen haben freie Plätze.",rowsCut:"Die Liste zeigt die besten {shown} von \
{count} Reihen mit freien Plätzen.",row:"Reihe",rowOption:"{name} ({count} frei)",seat:"Platz",addSeat:"Diesen Platz hinzufügen",removeSeat:"{name} entfernen",noneChosen:"Noch ist kein Platz gewählt\
.",bestChosen:"Sie erhalten den besten freien Platz.|Sie erhalten die besten freien Plätze nebeneinander.",bestOfEach:"Sie erhalten die besten freien Plätze jeder Kategorie.",chooseSeats:"Bitte Plät\
ze wählen",seatsChosen:"{count} Platz ist gewählt: {names}.|{count} Plätze sind gewählt: {names}.",seatNotFree:"{name} ist nicht frei.",mostSeats:"Sie können höchstens {count} Platz wählen.|Sie kö\
nnen höchstens {count} Plätze wählen.",basketFull:"Mehr Plätze passen nicht in diese Bestellung.",ticketFirst:"Fügen Sie zuerst ein Ticket dieser Kategorie hinzu. Es ersetzt eines Ihrer anderen.",
strands:"So bleibt ein einzelner Platz frei: {names}.|So bleiben einzelne Plätze frei: {names}.",moveOver:"Bitte rücken Sie auf, wenn es geht.",seatsLost:"Gerade vergeben: {names}.",nextBest:"Nächst\
beste Wahl: {names}.",takeInstead:"Stattdessen diesen Platz nehmen|Stattdessen diese {count} Plätze nehmen",category:"Plätze anzeigen für",categories:"Kategorien",notInPicture:"Mit eigenem Sitzplan\
: {names}",countFree:"{count} frei",noneFree:"Nichts frei",stage:"Bühne",seatUnsold:"Hier nicht im Verkauf",howToChoose:"Wählen Sie Plätze oder nur die Anzahl.",partOf:"{whole}, {part}",namedRow:"R\
eihe {row}",rowInZone:"{zone}, Reihe {row}",namedSection:"Block {zone}",namedCoach:"Wagen {zone}",seatsInRow:"{row}, Platz {names}|{row}, Plätze {names}",seatNames:"Platz {names}|Plätze {names}"},sn={
from:"出发站",to:"到达站",whichSeats:"选座方式",bestSeats:"最佳可选座位",bestSeatsHint:"连座",ownSeats:"自行选座",ownSeatsHint:"在座位图或列表中选择",planOfFree:"座位图：共 \
{all} 个座位，{count} 个可选",planOfMine:"标有您座位的座位图",planLoading:"正在加载座位图……",zoomIn:"放大",zoomOut:"缩小",wholePlan:"全图",seatFree:"可选",seatGone:"\
已订",seatChosen:"已选",seatMine:"您的座位",seatOther:"其他座位",seatList:"排与座位列表",findRow:"查找排",rowsFound:"{count} 排有空座。",rowsCut:"共 {count} 排有空座，列表显示最佳的 {show\
n} 排。",row:"排",rowOption:"{name}（{count} 个可选）",seat:"座位",addSeat:"添加此座位",removeSeat:"移除 {name}",noneChosen:"尚未选座。",bestChosen:"将为您分配最佳空座。",
bestOfEach:"将为您分配各票档的最佳空座。",chooseSeats:"请选择座位",seatsChosen:"已选 {count} 个座位：{names}。",seatNotFree:"{name} 不可选。",mostSeats:"最多可选 {count} 个座位。",
basketFull:"此订单无法再添加座位。",ticketFirst:"请先添加一张此类别的票，它将替换您的另一张票。",strands:"这样会使 {names} 成为单独的空座。",moveOver:"请尽量\
靠拢选座。",seatsLost:"{names} 刚刚被订走。",nextBest:"为您推荐 {names}。",takeInstead:"改订 {names}|改订这 {count} 个座位",category:"查看以下区域的座位",categories:"票\
档",notInPicture:"其他票档（另有座位图）：{names}",countFree:"{count} 个可选",noneFree:"暂无空座",stage:"舞台",seatUnsold:"此处不售",howToChoose:"在座位图中选座，或只选数量。",
partOf:"{whole} {part}",namedRow:"{row}排",rowInZone:"{zone} {row}排",namedSection:"{zone}区",namedCoach:"{zone}号车厢",seatsInRow:"{row} {names}座",seatNames:"座位：{names}"},ke={en,de:nn,zh:sn};var d={host:{},scene:void 0,layout:void 0,venue:void 0,spotlight:"",known:{query:"",refused:new Map,askedAt:0},journey:{},left:void 0,isOwn:!1,picked:[],lostAt:-1/0,objection:""},x=(e,t)=>d.host.phrase(
ke,e,t),K=e=>Z(d.known,e),Xt=()=>[...d.venue?.covered.keys()??[]].find(({seating:e})=>e.sku===d.scene?.seating.sku);function it(e){d.host.showCategory?.(e),d.host.changed()}function D(){let{venue:e,scene:t}=d;
return[...e?.covered??[]].flatMap(([n,s])=>((t?.tickets!==void 0||n===Xt()?C(n.seating):[])??[]).map(i=>{let a=n.layout.numberOf(i);return{sku:n.seating.sku,name:i,own:a,seat:s[a]}}))}function ot(e,t=d.
isOwn){let{scene:n,layout:s}=d;n&&X(n.seating,t?e.sort((o,i)=>o-i).map(o=>s?.nameOf(o)??""):void 0),B()}function B(){let{scene:e,layout:t}=d,n=e&&C(e.seating),s=(t&&n?.map(o=>t.numberOf(o)))??[];Object.
assign(d,{isOwn:n!==void 0,picked:s,objection:""})}function Zt(e){let{picked:t,scene:n}=d,s=n?.most??1,[o]=t.filter(i=>d.known.offered?.includes(i)).sort((i,a)=>Math.abs(a-e)-Math.abs(i-e));t.includes(
e)?ot(t.filter(i=>i!==e)):K(e)?s===1||t.length<s?ot(s>1?[...t,e]:[e],!0):o!==void 0?ot([...t.filter(i=>i!==o),e]):d.objection=x(s?"mostSeats":n?.isChanging?"ticketFirst":"basketFull",{count:s}):d.objection=
x("seatNotFree",{name:st([e]).names})}function kt(e,t){let{lostAt:n}=d;it(e),d.scene?.seating.sku===e&&d.lostAt===n&&Zt(t)}function Se(e){Object.assign(d,{journey:J(e),known:v(e),left:void 0}),B()}function ve(e){
d.scene&&(he(d.scene.seating,e),Se(d.scene.seating))}function Oe(e){let{scene:t,layout:n}=d;if(!e)return!1;d.scene=e,d.layout=M.get(e.seating.plan),d.venue=Dt(e),e.tickets&&Ft(e.seating);for(let{seating:s,
isGone:o,mine:i}of e.categories??[]){let a=e.isChanging?i.flatMap(r=>M.get(s.plan)?.numberOf(r)??[]):[];Object.assign(v(s),{isGone:o,offered:a})}return e.seating.sku!==t?.seating.sku||e.seating.plan!==
t.seating.plan?(Se(e.seating),!0):(d.layout!==n&&B(),e.sku!==t.sku&&(d.left=void 0),e.sku!==t.sku||e.isChoosing!==t.isChoosing)}function Me(){let{scene:e}=d;if(!e?.isChoosing)return!1;let t=({sku:s})=>s===
e.seating.sku;return nt(e).filter(({seating:s,mine:o})=>on(s,o,t(s)?e.most:1/0)).some(({seating:s})=>t(s))}function on(e,t,n){let[s,o,i]=[M.get(e.plan),v(e),C(e)];if(!s||!o.map||!i)return!1;let a=l=>Z(
o,l),r=i.filter(l=>a(s.numberOf(l))||!t.includes(l)).slice(0,n),c=r.filter(l=>!a(s.numberOf(l)));if(r.length===i.length&&!c.length)return!1;let u=r.map(l=>s.numberOf(l));return X(e,(c.length?se(s,a,u):
u).map(l=>s.nameOf(l)),c),B(),c.length&&(d.lostAt=performance.now()),c.length>0}async function St(){let{scene:e,known:t,host:n}=d;if(!e||(we(n,e),!e.isChoosing))return!0;let s=t.query?n.read(`skus/${encodeURIComponent(
e.sku)}/availability${t.query}`):void 0,o=Ut(n,e.seating);be(n,xe(e));let[i,a]=await Promise.all([o,s]);return a?.status===200&&t===d.known&&e.sku===d.scene?.sku&&(d.left=a.body),n.changed(),(a??i).status===
200}function g(e,t={},...n){let s=document.createElement(e);return Object.assign(s,t),s.append(...n),s}var L=(e,t)=>g("div",{className:"field"},g("label",{htmlFor:t.id},x(e)),t);function W(e,t,n=e.value){
for(let[o,i]of Y(e,t.length,()=>new Option).entries())i.getAttribute("value")!==t[o][0]&&i.setAttribute("value",t[o][0]),A(i,t[o][1]);let s=t.findIndex(([o])=>o===n);e.selectedIndex!==Math.max(s,0)&&(e.
selectedIndex=Math.max(s,0))}var vt=g("select",{id:"from"}),Ot=g("select",{id:"to"});function Ae(e){return g("div",{id:"journey",className:"pair",onchange:()=>{let n=d.scene?.seating.stops??[],s=n.indexOf(vt.value)<n.indexOf(Ot.value);
ve({from:vt.value,to:s?Ot.value:n.at(-1)}),e()}},L("from",vt),L("to",Ot))}function Ie(e){let{from:t="",to:n}=d.journey,s=e.map(o=>[o,o]);I("journey",e.length),e.length&&(W(vt,s.slice(0,-1),t),W(Ot,s.slice(
e.indexOf(t)+1),n))}var Kt=g("div"),ze=g("p",{id:"seats-outside"});function Ce(e){return Kt.onclick=({target:t})=>{let n=t.closest("button")?.value;n&&(d.spotlight=d.spotlight===n?"":n,it(n),e())},g("fieldset",{id:"seat-\
legend"},g("legend",{},x("categories")),Kt,ze)}function G(){let{scene:e,venue:t,layout:n}=d,s=e?.isChoosing&&t&&t.layout!==n?[...t.covered.keys()]:[],o=i=>e?.categories?.filter(({seating:a})=>a.sku===
i)??[];return s.flatMap(({seating:i,tone:a})=>o(i.sku).map(r=>({...r,tone:a})))}function Te(e){let t=e?G():[];I("seat-legend",t.length);let s=(t.length&&d.scene?et(d.scene):[]).filter(({seating:i})=>!t.
some(a=>a.seating.sku===i.sku)).map(({ownName:i})=>i);A(ze,s.length?x("notInPicture",{names:s.join(", ")}):"");let o=()=>g("button",{type:"button"},g("i"),g("b")," ",g("small")," ",g("span"));for(let[
i,a]of Y(Kt,t.length,o).entries()){let{seating:r,ownName:c,price:u,available:l,tone:p}=t[i],[h,f,m,k]=Array.from(a.children);h.getAttribute("data-fill")!==p.fill&&h.replaceWith(ft(p)),a.children[0].setAttribute(
"data-fill",p.fill);let w=r.stops?wt(v(r)):l;A(f,c),A(m,w===void 0?"":x(w?"countFree":"noneFree",{count:w})),A(k,u),Object.assign(a,{value:r.sku,ariaPressed:String(r.sku===d.scene?.seating.sku)})}}var Vt=100,an=200,Mt=g("input",{id:"find-row",type:"search",autocomplete:"off"}),Qt=g("p",{id:"rows-found"}),U=g("select",{id:"row"}),E=g("select",{id:"seat"}),at={entries:[]};function Pe(e,t){let n=()=>E.
value&&t(Number(E.value));Mt.setAttribute("aria-describedby",Qt.id),Mt.oninput=()=>{U.value="",At()},U.onchange=()=>{At(),n()},E.onchange=n;let s=()=>{if(!E.value)return;let a=Number(E.value);t(a),d.picked.
includes(a)||Zt(a),d.picked.includes(a)&&E.selectedIndex+1<E.length&&E.selectedIndex++,e()},o=g("div",{className:"pair"},L("row",U),L("seat",E)),i=[L("findRow",Mt),Qt,o,g("button",{type:"button",onclick:s},
x("addSeat"))];return g("fieldset",{id:"seat-list"},g("legend",{},x("seatList")),...i)}function rn(e){return Array.from(e.named).flatMap(([t,n])=>{let s=n.map(({first:i,seats:a})=>a.map((r,c)=>i+c));return s.
flat().length<=an?[{name:t,label:yt(t),seats:s.flat()}]:n.map(({seats:i})=>`, ${i[0]}–${i.at(-1)}`).map((i,a)=>({name:t+i,label:yt(t)+i,seats:s[a]}))})}function At(){let{layout:e,venue:t,picked:n}=d;
if(!e)return;(at.layout!==e||at.picture!==t?.layout)&&(at={layout:e,picture:t?.layout,entries:rn(e)});let s=Mt.value.trim().toLowerCase(),o=(l="",p="")=>(s.length>1?`${l}
${p}`:l).toLowerCase().includes(s),i=at.entries.map(({name:l,label:p,seats:h},f)=>({name:l,label:p,at:f,count:o(l,p)?h.filter(K).length:0})).filter(({count:l})=>l).sort((l,p)=>+(p.name.toLowerCase()===
s)-+(l.name.toLowerCase()===s));if(A(Qt,x(i.length>Vt?"rowsCut":"rowsFound",{count:i.length,shown:Vt})),document.activeElement===E)return;let a=i.slice(0,Vt).map(({label:l,at:p,count:h})=>[String(p),x(
"rowOption",{name:l,count:h})]);document.activeElement!==U&&W(U,a);let c=(U.value?at.entries[Number(U.value)].seats:[]).filter(l=>K(l)&&!n.includes(l)),u=l=>bt(e.rowOf(l).name,e.ownNameOf(l))??e.ownNameOf(
l);W(E,c.map(l=>[String(l),u(l)]))}var N={shaped:5,marked:11,rows:12,named:20},R=26,cn=9,ln=5e3,It=6,zt=class{constructor(t,n,s,o){this.pen=t,this.layout=n,this.camera=s,this.wording=o,this.style=getComputedStyle(t.canvas),this.width=t.
canvas.clientWidth,this.height=t.canvas.clientHeight}draw(t,n){let{pen:s,layout:o}=this,{scale:i,x:a,y:r}=this.camera;Object.assign(s,{textAlign:"center",textBaseline:"middle",lineJoin:"round"});let c=new Map,
[u,l]=[this.width/2/i+It,this.height/2/i+1];for(let f=0;f<t.length;f++)Math.abs(o.x[f]-a)<u&&Math.abs(o.y[f]-r)<l&&!c.get(t[f])?.push(f)&&c.set(t[f],[f]);this.wording.hasCoaches&&this.#a(),this.#r();let p=i>=
N.shaped&&[...c.values()].reduce((f,m)=>f+m.length,0)<=ln;for(let[f,m]of c)f.standsOut||this.#o(f,m,p);let h=new Set(i<N.rows?[]:[...c.values()].flat().map(f=>o.rowOf(f)));for(let f of h)this.#s(f);this.#l();
for(let[f,m]of c)f.standsOut&&this.#o(f,m,!0);n&&i>=N.named&&this.#d(h)}#e(t,n){let{camera:s}=this;return[(t-s.x)*s.scale+this.width/2,(n-s.y)*s.scale+this.height/2]}#n(t){return this.#e(this.layout.x[t],
this.layout.y[t])}#t(t,n,s=t){this.pen.fillStyle=this.style.getPropertyValue(t),this.pen.strokeStyle=this.style.getPropertyValue(s),n&&(this.pen.font=`600 ${n}px ${this.style.fontFamily}`)}#i({left:t,
top:n,right:s,bottom:o},i){let{pen:a,camera:r}=this,[c,u]=this.#e(t,n);a.lineWidth=1,a.beginPath(),a.roundRect(c,u,(s-t)*r.scale,(o-n)*r.scale,i*r.scale),a.fill(),a.stroke()}#a(){this.#t("--card",0,"-\
-seat-taken");for(let{zone:t}of this.layout.signs)t&&this.#i({left:t.left-.25,top:t.top-.3,right:t.right+.25,bottom:t.bottom+.3},.6)}#r(){let{layout:t,camera:n}=this;if(!t.stage)return;let{text:s=this.
wording.stage,box:o}=t.stage,[i,a]=[(o.right-o.left)*n.scale,(o.bottom-o.top)*n.scale];this.#t("--line"),this.#i(o,Math.min(i,a)/4/n.scale),this.#t("--ink",Math.max(Math.min(i/2.3,a/2.3,22),11));let r=this.#e(
(o.left+o.right)/2,(o.top+o.bottom)/2);this.#c(s,r,a>i?-Math.PI/2:0,Math.max(i,a)*.9)}#c(t,[n,s],o,i){let{pen:a}=this;a.save(),a.translate(n,s),a.rotate(o),a.fillText(t,0,0,i),a.restore()}#o({fill:t,ink:n,
mark:s,size:o=.86,corners:i=[.5],isHollow:a,isFaint:r,standsOut:c},u,l){let{pen:p,layout:h}=this,{scale:f}=this.camera,m=Math.max(f<3?f*o*1.4:f*o,c?cn:0),k=i.map(w=>w*m);this.#t(t),Object.assign(p,{globalAlpha:r?
.22:1,lineWidth:m/5});for(let w of u){let[b,y]=this.#n(w);if(!l){p.fillRect(b-m/2,y-m/2,m,m);continue}p.save(),p.translate(b,y),i[0]<.5&&p.rotate(h.slantAt(w)),p.beginPath(),p.roundRect(-m/2,-m/2,m,m,
k),a?p.stroke():p.fill(),p.restore()}if(p.globalAlpha=1,!(!n||f<(s?N.marked:N.named))){this.#t(r?"--soft":n,s?m*.62:Math.max(f*.36,9));for(let w of u){let[b,y]=this.#n(w);p.fillText(s??h.ownNameOf(w),
b,y+f*.02,m*.86)}}}#s(t){let{pen:n,layout:s,wording:o}=this,{scale:i}=this.camera,{x:a,y:r}=s,c=s.labelOf(t);this.#t("--soft",Math.max(Math.min(i*.4,13),10));let u=Math.min(n.measureText(c).width/i,It-
2),l=t.first+t.seats.length-1;for(let[p,h]of l===t.first?[[l,l]]:[[t.first,t.first+1],[l,l-1]]){let f=p===h?Math.PI:Math.atan2(r[p]-r[h],a[p]-a[h]),m=T=>[a[p]+T*Math.cos(f),r[p]+T*Math.sin(f)],k=Math.
cos(f)>0,[w,b]=[.5,-1];for(;b<0&&w<It;){w+=.25;let[T,_]=m(w);b=s.seatAt(T,_,.7)}if(b>=0&&(s.rowOf(b).name===t.name||w<(k?2*u+1.5:u+.5))||k&&o.hasCoaches)continue;let[O,S]=m((o.hasCoaches?1.05:.7)+u/2);
this.#c(c,this.#e(O,S),c.length>3?Math.atan(Math.tan(f)):0,u*i)}}#l(){let{pen:t,layout:n}=this,{scale:s}=this.camera,o=Math.max(Math.min(s*.8,15),11);this.#t("--ink",o,"--bg"),t.lineWidth=4;let i=[];for(let{
text:a,at:r,zone:c}of n.signs){let u=c&&(s>=N.shaped||this.wording.hasCoaches)?this.wording.zone(a):a,l=Math.min(t.measureText(u).width,this.width/2),p=s>=N.shaped&&this.#h(r,l/s,o/s),h=p||!c&&s<N.shaped?
r:c&&s<N.rows&&hn(c);if(!h)continue;let[f,m]=this.#e(h[0],h[1]),k=f<-l||f>this.width+l||m<-o||m>this.height+o,w=b=>Math.abs(b[0]-f)<b[2]+l/2&&Math.abs(b[1]-m)<o;k||i.some(w)||(i.push([f,m,l/2+4]),p||t.
strokeText(u,f,m,l),t.fillText(u,f,m,l))}}#h([t,n],s,o){let i=.3+o/2.5;for(let a=-s/2;a<=s/2;a+=.5)if(this.layout.seatAt(t+a,n,i)>=0)return!1;return!0}#d(t){let{pen:n,layout:s,camera:o}=this,i=s.rowOf(
s.seatAt(o.x,o.y,It))?.zone,a=[...t].flatMap(r=>{let c=r.seats.map((h,f)=>this.#n(r.first+f)),[u]=c.filter(([h])=>Math.abs(h-R/2)<o.scale).sort((h,f)=>f[0]-h[0]),[l,p]=[c[0],c[c.length-1]];return u&&Math.
abs(l[0]-p[0])>=Math.abs(l[1]-p[1])?[{own:r.own,y:u[1]}]:[]});this.#t("--card"),a.length&&n.fillRect(0,0,R,this.height),this.#t("--soft",12);for(let[r,{own:c,y:u}]of a.entries())a.findIndex(p=>Math.abs(
p.y-u)<12)===r&&c.length<=4&&n.fillText(c,R/2,u,R-4);i&&(this.#t("--card"),n.fillRect(0,0,this.width,R),this.#t("--ink",13),n.fillText(this.wording.zone(i),this.width/2,R/2,this.width-2*R))}},hn=({left:e,
top:t,right:n,bottom:s})=>[(e+n)/2,(t+s)/2];var V={mouse:12,finger:32,near:44,most:72},fn=8,Ee=12,Ct=class{#e=0;#n={x:0,y:0};#t=new Map;#i=0;#a=0;#r=new AbortController;#c=new ResizeObserver(()=>this.#f());constructor(t,n,s,o,i){this.canvas=t,this.
layout=n,this.wording=s,this.toneAt=[];let{signal:a}=this.#r;t.addEventListener("pointerdown",r=>this.#d(r),{signal:a}),t.addEventListener("pointermove",r=>this.#p(r),{signal:a}),t.addEventListener("m\
ousemove",r=>this.#g(r,o),{signal:a}),t.addEventListener("pointerup",r=>this.#m(r,i),{signal:a}),t.addEventListener("pointercancel",r=>this.#t.delete(r.pointerId),{signal:a}),t.addEventListener("wheel",
r=>this.#w(r),{signal:a,passive:!1})}paint(t){this.toneAt.length||(dt.addEventListener("change",()=>this.#f(),{signal:this.#r.signal}),this.#c.observe(this.canvas));for(let n=0;n<this.layout.count;n++)
this.toneAt[n]=t(n);this.#f()}zoom(t,n={x:0,y:0}){let{scale:s,x:o,y:i}=this.#s(),a=Math.max(Math.min(s*t,V.most),this.#o());this.#l(a,o+n.x/s-n.x/a,i+n.y/s-n.y/a)}showAll(){this.#l(0,0,0)}showSeat(t){
let{scale:n}=this.#s();this.#l(n<V.finger?V.near:n,this.layout.x[t],this.layout.y[t])}end(){this.#r.abort(),this.#c.disconnect(),cancelAnimationFrame(this.#a)}#o(){let t=(a,r)=>Math.max(a-2*Ee,1)/r,{left:n,
top:s,right:o,bottom:i}=this.layout.box;return Math.min(t(this.canvas.clientWidth,o-n),t(this.canvas.clientHeight,i-s),V.near)}#s(){let t=Math.max(this.#e,this.#o()),n=(u,l,[p,h])=>{let f=Math.min((l/
2-Ee-(this.#e&&R))/t,(h-p)/2);return Math.max(p+f,Math.min(u,h-f))},{left:s,top:o,right:i,bottom:a}=this.layout.box,{x:r,y:c}=this.#n;return{scale:t,x:n(r,this.canvas.clientWidth,[s,i]),y:n(c,this.canvas.
clientHeight,[o,a])}}#l(t,n,s){this.#e=t>this.#o()?t:0,this.#n={x:n,y:s},this.#f()}#h({clientX:t,clientY:n}){let{left:s,top:o,width:i,height:a}=this.canvas.getBoundingClientRect();return{x:t-s-i/2,y:n-
o-a/2}}#d(t){t.button||(this.#i=this.#t.size?1/0:0,this.#t.set(t.pointerId,this.#h(t)),this.canvas.setPointerCapture(t.pointerId))}#p(t){let[n,s]=[this.#t.get(t.pointerId),this.#h(t)];if(!n)return;this.#t.
set(t.pointerId,s),this.#i+=Math.hypot(s.x-n.x,s.y-n.y);let o=Array.from(this.#t.values()).find(l=>l!==s),{scale:i,x:a,y:r}=this.#s();if(!o)return this.#l(i,a-(s.x-n.x)/i,r-(s.y-n.y)/i);let[c,u]=[n,s].
map(l=>Math.max(Math.hypot(l.x-o.x,l.y-o.y),1));this.zoom(u/c,o)}#m(t,n){if(!this.#t.delete(t.pointerId)||this.#i>fn)return;let[s,o]=this.#u(t),i=this.layout.seatAt(s,o,.75);this.#s().scale<(t.pointerType===
"mouse"?V.mouse:V.finger)?this.showSeat(this.#x(s,o)):i>=0&&n?.(i)}#g(t,n){let[s,o]=this.#u(t),i=this.layout.seatAt(s,o,.75);this.canvas.title=i<0?"":n(i)}#u(t){let[n,{scale:s,x:o,y:i}]=[this.#h(t),this.#s()];
return[o+n.x/s,i+n.y/s]}#w(t){!this.#e&&!t.ctrlKey||(t.preventDefault(),this.zoom(2**Math.max(-.5,Math.min(-t.deltaY/(t.deltaMode?6:100),.5)),this.#h(t)))}#x(t,n){let[s,o]=[0,1/0];for(let i=0;i<this.layout.
count;i++){let a=(this.layout.x[i]-t)**2+(this.layout.y[i]-n)**2;a<o&&([s,o]=[i,a])}return s}#f(){this.#a||=requestAnimationFrame(()=>{this.#a=0,this.#b()})}#b(){let{canvas:t}=this,{clientWidth:n,clientHeight:s}=t,
o=t.getContext("2d");!o||!n||!s||(t.style.touchAction=this.#e?"none":"pan-y",t.width=Math.round(n*devicePixelRatio),t.height=Math.round(s*devicePixelRatio),o.scale(devicePixelRatio,devicePixelRatio),new zt(
o,this.layout,this.#s(),this.wording).draw(this.toneAt,this.#e>0))}};var Le=2,Ne={seatFree:ht(0),seatGone:z.taken,seatUnsold:z.unsold,seatChosen:z.chosen,seatMine:z.mine,seatOther:z.plain},Tt=g("canvas",{role:"img"}),F;function te(e){let t=Xt(),n=t&&d.venue?.covered.get(
t)?.[e];n!==void 0&&F?.showSeat(n)}var Pt=()=>F?.showAll();function Re(){let t=Object.keys(Ne).map(a=>g("li",{id:a},ft(Ne[a]),x(a))),n=(a,r,c)=>g("button",{type:"button",ariaLabel:r,onclick:c},a),s=()=>{
d.spotlight="",d.host.changed(),Pt()},o=[n("+",x("zoomIn"),()=>F?.zoom(Le)),n("−",x("zoomOut"),()=>F?.zoom(1/Le)),n(x("wholePlan"),x("wholePlan"),s)],i=g("div",{id:"plan-bar"},g("ul",{},...t),g("div",
{},...o));return g("div",{id:"plan"},g("div",{},g("p",{id:"plan-loading"},x("planLoading")),Tt,i))}var Fe=e=>$([d.venue?.layout.nameOf(e)??""])[0];function dn(e){let{ownName:t,price:n}=G().find(({seating:s})=>s.
sku===d.venue?.categoryAt[e]?.seating.sku)??{};return[Fe(e),t,n].filter(Boolean).join(" · ")}function un(e){let{scene:t,venue:n,host:s}=d;if(!t?.isChoosing||!n)return;let[o,i]=[n.categoryAt[e],n.ownAt[e]];
o&&!v(o.seating).map||(o&&(Z(v(o.seating),i)||D().some(a=>a.seat===e))?(d.spotlight="",kt(o.seating.sku,i)):d.objection=x("seatNotFree",{name:Fe(e)}),s.changed())}function _e(e){let{venue:t,scene:n,spotlight:s}=d,
o=new Map(Array.from(t?.covered.keys()??[],w=>[w,v(w.seating)])),i=n?.categories?.filter(({seating:w})=>[...o.keys()].some(b=>b.seating.sku===w.sku)),a=new Set((i?.flatMap(w=>w.mine)??n?.mine)?.map(w=>t?.
layout.numberOf(w))),r={seatFree:!G().length,seatGone:!0,seatUnsold:t?.categoryAt.includes(void 0),seatChosen:!0};for(let[w,b]of Object.entries(r))I(w,e&&t&&b);if(I("seatMine",a.size),I("seatOther",!e&&
t),I("plan-loading",!t),Tt.style.visibility=t?"":"hidden",!t)return;let{layout:c,categoryAt:u,ownAt:l}=t,p=!!n?.seating.stops;(F?.layout!==c||F.wording.hasCoaches!==p)&&(F?.end(),F=new Ct(Tt,c,{stage:x(
"stage"),zone:xt,hasCoaches:p},dn,un));let h=[...o.values()].reduce((w,b)=>w+(wt(b)??0),0),f=[...o.keys()].reduce((w,b)=>w+b.layout.count,0);Tt.ariaLabel=e?x("planOfFree",{count:h,all:f}):x("planOfMin\
e");let m=new Set(e?D().map(({seat:w})=>w):[]),k=s===n?.seating.sku;F.paint(w=>{let b=u[w],y=e&&b?o.get(b):void 0;return m.has(w)?z.chosen:y?.offered?.includes(l[w])?z.mine:b&&y&&Z(y,l[w])?k&&b.seating.
sku!==s?b.faintTone:b.tone:a.has(w)?z.mine:y?.map?z.taken:e&&!b?z.unsold:z.plain})}var je=`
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
#picked button { position: relative; flex: none; margin: 0; padding: 2px; border-color: var(--ink); text-align: start }
#picked button { padding-inline: 10px 26px; font-size: 13px; font-weight: 600; line-height: 17px }
#picked button::before { content: "×"; position: absolute; top: calc(50% - 9px); inset-inline-end: 9px; font-size: 16px }
#picked button::before { color: var(--soft) }
#picked button::after { content: attr(data-category); display: block; color: var(--soft); font-size: 12px; font-weight: 400 }
#seat-advice:not(:empty) { margin-top: 10px; padding: 10px 14px; border-radius: 10px; color: var(--ink) }
#seat-advice { background: linear-gradient(#f59e0b2b 0 0) var(--card) }
#seat-status { position: sticky; bottom: 88px }
:root:has(#seat-advice:not(:empty)) { scroll-padding-bottom: 180px }
#seats-said { position: absolute; width: 1px; height: 1px; overflow: hidden; clip-path: inset(50%) }

#plan { margin: 10px -22px 0; background: var(--bg); border-block: 1px solid var(--line) }
#plan > div { position: relative; display: flex; flex-direction: column }
#plan canvas { width: 100%; height: min(360px, 55vh); direction: ltr; cursor: pointer; user-select: none }
#plan-loading { position: absolute; inset: 40% 0 auto; text-align: center }
#plan-bar { display: flex; justify-content: space-between; align-items: center; gap: 6px; padding: 8px 12px }
#plan-bar ul { display: flex; flex-wrap: wrap; gap: 0 10px }
#plan-bar div { display: flex; flex: none; gap: 6px }
#plan-bar button { min-width: 44px; margin: 0; padding: 8px 10px }
#plan-bar li { display: flex; align-items: center; gap: 5px; margin: 0 }

#seat-legend button { display: flex; align-items: center; gap: 10px; width: 100%; margin: 0; padding: 6px 12px; text-align: start }
#seat-legend button { border-color: transparent }
#seat-legend button[aria-pressed="true"] { background: var(--bg); border-color: var(--soft) }
#seats-outside:not(:empty) { padding: 6px 12px; font-size: 14px }
#seat-legend b { max-width: 45%; font-weight: 600; overflow-wrap: break-word }
#seat-legend small { flex: 1 0 auto; color: var(--soft); font-size: 13px }
#seat-legend span { max-width: 45%; text-align: end; font-variant-numeric: tabular-nums }

/* Without a bar the button floats over the plan, and has the colour of its seats. */
.seated:not(.with-bar) :is(#go, #sign-in) { box-shadow: 0 0 0 8px var(--card) }

@media (min-width: 600px) { #plan { margin-inline: -28px } }
@media (min-width: 900px) {
  body:has(.seated) { padding-block: 24px 0 }
  main.seated { position: relative; display: block; max-width: 1680px; min-height: calc(100vh - 24px) }
  main.seated { border-bottom: 0; border-radius: var(--radius) var(--radius) 0 0 }
  .seated > :is(#card, #picture) { width: 420px; margin-inline-start: auto }
  .seated #picture { height: 180px; min-height: 0 }
  #plan { position: absolute; inset: 0; inset-inline-end: 420px; margin: 0; border: 0; border-inline-end: 1px solid var(--line) }
  .seated:has(#ways:not([hidden])) #card { padding-bottom: 88px }
  .seated:has(#ways:not([hidden])) :is(#go, #sign-in) { position: fixed; bottom: 15px; width: 364px }
  .seated:has(#ways:not([hidden])) :is(#go, #sign-in) { z-index: 2; box-shadow: none }
  .seated:has(#ways:not([hidden])) #card::after { content: ""; position: fixed; bottom: 0; z-index: 1; width: 420px; height: 80px }
  .seated #card::after { margin-inline-start: -28px; background: var(--card); border-top: 1px solid var(--line) }
  #seats #seat-legend button { min-height: 38px }
  #picked { flex-wrap: wrap }
  #picked button { max-width: 100% }
  #plan > div { position: sticky; top: 0; height: calc(100vh - 25px) }
  #plan canvas { flex: 1; height: 0 }
}`;var pn=1e3,We=g("input",{type:"radio",name:"way"}),Lt=g("input",{type:"radio",name:"way"}),Et=g("select",{id:"category"}),Q=!1,Be=[];function Ds(e){d.host=e,de(e.draft),document.head.append(g("style",
{},je));let t=()=>{e.changed(),St()},n=g("div",{id:"seat-status",role:"status"},g("p",{id:"seats-said"}),g("p",{id:"seat-advice"})),s=g("div",{id:"chosen"},g("p",{id:"none-picked"}),g("div",{id:"picke\
d"})),o=[Ce(Pt),...e.goods??[],gn(),Pe(e.changed,te),n];return e.root.append(mn(),Ae(t),e.quantity,s,Re(),...o),{draw:wn,refresh:async()=>!Q||St(),wish:()=>d.scene?jt(d.scene.seating):{},button:vn,answered:On,
journeyLeft:()=>d.left,wishFor:jt,keepSeats:kn,labels:$,draft:fe,folded:xn,startFrom:Sn}}function mn(){return Et.onchange=()=>it(Et.value),g("div",{id:"categories"},L("category",Et))}function gn(){let e=[
g("label",{className:"option"},We,g("b",{},x("bestSeats")),g("small",{},x("bestSeatsHint"))),g("label",{className:"option"},Lt,g("b",{},x("ownSeats")),g("small",{},x("ownSeatsHint")))];return g("field\
set",{id:"ways",onchange:()=>{ot([],Lt.checked),d.host.changed()}},g("legend",{},x("whichSeats")),g("div",{className:"pair"},...e))}function wn(e){e&&!e.isChoosing&&d.scene?.isChoosing&&Pt(),(Oe(e)||e&&
!Q)&&St(),Q=e!==void 0,e&&Me()&&d.picked.length&&te(d.picked[0]);let{layout:t,venue:n,known:s,picked:o,isOwn:i,objection:a,spotlight:r}=d,c=e?.isChoosing??!1;document.querySelector("main")?.classList.
toggle("seated",Q),Ie(c&&e?.seating.stops||[]);let u=c&&(i||e?.most===1||e?.tickets!==void 0),{categories:l=[]}=e??{},p=l.map(({seating:y,name:O})=>[y.sku,O]);W(Et,p,e?.seating.sku);let h=(!c||e?.tickets!==
void 0)&&l.length>(n?.covered.size??1),f={plan:Q,categories:h,ways:c,chosen:u,"seat-status":c};I("seat-list",c&&i&&t);for(let[y,O]of Object.entries(f))I(y,O);(i?Lt:We).checked=!0,Te(c);let m=Array.from(
n?.covered.keys()??[],({seating:y})=>v(y).map),k=l.map(({seating:y,mine:O,isGone:S})=>[O,S,mt(y),v(y).refused.size]),w=JSON.stringify([e?.mine,k,D(),s.refused.size,e?.tickets,e?.hasOtherBest]),b=[Q,c,
t,n,s.map,o,i,a,r,w,...m];!e||b.every((y,O)=>y===Be[O])||(Be=b,_e(c),bn(),c&&i&&At())}var xn=()=>G().flatMap(({seating:{sku:e}})=>e===d.scene?.seating.sku?[]:[e]);function ee(e){let t=(d.scene?nt(d.scene):
[]).filter(({seating:s})=>mt(s).length),n=t.flatMap(s=>$(e(s.seating)??[],!!s.seating.stops,s));return{count:t.flatMap(({seating:s})=>e(s)??[]).length,names:n.join("; ")}}function bn(){let{layout:e,picked:t,
objection:n,host:s,scene:o}=d,[i,a]=[D(),G()],r=Array.from(P("picked").children,S=>S.textContent),c=Y(P("picked"),i.length,()=>g("button",{type:"button",onclick:yn}));for(let[S,T]of c.entries()){let[_]=$(
[i[S].name]);A(T,_),T.ariaLabel=x("removeSeat",{name:_});let{ownName:He,price:$e,hasPrices:De}=a.find(({seating:Ge})=>Ge.sku===i[S].sku)??{};T.setAttribute("data-category",[He,!De&&$e].filter(Boolean).
join(" · "))}let u=c.find(S=>!r.includes(S.textContent)),[l,p]=document.dir==="rtl"?["left",-4]:["right",4];u&&P("picked").scrollBy(u.getBoundingClientRect()[l]-P("picked").getBoundingClientRect()[l]+
p,0);let h=o?.tickets??1,f=o?.hasOtherBest?"bestOfEach":"bestChosen";A(P("none-picked"),i.length?"":x(d.isOwn?"noneChosen":h?f:"howToChoose",{count:h}));let[m,k]=[ee(mt),ee(C)],w=t.every(S=>d.known.offered?.
includes(S)),b=e&&!m.count&&!w?Nt(e,K,t):[],y=m.count?[x("seatsLost",m),k.count&&x("nextBest",k)]:[],O=b.length?[x("strands",st(b)),x("moveOver")]:[];A(P("seats-said"),t.length?x("seatsChosen",st(t)):
""),A(P("seat-advice"),s.sentences(n,...y,...O))}function yn({currentTarget:e}){let t=Array.from(P("picked").querySelectorAll("button")),n=t.indexOf(e);n===t.length-1&&(t[n-1]??Lt).focus({preventScroll:!0});
let{sku:s,own:o}=D()[n];kt(s,o),d.host.changed()}function kn(e,t){let n=C(e),{isChanging:s,categories:o}=d.scene??{},i=s&&o?.find(r=>r.seating.sku===e.sku)?.mine||[],a=i.length>0&&n?.every(r=>i.includes(
r));!n||n.length<=t&&!a||(X(e,[...new Set([...n,...i])].slice(0,t)),B())}function Sn(e){_t();for(let{seating:t,seats:n}of e)t&&X(t,n);B()}function vn(){let{isOwn:e,picked:t,lostAt:n,scene:s}=d;if(e&&!t.
length&&s?.tickets===void 0)return{text:x("chooseSeats"),isAsleep:!0};let o=ee(C);return o.count?{text:x("takeInstead",o),isAsleep:performance.now()-n<pn}:void 0}function On({seats:e=[]},{status:t,kind:n,
body:s},o=d.scene?.seating){if(t===201)_t(),B();else if(n==="seat-taken"&&o){let i=e[Number(s.pointer?.split("/").pop())]??"";v(o).refused.set(M.get(o.plan)?.numberOf(i)??-1,s.index)}}export{Ds as startSeats};
