//! What callers pass, implement and get.

pub(crate) mod config;
pub(crate) mod error;
pub(crate) mod observer;
pub(crate) mod status;
