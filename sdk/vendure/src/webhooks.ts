// Runs around the webhooks of Vendure's plugins for Stripe and Mollie, so that each charge gets exactly one payment, or else a note.
//
// Both plugins move the order to `ArrangingPayment` and add the payment, without a lock. Two deliveries at once would record one charge
// twice. Mollie's also has no transaction, which Vendure refuses. No hook reaches these calls, so two methods of `OrderService` are
// wrapped. They change only for these webhooks.

import { type CallHandler, type ExecutionContext, Inject, Injectable, type NestInterceptor, type OnModuleInit } from "@nestjs/common";
import { assertFound, isGraphQlErrorResult, OrderService, type RequestContext, TransactionalConnection } from "@vendure/core";
import { from, lastValueFrom, type Observable } from "rxjs";
import { MAX_MOLLIE_WEBHOOKS } from "./limits.js";
import { Providers, stripeCharge } from "./providers.js";

type Request = NonNullable<RequestContext["req"]>;
type Response = NonNullable<Request["res"]>;
type Handle = () => Promise<unknown>;

interface Delivery {
  chargeId: string;
  /** Stripe's plugin finds the order by this code, but pays by an id, which is not that of a placeholder. */
  orderCode?: string;
  isRecorded?: boolean;
}

@Injectable()
export class Webhooks implements NestInterceptor, OnModuleInit {
  readonly #deliveries = new WeakMap<Request, Delivery>();
  /** The last webhook of each queue. Those of one charge share a queue. */
  readonly #queues: Promise<unknown>[] = [];

  constructor(
    @Inject(Providers) private readonly providers: Providers,
    @Inject(OrderService) private readonly orders: OrderService,
    @Inject(TransactionalConnection) private readonly connection: TransactionalConnection,
  ) {}

  onModuleInit(): void {
    const { orders } = this;
    const [move, add] = [orders.transitionToState.bind(orders), orders.addPaymentToOrder.bind(orders)];
    const deliveryOf = ({ req }: RequestContext) => req && this.#deliveries.get(req);

    // The move waits for the transaction of the payment.
    orders.transitionToState = (ctx, id, state) =>
      state === "ArrangingPayment" && deliveryOf(ctx) ? assertFound(orders.findOne(ctx, id, [])) : move(ctx, id, state);

    orders.addPaymentToOrder = async (outer, namedId, input) => {
      const delivery = deliveryOf(outer);
      if (!delivery) return add(outer, namedId, input);
      const result = await this.connection.withTransaction(outer, async (ctx) => {
        const id = delivery.orderCode ? (await assertFound(orders.findOneByCode(ctx, delivery.orderCode, []))).id : namedId;
        const isRepeated = await this.providers.lockAndFind(ctx, id, delivery.chargeId);
        const order = await assertFound(orders.findOne(ctx, id, []));
        if (isRepeated) return order;
        const isReady = order.state === "ArrangingPayment" || order.state === "ArrangingAdditionalPayment";
        const moved = isReady ? order : await move(ctx, id, "ArrangingPayment");
        return isGraphQlErrorResult(moved) ? moved : add(ctx, id, input);
      });
      delivery.isRecorded = !isGraphQlErrorResult(result);
      return result;
    };
  }

  intercept(context: ExecutionContext, next: CallHandler): Observable<unknown> {
    const controller = context.getType() === "http" && context.getClass().name;
    const handle = () => lastValueFrom(next.handle(), { defaultValue: undefined });
    const http = context.switchToHttp();
    if (controller === "StripeController") return from(this.#stripe(http.getRequest(), http.getResponse(), handle));
    if (controller === "MollieController") return from(this.#mollie(http.getRequest(), handle));
    return next.handle();
  }

  async #stripe(request: Request, response: Response, handle: Handle): Promise<unknown> {
    const charge = stripeCharge(request.body);
    if (!charge) return handle();
    const delivery = this.#begin(request, { chargeId: charge.id, orderCode: charge.orderCode });
    const note = async () => {
      const isLost = !delivery.isRecorded && (await this.providers.isFromStripe(request.body, request.get("stripe-signature") ?? ""));
      if (isLost) await this.providers.noteIfLost(charge);
    };
    // The plugin's answer waits for the note, so that Stripe repeats the webhook after a crash. Only its first answer counts.
    const { send } = response;
    let answer: { status: number; body: unknown } | undefined;
    response.send = (body) => {
      answer ??= { status: response.statusCode, body };
      return response;
    };
    const result = await handle()
      .finally(() => Object.assign(response, { send }))
      .finally(note);
    if (answer) response.status(answer.status).send(answer.body);
    return result;
  }

  #mollie(request: Request, handle: Handle): Promise<unknown> {
    const id: unknown = request.body?.id;
    const { channelToken, paymentMethodId } = request.params;
    if (typeof id !== "string" || !id || typeof channelToken !== "string" || typeof paymentMethodId !== "string") return handle();
    const delivery = this.#begin(request, { chargeId: id });
    const note = async () => {
      const charge = delivery.isRecorded ? undefined : await this.providers.mollieCharge(channelToken, paymentMethodId, id);
      if (charge) await this.providers.noteIfLost(charge);
    };
    const queue = Buffer.from(id).reduce((sum, byte) => sum + byte, 0) % MAX_MOLLIE_WEBHOOKS;
    const done = (this.#queues[queue] ?? Promise.resolve()).then(() => handle().finally(note));
    this.#queues[queue] = done.catch(() => {});
    return done;
  }

  #begin(request: Request, delivery: Delivery): Delivery {
    this.#deliveries.set(request, delivery);
    return delivery;
  }
}
