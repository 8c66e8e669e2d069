//! Under which `Host` a node answers.

use std::sync::Arc;

use holdfast_node_access::Mode;
use holdfast_node_listen::{FastPath as _, Parsed};

use super::fast::post;
use super::guarded::{Guarded, signed};
use super::{call, json, one};
use crate::app::HttpLimits;
use crate::gate::Gate;
use crate::metrics::Metrics;
use crate::{AdminNames, FastOrders, Front};

const FOREIGN: &str = "other.example:7111";

#[tokio::test(start_paused = true)]
async fn without_keys_a_node_answers_only_its_own_names() {
    for mode in [Mode::Open, Mode::Observe, Mode::Keys] {
        let guarded = Guarded::new(mode);
        let gate = Gate::new(Arc::clone(&guarded.shop.node), Metrics::new(), HttpLimits::default(), Some(guarded.root.clone()));
        gate.name(AdminNames::new(["stock.internal".to_owned()]));
        for host in ["127.0.0.1:7111", "localhost", "stock.internal:7111", FOREIGN] {
            let is_served = host != FOREIGN || mode == Mode::Keys;
            for (front, path) in [(Front::api(&gate), "/v1/time"), (Front::admin(&gate), "/v1/cluster")] {
                let reply = call(front, signed(json("GET", path, &[("host", host)], ""), &guarded.operator)).await;
                assert_eq!(reply.status, if is_served { 200 } else { 403 }, "{mode} {host} {path}");
            }
            let authorization = format!("Authorization: Bearer {}\r\n", guarded.seller);
            let order = post("k", &authorization, &one("ann")).replace("Host: localhost", &format!("Host: {host}"));
            assert_eq!(matches!(FastOrders::new(&gate).parse(order.as_bytes()), Parsed::Complete(..)), is_served, "{mode} {host}");
        }
        assert_eq!(call(Front::api(&gate), json("GET", "/livez", &[("host", FOREIGN)], "")).await.status, 200);
    }
}

#[tokio::test(start_paused = true)]
async fn the_console_and_its_overview_need_a_name_of_the_node_even_with_keys() {
    let guarded = Guarded::new(Mode::Keys);
    let at = async |host, path| call(guarded.shop.admin.clone(), signed(json("GET", path, &[("host", host)], ""), &guarded.operator)).await;
    for path in ["/console", "/console/main.js", "/v1/overview"] {
        assert_eq!(at(FOREIGN, path).await.problem(), "foreign-origin");
        assert_eq!(at("127.0.0.1:7111", path).await.status, 200);
    }
}
