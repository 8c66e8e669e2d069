//! The addresses of one kind of listener, and the one that gets the next request.

use std::fmt;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Mutex, PoisonError};

use holdfast_api::address::uses_tls;
use http::Uri;
use tokio::time::Instant;

use crate::ClientError;
use crate::limits::AVOIDED_FOR;

/// Which listener of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Listener {
    /// For shops and buyers.
    Api,
    /// For operators.
    Admin,
}

impl Listener {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Api => "api",
            Self::Admin => "admin",
        }
    }
}

/// A node's address.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Authority {
    /// `host:port`.
    host: String,
    is_tls: bool,
}

impl Authority {
    /// The URL of a path and query at this node.
    pub(crate) fn url(&self, target: &str) -> String {
        format!("{}://{}{target}", if self.is_tls { "https" } else { "http" }, self.host)
    }
}

impl fmt::Display for Authority {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.host)
    }
}

/// The addresses of all nodes' api listeners, or of their admin listeners.
#[derive(Debug)]
pub(crate) struct Endpoints {
    nodes: Vec<Authority>,
    current: AtomicUsize,
    /// When each node last failed by not answering in time, or by being drained.
    avoided_since: Mutex<Vec<Option<Instant>>>,
}

impl Endpoints {
    /// Parses addresses like `https://host:port`, `http://host:port` or `host:port`. The last form uses TLS unless its host is on loopback.
    pub(crate) fn parse(addresses: &[String]) -> Result<Self, ClientError> {
        let nodes = addresses.iter().map(|address| authority(address)).collect::<Result<_, _>>()?;
        Ok(Self { nodes, current: AtomicUsize::new(0), avoided_since: Mutex::new(vec![None; addresses.len()]) })
    }

    /// Whether any node is called with TLS.
    pub(crate) fn has_tls(&self) -> bool {
        self.nodes.iter().any(|node| node.is_tls)
    }

    /// The node to ask, and its position.
    pub(crate) fn current(&self) -> Option<(usize, &Authority)> {
        let node_index = self.current.load(Ordering::Relaxed).checked_rem(self.nodes.len())?;
        self.nodes.get(node_index).map(|node| (node_index, node))
    }

    /// The position here of the node that `other` has at `node_index`.
    pub(crate) fn position_of(&self, other: &Self, node_index: usize) -> Option<usize> {
        let wanted = other.nodes.get(node_index)?;
        self.nodes.iter().position(|node| node == wanted)
    }

    /// Moves on from the node at `node_index`, which did not serve. Does nothing if another call has already moved on.
    pub(crate) fn fail_over(&self, node_index: usize) {
        self.leave(node_index, false);
    }

    /// Like [`fail_over`](Self::fail_over). If `avoids` is set, later failovers skip this node for `AVOIDED_FOR`, so that it does not waste
    /// an attempt on every pass through the nodes.
    pub(crate) fn leave(&self, node_index: usize, avoids: bool) {
        let mut avoided_since = self.avoided_since.lock().unwrap_or_else(PoisonError::into_inner);
        avoided_since[node_index] = avoids.then(Instant::now);
        let mut in_turn = (1..=avoided_since.len()).map(|step| (node_index + step) % avoided_since.len());
        let next = in_turn.find(|other| avoided_since[*other].is_none_or(|at| at.elapsed() >= AVOIDED_FOR));
        let next = next.unwrap_or((node_index + 1) % avoided_since.len());
        self.current.compare_exchange(node_index, next, Ordering::Relaxed, Ordering::Relaxed).ok();
    }
}

fn authority(address: &str) -> Result<Authority, ClientError> {
    let wrong = |why: &str| ClientError::Usage { detail: format!("\"{address}\" is not the address of a node: {why}") };
    let is_tls = uses_tls(address);
    let rest = match address.split_once("://") {
        Some(("http" | "https", rest)) => rest,
        Some(_) => return Err(wrong("only http:// and https:// are supported")),
        None => address,
    };
    let host = rest.strip_suffix('/').unwrap_or(rest);
    let uri: Uri = host.parse().map_err(|_| wrong("write http://host:port"))?;
    match uri.authority() {
        Some(authority) if authority.as_str() == host && !host.contains('@') => Ok(Authority { host: host.to_owned(), is_tls }),
        _ => Err(wrong("write http://host:port, without a path")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_are_read_with_or_without_scheme() {
        for address in ["http://127.0.0.1:7110", "127.0.0.1:7110", "http://node-1:7110/", "http://[::1]:7110"] {
            let nodes = Endpoints::parse(&[address.to_owned()]).unwrap();
            assert!(nodes.current().unwrap().1.host.ends_with(":7110") && !nodes.has_tls(), "{address}");
        }
        assert_eq!(authority("https://a:1/").unwrap().url("/v1"), "https://a:1/v1");
        assert_eq!(authority("10.0.0.1:7110").unwrap().url("/v1"), "https://10.0.0.1:7110/v1");
    }

    #[test]
    fn what_is_no_node_is_refused() {
        for address in ["", "https://", "http://a:1/v1", "http://", "ftp://a", "http://u:p@a:1", "a b"] {
            assert!(matches!(Endpoints::parse(&[address.to_owned()]), Err(ClientError::Usage { .. })), "{address}");
        }
    }

    #[test]
    fn a_node_is_left_once_however_many_calls_it_failed() {
        let nodes = Endpoints::parse(&["a:1".into(), "b:1".into(), "c:1".into()]).unwrap();
        nodes.fail_over(0);
        nodes.fail_over(0);
        assert_eq!(nodes.current().unwrap().1.host, "b:1");
        nodes.fail_over(1);
        nodes.fail_over(2);
        assert_eq!(nodes.current().unwrap().1.host, "a:1");
    }
}
