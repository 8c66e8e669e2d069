// Availability, shared by all requests of this process. While Holdfast is down, requests fail at once and keep no transaction open.

import { Inject, Injectable } from "@nestjs/common";
import { Logger, type ProductVariant } from "@vendure/core";
import { type Availability, Holdfast } from "holdfast-sdk";
import { AVAILABILITY_KEPT_MS, FAIL_FAST_MS, REQUEST_TIMEOUT_MS } from "./limits.js";

export const LOG = "HoldfastPlugin";

interface Reading {
  value?: Availability;
  at: number;
  next?: Promise<Availability | undefined>;
}

@Injectable()
export class Stock {
  /** At most one for each SKU that a variant names. */
  readonly #readings = new Map<string, Reading>();

  constructor(@Inject(Holdfast) private readonly holdfast: Holdfast) {}

  /** Undefined if Holdfast does not answer, or has no such SKU. */
  async of(sku: string): Promise<Availability | undefined> {
    const last = this.#readings.get(sku) ?? { at: -Infinity };
    this.#readings.set(sku, last);
    const age = performance.now() - last.at;
    if (age < AVAILABILITY_KEPT_MS) return last.value;
    last.next ??= this.#read(sku);
    return !last.value && age < FAIL_FAST_MS ? undefined : last.next;
  }

  async #read(sku: string): Promise<Availability | undefined> {
    const value = await this.holdfast.skus.availability(sku, {}, { signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS) }).catch((error) => {
      Logger.warn(`Cannot read the availability of ${sku}: ${error}`, LOG);
      return undefined;
    });
    this.#readings.set(sku, { value, at: performance.now() });
    return value;
  }
}

/** The variant's SKU in Holdfast, if it has one. */
export function skuOf(variant: ProductVariant): string | undefined {
  return (variant.customFields as { holdfastSku?: string | null } | undefined)?.holdfastSku || undefined;
}
