//! Released types that have a successor. They never change, so that struct literals and exhaustive matches keep compiling.

mod event;
mod lists;
mod order;

pub use event::*;
pub use lists::*;
pub use order::*;
