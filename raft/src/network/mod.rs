//! The client side of the peer network. Each purpose has its own connection to a peer.

mod append;
mod calls;
mod client;
pub(crate) mod control;
mod notices;
mod pace;
mod snapshot;
mod spares;
mod transfers;

pub(crate) use calls::Calls;
pub(crate) use client::Network;
pub(crate) use notices::Waiting;
pub(crate) use pace::Newcomers;
pub(crate) use spares::Spares;
pub(crate) use transfers::Transfers;
