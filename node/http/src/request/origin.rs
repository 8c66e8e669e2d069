//! Protection against cross-site request forgery (CSRF).
//!
//! Any web page can make a browser send simple requests to any host. A form would be enough to close a sale, because that call needs no
//! body or content type. Browsers name the source of a write in `Origin`, and newer ones also in `Sec-Fetch-Site`. Other clients send
//! neither, and are not affected.
//!
//! * The admin listener refuses a request whose `Origin` differs from its `Host`. DNS rebinding can make both equal, so the host must also
//!   be [a known name of this node](AdminNames::require). With `https`, the certificate has already proved the name.
//! * The console and its overview always need a known host name, because same-origin reads have no `Origin`. Without keys, every call does
//!   (`gate/hosts.rs`).
//! * The api listener refuses only what the browser itself calls cross-site, because a proxy may change `Host` or drop its port.
//!   It lets the pages of [listed origins](super::listed_origin) pass.

use std::net::{Ipv4Addr, Ipv6Addr};

use holdfast_api::{ProblemType, paths};
use http::header::{HOST, ORIGIN};
use http::{HeaderMap, HeaderName, Method, Request};

use super::listed_origin::FromListedPage;
use crate::reply::Reply;
use crate::spec::Listener;

const FETCH_SITE: HeaderName = HeaderName::from_static("sec-fetch-site");

/// The value of `Sec-Fetch-Site` for requests of another site's page.
pub(crate) const CROSS_SITE: &[u8] = b"cross-site";

/// The host names of a node, besides IP addresses and `localhost`.
#[derive(Clone, Debug, Default)]
pub struct AdminNames(Vec<String>);

impl AdminNames {
    pub(crate) const NONE: Self = Self(Vec::new());

    /// Creates the list from host names without ports.
    pub fn new(names: impl IntoIterator<Item = String>) -> Self {
        Self(names.into_iter().collect())
    }

    /// False if an admin listener with these names and without keys would refuse `request` as that of another site's page.
    pub fn allows<B>(&self, request: &Request<B>) -> bool {
        self.require(request.headers()).is_ok() && check(Listener::Admin, self, request).is_ok()
    }

    /// Refuses a request whose `Host` is not an IP address, `localhost` or one of these names.
    pub(crate) fn require(&self, headers: &HeaderMap) -> Result<(), Reply> {
        let host = text(headers, &HOST).unwrap_or_default();
        if self.has(host) {
            return Ok(());
        }
        let detail = format!("\"{host:.64}\" is not a name of this node. Call it by address, or add the name to http.admin_names.");
        Err(refusal("header/host", detail))
    }

    /// Whether `host`, with or without a port, is an IP address, `localhost` or one of these names.
    pub(crate) fn has(&self, host: &str) -> bool {
        let (name, _) = split_port(host);
        let is_address = name.parse::<Ipv4Addr>().is_ok()
            || name.strip_prefix('[').and_then(|name| name.strip_suffix(']')).is_some_and(|name| name.parse::<Ipv6Addr>().is_ok());
        let name = name.strip_suffix('.').unwrap_or(name);
        is_address || name.eq_ignore_ascii_case("localhost") || self.0.iter().any(|known| known.eq_ignore_ascii_case(name))
    }
}

/// Refuses a write that a page of another site may have sent to `listener`.
pub(crate) fn check<B>(listener: Listener, names: &AdminNames, request: &Request<B>) -> Result<(), Reply> {
    let headers = request.headers();
    if [Method::GET, Method::HEAD, Method::OPTIONS].contains(request.method()) {
        let path = request.uri().path();
        let is_console = listener == Listener::Admin && (path.starts_with(paths::OVERVIEW) || path.starts_with(paths::CONSOLE));
        return if is_console { names.require(headers) } else { Ok(()) };
    }
    if headers.get(FETCH_SITE).is_some_and(|site| site.as_bytes() == CROSS_SITE) && request.extensions().get::<FromListedPage>().is_none() {
        let or = if listener == Listener::Both { ", or add its origin to http.cors_origins" } else { "" };
        let detail = format!("A page of another site sent this request. Send it from a page of this host{or}.");
        return Err(refusal("header/sec-fetch-site", detail));
    }
    if listener == Listener::Both || !headers.contains_key(ORIGIN) {
        return Ok(());
    }
    let origin = text(headers, &ORIGIN).unwrap_or_default();
    let host = text(headers, &HOST).unwrap_or_default();
    match origin.split_once("://") {
        Some(("https", from)) if is_same(from, host, "443") => Ok(()),
        Some(("http", from)) if is_same(from, host, "80") => names.require(headers),
        _ => {
            let detail = format!(
                "A page of \"{origin:.64}\" sent this request to \"{host:.64}\". Send it from a page of the same host and port, \
                 and let proxies pass Host on."
            );
            Err(refusal("header/origin", detail))
        }
    }
}

fn refusal(pointer: &str, detail: impl Into<std::borrow::Cow<'static, str>>) -> Reply {
    Reply::new(ProblemType::ForeignOrigin, detail).with(|problem| problem.pointer = Some(pointer.to_owned()))
}

