//! Resolves the host names of peers, so that no election waits for a resolver.
//!
//! A connection goes to the last addresses that its name had. The name is looked up again in the background, and a new result replaces an
//! attempt that is still under way. A node that starts while the resolver is down knows no address. It then uses the address from which the
//! peer has connected to it. A wrong address does no harm: the handshake authenticates the node that answers.
//!
//! A cache of DNS may give the old address of a peer that has moved. [`Names::elsewhere`] gives the dialer a second address for that case.

use std::collections::BTreeMap;
use std::io;
use std::net::{IpAddr, SocketAddr, ToSocketAddrs};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::net::TcpStream;
use tokio::sync::watch;
use tokio::time::{Instant, timeout};

use crate::limits;

/// A cache of the members' resolved addresses, with an entry for each host name that this process has dialled.
#[derive(Debug)]
pub(crate) struct Names {
    resolve: fn(&str) -> io::Result<Vec<SocketAddr>>,
    known: Mutex<BTreeMap<String, watch::Sender<Name>>>,
    sources: Mutex<BTreeMap<u64, IpAddr>>,
}

#[derive(Debug, Default)]
struct Name {
    addresses: Vec<SocketAddr>,
    /// Why the last lookup failed.
    error: Option<String>,
    /// When the last lookup began.
    asked: Option<Instant>,
    is_asking: bool,
}

impl Default for Names {
    fn default() -> Self {
        Self { resolve: |address| Ok(address.to_socket_addrs()?.collect()), known: Mutex::default(), sources: Mutex::default() }
    }
}

impl Names {
    /// Records where an admitted connection of `peer` came from.
    pub(crate) fn saw(&self, peer: u64, source: SocketAddr) {
        locked(&self.sources).insert(peer, source.ip().to_canonical());
    }

    /// Where `peer` has connected from, with the port of `address`, if that is a host name that resolves only to other addresses.
    pub(crate) fn elsewhere(&self, peer: u64, address: &str) -> Option<String> {
        let (source, name) = (self.source(peer, address)?, locked(&self.known).get(address)?.subscribe());
        let resolved = &name.borrow().addresses;
        (!resolved.is_empty() && resolved.iter().all(|known| known.ip() != source.ip())).then(|| source.to_string())
    }

    /// Forgets where `peer` has connected from, because it does not answer there. Behind NAT it never will.
    pub(crate) fn forget(&self, peer: u64) {
        locked(&self.sources).remove(&peer);
    }

    fn source(&self, peer: u64, address: &str) -> Option<SocketAddr> {
        let port = address.rsplit_once(':')?.1.parse().ok()?;
        Some(SocketAddr::new(*locked(&self.sources).get(&peer)?, port))
    }

    /// Connects to `peer` at `address`, which is `host:port`.
    pub(crate) async fn connect(&self, peer: u64, address: &str) -> io::Result<TcpStream> {
        if let Ok(literal) = address.parse::<SocketAddr>() {
            return TcpStream::connect(literal).await;
        }
        let mut name = self.look_up(address);
        let source = self.source(peer, address);
        let patience = Duration::from_millis(if source.is_some() { limits::LOOKUP_BEFORE_SOURCE_MS } else { limits::LOOKUP_MS });
        // A timeout is no error here: the loop below uses whichever addresses are known.
        drop(timeout(patience, name.wait_for(|name| !name.addresses.is_empty() || !name.is_asking)).await);
        loop {
            let (known, error) = {
                let name = name.borrow();
                (name.addresses.clone(), name.error.clone())
            };
            let addresses = if known.is_empty() { source.into_iter().collect() } else { known.clone() };
            if addresses.is_empty() {
                let cause = error.unwrap_or_else(|| "the resolver does not answer".into());
                return Err(io::Error::new(io::ErrorKind::NotFound, format!("cannot resolve its host name: {cause}")));
            }
            tokio::select! {
                biased;
                connected = TcpStream::connect(&addresses[..]) => return connected,
                true = async { name.wait_for(|name| name.addresses != known).await.is_ok() } => {}
            }
        }
    }

    /// Starts a lookup, unless one is under way or recent.
    fn look_up(&self, address: &str) -> watch::Receiver<Name> {
        let name = locked(&self.known).entry(address.to_owned()).or_default().clone();
        let is_due = name.send_if_modified(|name| {
            let is_recent = name.asked.is_some_and(|asked| asked.elapsed() < Duration::from_millis(limits::LOOKUP_EVERY_MS));
            let is_due = !name.is_asking && !is_recent;
            if is_due {
                (name.is_asking, name.asked) = (true, Some(Instant::now()));
            }
            is_due
        });
        if is_due {
            let (resolve, address, result) = (self.resolve, address.to_owned(), name.clone());
            // Use a separate thread, not Tokio's blocking pool: a lookup may hang for a minute, and a stopping node would wait for that
            // pool.
            if let Err(error) = std::thread::Builder::new().name("resolver".into()).spawn(move || record(&result, resolve(&address))) {
                record(&name, Err(error));
            }
        }
        name.subscribe()
    }
}

fn record(name: &watch::Sender<Name>, result: io::Result<Vec<SocketAddr>>) {
    name.send_modify(|name| {
        name.is_asking = false;
        match result {
            Ok(addresses) => (name.addresses, name.error) = (addresses, None),
            Err(error) => name.error = Some(error.to_string()),
        }
    });
}

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use tokio::net::TcpListener;

    use super::*;

    fn hang(_: &str) -> io::Result<Vec<SocketAddr>> {
        loop {
            std::thread::park();
        }
    }

    fn fail(_: &str) -> io::Result<Vec<SocketAddr>> {
        Err(io::Error::other("no such name"))
    }

    fn on_loopback(address: &str) -> io::Result<Vec<SocketAddr>> {
        Ok(address.replace("peer.test", "127.0.0.1").to_socket_addrs()?.collect())
    }

    async fn peer() -> (TcpListener, String) {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = format!("peer.test:{}", listener.local_addr().unwrap().port());
        (listener, address)
    }

    #[tokio::test]
    async fn the_last_good_address_outlives_the_resolver() {
        let (_listener, address) = peer().await;
        let mut names = Names { resolve: on_loopback, ..Names::default() };
        names.connect(2, &address).await.unwrap();
        for broken in [fail, hang] {
            let mut name = locked(&names.known)[&address].subscribe();
            name.wait_for(|name| !name.is_asking).await.unwrap();
            locked(&names.known)[&address].send_modify(|name| name.asked = None);
            names.resolve = broken;
            names.connect(2, &address).await.unwrap();
        }
        assert_eq!(locked(&names.known)[&address].borrow().error.as_deref(), Some("no such name"));
    }

    #[tokio::test]
    async fn a_name_that_never_resolved_is_reached_where_its_peer_came_from() {
        let (_listener, address) = peer().await;
        let names = Names { resolve: fail, ..Names::default() };
        assert_eq!(names.connect(2, &address).await.unwrap_err().to_string(), "cannot resolve its host name: no such name");
        for resolve in [fail, hang] {
            let names = Names { resolve, ..Names::default() };
            names.saw(2, "127.0.0.1:1".parse().unwrap());
            names.connect(2, &address).await.unwrap();
        }
    }
}
