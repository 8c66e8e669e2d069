//! The network between hosts: turmoil's, plus cuts in one direction or both, links between peers that half work, and addresses that lead to
//! another host.
//!
//! A cut delays bytes until it is healed, as TCP does by retransmission. A new connection across a cut waits. So do a large write where
//! large packets are lost, and all bytes of a connection to a closed port.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, Waker, ready};
use std::time::Duration;

use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use holdfast_raft::PeerListener;
use holdfast_raft::simulated::{Network, Stream};
use holdfast_workload::half_broken::Handicap;
use holdfast_workload::limits::LARGEST_PACKET;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::sync::mpsc;
use tokio::time::{Sleep, sleep};
use turmoil::net::{TcpListener, TcpStream};

use crate::limits::{ACCEPTED_AHEAD, API_PORT, PEER_PORT};
use crate::{process, trace};

/// Sender and receiver, by host name.
pub(crate) type Link = (String, String);

#[derive(Default)]
struct Cuts {
    links: BTreeSet<Link>,
    /// The fault that the first host has on its link to the second. Delays are turmoil's.
    handicaps: BTreeMap<Link, Handicap>,
    /// Where peers arrive that dial a host, if not at that host.
    redirects: BTreeMap<String, String>,
    /// The handicaps that have held back or delayed something, and the redirects that a peer has followed.
    effective: BTreeSet<Link>,
    /// When each thin link has sent what is queued.
    busy_until: BTreeMap<Link, Duration>,
    waiting: Vec<Waker>,
}

impl Cuts {
    /// The handicap of `host` on its link to `other`, if it `hinders` what is under way.
    fn handicap(&mut self, host: &str, other: &str, hinders: impl Fn(Handicap) -> bool) -> Option<Handicap> {
        let (link, handicap) = self.handicaps.iter().find(|(link, handicap)| link.0 == host && link.1 == other && hinders(**handicap))?;
        if !self.effective.contains(link) {
            self.effective.insert(link.clone());
        }
        Some(*handicap)
    }

    /// The same for a handicap of either host.
    fn handicap_between(&mut self, one: &str, other: &str, hinders: impl Fn(Handicap) -> bool) -> Option<Handicap> {
        self.handicap(one, other, &hinders).or_else(|| self.handicap(other, one, &hinders))
    }

    /// Where a peer arrives that dials `host`.
    fn resolve(&mut self, host: String) -> String {
        let Some(to) = self.redirects.get(&host) else { return host };
        self.effective.insert((host, to.clone()));
        to.clone()
    }

    /// Whether the sender has the first of these handicaps, or the receiver the second.
    fn has_either(&mut self, from: &str, to: &str, [sender, receiver]: [Handicap; 2]) -> bool {
        self.handicap(from, to, |it| it == sender).or_else(|| self.handicap(to, from, |it| it == receiver)).is_some()
    }
}

thread_local! {
    static LAST_PRE_VOTE: Cell<Option<Duration>> = const { Cell::new(None) };
    static CUTS: RefCell<Cuts> = RefCell::default();
    static CARRIED_A_NAME: Cell<bool> = const { Cell::new(false) };
}

/// How the names of some buyers of every run begin.
const NAME: &[u8] = b"regular-";

/// Whether a connection between two nodes has carried a buyer's name that anyone could read.
pub(crate) fn has_carried_a_name() -> bool {
    CARRIED_A_NAME.get()
}

/// When a node last asked for a pre-vote.
pub(crate) fn last_pre_vote() -> Option<Duration> {
    LAST_PRE_VOTE.get()
}

/// Removes all cuts.
pub(crate) fn begin() {
    CUTS.take();
    LAST_PRE_VOTE.take();
    CARRIED_A_NAME.set(false);
    holdfast_raft::simulated::begin(Box::new(Hosts));
}

/// Blocks all traffic from one host to another.
pub(crate) fn cut(from: &str, to: &str) {
    trace::log(format_args!("cut {from} → {to}"));
    CUTS.with_borrow_mut(|cuts| cuts.links.insert((from.to_owned(), to.to_owned())));
}

