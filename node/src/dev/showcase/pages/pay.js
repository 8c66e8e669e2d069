// The stand-in checkout: shows an order, and confirms it without taking money. A real shop confirms from its server, with its key.

/** @typedef {{ sku: string, quantity: number, seats?: string[], from?: string, to?: string }} Line */
/** @typedef {{ status: string, lines: Line[] }} Order */
/** @typedef {{ title?: string, top_sale?: string }} Offer */

const id = new URLSearchParams(location.search).get("order") ?? "";
const path = `/v1/orders/${encodeURIComponent(id)}`;
const element = (/** @type {string} */ name) => /** @type {HTMLElement} */ (document.getElementById(name));

/** @param {string} url @param {object} [body] */
async function call(url, body) {
  const sent = body && { method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify(body) };
  const answer = await fetch(url, { ...sent, cache: "no-store" }).catch(() => undefined);
  const json = await answer?.json().catch(() => undefined);
  if (!answer?.ok || !json) throw new Error(json?.detail ?? "No answer came. Try again.");
  return json;
}

/** @param {string} tag @param {string} text */
const make = (tag, text) => Object.assign(document.createElement(tag), { textContent: text });

/** @param {Order} order */
function showStatus({ status }) {
  const said = { held: "These are held for you.", confirmed: "The order is confirmed: no node can lose it now." }[status];
  element("title").textContent = status === "confirmed" ? "Paid" : "Your order";
  element("said").textContent = said ?? `This order is ${status}, so it cannot be paid.`;
  element("pay").hidden = status !== "held";
}

/** @param {Order} order */
async function showLines({ lines }) {
  /** @type {Record<string, { price?: string } | undefined>} */
  const looks = (await call("/shop/page/settings.json")).skus;
  let total = 0;
  for (const { sku, quantity, seats, from, to } of lines) {
    /** @type {Offer} */
    const { title = sku, top_sale: sale = sku } = await call(`/v1/skus/${encodeURIComponent(sku)}/availability`);
    const price = quantity * Number((looks[sku]?.price ?? looks[sale]?.price ?? "€0").slice(1));
    const item = make("li", "");
    item.append(make("b", `${quantity} × ${title}`), make("span", `€${price}`));
    const spelled = seats?.map((seat) => seat.replace(/^(.*)-(.*)-(.*)$/, `${from ? "Coach " : ""}$1, row $2, seat $3`)) ?? [];
    if (seats) item.append(make("small", [...spelled, ...(from ? [`from ${from} to ${to}`] : [])].join("\n")));
    element("lines").append(item);
    Object.assign(element("back"), { href: `/shop/${encodeURIComponent(sale)}`, hidden: false });
    total += price;
  }
  element("pay").textContent = `Pretend to pay €${total}`;
}

/** @param {Error} error */
function showError(error) {
  element("said").textContent = error.message;
}

// The same id for each click, so that a second one is no second payment.
element("pay").onclick = () => call(`${path}/confirm`, { payment: `stand-in-${id}` }).then(showStatus, showError);
call(path)
  .then(async (order) => {
    await showLines(order);
    showStatus(order);
  })
  .catch(showError);
