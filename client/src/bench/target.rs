//! The nodes that receive requests.

use std::fmt;
use std::net::SocketAddr;
use std::sync::Arc;

use holdfast_api::Credential;
use holdfast_api::address::{authority, uses_tls};
use rustls::pki_types::ServerName;

use crate::{ClientError, Trust};

/// The text after `Host: ` in every request: the host, and then the `Authorization` header if there is an API key. `Debug` hides the text.
#[derive(Clone)]
pub(super) struct Head(pub(super) Arc<str>);

impl fmt::Debug for Head {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("…")
    }
}

/// One node's listener.
#[derive(Clone, Debug)]
pub(super) struct Target {
    /// The `host:port` that the user gave, unresolved.
    pub(super) host: Arc<str>,
    pub(super) head: Head,
    pub(super) address: SocketAddr,
    /// With TLS: the settings, and the name that the certificate must have.
    pub(super) tls: Option<(Arc<rustls::ClientConfig>, ServerName<'static>)>,
    /// The node's id; 0 if unknown.
    pub(super) node: u64,
    /// Whether a new connection first makes a request that is not measured. A node closes one that stays unused for a few seconds.
    pub(super) warms_up: bool,
}

impl Target {
    /// Resolves the address in `url`.
    pub(super) async fn resolve(url: &str, trust: &Trust) -> Result<Self, ClientError> {
        let host = authority(url);
        let found = tokio::net::lookup_host(host).await;
        let address = found.ok().and_then(|mut found| found.next());
        let address =
            address.ok_or_else(|| ClientError::Usage { detail: format!("no address found for {url}: write http://host:port") })?;
        let tls = if uses_tls(url) { Some((trust.settings()?, server_name(host)?)) } else { None };
        Ok(Self { host: host.into(), head: Head(host.into()), address, tls, node: 0, warms_up: false })
    }

    /// The same listener, with this key in every request.
    pub(super) fn with_credential(self, credential: Option<&Credential>) -> Self {
        let Some(credential) = credential else { return self };
        Self { head: Head(format!("{}\r\nAuthorization: Bearer {}", self.host, credential.reveal()).into()), ..self }
    }
}

fn server_name(host: &str) -> Result<ServerName<'static>, ClientError> {
    let name = host.rsplit_once(':').map_or(host, |(name, _)| name).trim_matches(['[', ']']);
    name.to_owned().try_into().map_err(|_| ClientError::Usage { detail: format!("no certificate can have the name {name}") })
}
