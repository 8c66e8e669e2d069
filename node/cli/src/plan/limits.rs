//! Bounds of the files of plans. Those of bytes and cells are the ones of `holdfast sku import`.

/// Most seats of a file, in all its categories, and most entries of a list in JSON. The largest stadiums have half as many.
pub(super) const MAX_FILE_SEATS: usize = 250_000;
/// Longest file that may be a saved plan. The JSON of the largest plan is shorter.
pub(super) const MAX_SAVED_BYTES: usize = 8 << 20;
/// Most categories of a file.
pub(super) const MAX_CATEGORIES: usize = 256;
/// Most text labels that are taken from a pretix plan into the venue's picture.
pub(super) const MAX_SIGNS: usize = 256;

/// Most seats of one cell, and most rows of one range.
pub(super) const MAX_RANGE: usize = 1_000;
/// Largest coordinate of a seat, in either direction.
pub(super) const MAX_COORDINATE: f64 = 1e9;
/// A sheet is read up to this many wrong lines.
pub(super) const MAX_FAULTS: usize = 20;
/// Most notes on single lines or rows of a file.
pub(super) const MAX_NOTES: usize = 20;
