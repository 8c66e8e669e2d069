//! What a change of the policy writes at each level.

use holdfast_inventory::Level;
use holdfast_node_access::{KeyName, Mode, PolicyDoc};

use super::fake::START;
use super::guarded::Guarded;
use super::json;
use crate::port::Port as _;

fn root_key(guarded: &Guarded) -> String {
    guarded.root.key(&KeyName::root(START / 1_000 + 60)).reveal().to_owned()
}

fn applied(guarded: &Guarded) -> (Level, PolicyDoc) {
    let state = guarded.shop.node.inventory();
    (state.level(), PolicyDoc::read(&state.policy().bytes).unwrap())
}

#[tokio::test(start_paused = true)]
async fn a_replaced_secret_is_remembered_from_level_6_on() {
    for (level, remembered) in [(Level::REPAIRS, 0), (Level::SAFEGUARDS, 1)] {
        let (guarded, earlier) = (Guarded::new(Mode::Keys), Guarded::new(Mode::Keys));
        guarded.shop.node.raise(level, None);
        guarded.set(1, &earlier.policy);
        let renewed = guarded.admin(&root_key(&guarded), json("PATCH", "/v1/access", &[], r#"{"new_secret":true}"#)).await;
        assert!(renewed.status == 200 && renewed.body["secret"] == "right", "{renewed:?}");
        let (reached, policy) = applied(&guarded);
        assert_eq!((reached, policy.replaced_checks.len()), (level, remembered));
    }
}

#[tokio::test(start_paused = true)]
async fn refusing_a_buyer_with_a_long_id_raises_the_level() {
    let guarded = Guarded::new(Mode::Keys);
    for (bytes, level) in [(64, Level::ACCESS), (65, Level::SAFEGUARDS)] {
        let refuse = format!(r#"{{"refuse_buyers":["{}"]}}"#, "a".repeat(bytes));
        assert_eq!(guarded.admin(&guarded.operator, json("PATCH", "/v1/access", &[], &refuse)).await.status, 200);
        assert_eq!(applied(&guarded).0, level);
    }
}
