//! Bugs of a disk and its users, planted one at a time to show that a simulation finds them.

/// A deliberate bug that a simulation can switch on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Planted {
    /// A sync succeeds and stores nothing.
    SyncNothing,
    /// Entries are reported durable before they are written.
    EntriesUnsynced,
    /// A vote is reported durable before it is written.
    VoteUnsynced,
}

impl Planted {
    /// All bugs that a simulation can switch on.
    pub const ALL: [Planted; 3] = [Planted::SyncNothing, Planted::EntriesUnsynced, Planted::VoteUnsynced];
}

holdfast_inventory::planted_switch!(pub, thread, feature = "simulation");
