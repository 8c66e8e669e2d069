// Walks over the pages of a list.

import { ProtocolError, UsageError } from "./errors.js";

/** Every item from `start` on. A page may be empty although a next one exists. With `polls`, a cursor may repeat. */
export async function* walk<Cursor, Page extends { next?: Cursor | null }, Item>(
  start: Cursor | undefined,
  read: (cursor: Cursor | undefined) => Promise<Page>,
  items: (page: Page) => Item[],
  polls = false,
): AsyncGenerator<Item, void> {
  for (let cursor = start; ; ) {
    const page = await read(cursor);
    yield* items(page);
    if (page.next === undefined || page.next === null) return;
    if (page.next === cursor && !polls) throw new ProtocolError("a page names itself as the next one");
    cursor = page.next;
  }
}

/** The items of a page, unless lost history may have taken some. `method` reads one page. */
export function complete<Item>(items: Item[], gaps: unknown[] | undefined, method: string): Item[] {
  if (gaps?.length) throw new UsageError(`The list is incomplete. A part of history is lost. ${method} reads it as it is.`);
  return items;
}

/** The refunds of a page, unless their call-off has units left. */
export function finished<Item>(refunds: Item[], unitsLeft: number | null | undefined): Item[] {
  if (!unitsLeft) return refunds;
  const advice = "callOffProgress says what must happen to them. refundsPage reads the list as it is.";
  throw new UsageError(`The list of refunds is incomplete. Orders still have ${unitsLeft} units: ${advice}`);
}
