//! Settings of the client.

use std::time::Duration;

use holdfast_api::Credential;

use crate::Trust;

/// The nodes' addresses, time limits and retry limits.
#[derive(Clone, Debug)]
pub struct ClientConfig {
    /// Listeners for shops, like `http://127.0.0.1:7110`. The client stays with the first node that answers. If you run many clients, list
    /// the nodes in a different order in each. An address without a scheme means `https://`, or `http://` if its host is on loopback.
    pub api: Vec<String>,
    /// Listeners for operators, like `http://127.0.0.1:7111`. Needed only for stock, cluster status and lists without a buyer.
    pub admin: Vec<String>,
    /// The key or token that every request carries, also each retry. Needed if the cluster asks for keys.
    pub credential: Option<Credential>,
    /// The authorities that may sign the certificates of `https://` nodes.
    pub trust: Trust,
    /// Timeout of one attempt. It also sets the attempt's `Apply-Before` deadline, after which the cluster does not apply it.
    pub attempt_timeout: Duration,
    /// Longest time to open a connection. A TLS handshake counts towards `attempt_timeout` instead.
    pub connect_timeout: Duration,
    /// How long a call keeps retrying: no attempt starts after this time. The last attempt still gets its whole `attempt_timeout`, because
    /// cutting it short would leave its outcome unknown.
    ///
    /// While the cluster sheds load, a new order gets only a fifth of this time, but at least 2 s, if further orders keep arriving. If none
    /// arrive, it gets up to a minute more.
    pub retry_for: Duration,
    /// Longest backoff before the first retry. Doubles for each further one.
    pub pause_first: Duration,
    /// Longest backoff before any retry, unless the node asks for a longer one.
    pub pause_longest: Duration,
    /// Size of each retry budget. New orders share one, steps of existing orders another, and all other calls a third. Each retry takes one
    /// from its budget, and new calls refill it.
    pub retry_burst: u32,
    /// How many retries every hundred new calls add to their retry budget.
    pub retries_per_hundred_calls: u32,
    /// Most attempts in flight at once, over all calls. Further ones wait for up to `retry_for`, and their `attempt_timeout` begins
    /// afterwards. Change feeds, and long polls for a place in a line, do not count. A quarter is reserved for confirms and the other steps
    /// of existing orders.
    pub max_in_flight: usize,
}

impl ClientConfig {
    /// The default settings with these api listeners.
    pub fn with_api<I: IntoIterator<Item: Into<String>>>(endpoints: I) -> Self {
        Self { api: endpoints.into_iter().map(Into::into).collect(), ..Self::default() }
    }

    /// Adds these admin listeners.
    #[must_use]
    pub fn and_admin<I: IntoIterator<Item: Into<String>>>(mut self, endpoints: I) -> Self {
        self.admin = endpoints.into_iter().map(Into::into).collect();
        self
    }

    /// Accepts the certificates of `https://` nodes from these authorities.
    #[must_use]
    pub fn and_trust(mut self, trust: Trust) -> Self {
        self.trust = trust;
        self
    }

    /// Sends this key or token with every request.
    #[must_use]
    pub fn and_credential(mut self, credential: impl Into<Option<Credential>>) -> Self {
        self.credential = credential.into();
        self
    }
}

impl Default for ClientConfig {
    fn default() -> Self {
        Self {
            api: Vec::new(),
            admin: Vec::new(),
            credential: None,
            trust: Trust::default(),
            attempt_timeout: Duration::from_secs(2),
            connect_timeout: Duration::from_secs(1),
            retry_for: Duration::from_secs(10),
            pause_first: Duration::from_millis(25),
            pause_longest: Duration::from_secs(1),
            retry_burst: 500,
            retries_per_hundred_calls: 20,
            max_in_flight: 512,
        }
    }
}
