//! Load from prepared requests. Both sides of a comparison get the same bytes, so the generator does the same work for both.

use std::time::{SystemTime, UNIX_EPOCH};

use anyhow::{Context, Result};
use tempfile::NamedTempFile;

use super::cell::Measured;
use super::extra::Pairs;
use super::holdfast::SKU;
use super::limits::{IDLE_SLICES, PREPARED_BUYERS, SETTLES_WITHIN, SLICE_MS, TRAILING};
use super::subject::{Subject, watch};
use super::wrk::{Told, Wrk};

/// A file for `prepared.lua`, with one request for each buyer.
pub(super) fn prepare(request: impl Fn(u32) -> Option<String>) -> Result<NamedTempFile> {
    let file = NamedTempFile::with_prefix("holdfast-requests-")?;
    std::fs::write(file.path(), (0..PREPARED_BUYERS).map(request).collect::<Option<String>>().context("cannot make a request")?)?;
    Ok(file)
}

pub(super) fn order(buyer: u32, key: &str) -> String {
    order_of(SKU, buyer, key)
}

pub(super) fn order_of(sku: &str, buyer: u32, key: &str) -> String {
    let body = format!(r#"{{"buyer":"buyer-{buyer}","lines":[{{"sku":"{sku}","quantity":1}}]}}"#);
    let authorization = if key.is_empty() { String::new() } else { format!("Authorization: Bearer {key}\r\n") };
    let head = format!("POST /v1/orders HTTP/1.1\r\nHost: 127.0.0.1\r\n{authorization}Content-Type: application/json\r\n");
    format!("{head}Content-Length: {}\r\nIdempotency-Key: \x0c\r\n\r\n{body}\x0c", body.len())
}

/// Sends them without a pause.
pub(super) async fn send(to: &Subject, requests: &NamedTempFile, connections: u32, seconds: u32) -> Result<Measured> {
    let wrk = wrk(to, requests, connections, seconds);
    watch(&to.watched, run(&wrk)).await
}

/// Rounds in which the two sides alternate in short slices of time, after one that only warms up.
///
/// The speed of a shared machine changes from second to second, and so both sides get the same of it. What a side does in the background,
/// such as a snapshot, slows both alike. That shows only in its processor time.
pub(super) async fn interleave(
    rounds: u32,
    seconds: u32,
    connections: u32,
    requests: [&NamedTempFile; 2],
    subject: impl AsyncFn(usize) -> Result<Subject>,
) -> Result<Pairs> {
    let mut pairs = Pairs(Vec::new());
    for round in 0..=rounds {
        let (to, seconds) = ([subject(0).await?, subject(1).await?], if round == 0 { 1 } else { seconds });
        let slices = seconds * 1000 / SLICE_MS - IDLE_SLICES;
        let launch_ms = (SystemTime::now() + SETTLES_WITHIN).duration_since(UNIX_EPOCH)?.as_millis();
        let side = async |side: usize, place: u32| {
            let mut wrk = wrk(&to[side], requests[side], connections, 2 * seconds);
            let start_ms = launch_ms + u128::from((2 * IDLE_SLICES + place) * SLICE_MS);
            wrk.words.extend([start_ms.to_string(), SLICE_MS.to_string(), slices.to_string()]);
            let load = async { run(&wrk).await.map(|told| Told { seconds: f64::from(slices * SLICE_MS) / 1e3, ..told }) };
            watch(&to[side].watched, load).await
        };
        let (one, other) = tokio::try_join!(side(0, round % 2), side(1, 1 - round % 2))?;
        if round > 0 {
            pairs.add([one, other])?;
        }
    }
    Ok(pairs)
}

pub(super) fn wrk(to: &Subject, requests: &NamedTempFile, connections: u32, seconds: u32) -> Wrk {
    Wrk { script: "prepared", connections, seconds, targets: to.targets.clone(), words: vec![requests.path().display().to_string()] }
}

async fn run(wrk: &Wrk) -> Result<Told> {
    let told = wrk.run().await;
    tokio::time::sleep(TRAILING).await;
    told
}
