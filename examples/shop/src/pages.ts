// The shop's pages. `html` escapes every value, so names and titles stay text.

import type { Availability, Order } from "holdfast-sdk";
import { euros, priceOf, USUAL_PRICE } from "./prices.js";
import type { User } from "./stand-ins/accounts.js";
import { type Call, hidden, html, page } from "./web.js";

const NOTES = new Map([
  ["sold-out", "Somebody was faster: that size is gone."],
  ["buyer-limit", "It is one pair a person, and you have one."],
  ["hold-expired", "That pair is no longer held for you."],
  ["order-replaced", "You had already changed the size of that order, so we did nothing."],
  ["order-state", "That order was paid or ended meanwhile, so we did nothing."],
  ["no-size", "Choose one of the sizes."],
  ["no-name", "Enter a name of up to 40 characters."],
  ["second_payment", "You paid twice. We kept one payment and refunded the other."],
  ["exchange", "Your new size costs less. We refunded the difference."],
  ["late_payment", "A payment came after its order had ended or changed size, so it bought nothing. We refunded it."],
]);

type View = { sale: Availability; user?: User; order?: Order; refunds: string[]; note: string };

export function front({ sale, user, order, refunds, note }: View): Response {
  const refunded = refunds.map((reason) => NOTES.get(reason) ?? "We refunded your payment.");
  const notes = [...new Set([note && (NOTES.get(note) ?? "That did not work."), ...refunded])].filter(Boolean);
  const account = user && html`<form method="post" action="/sign-out">
    <bdi>${user.name}</bdi> <button class="plain">Sign out</button></form>`;
  return page(sale.title ?? sale.sku, html`<header><b>Example shop</b>${account}</header>
    <main class="product"><img src="/shoe.svg" alt="An orange sneaker with a white sole" width="640" height="480"><div>
      <h1>${sale.title ?? sale.sku}</h1><p class="price">${euros(USUAL_PRICE)} <span>One pair a person</span></p>
      ${notes.map((text) => html`<p class="note" role="status">${text}</p>`)}
      ${order ? [ordered(order, sale), !order.pending_exchange && otherSizes(order, sale)] : user ? sizes(sale) : SIGN_IN}</div></main>`);
}

const SIGN_IN = html`<form method="post" action="/sign-in"><h2>Sign in to buy</h2>
  <label>Your name <input name="name" required maxlength="40" autocomplete="nickname"></label><button>Sign in</button>
  <p class="small">This example asks for no password. The same name is the same buyer.</p></form>`;

function sizes(sale: Availability) {
  if (sale.state !== "open") return html`<h2>${sale.state === "not_open" ? "The drop has not started" : "The drop is closed"}</h2>`;
  if (sale.sold_out) return html`<h2>${sale.final ? "Sold out" : "All pairs are taken, but unpaid ones may come back"}</h2>`;
  return html`<form method="post" action="/hold">${hidden("cart", crypto.randomUUID())}
    ${choices("Your size", sale)}<button>Hold and pay</button>
    <p class="small">We hold your pair for ${span(sale.skus?.[0]?.hold_ttl_ms ?? 0)}.
    If you pay later and it is gone, we refund you.</p></form>`;
}

function otherSizes({ id, lines, status }: Order, sale: Availability) {
  const terms = status === "held" ? "The hold keeps its time. We refund a checkout of the old size." : "We charge or refund a difference.";
  return html`<form method="post" action="/change">${hidden("order", id)}${hidden("cart", crypto.randomUUID())}
    ${choices("Need another size?", sale, lines[0]?.sku)}<button class="plain">Change size</button>
    <p class="small">You keep your pair unless you get the new one. ${terms}</p></form>`;
}

function choices(legend: string, sale: Availability, own?: string) {
  const labels = sale.skus?.map(({ sku, title, available, state, final }) => {
    const left = state !== "open" ? "not on sale" : available ? `${available} left` : final ? "sold out" : "on hold";
    const isOff = sku === own || available === 0 || state !== "open";
    return html`<label class="size ${sku === own && "own"}"><input type="radio" name="size" value="${sku}" required ${isOff && "disabled"}>
      <b>${title ?? sku}</b> <span>${sku === own ? "yours" : left}</span>
      ${priceOf(sku) !== USUAL_PRICE && html`<span>${euros(priceOf(sku))}</span>`}</label>`;
  });
  return html`<fieldset><legend>${legend}</legend><div class="sizes">${labels}</div></fieldset>`;
}

function span(ms: number): string {
  return ms >= 120_000 ? `${Math.floor(ms / 60_000)} minutes` : `${Math.max(0, Math.floor(ms / 1000))} seconds`;
}

function ordered({ id, lines, expires_at, status, pending_exchange }: Order, sale: Availability) {
  const size = sale.skus?.find(({ sku }) => sku === lines[0]?.sku)?.title;
  if (status === "confirmed") return html`<h2>Your pair in ${size} is paid</h2><p class="small">Order ${id}</p>`;
  return html`<h2>${size} is held for you</h2>
    <p>Pay within ${span(Date.parse(expires_at ?? "") - sale.as_of_ms)} to be sure of it.
    ${pending_exchange && "You pay only the difference, and keep your old pair until then."}</p>
    <form method="post" action="/pay">${hidden("order", id)}<button>Pay</button>
    <button class="plain" formaction="/give-back">Give it back</button></form>`;
}

export function tryAgain({ path, fields }: Call): Response {
  return page("No answer yet", html`<main class="card"><h1>No answer yet</h1><p>It is safe to try again: nothing happens twice.</p>
    <form method="post" action="${path}">${[...fields].map(([name, value]) => hidden(name, value))}<button>Try again</button></form>
    <p><a href="/">Back to the shop</a></p></main>`, 503);
}
