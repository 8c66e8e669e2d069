//! Changes of the access policy: what they remember, and what happens if the policy changes during such a request.

use axum::body::Body;
use futures_util::stream;
use holdfast_api::PatchAccess;
use holdfast_node_access::{KeyName, Mode, PolicyDoc};
use tokio::sync::oneshot;

use super::fake::START;
use super::guarded::Guarded;
use super::json;
use crate::port::Port as _;

fn root_key(guarded: &Guarded) -> String {
    guarded.root.key(&KeyName::root(START / 1_000 + 60)).reveal().to_owned()
}

fn applied(guarded: &Guarded) -> PolicyDoc {
    PolicyDoc::read(&guarded.shop.node.inventory().policy().bytes).unwrap()
}

#[tokio::test(start_paused = true)]
async fn a_replaced_secret_is_remembered() {
    let (guarded, earlier) = (Guarded::new(Mode::Keys), Guarded::new(Mode::Keys));
    guarded.set(1, &earlier.policy);
    let renewed = guarded.admin(&root_key(&guarded), json("PATCH", "/v1/access", &[], r#"{"new_secret":true}"#)).await;
    assert!(renewed.status == 200 && renewed.body["secret"] == "right", "{renewed:?}");
    assert_eq!(applied(&guarded).replaced_checks.len(), 1);
}

/// Starts a request, sets the policy to `meanwhile`, and only then sends the body. Asserts that the request leaves the policy unchanged,
/// and returns the name of its problem.
async fn overtaken(guarded: &Guarded, key: &str, (method, path, body): (&str, &str, &'static str), meanwhile: &PolicyDoc) -> String {
    let (sender, late) = oneshot::channel::<&'static str>();
    let request = json(method, path, &[], "").map(|_| Body::from_stream(stream::once(late)));
    let overtake = async {
        guarded.set(1, meanwhile);
        sender.send(body).expect("the gate has let the request in");
    };
    let (reply, ()) = tokio::join!(biased; guarded.admin(key, request), overtake);
    assert_eq!(&applied(guarded), meanwhile, "{reply:?}");
    reply.problem().to_owned()
}

#[tokio::test(start_paused = true)]
async fn a_late_body_cannot_undo_the_change_that_has_shut_its_sender_out() {
    let open = ("PATCH", "/v1/access", r#"{"mode":"open"}"#);
    let create = ("POST", "/v1/access/keys", r#"{"name":"eve","role":"operator"}"#);
    for (mode, call) in [(Mode::Keys, open), (Mode::Keys, create), (Mode::Open, create)] {
        let guarded = Guarded::new(mode);
        let revoked = guarded.policy.revoke_key("ops").unwrap();
        assert_eq!(overtaken(&guarded, &guarded.operator, call, &revoked).await, "unauthorized", "{mode} {call:?}");
    }
    for mode in [Mode::Open, Mode::Observe] {
        let guarded = Guarded::new(mode);
        let closed = guarded.policy.patch(&PatchAccess { mode: Some(Mode::Keys), ..PatchAccess::default() }, Some(&guarded.root)).unwrap();
        assert_eq!(overtaken(&guarded, "", open, &closed).await, "unauthorized", "{mode}");
    }
    let (guarded, next) = (Guarded::new(Mode::Keys), Guarded::new(Mode::Keys));
    let renewed = guarded.policy.patch(&PatchAccess { new_secret: true, ..PatchAccess::default() }, Some(&next.root)).unwrap();
    assert_eq!(overtaken(&guarded, &root_key(&guarded), open, &renewed).await, "unauthorized");
}
