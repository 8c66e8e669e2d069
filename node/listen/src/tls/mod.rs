//! TLS of both listeners.
//!
//! A port takes TLS and plain HTTP, told apart by the first byte, so that nodes and their callers can change one by one.
//!
//! The files are read again regularly and compared by content: tools replace them by renames and links, which neither modification times
//! nor notifications show reliably. A pair that cannot be used changes nothing. Open connections are never affected.

mod chain;
mod handshake;
pub(crate) mod pair;
mod section;
pub(crate) mod validity;

pub use section::TlsSection;

use std::io;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll, Waker};

use holdfast_api::Time;
use rustls::HandshakeKind;
use tokio::io::ReadBuf;
use tokio::net::TcpStream;
use tokio::time::{Instant, timeout_at};
use tokio_util::sync::CancellationToken;

use self::chain::End;
pub(crate) use self::handshake::Handshakes;
pub use self::pair::TlsError;
use self::pair::{Files, Pair};
use crate::activity;
use crate::limits::{CERTIFICATE_LOOK, CERTIFICATE_WARNING_EVERY, FIRST_BYTES};
use crate::refusal::{self, Refusal};
use crate::socket::Socket;
use crate::software::HANDSHAKE;

/// The certificate of a node, and whether it insists on TLS.
#[derive(Debug)]
pub struct Tls {
    files: Files,
    only: bool,
    current: Mutex<Current>,
    plain_connections: AtomicU64,
    failed_handshakes: AtomicU64,
    full_handshakes: AtomicU64,
    resumed_handshakes: AtomicU64,
}

#[derive(Debug)]
struct Current {
    pair: Pair,
    end: End,
    /// Why the files on disk are not in use.
    flaw: Option<TlsError>,
}

/// The state of TLS, for metrics and health checks.
#[derive(Clone, Copy, Debug)]
pub struct TlsStatus {
    /// When the certificate in use expires, or an authority above it.
    pub expires: Time,
    /// From when that is an alarm.
    pub alarm_at: Time,
    /// Whether the files have changed and cannot be used.
    pub has_unusable_files: bool,
    /// Connections that began without TLS.
    pub plain_connections: u64,
    /// Handshakes that ended with an error or ran out of time.
    pub failed_handshakes: u64,
    /// Handshakes that began a new session.
    pub full_handshakes: u64,
    /// Handshakes that resumed a session, and so needed no signature.
    pub resumed_handshakes: u64,
}

impl Tls {
    /// Reads the files of `section`; `None` if it names none.
    ///
    /// An expired certificate only causes a warning, because the cluster needs the node's vote.
    pub fn open(section: &TlsSection) -> Result<Option<Arc<Self>>, TlsError> {
        let (Some(certificate), Some(key)) = (section.certificate.clone(), section.key.clone()) else { return Ok(None) };
        let files = Files { certificate, key };
        let pair = files.parse(&files.read()?)?;
        match files.require_valid_now(&pair) {
            Ok(()) => tracing::info!(expires = %pair.validity.end, only = section.only, "the listeners take TLS"),
            Err(error) => tracing::warn!(%error, "clients will refuse this node's certificate"),
        }
        let current = Mutex::new(Current { end: End::of(&pair.chain, &files.certificate), pair, flaw: None });
        Ok(Some(Arc::new(Self {
            files,
            only: section.only,
            current,
            plain_connections: 0.into(),
            failed_handshakes: 0.into(),
            full_handshakes: 0.into(),
            resumed_handshakes: 0.into(),
        })))
    }

    /// Follows changes of the files, and warns of the end of the certificate, until `stop`.
    pub async fn run(self: Arc<Self>, stop: CancellationToken) {
        let mut warned = (String::new(), Instant::now());
        while stop.run_until_cancelled(tokio::time::sleep(CERTIFICATE_LOOK)).await.is_some() {
            let tls = Arc::clone(&self);
            // Ignore a panic: it is already logged, and the next reload may succeed.
            drop(tokio::task::spawn_blocking(move || tls.reload()).await);
            let warning = self.current().end.warning();
            if let Some(warning) = warning.filter(|new| *new != warned.0 || warned.1.elapsed() >= CERTIFICATE_WARNING_EVERY) {
                tracing::warn!("{warning}");
                warned = (warning, Instant::now());
            }
        }
    }

