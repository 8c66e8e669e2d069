//! Backups of a running node.

use axum::body::Body;
use holdfast_inventory::LogIndex;
use holdfast_raft::backup::{Backup, LogHead};
use http::Request;
use http_body_util::BodyExt;
use serde_json::{Value, json as value};

use super::{Shop, json, one};
use crate::port::Port;

fn backup(query: &str) -> Request<Body> {
    Request::post(format!("/v1/backup{query}")).body(Body::empty()).unwrap()
}

fn receipt(mut body: Value) -> Request<Body> {
    body.as_object_mut().unwrap().entry("cluster_id").or_insert(format!("{:032x}", 9).into());
    json("POST", "/v1/backup/receipts", &[], &body.to_string())
}

#[tokio::test]
async fn a_base_counts_only_with_a_receipt_that_fits() {
    let shop = Shop::selling(10);
    let last = || shop.node.inventory().last_backup().map(|backup| backup.index.0);
    let index = shop.node.inventory().last_index().0;
    assert_eq!(shop.admin(backup("/base")).await.status, 200);
    for wrong in [value!({ "index": index + 1 }), value!({ "index": index, "cluster_id": format!("{:032x}", 8) })] {
        assert_eq!(shop.admin(receipt(wrong)).await.problem(), "malformed");
    }
    assert_eq!(shop.admin(receipt(value!({ "index": index, "gaps": [{ "from": 1, "through": 2 }] }))).await.body["recorded"], false);
    assert_eq!(last(), None);
    assert_eq!(shop.admin(receipt(value!({ "index": index }))).await.body["recorded"], true);
    assert_eq!(last(), Some(index));
}

#[tokio::test]
async fn log_files_do_not_wait_for_a_base_and_have_no_future() {
    let shop = Shop::selling(10);
    let (_base, index) = (shop.raw(backup("/base")).await, shop.node.inventory().last_index().0);
    let file = shop.raw(backup(&format!("/log?after={index}"))).await.into_body().collect().await.unwrap().to_bytes();
    assert_eq!(LogHead::of_whole(&file[..]).unwrap().0.digest, shop.node.inventory().digest());
    assert_eq!(shop.admin(backup(&format!("/log?after={}", index + 1))).await.problem(), "malformed");
}

#[tokio::test]
async fn a_node_gives_one_backup_at_a_time_of_the_moment_at_which_it_was_asked() {
    let shop = Shop::selling(10);
    assert_eq!(shop.buy("before", &one("ann")).await.status, 201);
    let first = shop.raw(backup("")).await;
    assert_eq!(shop.buy("after", &one("bob")).await.status, 201);
    assert_eq!(shop.admin(backup("")).await.problem(), "overloaded");
    let file = first.into_body().collect().await.unwrap().to_bytes();
    assert_eq!(Backup::read(&file[..]).unwrap().state.orders().count(), 1);
    for _ in 0..2 {
        assert_eq!(shop.raw(backup("")).await.status(), 200, "a backup that was read or dropped frees the turn");
    }
}

#[tokio::test]
async fn the_cluster_records_a_backup_that_was_read_to_its_end() {
    let shop = Shop::selling(10);
    let last = || shop.node.inventory().last_backup().map(|backup| backup.index);
    drop(shop.raw(backup("")).await);
    assert_eq!(last(), None);
    let index = shop.node.inventory().last_index();
    shop.admin(backup("")).await;
    assert_eq!(last(), Some(index));
    shop.node.without_pages(shop.buy("k", &one("ann"))).await;
    assert_eq!((shop.admin(backup("?may_lack_orders=true")).await.status.as_u16(), last()), (200, Some(index)));
}

#[tokio::test]
async fn a_node_that_stops_ends_the_backup_with_an_error() {
    let shop = Shop::selling(10);
    let begun = shop.raw(backup("")).await;
    shop.node.stopping().cancel();
    assert!(begun.into_body().collect().await.is_err());
    assert_eq!(shop.admin(backup("")).await.problem(), "draining");
}

#[tokio::test]
async fn a_backup_with_gaps_is_given_only_on_request() {
    let shop = Shop::selling(10);
    let next = LogIndex(shop.node.inventory().last_index().0 + 1);
    shop.node.orders().jump_to(next).unwrap();
    assert_eq!(shop.buy("skipped", &one("ann")).await.status, 201);
    assert_eq!(shop.admin(backup("")).await.problem(), "stale");
    assert_eq!(shop.admin(backup("?may_lack_orders=perhaps")).await.problem(), "malformed");
    let file = shop.raw(backup("?may_lack_orders=true")).await.into_body().collect().await.unwrap().to_bytes();
    assert_eq!(Backup::read(&file[..]).unwrap().manifest.gaps.len(), 1);
}
