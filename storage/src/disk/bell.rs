//! The condition variable that wakes a store's writer thread. In a simulation the writer is a task, and a replacement wakes that task.

#[cfg(not(feature = "simulation"))]
pub(crate) type Bell = std::sync::Condvar;

#[cfg(feature = "simulation")]
pub(crate) use crate::simulated::Bell;
