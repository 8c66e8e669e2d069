//! A node that asks for no key answers only under its own names.
//!
//! By DNS rebinding, any web page can call a node on its visitor's machine as if it were the page's own server. Only `Host` betrays that:
//! over plain HTTP, such a read has neither `Origin` nor `Sec-Fetch-Site`. In mode `keys` the page gains nothing, so proxies may pass any
//! name on.

use holdfast_api::paths;
use holdfast_node_access::Mode;
use http::Request;
use http::header::HOST;

use super::Gate;
use super::known_policy::Demand;
use super::refusal::Refusal;
use crate::port::Port;
use crate::reply::Reply;
use crate::request::origin::AdminNames;

impl<P: Port> Gate<P> {
    /// Sets the node's host names. Only the first call has an effect.
    pub fn name(&self, names: AdminNames) {
        self.names.get_or_init(|| names);
    }

    pub(crate) fn names(&self) -> &AdminNames {
        static NONE: AdminNames = AdminNames::NONE;
        self.names.get().unwrap_or(&NONE)
    }

    /// Whether the node serves a request with this `Host`.
    pub(crate) fn answers_to(&self, host: &[u8]) -> bool {
        self.policy.demand != Demand::ByMode
            || std::str::from_utf8(host).is_ok_and(|host| self.names().has(host))
            || self.enforced_mode() == Mode::Keys
    }

    /// Refuses a request for a foreign name. Health checks may have any, and no browser leaves `Host` out.
    pub(crate) fn check_host<B>(&self, request: &Request<B>) -> Result<(), Reply> {
        let is_foreign = || request.headers().get(HOST).is_some_and(|host| !self.answers_to(host.as_bytes()));
        if !is_foreign() || [paths::READYZ, paths::LIVEZ].contains(&request.uri().path()) {
            return Ok(());
        }
        // A node that is catching up may yet find that the mode is `keys`, so it refuses for good only with a current policy.
        let is_current = self.policy.is_open(&self.app.port) || self.app.port.has_recent_read_index();
        if is_current && is_foreign() { self.names().require(request.headers()) } else { Err(Refusal::NoReadIndex.reply()) }
    }
}
