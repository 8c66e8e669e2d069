// Vendure on SQLite, in memory, with the plugin. Three guests want the two pairs of `drop`. Then it serves until Ctrl-C.

import { HoldfastPlugin } from "holdfast-vendure";
import { Session } from "./session.js";
import { open } from "./store.js";

async function main(): Promise<void> {
  const port = Number(process.env.SHOP_PORT);
  await open({
    plugins: [HoldfastPlugin.init({ api: process.env.HOLDFAST_API, key: process.env.HOLDFAST_KEY })],
    dbConnectionOptions: { type: "sqljs", synchronize: true },
    products: ["drop", "aero", "socks"],
    port,
    password: process.env.SHOP_PASSWORD ?? "",
  });

  const url = `http://127.0.0.1:${port}/shop-api`;
  for (const name of ["ann", "bob", "cy"]) {
    const guest = new Session(url);
    await guest.fill(name, { 1: 1 });
    const order = await guest.checkOut();
    if (order.reason) console.log(`${name}: ${order.reason}`);
    else if (name === "ann") console.log(`${name}: ${(await guest.pay("card")).state}`);
    else console.log(`${name}: leaves without paying, and the pair returns at ${order.holdfastExpiresAt}`);
  }
  console.log(`ready    ${url}, with the variants 1 (drop), 2 (aero) and 3 (socks)`);
}

main().catch((error) => {
  console.error(error);
  process.exit(1);
});
