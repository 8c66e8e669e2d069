//! Bounds of seating plan files. For file size and cells, the bounds of `holdfast sku import` apply.

/// Most seats of a file, in all its categories, and most entries of a list in JSON. The largest stadiums have half as many seats.
pub(super) const MAX_FILE_SEATS: usize = 250_000;
/// Largest file that is recognized as a plan saved by `holdfast plan remove`. The JSON of the largest possible plan is smaller.
pub(super) const MAX_SAVED_BYTES: usize = 8 << 20;
/// Most categories of a file.
pub(super) const MAX_CATEGORIES: usize = 256;
/// Most text labels that are taken from a pretix plan into the venue's picture.
pub(super) const MAX_SIGNS: usize = 256;

/// Most seats that one cell may list, and most rows that a range such as `1..20` may cover.
pub(super) const MAX_RANGE: usize = 1_000;
/// Largest coordinate of a seat, in either direction.
pub(super) const MAX_COORDINATE: f64 = 1e9;
/// Reading a sheet stops after this many wrong lines.
pub(super) const MAX_FAULTS: usize = 20;
/// Most notes that the user gets about individual lines or seat rows of a file.
pub(super) const MAX_NOTES: usize = 20;
