// The entry for Vendure's configuration.

import { Inject, type OnApplicationBootstrap, type OnModuleDestroy, type OnModuleInit } from "@nestjs/common";
import { APP_INTERCEPTOR } from "@nestjs/core";
import { ConfigService, EventBus, Logger, PluginCommonModule, ProductVariantService, VendurePlugin } from "@vendure/core";
import { Holdfast, type HoldfastOptions } from "holdfast-sdk";
import { CallOffWatch } from "./call-off-watch.js";
import { CallOffs, REFUND_SINCE } from "./call-offs.js";
import { Changes } from "./changes.js";
import { Checkout, LONG_HOLD, type LongHold } from "./checkout.js";
import { Deletions } from "./deletions.js";
import { configure, guard, listen } from "./hooks.js";
import { Intents } from "./intents.js";
import { HoldfastLink } from "./link.js";
import { adminSchema, OrderResolver, RefusalResolver } from "./order-api.js";
import { Outbox } from "./outbox.js";
import { Payments } from "./payments.js";
import { Providers } from "./providers.js";
import { Refunds } from "./refund.js";
import { buyerOf } from "./request.js";
import { Sales } from "./sales.js";
import { Search } from "./search.js";
import { ShopResolver, schema } from "./shop-api.js";
import { Staff } from "./staff.js";
import { LOG, Stock } from "./stock.js";
import { Webhooks } from "./webhooks.js";

export interface HoldfastPluginOptions extends HoldfastOptions {
  /** Whether a buyer's checkout gets the longest hold that its SKUs allow, as for a bank transfer. Default: no. */
  longHold?: LongHold;
  /** Units that a call-off has cancelled before this time get a note, and no refund. Default: the first start of 0.7.0 or later. */
  refundCallOffsSince?: Date;
}

const SERVICES = [Stock, Staff, Search, Checkout, Payments, Changes, Providers, Deletions, Sales, CallOffWatch, CallOffs, Refunds, Outbox];

let settings: HoldfastOptions | undefined;
let longHold: LongHold | undefined;
let refundCallOffsSince: Date | undefined;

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
  providers: [
    { provide: Holdfast, useFactory: connect },
    { provide: LONG_HOLD, useFactory: (): LongHold => longHold ?? (() => false) },
    { provide: REFUND_SINCE, useFactory: () => refundCallOffsSince?.getTime() ?? null },
    { provide: APP_INTERCEPTOR, useClass: Intents },
    { provide: APP_INTERCEPTOR, useClass: Webhooks },
    ...SERVICES,
  ],
  shopApiExtensions: { schema, resolvers: [ShopResolver, OrderResolver, RefusalResolver] },
  adminApiExtensions: { schema: adminSchema, resolvers: [OrderResolver, RefusalResolver] },
  configuration: configure,
})
export class HoldfastPlugin implements OnModuleInit, OnApplicationBootstrap, OnModuleDestroy {
  readonly #stop = new AbortController();

  /** Takes the options of the SDK's client. `key` is a shop's key. */
  static init(options: HoldfastPluginOptions): typeof HoldfastPlugin {
    ({ longHold, refundCallOffsSince, ...settings } = options);
    if (refundCallOffsSince && Number.isNaN(refundCallOffsSince.getTime())) throw new Error("refundCallOffsSince is no valid date.");
    return HoldfastPlugin;
  }

  constructor(
    @Inject(ConfigService) private readonly config: ConfigService,
    @Inject(EventBus) private readonly events: EventBus,
    @Inject(Checkout) private readonly checkout: Checkout,
    @Inject(Changes) private readonly changes: Changes,
    @Inject(ProductVariantService) private readonly variants: ProductVariantService,
    @Inject(Holdfast) private readonly holdfast: Holdfast,
  ) {}

  onModuleInit(): void {
    listen(this.events, this.checkout, this.changes, this.variants);
    // Not in `configure`, which would miss the handlers of later plugins.
    const { shippingOptions } = this.config;
    shippingOptions.fulfillmentHandlers = shippingOptions.fulfillmentHandlers.map((handler) => guard(handler, this.changes));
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
