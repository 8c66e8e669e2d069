// The part of a Vendure order that Holdfast sells.

export interface Units {
  sku: string;
  quantity: number;
}

/** Units by the id of their variant. */
export type Goods = Record<string, Units>;

export function total(units: readonly { quantity: number }[]): number {
  return units.reduce((sum, { quantity }) => sum + quantity, 0);
}

/** One line for each SKU that has units, sorted by SKU. Several variants may share one. */
export function linesOf(units: Goods | readonly Units[]): Units[] {
  const sums = new Map<string, number>();
  for (const { sku, quantity } of Object.values(units)) sums.set(sku, (sums.get(sku) ?? 0) + quantity);
  const lines = [...sums].map(([sku, quantity]) => ({ sku, quantity }));
  return lines.filter((line) => line.quantity > 0).sort((a, b) => (a.sku < b.sku ? -1 : 1));
}

/** What `has` has beyond `wanted`. */
export function surplus(has: Goods | readonly Units[], wanted: Goods | readonly Units[]): Units[] {
  return linesOf([...Object.values(has), ...Object.values(wanted).map(({ sku, quantity }) => ({ sku, quantity: -quantity }))]);
}
