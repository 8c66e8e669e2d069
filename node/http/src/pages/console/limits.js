// The bounds of the console, and those of the cluster that it checks before it sends anything.

export const POLL_MS = 1000;
/** How often it asks what the caller may do: the cluster may change its mode. */
export const CALLER_EVERY_MS = 10_000;
/** How often it asks whether a sale has closed items. A table may have many sales. */
export const CLOSED_ITEMS_EVERY_MS = 10_000;
export const READ_WITHIN_MS = 10_000;
export const OVERVIEW_WITHIN_MS = 4000;
/** A node may take 15 s to answer a change of members. */
export const CHANGE_WITHIN_MS = 20_000;
/** Attempts of one call of a long job, such as an import or an export. */
export const ATTEMPTS = 4;
/** The cluster keeps the key of a partial cancellation for a day. After that, a repeat would cancel again. */
export const REPEAT_WITHIN_MS = 12 * 3_600_000;
/** A browser has six connections to a host, and the overview needs one. */
export const CALLS_AT_ONCE = 5;
export const ROWS_ON_A_PAGE = 50;
export const SUGGESTIONS = 20;
export const LAST_CLOSED_SALES = 3;
/** How long after its closing a sale is offered first at the door. Yesterday's show must not be. */
export const LAST_CLOSED_MS = 12 * 3_600_000;
/** How long after its closing the console lets door staff sell. A festival may stop selling online days before its last night. */
export const DOOR_SELLS_MS = 7 * 86_400_000;
export const PREVIEW_ROWS = 20;
/** Seats that a sentence names before it counts the others. */
export const NAMED_SEATS = 20;
/** Items that one warning names. */
export const WARNED_SKUS = 5;
/** Replaced orders whose payments are read for their successor: a whole chain. */
export const EARLIER_ORDERS = 100;
/** Pages that one search for orders reads before it asks whether to go on: a page may be empty. */
export const PAGES_AT_ONCE = 5;
export const LARGEST_PAGE = 1000;
/** An export is put together in the browser's memory. */
export const MAX_EXPORT_ROWS = 1_000_000;
/** A list of buyers to remove is read in the browser's memory. */
export const MAX_LISTED_BUYERS = 100_000;
export const MAX_BUYERS_FILE_BYTES = 64 << 20;
/** Buyers that a result names before it counts the others. */
export const NAMED_BUYERS = 3;
/** The longest address that carries a job. Every browser takes this much. */
export const MAX_ADDRESS_CHARS = 60_000;

export const MAX_UPLOAD_BYTES = 4 << 20;
/** A node may take 35 s to read an upload. */
export const UPLOAD_WITHIN_MS = 45_000;
/** The pause in typing after which a list is read again. */
export const TYPING_MS = 300;

export const MAX_PAYMENT_CHARS = 255;
/** Expired orders of a buyer that the box office names. */
export const NAMED_EXPIRED = 5;
export const MAX_REMOVED_AT_ONCE = 1000;
export const MAX_BUYER_CHARS = 255;
export const MAX_ORDER_LINES = 16;
export const MAX_LINE_UNITS = 1000;
export const MAX_SKU_BYTES = 128;
export const MAX_TITLE_CHARS = 500;
export const MAX_STOCK = 1e12;
export const MAX_BUYER_LIMIT = 2 ** 32 - 1;
export const MAX_SALE_SKUS = 256;
export const MAX_PRESALES = 8;
export const MAX_PLACE_UNITS = 16;
export const DEFAULT_PLACES = 1_000_000;
export const MAX_PLACES = 50_000_000;
export const MAX_PER_SECOND = 1_000_000;
export const MAX_BEACON_BYTES = 500;
export const MAX_NOTICE_CHARS = 500;
export const MAX_BLOCK_SEATS = 1000;
export const MAX_STOPS = 65;
export const MAX_STOP_BYTES = 64;
/** The largest amount of money that the cluster takes. */
export const MAX_AMOUNT = 9_999_999_999_999;
