//! Tests that the client sends its API key or token with every attempt, and never prints it. Also tests that when a retry fails
//! authentication, the client does not conclude that an earlier, unanswered attempt had no effect.

use holdfast_client::api::{AccessMode, AccessRole, ActQuery, Credential, EventQuery, NewKey, PatchAccess, ProblemType, RotateKey};
use holdfast_client::{Client, ClientError};

use crate::script::{Node, Step, accepted, answer, problem};
use crate::{client, config, draft};

const KEY: &str = "shop-web.1.BE_zXORdA7tEpy1d1qwgiKZx3iE1aLeI2F1c_G1fjB8";

fn with_key(node: &Node) -> Client {
    Client::new(config(&[node]).and_credential(Credential::new(KEY))).unwrap()
}

#[tokio::test]
async fn every_attempt_carries_the_key() {
    let node = Node::start([Step::Lose, problem(ProblemType::NoLeader), accepted()]).await;
    let client = with_key(&node);
    client.place_info(&mut draft()).await.unwrap();
    client.with_credential(&Credential::new("a.b.c")).unwrap().place_info(&mut draft()).await.unwrap();
    client.place_many_info(&mut [draft()]).await.unwrap();
    let sent: Vec<_> = node.seen().iter().map(|seen| seen.header("authorization").to_owned()).collect();
    let key = format!("Bearer {KEY}");
    assert_eq!(sent[..4], [key.clone(), key.clone(), key.clone(), "Bearer a.b.c".into()]);
    assert!(sent[4..].iter().all(|sent| *sent == key) && sent.len() > 4);
}

#[tokio::test]
async fn the_feed_carries_the_key_and_a_client_without_key_sends_none() {
    let node = Node::start([problem(ProblemType::Unauthorized)]).await;
    let query = EventQuery { from: Some(1), buyer: Some("ann".into()) };
    assert!(matches!(with_key(&node).events(&query).next_or_gap().await, Err(ClientError::Refused(_))));
    assert!(client(&[&node]).order_info("o-1").await.is_err());
    let seen = node.seen();
    assert_eq!((seen[0].header("authorization"), seen[1].header("authorization")), (&*format!("Bearer {KEY}"), ""));
}

#[tokio::test]
async fn a_refused_key_leaves_an_unanswered_attempt_open() {
    for kind in [ProblemType::Unauthorized, ProblemType::Forbidden] {
        let node = Node::start([problem(kind)]).await;
        let error = with_key(&node).place_info(&mut draft()).await.unwrap_err();
        assert!(matches!(error, ClientError::Refused(_)), "{error}");
        assert_eq!(node.seen().len(), 1, "the same key is not tried again");

        let node = Node::start([Step::Lose, problem(kind)]).await;
        let error = with_key(&node).place_info(&mut draft()).await.unwrap_err();
        assert!(matches!(error, ClientError::Unknown { .. }), "{error}");
    }
}

#[tokio::test]
async fn no_output_shows_the_key() {
    let node = Node::start([Step::Lose]).await;
    let client = with_key(&node);
    let error = client.order_info("o-1").await.unwrap_err();
    let bad = Client::new(config(&[&node]).and_credential(Credential::new("secret word"))).unwrap_err();
    assert!(matches!(bad, ClientError::Usage { .. }));
    let outputs = format!("{client:?} {:?} {error} {error:?} {bad} {bad:?}", config(&[&node]).and_credential(Credential::new(KEY)));
    assert!(!outputs.contains("BE_z") && !outputs.contains("secret word"), "{outputs}");
}

#[tokio::test]
async fn operators_change_who_may_ask() {
    let access = answer(200, r#"{"mode":"keys","version":3,"node":1,"secret":"right","keys":[],"refused_buyers":[]}"#);
    let given = answer(201, r#"{"key":"a.1.x","name":"a","number":1,"role":"shop"}"#);
    let acts = answer(200, r#"{"acts":[{"index":7,"at":"2026-11-20T12:00:00.000Z","who":"ops.3","act":"sku close tee"}],"next":7}"#);
    let node = Node::start([access.clone(), access.clone(), given.clone(), given, access, acts]).await;
    let client = client(&[&node]);
    let (mut patch, mut rotate, mut page) = (PatchAccess::default(), RotateKey::default(), ActQuery::default());
    patch.mode = Some(AccessMode::Keys);
    (rotate.number, rotate.grace_ms) = (Some(1), Some(5));
    (page.before, page.limit) = (Some(9), Some(1));
    assert_eq!(client.access_info().await.unwrap().mode, AccessMode::Keys);
    client.patch_access_info(&patch).await.unwrap();
    assert_eq!(client.create_key_info(&NewKey::new("a", AccessRole::Shop)).await.unwrap().key.reveal(), "a.1.x");
    client.rotate_key_info("a", &rotate).await.unwrap();
    client.revoke_key_info("a.1").await.unwrap();
    assert_eq!(client.act_page(page).await.unwrap().next, Some(7));
    let asked: Vec<_> =
        node.seen().iter().map(|seen| format!("{} {} {}", seen.method, seen.target, String::from_utf8_lossy(&seen.body))).collect();
    let wanted = [
        "GET /v1/access ",
        r#"PATCH /v1/access {"mode":"keys"}"#,
        r#"POST /v1/access/keys {"name":"a","role":"shop"}"#,
        r#"POST /v1/access/keys/a/rotate {"number":1,"grace_ms":5}"#,
        "DELETE /v1/access/keys/a.1 ",
        "GET /v1/access/log?before=9&limit=1 ",
    ];
    assert_eq!(asked, wanted);
}

#[tokio::test]
async fn the_keys_of_a_node_of_the_previous_release_have_their_true_roles() {
    let key = |field: &str, role: &str| {
        let time = "2026-11-20T12:00:00.000Z";
        serde_json::json!({ "key": "a.1.x", "name": "a", "number": 1, "role": "operator", field: role, "created_at": time, "given_at": time })
    };
    let keys = [key("exact_role", "merchant"), key("newer_role", "door"), key("exact_role", "operator")];
    let access = serde_json::json!({ "mode": "keys", "version": 3, "node": 1, "secret": "right", "keys": keys, "refused_buyers": [] });
    let node = Node::start([answer(200, &access.to_string()), answer(201, &keys[0].to_string())]).await;
    let client = client(&[&node]);
    let roles: Vec<_> = client.access_info().await.unwrap().keys.iter().map(|key| key.role).collect();
    assert_eq!(roles, [AccessRole::Merchant, AccessRole::Door, AccessRole::Operator]);
    assert_eq!(client.rotate_key_info("a", &RotateKey::default()).await.unwrap().role, AccessRole::Merchant);
}
