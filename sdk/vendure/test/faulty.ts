// The shop of the trial in tests/vendure: PostgreSQL, the installed plugin, and a later plugin that throws or kills the process.
//
// The trial asks for a fault with a file in `faults`, named POINT.ACTION.NUMBER. The next request at that point removes it and fails.
// A charge renames the file `pause` to `paused`, and lasts until that is removed.

import { existsSync, readdirSync, renameSync, unlinkSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { ConfigService, EventBus, OrderStateTransitionEvent, VendurePlugin } from "@vendure/core";
import { HoldfastPlugin } from "holdfast-vendure";
import { open } from "../example/store.js";

function pass(point: "held" | "paid" | "committed" | "confirmed"): void {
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
open({
  plugins: [HoldfastPlugin.init({ api, key, fetch: watched }), Later],
  dbConnectionOptions: {
    type: "postgres",
    host: socket,
    username: "vendure",
    database: "postgres",
    synchronize: process.argv[2] === "new",
  },
  port,
  password,
  products,
}).then((app) => {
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
  console.log("ready");
});
