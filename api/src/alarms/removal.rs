//! Whether the removal of a node would cut a shop off.
//!
//! A shop keeps the addresses that it was given, because it may have to pass a proxy. No node sees that list, so the calls of the shop's
//! key are the only evidence.

use std::collections::BTreeMap;

use super::limits::{SHOP_CALLS_DRAINED_NODE_MS, SHOP_CALLS_IN_TURN_MS, SHOP_CALLS_NODE_MS};
use crate::NodeFacts;

/// Why `node` must stay, as sentences. `facts` are those of the members that answer, so a node that is down can always go.
pub fn of_removal(node: u64, is_drained: bool, facts: &BTreeMap<u64, &NodeFacts>) -> Option<String> {
    let own = facts.get(&node)?.shop_keys_idle_ms.as_ref()?;
    // A node of release 0.8.0 does not say who calls it, so the shop may have moved there.
    let others: Vec<_> =
        facts.iter().filter(|(id, _)| **id != node).map(|(_, facts)| facts.shop_keys_idle_ms.as_ref()).collect::<Option<_>>()?;
    let within = if is_drained { SHOP_CALLS_DRAINED_NODE_MS } else { SHOP_CALLS_NODE_MS };
    let calls_another = |key: &String, idle: u64| {
        others.iter().filter_map(|keys| keys.get(key)).any(|there| *there <= idle.saturating_add(SHOP_CALLS_IN_TURN_MS))
    };
    let keys = own.iter().filter(|(key, idle)| **idle < within && !calls_another(key, **idle));
    let keys: Vec<&str> = keys.map(|(key, _)| key.as_str()).collect();
    let subject = match &keys[..] {
        [] => return None,
        [key] => format!("key {key} calls"),
        keys => format!("keys {} call", keys.join(", ")),
    };
    Some(format!(
        "The shop's {subject} node {node} and no other, so the shop could be cut off. Give it the addresses of the other nodes in place of \
         this one, and repeat the command when it has called one of them. If it already has them, or calls a load balancer that has them, \
         first run `holdfast member drain {node}`."
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn called(idle_ms: Option<u64>) -> NodeFacts {
        NodeFacts { shop_keys_idle_ms: Some(idle_ms.map(|idle| ("web".to_owned(), idle)).into_iter().collect()), ..NodeFacts::default() }
    }

    #[test]
    fn a_node_stays_while_a_key_calls_only_it() {
        let stays = |own, other: &NodeFacts, is_drained| of_removal(1, is_drained, &[(1, &called(own)), (2, other)].into()).is_some();
        assert!(stays(Some(60_000), &called(None), false));
        assert!(stays(Some(0), &called(Some(60_000)), false), "the shop has moved here");
        assert!(!stays(Some(60_000), &called(Some(0)), false), "the shop has moved away");
        assert!(!stays(Some(0), &called(Some(3_000)), false), "a load balancer");
        assert!(!stays(None, &called(None), false) && !stays(Some(SHOP_CALLS_NODE_MS), &called(None), false));
        assert!(stays(Some(0), &called(None), true) && !stays(Some(60_000), &called(None), true));
        assert!(!stays(Some(0), &NodeFacts::default(), false), "an older node");
        assert_eq!(of_removal(1, false, &[(2, &called(Some(0)))].into()), None, "a node that is down");
    }
}
