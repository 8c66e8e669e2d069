// Checks the hold before Stripe's plugin begins a payment. That plugin asks the eligibility checkers, but ignores their answers.

import { type CallHandler, type ExecutionContext, Inject, Injectable, type NestInterceptor } from "@nestjs/common";
import { ActiveOrderService, IllegalOperationError, internal_getRequestContext } from "@vendure/core";
import type { Observable } from "rxjs";
import { Checkout } from "./checkout.js";

@Injectable()
export class Intents implements NestInterceptor {
  constructor(
    @Inject(Checkout) private readonly checkout: Checkout,
    @Inject(ActiveOrderService) private readonly activeOrders: ActiveOrderService,
  ) {}

  async intercept(context: ExecutionContext, next: CallHandler): Promise<Observable<unknown>> {
    if (context.getHandler().name === "createStripePaymentIntent" && context.getType<string>() === "graphql") {
      // The third argument of a resolver is GraphQL's context.
      const ctx = internal_getRequestContext(context.getArgByIndex(2).req, context);
      const order = ctx.session && (await this.activeOrders.getActiveOrder(ctx, undefined));
      const reason = order && (await this.checkout.check(ctx, order));
      if (reason) throw new IllegalOperationError(reason);
    }
    return next.handle();
  }
}