/// Heals every link that `heals` accepts. Delayed bytes arrive.
pub(crate) fn heal(heals: impl Fn(&Link) -> bool) {
    let waiting = CUTS.with_borrow_mut(|cuts| {
        for healed in cuts.links.extract_if(.., |link| heals(link)) {
            trace::log(format_args!("healed {} → {}", healed.0, healed.1));
        }
        std::mem::take(&mut cuts.waiting)
    });
    waiting.into_iter().for_each(Waker::wake);
}

/// Gives `host` a fault on its link to `other`.
pub(crate) fn set_handicap(host: String, other: String, handicap: Handicap) {
    trace::log(format_args!("handicap {handicap:?} of {host} towards {other}"));
    CUTS.with_borrow_mut(|cuts| cuts.handicaps.insert((host, other), handicap));
}

/// Whether the handicap of `host` towards `other`, or its redirect to it, has affected any traffic.
pub(crate) fn has_had_effect(host: &str, other: &str) -> bool {
    CUTS.with_borrow(|cuts| cuts.effective.contains(&(host.to_owned(), other.to_owned())))
}

/// Ends all such faults. Delayed bytes arrive.
pub(crate) fn end_handicaps() {
    CUTS.with_borrow_mut(|cuts| cuts.handicaps.clear());
    heal(|_| false);
}

/// Lets the peer address of `host` lead `to` another host, or to its own again.
pub(crate) fn redirect(host: &str, to: Option<String>) {
    trace::log(format_args!("the address of {host} leads to {to:?}"));
    CUTS.with_borrow_mut(|cuts| match to {
        Some(to) => cuts.redirects.insert(host.to_owned(), to),
        None => cuts.redirects.remove(host),
    });
}

/// Ready unless something `holds` the bytes back. Otherwise wakes `context` at the next healing.
fn poll_cuts(context: &Context<'_>, holds: impl FnOnce(&mut Cuts) -> bool) -> Poll<()> {
    CUTS.with_borrow_mut(|cuts| {
        if holds(cuts) {
            cuts.waiting.push(context.waker().clone());
            Poll::Pending
        } else {
            Poll::Ready(())
        }
    })
}

/// Whether a connection that `from` makes to `to` carries bytes.
fn poll_port(from: &str, to: &str, context: &Context<'_>) -> Poll<()> {
    poll_cuts(context, |cuts| cuts.has_either(from, to, [Handicap::CannotDial, Handicap::PortClosed]))
}

/// Queues a packet on a link if that is thin, and returns the time until it is sent.
fn queue_packet(from: &str, to: &str, bytes: usize) -> Option<Duration> {
    CUTS.with_borrow_mut(|cuts| {
        let delays = |it| matches!(it, Handicap::Thin(_) | Handicap::Slow(_));
        let Handicap::Thin(rate) = cuts.handicap_between(from, to, delays)? else { return None };
        let busy_until = cuts.busy_until.entry((from.to_owned(), to.to_owned())).or_default();
        *busy_until = trace::now().max(*busy_until) + Duration::from_micros(bytes as u64 * 1_000_000 / rate);
        busy_until.checked_sub(trace::now())
    })
}

/// Whether a link is open.
fn poll_link(from: &str, to: &str, context: &Context<'_>) -> Poll<()> {
    let is_cut = |cuts: &Cuts| cuts.links.iter().any(|(cut_from, cut_to)| cut_from == from && cut_to == to);
    poll_cuts(context, |cuts| is_cut(cuts) || cuts.has_either(from, to, [Handicap::Mute, Handicap::Deaf]))
}

async fn passable(from: &str, to: &str) {
    std::future::poll_fn(|context| poll_link(from, to, context)).await;
}

/// One end of a connection.
struct Connection {
    stream: TcpStream,
    own: String,
    other: String,
    is_of_peers: bool,
    is_caller: bool,
    /// The wait of the next packet for a thin link.
    queued: Option<Pin<Box<Sleep>>>,
}

impl Connection {
    /// How many of `length` bytes may be written now.
    fn poll_room(&mut self, length: usize, context: &mut Context<'_>) -> Poll<usize> {
        let loses = |it| it == Handicap::LosesLarge && length > LARGEST_PACKET;
        ready!(poll_cuts(context, |cuts| cuts.handicap_between(&self.own, &self.other, loses).is_some()));
        let packet = length.min(LARGEST_PACKET);
        if self.queued.is_none() {
            self.queued = queue_packet(&self.own, &self.other, packet).map(|wait| Box::pin(sleep(wait)));
        }
        let Some(queued) = &mut self.queued else { return Poll::Ready(length) };
        ready!(queued.poll_unpin(context));
        self.queued = None;
        Poll::Ready(packet)
    }
}

