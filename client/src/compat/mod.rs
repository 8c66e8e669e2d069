//! Released methods that have a successor. They stay, so that programs written against earlier releases still compile.
//!
//! Each one names its successor. None is `#[deprecated]`, because that would break builds that deny warnings.

mod access;
mod events;
mod lines;
mod orders;
mod skus;

pub use self::orders::Placed;
