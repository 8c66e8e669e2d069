//! The bounds of the books.

/// Most refused payments that history keeps of one order. A further one has its refund only in the response, so the order then
/// takes no payment at all.
pub const MAX_REFUSED_PAYMENTS: usize = 256;
