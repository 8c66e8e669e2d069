// Reads the charge that a webhook of Stripe or Mollie reports, and adds a note if Vendure has no payment for it. Their plugins only log a
// charge for an order that is cancelled, is paid already or cannot check out, and they fail if the order was deleted.

import { Inject, Injectable } from "@nestjs/common";
import {
  Channel,
  type ID,
  Order,
  OrderService,
  PaymentMethod,
  type RequestContext,
  RequestContextService,
  TransactionalConnection,
} from "@vendure/core";
import { Staff } from "./staff.js";

/** Part of each note about a charge without a payment. */
export const UNRECORDED = "and Vendure has not recorded it";

export interface Charge {
  provider: "Stripe" | "Mollie";
  /** The provider's id, which is the `transactionId` of Vendure's payment. */
  id: string;
  orderCode: string;
  channelToken: string;
}

/** The charge in the raw body of a webhook. Its signature is not checked yet. */
export function stripeCharge(body: unknown): Charge | undefined {
  try {
    const { type, data } = JSON.parse(String(body));
    const { orderCode, channelToken } = data.object.metadata;
    const charge = { provider: "Stripe" as const, id: data.object.id, orderCode, channelToken };
    const isComplete = Object.values(charge).every((value) => typeof value === "string" && value);
    return type === "payment_intent.succeeded" && isComplete ? charge : undefined;
  } catch {
    return undefined;
  }
}

@Injectable()
export class Providers {
  constructor(
    @Inject(Staff) private readonly staff: Staff,
    @Inject(OrderService) private readonly orders: OrderService,
    @Inject(RequestContextService) private readonly contexts: RequestContextService,
    @Inject(TransactionalConnection) private readonly connection: TransactionalConnection,
  ) {}

  /** Stripe's plugin checks the signature only if it finds the order, and if its method is enabled and eligible. */
  async isFromStripe(body: Buffer, signature: string): Promise<boolean> {
    // Only shops with Stripe have the package. The check needs no API key.
    const Stripe: new (apiKey: string) => import("stripe").Stripe = require("stripe");
    const { webhooks } = new Stripe("unused");
    return (await this.#methods.find()).some((method) => {
      const secret = argumentOf(method, "stripe", "webhookSecret");
      try {
        return !!secret && !!webhooks.constructEvent(body, signature, secret);
      } catch {
        return false;
      }
    });
  }

  /** Mollie's webhook has only an id, and anybody can send it. So this asks Mollie, as its plugin does. */
  async mollieCharge(channelToken: string, methodId: ID, id: string): Promise<Charge | undefined> {
    const apiKey = argumentOf(await this.#methods.findOneBy({ id: methodId }), "mollie-payment-handler", "apiKey");
    if (!apiKey) return;
    // Only shops with Mollie have the package.
    const { createMollieClient }: typeof import("@mollie/api-client") = require("@mollie/api-client");
    const { status, description } = await createMollieClient({ apiKey }).payments.get(id);
    return ["paid", "authorized"].includes(status) ? { provider: "Mollie", id, orderCode: description, channelToken } : undefined;
  }

  /** Works in the default channel, which has all orders. The charge's channel may have been deleted, or have a new token. */
  async noteIfLost(charge: Charge): Promise<void> {
    const { provider, id, orderCode: code } = charge;
    await this.connection.withTransaction(await this.contexts.create({ apiType: "admin" }), async (ctx) => {
      // This waits for a deletion that has begun.
      await this.lock(ctx, { code });
      const order = (await this.connection.getRepository(ctx, Order).findOneBy({ code })) ?? (await this.#placeholder(ctx, charge));
      if (await this.lockAndFind(ctx, order.id, id)) return;
      const advice = `Unless a payment with this id appears, return the money at ${provider}.`;
      await this.staff.alertOnce(ctx, order, `${provider} has charged ${id} for order ${code}, ${UNRECORDED}. ${advice}`);
    });
  }

  /** Locks the order until the transaction ends. */
  async lock(ctx: RequestContext, order: { id: ID } | { code: string }): Promise<void> {
    await this.connection.getRepository(ctx, Order).update(order, { updatedAt: () => "CURRENT_TIMESTAMP" });
  }

  /** Locks the order, and returns whether it has a payment for the charge. */
  async lockAndFind(ctx: RequestContext, orderId: ID, chargeId: string): Promise<boolean> {
    await this.lock(ctx, { id: orderId });
    return (await this.orders.getOrderPayments(ctx, orderId)).some(({ transactionId }) => transactionId === chargeId);
  }

  /** An empty, cancelled order with the missing one's code. `OrderService` would choose the code, and announce a new cart. */
  async #placeholder(ctx: RequestContext, { provider, orderCode: code, channelToken }: Charge): Promise<Order> {
    const channels = await this.connection.getRepository(ctx, Channel).findBy([{ id: ctx.channelId }, { token: channelToken }]);
    const empty = { couponCodes: [], shippingAddress: {}, billingAddress: {}, subTotal: 0, subTotalWithTax: 0 };
    const fields = { ...empty, code, channels, active: false, currencyCode: ctx.currencyCode };
    const order = await this.connection.getRepository(ctx, Order).save(new Order({ ...fields, state: "Cancelled" }));
    const causes = `It was deleted, as at a sign-in, or belongs to another shop with the same account at ${provider}.`;
    await this.staff.alert(ctx, order, `Vendure had no order ${code}, so this empty one keeps the notes about its charges. ${causes}`);
    return order;
  }

  get #methods() {
    return this.connection.rawConnection.getRepository(PaymentMethod);
  }
}

function argumentOf(method: PaymentMethod | null, handler: string, name: string): string | undefined {
  return method?.handler.code === handler ? method.handler.args.find((argument) => argument.name === name)?.value : undefined;
}
