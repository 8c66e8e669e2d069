// A STAND-IN for the provider's hosted checkout. Unlike a real one, it has buttons that delay and repeat a notice, and that play the bank.

import { notFound } from "next/navigation";
import { seeOther } from "../../../lib/forms";
import * as provider from "../../../lib/stand-ins/provider";

type Context = { params: Promise<{ id: string }> };

async function named({ params }: Context): Promise<provider.Payment> {
  return (await provider.payment((await params).id)) ?? notFound();
}

export async function GET(_: Request, context: Context): Promise<Response> {
  const { id, cents, isPaid, isDisputed, endsAt } = await named(context);
  const pay = `<button>Pay</button> <button name="notice" value="later">Pay, but delay the notice</button>`;
  const repeat = `<p>${isDisputed ? "Charged back" : "Paid"}. Refunded: €${((await provider.refundedCents(id)) / 100).toFixed(2)}</p>
    <button>Send the notice</button> <button name="bank" value="dispute">Dispute the payment</button>
    <button name="bank" value="fail">Let its refunds fail</button>`;
  const page = `<!doctype html><html lang="en"><meta name="viewport" content="width=device-width"><title>Checkout</title>
    <main><p>Stand-in for a hosted checkout. No money moves.</p><h1>€${(cents / 100).toFixed(2)}</h1>
    <form method="post">${isPaid ? repeat : Date.now() < endsAt ? pay : "This checkout has ended."}</form>
    <p><a href="/">Back to the shop</a></p></main></html>`;
  return new Response(page, { headers: { "content-type": "text/html; charset=utf-8" } });
}

export async function POST(request: Request, context: Context): Promise<Response> {
  const [payment, form] = [await named(context), await request.formData()];
  await provider.pay(payment);
  if (form.get("bank") === "dispute") await provider.dispute(payment);
  if (form.get("bank") === "fail") await provider.failRefunds(payment);
  if (form.get("notice") !== "later") {
    const body = new URLSearchParams({ payment: payment.id });
    const { ok } = await fetch(`${process.env.SHOP_URL}/notice`, { method: "POST", body });
    if (!ok) return new Response("The shop has not taken the notice. Reload this page to send it again.", { status: 502 });
  }
  return seeOther(`/provider/${payment.id}`);
}
