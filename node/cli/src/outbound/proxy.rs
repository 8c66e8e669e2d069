//! Chooses the proxy for an https server from the environment variables `HTTPS_PROXY` and `NO_PROXY`.

use std::net::IpAddr;

use http::Uri;
use hyper_util::client::proxy::matcher::{Intercept, Matcher};
use thiserror::Error;

/// `HTTPS_PROXY` cannot be used.
#[derive(Debug, PartialEq, Eq, Error)]
#[error("HTTPS_PROXY must be like http://proxy.example:3128, with or without user:password@")]
pub(crate) struct BadProxy;

/// The proxy that the environment names for `url`.
pub(crate) fn of_environment(url: &Uri) -> Result<Option<Intercept>, BadProxy> {
    let variable = |name: &str| {
        [name.to_owned(), name.to_ascii_lowercase()].iter().find_map(|name| std::env::var(name).ok().filter(|value| !value.is_empty()))
    };
    variable("HTTPS_PROXY").map_or(Ok(None), |proxy| choose(url, &proxy, &variable("NO_PROXY").unwrap_or_default()))
}

/// Chooses the proxy for `url`. An error never quotes `proxy`, which may contain a password.
fn choose(url: &Uri, proxy: &str, exceptions: &str) -> Result<Option<Intercept>, BadProxy> {
    let host = url.host().unwrap_or_default().trim_matches(['[', ']']);
    // Never proxy a loopback address: the proxy would connect to itself.
    let is_local = host.eq_ignore_ascii_case("localhost") || host.parse().is_ok_and(|address: IpAddr| address.is_loopback());
    let through = |proxy: &str| Matcher::builder().https(proxy).no(exceptions).build_lossy().intercept(url);
    // `through` returns `None` both if `url` needs no proxy and if the proxy's address is invalid. To tell these cases apart, first call it
    // with a dummy address that is valid.
    if is_local || through("http://proxy").is_none() {
        return Ok(None);
    }
    let usable = through(proxy).filter(|proxy| proxy.uri().scheme_str() == Some("http"));
    usable.map(Some).ok_or(BadProxy)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn chosen(url: &'static str, proxy: &str) -> Result<Option<String>, BadProxy> {
        Ok(choose(&Uri::from_static(url), proxy, "inner.example, 10.0.0.0/8")?.map(|proxy| proxy.uri().to_string()))
    }

    #[test]
    fn only_a_remote_receiver_with_https_is_behind_the_proxy() {
        for proxy in ["http://p.example:3128", "p.example:3128", "http://ann:s3cret@p.example:3128/"] {
            assert_eq!(chosen("https://shop.example/a", proxy).unwrap().as_deref(), Some("http://p.example:3128/"));
        }
        for url in ["http://shop.example", "https://a.inner.example", "https://10.1.1.1", "https://localhost:1", "https://[::1]:1"] {
            assert_eq!(chosen(url, "socks5://p.example"), Ok(None), "{url}");
        }
        for proxy in ["socks5://ann:s3cret@p.example", "https://p.example", "not a s3cret url"] {
            assert!(!chosen("https://shop.example", proxy).unwrap_err().to_string().contains("s3cret"));
        }
    }
}
