//! An origin whose pages may call the api listener.
//!
//! An origin is stored as browsers write it in the header `Origin`, so it can be compared byte by byte. A configured value that no browser
//! would send is refused, because it would silently match nothing.

use std::net::Ipv6Addr;

use serde::{Deserialize, Serialize};

use super::origin::split_port;

/// Scheme, host and port of a site, such as `https://shop.example`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Origin(String);

/// Marks a request whose `Origin` is in `http.cors_origins`, which exempts the request from the cross-site check.
#[derive(Clone, Copy)]
pub(crate) struct FromListedPage;

impl Origin {
    /// Whether `header`, the value of an `Origin` header, names this origin.
    pub(crate) fn is(&self, header: &[u8]) -> bool {
        self.0.as_bytes() == header
    }
}

impl TryFrom<String> for Origin {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        as_browsers_write(&text.to_ascii_lowercase()).map(Self).ok_or_else(|| {
            format!("{text:?} is not an origin such as \"https://shop.example\": give scheme, ASCII host and any port, without a path or *")
        })
    }
}

impl From<Origin> for String {
    fn from(origin: Origin) -> Self {
        origin.0
    }
}

/// Normalizes an origin to the form that browsers send. Accepts any scheme, because the web views of apps have their own.
fn as_browsers_write(text: &str) -> Option<String> {
    let is_word = |word: &str, more: &str| !word.is_empty() && word.chars().all(|c| c.is_ascii_alphanumeric() || more.contains(c));
    let (scheme, rest) = text.split_once("://").filter(|(scheme, _)| is_word(scheme, "+-."))?;
    let (host, port) = split_port(rest.strip_suffix('/').unwrap_or(rest));
    let host = match host.strip_prefix('[').and_then(|host| host.strip_suffix(']')) {
        Some(address) => format!("[{}]", address.parse::<Ipv6Addr>().ok()?),
        None => is_word(host, "-._").then(|| host.to_owned())?,
    };
    Some(match (scheme, port.map(str::parse::<u16>).transpose().ok()?) {
        (_, None) | ("http", Some(80)) | ("https", Some(443)) => format!("{scheme}://{host}"),
        (_, Some(port)) => format!("{scheme}://{host}:{port}"),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_origin_is_kept_as_browsers_write_it() {
        for (given, kept) in [
            ("https://Shop.Example:443/", "https://shop.example"),
            ("http://localhost:3000", "http://localhost:3000"),
            ("http://shop.example:443", "http://shop.example:443"),
            ("http://[0:0::1]:80", "http://[::1]"),
            ("capacitor://localhost", "capacitor://localhost"),
        ] {
            assert_eq!(Origin::try_from(given.to_owned()).map(String::from).as_deref(), Ok(kept));
        }
    }

    #[test]
    fn what_no_browser_sends_is_refused() {
        let bad =
            ["*", "null", "", "a.example", "https://", "https://*.a", "https://a/shop", "https://a:", "https://a:99999", "https://u@a"];
        for text in bad.into_iter().chain(["https://müller.example", "https://a b", "://a", "http://[a]", "https://a, https://b"]) {
            assert!(Origin::try_from(text.to_owned()).is_err(), "{text}");
        }
    }
}
