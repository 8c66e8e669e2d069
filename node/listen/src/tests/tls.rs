//! Tests of a listener with TLS.

use std::fs;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use crate::TlsSection;
use holdfast_client::{Client, ClientConfig, ClientError, Trust};
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair, date_time_ymd};
use rustls::pki_types::CertificateDer;
use tempfile::TempDir;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::{Instant, sleep, timeout};
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;

use super::badly::{Server, answer, connect, router, start};
use super::{SOON, bounds, rest};
use crate::kinds::Stream;
use crate::limits::HANDSHAKES_AT_ONCE;
use crate::tls::Handshakes;
use crate::tls::pair::provider;
use crate::{ListenConfig, Tls};

const HELLO: &[u8] = b"GET /hello HTTP/1.1\r\nHost: x\r\n\r\n";

/// For a listener that takes plain HTTP too.
pub(super) fn optional() -> Option<Arc<Tls>> {
    Tls::open(&Site::new().section(false)).unwrap()
}

/// An authority, and the files of a node.
struct Site {
    dir: TempDir,
    authority: CertifiedIssuer<'static, KeyPair>,
}

impl Site {
    fn new() -> Self {
        let mut params = CertificateParams::default();
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        params.distinguished_name.push(DnType::CommonName, "authority");
        let site =
            Self { dir: TempDir::new().unwrap(), authority: CertifiedIssuer::self_signed(params, KeyPair::generate().unwrap()).unwrap() };
        site.issue("127.0.0.1", 2020, 2100);
        site
    }

    fn issue(&self, name: &str, from: i32, to: i32) -> CertificateDer<'static> {
        let (mut params, key) = (CertificateParams::new([name.to_owned()]).unwrap(), KeyPair::generate().unwrap());
        (params.not_before, params.not_after) = (date_time_ymd(from, 1, 1), date_time_ymd(to, 1, 1));
        let certificate = params.signed_by(&key, &self.authority).unwrap();
        self.write("cert.pem", &certificate.pem());
        self.write("key.pem", &key.serialize_pem());
        certificate.der().clone()
    }

    fn write(&self, file: &str, text: &str) {
        fs::write(self.dir.path().join(file), text).unwrap();
    }

    fn section(&self, only: bool) -> TlsSection {
        TlsSection {
            certificate: Some(self.dir.path().join("cert.pem")),
            key: Some(self.dir.path().join("key.pem")),
            only,
            private_network: false,
        }
    }

    async fn start(&self, only: bool, config: ListenConfig) -> (Server, Arc<Tls>) {
        let tls = Tls::open(&self.section(only)).unwrap();
        (start(router(), ListenConfig { tls: tls.clone(), ..config }).await, tls.unwrap())
    }

    fn client_settings(&self) -> Arc<rustls::ClientConfig> {
        self.client_settings_for(rustls::DEFAULT_VERSIONS)
    }

    fn client_settings_for(&self, versions: &[&'static rustls::SupportedProtocolVersion]) -> Arc<rustls::ClientConfig> {
        let mut roots = rustls::RootCertStore::empty();
        roots.add(self.authority.der().clone()).unwrap();
        let builder = rustls::ClientConfig::builder_with_provider(provider()).with_protocol_versions(versions).unwrap();
        Arc::new(builder.with_root_certificates(roots).with_no_client_auth())
    }

    async fn connect(&self, server: &Server) -> std::io::Result<TlsStream<TcpStream>> {
        TlsConnector::from(self.client_settings()).connect(server.address.ip().into(), connect(server).await).await
    }

    /// Connections that have sent their hello. On a runtime with one thread, the server has seen none of them yet.
    fn wave(&self, address: SocketAddr, size: usize) -> Vec<std::net::TcpStream> {
        let begin = |_| {
            let mut socket = std::net::TcpStream::connect(address).unwrap();
            rustls::ClientConnection::new(self.client_settings(), address.ip().into()).unwrap().write_tls(&mut socket).unwrap();
            socket.set_nonblocking(true).unwrap();
            socket
        };
        (0..size).map(begin).collect()
    }

    async fn presented(&self, server: &Server) -> CertificateDer<'static> {
        self.connect(server).await.unwrap().get_ref().1.peer_certificates().unwrap()[0].clone()
    }
}

async fn greet(client: &mut impl Stream) {
    client.write_all(HELLO).await.unwrap();
    answer(client, "hello").await;
}

