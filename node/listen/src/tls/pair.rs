//! Reads and checks a certificate and its key.
//!
//! Errors of the PEM parser are not passed on: they may quote a line of the key.

use std::ops::Range;
use std::path::PathBuf;
use std::sync::Arc;

use holdfast_api::Time;
use holdfast_node_process::bounded_file::read_pem;
use rustls::ServerConfig;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, UnixTime};
use sha2::{Digest as _, Sha256};
use thiserror::Error;

use super::validity;

/// A certificate or key that cannot be used.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
#[error("{setting}: {} {reason}", file.display())]
pub struct TlsError {
    setting: &'static str,
    file: PathBuf,
    reason: String,
}

/// The paths of the certificate and its key. Both may be the same file.
#[derive(Debug)]
pub(super) struct Files {
    pub(super) certificate: PathBuf,
    pub(super) key: PathBuf,
}

/// The content of the files.
pub(super) struct Texts {
    certificate: Vec<u8>,
    key: Vec<u8>,
}

/// A certificate with its own key.
#[derive(Debug)]
pub(super) struct Pair {
    /// The server configuration. It has its own ticket key and session cache, so that no session of an earlier certificate is resumed.
    pub(super) settings: Arc<ServerConfig>,
    pub(super) validity: Range<Time>,
    pub(super) chain: Vec<CertificateDer<'static>>,
    /// Hash of both files' contents, to detect changes.
    pub(super) digest: [u8; 32],
}

impl Texts {
    pub(super) fn digest(&self) -> [u8; 32] {
        Sha256::new().chain_update(&self.certificate).chain_update(&self.key).finalize().into()
    }
}

impl Files {
    pub(super) fn read(&self) -> Result<Texts, TlsError> {
        Ok(Texts {
            certificate: read_pem(&self.certificate).map_err(|error| self.bad_certificate(format!("cannot be read: {error}")))?,
            key: read_pem(&self.key).map_err(|error| self.bad_key(format!("cannot be read: {error}")))?,
        })
    }

    pub(super) fn parse(&self, texts: &Texts) -> Result<Pair, TlsError> {
        let damaged = || self.bad_certificate("is damaged or incomplete: copy it again");
        let chain: Vec<_> = CertificateDer::pem_slice_iter(&texts.certificate).collect::<Result<_, _>>().map_err(|_| damaged())?;
        let own = chain.first().ok_or_else(|| self.bad_certificate("has no certificate in PEM (-----BEGIN CERTIFICATE-----)"))?;
        let validity = validity::of(own).ok_or_else(damaged)?;
        let key = PrivateKeyDer::from_pem_slice(&texts.key)
            .map_err(|_| self.bad_key("has no private key in PEM, or one with a password: `openssl pkey` removes that"))?;
        let mut settings = ServerConfig::builder_with_provider(provider())
            .with_safe_default_protocol_versions()
            .and_then(|builder| builder.with_no_client_auth().with_single_cert(chain.clone(), key))
            .map_err(|error| self.explained(&error))?;
        settings.alpn_protocols = vec![b"http/1.1".to_vec(), b"http/1.0".to_vec()];
        // A ticket costs the node no memory, so any number of clients can resume. Its key exists only in memory, and changes every 6 hours.
        settings.ticketer = rustls::crypto::aws_lc_rs::Ticketer::new().map_err(|error| self.bad_key(format!("cannot be used: {error}")))?;
        // Each resumption brings the next ticket.
        settings.send_tls13_tickets = 1;
        Ok(Pair { settings: Arc::new(settings), validity, chain, digest: texts.digest() })
    }

    /// Checks the certificate's validity period against the wall clock, as clients do.
    pub(super) fn require_valid_now(&self, pair: &Pair) -> Result<(), TlsError> {
        let Range { start, end } = pair.validity;
        if (start.0..=end.0).contains(&UnixTime::now().as_secs().saturating_mul(1_000)) {
            return Ok(());
        }
        Err(self.bad_certificate(format!("is valid only from {start} to {end}")))
    }

    fn explained(&self, error: &rustls::Error) -> TlsError {
        match error {
            rustls::Error::InconsistentKeys(_) => {
                self.bad_key(format!("is not the key of the first certificate in {}", self.certificate.display()))
            }
            rustls::Error::InvalidCertificate(why) => {
                self.bad_certificate(format!("cannot be used ({why}): it must be X.509 version 3, with a subjectAltName"))
            }
            _ => self.bad_key("cannot be used: it must be ECDSA P-256 or P-384, Ed25519, or RSA of 2,048 to 4,096 bits"),
        }
    }

    fn bad_certificate(&self, reason: impl Into<String>) -> TlsError {
        TlsError { setting: "tls.certificate", file: self.certificate.clone(), reason: reason.into() }
    }

    fn bad_key(&self, reason: impl Into<String>) -> TlsError {
        TlsError { setting: "tls.key", file: self.key.clone(), reason: reason.into() }
    }
}

/// The algorithms of TLS.
pub(crate) fn provider() -> Arc<rustls::crypto::CryptoProvider> {
    Arc::new(rustls::crypto::aws_lc_rs::default_provider())
}
