//! Bounds of sales. The decisions of `apply` depend on these values, so changing one requires a new level.

/// Maximum depth of nesting, in SKUs: goods, their sale, and the sale above that.
pub const MAX_PATH: usize = 3;

/// Most SKUs under a top sale, at any depth.
pub const MAX_SALE_SKUS: u16 = 256;

/// Maximum number of SKUs under a sale with a running waiting line, below level 16.
pub const MAX_LINE_SKUS: u16 = 64;

/// Most presales of one SKU.
pub const MAX_PRESALES: usize = 8;

/// Longest name of a presale, in bytes.
pub const MAX_PRESALE_NAME_BYTES: usize = 64;

/// Maximum number of goods that a buyer may list as choices when joining the waiting line of a sale.
pub const MAX_CHOICES: usize = 4;
