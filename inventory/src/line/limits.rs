//! Bounds of lines. The decisions of `apply` depend on these values, so changing one requires a new level.

/// Maximum number of units that one place asks for. A place stores its quantity in four bits.
pub const MAX_PLACE_UNITS: u32 = 16;

/// Most places in one line, and in all lines together.
pub const MAX_PLACES: u32 = 50_000_000;

/// Most lines that have not ended.
pub const MAX_LINES: usize = 65_536;

/// Highest pace that a line may set, in places served per second.
pub const MAX_PER_SECOND: u32 = 1_000_000;

/// Longest description of a beacon, and longest number, in bytes.
pub const MAX_BEACON_BYTES: usize = 500;

/// Maximum number of places that one entry examines, in all lines together. Finding a place in a drawn line costs ninety hashes.
pub const MAX_LOOKS: u32 = 512;

/// Maximum count of numbers in a beacon's format, and of digits after its decimal point.
pub const MAX_FORMAT_NUMBERS: u16 = 100;

/// One buyer gets at most a line's tickets divided by this number. The next two constants clamp the result.
pub const TICKETS_PER_SHARE: u32 = 100;

/// Number of tickets that one buyer may get even in a short line, unless that is more than half of the line.
pub const LEAST_TICKET_SHARE: u32 = 3;

/// Most tickets that one buyer gets of any line.
pub const MOST_TICKET_SHARE: u32 = 100;
