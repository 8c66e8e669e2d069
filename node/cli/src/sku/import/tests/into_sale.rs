//! Tests that `sku import --sale` reports, before it changes anything, which SKUs will not end up in the sale.

use holdfast_api::SkuInfo;
use holdfast_api::limits::MAX_SALE_SKUS;

use super::super::into_sale::Target;
use super::*;

/// Builds a SKU. `more` has further JSON fields, each preceded by a comma.
fn sku(name: &str, more: &str) -> SkuInfo {
    let rest =
        r#""stock":8,"available":8,"held":0,"confirmed":0,"mode":"pooled","state":"not_open","hold_ttl_ms":0,"late_confirm":"refuse""#;
    serde_json::from_str(&format!(r#"{{"sku":"{name}",{rest},"version":1,"index":1{more}}}"#)).unwrap()
}

fn existing() -> Vec<SkuInfo> {
    let (tour, floor) = (sku("tour", r#","kind":"sale""#), sku("floor", r#","kind":"sale","sale":"tour""#));
    vec![tour, floor, sku("adult", r#","sale":"floor","unlimited":true"#), sku("mug", "")]
}

fn planned(rows: &str) -> super::super::plan::ImportPlan {
    let mut plan = sheet::read(format!("sku,stock\n{rows}").as_bytes(), &Hints::default()).unwrap();
    plan.compare(&existing(), false, false);
    plan
}

#[test]
fn the_preview_marks_skus_outside_the_sale_and_rows_that_name_a_sale() {
    let (existing, mut plan) = (existing(), planned("child,1\nadult,5\nmug,8\nfloor,3"));
    let target = Target::find("tour", &existing).unwrap();
    target.note(&mut plan);
    let notes: Vec<_> = plan.entries.iter().map(|entry| entry.note.as_str()).collect();
    assert_eq!(notes[..3], ["", "no limit in the cluster: --update sets 5", "not in tour"]);
    assert_eq!(plan.entries[3].action, Action::Wrong);
    let remarks = target.remarks(&plan);
    assert!(remarks[0].ends_with("has not opened yet.") && remarks[1].contains("1 existing SKU"), "{remarks:?}");
    assert!(Target::find("mug", &existing).is_err() && Target::find("gig", &existing).is_err());
}

#[test]
fn the_room_is_that_of_the_top_sale() {
    let existing = existing();
    let fault = |rows: usize| {
        let rows: Vec<_> = (0..rows).map(|row| format!("size-{row},1")).collect();
        Target::find("floor", &existing).unwrap().fault(&planned(&rows.join("\n")))
    };
    assert_eq!(fault(MAX_SALE_SKUS - 2), None);
    assert!(fault(MAX_SALE_SKUS - 1).unwrap().contains("the sale tour has room for 254"));
}
