// Where Vendure calls the plugin.

import {
  defaultPaymentProcess,
  type EventBus,
  type FulfillmentHandler,
  LanguageCode,
  type Order,
  OrderLineEvent,
  PaymentMethodEligibilityChecker,
  type RuntimeVendureConfig,
} from "@vendure/core";
import { Checkout } from "./checkout.js";
import { Stock, skuOf } from "./stock.js";

export function configure(config: RuntimeVendureConfig): RuntimeVendureConfig {
  const { customFields, orderOptions, catalogOptions, paymentOptions } = config;
  const english = (value: string) => [{ languageCode: LanguageCode.en, value }];
  let checkout: Checkout;
  let stock: Stock;

  // These are the caller's own lists, and Vendure calls this twice if it migrates before it starts.
  customFields.ProductVariant = [...customFields.ProductVariant];
  orderOptions.process = [...orderOptions.process];
  orderOptions.orderInterceptors = [...orderOptions.orderInterceptors];

  customFields.ProductVariant.push({
    name: "holdfastSku",
    type: "string",
    public: false,
    label: english("Holdfast SKU"),
    description: english("Holdfast owns the stock of this variant. Switch off Vendure's tracking of it."),
    validate: (sku: string | null, injector) => (sku ? injector.get(Stock).whyUnfit(sku) : undefined),
  });

  // Last, so that no hold is made for a checkout that another process refuses.
  orderOptions.process.push({
    init(injector) {
      checkout = injector.get(Checkout);
      stock = injector.get(Stock);
    },
    onTransitionStart: async (_, to, { ctx, order }) =>
      to === "ArrangingPayment" && !isCopy(order) ? checkout.begin(ctx, order) : undefined,
    async onTransitionEnd(from, to, { ctx, order }) {
      if (isCopy(order)) return;
      if (to === "PaymentAuthorized" || to === "PaymentSettled") await checkout.paid(ctx, order, from === "ArrangingPayment");
      if (to === "Cancelled") await checkout.cancelled(ctx, order);
    },
  });

  // After the process that places the order. A capture brings no new money.
  paymentOptions.process = [
    ...(paymentOptions.process ?? [defaultPaymentProcess]),
    {
      async onTransitionEnd(from, to, { ctx, order }) {
        if ((to === "Authorized" || to === "Settled") && from !== "Authorized" && !isCopy(order)) await checkout.charged(ctx, order);
      },
    },
  ];

  orderOptions.orderInterceptors.push({
    willAddItemToOrder: (_ctx, _order, { productVariant, quantity }) => stock.whyNotInCart(productVariant, quantity),
    willAdjustOrderLine: (_ctx, _order, { orderLine, quantity }) =>
      quantity > orderLine.quantity ? stock.whyNotInCart(orderLine.productVariant, quantity) : undefined,
  });

  const display = catalogOptions.stockDisplayStrategy;
  catalogOptions.stockDisplayStrategy = {
    init: (injector) => display.init?.(injector),
    destroy: () => display.destroy?.(),
    async getStockLevel(ctx, variant, saleable) {
      const sku = skuOf(variant);
      if (sku === undefined) return display.getStockLevel(ctx, variant, saleable);
      const units = await stock.of(sku);
      return display.getStockLevel(ctx, variant, units?.state === "open" ? Math.min(units.available, saleable) : 0);
    },
  };

  // Not on every method: where the provider has charged already, a refusal would lose the record of the payment.
  const checker = new PaymentMethodEligibilityChecker({
    code: "holdfast-hold",
    description: english("Holdfast still holds the order's units"),
    args: {},
    check: async (ctx, order) => (await checkout.check(ctx, order)) ?? true,
  });
  paymentOptions.paymentMethodEligibilityCheckers = [...(paymentOptions.paymentMethodEligibilityCheckers ?? []), checker];
  return config;
}

/** Blocking handlers run in the transaction of their event, and an error rolls it back. */
export function listen(events: EventBus, checkout: Checkout): void {
  events.registerBlockingEventHandler({
    event: OrderLineEvent,
    id: "holdfast-lines",
    async handler({ ctx, order, orderLine, type }) {
      if (type === "cancelled") await checkout.reduced(ctx, order);
      else if (type === "updated" && order.state === "Modifying") await checkout.refuseGrowth(ctx, order, orderLine.productVariant.id);
    },
  });
}

/**
 * The handler, which now refuses unconfirmed orders. Vendure turns that into an error result. A `FulfillmentEvent` would come after the
 * handler has shipped, and an error there would roll back the payment of a shop that fulfills when it is paid.
 */
export function guard(handler: FulfillmentHandler, checkout: Checkout): FulfillmentHandler {
  const guarded: FulfillmentHandler = Object.create(handler);
  guarded.createFulfillment = async (ctx, orders, ...rest) => {
    await checkout.refuseUnconfirmed(ctx, orders);
    return handler.createFulfillment(ctx, orders, ...rest);
  };
  return guarded;
}

/** A seller's order repeats lines of the buyer's order, which has the hold. */
function isCopy(order: Order): boolean {
  return order.type === "Seller";
}
