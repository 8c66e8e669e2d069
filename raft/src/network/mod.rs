//! The client side of the peer network. Each peer has one connection for each purpose, made on first use.

mod append;
mod calls;
mod client;
mod control;
mod notices;
mod snapshot;
mod transfers;

pub(crate) use calls::Calls;
pub(crate) use client::Network;
pub(crate) use notices::Waiting;
pub(crate) use transfers::Transfers;
