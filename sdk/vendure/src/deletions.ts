// Runs around the deletion of an order: of either cart at a sign-in, of a draft, or by the shop's own code.
//
// The order's notes and its row would be deleted with it. Vendure's event comes after that, so `deleteOrder` is wrapped.

import { Inject, Injectable, type OnModuleInit } from "@nestjs/common";
import { OrderService, TransactionalConnection } from "@vendure/core";
import { Checkout } from "./checkout.js";
import { HoldfastLink } from "./link.js";
import { Providers, UNRECORDED } from "./providers.js";
import { Staff } from "./staff.js";

const KEPT = "This order has a note about a charge without a payment. Return the money, and delete that note first.";
/** A payment prevents the deletion with this SQLSTATE. A sign-in then cancels the cart instead. */
const FOREIGN_KEY_VIOLATION = "23503";

@Injectable()
export class Deletions implements OnModuleInit {
  constructor(
    @Inject(Checkout) private readonly checkout: Checkout,
    @Inject(Providers) private readonly providers: Providers,
    @Inject(Staff) private readonly staff: Staff,
    @Inject(OrderService) private readonly orders: OrderService,
    @Inject(TransactionalConnection) private readonly connection: TransactionalConnection,
  ) {}

  onModuleInit(): void {
    const remove = this.orders.deleteOrder.bind(this.orders);
    this.orders.deleteOrder = (outer, order) =>
      this.connection.withTransaction(outer, async (ctx) => {
        const id = typeof order === "object" ? order.id : order;
        await this.providers.lock(ctx, { id });
        if ((await this.staff.notes(ctx, id)).some((note) => note.includes(UNRECORDED)))
          throw Object.assign(new Error(KEPT), { code: FOREIGN_KEY_VIOLATION });
        const link = await this.connection.getRepository(ctx, HoldfastLink).findOneBy({ orderId: id, status: "held" });
        await remove(ctx, order);
        if (link) await this.checkout.release(link);
      });
  }
}
