//! Finds free ports.

use std::collections::VecDeque;
use std::net::{Ipv4Addr, SocketAddr, TcpListener};
use std::sync::{Mutex, PoisonError};

use anyhow::{Result, bail};

/// Below the range of ephemeral ports: an outgoing connection could take such a port while its node is down, and the node could not
/// restart.
const RANGE: std::ops::Range<u16> = 18_000..32_000;

/// Random ports to try for each port wanted.
const TRIES: usize = 200;

/// So many of the last ports are not given again: their node may be down for a while, and its buyers would reach another test's cluster.
const REMEMBERED: usize = 1_000;

static GIVEN: Mutex<VecDeque<u16>> = Mutex::new(VecDeque::new());

/// `count` different local addresses that were free a moment ago.
pub fn free(count: usize) -> Result<Vec<SocketAddr>> {
    // All stay bound until the last is found, so that they differ.
    Ok(bound(count)?.iter().map(TcpListener::local_addr).collect::<Result<_, _>>()?)
}

fn bound(count: usize) -> Result<Vec<TcpListener>> {
    let mut kept = Vec::with_capacity(count);
    for _ in 0..count * TRIES {
        if kept.len() == count {
            break;
        }
        kept.extend(claim(&[rand::random_range(RANGE)]).into_iter().flatten());
    }
    if kept.len() < count {
        bail!("no {count} free ports in {RANGE:?}");
    }
    Ok(kept)
}

/// A base for `dev --base-port` whose ports for `nodes` nodes are all free: node n has base + 10n, + 1 and + 2.
pub fn free_base(nodes: u16) -> Result<u16> {
    Ok(bound_base(nodes)?.0)
}

fn bound_base(nodes: u16) -> Result<(u16, Vec<TcpListener>)> {
    for _ in 0..TRIES {
        let base = rand::random_range(RANGE) / 100 * 100;
        // `dev --demo` takes the base itself.
        let wanted = (1..=nodes).flat_map(|n| (0..3).map(move |part| base + 10 * n + part)).chain([base]);
        if let Some(kept) = claim(&wanted.collect::<Vec<_>>()) {
            return Ok((base, kept));
        }
    }
    bail!("no free base port in {RANGE:?}")
}

/// Binds all of these ports, or none.
fn claim(ports: &[u16]) -> Option<Vec<TcpListener>> {
    let mut given = GIVEN.lock().unwrap_or_else(PoisonError::into_inner);
    let bind = |port: &u16| if given.contains(port) { None } else { TcpListener::bind((Ipv4Addr::LOCALHOST, *port)).ok() };
    let kept = ports.iter().map(bind).collect::<Option<_>>()?;
    given.extend(ports);
    let forgotten = given.len().saturating_sub(REMEMBERED);
    given.drain(..forgotten);
    Some(kept)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    // The ports stay bound: another test may take a free one at any time.
    fn ports(kept: &[TcpListener]) -> BTreeSet<u16> {
        kept.iter().map(|listener| listener.local_addr().unwrap().port()).collect()
    }

    #[test]
    fn free_ports_differ_and_can_be_bound() {
        let found = ports(&bound(9).unwrap());
        assert!(found.len() == 9 && found.iter().all(|port| RANGE.contains(port)), "{found:?}");
    }

    #[test]
    fn the_port_of_a_node_that_is_down_is_not_given_again() {
        assert!(claim(&[free(1).unwrap()[0].port()]).is_none());
    }

    #[test]
    fn a_free_base_leaves_room_for_every_node_and_the_demo() {
        let (base, kept) = bound_base(3).unwrap();
        assert!(base.is_multiple_of(100));
        assert_eq!(ports(&kept), [0, 10, 11, 12, 20, 21, 22, 30, 31, 32].map(|part| base + part).into());
    }
}
