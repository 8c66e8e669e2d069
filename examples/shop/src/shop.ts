// The shop: holds a pair, changes its size, sends the buyer to the checkout, confirms each payment and follows the refunds.

import { setTimeout as sleep } from "node:timers/promises";
import { Holdfast, HoldfastError, type Order, type Part, RefusedError, type Review, signBuyerToken } from "holdfast-sdk";
import { front, tryAgain } from "./pages.js";
import { priceOf } from "./prices.js";
import { signIn, signOut, type User, userOf } from "./stand-ins/accounts.js";
import { Checkout } from "./stand-ins/checkout.js";
import { type Call, redirect, serve } from "./web.js";

const SALE = "aero";
const [KEY, PORT] = [process.env.HOLDFAST_KEY ?? "", Number(process.env.SHOP_PORT)];
const HOME = `http://127.0.0.1:${PORT}/`;

const holdfast = new Holdfast({ api: process.env.HOLDFAST_API, key: KEY });
const checkout = await Checkout.start({ port: PORT + 1, noticeUrl: `${HOME}notice`, returnUrl: HOME });
const payments = holdfast.payments({ since: "start", refundPart, review });
// Store it in your database. This shop forgets it, as its checkout forgets the payments.
let position: string | undefined;

function refundPart({ payment, amount, key, record }: Part): void {
  const refusal = checkout.refund(payment, amount, { reason: record.reason, idempotencyKey: key });
  if (refusal) review({ id: key, text: `The refund of ${payment} was refused: ${refusal}.` });
}

function review({ id, text }: Review): void {
  console.error(`For staff: ${id}: ${text}`);
}

function save(next: string): void {
  position = next;
}

function makeRefunds(follow: boolean): Promise<void> {
  return payments.follow({ position, save, follow });
}

async function show(call: Call): Promise<Response> {
  const user = userOf(call);
  const sale = await holdfast.skus.availability(SALE);
  // The cluster knows what she has, so every tab and device shows the same. A busy node sheds this call first: then show the sizes.
  const has = user && (await holdfast.holdings(SALE, { token: await signBuyerToken(KEY, { buyer: user.id }) }).catch(console.error));
  const refunds = user ? checkout.refundsOf(user.id) : [];
  return front({ sale, user, order: has ? has.orders[0] : undefined, refunds, note: call.field("note") });
}

async function sizes() {
  return (await holdfast.skus.availability(SALE)).skus ?? [];
}

/** The shop's key could order any SKU. */
async function chosenSize(call: Call) {
  return (await sizes()).find(({ sku }) => sku === call.field("size"));
}

async function hold(call: Call, user: User): Promise<Response> {
  const size = await chosenSize(call);
  if (!size) return redirect("/?note=no-size");
  // The form has a random cart id, so a double click or a retry finds the same order.
  const idempotencyKey = `${call.field("cart")}/${size.sku}`;
  return toCheckout(await holdfast.orders.create({ buyer: user.id, lines: [{ sku: size.sku, quantity: 1 }] }, { idempotencyKey }), user);
}

/** She ends with the old size or the new one. If that costs less than she has paid, Holdfast makes a record for the difference. */
async function changeSize(old: Order, user: User, call: Call): Promise<Response> {
  const size = await chosenSize(call);
  if (!size) return redirect("/?note=no-size");
  // Only a pair pays for a pair.
  const [line, ...others] = old.lines;
  if (others.length > 0 || line?.quantity !== 1 || !(await sizes()).some(({ sku }) => sku === line.sku)) return redirect("/?note=no-size");
  // A repeated form finds the paid order cancelled, and must make the same request. Holdfast refuses any other ended order.
  const isPaid = old.status === "confirmed" || old.status === "cancelled";
  // Her form showed one pair. A form with several units must carry their number, because a part may be refunded while it is open.
  const order = { buyer: user.id, lines: [{ sku: size.sku, quantity: 1 }], replaces: old.id, if_units: 1 };
  const value = [{ sku: size.sku, quantity: 1, amount: priceOf(size.sku) }];
  if (isPaid && priceOf(size.sku) > priceOf(line.sku)) {
    // This hold replaces the paid pair only when its surcharge is confirmed.
    return toCheckout(await holdfast.orders.create({ ...order, value }, { idempotencyKey: `${call.field("cart")}/${size.sku}` }), user);
  }
  const terms = isPaid ? { confirm: true, value } : { if_held: true };
  await holdfast.orders.create({ ...order, ...terms }, { idempotencyKey: `${old.id}/${size.sku}` });
  return redirect("/");
}

