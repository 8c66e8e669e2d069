//! Random numbers: from the operating system, or in a simulation from its seed.

#[cfg(feature = "simulation")]
pub(crate) use crate::simulated::{Runtime, random};

/// openraft's runtime, and its source of random election timeouts.
#[cfg(not(feature = "simulation"))]
pub(crate) type Runtime = openraft_rt_tokio::TokioRuntime;

#[cfg(not(feature = "simulation"))]
pub(crate) use rand::random;

/// Fresh random bytes for the draw of a line. They enter the log, so a simulation must be able to repeat them.
#[must_use]
pub fn draw_secret() -> holdfast_inventory::DrawSecret {
    holdfast_inventory::DrawSecret(random())
}