async fn plain_refusal(server: &Server) -> String {
    let mut client = connect(server).await;
    client.write_all(HELLO).await.unwrap();
    rest(&mut client).await
}

#[tokio::test]
async fn one_port_takes_plain_http_and_tls_with_bodies_of_every_size() {
    let site = Site::new();
    let (server, tls) = site.start(false, bounds()).await;
    greet(&mut connect(&server).await).await;
    let mut client = site.connect(&server).await.unwrap();
    for length in [1, 60_000, 2_000_000] {
        let body = "x".repeat(length - 1) + "!";
        client.write_all(format!("POST /echo HTTP/1.1\r\nHost: x\r\nContent-Length: {length}\r\n\r\n{body}").as_bytes()).await.unwrap();
        client.flush().await.unwrap();
        assert!(answer(&mut client, "!").await.ends_with(&body));
    }
    assert_eq!((tls.status().plain_connections, tls.status().failed_handshakes), (1, 0));
}

#[tokio::test]
async fn the_key_exchange_is_post_quantum() {
    let site = Site::new();
    let (server, _) = site.start(true, bounds()).await;
    let client = site.connect(&server).await.unwrap();
    assert_eq!(client.get_ref().1.negotiated_key_exchange_group().unwrap().name(), rustls::NamedGroup::X25519MLKEM768);
}

#[tokio::test]
async fn with_only_plain_http_is_told_to_use_https() {
    let site = Site::new();
    let (server, _) = site.start(true, bounds()).await;
    let refused = plain_refusal(&server).await;
    assert!(refused.starts_with("HTTP/1.1 400 ") && refused.contains("https://") && !refused.contains("hello"), "{refused}");
    greet(&mut site.connect(&server).await.unwrap()).await;
}

#[tokio::test]
async fn a_silent_connection_and_a_slow_handshake_are_closed() {
    let (server, _) = Site::new().start(false, ListenConfig { header_timeout: Duration::from_millis(50), ..bounds() }).await;
    for begun in [&[][..], &[22, 3, 1]] {
        let mut client = connect(&server).await;
        client.write_all(begun).await.unwrap();
        assert_eq!(rest(&mut client).await, "");
    }
}

#[tokio::test]
async fn a_shutdown_waits_for_no_handshake_and_ends_idle_connections_cleanly() {
    let site = Site::new();
    let (server, _) = site.start(false, ListenConfig { header_timeout: SOON * 6, drain_timeout: SOON * 6, ..bounds() }).await;
    let _silent = connect(&server).await;
    let mut idle = site.connect(&server).await.unwrap();
    greet(&mut idle).await;
    server.shutdown.cancel();
    timeout(SOON, server.task).await.unwrap().unwrap();
    assert_eq!(idle.read(&mut [0]).await.expect("close_notify"), 0);
}

#[tokio::test]
async fn a_full_listener_makes_no_handshake_for_the_crowd() {
    let site = Site::new();
    let (server, _) = site.start(false, ListenConfig { max_connections: 1, grace: SOON * 6, ..bounds() }).await;
    let mut first = site.connect(&server).await.unwrap();
    greet(&mut first).await;
    assert_ne!(site.connect(&server).await.unwrap_err().kind(), std::io::ErrorKind::InvalidData, "it must not answer in plain text");
    let mut unknown = connect(&server).await;
    unknown.write_all(b"GET /hel").await.unwrap();
    assert!(rest(&mut unknown).await.starts_with("HTTP/1.1 503 "));
}

#[tokio::test]
async fn an_open_connection_is_served_between_the_handshakes_of_a_wave_and_beside_slow_ones() {
    const WAVE: usize = 60;
    let site = Site::new();
    let (server, _) = site.start(true, ListenConfig { max_connections: 2 * WAVE, header_timeout: SOON * 6, ..bounds() }).await;
    let mut kept = site.connect(&server).await.unwrap();
    let (mut wave, mut answered) = (site.wave(server.address, WAVE), Vec::new());
    while !wave.is_empty() {
        greet(&mut kept).await;
        let before = answered.len();
        answered.extend(wave.extract_if(.., |socket| socket.peek(&mut [0]).is_ok()));
        assert!(answered.len() - before <= WAVE / 3, "a request waited for {} handshakes", answered.len() - before);
    }
    assert!(answered.iter().all(|socket| socket.peek(&mut [0]).unwrap() == 1), "each has an answer, and is still open");
    greet(&mut timeout(SOON, site.connect(&server)).await.unwrap().unwrap()).await;
}

