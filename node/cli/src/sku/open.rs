//! The calls of `holdfast sku open`, and why a SKU may still not be on sale afterwards.

use holdfast_client::api::{Halt, HaltKind, OpenSku, ProblemType, SaleState, SkuInfo};
use holdfast_client::{Client, ClientError, Holdfast};

use crate::output::{self, word};

/// Opens a SKU.
pub(super) async fn open(client: &Client, name: &str, asked: OpenSku) -> Result<SkuInfo, ClientError> {
    let holdfast = Holdfast::from(client.clone());
    match holdfast.skus().open_with(name, asked).await {
        // A node of 0.8.0 does not know the field. There a plain opening ends a call-off, once a later close has ended.
        Err(ClientError::Refused(problem)) if asked.end_call_off && problem.kind() == Some(ProblemType::Malformed) => {
            let sku = client.resume_sku(name).await?;
            let is_called_off = own_halt(&sku).is_some_and(|halt| halt.kind == HaltKind::CalledOff);
            if is_called_off { holdfast.skus().open_with(name, OpenSku::default()).await } else { Ok(sku) }
        }
        opened => opened,
    }
}

/// The command that ends the next stop of a SKU that is itself closed, paused or called off.
pub(super) fn way(sku: &SkuInfo) -> String {
    match own_halt(sku) {
        Some(halt) if halt.kind == HaltKind::CalledOff => format!("holdfast sku open {} --end-call-off", word(&sku.sku)),
        Some(halt) if !halt.stays_closed => format!("holdfast sku resume {}", word(&sku.sku)),
        _ => format!("holdfast sku open {}", word(&sku.sku)),
    }
}

/// Warns if a SKU that was just opened is not on sale.
pub(super) async fn warn(client: &Client, sku: SkuInfo) {
    if sku.state != SaleState::Open {
        output::warning(&format!("warning: {}", why_shut(client, sku).await));
    }
}

/// Says that a SKU is not on sale, why, and how to change that.
pub(super) async fn why_shut(client: &Client, sku: SkuInfo) -> String {
    let (name, state) = (sku.sku.clone(), sku.state);
    let path = super::path(client, sku).await.unwrap_or_default();
    let cause = cause(&path, state).unwrap_or_else(|| format!("a sale above it is {state}"));
    format!("{name} is not on sale, because {cause}")
}

/// Explains why the first SKU of `path` is not on sale, and how to change that: it or a sale above it is closed, halted, or outside its
/// opening hours.
fn cause(path: &[SkuInfo], state: SaleState) -> Option<String> {
    if let Some(halt) = path.first()?.halt.as_ref().filter(|halt| halt.kind == HaltKind::CalledOff) {
        return Some(format!("the sale {} is called off. To end that: holdfast sku open {} --end-call-off", halt.sku, word(&halt.sku)));
    }
    let (sku, what, flag) = match (state, path.iter().find(|sku| sku.stopped)) {
        (_, Some(sale)) => {
            return Some(format!("the sale {} is {}. To sell now: {}", sale.sku, stop_of(sale), way(sale)));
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
    own_halt(sku).map_or_else(|| "closed".to_owned(), |halt| halt.kind.to_string())
}

/// The pause or call-off of the SKU itself, and not that of a sale above it.
pub(super) fn own_halt(sku: &SkuInfo) -> Option<&Halt> {
    sku.halt.as_ref().filter(|halt| halt.sku == sku.sku)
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
        for (kind, way) in [(HaltKind::Paused, "sku resume tour"), (HaltKind::CalledOff, "sku open tour --end-call-off")] {
            let halt = Some(Halt::new(kind, "tour".into(), Time(1), 1));
            (path[0].halt, path[1].halt) = (halt.clone(), halt);
            assert!(cause(&path, SaleState::Closed).unwrap().ends_with(way));
        }
    }
}
