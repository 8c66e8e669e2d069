//! Keys that are made and ended during the faults. Once the call has returned, no node refuses a new key, and none accepts an ended one or a
//! token that it signed, however far it is behind.

use std::time::Duration;

use futures_util::future::join_all;
use holdfast_client::api::{GivenKey, paths};
use rand::RngExt;
use serde_json::json;
use tokio::time::{Instant, sleep};

use super::{Warden, token};
use crate::call::Call;
use crate::cluster::host;
use crate::limits::{CUT_OFF_AT_REVOKE, KEY_TRIED_EVERY, KEY_TRIED_FOR, PROBE_WITHIN, QUIET_WITHIN};
use crate::plan::{Fault, Planned, Target};
use crate::trace;

/// What a node says to a shop's key or a buyer's token.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Said {
    Valid,
    Invalid,
    /// It cannot prove that its keys are current.
    Unsure,
    /// It let the caller do what only operators and viewers may.
    TooMuch,
}

impl Warden<'_> {
    /// Revokes or replaces a key after a while. Returns it.
    pub(super) async fn end_key(&self, given: &GivenKey, after: Duration, may_cut: bool) -> Result<String, String> {
        let (key, name) = (given.key.reveal(), &given.name);
        self.try_key(key, Said::Valid, after).await?;
        if may_cut && self.chance(2) {
            self.cut_off_a_node();
        }
        if self.chance(3) {
            let call = Call::post(paths::fill(paths::ROTATE_KEY, name), &json!({ "number": given.number })).admin();
            self.act(&call, &format!("key rotate {name}: grace_ms=0")).await?;
            self.progress.count("key-rotated");
        } else {
            self.act(&Call::delete(paths::fill(paths::ACCESS_KEY, name)).admin(), &format!("key revoke {name}")).await?;
            self.progress.count("key-revoked");
        }
        self.try_key(key, Said::Invalid, KEY_TRIED_FOR).await?;
        Ok(key.to_owned())
    }

    pub(super) async fn add_key(&self, after: Duration) -> Result<(), String> {
        sleep(after).await;
        let given = self.create("late", "shop").await?;
        self.try_key(given.key.reveal(), Said::Valid, KEY_TRIED_FOR).await
    }

    /// That node does not learn of the change before its call returns.
    fn cut_off_a_node(&self) {
        let target = Target::Node(self.directory.draw(&mut self.random.borrow_mut()));
        let at = trace::now().saturating_sub(self.progress.opened.get().unwrap_or_default());
        self.progress.strikes.borrow_mut().push(Planned { at, lasts: CUT_OFF_AT_REVOKE, fault: Fault::CutOff, target });
    }

    /// Shows the key, or a token of it, to all running nodes for a while.
    async fn try_key(&self, key: &str, expected: Said, lasts: Duration) -> Result<(), String> {
        let until = Instant::now() + lasts;
        while Instant::now() < until {
            let credential = if self.random.borrow_mut().random() { key.to_owned() } else { token(key, "prober", None) };
            let running = self.cluster.members.iter().filter(|(_, machine)| machine.running.borrow().is_some());
            for (node, said) in join_all(running.map(async |(node, _)| (*node, show(&credential, *node).await))).await {
                match said {
                    Some(Said::Unsure) if expected == Said::Invalid => self.progress.count("ended-key-at-unsure-node"),
                    Some(Said::Invalid) if expected == Said::Invalid => self.progress.count("ended-key-refused"),
                    Some(said) if said != expected && said != Said::Unsure => return Err(wrong(node, key, said, expected)),
                    _ => {}
                }
            }
            sleep(KEY_TRIED_EVERY).await;
        }
        Ok(())
    }

    /// At rest every member knows which keys are valid, and serves nobody without one.
    pub(crate) async fn check_keys(&self, members: &[u64], valid: &str, ended: &[String]) -> Result<(), String> {
        let expected = ended.iter().map(|key| (key.as_str(), Said::Invalid)).chain([("", Said::Invalid), (valid, Said::Valid)]);
        for (key, expected) in expected {
            for &node in members {
                let deadline = Instant::now() + QUIET_WITHIN;
                loop {
                    match show(key, node).await.unwrap_or(Said::Unsure) {
                        said if said == expected => break,
                        Said::Unsure if Instant::now() < deadline => sleep(KEY_TRIED_EVERY).await,
                        said => return Err(wrong(node, key, said, expected)),
                    }
                }
            }
        }
        Ok(())
    }
}

/// Asks for what no shop may. So the gate alone answers, also on a node without a leader.
async fn show(credential: &str, node: u64) -> Option<Said> {
    let answer = Call::get(paths::ACCESS).admin().key(credential).ask(&host(node), PROBE_WITHIN).await.ok()?;
    Some(match answer.status {
        401 => Said::Invalid,
        403 => Said::Valid,
        503 => Said::Unsure,
        _ => Said::TooMuch,
    })
}

fn wrong(node: u64, key: &str, said: Said, expected: Said) -> String {
    let (name, _) = key.rsplit_once('.').unwrap_or_default();
    format!("I23: {} takes the key `{name}` for {said:?}, not for {expected:?}", host(node))
}