#[tokio::test(start_paused = true)]
async fn the_wait_for_a_turn_is_bounded_and_takes_no_time_from_the_client() {
    let (site, listener) = (Site::new(), TcpListener::bind("127.0.0.1:0").await.unwrap());
    let tls = Tls::open(&site.section(true)).unwrap().unwrap();
    for (turn_after, is_answered, ends_after) in [(4, true, 9), (7, false, 5)] {
        let client = site.wave(listener.local_addr().unwrap(), 1).remove(0);
        let (stream, handshakes) = (listener.accept().await.unwrap().0, Handshakes::new());
        // From here on only timers are waited for, so the paused clock is exact.
        stream.peek(&mut [0]).await.unwrap();
        stream.writable().await.unwrap();
        let (began, others) = (Instant::now(), handshakes.turns.try_acquire_many(HANDSHAKES_AT_ONCE.try_into().unwrap()).unwrap());
        let accept = async { (tls.accept(stream, &handshakes, began + Duration::from_secs(5)).await.err().unwrap(), began.elapsed()) };
        let ((error, took), ()) = tokio::join!(accept, async {
            sleep(Duration::from_secs(turn_after)).await;
            drop(others);
        });
        assert_eq!((error.kind(), took.as_secs()), (std::io::ErrorKind::TimedOut, ends_after));
        client.set_nonblocking(false).unwrap();
        assert_eq!(client.peek(&mut [0]).unwrap() == 1, is_answered);
    }
    assert_eq!(tls.status().failed_handshakes, 2);
}

