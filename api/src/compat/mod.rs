//! Released types that have a successor. They never change, so that struct literals and exhaustive matches keep compiling.

mod access;
mod batch;
mod event;
mod line;
mod lists;
mod order;
mod order_line;
mod requests;
mod sku;
mod stock;

pub use access::*;
pub use batch::*;
pub use event::*;
pub use line::*;
pub use lists::*;
pub use order::*;
pub use order_line::*;
pub use requests::*;
pub use sku::*;
pub use stock::*;
