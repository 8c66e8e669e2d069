// Where Vendure calls the plugin.

import {
  Customer,
  defaultPaymentProcess,
  type EventBus,
  type FulfillmentHandler,
  LanguageCode,
  LoginEvent,
  type Order,
  OrderEvent,
  OrderLineEvent,
  PaymentMethodEligibilityChecker,
  ProductVariantEvent,
  type ProductVariantService,
  type RuntimeVendureConfig,
  UserInputError,
} from "@vendure/core";
import type { Changes } from "./changes.js";
import { Checkout } from "./checkout.js";
import { Payments } from "./payments.js";
import { isWebhook } from "./request.js";
import { searchTask } from "./search.js";
import { onSale, Stock, skuOf } from "./stock.js";

export function configure(config: RuntimeVendureConfig): RuntimeVendureConfig {
  const { customFields, orderOptions, catalogOptions, paymentOptions, schedulerOptions } = config;
  const english = (value: string) => [{ languageCode: LanguageCode.en, value }];
  let checkout: Checkout;
  let payments: Payments;
  let stock: Stock;

  // These are the caller's own lists, and Vendure calls this twice if it migrates before it starts.
  customFields.ProductVariant = [...customFields.ProductVariant];
  orderOptions.process = [...orderOptions.process];
  orderOptions.orderInterceptors = [...orderOptions.orderInterceptors];
  schedulerOptions.tasks = [...(schedulerOptions.tasks ?? []), searchTask];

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
      payments = injector.get(Payments);
      stock = injector.get(Stock);
    },
    // A webhook moves the order after the charge. A refusal would lose the record of the payment.
    onTransitionStart: async (from, to, { ctx, order }) =>
      to === "ArrangingPayment" && !isCopy(order) && !isWebhook(ctx) ? checkout.begin(ctx, order, from === "Draft") : undefined,
    async onTransitionEnd(from, to, { ctx, order }) {
      if (isCopy(order)) return;
      if (to === "PaymentAuthorized" || to === "PaymentSettled") await payments.paid(ctx, order, from === "ArrangingPayment");
      if (to === "Cancelled") await payments.cancelled(ctx, order);
      if (from === "Modifying") await payments.review(ctx, order);
    },
  });

  // After the process that places the order. A capture brings no new money.
  paymentOptions.process = [
    ...(paymentOptions.process ?? [defaultPaymentProcess]),
    {
      async onTransitionEnd(from, to, { ctx, order }) {
        if ((to === "Authorized" || to === "Settled") && from !== "Authorized" && !isCopy(order)) await payments.charged(ctx, order);
      },
    },
  ];

  orderOptions.orderInterceptors.push({
    willAddItemToOrder: (_ctx, _order, { productVariant, quantity }) => stock.whyNotInCart(productVariant, quantity),
    async willAdjustOrderLine(ctx, order, { orderLine, quantity }) {
      if (quantity > orderLine.quantity) return stock.whyNotInCart(orderLine.productVariant, quantity);
      if (quantity === 0) await checkout.removing(ctx, order, orderLine);
    },
    // `removeAllOrderLines` has no event.
    willRemoveItemFromOrder: (ctx, order, line) => checkout.removing(ctx, order, line),
  });

  const display = catalogOptions.stockDisplayStrategy;
  catalogOptions.stockDisplayStrategy = {
    init: (injector) => display.init?.(injector),
    destroy: () => display.destroy?.(),
    async getStockLevel(ctx, variant, saleable) {
      const sku = skuOf(variant);
      if (sku === undefined) return display.getStockLevel(ctx, variant, saleable);
      return display.getStockLevel(ctx, variant, Math.min(onSale(await stock.of(sku)), saleable));
    },
  };

  // Where the provider has charged already, a refusal would lose the record of the payment. So a webhook passes, and the shop chooses
  // the methods.
  const checker = new PaymentMethodEligibilityChecker({
    code: "holdfast-hold",
    description: english("Holdfast still holds the order's units"),
    args: {},
    check: async (ctx, order) => isWebhook(ctx) || ((await checkout.check(ctx, order)) ?? true),
  });
  paymentOptions.paymentMethodEligibilityCheckers = [...(paymentOptions.paymentMethodEligibilityCheckers ?? []), checker];
  return config;
}

/** Blocking handlers run in the transaction of their event, and an error rolls it back. */
export function listen(events: EventBus, checkout: Checkout, changes: Changes, variants: ProductVariantService): void {
  events.registerBlockingEventHandler({
    event: OrderLineEvent,
    id: "holdfast-lines",
    async handler({ ctx, order, orderLine, type }) {
      if (type === "cancelled") await changes.reduced(ctx, order);
      else if (type === "updated" && order.state === "Modifying") await changes.updated(ctx, order, orderLine.productVariant.id);
    },
  });
  events.registerBlockingEventHandler({
    event: OrderEvent,
    id: "holdfast-changes",
    async handler({ ctx, entity: order, type, input }) {
      if (type !== "updated" || isCopy(order)) return;
      if (input instanceof Customer) await changes.moved(ctx, order, input);
      else if (input && "dryRun" in input) await changes.modified(ctx, order, !!(input.refund || input.refunds?.length));
    },
  });
  events.registerBlockingEventHandler({
    event: LoginEvent,
    id: "holdfast-sign-in",
    handler: ({ ctx, user }) => checkout.signedIn(ctx, user),
  });
  events.registerBlockingEventHandler({
    event: ProductVariantEvent,
    id: "holdfast-tracking",
    async handler({ ctx, entity, input }) {
      const inputs = Array.isArray(input) ? input : [];
      if (!inputs.some((one) => typeof one === "object" && one.customFields?.holdfastSku)) return;
      for (const variant of entity)
        if (skuOf(variant) && (await variants.getSaleableStockLevel(ctx, variant)) < Number.MAX_SAFE_INTEGER)
          throw new UserInputError(`Holdfast SKU: set trackInventory of ${variant.sku} to FALSE, or Vendure's own stock limits it too.`);
    },
  });
}

/**
 * The handler, which now refuses unconfirmed orders. Vendure turns that into an error result. A `FulfillmentEvent` would come after the
 * handler has shipped, and an error there would roll back the payment of a shop that fulfills when it is paid.
 */
export function guard(handler: FulfillmentHandler, changes: Changes): FulfillmentHandler {
  const guarded: FulfillmentHandler = Object.create(handler);
  guarded.createFulfillment = async (ctx, orders, ...rest) => {
    await changes.refuseUnconfirmed(ctx, orders);
    return handler.createFulfillment(ctx, orders, ...rest);
  };
  return guarded;
}

/** A seller's order repeats lines of the buyer's order, which has the hold. */
function isCopy(order: Order): boolean {
  return order.type === "Seller";
}
