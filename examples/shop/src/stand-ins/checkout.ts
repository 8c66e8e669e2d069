// A STAND-IN for a hosted checkout and for its provider's library. No money moves, and it forgets everything when it stops.
//
// Like a real one, it knows nothing of stock: it takes a payment for each session, and posts a signed notice until the shop answers 200.
// Unlike a real one, it has buttons that delay and repeat the notice.

import { setTimeout as sleep } from "node:timers/promises";
import { type Call, hidden, html, page, redirect, serve, trouble } from "../web.js";
import { Signer } from "./signature.js";

const MAX_SESSIONS = 10_000;
const NOTICE_PAUSE_MS = 2000;

interface Settings {
  port: number;
  noticeUrl: string;
  returnUrl: string;
}

interface Terms {
  /** The shop's own id, which each notice repeats. */
  reference: string;
  customer: { id: string; name: string };
  price: string;
  /** Default: a day. */
  minutes?: number;
}

interface Session extends Terms {
  /** Also the id of its payment. */
  id: string;
  endsAt: number;
  isComplete: boolean;
  /** With a bank debit, only some time after it is complete. */
  isPaid: boolean;
  noticesTaken: number;
  refund?: { reason: string; idempotencyKey: string };
}

export class Checkout {
  readonly #sessions = new Map<string, Session>();
  readonly #signer = new Signer();

  private constructor(private readonly settings: Settings) {}

  static async start(settings: Settings): Promise<Checkout> {
    const checkout = new Checkout(settings);
    await serve(settings.port, { "GET /": (call) => checkout.#show(call), "POST /": (call) => checkout.#act(call) });
    return checkout;
  }

  /** Returns the address to which the shop sends the buyer. */
  createSession(terms: Terms): string {
    const id = `pay-${crypto.randomUUID()}`;
    const endsAt = Date.now() + 60_000 * (terms.minutes ?? 24 * 60);
    this.#sessions.set(id, { ...terms, id, endsAt, isComplete: false, isPaid: false, noticesTaken: 0 });
    if (this.#sessions.size > MAX_SESSIONS) this.#sessions.delete(this.#sessions.keys().next().value ?? "");
    return `http://127.0.0.1:${this.settings.port}/?session=${id}`;
  }

  /** Undefined if the notice is forged. */
  verifyNotice({ body, headers }: Call): { payment: string; reference: string; paymentStatus: "paid" | "unpaid" } | undefined {
    return this.#signer.hasSigned(body, headers["checkout-signature"]) ? JSON.parse(body) : undefined;
  }

  /** Refunds a whole payment. Like a real provider, it ignores a key that it knows, and refuses to refund more than was paid. */
  refund(payment: string, reason: string, { idempotencyKey }: { idempotencyKey: string }): void {
    const session = this.#sessions.get(payment);
    if (!session || session.refund?.idempotencyKey === idempotencyKey) return;
    if (session.refund) throw new Error(`${payment} is refunded already.`);
    session.refund = { reason, idempotencyKey };
  }

  /** The reasons of a customer's refunds. */
  refundsOf(customerId: string): string[] {
    return [...this.#sessions.values()].flatMap(({ customer, refund }) => (customer.id === customerId && refund?.reason) || []);
  }

  async #act(call: Call): Promise<Response> {
    const session = this.#sessions.get(call.field("session"));
    if (!session) return trouble("There is no such checkout.", 404);
    session.isComplete ||= Date.now() < session.endsAt;
    session.isPaid ||= session.isComplete && call.field("notice") !== "unpaid";
    if (session.isComplete && call.field("notice") !== "later") await Promise.race([this.#notify(session), sleep(5 * NOTICE_PAUSE_MS)]);
    return redirect(`/?session=${session.id}`);
  }

  async #notify(session: Session): Promise<void> {
    const body = JSON.stringify({ payment: session.id, reference: session.reference, paymentStatus: session.isPaid ? "paid" : "unpaid" });
    const request = { method: "POST", body, headers: { "checkout-signature": this.#signer.sign(body) } };
    while (!(await fetch(this.settings.noticeUrl, request).catch(() => undefined))?.ok) await sleep(NOTICE_PAUSE_MS);
    session.noticesTaken += 1;
  }

  #show(call: Call): Response {
    const session = this.#sessions.get(call.field("session"));
    if (!session) return trouble("There is no such checkout.", 404);
    const { id, customer, reference, price, isComplete, isPaid, noticesTaken, refund, endsAt } = session;
    const isOpen = !isComplete && Date.now() < endsAt;
    const state = refund ? "refunded" : isPaid ? "paid" : "on its way";
    const title = isComplete ? `${price} ${state}` : isOpen ? `Pay ${price}` : "This checkout has expired";
    const pay = html`<button name="notice" value="now">Pay</button>
      <button name="notice" value="later" class="plain">Pay, but delay the notice</button>
      <button name="notice" value="unpaid" class="plain">Pay by bank debit</button>`;
    const next = !isPaid ? "Let the money arrive" : noticesTaken ? "Send the notice again" : "Send the notice";
    const repeat = html`<p>Notices that the shop has taken: ${noticesTaken}</p>
      <button name="notice" value="now" class="plain">${next}</button>`;
    return page(title, html`<header class="stand-in"><b>Stand-in for a hosted checkout. No money moves.</b></header>
      <main class="card"><h1>${title}</h1><dl><dt>Customer<dd>${customer.name}<dt>Order<dd>${reference}</dl>
      <form method="post" action="/">${hidden("session", id)}${isOpen && pay}${isComplete && repeat}</form>
      <p><a href="${this.settings.returnUrl}">Back to the shop</a></p></main>`);
  }
}
