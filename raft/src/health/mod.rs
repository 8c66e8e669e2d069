//! What a node measures of itself: the fault or refusal that stops it, its syncs, the age of its entries, its latest digests and its links.

pub(crate) mod alarm;
pub(crate) mod entry_ages;
pub(crate) mod links;
pub(crate) mod sync_times;
pub(crate) mod trail;
