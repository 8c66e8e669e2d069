//! Limits of the member records. `apply` checks them, so changing one requires a new level.

/// Highest weight of a member.
pub const MAX_MEMBER_WEIGHT: u32 = 1_000;

/// Maximum length of an address, in bytes: a host name of 253 bytes, a port, and room for the brackets of an IPv6 address.
pub const MAX_ADDRESS_BYTES: usize = 264;

/// Maximum number of members whose records ask for a vote. With more voters, a commit waits for too many disks.
pub(super) const MAX_VOTERS: u32 = 7;

/// Most members at a time, learners included.
pub(super) const MAX_PRESENT: u32 = 64;

/// Maximum number of records, including those of removed members. That many still fit into the small files of a data directory.
pub(crate) const MAX_EVER: u32 = 4_096;
