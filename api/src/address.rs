//! Which addresses stay on this machine, and which use TLS. The node and the clients decide it alike, by the text alone.

use std::net::IpAddr;

/// The host and port of an address, with or without a scheme.
pub fn authority(address: &str) -> &str {
    address.split_once("://").map_or(address, |(_, rest)| rest).trim_end_matches('/')
}

/// Whether the host is `localhost` or a loopback address. No other name counts, because it may resolve differently tomorrow.
pub fn is_loopback(address: &str) -> bool {
    let authority = authority(address);
    let host = authority.rsplit_once(':').filter(|(_, port)| !port.ends_with(']')).map_or(authority, |(host, _)| host);
    host.eq_ignore_ascii_case("localhost") || host.trim_matches(['[', ']']).parse::<IpAddr>().is_ok_and(|host| host.is_loopback())
}

/// Whether a client calls this address with TLS. A key goes in clear to another machine only if the address says `http://`.
pub fn uses_tls(address: &str) -> bool {
    !address.starts_with("http://") && (address.starts_with("https://") || !is_loopback(address))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_without_a_scheme_is_plain_only_on_loopback() {
        for address in ["127.0.0.1:7110", "127.8.0.2:7110/", "localhost:7110", "LOCALHOST", "[::1]:7110", "[::1]"] {
            assert!(is_loopback(address) && !uses_tls(address) && uses_tls(&format!("https://{address}")), "{address}");
        }
        for address in ["10.0.0.1:7110", "node-1", "0.0.0.0:7110", "[fe80::1]:7110", "127.0.0.1.example:7110", "localhost.example:7110"] {
            assert!(!is_loopback(address) && uses_tls(address) && !uses_tls(&format!("http://{address}")), "{address}");
        }
    }
}
