//! The load generator against a fake cluster: what it counts and measures, and how it starts and ends.

mod fake;
mod runs;
