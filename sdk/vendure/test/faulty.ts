// The shop of the trial in tests/vendure: PostgreSQL, the installed plugin, Stripe's and Mollie's, and a later plugin that throws or kills
// the process. Its argument is `new` (the plugin of 0.4.0 makes the tables), `again` or `worker`.
//
// The trial asks for a fault with a file in `faults`, named POINT.ACTION.NUMBER. The next request at that point removes it and fails.
// A charge renames the file `pause` to `paused`, and lasts until that is removed.

import { existsSync, readdirSync, renameSync, unlinkSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import {
  bootstrapWorker,
  ConfigService,
  DefaultJobQueuePlugin,
  DefaultSchedulerPlugin,
  DefaultSearchPlugin,
  EventBus,
  OrderService,
  OrderStateTransitionEvent,
  TransactionalConnection,
  VendurePlugin,
} from "@vendure/core";
import { MolliePlugin } from "@vendure-community/mollie-plugin";
import { StripePlugin } from "@vendure-community/stripe-plugin";
import { HoldfastPlugin, type HoldfastPluginOptions } from "holdfast-vendure";
import { configOf, open, type Store } from "../example/store.js";
import { mockProviders } from "./providers.js";

function pass(point: "held" | "paid" | "committed" | "confirmed" | "modified"): void {
  const fault = readdirSync("faults").find((name) => name.startsWith(`${point}.`));
  if (!fault) return;
  unlinkSync(`faults/${fault}`);
  if (fault.includes(".kill.")) process.kill(process.pid, "SIGKILL");
  throw new Error("planted");
}

@VendurePlugin({
  compatibility: "*",
  configuration(config) {
    config.orderOptions.process.push({
      onTransitionEnd(_, to) {
        if (to === "ArrangingPayment") pass("held");
        if (to === "PaymentSettled") pass("paid");
      },
    });
    return config;
  },
})
class Later {}

const watched: typeof fetch = async (url, request) => {
  const response = await fetch(url, request);
  if (response.ok && String(url).endsWith("/confirm")) pass("confirmed");
  return response;
};

const { port, socket, api, key, password, products } = JSON.parse(process.env.TRIAL ?? "");
const how = process.argv[2];
const longHold: HoldfastPluginOptions["longHold"] = (_, order) => !!order.customer?.emailAddress.startsWith("transfer");
const store: Store = {
  plugins: [
    HoldfastPlugin.init({ api, key, fetch: watched, ...(how !== "new" && { longHold }) }),
    StripePlugin.init({}),
    MolliePlugin.init({ vendureHost: `http://127.0.0.1:${port}` }),
    DefaultJobQueuePlugin.init({ pollInterval: (queue) => (queue === "update-search-index" ? 100 : 5000) }),
    DefaultSchedulerPlugin.init(),
    DefaultSearchPlugin.init({ indexStockStatus: true }),
    Later,
  ],
  dbConnectionOptions: { type: "postgres", host: socket, username: "vendure", database: "postgres", synchronize: how === "new" },
  port,
  password,
  products,
};

async function serve(): Promise<void> {
  const app = await open(store);
  const { upQueries } = await app.get(TransactionalConnection).rawConnection.driver.createSchemaBuilder().log();
  if (upQueries.length > 0) throw new Error(`The tables need a migration: ${upQueries.map(({ query }) => query)}`);
  const orders = app.get(OrderService);
  const modify = orders.modifyOrder.bind(orders);
  orders.modifyOrder = (...args) => modify(...args).finally(() => pass("modified"));
  for (const provider of app.get(ConfigService).paymentOptions.paymentMethodHandlers) {
    const charge = provider.createPayment.bind(provider);
    provider.createPayment = async (...args) => {
      if (existsSync("faults/pause")) renameSync("faults/pause", "faults/paused");
      while (existsSync("faults/paused")) await sleep(50);
      return charge(...args);
    };
  }
  const transitions = app.get(EventBus).ofType(OrderStateTransitionEvent);
  transitions.subscribe(({ toState }) => toState === "PaymentSettled" && pass("committed"));
}

mockProviders();
const started = how === "worker" ? bootstrapWorker(configOf(store)).then((worker) => worker.startJobQueue()) : serve();
started.then(() => console.log("ready"));
