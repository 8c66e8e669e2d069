// Reads the charge that a webhook of Stripe or Mollie reports, and adds a note if Vendure has no payment for it. Their plugins only log a
// charge for an order that is cancelled, is paid already or cannot check out.

import { Inject, Injectable } from "@nestjs/common";
import {
  type ID,
  Order,
  OrderService,
  PaymentMethodService,
  type RequestContext,
  RequestContextService,
  TransactionalConnection,
} from "@vendure/core";
import { Staff } from "./staff.js";

export interface Charge {
  provider: "Stripe" | "Mollie";
  /** The provider's id, which is the `transactionId` of Vendure's payment. */
  id: string;
  orderCode: string;
  channelToken: string;
}

/** The charge in the raw body of a webhook. Stripe's plugin checks the signature. */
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
    @Inject(PaymentMethodService) private readonly methods: PaymentMethodService,
    @Inject(RequestContextService) private readonly contexts: RequestContextService,
    @Inject(TransactionalConnection) private readonly connection: TransactionalConnection,
  ) {}

  /** Mollie's webhook has only an id, and anybody can send it. So this asks Mollie, as its plugin does. */
  async mollieCharge(channelToken: string, methodId: ID, id: string): Promise<Charge | undefined> {
    const method = await this.methods.findOne(await this.#context(channelToken), methodId);
    const apiKey = method?.handler.code === "mollie-payment-handler" && method.handler.args.find(({ name }) => name === "apiKey")?.value;
    if (!apiKey) return;
    // Only shops with Mollie have the package.
    const { createMollieClient }: typeof import("@mollie/api-client") = require("@mollie/api-client");
    const { status, description } = await createMollieClient({ apiKey }).payments.get(id);
    return ["paid", "authorized"].includes(status) ? { provider: "Mollie", id, orderCode: description, channelToken } : undefined;
  }

  async noteIfLost({ provider, id, orderCode, channelToken }: Charge): Promise<void> {
    await this.connection.withTransaction(await this.#context(channelToken), async (ctx) => {
      const order = await this.orders.findOneByCode(ctx, orderCode, []);
      if (!order || (await this.lockAndFind(ctx, order.id, id))) return;
      const advice = `Unless a payment with this id appears, return the money at ${provider}.`;
      await this.staff.alertOnce(
        ctx,
        order,
        `${provider} has charged ${id} for order ${orderCode}, and Vendure has not recorded it. ${advice}`,
      );
    });
  }

  /** Locks the order until the transaction ends. Returns whether it has a payment for the charge. */
  async lockAndFind(ctx: RequestContext, orderId: ID, chargeId: string): Promise<boolean> {
    await this.connection.getRepository(ctx, Order).update(orderId, { updatedAt: () => "CURRENT_TIMESTAMP" });
    return (await this.orders.getOrderPayments(ctx, orderId)).some(({ transactionId }) => transactionId === chargeId);
  }

  #context(channelOrToken: string): Promise<RequestContext> {
    return this.contexts.create({ apiType: "admin", channelOrToken });
  }
}
