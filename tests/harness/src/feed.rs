//! Reads the change feed of one node from its beginning.

use std::net::SocketAddr;

use anyhow::{Context, Result, bail};
use holdfast_client::api::{ChangeEvent, FeedChange};
use http_body_util::BodyExt;

use crate::http::{self, Call};

/// Passes each event of the feed to `take`, from the first up to the adjustment whose reference is `last`. Has no timeout of its own.
pub async fn read_until(admin: SocketAddr, last: &str, mut take: impl FnMut(&ChangeEvent)) -> Result<()> {
    read_with_text(admin, last, |event, _| take(event)).await
}

/// The same, with the text of each event.
pub async fn read_with_text(admin: SocketAddr, last: &str, mut take: impl FnMut(&ChangeEvent, &[u8])) -> Result<()> {
    let mut body = http::open(admin, &Call::get("/v1/events?from=1")).await?;
    let mut rest: Vec<u8> = Vec::new();
    while let Some(frame) = body.frame().await {
        let Ok(piece) = frame?.into_data() else { continue };
        rest.extend_from_slice(&piece);
        let whole = rest.iter().rposition(|byte| *byte == b'\n').map_or(0, |end| end + 1);
        for line in rest[..whole].split(|byte| *byte == b'\n') {
            let Some(data) = line.strip_prefix(b"data:") else { continue };
            let event: ChangeEvent =
                serde_json::from_slice(data).with_context(|| format!("not an event: {}", String::from_utf8_lossy(data)))?;
            take(&event, data);
            if matches!(&event.change, FeedChange::StockAdjusted { reference: Some(reference), .. } if reference == last) {
                return Ok(());
            }
        }
        rest.drain(..whole);
    }
    bail!("the feed of {admin} ended before {last}")
}
