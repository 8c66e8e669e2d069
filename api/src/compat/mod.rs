//! Released types that have a successor. They never change, so that struct literals and exhaustive matches keep compiling.

mod access;
mod event;
mod line;
mod lists;
mod order;
mod requests;
mod sku;
mod stock;

pub use access::*;
pub use event::*;
pub use line::*;
pub use lists::*;
pub use order::*;
pub use requests::*;
pub use sku::*;
pub use stock::*;
