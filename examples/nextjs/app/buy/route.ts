import { checkOut } from "../../lib/checkout";
import { explain, seeOther } from "../../lib/forms";
import { buyerOf } from "../../lib/stand-ins/accounts";

export async function POST(request: Request): Promise<Response> {
  const form = await request.formData();
  const [cart, pairs] = [String(form.get("cart") ?? ""), Number(form.get("pairs"))];
  if (!/^[\w-]{1,64}$/.test(cart) || ![1, 2, 3, 4].includes(pairs)) return new Response("Choose 1 to 4 pairs.", { status: 422 });
  return checkOut(buyerOf(request.headers), cart, pairs).then((checkout) => seeOther(checkout ?? "/"), explain);
}
