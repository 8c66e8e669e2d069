//! The oracle against hand-made histories: it rejects each bad one for the right invariant, and accepts every good one.

mod accepts;
mod choices;
mod presales;
mod rate;
mod refuses_adjustments;
mod refuses_calls;
mod refuses_holds;
mod refuses_keys;
mod refuses_ledgers;
mod refuses_refusals;
mod sales;
mod seats;
mod world;
mod years;
