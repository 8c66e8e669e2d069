//! Which certificates the client accepts from `https://` nodes.
//!
//! Certificate verification cannot be switched off, because even the first request would give the API key to an impostor.

use std::error::Error;
use std::io;
use std::sync::{Arc, LazyLock};

use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject as _;
use rustls::{CertificateError, RootCertStore};

use crate::ClientError;

/// The operating system's root certificates. They are loaded at first use, which takes milliseconds. Unreadable files are skipped.
static SYSTEM: LazyLock<Arc<RootCertStore>> = LazyLock::new(|| {
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
    Arc::new(roots)
});

/// The certificate authorities that may sign the certificates of nodes. The default is those of the operating system.
#[derive(Clone, Debug, Default)]
pub struct Trust(Option<Arc<RootCertStore>>);

impl Trust {
    /// Trusts only the certificate authorities in this PEM text.
    ///
    /// Fails with [`ClientError::Usage`] if the text has no certificate, or a damaged one.
    pub fn from_pem(pem: &[u8]) -> Result<Self, ClientError> {
        let mut roots = RootCertStore::empty();
        for certificate in CertificateDer::pem_slice_iter(pem.strip_prefix("\u{feff}".as_bytes()).unwrap_or(pem)) {
            let added = certificate.ok().and_then(|certificate| roots.add(certificate).ok());
            added.ok_or_else(|| ClientError::Usage { detail: "the certificate of an authority is damaged: copy it again".into() })?;
        }
        if roots.is_empty() {
            return Err(ClientError::Usage { detail: "no certificate found: in PEM, one starts with -----BEGIN CERTIFICATE-----".into() });
        }
        Ok(Self(Some(Arc::new(roots))))
    }

    /// Trusts no certificate authority. For a client without `https://` addresses.
    pub(crate) fn nobody() -> Self {
        Self(Some(Arc::new(RootCertStore::empty())))
    }

    /// The settings of TLS connections.
    pub(crate) fn settings(&self) -> Result<Arc<rustls::ClientConfig>, ClientError> {
        // Do not use the process-wide crypto provider: choosing that is up to the program that uses this library.
        let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
        let builder = rustls::ClientConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()
            .map_err(|error| ClientError::Usage { detail: format!("TLS is not available: {error}") })?;
        Ok(Arc::new(builder.with_root_certificates(self.roots()).with_no_client_auth()))
    }

    pub(crate) fn roots(&self) -> Arc<RootCertStore> {
        self.0.clone().unwrap_or_else(|| Arc::clone(&SYSTEM))
    }
}

/// Describes why a connection failed. For common TLS mistakes, the text also says how to fix them.
pub(crate) fn explained(error: &(dyn Error + 'static)) -> String {
    if let Some(inner) = error.downcast_ref::<io::Error>().and_then(io::Error::get_ref) {
        return explained(inner);
    }
    match error.downcast_ref() {
        Some(rustls::Error::InvalidCertificate(CertificateError::UnknownIssuer | CertificateError::BadSignature)) => {
            "no trusted authority signed its certificate: name the authority's certificate (--ca on the command line)".into()
        }
        // rustls has no enum variant for `CaUsedAsEndEntity`, so match the error's debug text.
        Some(rustls::Error::InvalidCertificate(CertificateError::Other(other))) if format!("{other:?}").contains("CaUsedAsEndEntity") => {
            "it presents the certificate of an authority: give the node one with basicConstraints=CA:FALSE".into()
        }
        Some(rustls::Error::InvalidMessage(rustls::InvalidMessage::InvalidContentType)) => {
            "it does not answer with TLS: use http://, or set tls.certificate on the node".into()
        }
        _ => error.source().map_or_else(|| error.to_string(), |cause| format!("{error}: {cause}")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_text_without_a_sound_certificate_is_refused() {
        for (pem, why) in [
            ("", "no certificate"),
            ("hello", "no certificate"),
            ("-----BEGIN CERTIFICATE-----\nAAAA\n", "damaged"),
            ("\u{feff}-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n", "damaged"),
        ] {
            assert!(Trust::from_pem(pem.as_bytes()).unwrap_err().to_string().contains(why), "{pem}");
        }
    }
}
