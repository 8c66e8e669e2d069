//! The drop by button: everybody orders at the opening.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use anyhow::{Result, bail, ensure};
use holdfast_harness::http::Call;
use holdfast_harness::operator;
use holdfast_harness::turn::Turn;
use serde_json::json;

use super::{DropPlan, Stage, name_of, wishes};
use crate::crowd::{self, Caller};

/// One buyer in so many orders both sizes.
const GREEDY: u32 = 10;

/// Refusals after the sale, during which the log is watched.
const LATECOMERS: u32 = 100_000;

/// Entries a second that the leader writes for its clock alone, at most.
const TICKS_PER_SECOND: u64 = 2;

/// Prints the figures. Fails if a promise is broken.
pub async fn by_button(turn: &Turn, program: &str, plan: DropPlan) -> Result<()> {
    let mut stage = Stage::set(turn, program, plan, Duration::from_secs(8)).await?;
    let (nodes, told) = (stage.cluster.apis(), RefCell::new(BTreeMap::new()));
    stage.open().await?;
    crowd::each(&nodes, 0..plan.buyers, async |caller, buyer| {
        for size in wishes(buyer) {
            if buys(caller, buyer, size).await? {
                ensure!(told.borrow_mut().insert(buyer, name_of(size)).is_none(), "buyer {buyer} got two pairs");
                if !buyer.is_multiple_of(GREEDY) {
                    break;
                }
            }
        }
        Ok(())
    })
    .await?;
    let answered = stage.opening.elapsed();
    let refusals = refuse_latecomers(&stage).await?;
    println!("by button: {}; every loser knows after {answered:.1?}; {refusals}", stage.judge(&told.into_inner()).await?);
    Ok(())
}

async fn buys(caller: &mut Caller<'_>, buyer: u32, size: usize) -> Result<bool> {
    let body = json!({ "buyer": format!("buyer-{buyer}"), "lines": [{ "sku": name_of(size), "quantity": 1 }], "confirm": true });
    let order = Call::post("/v1/orders", &body).header("idempotency-key", format!("{buyer}-{size}"));
    loop {
        let answer = caller.ask(&order).await?;
        match answer.problem().as_deref() {
            None if answer.status / 100 == 2 => return Ok(true),
            Some("sold-out" | "buyer-limit") => return Ok(false),
            Some("not-open") => {}
            _ => bail!("buyer {buyer} got {answer:?}"),
        }
    }
}

/// Orders a size that is sold out, and counts the entries of the log meanwhile.
async fn refuse_latecomers(stage: &Stage) -> Result<String> {
    let index = async || operator::digest(stage.cluster.admin(stage.survivor)).await.map(|(index, _)| index);
    let (before, began, first) = (index().await?, Instant::now(), stage.plan.buyers);
    crowd::each(&stage.cluster.apis(), first..first + LATECOMERS, async |caller, buyer| {
        ensure!(!buys(caller, buyer, 1).await?, "a size is left: the drop needs more buyers");
        Ok(())
    })
    .await?;
    let (entries, took) = (index().await? - before, began.elapsed());
    let said = format!("{LATECOMERS} further refusals in {took:.1?}, while the log grew by {entries} entries");
    ensure!(entries <= (took.as_secs() + 1) * TICKS_PER_SECOND, "{said}: more than the ticks of its clock");
    Ok(said)
}
