import { checkOut, PRICES } from "../../lib/checkout";
import { explain, seeOther } from "../../lib/forms";
import { buyerOf } from "../../lib/stand-ins/accounts";

export async function POST(request: Request): Promise<Response> {
  const form = await request.formData();
  const cart = String(form.get("cart") ?? "");
  const lines = Object.keys(PRICES)
    .map((sku) => ({ sku, quantity: Number(form.get(sku)) }))
    .filter(({ quantity }) => quantity !== 0);
  if (!/^[\w-]{1,64}$/.test(cart) || lines.some(({ quantity }) => ![1, 2, 3, 4].includes(quantity)))
    return new Response("Choose up to 4 pairs of each.", { status: 422 });
  if (lines.length === 0) return seeOther("/?note=empty");
  return checkOut(buyerOf(request.headers), cart, lines).then((checkout) => seeOther(checkout ?? "/"), explain);
}