async function toCheckout(order: Order, user: User): Promise<Response> {
  if (order.replaced_by) return redirect("/?note=order-replaced");
  if (order.status !== "held") return redirect(order.status === "confirmed" ? "/" : "/?note=hold-expired");
  const lines = order.lines.map(({ sku, quantity }) => ({ sku, quantity, amount: quantity * priceOf(sku) }));
  const amount = lines.reduce((sum, line) => sum + line.amount, 0);
  const old = order.pending_exchange && order.replaces ? await holdfast.orders.get(order.replaces) : undefined;
  const paid = old ? { amount: amount - priceOf(old.lines[0]?.sku) } : { amount, lines };
  // Without an end of its own, the checkout would take payments for a day.
  return redirect(checkout.createSession({ reference: order.id, customer: user, paid, minutes: 30 }));
}

async function giveBack(order: Order): Promise<Response> {
  // If another tab has changed the size, she still holds that pair.
  const { replaced_by } = await holdfast.orders.release(order.id);
  return redirect(replaced_by ? "/?note=order-replaced" : "/");
}

/** A notice may come unpaid, twice, late, or for an order that another tab has paid. Holdfast decides whether the payment counts. */
async function takeNotice(call: Call): Promise<Response> {
  const notice = checkout.verifyNotice(call);
  if (!notice) return new Response("The signature is wrong.", { status: 400 });
  if (notice.paymentStatus === "unpaid") return new Response("Waiting for the money.");
  // An error becomes a 500, and the notice comes again.
  if (notice.paymentStatus === "disputed") return payments.chargeback(notice.reference, notice.payment).then(() => new Response("Done."));
  const order = await payments.confirm(notice.reference, { payment: notice.payment, paid: notice.paid });
  // The loop at the end of this file would make the refund too. This way the buyer sees it when she returns.
  if (!order) await makeRefunds(false);
  return new Response("Done.");
}

/** For the forms of a buyer who is signed in. After a refusal she reads why; after any other error she can send the same form again. */
function asBuyer(step: (call: Call, user: User) => Promise<Response>) {
  return async (call: Call) => {
    const user = userOf(call);
    try {
      return user ? await step(call, user) : redirect("/");
    } catch (error) {
      if (error instanceof RefusedError) return redirect(`/?note=${error.code}`);
      if (error instanceof HoldfastError) return tryAgain(call);
      throw error;
    }
  };
}

/** The shop's key reads every order, so the shop must check whose it is. */
function withOwnOrder(step: (order: Order, user: User, call: Call) => Promise<Response>) {
  return asBuyer(async (call, user) => {
    const order = await holdfast.orders.get(call.field("order"));
    return order.buyer === user.id ? step(order, user, call) : redirect("/?note=unknown-order");
  });
}

await serve(PORT, {
  "GET /": show,
  "POST /sign-in": signIn,
  "POST /sign-out": signOut,
  "POST /hold": asBuyer(hold),
  "POST /pay": withOwnOrder(toCheckout),
  "POST /change": withOwnOrder(changeSize),
  "POST /give-back": withOwnOrder(giveBack),
  "POST /notice": takeNotice,
});
console.log(`shop     ${HOME}`);

// It ends with an error if no node serves it, or if a refund fails.
for (;;) {
  await makeRefunds(true).catch((error) => console.error(String(error)));
  await sleep(1000);
}
