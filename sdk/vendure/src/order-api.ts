// The fields that the plugin adds to both of Vendure's APIs.

import { Inject } from "@nestjs/common";
import { Ctx, type Order, type RequestContext } from "@vendure/core";
import { parse } from "graphql";
import { Checkout } from "./checkout.js";
import { Parent, ResolveField, Resolver } from "./decorators.js";

export const orderTypes = `
  extend type Order {
    "When the hold of this unpaid order ends. Null if it has none."
    holdfastExpiresAt: DateTime
  }
  extend type OrderStateTransitionError {
    "The variants that Holdfast has refused, such as one that is sold out. Others may be refused next."
    holdfastVariantIds: [ID!]!
  }
`;

export const adminSchema = parse(orderTypes);

@Resolver("Order")
export class OrderResolver {
  constructor(@Inject(Checkout) private readonly checkout: Checkout) {}

  @ResolveField()
  holdfastExpiresAt(@Ctx() ctx: RequestContext, @Parent() order: Order) {
    return this.checkout.expiry(ctx, order.id);
  }
}

@Resolver("OrderStateTransitionError")
export class RefusalResolver {
  constructor(@Inject(Checkout) private readonly checkout: Checkout) {}

  @ResolveField()
  holdfastVariantIds(@Ctx() ctx: RequestContext) {
    return this.checkout.refused(ctx);
  }
}
