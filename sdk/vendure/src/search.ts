// Makes `inStock` of Vendure's search index follow Holdfast.

import { Inject, Injectable, type OnModuleInit } from "@nestjs/common";
import {
  EventBus,
  MutableRequestContext,
  ProductVariant,
  ProductVariantEvent,
  ProductVariantService,
  type RequestContext,
  ScheduledTask,
  TransactionalConnection,
} from "@vendure/core";
import { onSale, Stock, skuOf } from "./stock.js";

export const searchTask = new ScheduledTask({
  id: "holdfast-search",
  description: "Updates the search index where its stock status differs from Holdfast's",
  schedule: "* * * * *",
  execute: ({ injector, scheduledContext }) => injector.get(Search).refresh(scheduledContext),
});

@Injectable()
export class Search implements OnModuleInit {
  constructor(
    @Inject(Stock) private readonly stock: Stock,
    @Inject(EventBus) private readonly events: EventBus,
    @Inject(ProductVariantService) private readonly variants: ProductVariantService,
    @Inject(TransactionalConnection) private readonly connection: TransactionalConnection,
  ) {}

  /**
   * The indexer asks the same method as carts and checkouts, which must not get Holdfast's number: it lacks the buyer's own hold. Only the
   * indexer has a mutable context.
   */
  onModuleInit(): void {
    const own = this.variants.getSaleableStockLevel.bind(this.variants);
    this.variants.getSaleableStockLevel = async (ctx, variant, ...rest) => {
      const sku = ctx instanceof MutableRequestContext && skuOf(variant);
      const units = sku && (await this.stock.of(sku));
      return Math.min(await own(ctx, variant, ...rest), units ? onSale(units) : Infinity);
    };
  }

  async refresh(ctx: RequestContext): Promise<{ updated: number }> {
    const index = this.connection.rawConnection.entityMetadatas.find(({ name }) => name === "SearchIndexItem");
    if (!index?.findColumnWithPropertyName("inStock")) return { updated: 0 };
    const indexedAs = (inStock: boolean) =>
      this.connection
        .getRepository(ctx, ProductVariant)
        .createQueryBuilder("variant")
        .innerJoin(index.name, "item", "item.productVariantId = variant.id AND item.inStock = :inStock", { inStock })
        .where("variant.customFields.holdfastSku <> ''")
        .getMany();
    const stale: ProductVariant[] = [];
    for (const inStock of [true, false])
      for (const variant of await indexedAs(inStock)) {
        const units = await this.stock.of(skuOf(variant) ?? "");
        if (units && onSale(units) > 0 !== inStock) stale.push(variant);
      }
    if (stale.length > 0) await this.events.publish(new ProductVariantEvent(ctx, stale, "updated"));
    return { updated: stale.length };
  }
}
