// Hands the placed orders of each new call-off to the outbox. A shop's key cannot read the whole feed, so this polls availability.
//
// What it has seen is in Vendure's settings store, which outlasts a restart and needs no migration.

import { Inject, Injectable, type OnApplicationBootstrap, type OnModuleInit } from "@nestjs/common";
import { ProductVariant, RequestContext, SettingsStoreService, TransactionalConnection } from "@vendure/core";
import { Holdfast, RefusedError } from "holdfast-sdk";
import { In } from "typeorm";
import { AVAILABILITY_KEPT_MS } from "./limits.js";
import { due, HoldfastLink, PLACED } from "./link.js";

const [FIRST_START, SEEN] = ["firstStart", "seenCallOffs"];
/** In place of a log index: the SKU is retired or removed, perhaps after a call-off. */
const GONE = -1;

@Injectable()
export class CallOffWatch implements OnModuleInit, OnApplicationBootstrap {
  constructor(
    @Inject(Holdfast) private readonly holdfast: Holdfast,
    @Inject(SettingsStoreService) private readonly store: SettingsStoreService,
    @Inject(TransactionalConnection) private readonly connection: TransactionalConnection,
  ) {}

  onModuleInit(): void {
    this.store.register({ namespace: "holdfast", fields: [FIRST_START, SEEN].map((name) => ({ name, readonly: true })) });
  }

  async onApplicationBootstrap(): Promise<void> {
    await this.firstStartMs();
  }

  /** When this shop first ran a plugin that refunds call-offs. Staff may have refunded earlier cancels at the provider. */
  async firstStartMs(): Promise<number> {
    // The write fails if another process was first.
    if (!(await this.#get(FIRST_START))) await this.#set(FIRST_START, { ms: Date.now() });
    return (await this.#get<{ ms: number }>(FIRST_START))?.ms ?? Infinity;
  }

  async poll(signal: AbortSignal): Promise<void> {
    const database = this.connection.rawConnection;
    const skus = await database
      .getRepository(ProductVariant)
      .createQueryBuilder("variant")
      .select("variant.customFields.holdfastSku", "sku")
      .distinct()
      .where("variant.customFields.holdfastSku <> ''")
      .getRawMany<{ sku: string }>();
    const stored = await this.#get<[string, number][]>(SEEN);
    const seen = new Map(stored);
    for (const { sku } of skus) {
      const last = seen.get(sku);
      // After an error, the next poll asks again.
      const index = await this.holdfast.skus.availability(sku, {}, { signal }).then(
        (units) => units.call_off_index ?? (units.halt?.kind === "called_off" ? units.halt.index : undefined),
        (error) => (error instanceof RefusedError && error.code === "unknown-sku" ? GONE : last),
      );
      signal.throwIfAborted();
      if (index === last) continue;
      // On SQLite's one connection, the update would roll back with a request's transaction.
      if (database.createQueryRunner().isTransactionActive) return;
      // The first poll would otherwise read the orders of all sales that were ever retired.
      if (stored || index !== GONE) await this.#handOver(sku);
      if (index === undefined) seen.delete(sku);
      else seen.set(sku, index);
    }
    if (JSON.stringify([...seen]) !== JSON.stringify(stored)) await this.#set(SEEN, [...seen]);
  }

  async #handOver(sku: string): Promise<void> {
    await this.connection.rawConnection
      .getRepository(HoldfastLink)
      .createQueryBuilder()
      .update()
      // By then no process reuses an availability from before the call-off.
      .set({ ...due(), dueMs: Date.now() + 2 * AVAILABILITY_KEPT_MS })
      .where({ status: In(PLACED) })
      // Wildcards stand for what would need escaping. A row too many does no harm.
      .andWhere("goods LIKE :sku", { sku: `%"sku":"${sku.replace(/[^\w.-]/g, "%")}"%` })
      .execute();
  }

  #get<Value>(name: string): Promise<Value | undefined> {
    return this.store.get<Value>(RequestContext.empty(), `holdfast.${name}`);
  }

  #set(name: string, value: { ms: number } | [string, number][]): Promise<unknown> {
    return this.store.set(RequestContext.empty(), `holdfast.${name}`, value);
  }
}
