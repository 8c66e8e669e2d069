import { headers } from "next/headers";
import { PRICES, SHIPPING } from "../lib/checkout";
import { holdfast } from "../lib/holdfast";
import { buyerOf } from "../lib/stand-ins/accounts";

const NOTES = new Map([
  ["sold-out", "There are not that many pairs left."],
  ["empty", "Choose at least one pair."],
]);

export default async function Home({ searchParams }: { searchParams: Promise<{ note?: string }> }) {
  const [{ note }, buyer] = [await searchParams, buyerOf(await headers())];
  const stock = Promise.all(Object.keys(PRICES).map((sku) => holdfast().skus.availability(sku)));
  const [goods, { orders }] = await Promise.all([stock, holdfast().orders.page({ buyer })]);
  return (
    <main>
      <h1>Socks and slippers</h1>
      {note && <p role="status">{NOTES.get(note) ?? "That did not work."}</p>}
      <form method="post" action="/buy">
        {/* Part of the idempotency key. A double click sends the same one twice, and so makes one order. */}
        <input type="hidden" name="cart" value={crypto.randomUUID()} />
        {goods.map(({ sku, available }) => (
          <p key={sku}>
            <label>
              <input type="number" name={sku} min={0} max={4} defaultValue={0} />
              {` × ${sku}: €${PRICES[sku] / 100} a pair, ${available} left`}
            </label>
          </p>
        ))}
        <button type="submit">Buy</button>
        {` Shipping costs €${(SHIPPING / 100).toFixed(2)}.`}
      </form>
      <h2>Your orders</h2>
      {orders.map(({ id, lines, reference, status }) => (
        <form key={id} method="post" action="/buy">
          {`${lines.map(({ sku, quantity }) => `${quantity} × ${sku}`).join(", ")}: ${status} `}
          <input type="hidden" name="cart" value={reference ?? ""} />
          {lines.map(({ sku, quantity }) => <input key={sku} type="hidden" name={sku} value={quantity} />)}
          {status === "held" && <button type="submit">Pay</button>}
          {status === "confirmed" && <button type="submit" name="order" value={id} formAction="/cancel">Cancel</button>}
        </form>
      ))}
    </main>
  );
}
