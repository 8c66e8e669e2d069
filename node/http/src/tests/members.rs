//! The endpoints with which operators list, change and remove members, and transfer the leadership.

use holdfast_inventory::membership_reconciler::{Change, Pending, Wait};
use holdfast_inventory::{Millis, NodeId};
use holdfast_raft::MemberError;
use serde_json::{Value, json as value};

use super::{Reply, Shop, get, json};

const MEMBERS: &str = "/v1/cluster/members";

async fn patch(shop: &Shop, member: &str, body: &str) -> Reply {
    shop.admin(json("PATCH", &format!("{MEMBERS}/{member}"), &[], body)).await
}

async fn remove(shop: &Shop, member: &str) -> Reply {
    shop.admin(json("DELETE", &format!("{MEMBERS}/{member}"), &[], "")).await
}

async fn member(shop: &Shop, id: usize) -> Value {
    shop.get(MEMBERS).await.body["members"][id - 1].take()
}

#[tokio::test]
async fn a_member_is_changed_and_the_list_says_so() {
    let shop = Shop::selling(9);
    for (body, field, now) in [
        (r#"{"drained":true}"#, "drained", value!(true)),
        (r#"{"drained":false}"#, "drained", value!(false)),
        (r#"{"weight":3}"#, "weight", value!(3)),
        (r#"{"vote":false,"no_spare":true}"#, "shall_vote", value!(false)),
    ] {
        for changed in [true, false] {
            let reply = patch(&shop, "2", body).await;
            assert_eq!((reply.status.as_u16(), &reply.body["id"], &reply.body["changed"]), (200, &value!(2), &value!(changed)), "{body}");
        }
        assert_eq!(member(&shop, 2).await[field], now, "{body}");
    }
}

#[tokio::test]
async fn a_removal_goes_on_by_itself_and_its_progress_is_a_sentence() {
    let shop = Shop::selling(9);
    assert_eq!(remove(&shop, "3").await.problem(), "no-spare-voter");
    let reply = remove(&shop, "3?no_spare=true").await;
    assert_eq!((reply.status.as_u16(), &reply.body["changed"]), (200, &value!(true)), "{reply:?}");
    let list = shop.get(MEMBERS).await.body;
    assert_eq!((&list["leader"], &list["members"][2]["standing"]), (&value!(1), &value!("leaving")));
    let change = value!({ "member": 3, "change": "remove", "detail": "Node 3 is being removed.", "blocked": false });
    assert_eq!(list["changes"], value!([change]));
    assert_eq!(list["members"][1]["behind"], Value::Null, "a member without a log is behind by no number");
    assert_eq!(patch(&shop, "3", r#"{"drained":true}"#).await.problem(), "member-state");
}

#[tokio::test]
async fn one_vote_changes_at_a_time() {
    let shop = Shop::selling(9);
    assert_eq!(patch(&shop, "2", r#"{"vote":false}"#).await.status, 200);
    assert_eq!(patch(&shop, "3", r#"{"vote":false}"#).await.problem(), "votes-changing");
}

#[tokio::test]
async fn the_sentence_of_the_core_reaches_the_operator() {
    let shop = Shop::selling(9);
    let wait = Wait::Majority { node: NodeId(2), silent: Some(Millis(40_000)) };
    let blocked = MemberError::Blocked(Pending { node: NodeId(3), change: Change::Leave, wait });
    *shop.node.member_error.lock().unwrap() = Some(blocked);
    let reply = patch(&shop, "3", r#"{"vote":false}"#).await;
    assert_eq!(reply.problem(), "quorum-at-risk");
    let detail = "Node 3 stays: without it a majority needs node 2, silent for 40 s. Start node 2 or remove it first.";
    assert_eq!(reply.body["detail"], detail);
}

#[tokio::test]
async fn a_request_that_says_too_much_or_too_little_changes_nothing() {
    let shop = Shop::selling(9);
    for (body, pointer) in [
        ("{}", ""),
        (r#"{"drained":true,"weight":2}"#, ""),
        (r#"{"no_spare":true}"#, ""),
        (r#"{"weight":0}"#, "/weight"),
        (r#"{"weight":1001}"#, "/weight"),
        (r#"{"drain":true}"#, "/drain"),
    ] {
        let reply = patch(&shop, "2", body).await;
        assert_eq!((reply.problem(), &reply.body["pointer"]), ("malformed", &value!(pointer)), "{body}: {reply:?}");
    }
    for id in ["x", "-1", "1.5"] {
        assert_eq!(remove(&shop, &format!("{id}?no_spare=true")).await.problem(), "malformed", "{id}");
    }
    assert_eq!(remove(&shop, "2?force=true").await.problem(), "malformed");
    assert_eq!(shop.reached(), 0);
    assert_eq!(patch(&shop, "9", r#"{"drained":true}"#).await.problem(), "unknown-member");
}

#[tokio::test]
async fn the_leadership_is_handed_over_to_the_best_or_to_the_named_voter() {
    let shop = Shop::selling(9);
    for (body, leader) in [("", 2), ("{}", 2), (r#"{"to":3}"#, 3)] {
        let reply = shop.admin(json("POST", "/v1/cluster/leader", &[], body)).await;
        assert_eq!((reply.status.as_u16(), &reply.body["leader"]), (200, &value!(leader)), "{reply:?}");
    }
    assert_eq!(shop.admin(json("POST", "/v1/cluster/leader", &[], r#"{"node":3}"#)).await.problem(), "malformed");
    assert_eq!(shop.api(get(MEMBERS)).await.problem(), "not-found", "operators only");
}
