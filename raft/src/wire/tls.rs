//! TLS 1.3 between nodes. TLS only encrypts. Holdfast's own handshake, the *hello*, authenticates the nodes.
//!
//! The called node presents a raw key that it made at its start, and the caller accepts any. Both then put the connection's exporter value
//! (RFC 9266) into every HMAC of the hello. A relay that terminates TLS has a different value towards each side, so the HMACs fail. So the
//! cluster secret is the only credential, and no certificate expires.
//!
//! There is one cipher suite and one signature scheme, and no session resumption. The key exchange is the post-quantum `X25519MLKEM768`,
//! or X25519 for probes and with a node of 0.8.0. Every message of the TLS handshake then has a fixed length, so a simulation test
//! repeats the same order of events although the bytes are random.

use std::io;
use std::sync::Arc;

use rustls::client::Resumption;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::{CryptoProvider, WebPkiSupportedAlgorithms, aws_lc_rs, verify_tls13_signature_with_raw_key};
use rustls::pki_types::{CertificateDer, PrivatePkcs8KeyDer, ServerName, SubjectPublicKeyInfoDer, UnixTime};
use rustls::server::AlwaysResolvesServerRawPublicKeys;
use rustls::sign::CertifiedKey;
use rustls::{ClientConfig, ConnectionCommon, DigitallySignedStruct, Error, ServerConfig, SignatureScheme, version};
use tokio::io::AsyncReadExt;
use tokio_rustls::{TlsAcceptor, TlsConnector};

use super::frame::{Connection, connection, over};
use super::link::{Exporter, Link};
use super::records::Records;
use crate::limits;
use crate::system::chance;
use crate::system::net::Stream;

/// The first byte of a TLS connection. A plain connection cannot begin with it: its first byte is the length of its `Hello` frame, which is
/// between 23 and 255.
const HANDSHAKE: u8 = 0x16;

/// What precedes the 32 bytes of an Ed25519 key in PKCS #8 (RFC 8410).
const KEY_HEAD: [u8; 16] = [0x30, 0x2e, 0x02, 0x01, 0x00, 0x30, 0x05, 0x06, 0x03, 0x2b, 0x65, 0x70, 0x04, 0x22, 0x04, 0x20];

/// The TLS client and server configuration, with a key that is generated at startup. Cheap to clone.
#[derive(Clone)]
pub(crate) struct Tls {
    connector: TlsConnector,
    /// Offers only X25519.
    small_connector: TlsConnector,
    acceptor: TlsAcceptor,
}

impl std::fmt::Debug for Tls {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Tls").finish_non_exhaustive()
    }
}

impl Tls {
    /// Generates a new key, and configures both sides with it.
    pub(crate) fn new() -> Result<Self, Error> {
        let provider = Arc::new(CryptoProvider {
            cipher_suites: vec![aws_lc_rs::cipher_suite::TLS13_AES_128_GCM_SHA256],
            kx_groups: vec![aws_lc_rs::kx_group::X25519MLKEM768, aws_lc_rs::kx_group::X25519],
            ..aws_lc_rs::default_provider()
        });
        let seed: [u8; 32] = chance::random();
        let key = aws_lc_rs::sign::any_eddsa_type(&PrivatePkcs8KeyDer::from([&KEY_HEAD[..], &seed[..]].concat()))?;
        let public = key.public_key().ok_or_else(|| Error::General("the key has no public part".into()))?.to_vec();
        let presented = AlwaysResolvesServerRawPublicKeys::new(Arc::new(CertifiedKey::new(vec![public.into()], key)));
        let mut server = ServerConfig::builder_with_provider(Arc::clone(&provider))
            .with_protocol_versions(&[&version::TLS13])?
            .with_no_client_auth()
            .with_cert_resolver(Arc::new(presented));
        server.send_tls13_tickets = 0;
        let small = Arc::new(CryptoProvider { kx_groups: vec![aws_lc_rs::kx_group::X25519], ..CryptoProvider::clone(&provider) });
        Ok(Self { connector: connector(provider)?, small_connector: connector(small)?, acceptor: Arc::new(server).into() })
    }

    /// The same, but its calls have a handshake of small packets, which is not post-quantum. That is for connections that carry no entry, and
    /// that must get through a link that loses large packets: otherwise nothing could name that fault.
    pub(crate) fn for_probes(&self) -> Self {
        Self { connector: self.small_connector.clone(), ..self.clone() }
    }

    /// Runs the client side of the TLS handshake.
    pub(crate) async fn connect(&self, stream: Stream) -> io::Result<Connection> {
        let name = ServerName::try_from("holdfast").map_err(io::Error::other)?;
        // Boxed, because the large TLS state would otherwise be part of every future that dials a peer.
        let mut tls = Box::pin(self.connector.connect(name, Records::new(stream, &[]))).await.map_err(|error| failed(&error))?;
        let exporter = prepare(tls.get_mut().1)?;
        Ok(over(Link::encrypted(tls.into(), exporter)))
    }

    /// Runs the server side of the TLS handshake, if the caller begins one. The hello later decides whether a caller without TLS is
    /// admitted.
    pub(crate) async fn accept(&self, mut stream: Stream) -> io::Result<Connection> {
        let first = stream.read_u8().await?;
        if first != HANDSHAKE {
            let mut plain = connection(stream);
            plain.read_buffer_mut().extend_from_slice(&[first]);
            return Ok(plain);
        }
        let mut tls = Box::pin(self.acceptor.accept(Records::new(stream, &[first]))).await.map_err(|error| failed(&error))?;
        let exporter = prepare(tls.get_mut().1)?;
        Ok(over(Link::encrypted(tls.into(), exporter)))
    }
}

fn connector(provider: Arc<CryptoProvider>) -> Result<TlsConnector, Error> {
    let verifier = Arc::new(AnyKey(provider.signature_verification_algorithms));
    let mut client = ClientConfig::builder_with_provider(provider)
        .with_protocol_versions(&[&version::TLS13])?
        .dangerous()
        .with_custom_certificate_verifier(verifier)
        .with_no_client_auth();
    client.resumption = Resumption::disabled();
    client.enable_sni = false;
    Ok(Arc::new(client).into())
}

/// Sets the size of TLS's send buffer, so that a full write buffer of frames is sent in one system call, as it is without TLS. Returns the
/// exporter value, which identifies this TLS connection in the HMACs of Holdfast's handshake.
fn prepare<Side>(tls: &mut ConnectionCommon<Side>) -> io::Result<Exporter> {
    tls.set_buffer_limit(Some(limits::WRITE_BUFFER_BYTES));
    tls.export_keying_material([0; 32], b"EXPORTER-Channel-Binding", None).map_err(io::Error::other)
}

fn failed(error: &io::Error) -> io::Error {
    io::Error::new(error.kind(), format!("the TLS handshake failed: {error}"))
}

/// Accepts every key that signs the handshake.
#[derive(Debug)]
struct AnyKey(WebPkiSupportedAlgorithms);

impl ServerCertVerifier for AnyKey {
    fn verify_server_cert(
        &self,
        _: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        _: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        _: &[u8],
        _: &CertificateDer<'_>,
        _: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        Err(Error::General("TLS 1.2 is not offered".into()))
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        key: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls13_signature_with_raw_key(message, &SubjectPublicKeyInfoDer::from(key.as_ref()), signature, &self.0)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        vec![SignatureScheme::ED25519]
    }

    fn requires_raw_public_keys(&self) -> bool {
        true
    }
}
