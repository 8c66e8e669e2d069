//! HTTP connections to servers outside the cluster: the receiver of webhooks, and a relay of drand.

pub(crate) mod proxy;

use std::error::Error;
use std::path::{Path, PathBuf};

use bytes::Bytes;
use http::{Request, Uri};
use http_body_util::Full;
use hyper_rustls::{HttpsConnector, HttpsConnectorBuilder};
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::client::legacy::connect::proxy::Tunnel;
use hyper_util::client::legacy::{Client, ResponseFuture};
use hyper_util::client::proxy::matcher::Intercept;
use hyper_util::rt::{TokioExecutor, TokioTimer};
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::{self, PemObject as _};
use rustls::{ClientConfig, RootCertStore};

use crate::limits::IDLE_KEPT;

/// Why TLS to a server cannot be set up.
#[derive(Debug, thiserror::Error)]
pub(crate) enum TlsError {
    #[error("--receiver-ca needs a URL with https")]
    AuthorityWithoutHttps,
    #[error("{}: {error}", .file.display())]
    Unreadable { file: PathBuf, error: pem::Error },
    #[error("there is no certificate to trust: install ca-certificates, or name a PEM file with --receiver-ca")]
    NoAuthority,
    #[error(transparent)]
    Versions(#[from] rustls::Error),
}

pub(crate) enum Connections {
    Direct(Client<HttpsConnector<HttpConnector>, Full<Bytes>>),
    Tunnelled(Client<HttpsConnector<Tunnel<HttpConnector>>, Full<Bytes>>),
}

impl Connections {
    /// `authorities` is a file of the certificates to trust. Default: those of the system.
    pub(crate) fn new(url: &Uri, authorities: Option<&Path>, proxy: Option<Intercept>) -> Result<Self, TlsError> {
        let roots = match (url.scheme_str(), authorities) {
            (Some("https"), _) => roots(authorities)?,
            (_, None) => RootCertStore::empty(),
            (_, Some(_)) => return Err(TlsError::AuthorityWithoutHttps),
        };
        let tls = ClientConfig::builder_with_provider(rustls::crypto::aws_lc_rs::default_provider().into());
        let tls = tls.with_safe_default_protocol_versions()?;
        let tls = tls.with_root_certificates(roots).with_no_client_auth();
        let mut tcp = HttpConnector::new();
        tcp.enforce_http(false);
        tcp.set_nodelay(true);
        let connector = HttpsConnectorBuilder::new().with_tls_config(tls).https_or_http().enable_http1();
        let mut pool = Client::builder(TokioExecutor::new());
        pool.pool_timer(TokioTimer::new()).pool_idle_timeout(IDLE_KEPT);
        let connections = match proxy {
            None => Self::Direct(pool.build(connector.wrap_connector(tcp))),
            Some(proxy) => {
                let tunnel = proxy.basic_auth().cloned().into_iter().fold(Tunnel::new(proxy.uri().clone(), tcp), Tunnel::with_auth);
                Self::Tunnelled(pool.build(connector.wrap_connector(tunnel)))
            }
        };
        Ok(connections)
    }

    pub(crate) fn request(&self, request: Request<Full<Bytes>>) -> ResponseFuture {
        match self {
            Self::Direct(connections) => connections.request(request),
            Self::Tunnelled(connections) => connections.request(request),
        }
    }
}

/// An error with all its causes, in one line.
pub(crate) fn causes(error: &(dyn Error + 'static)) -> String {
    std::iter::successors(Some(error), |error| (*error).source()).map(ToString::to_string).collect::<Vec<_>>().join(": ")
}

fn roots(file: Option<&Path>) -> Result<RootCertStore, TlsError> {
    let certificates: Vec<CertificateDer<'_>> = match file {
        Some(file) => CertificateDer::pem_file_iter(file)
            .and_then(Iterator::collect)
            .map_err(|error| TlsError::Unreadable { file: file.to_owned(), error })?,
        None => rustls_native_certs::load_native_certs().certs,
    };
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(certificates);
    if roots.is_empty() {
        return Err(TlsError::NoAuthority);
    }
    Ok(roots)
}
