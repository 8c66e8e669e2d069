//! The client: a cheap handle on connections, cluster time and retry budget.

use std::sync::Arc;

use holdfast_api::Credential;
use http::HeaderValue;

use crate::cluster_clock::ClusterClock;
use crate::endpoints::{Endpoints, Listener};
use crate::flow::{Flow, Traffic};
use crate::join::Joiner;
use crate::open_steps::OpenSteps;
use crate::successes::Successes;
use crate::transport::Transport;
use crate::{ClientConfig, ClientError, Trust};

/// Calls the nodes of one cluster. Clones share everything. Needs a tokio runtime with time and IO.
///
/// A shop uses [`Holdfast`](crate::Holdfast) instead.
#[derive(Clone, Debug)]
pub struct Client {
    pub(crate) shared: Arc<Shared>,
    /// The `Authorization` header. It is marked as sensitive, so `Debug` hides its value.
    pub(crate) authorization: Option<HeaderValue>,
    pub(crate) max_puzzle_bits: u32,
    pub(crate) join_calls: bool,
    /// Joins concurrent calls. Each credential has its own joiner, because a request carries only one credential.
    pub(crate) joiner: Option<Arc<Joiner>>,
}

#[derive(Debug)]
pub(crate) struct Shared {
    pub(crate) config: ClientConfig,
    pub(crate) transport: Transport,
    pub(crate) clock: ClusterClock,
    flows: [Flow; 3],
    pub(crate) successes: Successes,
    pub(crate) open_steps: OpenSteps,
    api: Endpoints,
    admin: Endpoints,
}

impl Client {
    /// A client for the nodes of `config`. Opens no connection yet.
    ///
    /// Fails with [`ClientError::Usage`] if an address or the credential is invalid, or if there is no address.
    pub fn new(config: ClientConfig) -> Result<Self, ClientError> {
        if config.api.is_empty() && config.admin.is_empty() {
            return Err(ClientError::Usage { detail: "name at least one node, like http://127.0.0.1:7110".into() });
        }
        let authorization = config.credential.as_ref().map(authorization).transpose()?;
        let (api, admin) = (Endpoints::parse(&config.api)?, Endpoints::parse(&config.admin)?);
        let trust = if api.has_tls() || admin.has_tls() { config.trust.clone() } else { Trust::nobody() };
        let shared = Shared {
            successes: Successes::default(),
            open_steps: OpenSteps::default(),
            transport: Transport::new(&config, trust.settings()?),
            clock: ClusterClock::default(),
            flows: std::array::from_fn(|_| Flow::new(&config)),
            api,
            admin,
            config,
        };
        Ok(Self {
            shared: Arc::new(shared),
            joiner: Joiner::of(authorization.as_ref()),
            authorization,
            max_puzzle_bits: 0,
            join_calls: true,
        })
    }

    /// Returns a client with another API key or token, such as a buyer's renewed token. Both clients share their connections, cluster time
    /// and retry budget.
    pub fn with_credential(&self, credential: &Credential) -> Result<Self, ClientError> {
        let authorization = Some(authorization(credential)?);
        Ok(Self { joiner: Joiner::of(authorization.as_ref()), authorization, ..self.clone() })
    }
}

/// The `Authorization` header. The error does not show the credential.
fn authorization(credential: &Credential) -> Result<HeaderValue, ClientError> {
    let secret = credential.reveal();
    let is_plain = !secret.is_empty() && secret.bytes().all(|byte| byte.is_ascii_graphic());
    let value = HeaderValue::from_str(&format!("Bearer {secret}")).ok().filter(|_| is_plain);
    let mut value =
        value.ok_or_else(|| ClientError::Usage { detail: "the key is empty or has characters that no key has: copy it again".into() })?;
    value.set_sensitive(true);
    Ok(value)
}

impl Shared {
    pub(crate) fn flow(&self, traffic: Traffic) -> &Flow {
        &self.flows[traffic as usize]
    }

    pub(crate) fn endpoints(&self, listener: Listener) -> &Endpoints {
        match listener {
            Listener::Api => &self.api,
            Listener::Admin => &self.admin,
        }
    }

    /// The listener for a call that both serve, but the api listener only to some keys: the admin listener if it has an address.
    pub(crate) fn admin_or_api(&self) -> Listener {
        if self.admin.current().is_some() { Listener::Admin } else { Listener::Api }
    }
}
