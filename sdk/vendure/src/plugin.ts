// The entry for Vendure's configuration.

import { Inject, type OnApplicationBootstrap, type OnModuleDestroy, type OnModuleInit } from "@nestjs/common";
import { ConfigService, EventBus, Logger, PluginCommonModule, VendurePlugin } from "@vendure/core";
import { Holdfast, type HoldfastOptions } from "holdfast-sdk";
import { buyerOf, Checkout } from "./checkout.js";
import { configure, guard, listen } from "./hooks.js";
import { HoldfastLink } from "./link.js";
import { Outbox } from "./outbox.js";
import { Refunds } from "./refund.js";
import { ShopResolver, schema } from "./shop-api.js";
import { Staff } from "./staff.js";
import { LOG, Stock } from "./stock.js";

let settings: HoldfastOptions | undefined;

function connect(): Holdfast {
  if (!settings?.api?.length) throw new Error("Configure the plugin with HoldfastPlugin.init({ api, key }).");
  // With the SDK's default, one hung node would use up most of a checkout's time.
  return new Holdfast({ attemptTimeoutMs: 1000, ...settings });
}

/** Holdfast owns the stock of each variant that has a `holdfastSku`. */
@VendurePlugin({
  compatibility: "^3.8.2",
  imports: [PluginCommonModule],
  entities: [HoldfastLink],
  providers: [{ provide: Holdfast, useFactory: connect }, Stock, Staff, Checkout, Refunds, Outbox],
  shopApiExtensions: { schema, resolvers: [ShopResolver] },
  configuration: configure,
})
export class HoldfastPlugin implements OnModuleInit, OnApplicationBootstrap, OnModuleDestroy {
  readonly #stop = new AbortController();

  /** Takes the options of the SDK's client. `key` is a shop's key. */
  static init(options: HoldfastOptions): typeof HoldfastPlugin {
    settings = options;
    return HoldfastPlugin;
  }

  constructor(
    @Inject(ConfigService) private readonly config: ConfigService,
    @Inject(EventBus) private readonly events: EventBus,
    @Inject(Checkout) private readonly checkout: Checkout,
    @Inject(Holdfast) private readonly holdfast: Holdfast,
  ) {}

  onModuleInit(): void {
    listen(this.events, this.checkout);
    // Not in `configure`, which would miss the handlers of later plugins.
    const { shippingOptions } = this.config;
    shippingOptions.fulfillmentHandlers = shippingOptions.fulfillmentHandlers.map((handler) => guard(handler, this.checkout));
  }

  /**
   * Logs a wrong address, certificate or key, without delaying the start. Availability needs no key, and a request's time-out hides why
   * no node answered.
   */
  onApplicationBootstrap(): void {
    const { signal } = this.#stop;
    this.holdfast.orders.page({ buyer: buyerOf(0) }, { signal }).catch((error) => {
      if (!signal.aborted) Logger.error(`Cannot use Holdfast. Check api, key and HOLDFAST_CA. ${error}`, LOG);
    });
  }

  onModuleDestroy(): void {
    this.#stop.abort();
  }
}
