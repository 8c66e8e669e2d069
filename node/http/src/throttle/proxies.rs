//! The address of a caller, behind the proxies that the operator trusts.
//!
//! Each proxy appends its own peer to `X-Forwarded-For`, and the caller may have written anything before that. So the header is read from
//! its end, and only as far as trusted proxies wrote it.

use std::net::{IpAddr, Ipv6Addr};

use ipnet::IpNet;
use serde::{Deserialize, Serialize};

/// An address or a network, such as `10.0.0.7` or `10.0.0.0/24`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Network(IpNet);

impl TryFrom<String> for Network {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        let network = text.parse().ok().or_else(|| text.parse::<IpAddr>().ok().map(|address| address.to_canonical().into()));
        let network = network.and_then(|network: IpNet| IpNet::new(network.addr().to_canonical(), network.prefix_len()).ok());
        network.map(Self).ok_or_else(|| format!("{text:?} is neither an address nor a network such as \"10.0.0.0/24\""))
    }
}

impl From<Network> for String {
    fn from(network: Network) -> Self {
        network.0.to_string()
    }
}

/// Whether `address` belongs to a trusted proxy.
pub(crate) fn is_trusted(trusted: &[Network], address: IpAddr) -> bool {
    trusted.iter().any(|network| network.0.contains(&address.to_canonical()))
}

/// Finds the client address to rate-limit, from `peer` and the values of `X-Forwarded-For`. An IPv6 address is cut to its /64 prefix,
/// because one household has a whole /64. If a trusted proxy wrote an invalid address, calls `unreadable` and uses that proxy's address.
pub fn caller_address<'a>(
    trusted: &[Network],
    peer: IpAddr,
    forwarded: impl DoubleEndedIterator<Item = &'a [u8]>,
    unreadable: impl FnOnce(),
) -> IpAddr {
    let mut hops = forwarded.rev().flat_map(|line| line.rsplit(|byte| *byte == b','));
    let mut caller = peer.to_canonical();
    while is_trusted(trusted, caller)
        && let Some(earlier) = hops.next().map(read_hop)
    {
        let Some(earlier) = earlier else {
            unreadable();
            break;
        };
        caller = earlier.to_canonical();
    }
    match caller {
        IpAddr::V4(_) => caller,
        IpAddr::V6(address) => Ipv6Addr::from_bits(address.to_bits() >> 64 << 64).into(),
    }
}

/// Parses one address of `X-Forwarded-For`. Proxies write it with or without a port, and IPv6 with or without brackets.
fn read_hop(hop: &[u8]) -> Option<IpAddr> {
    let hop = std::str::from_utf8(hop.trim_ascii()).ok()?;
    let address = |text: &str| text.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')).unwrap_or(text).parse().ok();
    address(hop).or_else(|| hop.rsplit_once(':').filter(|(_, port)| port.parse::<u16>().is_ok()).and_then(|(host, _)| address(host)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_caller_is_the_last_address_that_is_not_trusted() {
        let trusted = ["10.0.0.0/24", "fd00::1"].map(|text| Network::try_from(text.to_owned()).unwrap());
        for (peer, lines, caller) in [
            ("10.0.1.1", &["192.0.2.1"][..], "10.0.1.1"),
            ("10.0.0.1", &[], "10.0.0.1"),
            ("10.0.0.1", &["192.0.2.9, 192.0.2.1, 10.0.0.255"], "192.0.2.1"),
            ("::ffff:10.0.0.1", &["192.0.2.9", "192.0.2.1:443", "fd00::1"], "192.0.2.1"),
            ("10.0.0.1", &["192.0.2.9, unknown"], "10.0.0.1"),
            ("fd00::1", &["[2001:db8:1:2:3:4:5:6]:80"], "2001:db8:1:2::"),
            ("fd00::1", &["::ffff:192.0.2.1"], "192.0.2.1"),
            ("fd00::1", &["2001:db8:3:4:5:6:7:8:64828"], "2001:db8:3:4::"),
            ("fd00::1", &["2001:db8:3:4:5:6:7:8:443"], "2001:db8:3:4::"),
            ("fd00::1", &["2001:db8:3::8:64828"], "2001:db8:3::"),
            ("fd00::1", &["[2001:db8::1]"], "2001:db8::"),
            ("10.0.0.1", &["192.0.2.1:unknown"], "10.0.0.1"),
            ("fd00::2", &["192.0.2.1"], "fd00::"),
        ] {
            let mut is_unreadable = false;
            let found = caller_address(&trusted, peer.parse().unwrap(), lines.iter().map(|line| line.as_bytes()), || is_unreadable = true);
            assert_eq!(is_unreadable, lines.concat().ends_with("unknown"), "{lines:?}");
            assert_eq!(found.to_string(), caller, "{peer} {lines:?}");
        }
    }

    #[test]
    fn what_is_no_network_is_refused() {
        for bad in ["", "proxy", "10.0.0.0/", "10.0.0.0/33", "::/129", "10.0.0/8", "10.0.0.1:80"] {
            assert!(Network::try_from(bad.to_owned()).is_err(), "{bad}");
        }
    }
}
