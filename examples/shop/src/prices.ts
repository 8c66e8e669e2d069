// The shop's price list, in cents. Holdfast has none.

export const USUAL_PRICE = 18_000;

export function priceOf(sku: string | undefined): number {
  return sku === "aero-47" ? 20_000 : USUAL_PRICE;
}

export function euros(cents: number): string {
  return `€${cents / 100}`;
}
