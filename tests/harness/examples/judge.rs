//! Lets the oracle judge calls that a program in another language has recorded. Prints the violations, and then fails.
//!
//! Standard input is a JSON object with `admin`, the address of a node; `skus`, each with `sku`, `stock` and `hold_ttl_ms`; and `calls`.
//! A call has `began_us`, `ended_us`, what it `asked`, and the `status` and `answer` that it got, if any. The last adjustment of stock marks
//! the end of the change feed.

use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use holdfast_client::oracle::{self, Answer, Asked, Call, Heard, History, Ledger, Line, Step, Terms};
use holdfast_harness::feed;
use serde_json::Value;

const FEED_WITHIN: Duration = Duration::from_mins(2);

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<()> {
    let run: Value = serde_json::from_str(&std::io::read_to_string(std::io::stdin())?)?;
    let (mut history, mut ledger, mut terms) = (History::default(), Ledger::default(), Vec::new());
    for call in list(&run, "calls")? {
        record(&mut history, call).with_context(|| call.to_string())?;
    }
    for sku in list(&run, "skus")? {
        let (name, stock, hold_ttl_ms) = (history.names.number(text(sku, "sku")?), number(sku, "stock")?, number(sku, "hold_ttl_ms")?);
        terms.push(Terms { sku: name, stock, per_buyer_limit: None, hold_ttl_ms, is_always_open: true });
    }
    let end = list(&run, "calls")?.iter().rev().find_map(|call| call["reference"].as_str()).context("no adjustment marks the end")?;
    let reading = feed::read_until(text(&run, "admin")?.parse()?, end, |event| ledger.push(event, &mut history.names));
    tokio::time::timeout(FEED_WITHIN, reading).await??;
    let judgement = oracle::judge(&history, &ledger, &terms, None);
    ensure!(judgement.holds(), "{judgement}");
    println!("{judgement} in {} calls and {} orders", judgement.counts.calls, judgement.counts.orders);
    Ok(())
}

fn record(history: &mut History, call: &Value) -> Result<()> {
    let mut name = |field| text(call, field).map(|text| history.names.number(text));
    let asked = match text(call, "asked")? {
        "order" => {
            let (key, buyer, sku) = (name("key")?, name("buyer")?, name("sku")?);
            Asked::Order { key, body: history.body(buyer, &[Line { sku, units: 1 }], false), apply_before: None }
        }
        "confirm" => Asked::Step { order: name("id")?, step: Step::Confirm },
        "release" => Asked::Step { order: name("id")?, step: Step::Release },
        "adjust" => Asked::Adjust { sku: name("sku")?, delta: 1, reference: name("reference")? },
        other => bail!("there is no call {other}"),
    };
    let mut heard = Heard::Nothing;
    if let Some(status) = call["status"].as_u64() {
        let body = call["answer"].to_string();
        let read = Answer { status: status.try_into()?, replayed: call["replayed"] == true, body: body.as_bytes() };
        let read = read.read(asked, &mut history.names);
        ensure!(read.oddity.is_none(), "{:?}", read.oddity);
        heard = read.heard;
    }
    history.record(Call { began_us: number(call, "began_us")?, ended_us: number(call, "ended_us")?, node: 0, asked, heard });
    Ok(())
}

fn list<'a>(object: &'a Value, field: &str) -> Result<&'a Vec<Value>> {
    object[field].as_array().with_context(|| format!("{field} is no list"))
}

fn text<'a>(object: &'a Value, field: &str) -> Result<&'a str> {
    object[field].as_str().with_context(|| format!("{field} is no text"))
}

fn number(object: &Value, field: &str) -> Result<u64> {
    object[field].as_u64().with_context(|| format!("{field} is no number"))
}
