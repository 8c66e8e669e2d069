import { headers } from "next/headers";
import { CENTS_A_PAIR, SKU } from "../lib/checkout";
import { holdfast } from "../lib/holdfast";
import { buyerOf } from "../lib/stand-ins/accounts";

export default async function Home({ searchParams }: { searchParams: Promise<{ note?: string }> }) {
  const [{ note }, buyer] = [await searchParams, buyerOf(await headers())];
  const [{ available }, { orders }] = await Promise.all([holdfast().skus.availability(SKU), holdfast().orders.page({ buyer })]);
  return (
    <main>
      <h1>Socks</h1>
      {note && <p role="status">{note === "sold-out" ? "There are not that many pairs left." : "That did not work."}</p>}
      <p>{`€${CENTS_A_PAIR / 100} a pair, ${available} left`}</p>
      <form method="post" action="/buy">
        {/* Part of the idempotency key. A double click sends the same one twice, and so makes one order. */}
        <input type="hidden" name="cart" value={crypto.randomUUID()} />
        <label>
          Pairs <input type="number" name="pairs" min={1} max={4} defaultValue={1} required />
        </label>{" "}
        <button type="submit">Buy</button>
      </form>
      <h2>Your orders</h2>
      {orders.map(({ id, lines: [{ quantity }], reference, status }) => (
        <form key={id} method="post" action="/buy">
          {`${quantity} × socks: ${status} `}
          <input type="hidden" name="cart" value={reference ?? ""} />
          {status === "held" && <button type="submit" name="pairs" value={quantity}>Pay</button>}
          {status === "confirmed" && <button type="submit" name="order" value={id} formAction="/cancel">Cancel</button>}
        </form>
      ))}
    </main>
  );
}
