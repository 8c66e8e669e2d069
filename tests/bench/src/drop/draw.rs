//! The drop by draw: everybody joins before the opening, and the board tells the losers.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use holdfast_harness::http::{self, Call};
use holdfast_harness::turn::Turn;
use holdfast_harness::wait;
use hyper::Method;
use serde_json::json;

use super::{DropPlan, SALE, Stage, name_of, wishes};
use crate::crowd;

const SERVED_WITHIN: Duration = Duration::from_mins(10);

/// Prints the figures. Fails if a promise is broken.
pub async fn by_draw(turn: &Turn, program: &str, plan: DropPlan, joining: Duration) -> Result<()> {
    let (mut stage, line) = (Stage::set(turn, program, plan, joining).await?, format!("/v1/skus/{SALE}/line"));
    let terms = json!({ "order": "draw", "draw_at": stage.opens_at, "max_places": plan.buyers, "any_name": true });
    http::call(stage.cluster.admin(1), &Call::new(Method::PUT, &line).json(&terms)).await?.expect(200)?;
    let began = Instant::now();
    crowd::each(&stage.cluster.apis(), 0..plan.buyers, async |caller, buyer| {
        let join = json!({ "buyer": format!("buyer-{buyer}"), "choices": wishes(buyer).map(name_of), "confirm": true });
        let answer = caller.ask(&Call::post(&line, &join)).await?;
        ensure!(answer.status / 100 == 2, "buyer {buyer} got {answer:?}");
        Ok(())
    })
    .await?;
    let joined = began.elapsed();
    stage.open().await.context("give the buyers more --seconds")?;
    let (mut first_final, is_final) = (None, |choice: &serde_json::Value| choice["final"] == true);
    wait::until("the result of the draw", SERVED_WITHIN, async || {
        let board = stage.read(&line).await.ok()?;
        let choices = board["choices"].as_array()?;
        if choices.iter().filter(|choice| is_final(choice)).count() >= choices.len() - 1 {
            first_final.get_or_insert_with(|| stage.opening.elapsed());
        }
        choices.iter().all(|choice| is_final(choice) || choice["waiting"] == 0).then_some(())
    })
    .await?;
    let (answered, most) = (stage.opening.elapsed(), first_final.unwrap_or_default());
    let told = winners(&stage, &line).await?;
    let judged = stage.judge(&told).await?;
    println!(
        "by draw: all joined in {joined:.1?}; {judged}; eleven sizes are final after {most:.1?}, all buyers know after {answered:.1?}"
    );
    Ok(())
}

/// The size of each served place. Every other place must say that it has lost.
async fn winners(stage: &Stage, line: &str) -> Result<BTreeMap<u32, String>> {
    let (mut winners, mut places, mut next) = (BTreeMap::new(), 0, Some(0));
    while let Some(from) = next {
        let page = stage.read(&format!("{line}/places?limit=1000&from={from}")).await?;
        for place in page["places"].as_array().context("no list of places")? {
            match place["goods"].as_str() {
                Some(size) => ensure!(winners.insert(crowd::number_of(&place["buyer"])?, size.to_owned()).is_none(), "{place} won twice"),
                None => ensure!(place["final"] == true, "a loser is not told: {place}"),
            }
            places += 1;
        }
        next = page["next"].as_u64();
    }
    ensure!(places == stage.plan.buyers, "the line has {places} places");
    Ok(winners)
}
