import { explain, seeOther } from "../../lib/forms";
import { holdfast } from "../../lib/holdfast";
import { buyerOf } from "../../lib/stand-ins/accounts";

/** It moves no money. The cancel makes a refund record, which arrives as a webhook. */
export async function POST(request: Request): Promise<Response> {
  const id = String((await request.formData()).get("order") ?? "");
  if (!/^\w{1,64}$/.test(id)) return new Response("Name an order.", { status: 422 });
  try {
    // The shop's key can cancel every order, so the shop must check whose it is.
    if ((await holdfast().orders.get(id)).buyer !== buyerOf(request.headers)) return seeOther("/?note=unknown-order");
    await holdfast().orders.cancel(id);
    return seeOther("/");
  } catch (error) {
    return explain(error);
  }
}
