// Made by .ci/bundle from node/http/src/pages/shop/seats/start.js.
function z(e){let t=document.getElementById(e);if(!t)throw new Error(`The page lacks #${e}`);return t}function M(e,t=""){e.textContent!==t&&(e.textContent=t)}function A(e,t){z(e).hidden===!!t&&(z(e).hidden=
!t)}function Y(e,t,n){for(;e.children.length<t;)e.append(n());for(;e.children.length>t;)e.lastElementChild?.remove();return Array.from(e.children)}function Nt(e,t,n){let s=o=>[o-1,o+1].filter(i=>e.rowAt[i]===e.rowAt[o]&&t(i)&&!n.includes(i));return[...new Set(n.flatMap(s))].filter(o=>e.rowOf(o).seats.length>2&&!s(o).length)}function ee(e,t,n,s){
let o={cost:1/0,run:[]};for(let i=0,a=0;i<e.count;i++){if(a=t(i)?e.rowOf(i).first===i?1:a+1:0,a<n)continue;let r=i-n+1,c=Math.hypot(e.x[r]-e.x[s],e.y[r]-e.y[s]);if(c>=o.cost)continue;let u=Array.from(
{length:n},(p,l)=>r+l),h=c+3*Nt(e,t,u).length;h<o.cost&&(o={cost:h,run:u})}return o.run}function ne(e,t,n){let o=n.every((a,r)=>a===n[0]+r&&e.rowAt[a]===e.rowAt[n[0]])?ee(e,t,n.length,n[0]):[];if(o.length)
return o;let i=n.filter(t);for(let a of n.filter(r=>!t(r)))i.push(...ee(e,r=>t(r)&&!i.includes(r),1,a));return i.sort((a,r)=>a-r)}var oe=(e="")=>Uint8Array.from(atob(e),t=>t.charCodeAt(0)),ie=(e,t)=>(e[t>>3]>>(t&7)&1)===1,ct=e=>/^(\d{1,4}[A-Za-z]?|[A-Z]{1,3}\d{0,3})$/.test(e);function at(e,t){let n=new Map;for(let s of e)n.get(t(
s))?.push(s)||n.set(t(s),[s]);return n}function $e(e,t){let n=e.lastIndexOf("-");for(let s=n;s>0;s=e.lastIndexOf("-",s-1))if(t.has(e.slice(0,s)))return e.slice(0,s);return n<e.length-1?e.slice(0,Math.
max(n,0)):""}var W=(e,t,n,s=.5,o=.5)=>({left:Math.min(e?.left??1/0,t-s),top:Math.min(e?.top??1/0,n-o),right:Math.max(e?.right??-1/0,t+s),bottom:Math.max(e?.bottom??-1/0,n+o)}),se=(e,t)=>Math.floor(e)*
65537+Math.floor(t),rt=class{#e;#n=1;constructor({rows:t,labels:n=[]}){let s=i=>n.filter(({kind:a})=>a===i);this.rowTexts=new Map(s("row").map(({row:i,text:a})=>[i,a])),this.seatTexts=new Map(s("seats").
map(({row:i,text:a})=>[i,a])),this.sections=new Set(s("section").map(({text:i})=>i)),this.count=0,this.rows=t.map(i=>{let[a,r]=[this.count,$e(i.name,this.sections)];return this.count+=i.seats.length,{
...i,first:a,zone:r,own:i.name.slice(r?r.length+1:0)}}),this.named=at(this.rows,({name:i})=>i),this.rowAt=new Uint32Array(this.count);for(let[i,{first:a,seats:r}]of this.rows.entries())this.rowAt.fill(
i,a,a+r.length);this.x=new Float64Array(this.count),this.y=new Float64Array(this.count),this.#t(),this.#i(),this.signs=this.#a(s("section"));let[o]=s("stage");this.stage=o?.at&&{text:o.text,box:this.#r(
o.at.map(i=>i/this.#n))},this.box=this.#c()}rowOf(t){return this.rows[this.rowAt[t]]}ownNameOf(t){let{seats:n,first:s}=this.rowOf(t);return n[t-s]}nameOf(t){return`${this.rowOf(t).name}-${this.ownNameOf(
t)}`}numberOf(t){for(let n=t.indexOf("-");n>=0;n=t.indexOf("-",n+1))for(let{seats:s,first:o}of this.named.get(t.slice(0,n))??[]){let i=s.indexOf(t.slice(n+1));if(i>=0)return o+i}return-1}labelOf({name:t,
own:n}){let s=this.rowTexts.get(t)??n;return s.endsWith(` ${n}`)?n:s}slantAt(t){let[n,s]=[t-1,t+1].map(o=>this.rowAt[o]===this.rowAt[t]?o:t);return Math.atan((this.y[s]-this.y[n])/(this.x[s]-this.x[n]))||
0}seatAt(t,n,s=.5){this.#e??=at(this.x.keys(),a=>se(this.x[a],this.y[a]));let[o,i]=[-1,s];for(let a=Math.floor(t-s);a<=t+s;a++)for(let r=Math.floor(n-s);r<=n+s;r++)for(let c of this.#e.get(se(a,r))??[]){
let u=Math.hypot(this.x[c]-t,this.y[c]-n);u<i&&([o,i]=[c,u])}return o}#t(){let t=this.rows.flatMap(a=>a.at??[]);if(!t.length)return;let n=a=>t.reduce((r,c)=>Math.min(r,(c[0]-a[0])**2+(c[1]-a[1])**2||1/0),
1/0),s=t.length/31,i=Float64Array.from({length:31},(a,r)=>n(t[Math.floor(r*s)])).sort()[15];i<1/0&&(this.#n=Math.sqrt(i));for(let{at:a=[],first:r}of this.rows)for(let[c,[u,h]]of a.entries())[this.x[r+
c],this.y[r+c]]=[u/this.#n,h/this.#n]}#i(){let t=[...this.named.values()].flatMap(De);if(!t.length)return;let n=2*this.#s()+1,s=l=>l.reduce((f,g)=>Math.max(f,g.length),0),o=[...at(t,({parts:l})=>l[0].
zone).values()].flatMap(l=>{let f=Math.max(Math.floor(Math.sqrt(1.5*l.length*1.2/(s(l)+n))),1),g=l.length>2*s(l)&&l.length<=30?l.length:Math.ceil(l.length/f);return Array.from({length:Math.ceil(l.length/
g)},(k,w)=>l.slice(w*g,(w+1)*g))}),i=o.map(l=>[s(l)+n,l.length*1.2+2*1.5]),a=Math.sqrt(1.5*i.reduce((l,[f,g])=>l+f*g,0)),r=this.#o(this.rows.filter(({at:l})=>l?.length)),c=r?.left??0,[u,h]=[c,r?r.bottom+
2*1.5:0],p=h;for(let[l,f]of o.entries()){let[g,k]=i[l];u>c&&u-c+g/2>a&&([u,h]=[c,p]);for(let[w,{parts:b,length:y}]of f.entries()){let S=u+(g-y)/2;for(let{first:P,seats:E}of b){for(let B of E.keys())[this.
x[P+B],this.y[P+B]]=[S+B,h+w*1.2];S+=E.length+1}}[u,p]=[u+g,Math.max(p,h+k)]}}#a(t){let n=at(this.rows,({zone:a})=>a),s=t.flatMap(({text:a,at:r})=>a&&r?[{text:a,at:r.map(c=>c/this.#n)}]:[]),o=new Map(
s.map(({text:a,at:r})=>[a,r]));return[...[...n].flatMap(([a,r])=>{let c=this.#o(r);if(!a||!c)return[];let[u,h]=o.get(a)??[(c.left+c.right)/2,c.top-1],p=r.flatMap(({first:f,seats:g})=>g.map((k,w)=>f+w)).
filter(f=>Math.abs(this.x[f]-u)<3),l=p.reduce((f,g)=>Math.min(f,this.y[g]),1/0);return[{text:a,zone:c,at:[u,h<c.top&&p.length?l-1.5:h]}]}),...s.filter(({text:a})=>!n.has(a))]}#r([t,n]){let{left:s=0,top:o=0,
right:i=0,bottom:a=0}=this.#o(this.rows)??{},r=Math.max(i-s,a-o),c=Math.max(r/40,.8),u=(g,k,[w,b])=>g.reduce((y,S,P)=>Math.abs(k[P]-b)<c+.6?Math.min(y,Math.abs(S-w)-1):y,r),[h,p]=[u(this.x,this.y,[t,n]),
u(this.y,this.x,[n,t])],l=Math.max(Math.min(Math.max(h,p),r/4.5),2);if(h<l&&p>h)return W(void 0,t,n,c,l);let f=h<r&&p<r&&n>o&&n<a;return W(void 0,t,n,l,f?Math.max(Math.min(p/2,l*.6),c):c)}#c(){let t=this.#o(
this.rows)??W(void 0,0,0),n={...t,left:t.left-this.#s(),right:t.right+this.#s()};for(let{text:o,at:i}of this.signs)n=W(n,i[0],i[1],Math.min(o.length*.3,4),.8);let{box:s}=this.stage??{};return s?W(W(n,
s.left,s.top,0,0),s.right,s.bottom,0,0):n}#o(t){let n;for(let{first:s,seats:o}of t)for(let i of o.keys())n=W(n,this.x[s+i],this.y[s+i]);return n}#s(){return Math.min(this.rows.reduce((t,n)=>Math.max(t,
this.labelOf(n).length),0)*.3,4)+.5}};function De(e){let t=[];for(let n of e.filter(({at:s})=>!s?.length))(!t.length||t[t.length-1].length+n.seats.length>130)&&t.push({parts:[],length:-1}),t[t.length-
1].parts.push(n),t[t.length-1].length+=n.seats.length+1;return t}var re=[["#2563eb","#6ea8fe"],["#d12d6b","#f783ac"],["#15803d","#51cf66"],["#b86000","#fcb33d"],["#8b3fe0","#c19bfc"],["#0b7f94","#3bd0e0"],["#6b7a0b","#c5d94a"],["#8a4b38","#dba58f"]],Ge={taken:["#b9\
bcbd","#50555f"],blocked:["#4b4f57","#b4b9c2"]},ae=[[.5],[.2],[.12,.12,.5,.5]],C={unsold:{fill:"--seat-taken",size:.22},taken:{fill:"--seat-taken",size:.5},held:{fill:"--soft",size:.62,isHollow:!0},blocked:{
fill:"--seat-blocked",ink:"--card",size:.7,corners:[.1],mark:"×"},plain:{fill:"--seat-taken",ink:"--ink",size:.72,isHollow:!0},mine:{fill:"--ink",ink:"--card",size:.96,mark:"★",standsOut:!0},chosen:{
fill:"--ink",ink:"--card",size:.96,mark:"✓",standsOut:!0}},lt=e=>({fill:`--seat-${e%re.length+1}`,ink:"--card",size:.84,corners:ae[e%ae.length]});function ht({fill:e,ink:t,mark:n="",size:s=.86,corners:o=[
.5],isHollow:i}){let a=document.createElement("i");return a.ariaHidden="true",a.style.cssText=`display: inline-block; flex: none; box-sizing: border-box; width: 16px; height: 16px; scale: ${s/.86};
    border-radius: ${o.map(r=>`${100*r}%`).join(" ")}; font: 700 11px/16px system-ui; text-align: center;
    ${i?"border: 3px solid":"background:"} var(${e}); color: var(${t??e}); forced-color-adjust: none`,a.textContent=n,a}var ft=matchMedia("(prefers-color-scheme: dark)");function ce(){let[{style:e},t]=[
document.documentElement,Number(ft.matches)];for(let[n,s]of re.entries())e.setProperty(`--seat-${n+1}`,s[t]);for(let[n,s]of Object.entries(Ge))e.setProperty(`--seat-${n}`,s[t])}ft.addEventListener("ch\
ange",ce);ce();var Ue=(e,t)=>e?.rows.some(({name:n,seats:s})=>t?.named.get(n)?.some(o=>o.seats.some(i=>s.includes(i))));function Rt(e,t,n){let s=new Map([e,...e.skus??[]].map(l=>[l.sku,l])),o=s.get(t);if(!o?.picture)
return[t];function i(l){let f=s.get(l.sale??"");return f&&f.picture===l.picture?i(f):l}let a=l=>l.picture===o.picture&&String(l.seating?.stops)===String(o.seating?.stops),c=[...s.values()].filter(l=>l.
seating?.sku===l.sku&&a(l)).filter(l=>i(l)===i(o)||l.sale===o.sale),u=({seating:l})=>n.get(l?.plan),h=l=>c.some(f=>f.sale!==l.sale&&Ue(u(l),u(f))),p=new Set(c.map(({seating:l})=>l?.plan)).size===c.length&&
!c.some(h);return c.filter(({sale:l})=>p||l===o.sale).map(({sku:l})=>l)}var dt=class{constructor(t,n){this.layout=t,this.covered=new Map,this.categoryAt=new Array(t.count).fill(void 0),this.ownAt=new Uint32Array(
t.count);for(let s of n){let{layout:o}=s,i=new Int32Array(o.count).map((a,r)=>o===t?r:t.numberOf(o.nameOf(r)));if(!i.some(a=>a<0||this.categoryAt[a])){this.covered.set(s,i);for(let[a,r]of i.entries())
[this.categoryAt[r],this.ownAt[r]]=[s,a]}}}};var q=new Map,F=new Map,Q=({stops:e=[]})=>e.join(`
`),ut=({sku:e,plan:t})=>`${t} ${e}`;function J(e){let{stops:t}=e;if(!t)return{};let n=({from:s="",to:o=""})=>t.includes(s)&&t.indexOf(s)<t.indexOf(o);return q.get(Q(e))??[...q.values()].find(n)??{from:t[0],
to:t.at(-1)}}function le(e,t){q.set(Q(e),t);for(let n of F.values())n.route===Q(e)&&Object.assign(n,{seats:[],lost:[]})}var I=e=>F.get(ut(e))?.seats,pt=e=>F.get(ut(e))?.lost??[];function _t(e){e.stops&&
q.set(Q(e),J(e))}function tt(e,t,n){if(!t)return void F.delete(ut(e));F.set(ut(e),{route:Q(e),seats:t,lost:n}),_t(e)}var he=()=>F.clear(),Ft=e=>({...J(e),seats:I(e)}),fe=()=>({journeys:[...q],chosen:[
...F]});function de(e){q=new Map(e?.journeys),F=new Map(e?.chosen)}var Ye=12e4,O=new Map,Bt,jt=new Set,Wt=new Set,ue=new Map,me=e=>`plans/${e}`,mt=({categories:e=[],seating:t})=>e.find(n=>n.seating.sku===t.sku);function Ht(e){let{sku:t,top_sale:n=t}=e.sale??{};return n&&
n!==t&&e.isChoosing&&mt(e)?.picture?`skus/${encodeURIComponent(n)}/availability`:""}function et({sale:e,seating:t,categories:n=[]}){let s=e?Rt(e,t.sku,O):[];return n.filter(o=>s.includes(o.seating.sku))}
function ge(e){let t=mt(e)?.picture;return[e.seating.plan,...t?[t,...et(e).map(({seating:n})=>n.plan)]:[]]}function we(e,t){async function n(i,a){if(!i||jt.has(i))return;jt.add(i);let{status:r,body:c}=await e.
read(i,{signal:AbortSignal.timeout(Ye)});r===200?a(c):jt.delete(i)&&Wt.add(i),e.changed()}let s=(t.categories??[]).filter(({seating:i,mine:a})=>a.length||I(i)?.length),o=[...ge(t),...s.flatMap(({seating:i,
picture:a})=>a?[i.plan,a]:[i.plan])];for(let i of o)n(me(i),a=>O.set(i,new rt(a)));n(Ht(t),i=>{Bt=i})}function pe(e,t,n){let s=JSON.stringify([t,n.map(([{sku:a,plan:r,stops:c},u])=>[a,r,c,u])]),o=()=>n.
flatMap(([a,r])=>{let[c,u]=[O.get(a.plan),lt(r)];return c?[{seating:a,layout:c,tone:u,faintTone:{...u,isFaint:!0}}]:[]}),i=ue.get(s)??new dt(e,o());return ue.set(s,i),i}function $t(e){let{seating:t,sale:n}=e,
[s,o=""]=[O.get(t.plan),mt(e)?.picture],i=ge(e).some(f=>!O.has(f)&&!Wt.has(me(f)));if(!s||i||Ht(e)&&!Bt&&!Wt.has(Ht(e)))return;let[a,r]=[O.get(o),Bt??n],c=r?Rt(r,t.sku,O):[],u=f=>[f,c.includes(f.sku)?
c.indexOf(f.sku):c.length],h=et(e).flatMap(f=>O.has(f.seating.plan)?[u(f.seating)]:[]),p=a&&pe(a,o,h);return p&&[...p.covered.keys()].some(f=>f.seating.sku===t.sku)?p:pe(s,t.plan,[[t,0]])}var nt=e=>e.
tickets===void 0?[mt(e)??{seating:e.seating,mine:e.mine}]:e.categories??[];function xe(e){let t=[...$t(e)?.covered.keys()??et(e)],n=nt(e).filter(({seating:o})=>I(o)?.length),s=[...t,...n].map(({seating:o})=>o.
sku);return(e.categories??[]).filter(({seating:{sku:o}})=>o!==e.seating.sku&&s.includes(o))}var qe=3,Je=3e4,Dt=new Map;function v(e){let{from:t,to:n=""}=J(e),s=t?`?from=${encodeURIComponent(t)}&to=${encodeURIComponent(n)}`:"",o=`${e.plan} ${e.sku}`;return Dt.get(o)?.query!==s&&Dt.set(o,{query:s,
refused:new Map,askedAt:-1/0}),Dt.get(o)}var X=({map:e,refused:t,isGone:n},s)=>!n&&e!==void 0&&ie(e.free,s)&&(t.get(s)??0)<=e.index,gt=({map:e,isGone:t})=>t?0:e?.available;async function Gt(e,t){let n=Object.
assign(v(t),{askedAt:performance.now()}),s=await e.read(`skus/${encodeURIComponent(t.sku)}/map${n.query}`),{plan:o,free:i,available:a,index:r}=s.body;return s.status===200&&o===t.plan&&r>(n.map?.index??
-1)&&(n.map={free:oe(i),available:a,index:r}),s}function Xe({map:e,available:t,askedAt:n,query:s,isGone:o,readFor:i=[]}){if(!e||o)return!e;let a=e.available===t||i[0]===t&&i[1]===t;return s||!a||performance.
now()-n>Je}async function be(e,t){let n=t.map(s=>({...s,...v(s.seating)})).filter(Xe).sort((s,o)=>s.askedAt-o.askedAt||0).filter(({askedAt:s},o)=>o<qe||s<0);for(let{seating:s,available:o,readFor:i=[]}of n)
v(s).readFor=[o,i[0]];await Promise.all(n.map(({seating:s})=>Gt(e,s))),n.length&&e.changed()}function ye(e){let t=e.lastIndexOf("-");return[e.slice(0,Math.max(t,0)),e.slice(t+1)]}var Ut=()=>[d.venue?.layout,d.layout].flatMap(e=>e??[]);function Ze({picture:e="",seating:t},n){return[e,t?.plan??
""].flatMap(o=>O.get(o)??[]).filter(o=>n.every(i=>o.numberOf(i)>=0))}var Yt=(e,t)=>t.find(({named:n})=>n.has(e));function Ke(e,t){for(let n of t){let s=n.numberOf(e);if(s>=0)return[n.rowOf(s).name,n.ownNameOf(
s)]}return ye(e)}var qt=()=>!!d.scene?.seating.stops,wt=(e,t=qt())=>ct(e)?x(t?"namedCoach":"namedSection",{zone:e}):e;function bt(e,t=qt(),n=Ut()){let s=Yt(e,n),[o]=s?.named.get(e)??[],[i,a]=o?[o.zone,
o.own]:ye(e),r=s?.rowTexts.get(e);return!r&&ct(a)?i?x("rowInZone",{zone:wt(i,t),row:a}):x("namedRow",{row:a}):s?.sections.has(i)?x("partOf",{whole:wt(i,t),part:r??a}):r??e}var xt=(e,t,n=Ut())=>Yt(e,n)?.
seatTexts.get(e)?.split("%s").join(t);function H(e,t=qt(),n=void 0){let s=n?Ze(n,e):Ut(),o=new Map;for(let i of e){let[a,r]=Ke(i,s),c=a&&(ct(r)||xt(a,r,s)||Yt(a,s)?.rowTexts.has(a)),[u,h]=c?[a,r]:["",
i];o.set(u,[...o.get(u)??[],h])}return Array.from(o,([i,a])=>{let[r,c]=[bt(i,t,s),a.flatMap(u=>xt(i,u,s)??[])];return c.length?x("partOf",{whole:r,part:c.join(", ")}):x(i?"seatsInRow":"seatNames",{row:r,
count:a.length,names:a.join(", ")})})}function st(e){return{count:e.length,names:H(e.map(t=>d.layout?.nameOf(t)??"")).join("; ")}}var Ve={from:"From",to:"To",whichSeats:"Which seats?",bestSeats:"Best available",bestSeatsHint:"side by side",ownSeats:"Choose myself",ownSeatsHint:"in the plan or the list",planOfFree:"Seating plan: \
{count} of {all} seats is free|Seating plan: {count} of {all} seats are free",planOfMine:"Seating plan with your seats",planLoading:"Loading the seating plan …",zoomIn:"Zoom in",zoomOut:"Zoom out",wholePlan:"\
Whole plan",seatFree:"Free",seatGone:"Taken",seatChosen:"Chosen",seatMine:"Yours",seatOther:"Other seats",seatList:"List of rows and seats",findRow:"Find a row",rowsFound:"{count} row has free seats.|\
{count} rows have free seats.",rowsCut:"The list has the best {shown} of {count} rows with free seats.",row:"Row",rowOption:"{name} ({count} free)",seat:"Seat",addSeat:"Add this seat",removeSeat:"Remo\
ve {name}",noneChosen:"No seat is chosen yet.",bestChosen:"You get the best free seat.|You get the best free seats, side by side.",bestOfEach:"You get the best free seats of each category.",chooseSeats:"\
Choose your seats",seatsChosen:"{count} seat is chosen: {names}.|{count} seats are chosen: {names}.",seatNotFree:"{name} is not free.",mostSeats:"You can choose at most {count} seat.|You can choose at\
 most {count} seats.",basketFull:"You cannot add another seat to this order.",strands:"That leaves a single seat free: {names}.|That leaves single seats free: {names}.",moveOver:"Please move over if y\
ou can.",seatsLost:"Just taken: {names}.",nextBest:"Next best: {names}.",takeInstead:"Take this seat instead|Take these {count} seats instead",category:"Show the seats of",categories:"Categories",notInPicture:"\
With a separate seating plan: {names}",countFree:"{count} free",noneFree:"None free",stage:"Stage",seatUnsold:"Not sold here",howToChoose:"Pick seats, or just say how many.",partOf:"{whole}, {part}",namedRow:"\
Row {row}",rowInZone:"{zone}, row {row}",namedSection:"Section {zone}",namedCoach:"Coach {zone}",seatsInRow:"{row}, seat {names}|{row}, seats {names}",seatNames:"Seat {names}|Seats {names}"},Qe={from:"\
Von",to:"Nach",whichSeats:"Welche Plätze?",bestSeats:"Beste verfügbare",bestSeatsHint:"nebeneinander",ownSeats:"Selbst wählen",ownSeatsHint:"in Plan oder Liste",planOfFree:"Sitzplan: {count} von {a\
ll} Plätzen ist frei|Sitzplan: {count} von {all} Plätzen sind frei",planOfMine:"Sitzplan mit Ihren Plätzen",planLoading:"Der Sitzplan wird geladen …",zoomIn:"Vergrößern",zoomOut:"Verkleinern",wholePlan:"\
Ganzer Plan",seatFree:"Frei",seatGone:"Vergeben",seatChosen:"Gewählt",seatMine:"Ihre Plätze",seatOther:"Andere Plätze",seatList:"Liste der Reihen und Plätze",findRow:"Reihe suchen",rowsFound:"{cou\
nt} Reihe hat freie Plätze.|{count} Reihen haben freie Plätze.",rowsCut:"Die Liste zeigt die besten {shown} von {count} Reihen mit freien Plätzen.",row:"Reihe",rowOption:"{name} ({count} frei)",seat:"\
Platz",addSeat:"Diesen Platz hinzufügen",removeSeat:"{name} entfernen",noneChosen:"Noch ist kein Platz gewählt.",bestChosen:"Sie erhalten den besten freien Platz.|Sie erhalten die besten freien Plät\
ze nebeneinander.",bestOfEach:"Sie erhalten die besten freien Plätze jeder Kategorie.",chooseSeats:"Bitte Plätze wählen",seatsChosen:"{count} Platz ist gewählt: {names}.|{count} Plätze sind gewählt\
: {names}.",seatNotFree:"{name} ist nicht frei.",mostSeats:"Sie können höchstens {count} Platz wählen.|Sie können höchstens {count} Plätze wählen.",basketFull:"Mehr Plätze passen nicht in diese\
 Bestellung.",strands:"So bleibt ein einzelner Platz frei: {names}.|So bleiben einzelne Plätze frei: {names}.",moveOver:"Bitte rücken Sie auf, wenn es geht.",seatsLost:"Gerade vergeben: {names}.",nextBest:"\
Nächstbeste Wahl: {names}.",takeInstead:"Stattdessen diesen Platz nehmen|Stattdessen diese {count} Plätze nehmen",category:"Plätze anzeigen für",categories:"Kategorien",notInPicture:"Mit eigenem S\
itzplan: {names}",countFree:"{count} frei",noneFree:"Nichts frei",stage:"Bühne",seatUnsold:"Hier nicht im Verkauf",howToChoose:"Wählen Sie Plätze oder nur die Anzahl.",partOf:"{whole}, {part}",namedRow:"\
Reihe {row}",rowInZone:"{zone}, Reihe {row}",namedSection:"Block {zone}",namedCoach:"Wagen {zone}",seatsInRow:"{row}, Platz {names}|{row}, Plätze {names}",seatNames:"Platz {names}|Plätze {names}"},tn={
from:"出发站",to:"到达站",whichSeats:"选座方式",bestSeats:"最佳可选座位",bestSeatsHint:"连座",ownSeats:"自行选座",ownSeatsHint:"在座位图或列表中选择",planOfFree:"座位图：共 \
{all} 个座位，{count} 个可选",planOfMine:"标有您座位的座位图",planLoading:"正在加载座位图……",zoomIn:"放大",zoomOut:"缩小",wholePlan:"全图",seatFree:"可选",seatGone:"\
已订",seatChosen:"已选",seatMine:"您的座位",seatOther:"其他座位",seatList:"排与座位列表",findRow:"查找排",rowsFound:"{count} 排有空座。",rowsCut:"共 {count} 排有空座，列表显示最佳的 {show\
n} 排。",row:"排",rowOption:"{name}（{count} 个可选）",seat:"座位",addSeat:"添加此座位",removeSeat:"移除 {name}",noneChosen:"尚未选座。",bestChosen:"将为您分配最佳空座。",
bestOfEach:"将为您分配各票档的最佳空座。",chooseSeats:"请选择座位",seatsChosen:"已选 {count} 个座位：{names}。",seatNotFree:"{name} 不可选。",mostSeats:"最多可选 {count} 个座位。",
basketFull:"此订单无法再添加座位。",strands:"这样会使 {names} 成为单独的空座。",moveOver:"请尽量靠拢选座。",seatsLost:"{names} 刚刚被订走。",nextBest:"为您推荐 {names}\
。",takeInstead:"改订 {names}|改订这 {count} 个座位",category:"查看以下区域的座位",categories:"票档",notInPicture:"其他票档（另有座位图）：{names}",countFree:"{count} 个\
可选",noneFree:"暂无空座",stage:"舞台",seatUnsold:"此处不售",howToChoose:"在座位图中选座，或只选数量。",partOf:"{whole} {part}",namedRow:"{row}排",rowInZone:"{zone} {row}排",
namedSection:"{zone}区",namedCoach:"{zone}号车厢",seatsInRow:"{row} {names}座",seatNames:"座位：{names}"},ke={en:Ve,de:Qe,zh:tn};var d={host:{},scene:void 0,layout:void 0,venue:void 0,spotlight:"",known:{query:"",refused:new Map,askedAt:0},journey:{},left:void 0,isOwn:!1,picked:[],lostAt:-1/0,objection:""},x=(e,t)=>d.host.phrase(
ke,e,t),Z=e=>X(d.known,e),Jt=()=>[...d.venue?.covered.keys()??[]].find(({seating:e})=>e.sku===d.scene?.seating.sku);function ot(e){d.host.showCategory?.(e),d.host.changed()}function $(){let{venue:e,scene:t}=d;
return[...e?.covered??[]].flatMap(([n,s])=>((t?.tickets!==void 0||n===Jt()?I(n.seating):[])??[]).map(i=>{let a=n.layout.numberOf(i);return{sku:n.seating.sku,name:i,own:a,seat:s[a]}}))}function yt(e,t=d.
isOwn){let{scene:n,layout:s}=d;n&&tt(n.seating,t?e.sort((o,i)=>o-i).map(o=>s?.nameOf(o)??""):void 0),D()}function D(){let{scene:e,layout:t}=d,n=e&&I(e.seating),s=(t&&n?.map(o=>t.numberOf(o)))??[];Object.
assign(d,{isOwn:n!==void 0,picked:s,objection:""})}function Xt(e){let{picked:t,scene:n}=d,s=n?.most??1;t.includes(e)?yt(t.filter(o=>o!==e)):Z(e)?s!==1&&t.length>=s?d.objection=s?x("mostSeats",{count:s}):
x("basketFull"):yt(s>1?[...t,e]:[e],!0):d.objection=x("seatNotFree",{name:st([e]).names})}function kt(e,t){let{lostAt:n}=d;ot(e),d.scene?.seating.sku===e&&d.lostAt===n&&Xt(t)}function Se(e){Object.assign(
d,{journey:J(e),known:v(e),left:void 0}),D()}function ve(e){d.scene&&(le(d.scene.seating,e),Se(d.scene.seating))}function Oe(e){let{scene:t,layout:n}=d;if(!e)return!1;d.scene=e,d.layout=O.get(e.seating.
plan),d.venue=$t(e),e.tickets&&_t(e.seating);for(let{seating:s,isGone:o}of e.categories??[])v(s).isGone=o;return e.seating.sku!==t?.seating.sku||e.seating.plan!==t.seating.plan?(Se(e.seating),!0):(d.layout!==
n&&D(),e.sku!==t.sku&&(d.left=void 0),e.sku!==t.sku||e.isChoosing!==t.isChoosing)}function Me(){let{scene:e}=d;if(!e?.isChoosing)return!1;let t=({sku:s})=>s===e.seating.sku;return nt(e).filter(({seating:s,
mine:o})=>en(s,o,t(s)?e.most:1/0)).some(({seating:s})=>t(s))}function en(e,t,n){let[s,o,i]=[O.get(e.plan),v(e),I(e)];if(!s||!o.map||!i)return!1;let a=h=>X(o,h),r=i.filter(h=>a(s.numberOf(h))||!t.includes(
h)).slice(0,n),c=r.filter(h=>!a(s.numberOf(h)));if(r.length===i.length&&!c.length)return!1;let u=r.map(h=>s.numberOf(h));return tt(e,(c.length?ne(s,a,u):u).map(h=>s.nameOf(h)),c),D(),c.length&&(d.lostAt=
performance.now()),c.length>0}async function St(){let{scene:e,known:t,host:n}=d;if(!e||(we(n,e),!e.isChoosing))return!0;let s=t.query?n.read(`skus/${encodeURIComponent(e.sku)}/availability${t.query}`):
void 0,o=Gt(n,e.seating);be(n,xe(e));let[i,a]=await Promise.all([o,s]);return a?.status===200&&t===d.known&&e.sku===d.scene?.sku&&(d.left=a.body),n.changed(),(a??i).status===200}function m(e,t={},...n){let s=document.createElement(e);return Object.assign(s,t),s.append(...n),s}var L=(e,t)=>m("div",{className:"field"},m("label",{htmlFor:t.id},x(e)),t);function j(e,t,n=e.value){
for(let[o,i]of Y(e,t.length,()=>new Option).entries())i.getAttribute("value")!==t[o][0]&&i.setAttribute("value",t[o][0]),M(i,t[o][1]);let s=t.findIndex(([o])=>o===n);e.selectedIndex!==Math.max(s,0)&&(e.
selectedIndex=Math.max(s,0))}var vt=m("select",{id:"from"}),Ot=m("select",{id:"to"});function Ae(e){return m("div",{id:"journey",className:"pair",onchange:()=>{let n=d.scene?.seating.stops??[],s=n.indexOf(vt.value)<n.indexOf(Ot.value);
ve({from:vt.value,to:s?Ot.value:n.at(-1)}),e()}},L("from",vt),L("to",Ot))}function Ie(e){let{from:t="",to:n}=d.journey,s=e.map(o=>[o,o]);A("journey",e.length),e.length&&(j(vt,s.slice(0,-1),t),j(Ot,s.slice(
e.indexOf(t)+1),n))}var Zt=m("div"),ze=m("p",{id:"seats-outside"});function Ce(e){return Zt.onclick=({target:t})=>{let n=t.closest("button")?.value;n&&(d.spotlight=d.spotlight===n?"":n,ot(n),e())},m("fieldset",{id:"seat-\
legend"},m("legend",{},x("categories")),Zt,ze)}function G(){let{scene:e,venue:t,layout:n}=d,s=e?.isChoosing&&t&&t.layout!==n?[...t.covered.keys()]:[],o=i=>e?.categories?.filter(({seating:a})=>a.sku===
i)??[];return s.flatMap(({seating:i,tone:a})=>o(i.sku).map(r=>({...r,tone:a})))}function Te(e){let t=e?G():[];A("seat-legend",t.length);let s=(t.length&&d.scene?et(d.scene):[]).filter(({seating:i})=>!t.
some(a=>a.seating.sku===i.sku)).map(({ownName:i})=>i);M(ze,s.length?x("notInPicture",{names:s.join(", ")}):"");let o=()=>m("button",{type:"button"},m("i"),m("b")," ",m("small")," ",m("span"));for(let[
i,a]of Y(Zt,t.length,o).entries()){let{seating:r,ownName:c,price:u,available:h,tone:p}=t[i],[l,f,g,k]=Array.from(a.children);l.getAttribute("data-fill")!==p.fill&&l.replaceWith(ht(p)),a.children[0].setAttribute(
"data-fill",p.fill);let w=r.stops?gt(v(r)):h;M(f,c),M(g,w===void 0?"":x(w?"countFree":"noneFree",{count:w})),M(k,u),Object.assign(a,{value:r.sku,ariaPressed:String(r.sku===d.scene?.seating.sku)})}}var Kt=100,nn=200,Mt=m("input",{id:"find-row",type:"search",autocomplete:"off"}),Vt=m("p",{id:"rows-found"}),U=m("select",{id:"row"}),T=m("select",{id:"seat"}),it={entries:[]};function Pe(e,t){let n=()=>T.
value&&t(Number(T.value));Mt.setAttribute("aria-describedby",Vt.id),Mt.oninput=()=>{U.value="",At()},U.onchange=()=>{At(),n()},T.onchange=n;let s=()=>{if(!T.value)return;let a=Number(T.value);t(a),d.picked.
includes(a)||Xt(a),d.picked.includes(a)&&T.selectedIndex+1<T.length&&T.selectedIndex++,e()},o=m("div",{className:"pair"},L("row",U),L("seat",T)),i=[L("findRow",Mt),Vt,o,m("button",{type:"button",onclick:s},
x("addSeat"))];return m("fieldset",{id:"seat-list"},m("legend",{},x("seatList")),...i)}function sn(e){return Array.from(e.named).flatMap(([t,n])=>{let s=n.map(({first:i,seats:a})=>a.map((r,c)=>i+c));return s.
flat().length<=nn?[{name:t,label:bt(t),seats:s.flat()}]:n.map(({seats:i})=>`, ${i[0]}–${i.at(-1)}`).map((i,a)=>({name:t+i,label:bt(t)+i,seats:s[a]}))})}function At(){let{layout:e,venue:t,picked:n}=d;
if(!e)return;(it.layout!==e||it.picture!==t?.layout)&&(it={layout:e,picture:t?.layout,entries:sn(e)});let s=Mt.value.trim().toLowerCase(),o=(h="",p="")=>(s.length>1?`${h}
${p}`:h).toLowerCase().includes(s),i=it.entries.map(({name:h,label:p,seats:l},f)=>({name:h,label:p,at:f,count:o(h,p)?l.filter(Z).length:0})).filter(({count:h})=>h).sort((h,p)=>+(p.name.toLowerCase()===
s)-+(h.name.toLowerCase()===s));if(M(Vt,x(i.length>Kt?"rowsCut":"rowsFound",{count:i.length,shown:Kt})),document.activeElement===T)return;let a=i.slice(0,Kt).map(({label:h,at:p,count:l})=>[String(p),x(
"rowOption",{name:h,count:l})]);document.activeElement!==U&&j(U,a);let c=(U.value?it.entries[Number(U.value)].seats:[]).filter(h=>Z(h)&&!n.includes(h)),u=h=>xt(e.rowOf(h).name,e.ownNameOf(h))??e.ownNameOf(
h);j(T,c.map(h=>[String(h),u(h)]))}var N={shaped:5,marked:11,rows:12,named:20},R=26,on=9,an=5e3,It=6,zt=class{constructor(t,n,s,o){this.pen=t,this.layout=n,this.camera=s,this.wording=o,this.style=getComputedStyle(t.canvas),this.width=t.
canvas.clientWidth,this.height=t.canvas.clientHeight}draw(t,n){let{pen:s,layout:o}=this,{scale:i,x:a,y:r}=this.camera;Object.assign(s,{textAlign:"center",textBaseline:"middle",lineJoin:"round"});let c=new Map,
[u,h]=[this.width/2/i+It,this.height/2/i+1];for(let f=0;f<t.length;f++)Math.abs(o.x[f]-a)<u&&Math.abs(o.y[f]-r)<h&&!c.get(t[f])?.push(f)&&c.set(t[f],[f]);this.wording.hasCoaches&&this.#a(),this.#r();let p=i>=
N.shaped&&[...c.values()].reduce((f,g)=>f+g.length,0)<=an;for(let[f,g]of c)f.standsOut||this.#o(f,g,p);let l=new Set(i<N.rows?[]:[...c.values()].flat().map(f=>o.rowOf(f)));for(let f of l)this.#s(f);this.#l();
for(let[f,g]of c)f.standsOut&&this.#o(f,g,!0);n&&i>=N.named&&this.#d(l)}#e(t,n){let{camera:s}=this;return[(t-s.x)*s.scale+this.width/2,(n-s.y)*s.scale+this.height/2]}#n(t){return this.#e(this.layout.x[t],
this.layout.y[t])}#t(t,n,s=t){this.pen.fillStyle=this.style.getPropertyValue(t),this.pen.strokeStyle=this.style.getPropertyValue(s),n&&(this.pen.font=`600 ${n}px ${this.style.fontFamily}`)}#i({left:t,
top:n,right:s,bottom:o},i){let{pen:a,camera:r}=this,[c,u]=this.#e(t,n);a.lineWidth=1,a.beginPath(),a.roundRect(c,u,(s-t)*r.scale,(o-n)*r.scale,i*r.scale),a.fill(),a.stroke()}#a(){this.#t("--card",0,"-\
-seat-taken");for(let{zone:t}of this.layout.signs)t&&this.#i({left:t.left-.25,top:t.top-.3,right:t.right+.25,bottom:t.bottom+.3},.6)}#r(){let{layout:t,camera:n}=this;if(!t.stage)return;let{text:s=this.
wording.stage,box:o}=t.stage,[i,a]=[(o.right-o.left)*n.scale,(o.bottom-o.top)*n.scale];this.#t("--line"),this.#i(o,Math.min(i,a)/4/n.scale),this.#t("--ink",Math.max(Math.min(i/2.3,a/2.3,22),11));let r=this.#e(
(o.left+o.right)/2,(o.top+o.bottom)/2);this.#c(s,r,a>i?-Math.PI/2:0,Math.max(i,a)*.9)}#c(t,[n,s],o,i){let{pen:a}=this;a.save(),a.translate(n,s),a.rotate(o),a.fillText(t,0,0,i),a.restore()}#o({fill:t,ink:n,
mark:s,size:o=.86,corners:i=[.5],isHollow:a,isFaint:r,standsOut:c},u,h){let{pen:p,layout:l}=this,{scale:f}=this.camera,g=Math.max(f<3?f*o*1.4:f*o,c?on:0),k=i.map(w=>w*g);this.#t(t),Object.assign(p,{globalAlpha:r?
.22:1,lineWidth:g/5});for(let w of u){let[b,y]=this.#n(w);if(!h){p.fillRect(b-g/2,y-g/2,g,g);continue}p.save(),p.translate(b,y),i[0]<.5&&p.rotate(l.slantAt(w)),p.beginPath(),p.roundRect(-g/2,-g/2,g,g,
k),a?p.stroke():p.fill(),p.restore()}if(p.globalAlpha=1,!(!n||f<(s?N.marked:N.named))){this.#t(r?"--soft":n,s?g*.62:Math.max(f*.36,9));for(let w of u){let[b,y]=this.#n(w);p.fillText(s??l.ownNameOf(w),
b,y+f*.02,g*.86)}}}#s(t){let{pen:n,layout:s,wording:o}=this,{scale:i}=this.camera,{x:a,y:r}=s,c=s.labelOf(t);this.#t("--soft",Math.max(Math.min(i*.4,13),10));let u=Math.min(n.measureText(c).width/i,It-
2),h=t.first+t.seats.length-1;for(let[p,l]of h===t.first?[[h,h]]:[[t.first,t.first+1],[h,h-1]]){let f=p===l?Math.PI:Math.atan2(r[p]-r[l],a[p]-a[l]),g=E=>[a[p]+E*Math.cos(f),r[p]+E*Math.sin(f)],k=Math.
cos(f)>0,[w,b]=[.5,-1];for(;b<0&&w<It;){w+=.25;let[E,B]=g(w);b=s.seatAt(E,B,.7)}if(b>=0&&(s.rowOf(b).name===t.name||w<(k?2*u+1.5:u+.5))||k&&o.hasCoaches)continue;let[S,P]=g((o.hasCoaches?1.05:.7)+u/2);
this.#c(c,this.#e(S,P),c.length>3?Math.atan(Math.tan(f)):0,u*i)}}#l(){let{pen:t,layout:n}=this,{scale:s}=this.camera,o=Math.max(Math.min(s*.8,15),11);this.#t("--ink",o,"--bg"),t.lineWidth=4;let i=[];for(let{
text:a,at:r,zone:c}of n.signs){let u=c&&(s>=N.shaped||this.wording.hasCoaches)?this.wording.zone(a):a,h=Math.min(t.measureText(u).width,this.width/2),p=s>=N.shaped&&this.#h(r,h/s,o/s),l=p||!c&&s<N.shaped?
r:c&&s<N.rows&&rn(c);if(!l)continue;let[f,g]=this.#e(l[0],l[1]),k=f<-h||f>this.width+h||g<-o||g>this.height+o,w=b=>Math.abs(b[0]-f)<b[2]+h/2&&Math.abs(b[1]-g)<o;k||i.some(w)||(i.push([f,g,h/2+4]),p||t.
strokeText(u,f,g,h),t.fillText(u,f,g,h))}}#h([t,n],s,o){let i=.3+o/2.5;for(let a=-s/2;a<=s/2;a+=.5)if(this.layout.seatAt(t+a,n,i)>=0)return!1;return!0}#d(t){let{pen:n,layout:s,camera:o}=this,i=s.rowOf(
s.seatAt(o.x,o.y,It))?.zone,a=[...t].flatMap(r=>{let c=r.seats.map((l,f)=>this.#n(r.first+f)),[u]=c.filter(([l])=>Math.abs(l-R/2)<o.scale).sort((l,f)=>f[0]-l[0]),[h,p]=[c[0],c[c.length-1]];return u&&Math.
abs(h[0]-p[0])>=Math.abs(h[1]-p[1])?[{own:r.own,y:u[1]}]:[]});this.#t("--card"),a.length&&n.fillRect(0,0,R,this.height),this.#t("--soft",12);for(let[r,{own:c,y:u}]of a.entries())a.findIndex(p=>Math.abs(
p.y-u)<12)===r&&c.length<=4&&n.fillText(c,R/2,u,R-4);i&&(this.#t("--card"),n.fillRect(0,0,this.width,R),this.#t("--ink",13),n.fillText(this.wording.zone(i),this.width/2,R/2,this.width-2*R))}},rn=({left:e,
top:t,right:n,bottom:s})=>[(e+n)/2,(t+s)/2];var K={mouse:12,finger:32,near:44,most:72},cn=8,Ee=12,Ct=class{#e=0;#n={x:0,y:0};#t=new Map;#i=0;#a=0;#r=new AbortController;#c=new ResizeObserver(()=>this.#f());constructor(t,n,s,o,i){this.canvas=t,this.
layout=n,this.wording=s,this.toneAt=[];let{signal:a}=this.#r;t.addEventListener("pointerdown",r=>this.#d(r),{signal:a}),t.addEventListener("pointermove",r=>this.#p(r),{signal:a}),t.addEventListener("m\
ousemove",r=>this.#g(r,o),{signal:a}),t.addEventListener("pointerup",r=>this.#m(r,i),{signal:a}),t.addEventListener("pointercancel",r=>this.#t.delete(r.pointerId),{signal:a}),t.addEventListener("wheel",
r=>this.#w(r),{signal:a,passive:!1})}paint(t){this.toneAt.length||(ft.addEventListener("change",()=>this.#f(),{signal:this.#r.signal}),this.#c.observe(this.canvas));for(let n=0;n<this.layout.count;n++)
this.toneAt[n]=t(n);this.#f()}zoom(t,n={x:0,y:0}){let{scale:s,x:o,y:i}=this.#s(),a=Math.max(Math.min(s*t,K.most),this.#o());this.#l(a,o+n.x/s-n.x/a,i+n.y/s-n.y/a)}showAll(){this.#l(0,0,0)}showSeat(t){
let{scale:n}=this.#s();this.#l(n<K.finger?K.near:n,this.layout.x[t],this.layout.y[t])}end(){this.#r.abort(),this.#c.disconnect(),cancelAnimationFrame(this.#a)}#o(){let t=(a,r)=>Math.max(a-2*Ee,1)/r,{left:n,
top:s,right:o,bottom:i}=this.layout.box;return Math.min(t(this.canvas.clientWidth,o-n),t(this.canvas.clientHeight,i-s),K.near)}#s(){let t=Math.max(this.#e,this.#o()),n=(u,h,[p,l])=>{let f=Math.min((h/
2-Ee-(this.#e&&R))/t,(l-p)/2);return Math.max(p+f,Math.min(u,l-f))},{left:s,top:o,right:i,bottom:a}=this.layout.box,{x:r,y:c}=this.#n;return{scale:t,x:n(r,this.canvas.clientWidth,[s,i]),y:n(c,this.canvas.
clientHeight,[o,a])}}#l(t,n,s){this.#e=t>this.#o()?t:0,this.#n={x:n,y:s},this.#f()}#h({clientX:t,clientY:n}){let{left:s,top:o,width:i,height:a}=this.canvas.getBoundingClientRect();return{x:t-s-i/2,y:n-
o-a/2}}#d(t){t.button||(this.#i=this.#t.size?1/0:0,this.#t.set(t.pointerId,this.#h(t)),this.canvas.setPointerCapture(t.pointerId))}#p(t){let[n,s]=[this.#t.get(t.pointerId),this.#h(t)];if(!n)return;this.#t.
set(t.pointerId,s),this.#i+=Math.hypot(s.x-n.x,s.y-n.y);let o=Array.from(this.#t.values()).find(h=>h!==s),{scale:i,x:a,y:r}=this.#s();if(!o)return this.#l(i,a-(s.x-n.x)/i,r-(s.y-n.y)/i);let[c,u]=[n,s].
map(h=>Math.max(Math.hypot(h.x-o.x,h.y-o.y),1));this.zoom(u/c,o)}#m(t,n){if(!this.#t.delete(t.pointerId)||this.#i>cn)return;let[s,o]=this.#u(t),i=this.layout.seatAt(s,o,.75);this.#s().scale<(t.pointerType===
"mouse"?K.mouse:K.finger)?this.showSeat(this.#x(s,o)):i>=0&&n?.(i)}#g(t,n){let[s,o]=this.#u(t),i=this.layout.seatAt(s,o,.75);this.canvas.title=i<0?"":n(i)}#u(t){let[n,{scale:s,x:o,y:i}]=[this.#h(t),this.#s()];
return[o+n.x/s,i+n.y/s]}#w(t){!this.#e&&!t.ctrlKey||(t.preventDefault(),this.zoom(2**Math.max(-.5,Math.min(-t.deltaY/(t.deltaMode?6:100),.5)),this.#h(t)))}#x(t,n){let[s,o]=[0,1/0];for(let i=0;i<this.layout.
count;i++){let a=(this.layout.x[i]-t)**2+(this.layout.y[i]-n)**2;a<o&&([s,o]=[i,a])}return s}#f(){this.#a||=requestAnimationFrame(()=>{this.#a=0,this.#b()})}#b(){let{canvas:t}=this,{clientWidth:n,clientHeight:s}=t,
o=t.getContext("2d");!o||!n||!s||(t.style.touchAction=this.#e?"none":"pan-y",t.width=Math.round(n*devicePixelRatio),t.height=Math.round(s*devicePixelRatio),o.scale(devicePixelRatio,devicePixelRatio),new zt(
o,this.layout,this.#s(),this.wording).draw(this.toneAt,this.#e>0))}};var Le=2,Ne={seatFree:lt(0),seatGone:C.taken,seatUnsold:C.unsold,seatChosen:C.chosen,seatMine:C.mine,seatOther:C.plain},Tt=m("canvas",{role:"img"}),_;function Qt(e){let t=Jt(),n=t&&d.venue?.covered.get(
t)?.[e];n!==void 0&&_?.showSeat(n)}var Pt=()=>_?.showAll();function Re(){let t=Object.keys(Ne).map(a=>m("li",{id:a},ht(Ne[a]),x(a))),n=(a,r,c)=>m("button",{type:"button",ariaLabel:r,onclick:c},a),s=()=>{
d.spotlight="",d.host.changed(),Pt()},o=[n("+",x("zoomIn"),()=>_?.zoom(Le)),n("−",x("zoomOut"),()=>_?.zoom(1/Le)),n(x("wholePlan"),x("wholePlan"),s)],i=m("div",{id:"plan-bar"},m("ul",{},...t),m("div",
{},...o));return m("div",{id:"plan"},m("div",{},m("p",{id:"plan-loading"},x("planLoading")),Tt,i))}var _e=e=>H([d.venue?.layout.nameOf(e)??""])[0];function ln(e){let{ownName:t,price:n}=G().find(({seating:s})=>s.
sku===d.venue?.categoryAt[e]?.seating.sku)??{};return[_e(e),t,n].filter(Boolean).join(" · ")}function hn(e){let{scene:t,venue:n,host:s}=d;if(!t?.isChoosing||!n)return;let[o,i]=[n.categoryAt[e],n.ownAt[e]];
o&&!v(o.seating).map||(o&&(X(v(o.seating),i)||$().some(a=>a.seat===e))?(d.spotlight="",kt(o.seating.sku,i)):d.objection=x("seatNotFree",{name:_e(e)}),s.changed())}function Fe(e){let{venue:t,scene:n,spotlight:s}=d,
o=new Map(Array.from(t?.covered.keys()??[],w=>[w,v(w.seating)])),i=n?.categories?.filter(({seating:w})=>[...o.keys()].some(b=>b.seating.sku===w.sku)),a=new Set((i?.flatMap(w=>w.mine)??n?.mine)?.map(w=>t?.
layout.numberOf(w))),r={seatFree:!G().length,seatGone:!0,seatUnsold:t?.categoryAt.includes(void 0),seatChosen:!0};for(let[w,b]of Object.entries(r))A(w,e&&t&&b);if(A("seatMine",a.size),A("seatOther",!e&&
t),A("plan-loading",!t),Tt.style.visibility=t?"":"hidden",!t)return;let{layout:c,categoryAt:u,ownAt:h}=t,p=!!n?.seating.stops;(_?.layout!==c||_.wording.hasCoaches!==p)&&(_?.end(),_=new Ct(Tt,c,{stage:x(
"stage"),zone:wt,hasCoaches:p},ln,hn));let l=[...o.values()].reduce((w,b)=>w+(gt(b)??0),0),f=[...o.keys()].reduce((w,b)=>w+b.layout.count,0);Tt.ariaLabel=e?x("planOfFree",{count:l,all:f}):x("planOfMin\
e");let g=new Set(e?$().map(({seat:w})=>w):[]),k=s===n?.seating.sku;_.paint(w=>{let b=u[w],y=e&&b?o.get(b):void 0;return g.has(w)?C.chosen:b&&y&&X(y,h[w])?k&&b.seating.sku!==s?b.faintTone:b.tone:a.has(
w)?C.mine:y?.map?C.taken:e&&!b?C.unsold:C.plain})}var je=`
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
}`;var fn=1e3,We=m("input",{type:"radio",name:"way"}),Lt=m("input",{type:"radio",name:"way"}),Et=m("select",{id:"category"}),V=!1,Be=[];function Bs(e){d.host=e,de(e.draft),document.head.append(m("style",
{},je));let t=()=>{e.changed(),St()},n=m("div",{id:"seat-status",role:"status"},m("p",{id:"seats-said"}),m("p",{id:"seat-advice"})),s=m("div",{id:"chosen"},m("p",{id:"none-picked"}),m("div",{id:"picke\
d"})),o=[Ce(Pt),...e.goods??[],un(),Pe(e.changed,Qt),n];return e.root.append(dn(),Ae(t),e.quantity,s,Re(),...o),{draw:pn,refresh:async()=>!V||St(),wish:()=>d.scene?Ft(d.scene.seating):{},button:bn,answered:yn,
journeyLeft:()=>d.left,wishFor:Ft,keepSeats:xn,labels:H,draft:fe,folded:mn}}function dn(){return Et.onchange=()=>ot(Et.value),m("div",{id:"categories"},L("category",Et))}function un(){let e=[m("label",
{className:"option"},We,m("b",{},x("bestSeats")),m("small",{},x("bestSeatsHint"))),m("label",{className:"option"},Lt,m("b",{},x("ownSeats")),m("small",{},x("ownSeatsHint")))];return m("fieldset",{id:"\
ways",onchange:()=>{yt([],Lt.checked),d.host.changed()}},m("legend",{},x("whichSeats")),m("div",{className:"pair"},...e))}function pn(e){e&&!e.isChoosing&&d.scene?.isChoosing&&Pt(),(Oe(e)||e&&!V)&&St(),
V=e!==void 0,e&&Me()&&d.picked.length&&Qt(d.picked[0]);let{layout:t,venue:n,known:s,picked:o,isOwn:i,objection:a,spotlight:r}=d,c=e?.isChoosing??!1;document.querySelector("main")?.classList.toggle("se\
ated",V),Ie(c&&e?.seating.stops||[]);let u=c&&(i||e?.most===1||e?.tickets!==void 0),{categories:h=[]}=e??{},p=h.map(({seating:y,name:S})=>[y.sku,S]);j(Et,p,e?.seating.sku);let l=(!c||e?.tickets!==void 0)&&
h.length>(n?.covered.size??1),f={plan:V,categories:l,ways:c,chosen:u,"seat-status":c};A("seat-list",c&&i&&t);for(let[y,S]of Object.entries(f))A(y,S);(i?Lt:We).checked=!0,Te(c);let g=Array.from(n?.covered.
keys()??[],({seating:y})=>v(y).map),k=h.map(({seating:y,mine:S,isGone:P})=>[S,P,pt(y),v(y).refused.size]),w=JSON.stringify([e?.mine,k,$(),s.refused.size,e?.tickets,e?.hasOtherBest]),b=[V,c,t,n,s.map,o,
i,a,r,w,...g];!e||b.every((y,S)=>y===Be[S])||(Be=b,Fe(c),gn(),c&&i&&At())}var mn=()=>G().flatMap(({seating:{sku:e}})=>e===d.scene?.seating.sku?[]:[e]);function te(e){let t=(d.scene?nt(d.scene):[]).filter(
({seating:s})=>pt(s).length),n=t.flatMap(s=>H(e(s.seating)??[],!!s.seating.stops,s));return{count:t.flatMap(({seating:s})=>e(s)??[]).length,names:n.join("; ")}}function gn(){let{layout:e,picked:t,objection:n,
host:s,scene:o}=d,[i,a]=[$(),G()],r=Array.from(z("picked").children,b=>b.textContent),c=Y(z("picked"),i.length,()=>m("button",{type:"button",onclick:wn}));for(let[b,y]of c.entries()){let[S]=H([i[b].name]);
M(y,S),y.ariaLabel=x("removeSeat",{name:S});let{ownName:P,price:E,hasPrices:B}=a.find(({seating:He})=>He.sku===i[b].sku)??{};y.setAttribute("data-category",[P,!B&&E].filter(Boolean).join(" · "))}let u=c.
find(b=>!r.includes(b.textContent));u&&z("picked").scrollBy(u.getBoundingClientRect().right-z("picked").getBoundingClientRect().right+4,0);let h=o?.tickets??1,p=o?.hasOtherBest?"bestOfEach":"bestChose\
n";M(z("none-picked"),i.length?"":x(d.isOwn?"noneChosen":h?p:"howToChoose",{count:h}));let[l,f]=[te(pt),te(I)],g=e&&!l.count?Nt(e,Z,t):[],k=l.count?[x("seatsLost",l),f.count&&x("nextBest",f)]:[],w=g.length?
[x("strands",st(g)),x("moveOver")]:[];M(z("seats-said"),t.length?x("seatsChosen",st(t)):""),M(z("seat-advice"),s.sentences(n,...k,...w))}function wn({currentTarget:e}){let t=Array.from(z("picked").querySelectorAll(
"button")),n=t.indexOf(e);n===t.length-1&&(t[n-1]??Lt).focus({preventScroll:!0});let{sku:s,own:o}=$()[n];kt(s,o),d.host.changed()}function xn(e,t){let n=I(e);!n||n.length<=t||(tt(e,n.slice(0,t)),D())}
function bn(){let{isOwn:e,picked:t,lostAt:n,scene:s}=d;if(e&&!t.length&&s?.tickets===void 0)return{text:x("chooseSeats"),isAsleep:!0};let o=te(I);return o.count?{text:x("takeInstead",o),isAsleep:performance.
now()-n<fn}:void 0}function yn({seats:e=[]},{status:t,kind:n,body:s},o=d.scene?.seating){if(t===201)he(),D();else if(n==="seat-taken"&&o){let i=e[Number(s.pointer?.split("/").pop())]??"";v(o).refused.
set(O.get(o.plan)?.numberOf(i)??-1,s.index)}}export{Bs as startSeats};
