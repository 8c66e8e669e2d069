//! The messages of peer connections, the frames that carry them, and TLS below those. `members` builds the handshake on top of this module.

pub(crate) mod frame;
pub(crate) mod link;
mod message;
mod pong;
mod records;
pub(crate) mod sequence;
mod tls;

#[cfg(test)]
pub(crate) use frame::framed;
pub(crate) use frame::{Connection, WireError, connection, pack, receive, send, unpack, within};
#[cfg(any(test, feature = "fuzzing"))]
pub(crate) use frame::{Message, seal};
pub(crate) use message::*;
pub(crate) use pong::{Confirmed, Pong, ping};
pub(crate) use tls::Tls;
