//! Bounds of lines. The decisions of `apply` depend on these values, so changing one requires a new level.

/// Most units that one place asks for. They take four bits of it.
pub const MAX_PLACE_UNITS: u32 = 16;

/// Most places in one line, and in all lines together.
pub const MAX_PLACES: u32 = 50_000_000;

/// Most lines that have not ended.
pub const MAX_LINES: usize = 65_536;

/// Highest pace that a line may set, in places served per second.
pub const MAX_PER_SECOND: u32 = 1_000_000;

/// Longest description of a beacon, and longest number, in bytes.
pub const MAX_BEACON_BYTES: usize = 500;

/// Most places that one entry looks at, in all lines together. A look at a drawn place takes ninety hashes.
pub const MAX_LOOKS: u32 = 512;

/// Most numbers of a beacon's format, and most digits behind its point.
pub const MAX_FORMAT_NUMBERS: u16 = 100;

/// One buyer gets at most one in so many tickets of a line, within the next two bounds.
pub const TICKETS_PER_SHARE: u32 = 100;

/// Tickets that one buyer may get of a short line, unless that is more than half of it.
pub const LEAST_TICKET_SHARE: u32 = 3;

/// Most tickets that one buyer gets of any line.
pub const MOST_TICKET_SHARE: u32 = 100;