#[tokio::test]
async fn a_client_that_has_left_before_its_turn_costs_no_signature() {
    let site = Site::new();
    let (server, tls) = site.start(true, bounds()).await;
    let left = site.wave(server.address, 1).remove(0);
    left.shutdown(std::net::Shutdown::Write).unwrap();
    assert_eq!(TcpStream::from_std(left).unwrap().read(&mut [0]).await.unwrap(), 0);
    assert_eq!(tls.status().failed_handshakes, 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn certificates_are_swapped_while_old_and_new_connections_are_served() {
    let site = Site::new();
    let (server, tls) = site.start(true, bounds()).await;
    let mut kept = site.connect(&server).await.unwrap();
    for year in 2101..2111 {
        let issued = site.issue("127.0.0.1", 2020, year);
        let new = futures_util::future::join_all((0..4).map(async |_| greet(&mut site.connect(&server).await.unwrap()).await));
        let reloading = Arc::clone(&tls);
        tokio::join!(new, greet(&mut kept), tokio::task::spawn_blocking(move || reloading.reload())).2.unwrap();
        assert_eq!(site.presented(&server).await, issued);
        assert_eq!(tls.status().expires.to_string(), format!("{year}-01-01T00:00:00.000Z"));
    }
}

#[tokio::test]
async fn a_session_resumes_after_a_crowd_of_others_but_not_with_a_new_certificate() {
    /// More than the session cache of rustls holds.
    const OTHERS: u64 = 300;
    for version in rustls::ALL_VERSIONS {
        let site = Site::new();
        let (server, tls) = site.start(true, bounds()).await;
        let visit = async |settings| {
            let mut client = TlsConnector::from(settings).connect(server.address.ip().into(), connect(&server).await).await.unwrap();
            greet(&mut client).await;
            client.get_ref().1.handshake_kind() == Some(rustls::HandshakeKind::Resumed)
        };
        let returning = site.client_settings_for(&[version]);
        assert!(!visit(Arc::clone(&returning)).await);
        for _ in 0..OTHERS {
            visit(site.client_settings_for(&[version])).await;
        }
        assert!(visit(Arc::clone(&returning)).await && visit(Arc::clone(&returning)).await, "{version:?}");
        site.issue("127.0.0.1", 2020, 2101);
        tls.reload();
        assert!(!visit(returning).await, "{version:?}");
        assert_eq!((tls.status().full_handshakes, tls.status().resumed_handshakes), (OTHERS + 2, 2));
    }
}

#[tokio::test]
async fn a_broken_pair_stops_a_start_and_changes_nothing_later() {
    let site = Site::new();
    let (server, tls) = site.start(true, bounds()).await;
    let (other_key, other) = (KeyPair::generate().unwrap().serialize_pem(), site.authority.pem());
    for (file, text, why) in [
        ("key.pem", other_key.as_str(), "is not the key of"),
        ("key.pem", &other_key[..100], "has no private key"),
        ("cert.pem", &other[..200], "damaged or incomplete"),
        ("cert.pem", &other_key, "has no certificate"),
        ("cert.pem", "", "has no certificate"),
        ("cert.pem", &"x".repeat(2 << 20), "more than"),
    ] {
        let good = site.issue("127.0.0.1", 2020, 2100);
        tls.reload();
        assert!(!tls.status().has_unusable_files);
        site.write(file, text);
        tls.reload();
        assert!(tls.status().has_unusable_files && site.presented(&server).await == good, "{why}");
        let error = Tls::open(&site.section(true)).unwrap_err().to_string();
        assert!(error.contains(file) && error.contains(why) && !error.contains(&other_key[30..60]), "{error}");
    }
}

#[test]
fn the_earliest_end_of_the_chain_counts_and_no_other_certificate() {
    let (site, key) = (Site::new(), || KeyPair::generate().unwrap());
    let params = |name: &str, year| {
        let mut params = CertificateParams::default();
        params.distinguished_name.push(DnType::CommonName, name);
        params.not_after = date_time_ymd(year, 1, 1);
        params
    };
    let root = |name: &str, year| CertifiedIssuer::self_signed(params(name, year), key()).unwrap();
    let (middle, own) = (CertifiedIssuer::signed_by(params("middle", 2090), key(), &root("root", 2080)).unwrap(), key());
    site.write("cert.pem", &(params("node", 2100).signed_by(&own, &middle).unwrap().pem() + &middle.pem()));
    site.write("key.pem", &own.serialize_pem());
    let tls = Tls::open(&site.section(true)).unwrap().unwrap();
    for (file, name, year, end) in [("ca.pem", "other", 2001, "2090"), ("ca.pem", "root", 2002, "2002"), ("ca.crt", "root", 2080, "2080")] {
        site.write(file, &root(name, year).pem());
        tls.reload();
        assert!(tls.status().expires.to_string().starts_with(end) && !tls.status().has_unusable_files, "{name} {year}");
    }
}

#[test]
fn a_certificate_outside_its_dates_replaces_none_but_lets_a_node_start() {
    let site = Site::new();
    let tls = Tls::open(&site.section(true)).unwrap().unwrap();
    for (from, to) in [(2001, 2002), (2201, 2202)] {
        site.issue("127.0.0.1", from, to);
        tls.reload();
        assert!(tls.status().has_unusable_files && tls.status().expires.to_string().starts_with("2100-"));
        assert!(Tls::open(&site.section(true)).is_ok());
    }
}

#[tokio::test]
async fn the_client_sends_nothing_to_a_node_that_it_cannot_trust_and_says_why() {
    let refuses = async |server: Server, trusted: &Site, why: &str| {
        let config = ClientConfig { retry_for: Duration::ZERO, attempt_timeout: SOON, ..ClientConfig::default() };
        let trust = Trust::from_pem(trusted.authority.pem().as_bytes()).unwrap();
        let client = Client::new(config.and_admin([format!("https://{}", server.address)]).and_trust(trust)).unwrap();
        let error = client.cluster().await.unwrap_err();
        assert!(
            matches!(&error, ClientError::Unavailable { detail, .. } if detail.contains("cannot be reached") && detail.contains(why)),
            "{error}"
        );
    };
    let site = Site::new();
    refuses(start(router(), bounds()).await, &site, "does not answer with TLS").await;
    refuses(site.start(false, bounds()).await.0, &Site::new(), "no trusted authority").await;
    site.issue("other.example", 2020, 2100);
    refuses(site.start(false, bounds()).await.0, &site, "not valid for name").await;
    site.issue("127.0.0.1", 2001, 2002);
    refuses(site.start(false, bounds()).await.0, &site, "expired").await;
    site.write("cert.pem", &site.authority.pem());
    site.write("key.pem", &site.authority.key().serialize_pem());
    refuses(site.start(false, bounds()).await.0, &site, "CA:FALSE").await;
}
