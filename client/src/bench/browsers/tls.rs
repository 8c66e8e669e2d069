//! TLS for new visitors: no session is resumed, so the server does its whole work for each.
//!
//! A full handshake costs a client more than a server. The generator therefore verifies each server's chain of certificates only once in a
//! crowd. Every handshake still proves that the server has that certificate's key.

use std::sync::{Arc, Mutex, PoisonError};

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{Resumption, WebPkiServerVerifier};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::{ClientConfig, DigitallySignedStruct, Error, SignatureScheme};

use crate::{ClientError, Trust};

/// The settings for connections to one server name.
pub(super) fn settings(trust: &Trust) -> Result<Arc<ClientConfig>, ClientError> {
    let mut settings = Arc::unwrap_or_clone(trust.settings()?);
    let verifier = WebPkiServerVerifier::builder_with_provider(trust.roots(), Arc::clone(settings.crypto_provider())).build();
    let verifier = verifier.map_err(|error| ClientError::Usage { detail: format!("no authority is trusted: {error}") })?;
    settings.dangerous().set_certificate_verifier(Arc::new(Remembering { verifier, verified: Mutex::default() }));
    // Browsers name their protocols, and the SDKs' hellos differ from theirs. A node tells programs apart by that.
    settings.alpn_protocols = vec![b"http/1.1".to_vec()];
    settings.resumption = Resumption::disabled();
    Ok(Arc::new(settings))
}

#[derive(Debug)]
struct Remembering {
    verifier: Arc<WebPkiServerVerifier>,
    /// The last name and certificate that `verifier` has accepted.
    verified: Mutex<Option<(ServerName<'static>, CertificateDer<'static>)>>,
}

impl ServerCertVerifier for Remembering {
    fn verify_server_cert(
        &self,
        own: &CertificateDer<'_>,
        chain: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let mut verified = self.verified.lock().unwrap_or_else(PoisonError::into_inner);
        if !verified.as_ref().is_some_and(|(known_name, known)| known_name == name && known == own) {
            self.verifier.verify_server_cert(own, chain, name, ocsp, now)?;
            *verified = Some((name.to_owned(), own.clone().into_owned()));
        }
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        own: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.verifier.verify_tls12_signature(message, own, signed)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        own: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.verifier.verify_tls13_signature(message, own, signed)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.verifier.supported_verify_schemes()
    }
}
