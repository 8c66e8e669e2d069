//! The warnings of `holdfast sku open`: that it ends a pause or a call-off, or that the SKU is still not on sale.

use futures_util::{StreamExt as _, stream};
use holdfast_client::api::{HaltKind, OpenSku, SaleState, SkuInfo};
use holdfast_client::{Client, ClientError, Holdfast};

use crate::failure::Failure;
use crate::limits::SWITCHES_AT_ONCE;
use crate::output::{self, word};

const AFTER_CALL_OFF: &str = "Its returned units go on public sale, also former house seats. Waiting buyers get offers, and late confirms \
                              work again where they are allowed. Cancelled orders stay cancelled, and their refunds stay due.";

/// Asks a person whether the opening shall end the call-offs among these SKUs. After a no, it fails before any SKU is opened.
pub(super) async fn ask_about_call_offs(client: &Client, names: &[String]) -> Result<(), Failure> {
    // All reads end before the first question, which would hold them up.
    let read: Vec<_> = stream::iter(names).map(|name| client.sku_info(name)).buffered(SWITCHES_AT_ONCE).collect().await;
    for sku in read {
        let sku = match sku {
            Err(ClientError::Refused(_)) => continue,
            read => read?,
        };
        let ends = sku.halt.is_some_and(|halt| halt.kind == HaltKind::CalledOff && halt.sku == sku.sku && !halt.closed_since_halt);
        if ends && !crate::ask::agrees(&format!("This would end the call-off of {}. {AFTER_CALL_OFF} Go on?", sku.sku)) {
            return Err(Failure::Failed("nothing was opened. To end only a close, add --only-close".into()));
        }
    }
    Ok(())
}

/// Opens a SKU, and says what that has ended.
pub(super) async fn open(client: &Client, name: &str, asked: OpenSku) -> Result<SkuInfo, ClientError> {
    let holdfast = Holdfast::from(client.clone());
    let before = match client.sku_info(name).await {
        // Ignore the refusal here: the request to open the SKU will report it.
        Err(ClientError::Refused(_)) => return holdfast.skus().open_with(name, asked).await,
        read => read?,
    };
    let halted = before.halt.as_ref().filter(|halt| halt.sku == before.sku && !asked.only_close);
    let after = holdfast.skus().open_with(name, asked).await?;
    match halted.map(|halt| halt.kind) {
        _ if asked.only_close => {}
        _ if after.stopped => {
            output::warning(&format!("note: this ends only the close of {name}, which came during a pause or a call-off"));
        }
        Some(HaltKind::CalledOff) => output::warning(&format!(
            "warning: this ends the call-off of {name}. {AFTER_CALL_OFF} To stop selling: holdfast sku close {}",
            word(name)
        )),
        Some(_) => {
            output::warning(&format!("warning: this ends the pause of {name}. To pause it again: holdfast sku pause {}", word(name)));
            super::hours::offer(&before.overrun);
        }
        None => {}
    }
    Ok(after)
}

/// Warns if a SKU that was just opened is not on sale.
pub(super) async fn warn(client: &Client, sku: SkuInfo) {
    if sku.state == SaleState::Open {
        return;
    }
    let (name, state) = (sku.sku.clone(), sku.state);
    let path = super::path(client, sku).await.unwrap_or_default();
    let cause = cause(&path, state).unwrap_or_else(|| format!("a sale above it is {state}"));
    output::warning(&format!("warning: {name} is not on sale, because {cause}"));
}

/// Explains why the first SKU of `path` is not on sale, and how to change that: it or a sale above it is closed, halted, or outside its
/// opening hours.
fn cause(path: &[SkuInfo], state: SaleState) -> Option<String> {
    if let Some(halt) = path.first()?.halt.as_ref().filter(|halt| halt.kind == HaltKind::CalledOff) {
        return Some(format!("the sale {} is called off", halt.sku));
    }
    let (sku, what, flag) = match (state, path.iter().find(|sku| sku.stopped)) {
        (_, Some(sale)) => {
            return Some(format!("the sale {} is {}. To sell now: holdfast sku open {}", sale.sku, stop_of(sale), word(&sale.sku)));
        }
        (SaleState::NotOpen, _) => {
            let sku = path.iter().max_by_key(|sku| sku.opens_at)?;
            (sku, format!("opens at {}", sku.opens_at?), "--opens-at")
        }
        _ => {
            let sku = path.iter().filter(|sku| sku.closes_at.is_some()).min_by_key(|sku| sku.closes_at)?;
            (sku, format!("ended at {}", sku.closes_at?), "--closes-at")
        }
    };
    let whose = if sku.sku == path.first()?.sku { "its sale".to_owned() } else { format!("the sale {}", sku.sku) };
    Some(format!("{whose} {what}. To sell now: holdfast sku set {} {flag} none", word(&sku.sku)))
}

fn stop_of(sku: &SkuInfo) -> String {
    sku.halt.as_ref().filter(|halt| halt.sku == sku.sku).map_or_else(|| "closed".to_owned(), |halt| halt.kind.to_string())
}

#[cfg(test)]
mod tests {
    use holdfast_client::api::Time;

    use super::*;

    #[test]
    fn the_way_out_names_the_sku_on_the_path_that_decides() {
        let text = r#"{"sku":"adult","stock":8,"available":8,"held":0,"confirmed":0,"mode":"pooled","state":"open","hold_ttl_ms":0,
                       "late_confirm":"refuse","version":1,"index":1}"#;
        let mut path: [SkuInfo; 2] = [text.to_owned(), text.replace("adult", "tour")].map(|text| serde_json::from_str(&text).unwrap());
        (path[0].opens_at, path[0].closes_at, path[1].opens_at) = (Some(Time(1)), Some(Time(9)), Some(Time(2)));
        assert!(cause(&path, SaleState::NotOpen).unwrap().ends_with("holdfast sku set tour --opens-at none"));
        assert!(cause(&path, SaleState::Closed).unwrap().starts_with("its sale ended at"));
        path[1].stopped = true;
        assert!(cause(&path, SaleState::Closed).unwrap().ends_with("holdfast sku open tour"));
    }
}
