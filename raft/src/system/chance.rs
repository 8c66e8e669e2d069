//! Random numbers: from the operating system, or in a simulation from its seed.

#[cfg(feature = "simulation")]
pub(crate) use crate::system::simulated::{Rng, random, rng};

#[cfg(not(feature = "simulation"))]
pub(crate) use rand::{random, rng, rngs::ThreadRng as Rng};

/// Fresh random bytes for the draw of a line. They enter the log, so a simulation must be able to repeat them.
#[must_use]
pub fn draw_secret() -> holdfast_inventory::DrawSecret {
    holdfast_inventory::DrawSecret(random())
}
