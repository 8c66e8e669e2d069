//! Keys are made, rotated and revoked during the faults. Once the call has returned, no node refuses a new key, and none accepts an ended
//! one or a token that it signed, however far it is behind.

mod acts;

use std::time::Duration;

use anyhow::{Result, ensure};
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use futures_util::future::{join_all, try_join_all};
use hmac::{Hmac, KeyInit, Mac};
use holdfast_client::api::{GivenKeyInfo, ProblemType, paths};
use holdfast_client::oracle::{Asked, Heard, History};
use serde_json::json;
use sha2::Sha256;
use tokio::time::{Instant, sleep};

pub(crate) use self::acts::all_acts;
use self::acts::{Clerk, act};
use crate::limits::POLL_EVERY;
use crate::shop::HELD;
use crate::{Actor, Cue, Request};

/// The start of the idempotency keys of orders that may be turned away.
pub(crate) const TRIAL: &str = "trial";

/// How long a new or an ended key is shown to the nodes.
const TRIED_FOR: Duration = Duration::from_millis(600);

/// Timeout of one such try.
const TRIED_WITHIN: Duration = Duration::from_millis(200);

/// The statuses for a valid key of a shop that asks for what no shop may, and for an invalid one. The gate alone answers, also on a node
/// without a leader.
const VALID: u16 = 403;
const INVALID: u16 = 401;

#[derive(Debug)]
pub(crate) struct Keys {
    number: u64,
    clerk: Clerk,
    /// Two that end during the sale.
    doomed: [GivenKeyInfo; 2],
}

impl Keys {
    /// Makes all changes at once and at any nodes: each must hold.
    pub(crate) async fn open(actor: &Actor, number: u64) -> Result<Self> {
        let ask_for_keys = async {
            if actor.shop_key.get().is_none() {
                let mode = Request::with("PATCH", paths::ACCESS, &json!({ "mode": "keys" }));
                let (shop, _) =
                    tokio::try_join!(create(actor, "shop".into(), "shop"), act(actor, mode, "access change: mode=keys".into()))?;
                actor.shop_key.get_or_init(|| shop.key.reveal().to_owned());
            }
            Ok(())
        };
        let [first, second] = ["first", "second"].map(|name| create(actor, format!("{name}-{number}"), "shop"));
        let (clerk, first, second, ()) = tokio::try_join!(Clerk::hire(actor, number), first, second, ask_for_keys)?;
        Ok(Self { number, clerk, doomed: [first, second] })
    }

    pub(crate) async fn play(&self, actor: &Actor) -> Result<()> {
        let at = || Duration::from_millis(actor.number(0..actor.share_ms(60)));
        let first = at();
        let ends = self.doomed.iter().zip([first, if actor.one_in(2) { first } else { at() }]).map(|(key, after)| end(actor, key, after));
        let add = async {
            sleep(at()).await;
            let given = create(actor, format!("late-{}", self.number), "shop").await?;
            tokio::try_join!(show(actor, &given, VALID, TRIED_FOR), buy(actor, &given, VALID))
        };
        tokio::try_join!(try_join_all(ends), add, self.clerk.adjust(actor)).map(drop)
    }

    /// At rest every member knows which keys are valid, and serves nobody without one.
    pub(crate) async fn settle(&self, actor: &Actor, members: &[u64]) -> Result<()> {
        let shop = actor.shop_key.get().map_or("", String::as_str);
        let check = async |&node: &u64| {
            let ended = self.doomed.iter().flat_map(|given| credentials(actor, given)).chain([String::new()]);
            let tries = ended.flat_map(|key| [(probe(&key), INVALID), (trial(actor, &key), INVALID)]);
            for (request, expected) in tries.chain([(probe(shop), VALID)]) {
                let answer = actor.insist(&request.at(node)).await?;
                ensure!(answer.status == expected, "I23: in the end node {node} answers {answer:?} instead of {expected}");
            }
            Ok(())
        };
        try_join_all(members.iter().map(check)).await?;
        self.clerk.check(actor, members).await
    }
}

async fn create(actor: &Actor, name: String, role: &str) -> Result<GivenKeyInfo> {
    let request = Request::post(paths::ACCESS_KEYS, &json!({ "name": name, "role": role }));
    act(actor, request, format!("key create {name}: role={role}")).await?.expect(201)
}

/// Revokes or replaces a key after a while.
async fn end(actor: &Actor, given: &GivenKeyInfo, after: Duration) -> Result<()> {
    let (name, ((), has_bought)) = (&given.name, tokio::try_join!(show(actor, given, VALID, after), buy(actor, given, VALID))?);
    actor.driver.cue(Cue::KeyEnds, actor);
    let (request, logged, what) = if actor.one_in(3) {
        let request = Request::post(paths::fill(paths::ROTATE_KEY, name), &json!({ "number": given.number }));
        (request, format!("key rotate {name}: grace_ms=0"), "a used key rotated")
    } else {
        (Request::new("DELETE", paths::fill(paths::ACCESS_KEY, name)), format!("key revoke {name}"), "a used key revoked")
    };
    act(actor, request, logged).await?;
    if has_bought {
        actor.prove(what);
    }
    tokio::try_join!(show(actor, given, INVALID, TRIED_FOR), buy(actor, given, INVALID)).map(drop)
}

