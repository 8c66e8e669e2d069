// Made by .ci/bundle from node/http/src/pages/shop/seats/start.js.
function M(e){let t=document.getElementById(e);if(!t)throw new Error(`The page lacks #${e}`);return t}function S(e,t=""){e.textContent!==t&&(e.textContent=t)}function O(e,t){M(e).hidden===!!t&&(M(e).hidden=
!t)}function U(e,t,n){for(;e.children.length<t;)e.append(n());for(;e.children.length>t;)e.lastElementChild?.remove();return Array.from(e.children)}function Tt(e,t,n){let s=o=>[o-1,o+1].filter(i=>e.rowAt[i]===e.rowAt[o]&&t(i)&&!n.includes(i));return[...new Set(n.flatMap(s))].filter(o=>e.rowOf(o).seats.length>2&&!s(o).length)}function Jt(e,t,n,s){
let o={cost:1/0,run:[]};for(let i=0,a=0;i<e.count;i++){if(a=t(i)?e.rowOf(i).first===i?1:a+1:0,a<n)continue;let r=i-n+1,c=Math.hypot(e.x[r]-e.x[s],e.y[r]-e.y[s]);if(c>=o.cost)continue;let l=Array.from(
{length:n},(u,p)=>r+p),h=c+3*Tt(e,t,l).length;h<o.cost&&(o={cost:h,run:l})}return o.run}function Xt(e,t,n){let o=n.every((a,r)=>a===n[0]+r&&e.rowAt[a]===e.rowAt[n[0]])?Jt(e,t,n.length,n[0]):[];if(o.length)
return o;let i=n.filter(t);for(let a of n.filter(r=>!t(r)))i.push(...Jt(e,r=>t(r)&&!i.includes(r),1,a));return i.sort((a,r)=>a-r)}var Vt=(e="")=>Uint8Array.from(atob(e),t=>t.charCodeAt(0)),Kt=(e,t)=>(e[t>>3]>>(t&7)&1)===1;function at(e,t){let n=new Map;for(let s of e)n.get(t(s))?.push(s)||n.set(t(s),[s]);return n}function Ne(e,t){
let n=e.lastIndexOf("-");for(let s=n;s>0;s=e.lastIndexOf("-",s-1))if(t.has(e.slice(0,s)))return e.slice(0,s);return n<e.length-1?e.slice(0,Math.max(n,0)):""}var W=(e,t,n,s=.5,o=.5)=>({left:Math.min(e?.
left??1/0,t-s),top:Math.min(e?.top??1/0,n-o),right:Math.max(e?.right??-1/0,t+s),bottom:Math.max(e?.bottom??-1/0,n+o)}),Zt=(e,t)=>Math.floor(e)*65537+Math.floor(t),rt=class{#e;#n=1;constructor({rows:t,
labels:n=[]}){let s=i=>n.filter(({kind:a})=>a===i);this.rowTexts=new Map(s("row").map(({row:i,text:a})=>[i,a])),this.seatTexts=new Map(s("seats").map(({row:i,text:a})=>[i,a])),this.sections=new Set(s(
"section").map(({text:i})=>i)),this.count=0,this.rows=t.map(i=>{let[a,r]=[this.count,Ne(i.name,this.sections)];return this.count+=i.seats.length,{...i,first:a,zone:r,own:i.name.slice(r?r.length+1:0)}}),
this.named=at(this.rows,({name:i})=>i),this.rowAt=new Uint32Array(this.count);for(let[i,{first:a,seats:r}]of this.rows.entries())this.rowAt.fill(i,a,a+r.length);this.x=new Float64Array(this.count),this.
y=new Float64Array(this.count),this.#t(),this.#i(),this.signs=this.#a(s("section"));let[o]=s("stage");this.stage=o?.at&&{text:o.text,box:this.#r(o.at.map(i=>i/this.#n))},this.box=this.#c()}rowOf(t){return this.
rows[this.rowAt[t]]}ownNameOf(t){let{seats:n,first:s}=this.rowOf(t);return n[t-s]}nameOf(t){return`${this.rowOf(t).name}-${this.ownNameOf(t)}`}numberOf(t){for(let n=t.indexOf("-");n>=0;n=t.indexOf("-",
n+1))for(let{seats:s,first:o}of this.named.get(t.slice(0,n))??[]){let i=s.indexOf(t.slice(n+1));if(i>=0)return o+i}return-1}labelOf({name:t,own:n}){let s=this.rowTexts.get(t)??n;return s.endsWith(` ${n}`)?
n:s}slantAt(t){let[n,s]=[t-1,t+1].map(o=>this.rowAt[o]===this.rowAt[t]?o:t);return Math.atan((this.y[s]-this.y[n])/(this.x[s]-this.x[n]))||0}seatAt(t,n,s=.5){this.#e??=at(this.x.keys(),a=>Zt(this.x[a],
this.y[a]));let[o,i]=[-1,s];for(let a=Math.floor(t-s);a<=t+s;a++)for(let r=Math.floor(n-s);r<=n+s;r++)for(let c of this.#e.get(Zt(a,r))??[]){let l=Math.hypot(this.x[c]-t,this.y[c]-n);l<i&&([o,i]=[c,l])}
return o}#t(){let t=this.rows.flatMap(a=>a.at??[]);if(!t.length)return;let n=a=>t.reduce((r,c)=>Math.min(r,(c[0]-a[0])**2+(c[1]-a[1])**2||1/0),1/0),s=t.length/31,i=Float64Array.from({length:31},(a,r)=>n(
t[Math.floor(r*s)])).sort()[15];i<1/0&&(this.#n=Math.sqrt(i));for(let{at:a=[],first:r}of this.rows)for(let[c,[l,h]]of a.entries())[this.x[r+c],this.y[r+c]]=[l/this.#n,h/this.#n]}#i(){let t=[...this.named.
values()].flatMap(Re);if(!t.length)return;let n=2*this.#s()+1,s=p=>p.reduce((f,m)=>Math.max(f,m.length),0),o=[...at(t,({parts:p})=>p[0].zone).values()].flatMap(p=>{let f=Math.max(Math.floor(Math.sqrt(
1.5*p.length*1.2/(s(p)+n))),1),m=p.length>2*s(p)&&p.length<=30?p.length:Math.ceil(p.length/f);return Array.from({length:Math.ceil(p.length/m)},(y,w)=>p.slice(w*m,(w+1)*m))}),i=o.map(p=>[s(p)+n,p.length*
1.2+2*1.5]),a=Math.sqrt(1.5*i.reduce((p,[f,m])=>p+f*m,0)),r=this.#o(this.rows.filter(({at:p})=>p?.length)),c=r?.left??0,[l,h]=[c,r?r.bottom+2*1.5:0],u=h;for(let[p,f]of o.entries()){let[m,y]=i[p];l>c&&
l-c+m/2>a&&([l,h]=[c,u]);for(let[w,{parts:x,length:k}]of f.entries()){let N=l+(m-k)/2;for(let{first:R,seats:j}of x){for(let et of j.keys())[this.x[R+et],this.y[R+et]]=[N+et,h+w*1.2];N+=j.length+1}}[l,
u]=[l+m,Math.max(u,h+y)]}}#a(t){let n=at(this.rows,({zone:a})=>a),s=t.flatMap(({text:a,at:r})=>a&&r?[{text:a,at:r.map(c=>c/this.#n)}]:[]),o=new Map(s.map(({text:a,at:r})=>[a,r]));return[...[...n].flatMap(
([a,r])=>{let c=this.#o(r);if(!a||!c)return[];let[l,h]=o.get(a)??[(c.left+c.right)/2,c.top-1],u=r.flatMap(({first:f,seats:m})=>m.map((y,w)=>f+w)).filter(f=>Math.abs(this.x[f]-l)<3),p=u.reduce((f,m)=>Math.
min(f,this.y[m]),1/0);return[{text:a,zone:c,at:[l,h<c.top&&u.length?p-1.5:h]}]}),...s.filter(({text:a})=>!n.has(a))]}#r([t,n]){let{left:s=0,top:o=0,right:i=0,bottom:a=0}=this.#o(this.rows)??{},r=Math.
max(i-s,a-o),c=Math.max(r/40,.8),l=(m,y,[w,x])=>m.reduce((k,N,R)=>Math.abs(y[R]-x)<c+.6?Math.min(k,Math.abs(N-w)-1):k,r),[h,u]=[l(this.x,this.y,[t,n]),l(this.y,this.x,[n,t])],p=Math.max(Math.min(Math.
max(h,u),r/4.5),2);if(h<p&&u>h)return W(void 0,t,n,c,p);let f=h<r&&u<r&&n>o&&n<a;return W(void 0,t,n,p,f?Math.max(Math.min(u/2,p*.6),c):c)}#c(){let t=this.#o(this.rows)??W(void 0,0,0),n={...t,left:t.left-
this.#s(),right:t.right+this.#s()};for(let{text:o,at:i}of this.signs)n=W(n,i[0],i[1],Math.min(o.length*.3,4),.8);let{box:s}=this.stage??{};return s?W(W(n,s.left,s.top,0,0),s.right,s.bottom,0,0):n}#o(t){
let n;for(let{first:s,seats:o}of t)for(let i of o.keys())n=W(n,this.x[s+i],this.y[s+i]);return n}#s(){return Math.min(this.rows.reduce((t,n)=>Math.max(t,this.labelOf(n).length),0)*.3,4)+.5}};function Re(e){
let t=[];for(let n of e.filter(({at:s})=>!s?.length))(!t.length||t[t.length-1].length+n.seats.length>130)&&t.push({parts:[],length:-1}),t[t.length-1].parts.push(n),t[t.length-1].length+=n.seats.length+
1;return t}var te=[["#2563eb","#6ea8fe"],["#d12d6b","#f783ac"],["#15803d","#51cf66"],["#b86000","#fcb33d"],["#8b3fe0","#c19bfc"],["#0b7f94","#3bd0e0"],["#6b7a0b","#c5d94a"],["#8a4b38","#dba58f"]],_e={taken:["#b9\
bcbd","#50555f"],blocked:["#4b4f57","#b4b9c2"]},Qt=[[.5],[.2],[.12,.12,.5,.5]],z={unsold:{fill:"--seat-taken",size:.22},taken:{fill:"--seat-taken",size:.5},held:{fill:"--soft",size:.62,isHollow:!0},blocked:{
fill:"--seat-blocked",ink:"--card",size:.7,corners:[.1],mark:"×"},plain:{fill:"--seat-taken",ink:"--ink"},mine:{fill:"--ink",ink:"--card",size:.96,mark:"★",standsOut:!0},chosen:{fill:"--ink",ink:"-\
-card",size:.96,mark:"✓",standsOut:!0}},ct=e=>({fill:`--seat-${e%te.length+1}`,ink:"--card",size:.84,corners:Qt[e%Qt.length]});function lt({fill:e,ink:t,mark:n="",size:s=.86,corners:o=[.5],isHollow:i}){
let a=document.createElement("i");return a.ariaHidden="true",a.style.cssText=`display: inline-block; flex: none; box-sizing: border-box; width: 16px; height: 16px; scale: ${s/.86};
    border-radius: ${o.map(r=>`${100*r}%`).join(" ")}; font: 700 11px/16px system-ui; text-align: center;
    ${i?"border: 3px solid":"background:"} var(${e}); color: var(${t??e}); forced-color-adjust: none`,a.textContent=n,a}var ht=matchMedia("(prefers-color-scheme: dark)");function ee(){let[{style:e},t]=[
document.documentElement,Number(ht.matches)];for(let[n,s]of te.entries())e.setProperty(`--seat-${n+1}`,s[t]);for(let[n,s]of Object.entries(_e))e.setProperty(`--seat-${n}`,s[t])}ht.addEventListener("ch\
ange",ee);ee();function It(e,t){let n=new Map([e,...e.skus??[]].map(l=>[l.sku,l])),s=n.get(t);if(!s?.picture)return[t];function o(l){let h=n.get(l.sale??"");return h&&h.picture===l.picture?o(h):l}let i=l=>l.picture===
s.picture&&String(l.seating?.stops)===String(s.seating?.stops),r=[...n.values()].filter(l=>l.seating?.sku===l.sku&&i(l)).filter(l=>o(l)===o(s)||l.sale===s.sale),c=new Set(r.map(({seating:l})=>l?.plan)).
size===r.length;return r.filter(({sale:l})=>c||l===s.sale).map(({sku:l})=>l)}var ft=class{constructor(t,n){this.layout=t,this.covered=new Map,this.categoryAt=new Array(t.count).fill(void 0),this.ownAt=
new Uint32Array(t.count);for(let s of n){let{layout:o}=s,i=new Int32Array(o.count).map((a,r)=>o===t?r:t.numberOf(o.nameOf(r)));if(!i.some(a=>a<0||this.categoryAt[a])){this.covered.set(s,i);for(let[a,r]of i.
entries())[this.categoryAt[r],this.ownAt[r]]=[s,a]}}}};var Fe=12e4,C=new Map,Et,Pt=new Set,Lt=new Set,ne=new Map,oe=e=>`plans/${e}`,dt=({categories:e=[],seating:t})=>e.find(n=>n.seating.sku===t.sku);function Nt(e){let{sku:t,top_sale:n=t}=e.sale??{};return n&&
n!==t&&e.isChoosing&&dt(e)?.picture?`skus/${encodeURIComponent(n)}/availability`:""}function Rt({sale:e,seating:t,categories:n=[]}){let s=e?It(e,t.sku):[];return n.filter(o=>s.includes(o.seating.sku))}
function ie(e){let t=dt(e)?.picture;return[e.seating.plan,...t?[t,...Rt(e).map(({seating:n})=>n.plan)]:[]]}function ae(e,t){async function n(s,o){if(!s||Pt.has(s))return;Pt.add(s);let{status:i,body:a}=await e.
read(s,{signal:AbortSignal.timeout(Fe)});i===200?o(a):Pt.delete(s)&&Lt.add(s),e.changed()}for(let s of ie(t))n(oe(s),o=>C.set(s,new rt(o)));n(Nt(t),s=>{Et=s})}function se(e,t,n){let s=JSON.stringify([
t,n.map(([{sku:a,plan:r,stops:c},l])=>[a,r,c,l])]),o=()=>n.flatMap(([a,r])=>{let[c,l]=[C.get(a.plan),ct(r)];return c?[{seating:a,layout:c,tone:l,faintTone:{...l,isFaint:!0}}]:[]}),i=ne.get(s)??new ft(
e,o());return ne.set(s,i),i}function re(e){let{seating:t,sale:n}=e,[s,o=""]=[C.get(t.plan),dt(e)?.picture],i=ie(e).some(f=>!C.has(f)&&!Lt.has(oe(f)));if(!s||i||Nt(e)&&!Et&&!Lt.has(Nt(e)))return;let[a,
r]=[C.get(o),Et??n],c=r?It(r,t.sku):[],l=f=>[f,c.includes(f.sku)?c.indexOf(f.sku):c.length],h=Rt(e).flatMap(f=>C.has(f.seating.plan)?[l(f.seating)]:[]),u=a&&se(a,o,h);return u&&[...u.covered.keys()].some(
f=>f.seating.sku===t.sku)?u:se(s,t.plan,[[t,0]])}var nt=e=>dt(e)?.picture?Rt(e).filter(({seating:t})=>t.sku!==e.seating.sku):[];var q=new Map,$=new Map,st=({stops:e=[]})=>e.join(`
`),_t=({sku:e,plan:t})=>`${t} ${e}`;function Y(e){let{stops:t}=e;if(!t)return{};let n=({from:s="",to:o=""})=>t.includes(s)&&t.indexOf(s)<t.indexOf(o);return q.get(st(e))??[...q.values()].find(n)??{from:t[0],
to:t.at(-1)}}function ce(e,t){q.set(st(e),t);for(let n of $.values())n.route===st(e)&&(n.seats=[])}var J=e=>$.get(_t(e))?.seats;function ut(e,t){if(!t)return void $.delete(_t(e));$.set(_t(e),{route:st(
e),seats:t}),e.stops&&q.set(st(e),Y(e))}var le=()=>$.clear(),Ft=e=>({...Y(e),seats:J(e)}),he=()=>({journeys:[...q],chosen:[...$]});function fe(e){q=new Map(e?.journeys),$=new Map(e?.chosen)}var je=3,We=3e4,jt=new Map;function v(e){let{from:t,to:n=""}=Y(e),s=t?`?from=${encodeURIComponent(t)}&to=${encodeURIComponent(n)}`:"",o=`${e.plan} ${e.sku}`;return jt.get(o)?.query!==s&&jt.set(o,{query:s,
refused:new Map,askedAt:-1/0}),jt.get(o)}var ot=({map:e,refused:t},n)=>e!==void 0&&Kt(e.free,n)&&(t.get(n)??0)<=e.index;async function Wt(e,t){let n=Object.assign(v(t),{askedAt:performance.now()}),s=await e.
read(`skus/${encodeURIComponent(t.sku)}/map${n.query}`),{plan:o,free:i,available:a,index:r}=s.body;return s.status===200&&o===t.plan&&r>(n.map?.index??-1)&&(n.map={free:Vt(i),available:a,index:r}),s}async function de(e,t){
let n=t.map(s=>({...s,...v(s.seating)})).filter(({map:s,available:o,askedAt:i,query:a})=>a||s?.available!==o||performance.now()-i>We).sort((s,o)=>s.askedAt-o.askedAt||0).filter(({askedAt:s},o)=>o<je||
s<0);await Promise.all(n.map(({seating:s})=>Wt(e,s))),n.length&&e.changed()}var $t=e=>/^(\d{1,4}[A-Za-z]?|[A-Z]{1,3}\d{0,3})$/.test(e);function ue(e){let t=e.lastIndexOf("-");return[e.slice(0,Math.max(t,0)),e.slice(t+1)]}var pe=()=>[...d.venue?[d.venue.layout]:[],...C.values()],
Bt=e=>pe().find(({named:t})=>t.has(e));function $e(e){for(let t of pe()){let n=t.numberOf(e);if(n>=0)return[t.rowOf(n).name,t.ownNameOf(n)]}return ue(e)}var Ht=()=>!!d.scene?.seating.stops,pt=(e,t=Ht())=>$t(
e)?b(t?"namedCoach":"namedSection",{zone:e}):e;function gt(e,t=Ht()){let n=Bt(e),[s]=n?.named.get(e)??[],[o,i]=s?[s.zone,s.own]:ue(e),a=n?.rowTexts.get(e);return!a&&$t(i)?o?b("rowInZone",{zone:pt(o,t),
row:i}):b("namedRow",{row:i}):n?.sections.has(o)?b("partOf",{whole:pt(o,t),part:a??i}):a??e}var mt=(e,t)=>Bt(e)?.seatTexts.get(e)?.split("%s").join(t);function X(e,t=Ht()){let n=new Map;for(let s of e){
let[o,i]=$e(s),a=o&&($t(i)||mt(o,i)||Bt(o)?.rowTexts.has(o)),[r,c]=a?[o,i]:["",s];n.set(r,[...n.get(r)??[],c])}return Array.from(n,([s,o])=>{let[i,a]=[gt(s,t),o.flatMap(r=>mt(s,r)??[])];return a.length?
b("partOf",{whole:i,part:a.join(", ")}):b(s?"seatsInRow":"seatNames",{row:i,count:o.length,names:o.join(", ")})})}function _(e){return{count:e.length,names:X(e.map(t=>d.layout?.nameOf(t)??"")).join(";\
 ")}}var Be={from:"From",to:"To",whichSeats:"Which seats?",bestSeats:"Best available",bestSeatsHint:"side by side",ownSeats:"Choose myself",ownSeatsHint:"in the plan or the list",planOfFree:"Seating plan: \
{count} of {all} seats is free|Seating plan: {count} of {all} seats are free",planOfMine:"Seating plan with your seats",planLoading:"Loading the seating plan …",zoomIn:"Zoom in",zoomOut:"Zoom out",wholePlan:"\
Whole plan",seatFree:"Free",seatGone:"Taken",seatChosen:"Chosen",seatMine:"Yours",seatList:"List of rows and seats",findRow:"Find a row",rowsFound:"{count} row has free seats.|{count} rows have free s\
eats.",rowsCut:"The list has the best {shown} of {count} rows with free seats.",row:"Row",rowOption:"{name} ({count} free)",seat:"Seat",addSeat:"Add this seat",removeSeat:"Remove {name}",noneChosen:"N\
o seat is chosen yet.",bestChosen:"You get the best free seat.|You get the best free seats, side by side.",chooseSeats:"Choose your seats",seatsChosen:"{count} seat is chosen: {names}.|{count} seats a\
re chosen: {names}.",seatNotFree:"{name} is not free.",mostSeats:"You can choose at most {count} seat.|You can choose at most {count} seats.",basketFull:"You cannot add another seat to this order.",strands:"\
That leaves a single seat free: {names}.|That leaves single seats free: {names}.",moveOver:"Please move over if you can.",seatsLost:"Just taken: {names}.",nextBest:"Next best: {names}.",takeInstead:"T\
ake this seat instead|Take these {count} seats instead",category:"Show the seats of",categories:"Categories",countFree:"{count} free",noneFree:"None free",stage:"Stage",seatUnsold:"Not sold here",howToChoose:"\
Pick seats, or just say how many.",partOf:"{whole}, {part}",namedRow:"Row {row}",rowInZone:"{zone}, row {row}",namedSection:"Section {zone}",namedCoach:"Coach {zone}",seatsInRow:"{row}, seat {names}|{\
row}, seats {names}",seatNames:"Seat {names}|Seats {names}"},He={from:"Von",to:"Nach",whichSeats:"Welche Plätze?",bestSeats:"Beste verfügbare",bestSeatsHint:"nebeneinander",ownSeats:"Selbst wählen",
ownSeatsHint:"in Plan oder Liste",planOfFree:"Sitzplan: {count} von {all} Plätzen ist frei|Sitzplan: {count} von {all} Plätzen sind frei",planOfMine:"Sitzplan mit Ihren Plätzen",planLoading:"Der Si\
tzplan wird geladen …",zoomIn:"Vergrößern",zoomOut:"Verkleinern",wholePlan:"Ganzer Plan",seatFree:"Frei",seatGone:"Vergeben",seatChosen:"Gewählt",seatMine:"Ihre Plätze",seatList:"Liste der Reihe\
n und Plätze",findRow:"Reihe suchen",rowsFound:"{count} Reihe hat freie Plätze.|{count} Reihen haben freie Plätze.",rowsCut:"Die Liste zeigt die besten {shown} von {count} Reihen mit freien Plätzen\
.",row:"Reihe",rowOption:"{name} ({count} frei)",seat:"Platz",addSeat:"Diesen Platz hinzufügen",removeSeat:"{name} entfernen",noneChosen:"Noch ist kein Platz gewählt.",bestChosen:"Sie erhalten den b\
esten freien Platz.|Sie erhalten die besten freien Plätze nebeneinander.",chooseSeats:"Bitte Plätze wählen",seatsChosen:"{count} Platz ist gewählt: {names}.|{count} Plätze sind gewählt: {names}.",
seatNotFree:"{name} ist nicht frei.",mostSeats:"Sie können höchstens {count} Platz wählen.|Sie können höchstens {count} Plätze wählen.",basketFull:"Mehr Plätze passen nicht in diese Bestellung.",
strands:"So bleibt ein einzelner Platz frei: {names}.|So bleiben einzelne Plätze frei: {names}.",moveOver:"Bitte rücken Sie auf, wenn es geht.",seatsLost:"Gerade vergeben: {names}.",nextBest:"Nächst\
beste Wahl: {names}.",takeInstead:"Stattdessen diesen Platz nehmen|Stattdessen diese {count} Plätze nehmen",category:"Plätze anzeigen für",categories:"Kategorien",countFree:"{count} frei",noneFree:"\
Nichts frei",stage:"Bühne",seatUnsold:"Hier nicht im Verkauf",howToChoose:"Wählen Sie Plätze oder nur die Anzahl.",partOf:"{whole}, {part}",namedRow:"Reihe {row}",rowInZone:"{zone}, Reihe {row}",namedSection:"\
Block {zone}",namedCoach:"Wagen {zone}",seatsInRow:"{row}, Platz {names}|{row}, Plätze {names}",seatNames:"Platz {names}|Plätze {names}"},De={from:"出发站",to:"到达站",whichSeats:"选座方式",
bestSeats:"最佳可选座位",bestSeatsHint:"连座",ownSeats:"自行选座",ownSeatsHint:"在座位图或列表中选择",planOfFree:"座位图：共 {all} 个座位，{count} 个可选",planOfMine:"\
标有您座位的座位图",planLoading:"正在加载座位图……",zoomIn:"放大",zoomOut:"缩小",wholePlan:"全图",seatFree:"可选",seatGone:"已订",seatChosen:"已选",seatMine:"您的座位",
seatList:"排与座位列表",findRow:"查找排",rowsFound:"{count} 排有空座。",rowsCut:"共 {count} 排有空座，列表显示最佳的 {shown} 排。",row:"排",rowOption:"{name}（{count} 个可选）",
seat:"座位",addSeat:"添加此座位",removeSeat:"移除 {name}",noneChosen:"尚未选座。",bestChosen:"将为您分配最佳空座。",chooseSeats:"请选择座位",seatsChosen:"已选 {count} 个座位：{n\
ames}。",seatNotFree:"{name} 不可选。",mostSeats:"最多可选 {count} 个座位。",basketFull:"此订单无法再添加座位。",strands:"这样会使 {names} 成为单独的空座。",moveOver:"\
请尽量靠拢选座。",seatsLost:"{names} 刚刚被订走。",nextBest:"为您推荐 {names}。",takeInstead:"改订 {names}|改订这 {count} 个座位",category:"查看以下区域的座位",categories:"\
票档",countFree:"{count} 个可选",noneFree:"暂无空座",stage:"舞台",seatUnsold:"此处不售",howToChoose:"在座位图中选座，或只选数量。",partOf:"{whole} {part}",namedRow:"{row}排",
rowInZone:"{zone} {row}排",namedSection:"{zone}区",namedCoach:"{zone}号车厢",seatsInRow:"{row} {names}座",seatNames:"座位：{names}"},me={en:Be,de:He,zh:De};var d={host:{},scene:void 0,layout:void 0,venue:void 0,spotlight:"",known:{query:"",refused:new Map,askedAt:0},journey:{},left:void 0,isOwn:!1,picked:[],lost:[],lostAt:-1/0,objection:""},b=(e,t)=>d.host.
phrase(me,e,t),T=e=>ot(d.known,e),Dt=()=>[...d.venue?.covered.keys()??[]].find(({seating:e})=>e.sku===d.scene?.seating.sku);function B(e){d.host.showCategory?.(e),d.host.changed()}function H(){let{venue:e,
scene:t}=d;return[...e?.covered??[]].flatMap(([n,s])=>((t?.tickets!==void 0||n===Dt()?J(n.seating):[])??[]).map(i=>({sku:n.seating.sku,name:i,seat:s[n.layout.numberOf(i)]})))}var Ge=()=>(d.scene?.mine??
[]).map(e=>d.layout?.numberOf(e)??-1).filter(e=>e>=0);function Z(e,t=d.isOwn){let{scene:n,layout:s}=d;n&&ut(n.seating,t?e.sort((o,i)=>o-i).map(o=>s?.nameOf(o)??""):void 0),V()}function V(){let{scene:e,
layout:t}=d,n=e&&J(e.seating),s=(t&&n?.map(o=>t.numberOf(o)))??[];Object.assign(d,{isOwn:n!==void 0,picked:s,lost:[],objection:""})}function K(e){let{picked:t,scene:n}=d,s=n?.most??1;t.includes(e)?Z(t.
filter(o=>o!==e)):T(e)?s!==1&&t.length>=s?d.objection=s?b("mostSeats",{count:s}):b("basketFull"):Z(s>1?[...t,e]:[e],!0):d.objection=b("seatNotFree",{name:_([e]).names})}function ge(e){Object.assign(d,
{journey:Y(e),known:v(e),left:void 0}),V()}function we(e){d.scene&&(ce(d.scene.seating,e),ge(d.scene.seating))}function xe(e){let{scene:t,layout:n}=d;return e?(d.scene=e,d.layout=C.get(e.seating.plan),
d.venue=re(e),e.seating.sku!==t?.seating.sku||e.seating.plan!==t.seating.plan?(ge(e.seating),!0):(d.layout!==n&&V(),e.sku!==t.sku&&(d.left=void 0),e.sku!==t.sku||e.isChoosing!==t.isChoosing)):!1}function be(){
let{layout:e,known:t,scene:n,picked:s}=d;if(!e||!t.map||!n?.isChoosing||!s.length)return!1;let o=Ge(),i=s.filter(r=>T(r)||!o.includes(r)).slice(0,n.most);i.length<s.length&&Z(i);let a=i.filter(r=>!T(r));
return a.length?(Z(Xt(e,T,i)),Object.assign(d,{lost:a,lostAt:performance.now()}),!0):!1}async function wt(){let{scene:e,known:t,host:n}=d;if(!e||(ae(n,e),!e.isChoosing))return!0;let s=t.query?n.read(`\
skus/${encodeURIComponent(e.sku)}/availability${t.query}`):void 0,o=Wt(n,e.seating);de(n,nt(e));let[i,a]=await Promise.all([o,s]);return a?.status===200&&t===d.known&&e.sku===d.scene?.sku&&(d.left=a.body),
n.changed(),(a??i).status===200}function g(e,t={},...n){let s=document.createElement(e);return Object.assign(s,t),s.append(...n),s}var I=(e,t)=>g("div",{className:"field"},g("label",{htmlFor:t.id},b(e)),t);function F(e,t,n=e.value){
for(let[o,i]of U(e,t.length,()=>new Option).entries())i.getAttribute("value")!==t[o][0]&&i.setAttribute("value",t[o][0]),S(i,t[o][1]);let s=t.findIndex(([o])=>o===n);e.selectedIndex!==Math.max(s,0)&&(e.
selectedIndex=Math.max(s,0))}var xt=g("select",{id:"from"}),bt=g("select",{id:"to"});function ye(e){return g("div",{id:"journey",className:"pair",onchange:()=>{let n=d.scene?.seating.stops??[],s=n.indexOf(xt.value)<n.indexOf(bt.value);
we({from:xt.value,to:s?bt.value:n.at(-1)}),e()}},I("from",xt),I("to",bt))}function ke(e){let{from:t="",to:n}=d.journey,s=e.map(o=>[o,o]);O("journey",e.length),e.length&&(F(xt,s.slice(0,-1),t),F(bt,s.slice(
e.indexOf(t)+1),n))}var Gt=g("div");function Se(e){return Gt.onclick=({target:t})=>{let n=t.closest("button")?.value;n&&(d.spotlight=d.spotlight===n?"":n,B(n),e())},g("fieldset",{id:"seat-legend"},g("legend",{},b("catego\
ries")),Gt)}function D(){let{scene:e,venue:t,layout:n}=d,s=e?.isChoosing&&t&&t.layout!==n?[...t.covered.keys()]:[],o=i=>e?.categories?.filter(({seating:a})=>a.sku===i)??[];return s.flatMap(({seating:i,
tone:a})=>o(i.sku).map(r=>({...r,tone:a})))}function ve(e){let t=e?D():[];O("seat-legend",t.length);let n=()=>g("button",{type:"button"},g("i"),g("b")," ",g("small")," ",g("span"));for(let[s,o]of U(Gt,
t.length,n).entries()){let{seating:i,ownName:a,price:r,available:c,tone:l}=t[s],[h,u,p,f]=Array.from(o.children);h.getAttribute("data-fill")!==l.fill&&h.replaceWith(lt(l)),o.children[0].setAttribute("\
data-fill",l.fill);let m=i.stops?v(i).map?.available:c;S(u,a),S(p,m===void 0?"":b(m?"countFree":"noneFree",{count:m})),S(f,r),Object.assign(o,{value:i.sku,ariaPressed:String(i.sku===d.scene?.seating.sku)})}}var Ut=100,Ue=200,yt=g("input",{id:"find-row",type:"search",autocomplete:"off"}),qt=g("p",{id:"rows-found"}),G=g("select",{id:"row"}),A=g("select",{id:"seat"}),it={entries:[]};function Me(e,t){let n=()=>A.
value&&t(Number(A.value));yt.setAttribute("aria-describedby",qt.id),yt.oninput=()=>{G.value="",kt()},G.onchange=()=>{kt(),n()},A.onchange=n;let s=()=>{if(!A.value)return;let a=Number(A.value);t(a),d.picked.
includes(a)||K(a),d.picked.includes(a)&&A.selectedIndex+1<A.length&&A.selectedIndex++,e()},o=g("div",{className:"pair"},I("row",G),I("seat",A)),i=[I("findRow",yt),qt,o,g("button",{type:"button",onclick:s},
b("addSeat"))];return g("fieldset",{id:"seat-list"},g("legend",{},b("seatList")),...i)}function qe(e){return Array.from(e.named).flatMap(([t,n])=>{let s=n.map(({first:i,seats:a})=>a.map((r,c)=>i+c));return s.
flat().length<=Ue?[{name:t,label:gt(t),seats:s.flat()}]:n.map(({seats:i})=>`, ${i[0]}–${i.at(-1)}`).map((i,a)=>({name:t+i,label:gt(t)+i,seats:s[a]}))})}function kt(){let{layout:e,venue:t,picked:n}=d;
if(!e)return;(it.layout!==e||it.picture!==t?.layout)&&(it={layout:e,picture:t?.layout,entries:qe(e)});let s=yt.value.trim().toLowerCase(),o=(h="",u="")=>(s.length>1?`${h}
${u}`:h).toLowerCase().includes(s),i=it.entries.map(({name:h,label:u,seats:p},f)=>({name:h,label:u,at:f,count:o(h,u)?p.filter(T).length:0})).filter(({count:h})=>h).sort((h,u)=>+(u.name.toLowerCase()===
s)-+(h.name.toLowerCase()===s));if(S(qt,b(i.length>Ut?"rowsCut":"rowsFound",{count:i.length,shown:Ut})),document.activeElement===A)return;let a=i.slice(0,Ut).map(({label:h,at:u,count:p})=>[String(u),b(
"rowOption",{name:h,count:p})]);document.activeElement!==G&&F(G,a);let c=(G.value?it.entries[Number(G.value)].seats:[]).filter(h=>T(h)&&!n.includes(h)),l=h=>mt(e.rowOf(h).name,e.ownNameOf(h))??e.ownNameOf(
h);F(A,c.map(h=>[String(h),l(h)]))}var P={shaped:5,marked:11,rows:12,named:20},E=26,Ye=9,Je=5e3,St=6,vt=class{constructor(t,n,s,o){this.pen=t,this.layout=n,this.camera=s,this.wording=o,this.style=getComputedStyle(t.canvas),this.width=t.
canvas.clientWidth,this.height=t.canvas.clientHeight}draw(t,n){let{pen:s,layout:o}=this,{scale:i,x:a,y:r}=this.camera;Object.assign(s,{textAlign:"center",textBaseline:"middle",lineJoin:"round"});let c=new Map,
[l,h]=[this.width/2/i+St,this.height/2/i+1];for(let f=0;f<t.length;f++)Math.abs(o.x[f]-a)<l&&Math.abs(o.y[f]-r)<h&&!c.get(t[f])?.push(f)&&c.set(t[f],[f]);this.wording.hasCoaches&&this.#a(),this.#r();let u=i>=
P.shaped&&[...c.values()].reduce((f,m)=>f+m.length,0)<=Je;for(let[f,m]of c)f.standsOut||this.#o(f,m,u);let p=new Set(i<P.rows?[]:[...c.values()].flat().map(f=>o.rowOf(f)));for(let f of p)this.#s(f);this.#l();
for(let[f,m]of c)f.standsOut&&this.#o(f,m,!0);n&&i>=P.named&&this.#d(p)}#e(t,n){let{camera:s}=this;return[(t-s.x)*s.scale+this.width/2,(n-s.y)*s.scale+this.height/2]}#n(t){return this.#e(this.layout.x[t],
this.layout.y[t])}#t(t,n,s=t){this.pen.fillStyle=this.style.getPropertyValue(t),this.pen.strokeStyle=this.style.getPropertyValue(s),n&&(this.pen.font=`600 ${n}px ${this.style.fontFamily}`)}#i({left:t,
top:n,right:s,bottom:o},i){let{pen:a,camera:r}=this,[c,l]=this.#e(t,n);a.lineWidth=1,a.beginPath(),a.roundRect(c,l,(s-t)*r.scale,(o-n)*r.scale,i*r.scale),a.fill(),a.stroke()}#a(){this.#t("--card",0,"-\
-seat-taken");for(let{zone:t}of this.layout.signs)t&&this.#i({left:t.left-.25,top:t.top-.3,right:t.right+.25,bottom:t.bottom+.3},.6)}#r(){let{layout:t,camera:n}=this;if(!t.stage)return;let{text:s=this.
wording.stage,box:o}=t.stage,[i,a]=[(o.right-o.left)*n.scale,(o.bottom-o.top)*n.scale];this.#t("--line"),this.#i(o,Math.min(i,a)/4/n.scale),this.#t("--ink",Math.max(Math.min(i/2.3,a/2.3,22),11));let r=this.#e(
(o.left+o.right)/2,(o.top+o.bottom)/2);this.#c(s,r,a>i?-Math.PI/2:0,Math.max(i,a)*.9)}#c(t,[n,s],o,i){let{pen:a}=this;a.save(),a.translate(n,s),a.rotate(o),a.fillText(t,0,0,i),a.restore()}#o({fill:t,ink:n,
mark:s,size:o=.86,corners:i=[.5],isHollow:a,isFaint:r,standsOut:c},l,h){let{pen:u,layout:p}=this,{scale:f}=this.camera,m=Math.max(f<3?f*o*1.4:f*o,c?Ye:0),y=i.map(w=>w*m);this.#t(t),Object.assign(u,{globalAlpha:r?
.22:1,lineWidth:m/5});for(let w of l){let[x,k]=this.#n(w);if(!h){u.fillRect(x-m/2,k-m/2,m,m);continue}u.save(),u.translate(x,k),i[0]<.5&&u.rotate(p.slantAt(w)),u.beginPath(),u.roundRect(-m/2,-m/2,m,m,
y),a?u.stroke():u.fill(),u.restore()}if(u.globalAlpha=1,!(!n||f<(s?P.marked:P.named))){this.#t(r?"--soft":n,s?m*.62:Math.max(f*.36,9));for(let w of l){let[x,k]=this.#n(w);u.fillText(s??p.ownNameOf(w),
x,k+f*.02,m*.86)}}}#s(t){let{pen:n,layout:s,wording:o}=this,{scale:i}=this.camera,{x:a,y:r}=s,c=s.labelOf(t);this.#t("--soft",Math.max(Math.min(i*.4,13),10));let l=Math.min(n.measureText(c).width/i,St-
2),h=t.first+t.seats.length-1;for(let[u,p]of h===t.first?[[h,h]]:[[t.first,t.first+1],[h,h-1]]){let f=u===p?Math.PI:Math.atan2(r[u]-r[p],a[u]-a[p]),m=j=>[a[u]+j*Math.cos(f),r[u]+j*Math.sin(f)],y=Math.
cos(f)>0,[w,x]=[.5,-1];for(;x<0&&w<St;){w+=.25;let[j,et]=m(w);x=s.seatAt(j,et,.7)}if(x>=0&&(s.rowOf(x).name===t.name||w<(y?2*l+1.5:l+.5))||y&&o.hasCoaches)continue;let[N,R]=m((o.hasCoaches?1.05:.7)+l/
2);this.#c(c,this.#e(N,R),c.length>3?Math.atan(Math.tan(f)):0,l*i)}}#l(){let{pen:t,layout:n}=this,{scale:s}=this.camera,o=Math.max(Math.min(s*.8,15),11);this.#t("--ink",o,"--bg"),t.lineWidth=4;let i=[];
for(let{text:a,at:r,zone:c}of n.signs){let l=c&&(s>=P.shaped||this.wording.hasCoaches)?this.wording.zone(a):a,h=Math.min(t.measureText(l).width,this.width/2),u=s>=P.shaped&&this.#h(r,h/s,o/s),p=u||!c&&
s<P.shaped?r:c&&s<P.rows&&Xe(c);if(!p)continue;let[f,m]=this.#e(p[0],p[1]),y=f<-h||f>this.width+h||m<-o||m>this.height+o,w=x=>Math.abs(x[0]-f)<x[2]+h/2&&Math.abs(x[1]-m)<o;y||i.some(w)||(i.push([f,m,h/
2+4]),u||t.strokeText(l,f,m,h),t.fillText(l,f,m,h))}}#h([t,n],s,o){let i=.3+o/2.5;for(let a=-s/2;a<=s/2;a+=.5)if(this.layout.seatAt(t+a,n,i)>=0)return!1;return!0}#d(t){let{pen:n,layout:s,camera:o}=this,
i=s.rowOf(s.seatAt(o.x,o.y,St))?.zone,a=[...t].flatMap(r=>{let c=r.seats.map((p,f)=>this.#n(r.first+f)),[l]=c.filter(([p])=>Math.abs(p-E/2)<o.scale).sort((p,f)=>f[0]-p[0]),[h,u]=[c[0],c[c.length-1]];return l&&
Math.abs(h[0]-u[0])>=Math.abs(h[1]-u[1])?[{own:r.own,y:l[1]}]:[]});this.#t("--card"),a.length&&n.fillRect(0,0,E,this.height),this.#t("--soft",12);for(let[r,{own:c,y:l}]of a.entries())a.findIndex(u=>Math.
abs(u.y-l)<12)===r&&c.length<=4&&n.fillText(c,E/2,l,E-4);i&&(this.#t("--card"),n.fillRect(0,0,this.width,E),this.#t("--ink",13),n.fillText(this.wording.zone(i),this.width/2,E/2,this.width-2*E))}},Xe=({
left:e,top:t,right:n,bottom:s})=>[(e+n)/2,(t+s)/2];var Q={mouse:12,finger:32,near:44,most:72},Ze=8,Oe=12,Mt=class{#e=0;#n={x:0,y:0};#t=new Map;#i=0;#a=0;#r=new AbortController;#c=new ResizeObserver(()=>this.#f());constructor(t,n,s,o,i){this.canvas=t,this.
layout=n,this.wording=s,this.toneAt=[];let{signal:a}=this.#r;t.addEventListener("pointerdown",r=>this.#d(r),{signal:a}),t.addEventListener("pointermove",r=>this.#p(r),{signal:a}),t.addEventListener("m\
ousemove",r=>this.#g(r,o),{signal:a}),t.addEventListener("pointerup",r=>this.#m(r,i),{signal:a}),t.addEventListener("pointercancel",r=>this.#t.delete(r.pointerId),{signal:a}),t.addEventListener("wheel",
r=>this.#w(r),{signal:a,passive:!1})}paint(t){this.toneAt.length||(ht.addEventListener("change",()=>this.#f(),{signal:this.#r.signal}),this.#c.observe(this.canvas));for(let n=0;n<this.layout.count;n++)
this.toneAt[n]=t(n);this.#f()}zoom(t,n={x:0,y:0}){let{scale:s,x:o,y:i}=this.#s(),a=Math.max(Math.min(s*t,Q.most),this.#o());this.#l(a,o+n.x/s-n.x/a,i+n.y/s-n.y/a)}showAll(){this.#l(0,0,0)}showSeat(t){
let{scale:n}=this.#s();this.#l(n<Q.finger?Q.near:n,this.layout.x[t],this.layout.y[t])}end(){this.#r.abort(),this.#c.disconnect(),cancelAnimationFrame(this.#a)}#o(){let t=(a,r)=>Math.max(a-2*Oe,1)/r,{left:n,
top:s,right:o,bottom:i}=this.layout.box;return Math.min(t(this.canvas.clientWidth,o-n),t(this.canvas.clientHeight,i-s),Q.near)}#s(){let t=Math.max(this.#e,this.#o()),n=(l,h,[u,p])=>{let f=Math.min((h/
2-Oe-(this.#e&&E))/t,(p-u)/2);return Math.max(u+f,Math.min(l,p-f))},{left:s,top:o,right:i,bottom:a}=this.layout.box,{x:r,y:c}=this.#n;return{scale:t,x:n(r,this.canvas.clientWidth,[s,i]),y:n(c,this.canvas.
clientHeight,[o,a])}}#l(t,n,s){this.#e=t>this.#o()?t:0,this.#n={x:n,y:s},this.#f()}#h({clientX:t,clientY:n}){let{left:s,top:o,width:i,height:a}=this.canvas.getBoundingClientRect();return{x:t-s-i/2,y:n-
o-a/2}}#d(t){t.button||(this.#i=this.#t.size?1/0:0,this.#t.set(t.pointerId,this.#h(t)),this.canvas.setPointerCapture(t.pointerId))}#p(t){let[n,s]=[this.#t.get(t.pointerId),this.#h(t)];if(!n)return;this.#t.
set(t.pointerId,s),this.#i+=Math.hypot(s.x-n.x,s.y-n.y);let o=Array.from(this.#t.values()).find(h=>h!==s),{scale:i,x:a,y:r}=this.#s();if(!o)return this.#l(i,a-(s.x-n.x)/i,r-(s.y-n.y)/i);let[c,l]=[n,s].
map(h=>Math.max(Math.hypot(h.x-o.x,h.y-o.y),1));this.zoom(l/c,o)}#m(t,n){if(!this.#t.delete(t.pointerId)||this.#i>Ze)return;let[s,o]=this.#u(t),i=this.layout.seatAt(s,o,.75);this.#s().scale<(t.pointerType===
"mouse"?Q.mouse:Q.finger)?this.showSeat(this.#x(s,o)):i>=0&&n?.(i)}#g(t,n){let[s,o]=this.#u(t),i=this.layout.seatAt(s,o,.75);this.canvas.title=i<0?"":n(i)}#u(t){let[n,{scale:s,x:o,y:i}]=[this.#h(t),this.#s()];
return[o+n.x/s,i+n.y/s]}#w(t){!this.#e&&!t.ctrlKey||(t.preventDefault(),this.zoom(2**Math.max(-.5,Math.min(-t.deltaY/(t.deltaMode?6:100),.5)),this.#h(t)))}#x(t,n){let[s,o]=[0,1/0];for(let i=0;i<this.layout.
count;i++){let a=(this.layout.x[i]-t)**2+(this.layout.y[i]-n)**2;a<o&&([s,o]=[i,a])}return s}#f(){this.#a||=requestAnimationFrame(()=>{this.#a=0,this.#b()})}#b(){let{canvas:t}=this,{clientWidth:n,clientHeight:s}=t,
o=t.getContext("2d");!o||!n||!s||(t.style.touchAction=this.#e?"none":"pan-y",t.width=Math.round(n*devicePixelRatio),t.height=Math.round(s*devicePixelRatio),o.scale(devicePixelRatio,devicePixelRatio),new vt(
o,this.layout,this.#s(),this.wording).draw(this.toneAt,this.#e>0))}};var Ae=2,ze={seatFree:ct(0),seatGone:z.taken,seatUnsold:z.unsold,seatChosen:z.chosen,seatMine:z.mine},Ot=g("canvas",{role:"img"}),L;function Yt(e){let t=Dt(),n=t&&d.venue?.covered.get(t)?.[e];n!==void 0&&
L?.showSeat(n)}var At=()=>L?.showAll();function Ce(){let t=Object.keys(ze).map(a=>g("li",{id:a},lt(ze[a]),b(a))),n=(a,r,c)=>g("button",{type:"button",ariaLabel:r,onclick:c},a),s=()=>{d.spotlight="",d.
host.changed(),At()},o=[n("+",b("zoomIn"),()=>L?.zoom(Ae)),n("−",b("zoomOut"),()=>L?.zoom(1/Ae)),n(b("wholePlan"),b("wholePlan"),s)],i=g("div",{id:"plan-bar"},g("ul",{},...t),g("div",{},...o));return g(
"div",{id:"plan"},g("div",{},g("p",{id:"plan-loading"},b("planLoading")),Ot,i))}var Te=e=>X([d.venue?.layout.nameOf(e)??""])[0];function Ve(e){let{ownName:t,price:n}=D().find(({seating:s})=>s.sku===d.
venue?.categoryAt[e]?.seating.sku)??{};return[Te(e),t,n].filter(Boolean).join(" · ")}function Ke(e){let{scene:t,venue:n,host:s}=d;if(!t?.isChoosing||!n)return;let[o,i]=[n.categoryAt[e],n.ownAt[e]];o&&
!v(o.seating).map||(o&&(ot(v(o.seating),i)||H().some(a=>a.seat===e))?(d.spotlight="",B(o.seating.sku),K(i)):d.objection=b("seatNotFree",{name:Te(e)}),s.changed())}function Ie(e){let{venue:t,scene:n,spotlight:s}=d,
o=new Map(Array.from(t?.covered.keys()??[],w=>[w,v(w.seating)])),i=n?.categories?.filter(({seating:w})=>[...o.keys()].some(x=>x.seating.sku===w.sku)),a=new Set((i?.flatMap(w=>w.mine)??n?.mine)?.map(w=>t?.
layout.numberOf(w))),r={seatFree:!D().length,seatGone:!0,seatUnsold:t?.categoryAt.includes(void 0),seatChosen:!0};for(let[w,x]of Object.entries(r))O(w,e&&t&&x);if(O("seatMine",a.size),O("plan-loading",
!t),Ot.style.visibility=t?"":"hidden",!t)return;let{layout:c,categoryAt:l,ownAt:h}=t,u=!!n?.seating.stops;(L?.layout!==c||L.wording.hasCoaches!==u)&&(L?.end(),L=new Mt(Ot,c,{stage:b("stage"),zone:pt,hasCoaches:u},
Ve,Ke));let p=[...o.values()].reduce((w,{map:x})=>w+(x?.available??0),0),f=[...o.keys()].reduce((w,x)=>w+x.layout.count,0);Ot.ariaLabel=e?b("planOfFree",{count:p,all:f}):b("planOfMine");let m=new Set(
e?H().map(({seat:w})=>w):[]),y=s===n?.seating.sku;L.paint(w=>{let x=l[w],k=e&&x?o.get(x):void 0;return m.has(w)?z.chosen:x&&k&&ot(k,h[w])?y&&x.seating.sku!==s?x.faintTone:x.tone:a.has(w)?z.mine:k?.map?
z.taken:e&&!x?z.unsold:z.plain})}var Pe=`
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
#picked button { position: relative; flex: none; margin: 0; padding: 2px 26px 2px 10px; border-color: var(--ink); text-align: start }
#picked button { font-size: 13px; font-weight: 600; line-height: 17px }
#picked button::before { content: "×"; position: absolute; top: calc(50% - 9px); right: 9px; color: var(--soft); font-size: 16px }
#picked button::after { content: attr(data-category); display: block; color: var(--soft); font-size: 12px; font-weight: 400 }
#seat-advice:not(:empty) { margin-top: 10px; padding: 10px 14px; border-radius: 10px; color: var(--ink) }
#seat-advice { background: linear-gradient(#f59e0b2b 0 0) var(--card) }
#seat-status { position: sticky; bottom: 88px }
:root:has(#seat-advice:not(:empty)) { scroll-padding-bottom: 180px }
#seats-said { position: absolute; width: 1px; height: 1px; overflow: hidden; clip-path: inset(50%) }

#plan { margin: 10px -22px 0; background: var(--bg); border-block: 1px solid var(--line) }
#plan > div { position: relative; display: flex; flex-direction: column }
#plan canvas { width: 100%; height: min(360px, 55vh); cursor: pointer; user-select: none }
#plan-loading { position: absolute; inset: 40% 0 auto; text-align: center }
#plan-bar { display: flex; justify-content: space-between; align-items: center; gap: 6px; padding: 8px 12px }
#plan-bar ul { display: flex; flex-wrap: wrap; gap: 0 10px }
#plan-bar div { display: flex; flex: none; gap: 6px }
#plan-bar button { min-width: 44px; margin: 0; padding: 8px 10px }
#plan-bar li { display: flex; align-items: center; gap: 5px; margin: 0 }

#seat-legend button { display: flex; align-items: center; gap: 10px; width: 100%; margin: 0; padding: 6px 12px; text-align: start }
#seat-legend button { border-color: transparent }
#seat-legend button[aria-pressed="true"] { background: var(--bg); border-color: var(--soft) }
#seat-legend b { font-weight: 600 }
#seat-legend small { flex: 1 0 auto; color: var(--soft); font-size: 13px }
#seat-legend span { max-width: 45%; text-align: end; font-variant-numeric: tabular-nums }

/* Without a bar the button floats over the plan, and has the colour of its seats. */
.seated:not(.with-bar) :is(#go, #sign-in) { box-shadow: 0 0 0 8px var(--card) }

@media (min-width: 600px) { #plan { margin-inline: -28px } }
@media (min-width: 900px) {
  body:has(.seated) { padding-block: 24px 0 }
  main.seated { position: relative; display: block; max-width: 1680px; min-height: calc(100vh - 24px) }
  main.seated { border-bottom: 0; border-radius: var(--radius) var(--radius) 0 0 }
  .seated > :is(#card, #picture) { width: 420px; margin-left: auto }
  .seated #picture { height: 180px; min-height: 0 }
  #plan { position: absolute; inset: 0 420px 0 0; margin: 0; border: 0; border-right: 1px solid var(--line) }
  .seated:has(#ways:not([hidden])) #card { padding-bottom: 88px }
  .seated:has(#ways:not([hidden])) :is(#go, #sign-in) { position: fixed; bottom: 15px; width: 364px }
  .seated:has(#ways:not([hidden])) :is(#go, #sign-in) { z-index: 2; box-shadow: none }
  .seated:has(#ways:not([hidden])) #card::after { content: ""; position: fixed; bottom: 0; z-index: 1; width: 420px; height: 80px }
  .seated #card::after { margin-left: -28px; background: var(--card); border-top: 1px solid var(--line) }
  #seats #seat-legend button { min-height: 38px }
  #picked { flex-wrap: wrap }
  #picked button { max-width: 100% }
  #plan > div { position: sticky; top: 0; height: calc(100vh - 25px) }
  #plan canvas { flex: 1; height: 0 }
}`;var Qe=1e3,Le=g("input",{type:"radio",name:"way"}),Ct=g("input",{type:"radio",name:"way"}),zt=g("select",{id:"category"}),tt=!1,Ee=[];function As(e){d.host=e,fe(e.draft),document.head.append(g("style",
{},Pe));let t=()=>{e.changed(),wt()},n=g("div",{id:"seat-status",role:"status"},g("p",{id:"seats-said"}),g("p",{id:"seat-advice"})),s=g("div",{id:"chosen"},g("p",{id:"none-picked"}),g("div",{id:"picke\
d"})),o=[Se(At),...e.goods??[],en(),Me(e.changed,Yt),n];return e.root.append(tn(),ye(t),e.quantity,s,Ce(),...o),{draw:nn,refresh:async()=>!tt||wt(),wish:()=>d.scene?Ft(d.scene.seating):{},button:ln,answered:hn,
journeyLeft:()=>d.left,wishFor:Ft,keepSeats:cn,labels:X,draft:he,folded:on}}function tn(){return zt.onchange=()=>B(zt.value),g("div",{id:"categories"},I("category",zt))}function en(){let e=[g("label",
{className:"option"},Le,g("b",{},b("bestSeats")),g("small",{},b("bestSeatsHint"))),g("label",{className:"option"},Ct,g("b",{},b("ownSeats")),g("small",{},b("ownSeatsHint")))];return g("fieldset",{id:"\
ways",onchange:()=>{Z([],Ct.checked),d.host.changed()}},g("legend",{},b("whichSeats")),g("div",{className:"pair"},...e))}function nn(e){e&&!e.isChoosing&&d.scene?.isChoosing&&At(),(xe(e)||e&&!tt)&&wt(),
tt=e!==void 0,e&&be()&&d.picked.length&&Yt(d.picked[0]);let{layout:t,venue:n,known:s,picked:o,isOwn:i,objection:a,spotlight:r}=d,c=e?.isChoosing??!1;document.querySelector("main")?.classList.toggle("s\
eated",tt),ke(c&&e?.seating.stops||[]);let l=c&&(i||e?.most===1||e?.tickets!==void 0),{categories:h=[]}=e??{},u=h.map(({seating:x,name:k})=>[x.sku,k]);F(zt,u,e?.seating.sku);let p=(!c||e?.tickets!==void 0)&&
h.length>(n?.covered.size??sn()),f={plan:tt,categories:p,ways:c,chosen:l,"seat-status":c};O("seat-list",c&&i&&t);for(let[x,k]of Object.entries(f))O(x,k);(i?Ct:Le).checked=!0,ve(c);let m=Array.from(n?.
covered.keys()??[],({seating:x})=>v(x).map),y=JSON.stringify([e?.mine,h.map(({mine:x})=>x),H(),s.refused.size,e?.tickets]),w=[tt,c,t,n,s.map,o,i,a,r,y,...m];!e||w.every((x,k)=>x===Ee[k])||(Ee=w,Ie(c),
an(),c&&i&&kt())}var sn=()=>d.scene?nt(d.scene).length+1:0;function on(){let{scene:e,venue:t}=d;return(t?D():e?nt(e):[]).map(({seating:s})=>s.sku).filter(s=>s!==e?.seating.sku)}function an(){let{layout:e,
picked:t,lost:n,objection:s,host:o,scene:i}=d,[a,r]=[H(),D()],c=Array.from(M("picked").children,y=>y.textContent),l=U(M("picked"),a.length,()=>g("button",{type:"button",onclick:rn}));for(let[y,w]of l.
entries()){let[x]=X([a[y].name]);S(w,x),w.ariaLabel=b("removeSeat",{name:x});let{ownName:k,price:N}=r.find(({seating:R})=>R.sku===a[y].sku)??{};w.setAttribute("data-category",[k,N].filter(Boolean).join(
" · "))}let h=l.find(y=>!c.includes(y.textContent));h&&M("picked").scrollBy(h.getBoundingClientRect().right-M("picked").getBoundingClientRect().right+4,0);let u=i?.tickets??1;S(M("none-picked"),a.length?
"":b(d.isOwn?"noneChosen":u?"bestChosen":"howToChoose",{count:u}));let p=e&&!n.length?Tt(e,T,t):[],f=n.length?[b("seatsLost",_(n)),t.length&&b("nextBest",_(t))]:[],m=p.length?[b("strands",_(p)),b("mov\
eOver")]:[];S(M("seats-said"),t.length?b("seatsChosen",_(t)):""),S(M("seat-advice"),o.sentences(s,...f,...m))}function rn({currentTarget:e}){let t=Array.from(M("picked").querySelectorAll("button")),n=t.
indexOf(e);n===t.length-1&&(t[n-1]??Ct).focus({preventScroll:!0});let{sku:s,name:o}=H()[n];B(s),K(d.layout?.numberOf(o)??-1),d.host.changed()}function cn(e,t){let n=J(e);!n||n.length<=t||(ut(e,n.slice(
0,t)),V())}function ln(){let{isOwn:e,picked:t,lost:n,lostAt:s}=d;return e&&!t.length?{text:b("chooseSeats"),isAsleep:!0}:n.length?{text:b("takeInstead",_(t)),isAsleep:performance.now()-s<Qe}:void 0}function hn({
seats:e=[]},{status:t,kind:n,body:s}){if(t===201)le(),V();else if(n==="seat-taken"){let o=e[Number(s.pointer?.split("/").pop())]??"";d.known.refused.set(d.layout?.numberOf(o)??-1,s.index)}}export{As as startSeats};
