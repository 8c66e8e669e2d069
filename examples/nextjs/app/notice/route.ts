import { takeNotice } from "../../lib/money";
import * as provider from "../../lib/stand-ins/provider";

/** Anybody can post a notice, so the shop asks the provider about its payment. */
export async function POST(request: Request): Promise<Response> {
  const payment = await provider.payment(String((await request.formData()).get("payment")));
  if (payment?.isPaid) await takeNotice(payment);
  return new Response(null, { status: 204 });
}