    /// The state and the counts of this moment.
    pub fn status(&self) -> TlsStatus {
        let current = self.current();
        TlsStatus {
            expires: current.end.at,
            alarm_at: current.end.alarm_at,
            has_unusable_files: current.flaw.is_some(),
            plain_connections: self.plain_connections.load(Ordering::Relaxed),
            failed_handshakes: self.failed_handshakes.load(Ordering::Relaxed),
            full_handshakes: self.full_handshakes.load(Ordering::Relaxed),
            resumed_handshakes: self.resumed_handshakes.load(Ordering::Relaxed),
        }
    }

    /// Waits for the first byte, and makes the handshake if the client starts one.
    pub(crate) async fn accept(&self, mut stream: TcpStream, handshakes: &Handshakes, deadline: Instant) -> io::Result<Socket> {
        if timeout_at(deadline, starts_handshake(&stream)).await?? {
            note_hello(&stream);
            let settings = Arc::clone(&self.current().pair.settings);
            let accepted = Box::pin(handshakes.accept(stream, settings, deadline)).await;
            let counter = match accepted.as_ref().map(|stream| stream.get_ref().1.handshake_kind()) {
                Ok(Some(HandshakeKind::Resumed)) => &self.resumed_handshakes,
                Ok(_) => &self.full_handshakes,
                Err(_) => &self.failed_handshakes,
            };
            counter.fetch_add(1, Ordering::Relaxed);
            return Ok(Socket::Tls(Box::new(accepted?)));
        }
        self.plain_connections.fetch_add(1, Ordering::Relaxed);
        if self.only {
            refusal::send(&mut stream, Refusal::NotTls).await;
            return Err(io::Error::other("plain HTTP is refused"));
        }
        Ok(Socket::Plain(stream))
    }

    /// Uses the files if they have changed and are sound. Logs each flaw once. Blocks.
    pub(crate) fn reload(&self) {
        let flaw = self.replace_pair().err();
        let chain = self.current().pair.chain.clone();
        let end = End::of(&chain, &self.files.certificate);
        self.current().end = end;
        let earlier = std::mem::replace(&mut self.current().flaw, flaw.clone());
        if let Some(error) = flaw.filter(|flaw| earlier.as_ref() != Some(flaw)) {
            tracing::warn!(%error, "the earlier certificate stays in use");
        }
    }

    fn replace_pair(&self) -> Result<(), TlsError> {
        let texts = self.files.read()?;
        let digest = texts.digest();
        if digest != self.current().pair.digest {
            let pair = self.files.parse(&texts)?;
            self.files.require_valid_now(&pair)?;
            tracing::info!(expires = %pair.validity.end, "a new certificate is in use");
            self.current().pair = pair;
        }
        Ok(())
    }

    fn current(&self) -> MutexGuard<'_, Current> {
        // Fields are only replaced as a whole, so a panic leaves nothing half done.
        self.current.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Notes the program that has sent the hello, and leaves that unread.
fn note_hello(stream: &TcpStream) {
    let mut hello = [0; FIRST_BYTES];
    if let Poll::Ready(Ok(length)) = stream.poll_peek(&mut Context::from_waker(Waker::noop()), &mut ReadBuf::new(&mut hello)) {
        activity::note_software(&hello[..length]);
    }
}

/// Waits for the first byte of a connection, and leaves it unread.
pub(crate) async fn starts_handshake(stream: &TcpStream) -> io::Result<bool> {
    let mut first = [0];
    match stream.peek(&mut first).await? {
        0 => Err(io::ErrorKind::UnexpectedEof.into()),
        _ => Ok(first == [HANDSHAKE]),
    }
}
