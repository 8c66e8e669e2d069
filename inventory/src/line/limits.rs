//! Bounds of lines. The decisions of `apply` depend on these values, so changing one requires a new level.

/// Maximum number of units that one place asks for. A place stores its quantity in four bits.
pub const MAX_PLACE_UNITS: u32 = 16;

/// Maximum number of places in one waiting line. The same limit applies to all lines together.
pub const MAX_PLACES: u32 = 50_000_000;

/// Maximum number of waiting lines that run at the same time. Ended lines do not count.
pub const MAX_LINES: usize = 65_536;

/// Maximum number of lines that one SKU gets in its life: its own, those of its presales, and those that follow an ended one.
pub const MAX_LINES_OF_SKU: u8 = 64;

/// A sale counts as sold out, so that its waiting list begins, only when it has at least this many confirmed units for each held one.
/// Absent buyers can keep the last few units held for hours.
pub const SOLD_PER_HELD: u64 = 100;

/// When a waiting list begins, this many places lapse at the cost of examining one.
pub const LAPSES_PER_LOOK: u32 = 8;

/// Highest pace that a line may set, in places served per second.
pub const MAX_PER_SECOND: u32 = 1_000_000;

/// Maximum length in bytes of a beacon's description, and also of the number that the beacon publishes.
pub const MAX_BEACON_BYTES: usize = 500;

/// Maximum number of places that one entry examines, in all waiting lines together. This bounds the entry's time: after a draw, finding the
/// place at a given rank costs ninety hashes.
pub const MAX_LOOKS: u32 = 512;

/// Maximum number of earlier places that the change of an offer examines.
pub const MAX_OFFER_LOOKS: usize = 64;

/// Maximum number of buyers that one command bars from a waiting line.
pub const MAX_BARRED_AT_ONCE: usize = 1_000;

/// Maximum count of numbers in a beacon's format, and of digits after its decimal point.
pub const MAX_FORMAT_NUMBERS: u16 = 100;

/// Divisor for one buyer's share of a line's tickets: 100 means at most a hundredth of the line's `max_places`. `LEAST_TICKET_SHARE` and
/// `MOST_TICKET_SHARE` clamp the result.
pub const TICKETS_PER_SHARE: u32 = 100;

/// Number of tickets that one buyer may get even in a short line, unless that is more than half of the line.
pub const LEAST_TICKET_SHARE: u32 = 3;

/// Most tickets that one buyer gets of any line.
pub const MOST_TICKET_SHARE: u32 = 100;

/// Longest tag of a place, in bytes.
pub const MAX_TAG_BYTES: usize = 64;

/// Longest notice of a line, in characters.
pub const MAX_NOTICE_CHARS: usize = 500;
