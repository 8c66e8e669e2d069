//! Host names, sockets, blocking and parallel work, and random numbers: the system's, or those of a simulation.

pub(crate) mod blocking;
pub(crate) mod chance;
#[cfg(not(feature = "simulation"))]
pub(crate) mod names;
pub(crate) mod net;
#[cfg(not(feature = "simulation"))]
pub(crate) mod platform;
#[cfg(feature = "simulation")]
pub mod simulated;
pub(crate) mod threads;
