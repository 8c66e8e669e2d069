//! F37: the settings change while the cluster sells, and are read at every node. The oracle judges both, and the cancels of all buyers by
//! the window in force.

use std::net::SocketAddr;
use std::ops::RangeInclusive;

use anyhow::{Context, Result, ensure};
use holdfast_client::oracle::{Act, Deed, Outcome};
use hyper::Method;
use rand::seq::IndexedRandom;
use serde_json::Value;

use super::{Routines, admin};
use crate::chaos::fault::Made;
use crate::chaos::limits::{BETWEEN_SETTINGS_MS, REMEMBERED_MS};
use crate::chaos::recorder::Recorder;
use crate::http::{self, Call, Connection};
use crate::limits::ATTEMPT_WITHIN;

const PATH: &str = "/v1/cluster/settings";

/// The values that are drawn. No capacity is reached, and a window never keeps an order longer than its key.
const DRAWN: [(&str, RangeInclusive<u64>); 5] = [
    ("cancel_window_ms", 500..=REMEMBERED_MS),
    ("max_orders", 10_000_000..=50_000_000),
    ("max_orders_per_buyer", 50_000..=200_000),
    ("max_skus", 100_000..=2_000_000),
    ("default_hold_ttl_ms", 600_000..=900_000),
];

/// The setting that only rises.
const LONGEST_HOLD: &str = "max_hold_ttl_ms";

/// The settings in an answer.
fn values(shown: &Value) -> Result<Vec<(&'static str, u64)>> {
    let names = DRAWN.iter().map(|(name, _)| *name).chain([LONGEST_HOLD]);
    names.map(|name| Ok((name, shown[name].as_u64().with_context(|| format!("no {name} in {shown}"))?))).collect()
}

pub(super) async fn change(routines: &Routines) -> Result<Vec<Made>> {
    let first = routines.insist(admin, &Call::get(PATH)).await?.expect(200)?;
    for (setting, value) in values(&first)? {
        routines.crowd.recorder.book().history.found_with(setting, value);
    }
    let (mut made, mut longest_hold) = (Vec::new(), first[LONGEST_HOLD].as_u64().context("no longest hold")?);
    while routines.next_turn(BETWEEN_SETTINGS_MS).await {
        let draw = |(name, range): &(&'static str, RangeInclusive<u64>)| (*name, rand::random_range(range.clone()));
        let mut patch: Vec<(&str, u64)> = DRAWN.sample(&mut rand::rng(), 2).map(draw).collect();
        let is_lower = made.len() % 4 == 3;
        longest_hold += u64::from(!is_lower);
        patch.push((LONGEST_HOLD, longest_hold - u64::from(is_lower)));
        let body: Value = patch.iter().map(|(name, value)| (*name, Value::from(*value))).collect();
        let deeds: Vec<Deed> = patch.into_iter().map(|(setting, value)| Deed::Set { setting, value }).collect();
        let answer = routines.act(&Call::new(Method::PATCH, PATH).json(&body), &deeds).await?;
        answer.expect(if is_lower { 400 } else { 200 }).with_context(|| body.to_string())?;
        for admin in routines.crowd.nodes.admins() {
            show(&routines.crowd.recorder, admin).await?;
        }
        made.push(Made::fired(if is_lower { "a shorter longest hold refused" } else { "changed" }, body.to_string()));
    }
    Ok(made)
}

/// Records what a node shows, if it answers.
async fn show(recorder: &Recorder, admin: SocketAddr) -> Result<()> {
    let began_us = recorder.now_us();
    let Ok(shown) = Connection::to(admin).send(&Call::get(PATH), ATTEMPT_WITHIN).await.and_then(|answer| answer.expect(200)) else {
        return Ok(());
    };
    let (ended_us, index) = (recorder.now_us(), shown["index"].as_u64().context("no index")?);
    for (setting, value) in values(&shown)? {
        recorder.book().history.note(Act::new(began_us, ended_us, Deed::Show { setting, value }, Outcome::Done(index)));
    }
    Ok(())
}

/// A restored cluster has the settings that the old one had at `index`, and not those of its own configuration.
pub(super) async fn check_restored(admin: SocketAddr, recorder: &Recorder, index: u64) -> Result<()> {
    for (setting, value) in values(&http::read(&mut Connection::to(admin), PATH).await?)? {
        let possible = recorder.book().history.settings_at(setting, index, u64::MAX);
        ensure!(possible.is_empty() || possible.contains(&value), "{setting} was one of {possible:?}, and is {value}");
    }
    Ok(())
}
