//! Remembers the proxies and shops among a listener's clients, so that their next connections do not wait among a crowd.
//!
//! A client is an address together with a [program](crate::software). So a crowd that shares a shop's address, as behind a balancer that
//! translates addresses, does not count as that shop.

use std::collections::HashMap;
use std::net::IpAddr;
use std::sync::Mutex;

use holdfast_node_process::locks::locked;
use tokio::time::Instant;

use crate::limits::{MAX_KNOWN_CLIENTS, PROXY_REMEMBERED};
use crate::software::Software;

/// What a client's earlier connections have shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Role {
    Stranger,
    /// It has confirmed an order.
    Shop,
    /// It passes on the requests of others, and keeps its connections for further ones.
    Proxy,
}

/// The known clients of one listener.
#[derive(Default)]
pub(crate) struct Clients(Mutex<HashMap<(IpAddr, Software), Known>>);

#[derive(Default)]
struct Known {
    is_shop: bool,
    forwarded_at: Option<Instant>,
}

impl Clients {
    pub(crate) fn note(&self, address: IpAddr, software: Software, role: Role) {
        if software == Software::UNKNOWN {
            return;
        }
        let mut all = locked(&self.0);
        if all.len() >= MAX_KNOWN_CLIENTS {
            // Each client becomes known again with its next connection.
            all.clear();
        }
        let known = all.entry((address, software)).or_default();
        match role {
            Role::Stranger => {}
            Role::Shop => known.is_shop = true,
            Role::Proxy => known.forwarded_at = Some(Instant::now()),
        }
    }

    pub(crate) fn role(&self, address: IpAddr, software: Software) -> Role {
        match locked(&self.0).get(&(address, software)) {
            Some(known) if known.forwarded_at.is_some_and(|at| at.elapsed() < PROXY_REMEMBERED) => Role::Proxy,
            Some(known) if known.is_shop => Role::Shop,
            _ => Role::Stranger,
        }
    }
}