impl AsyncRead for Connection {
    fn poll_read(mut self: Pin<&mut Self>, context: &mut Context<'_>, into: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        ready!(poll_link(&self.other, &self.own, context));
        if self.is_of_peers {
            ready!(if self.is_caller { poll_port(&self.own, &self.other, context) } else { poll_port(&self.other, &self.own, context) });
        }
        Pin::new(&mut self.stream).poll_read(context, into)
    }
}

impl AsyncWrite for Connection {
    fn poll_write(mut self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        let bytes = if self.is_of_peers { &bytes[..ready!(self.poll_room(bytes.len(), context))] } else { bytes };
        let written = Pin::new(&mut self.stream).poll_write(context, bytes);
        if let Poll::Ready(Ok(length)) = &written {
            // Not the bytes themselves: those of TLS differ between two runs of a seed.
            trace::log(format_args!("{} → {} {length} bytes", self.own, self.other));
            if self.is_of_peers && (0..bytes.len()).any(|at| bytes[at] == NAME[0] && bytes[at..].starts_with(NAME)) {
                CARRIED_A_NAME.set(true);
            }
        }
        written
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(context)
    }
}

/// The peer network of all nodes.
struct Hosts;

impl Network for Hosts {
    fn connect(&self, address: &str) -> BoxFuture<'static, io::Result<Stream>> {
        let host = address.split(':').next().unwrap_or_default().to_owned();
        let host = CUTS.with_borrow_mut(|cuts| cuts.resolve(host));
        async move { process::system_call(connect(own_name(), host, PEER_PORT)).await }.boxed()
    }

    fn note_pre_vote(&self) {
        LAST_PRE_VOTE.set(Some(trace::now()));
    }
}

/// Connects this host to the API of a node.
pub(crate) async fn connect_api(host: String) -> io::Result<Stream> {
    connect(own_name(), host, API_PORT).await
}

async fn connect(own: String, other: String, port: u16) -> io::Result<Stream> {
    passable(&own, &other).await;
    if port == PEER_PORT {
        std::future::poll_fn(|context| poll_port(&own, &other, context)).await;
    }
    let connected = TcpStream::connect((other.as_str(), port)).await;
    let stream = connected.inspect_err(|error| trace::log(format_args!("{own} dials {other}: {error}")))?;
    passable(&other, &own).await;
    Ok(process::stream(Connection { stream, own, other, is_of_peers: port == PEER_PORT, is_caller: true, queued: None }))
}

thread_local! {
    static NAMES: RefCell<std::collections::HashMap<tokio::runtime::Id, String>> = RefCell::default();
}

/// Sets the name of the current host. Must be the first call on each host.
pub(crate) fn name_host(name: &str) {
    NAMES.with_borrow_mut(|names| names.insert(tokio::runtime::Handle::current().id(), name.to_owned()));
}

/// The name of the current host.
pub(crate) fn own_name() -> String {
    let id = tokio::runtime::Handle::try_current().map(|handle| handle.id());
    id.ok().and_then(|id| NAMES.with_borrow(|names| names.get(&id).cloned())).unwrap_or_default()
}

/// Accepts connections from peers.
pub(crate) async fn listen_peers() -> io::Result<PeerListener> {
    Ok(listen(PEER_PORT).await?.into())
}

/// Accepts connections to a port of this host.
pub(crate) async fn listen(port: u16) -> io::Result<mpsc::Receiver<Stream>> {
    process::system_call(accept(port)).await
}

async fn accept(port: u16) -> io::Result<mpsc::Receiver<Stream>> {
    let listener = TcpListener::bind(("0.0.0.0", port)).await?;
    let (accepted, streams) = mpsc::channel(ACCEPTED_AHEAD);
    let own = own_name();
    tokio::spawn(async move {
        while let Ok((stream, from)) = listener.accept().await {
            let other = turmoil::reverse_lookup(from.ip()).unwrap_or_default();
            let connection = Connection { stream, own: own.clone(), other, is_of_peers: port == PEER_PORT, is_caller: false, queued: None };
            if accepted.send(process::stream(connection)).await.is_err() {
                return;
            }
        }
    });
    Ok(streams)
}