/// Shows the key, or a token of it, to all nodes for a while. One that cannot prove that its keys are current answers 503.
async fn show(actor: &Actor, given: &GivenKeyInfo, expected: u16, lasts: Duration) -> Result<()> {
    let (until, probes) = (Instant::now() + lasts, credentials(actor, given).map(|key| probe(&key).within(TRIED_WITHIN)));
    while Instant::now() < until {
        let (probe, nodes) = (actor.any(&probes), actor.driver.nodes());
        for (node, answer) in nodes.iter().zip(join_all(nodes.iter().map(|node| actor.attempt(*node, probe))).await) {
            let Ok(answer) = answer else { continue };
            ensure!([expected, 503].contains(&answer.status), "I23: node {node} answers {answer:?} to {}, not {expected}", given.name);
            if expected == INVALID {
                actor.count(if answer.status == 503 { "an ended key at an unsure node" } else { "an ended key refused" });
            }
        }
        sleep(POLL_EVERY).await;
    }
    Ok(())
}

/// Orders once with the key and once with a token of it, at all nodes at once. Returns whether both have bought.
async fn buy(actor: &Actor, given: &GivenKeyInfo, expected: u16) -> Result<bool> {
    let everywhere = async |key: String| {
        let at = async |node| actor.attempt(node, &trial(actor, &key).within(TRIED_FOR)).await;
        let answers: Vec<_> = join_all(actor.driver.nodes().into_iter().map(at)).await.into_iter().flatten().collect();
        let wrong = answers.iter().find(|answer| if expected == VALID { [401, 403].contains(&answer.status) } else { answer.is_ok() });
        ensure!(wrong.is_none(), "I23: an order with the key {} gets {wrong:?}", given.name);
        Ok(answers.iter().any(crate::Answer::is_ok))
    };
    Ok(try_join_all(credentials(actor, given).map(everywhere)).await? == [true; 2])
}

fn credentials(actor: &Actor, given: &GivenKeyInfo) -> [String; 2] {
    [given.key.reveal().to_owned(), actor.token_of(given.key.reveal(), TRIAL, None)]
}

fn probe(credential: &str) -> Request {
    Request::get(paths::ACCESS).admin().by(Some(credential))
}

fn trial(actor: &Actor, credential: &str) -> Request {
    actor.order(&format!("{TRIAL}-{}", actor.number(0..u64::MAX)), TRIAL, &[(HELD, 1)], false).by(Some(credential))
}

/// The calls that were turned away, other than the trials.
pub(crate) fn wronged(history: &History) -> Vec<String> {
    let is_turned_away = |heard| matches!(heard, Heard::Refused { problem: ProblemType::Unauthorized | ProblemType::Forbidden, .. });
    let is_trial = |asked| matches!(asked, Asked::Order { key, .. } if history.names.text(key).starts_with(TRIAL));
    history.calls().iter().filter(|call| is_turned_away(call.heard) && !is_trial(call.asked)).map(|call| history.tell(call)).collect()
}

impl Actor {
    /// In mode `keys`: the token that the shop signs for a buyer, who may be entitled to a presale.
    pub(crate) fn token(&self, buyer: &str, presale: Option<&str>) -> Option<String> {
        self.shop_key.get().map(|key| self.token_of(key, buyer, presale))
    }

    fn token_of(&self, key: &str, buyer: &str, presale: Option<&str>) -> String {
        let (name, secret) = key.rsplit_once('.').unwrap_or_default();
        let mut parts = [json!({ "alg": "HS256", "kid": name }), json!({ "sub": buyer, "exp": self.scale.tokens_end.as_secs() })];
        if let Some(presale) = presale {
            parts[1]["presale"] = presale.into();
            parts[1]["presale_of"] = "*".into();
        }
        signed(secret.as_bytes(), &parts.map(|part| URL_SAFE_NO_PAD.encode(part.to_string())).join("."))
    }
}

/// A text with its signature, as the manual describes it for keys and tokens.
pub fn signed(secret: &[u8], text: &str) -> String {
    let mac = Hmac::<Sha256>::new_from_slice(secret).map(|mac| mac.chain_update(text).finalize().into_bytes());
    format!("{text}.{}", URL_SAFE_NO_PAD.encode(mac.unwrap_or_default()))
}

#[cfg(test)]
mod tests {
    use holdfast_client::oracle::Call as Recorded;

    use super::*;

    #[test]
    fn only_a_trial_may_be_turned_away() {
        let mut history = History::default();
        let buyer = history.names.number("ann");
        let body = history.body(buyer, &[], false);
        for (key, problem) in [("trial-1", ProblemType::Unauthorized), ("b1-1", ProblemType::Stale), ("b1-2", ProblemType::Forbidden)] {
            let asked = Asked::Order { key: history.names.number(key), body, apply_before: None };
            let heard = Heard::Refused { problem, sku: None, index: None, available: None, is_final: false };
            history.record(Recorded { began_us: 0, ended_us: 1, node: 1, asked, heard });
        }
        assert!(matches!(&wronged(&history)[..], [only] if only.contains("b1-2")));
    }
}
