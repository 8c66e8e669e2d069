//! Founds the cluster, identifies its members and admits their connections.
//!
//! | file | holds |
//! |---|---|
//! | `bootstrap` | how the founders of a new cluster agree on its roster: the cluster id and the disk of each founder |
//! | `hello`, `proof`, `handshake` | the messages of the handshake (the *hello*); proof of the shared secret; the exchange |
//! | `gate` | this node's identity, and the checks of a peer's |
//! | `dial`, `contacts` | outgoing connections: TCP, TLS, then the hello; the result of the last attempt to reach each peer |
//! | `vetting` | how a member is told from a copy of its disk |
//! | `readmit` | how an operator overrules the refusal of a disk |
//! | `join` | how a new node gets its member record |
//! | `levels` | what the cluster uses, and what each member's build knows |
//! | `roll` | the members as this node knows them |
//! | `membership` | the members as the leader sees them |
//! | `strangers` | contact with another cluster of the same name and secret |
//!
//! A member is its id and its disk. Its hello names the disk, the incarnation (the number of this start) and a nonce of this start.
//! Peers keep the latest start that they have seen, synced to disk, and refuse a wiped disk before any vote. The price: when a disk is
//! lost, its id is lost with it, and the machine joins under a new one.

pub(crate) mod bootstrap;
mod contacts;
mod dial;
mod gate;
mod handshake;
mod hello;
pub(crate) mod join;
#[cfg(test)]
mod level_tests;
mod levels;
pub(crate) mod membership;
#[cfg(test)]
mod moved_tests;
#[cfg(test)]
pub(crate) mod pair;
mod proof;
pub(crate) mod readmit;
mod roll;
pub(crate) mod strangers;
#[cfg(test)]
mod tls_tests;
mod vetting;

pub(crate) use contacts::Contact;
pub(crate) use dial::Dialer;
pub(crate) use gate::Gate;
pub(crate) use handshake::{HandshakeError, Peer, respond};
pub(crate) use hello::Purpose;
#[cfg(test)]
pub(crate) use hello::{FIRST_PROTOCOL, MAGIC, NodeIdentity, Refusal, SeenStart};
#[cfg(any(test, feature = "fuzzing"))]
pub(crate) use hello::{Hello, Verdict, Welcome};
pub(crate) use levels::Levels;
pub(crate) use proof::ClusterKeys;
pub(crate) use roll::{Known, Roll};
pub(crate) use vetting::Vetting;
