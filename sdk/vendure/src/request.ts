// Translates between Vendure's requests and Holdfast's.

import { type ID, Logger, type OrderLine, type RequestContext } from "@vendure/core";
import { RefusedError } from "holdfast-sdk";
import type { Goods } from "./goods.js";
import { REQUEST_TIMEOUT_MS } from "./limits.js";
import { LOG, skuOf, UNAVAILABLE } from "./stock.js";

/** A variant in `known` keeps that SKU, whatever its field says now. */
export function goodsOf(lines: OrderLine[], known: Goods = {}): Goods {
  const goods: Goods = {};
  for (const { productVariant, quantity } of lines) {
    const sku = known[productVariant.id]?.sku ?? skuOf(productVariant);
    if (sku) goods[productVariant.id] = { sku, quantity: quantity + (goods[productVariant.id]?.quantity ?? 0) };
  }
  return goods;
}

export function buyerOf(customerId: ID): string {
  return `vendure-${customerId}`;
}

/** Payment plugins handle a webhook with the rights of the Admin API, and without a user. Jobs and scripts have no HTTP request. */
export function isWebhook(ctx: RequestContext): boolean {
  return ctx.apiType === "admin" && !!ctx.req && !ctx.activeUserId;
}

export function soon(): AbortSignal {
  return AbortSignal.timeout(REQUEST_TIMEOUT_MS);
}

/** The code for the storefront. Only a refusal by the rules of the sale is the buyer's business; all else goes to the log. */
export function reasonOf(error: unknown, subject: string): string {
  if (error instanceof RefusedError && error.code && (error.problem.status === 409 || ["no-line", "unknown-sku"].includes(error.code)))
    return `holdfast-${error.code}`;
  Logger.warn(`${subject}: ${error}`, LOG);
  return UNAVAILABLE;
}