/// Returns the value of the header `name`. `None` if the header is missing, repeated or not ASCII text.
fn text<'a>(headers: &'a HeaderMap, name: &HeaderName) -> Option<&'a str> {
    let mut values = headers.get_all(name).iter();
    values.next().filter(|_| values.next().is_none())?.to_str().ok()
}

/// Whether `origin` and `host` have the same host name and port. A missing port counts as `usual`, the scheme's default port.
fn is_same(origin: &str, host: &str, usual: &str) -> bool {
    let ((one, port), (other, other_port)) = (split_port(origin), split_port(host));
    !one.is_empty() && one.eq_ignore_ascii_case(other) && port.unwrap_or(usual) == other_port.unwrap_or(usual)
}

pub(super) fn split_port(host: &str) -> (&str, Option<&str>) {
    match host.rsplit_once(':') {
        // The last colon of an IPv6 address without a port is inside the brackets.
        Some((name, port)) if !port.ends_with(']') => (name, Some(port)),
        _ => (host, None),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn refused(listener: Listener, method: &str, fields: &[(&str, &str)]) -> Option<String> {
        let request = fields.iter().fold(Request::builder().method(method), |request, (name, value)| request.header(*name, *value));
        let names = AdminNames::new(["n1.internal".to_owned()]);
        let reply = check(listener, &names, &request.body(()).unwrap()).err()?;
        assert_eq!(reply.kind, ProblemType::ForeignOrigin);
        reply.problem.pointer
    }

    fn on_admin(origin: &str, host: &str) -> Option<String> {
        refused(Listener::Admin, "POST", &[("host", host), ("origin", origin)])
    }

    #[test]
    fn the_admin_listener_takes_changes_only_from_pages_of_its_own_host() {
        for (origin, host) in [
            ("http://10.0.0.1:7111", "10.0.0.1:7111"),
            ("http://[::1]:7111", "[::1]:7111"),
            ("http://LOCALHOST", "localhost:80"),
            ("http://n1.internal:7111", "N1.internal:7111"),
            ("https://stock.example", "stock.example"),
            ("https://stock.example", "stock.example:443"),
        ] {
            assert_eq!(on_admin(origin, host), None, "{origin} to {host}");
        }
        for (origin, host) in [
            ("null", "10.0.0.1:7111"),
            ("", "10.0.0.1:7111"),
            ("http://10.0.0.1:8080", "10.0.0.1:7111"),
            ("http://10.0.0.1", "10.0.0.1:7111"),
            ("https://evil.example", "10.0.0.1:7111"),
            ("http://stock.example", "stock.example:443"),
            ("http://", ""),
            ("file://10.0.0.1:7111", "10.0.0.1:7111"),
        ] {
            assert_eq!(on_admin(origin, host).as_deref(), Some("header/origin"), "{origin} to {host}");
        }
        let own = "http://10.0.0.1:7111";
        let twice = [("host", "10.0.0.1:7111"), ("origin", own), ("origin", own)];
        assert!(refused(Listener::Admin, "DELETE", &twice).is_some());
    }

    #[test]
    fn a_name_that_leads_to_the_node_does_not_make_a_page_its_own() {
        assert_eq!(on_admin("http://evil.example:7111", "evil.example:7111").as_deref(), Some("header/host"));
    }

    #[test]
    fn other_clients_and_reads_are_not_affected() {
        assert_eq!(refused(Listener::Admin, "POST", &[("host", "any.example")]), None);
        assert_eq!(refused(Listener::Admin, "GET", &[("host", "a"), ("origin", "null"), ("sec-fetch-site", "cross-site")]), None);
    }

    #[test]
    fn the_api_listener_refuses_only_what_the_browser_calls_cross_site() {
        let api = |site| refused(Listener::Both, "POST", &[("host", "a"), ("origin", "https://b"), ("sec-fetch-site", site)]);
        assert_eq!(api("cross-site").as_deref(), Some("header/sec-fetch-site"));
        assert_eq!((api("same-site"), api("same-origin"), api("none")), (None, None, None));
    }

    #[test]
    fn only_addresses_localhost_and_given_names_are_names_of_a_node() {
        let names = AdminNames::new(["stock.internal".to_owned()]);
        for host in ["127.0.0.1", "127.0.0.1:7111", "[fe80::1]:7111", "[::1]", "localhost:1", "Stock.Internal.:7111", "stock.internal"] {
            assert!(names.require(&HeaderMap::from_iter([(HOST, host.parse().unwrap())])).is_ok(), "{host}");
        }
        for host in ["evil.example", "127.0.0.1.evil.example", "x.stock.internal", "::1", "", "[evil]", "localhost.evil.example:7111"] {
            assert!(names.require(&HeaderMap::from_iter([(HOST, host.parse().unwrap())])).is_err(), "{host}");
        }
        assert!(names.require(&HeaderMap::new()).is_err());
    }
}
