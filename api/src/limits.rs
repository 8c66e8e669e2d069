//! Bounds of the contract, the same on every node. A request that exceeds one is refused as `malformed` or `too-large`.

/// Longest buyer name, in bytes; the shortest is 1.
pub const MAX_NAME_BYTES: usize = 64;
/// Longest buyer id, in bytes; the shortest is 1.
pub const MAX_BUYER_BYTES: usize = 255;
/// Longest SKU name, in bytes; the shortest is 1.
pub const MAX_SKU_BYTES: usize = 128;
/// Longest idempotency key, in bytes; the shortest is 1.
pub const MAX_KEY_BYTES: usize = 255;
/// Most stock of one SKU, in units.
pub const MAX_STOCK: u64 = 1_000_000_000_000;
/// Most units of one line; the fewest is 1.
pub const MAX_QUANTITY: u32 = 1_000;
/// Most lines of one order; the fewest is 1.
pub const MAX_LINES: usize = 16;
/// Most tickets of one line of buyers, and of all together.
pub const MAX_PLACES: u32 = 50_000_000;
/// Most tickets of a line whose settings name no limit.
pub const DEFAULT_PLACES: u32 = 1_000_000;
/// Most units of one place.
pub const MAX_PLACE_QUANTITY: u32 = 16;
/// Longest tag of a place, in bytes; the shortest is 1.
pub const MAX_TAG_BYTES: usize = 64;
/// Longest notice of a line, in characters; the shortest is 1.
pub const MAX_NOTICE_CHARS: usize = 500;
/// Most buyers in one removal from a line, and most ids in one look-up of imported orders.
pub const MAX_LISTED_NAMES: usize = 1_000;
/// Most choices of one place in the line of a sale; the fewest is 1.
pub const MAX_CHOICES: usize = 4;
/// Most SKUs from goods up to their topmost sale, both included.
pub const MAX_PATH: usize = 3;
/// Most SKUs under a topmost sale.
pub const MAX_SALE_SKUS: usize = 256;
/// Most presales of one SKU.
pub const MAX_PRESALES: usize = 8;
/// Longest name of a presale, in bytes; the shortest is 1.
pub const MAX_PRESALE_NAME_BYTES: usize = 64;
/// Most seats of one party: the lines of an order that share a map.
pub const MAX_PARTY_SEATS: usize = 16;
/// Most seats of one row of a plan; the fewest is 1.
pub const MAX_ROW_SEATS: usize = 64;
/// Most seats of one plan.
pub const MAX_PLAN_SEATS: usize = 65_536;
/// Longest body with a plan, in bytes.
pub const MAX_PLAN_BYTES: usize = 4 << 20;
/// Largest file of an upload, in bytes.
pub const MAX_UPLOAD_BYTES: usize = 4 << 20;
/// Longest body of an upload, in bytes: its file in base64, and its options.
pub const MAX_UPLOAD_BODY_BYTES: usize = MAX_UPLOAD_BYTES.div_ceil(3) * 4 + (16 << 10);
/// Most rows of an uploaded list of items.
pub const MAX_UPLOAD_ROWS: usize = 10_000;
/// Most stops of a train; the fewest is 2.
pub const MAX_STOPS: usize = 65;
/// Most seats that one adjustment blocks or unblocks.
pub const MAX_BLOCK_SEATS: usize = 1_000;
/// Longest wait of one read of a place, in milliseconds.
pub const MAX_WAIT_MS: u64 = 30_000;
/// Longest beacon of a draw, and longest number, in bytes.
pub const MAX_BEACON_BYTES: usize = 500;
/// Most numbers in the format of a beacon, and most digits behind its point.
pub const MAX_FORMAT_NUMBERS: u16 = 100;
/// Length of a place's receipt, in bytes.
pub const RECEIPT_BYTES: usize = 16;
/// Most orders of one batch; the fewest is 1.
pub const MAX_BATCH_ORDERS: usize = 8_192;
/// Most confirms of one batch; the fewest is 1.
pub const MAX_BATCH_CONFIRMS: usize = 256;
/// Longest order of a batch without names or keys above [`MAX_NAME_BYTES`] and without terms of its own, written as JSON without spaces: a
/// quotation mark or backslash in a key or a buyer's name takes two bytes. A full batch of such orders fits into a body.
pub const MAX_BATCH_ORDER_BYTES: usize = 1_856;
/// Longest title of a SKU, in characters.
pub const MAX_TITLE_CHARS: usize = 500;
/// Longest reference of an order, and longest reason or reference of an adjustment, in characters.
pub const MAX_TEXT_CHARS: usize = 200;
/// Longest id of a payment, in bytes; the shortest is 1.
pub const MAX_PAYMENT_BYTES: usize = 255;
/// Largest amount of money, in the shop's smallest unit.
pub const MAX_AMOUNT: u64 = 9_999_999_999_999;
/// Longest metadata of an order, in bytes of JSON without spaces.
pub const MAX_METADATA_BYTES: usize = 1 << 10;
/// Most levels of objects and lists in the metadata of a new order, which is the first itself. A list of orders then has 127 levels, the
/// most that `serde_json` and some other parsers read.
pub const MAX_METADATA_DEPTH: usize = 124;
/// No stored metadata has more levels, because each takes two bytes. Release 0.2.0 stored more than [`MAX_METADATA_DEPTH`].
pub const MAX_STORED_METADATA_DEPTH: usize = MAX_METADATA_BYTES / 2;
/// Most orders in one period of a rate limit; the fewest is 1.
pub const MAX_RATE_ORDERS: u32 = 1_000_000;
/// Longest period of a rate limit, in seconds; the shortest is 1.
pub const MAX_RATE_SECONDS: u32 = 86_400;
/// Most zero bits that a puzzle asks for; the fewest is 1.
pub const MAX_PUZZLE_BITS: u32 = 32;
/// Most SKUs that ask for a standing.
pub const MAX_STANDING_SKUS: usize = 100;
/// Most entries of one page of a list.
pub const MAX_PAGE: u32 = 1_000;
/// Entries of one page of a list when the request names no limit.
pub const DEFAULT_PAGE: u32 = 100;

const _: () = assert!(MAX_BATCH_ORDER_BYTES == 64 + 4 * MAX_NAME_BYTES + MAX_LINES * (32 + MAX_NAME_BYTES));

/// Most orders in a chain of replacements, the first one included. A payment notice may have to read them all.
pub const MAX_CHAIN_ORDERS: usize = 100;

/// Most payments or steps in one request of a catch-up.
pub const MAX_CATCH_UP_ITEMS: usize = 100;
