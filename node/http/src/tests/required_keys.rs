//! A node with `access.required`, or off loopback, asks for keys whatever the replicated policy says.

use std::sync::Arc;

use holdfast_node_access::{KeyName, Mode, PolicyDoc, Root};

use super::fake::{Fake, START};
use super::guarded::{Guarded, signed};
use super::{Shop, get, json, order};
use crate::Front;
use crate::app::HttpLimits;
use crate::gate::Gate;
use crate::metrics::Metrics;
use crate::port::Port as _;

const ORDER: &str = r#"{"buyer":"ann","lines":[{"sku":"tee-m","quantity":1}]}"#;

/// Puts `node` behind a gate that always requires API keys. Also returns a root key, as `holdfast key root` would print it.
fn requiring(node: Arc<Fake>, root: &Root) -> (Shop, String) {
    let gate = Gate::requiring_keys(Arc::clone(&node), Metrics::new(), HttpLimits::default(), root.clone());
    let key = root.key(&KeyName::root(START / 1_000 + 60)).reveal().to_owned();
    (Shop { node, api: Front::api(&gate), admin: Front::admin(&gate) }, key)
}

fn replicated_mode(shop: &Shop) -> Mode {
    PolicyDoc::read(&shop.node.inventory().policy().bytes).unwrap().mode()
}

#[tokio::test(start_paused = true)]
async fn no_policy_and_no_mode_lets_a_caller_in_without_a_key() {
    let mut nodes = vec![requiring(Arc::new(Fake::selling(9)), &Root::of(&[7; 32]))];
    nodes.extend([Mode::Open, Mode::Observe].map(Guarded::new).map(|guarded| requiring(Arc::clone(&guarded.shop.node), &guarded.root)));
    for (shop, key) in nodes {
        assert_eq!(shop.api(order("k", ORDER)).await.problem(), "unauthorized");
        for request in [get("/v1/cluster"), get("/v1/access"), json("PATCH", "/v1/access", &[], r#"{"mode":"open"}"#)] {
            assert_eq!(shop.admin(request).await.problem(), "unauthorized");
        }
        assert_eq!(shop.admin(signed(get("/v1/access"), &key)).await.body["mode"], "keys");
        assert_ne!(replicated_mode(&shop), Mode::Keys, "reading changes nothing");
    }
}

#[tokio::test(start_paused = true)]
async fn a_change_makes_the_whole_cluster_ask_for_keys_and_none_opens_it() {
    let guarded = Guarded::new(Mode::Open);
    let (shop, key) = requiring(Arc::clone(&guarded.shop.node), &guarded.root);
    let patch = async |body| shop.admin(signed(json("PATCH", "/v1/access", &[], body), &key)).await;
    for body in [r#"{"mode":"open"}"#, r#"{"mode":"observe"}"#] {
        let refused = patch(body).await;
        assert!(refused.problem() == "malformed" && refused.body["pointer"] == "/mode", "{refused:?}");
    }
    assert_eq!(replicated_mode(&shop), Mode::Open, "a refusal changes nothing");
    assert_eq!(patch(r#"{"refuse_buyers":["eve"]}"#).await.status, 200);
    assert_eq!(guarded.admin("", get("/v1/cluster")).await.problem(), "unauthorized", "a node without the setting");
}

#[tokio::test(start_paused = true)]
async fn a_node_off_loopback_is_ready_only_in_mode_keys_and_does_not_set_it_unasked() {
    let exposed = |node: Arc<Fake>, root: Root| {
        let gate = Gate::exposed(Arc::clone(&node), Metrics::new(), HttpLimits::default(), root);
        Shop { node, api: Front::api(&gate), admin: Front::admin(&gate) }
    };
    let root = Root::of(&[7; 32]);
    let mut nodes = vec![(exposed(Arc::new(Fake::selling(9)), root.clone()), root)];
    nodes
        .extend([Mode::Open, Mode::Observe].map(Guarded::new).map(|old| (exposed(Arc::clone(&old.shop.node), old.root.clone()), old.root)));
    for (shop, root) in nodes {
        let key = root.key(&KeyName::root(START / 1_000 + 600)).reveal().to_owned();
        let patch = async |body| shop.admin(signed(json("PATCH", "/v1/access", &[], body), &key)).await;
        assert_eq!(patch(r#"{"refuse_buyers":["eve"]}"#).await.status, 200);
        assert_ne!(replicated_mode(&shop), Mode::Keys, "callers of other nodes may still lack keys");
        assert_eq!(shop.api(get("/readyz")).await.status, 503);
        for refused in [shop.api(order("k", ORDER)).await, shop.get("/v1/cluster").await] {
            assert!(refused.problem() == "stale" && refused.body["detail"].as_str().unwrap().contains("access keys"), "{refused:?}");
        }

        assert_eq!(patch(r#"{"mode":"keys"}"#).await.status, 200);
        assert_eq!(shop.api(get("/readyz")).await.status, 200);
        assert_eq!(shop.api(order("k", ORDER)).await.problem(), "unauthorized");
        assert_eq!(patch(r#"{"mode":"open"}"#).await.body["pointer"], "/mode");
    }
}
