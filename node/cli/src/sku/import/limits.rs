//! Bounds of `holdfast sku import`.

/// Most bytes of all names, titles and notes of an import. The file's size does not bound them, because a product's title is copied to each
/// of its variants.
pub(super) const MAX_PLAN_TEXT_BYTES: usize = 128 << 20;
/// Most characters of a title in the table of an import.
pub(super) const MAX_SHOWN_TITLE_CHARS: usize = 40;
/// An import of up to this many changes makes them one after the other, so that the SKUs are listed in the order of the sheet.
pub(super) const MAX_CHANGES_IN_ORDER: u64 = 256;
/// Concurrent changes of a long import. Each takes one of the node's `http.max_admin_connections`.
pub(super) const CHANGES_AT_ONCE: usize = 32;
