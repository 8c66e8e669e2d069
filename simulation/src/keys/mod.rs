//! With some seeds the cluster asks for keys. Buyers then come with a shop's key or with tokens, keys are made and ended during the faults, and
//! every node must have the same complete log of what operators did.
//!
//! | module | holds |
//! |---|---|
//! | `credentials` | the root key and buyers' tokens |
//! | `lives` | keys that are made and ended, and what each node must say to them |
//! | `acts` | an operator's commands, and the checks of their log |

mod acts;
mod credentials;
mod lives;

use std::cell::RefCell;
use std::path::PathBuf;

use holdfast_client::api::{GivenKey, Problem, paths};
use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};
use serde_json::json;
use tokio::time::{Instant, sleep};

pub(crate) use self::acts::is_audited;
pub(crate) use self::credentials::{root_key, token};
use crate::call::{Answer, Call};
use crate::cluster::{Cluster, host};
use crate::directory::Directory;
use crate::limits::{KEY_ASKED_WITHIN, KEY_ATTEMPT_WITHIN, LOOK_EVERY};
use crate::plan::Plan;
use crate::progress::Progress;

/// Makes the numbers drawn here independent of those for the rest of the plan.
const STREAM: u64 = 0x6b65_7973_0000_0000;

/// Whether the cluster of a seed asks for keys: a third does.
pub(crate) fn are_asked_for(seed: u64) -> bool {
    seed % 3 == 1
}

/// What the nodes of a seed have as `access.secret_file`.
pub(crate) fn secret_file(seed: u64) -> Option<PathBuf> {
    are_asked_for(seed).then(credentials::secret_file)
}

/// The operator who looks after the keys.
pub(crate) struct Warden<'a> {
    cluster: &'a Cluster,
    directory: &'a Directory,
    progress: &'a Progress,
    random: RefCell<SmallRng>,
    /// The acts that the cluster has acknowledged, as its log must call them.
    acknowledged: RefCell<Vec<String>>,
}

/// The keys that exist when the sale opens.
pub(crate) struct Keys {
    /// That of the buyers' shop, which stays valid.
    pub(crate) shop: String,
    operator: GivenKey,
    /// Two that end during the sale.
    doomed: [GivenKey; 2],
}

impl<'a> Warden<'a> {
    pub(crate) fn new(cluster: &'a Cluster, directory: &'a Directory, progress: &'a Progress, seed: u64) -> Self {
        Self { cluster, directory, progress, random: SmallRng::seed_from_u64(seed ^ STREAM).into(), acknowledged: RefCell::default() }
    }

    /// The request body that creates the SKU which the operator adjusts.
    pub(crate) fn creation() -> serde_json::Value {
        acts::creation()
    }

    /// Makes the first keys and asks for keys, all at once and at any nodes. The key that adjusts stock has this role.
    pub(crate) async fn ask_for_keys(&self, role: &str) -> Result<Keys, String> {
        let mode = Call::patch(paths::ACCESS, &json!({ "mode": "keys" })).admin();
        let (shop, operator, first, second, _) = tokio::try_join!(
            self.create("shop", "shop"),
            self.create("ann", role),
            self.create("first", "shop"),
            self.create("second", "shop"),
            self.act(&mode, "access change: mode=keys"),
        )?;
        self.progress.count("mode-keys");
        Ok(Keys { shop: shop.key.reveal().to_owned(), operator, doomed: [first, second] })
    }

    /// Ends keys, makes one and gives commands while buyers come. Returns the keys that have ended.
    pub(crate) async fn work(&self, keys: &Keys, plan: &Plan) -> Result<Vec<String>, String> {
        // A plan without faults may demand that there is none.
        let (load, may_cut) = (plan.load, !plan.faults.is_empty());
        let at = || load.mul_f64(self.random.borrow_mut().random_range(0.0..0.6));
        let first = at();
        // Two changes at once must both hold.
        let second = if self.chance(2) { first } else { at() };
        let (first, second, (), ()) = tokio::try_join!(
            self.end_key(&keys.doomed[0], first, may_cut),
            self.end_key(&keys.doomed[1], second, may_cut),
            self.add_key(at()),
            self.adjust(&keys.operator, load),
        )?;
        Ok(vec![first, second])
    }

    async fn create(&self, name: &str, role: &str) -> Result<GivenKey, String> {
        let call = Call::post(paths::ACCESS_KEYS, &json!({ "name": name, "role": role })).admin();
        let answer = self.act(&call, &format!("key create {name}: role={role}")).await?;
        self.progress.count("key-created");
        serde_json::from_str(&answer.body).map_err(|error| format!("I23: no key for {name}: {error}"))
    }

    /// Has the cluster do what its log must call `act`.
    async fn act(&self, call: &Call, act: &str) -> Result<Answer, String> {
        let answer = self.insist(call, act, None).await?;
        self.acknowledged.borrow_mut().push(act.to_owned());
        Ok(answer)
    }

    /// Repeats a call at this node, or at any, until it succeeds. A final refusal is an error.
    async fn insist(&self, call: &Call, what: &str, only: Option<u64>) -> Result<Answer, String> {
        let (deadline, mut last) = (Instant::now() + KEY_ASKED_WITHIN, String::new());
        while Instant::now() < deadline {
            let node = only.unwrap_or_else(|| self.directory.draw(&mut self.random.borrow_mut()));
            // A machine that is down may answer nothing at all.
            if self.cluster.members[&node].is_up.get()
                && let Ok(answer) = call.ask(&host(node), KEY_ATTEMPT_WITHIN).await
            {
                if answer.status < 300 {
                    return Ok(answer);
                }
                let problem: Problem = serde_json::from_str(&answer.body).unwrap_or_default();
                last = format!("{} says: {problem}", host(node));
                if !problem.retry_may_help() && problem.certainly_no_effect() && !is_of_level(&problem) {
                    return Err(format!("I23: `{what}` is refused: {last}"));
                }
            }
            sleep(LOOK_EVERY).await;
        }
        Err(format!("I20: `{what}` did not succeed within {KEY_ASKED_WITHIN:?}: {last}"))
    }

    /// True once in so many times.
    fn chance(&self, of: u32) -> bool {
        self.random.borrow_mut().random_range(0..of) == 0
    }
}

/// The level rises only when every member has reported to the leader.
fn is_of_level(problem: &Problem) -> bool {
    problem.kind() == Some(holdfast_client::api::ProblemType::OlderMember)
}
