// A STAND-IN for a hosted checkout and for its provider's library. No money moves, and it forgets everything when it stops.
//
// Like a real one, it knows nothing of stock: it takes a payment for each session, and posts a signed notice until the shop answers 200.
// Unlike a real one, it has buttons that delay and repeat the notice, and one that plays the buyer's bank.

import { setTimeout as sleep } from "node:timers/promises";
import { euros } from "../prices.js";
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
  /** The amount in cents, and the shop's own note of what it is for. */
  paid: { amount: number; lines?: { sku: string; quantity: number; amount: number }[] };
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
  isDisputed: boolean;
  /** By idempotency key. */
  refunds: Map<string, { cents: number; reason: string }>;
}

interface Notice extends Pick<Terms, "reference" | "paid"> {
  payment: string;
  paymentStatus: "paid" | "unpaid" | "disputed";
}

function centsLeft({ paid, refunds }: Session): number {
  return [...refunds.values()].reduce((left, { cents }) => left - cents, paid.amount);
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
    const state = { isComplete: false, isPaid: false, isDisputed: false, noticesTaken: 0, refunds: new Map() };
    this.#sessions.set(id, { ...terms, id, endsAt, ...state });
    if (this.#sessions.size > MAX_SESSIONS) this.#sessions.delete(this.#sessions.keys().next().value ?? "");
    return `http://127.0.0.1:${this.settings.port}/?session=${id}`;
  }

  /** Undefined if the notice is forged. */
  verifyNotice({ body, headers }: Call): Notice | undefined {
    return this.#signer.hasSigned(body, headers["checkout-signature"]) ? JSON.parse(body) : undefined;
  }

  /** Like a real provider, it ignores a key that it knows. Returns why it refuses the refund, if it does. */
  refund(payment: string, cents: number, { reason, idempotencyKey }: { reason: string; idempotencyKey: string }): string | undefined {
    const session = this.#sessions.get(payment);
    if (session?.refunds.has(idempotencyKey)) return undefined;
    if (session?.isDisputed) return "it is disputed";
    if (!session || cents > centsLeft(session)) return "it is unknown, or refunded already";
    session.refunds.set(idempotencyKey, { cents, reason });
    return undefined;
  }

  /** The reasons of a customer's refunds. */
  refundsOf(customerId: string): string[] {
    return [...this.#sessions.values()].flatMap(({ customer, refunds }) =>
      customer.id === customerId ? [...refunds.values()].map(({ reason }) => reason) : [],
    );
  }

  async #act(call: Call): Promise<Response> {
    const session = this.#sessions.get(call.field("session"));
    if (!session) return trouble("There is no such checkout.", 404);
    session.isComplete ||= Date.now() < session.endsAt;
    session.isPaid ||= session.isComplete && call.field("notice") !== "unpaid";
    session.isDisputed ||= session.isPaid && call.field("notice") === "dispute";
    if (session.isComplete && call.field("notice") !== "later") await Promise.race([this.#notify(session), sleep(5 * NOTICE_PAUSE_MS)]);
    return redirect(`/?session=${session.id}`);
  }

  async #notify(session: Session): Promise<void> {
    const paymentStatus = session.isDisputed ? "disputed" : session.isPaid ? "paid" : "unpaid";
    const body = JSON.stringify({ payment: session.id, reference: session.reference, paid: session.paid, paymentStatus } satisfies Notice);
    const request = { method: "POST", body, headers: { "checkout-signature": this.#signer.sign(body) } };
    while (!(await fetch(this.settings.noticeUrl, request).catch(() => undefined))?.ok) await sleep(NOTICE_PAUSE_MS);
    session.noticesTaken += 1;
  }

  #show(call: Call): Response {
    const session = this.#sessions.get(call.field("session"));
    if (!session) return trouble("There is no such checkout.", 404);
    const { id, customer, reference, isComplete, isPaid, isDisputed, noticesTaken, endsAt } = session;
    const price = euros(session.paid.amount);
    const isOpen = !isComplete && Date.now() < endsAt;
    const state = isDisputed ? "charged back" : centsLeft(session) === 0 ? "refunded" : isPaid ? "paid" : "on its way";
    const title = isComplete ? `${price} ${state}` : isOpen ? `Pay ${price}` : "This checkout has expired";
    const pay = html`<button name="notice" value="now">Pay</button>
      <button name="notice" value="later" class="plain">Pay, but delay the notice</button>
      <button name="notice" value="unpaid" class="plain">Pay by bank debit</button>`;
    const next = !isPaid ? "Let the money arrive" : noticesTaken ? "Send the notice again" : "Send the notice";
    const repeat = html`<p>Notices that the shop has taken: ${noticesTaken}</p>
      <button name="notice" value="now" class="plain">${next}</button>
      ${isPaid && !isDisputed && html`<button name="notice" value="dispute" class="plain">Dispute the payment</button>`}`;
    return page(title, html`<header class="stand-in"><b>Stand-in for a hosted checkout. No money moves.</b></header>
      <main class="card"><h1>${title}</h1><dl><dt>Customer<dd>${customer.name}<dt>Order<dd>${reference}</dl>
      <form method="post" action="/">${hidden("session", id)}${isOpen && pay}${isComplete && repeat}</form>
      <p><a href="${this.settings.returnUrl}">Back to the shop</a></p></main>`);
  }
}
