//! The theatre's next play, which has all phases of an on-sale: a presale with a queue, a public sale with another, and a waiting list.

use std::time::Duration;

use holdfast_api::paths;
use holdfast_client::LineName;
use holdfast_client::api::NewPlace;
use holdfast_node_cli::failure::Failure;

use super::festival::after;
use super::sales::Sales;
use super::theatre;
use crate::limits::{DEMO_FANS, DEMO_PRESALE_LASTS};

const SALE: &str = "premiere";
const PRESALE: &str = "fans";

/// Does nothing if an earlier start has created the sale.
pub(super) async fn announce(sales: &Sales) -> Result<(), Failure> {
    let run = async |words: String| sales.run(&words, &[], "").await;
    let create = format!("sale create {SALE} --per-buyer-limit 4 --opens-at {} --title", after(DEMO_PRESALE_LASTS));
    if !sales.run(&create, &["A Winter Lantern, premiere"], "").await? {
        return Ok(());
    }
    sales.run(&format!("plan import - --sale {SALE} --focus 0,0 --apply"), &[], &theatre::plan()).await?;
    let goods = format!("{SALE}-Premium {SALE}-Front");
    run(format!("presale set {SALE} {PRESALE} --any-name --opens-at {} --goods {goods}", after(Duration::ZERO))).await?;
    run(format!("line set {SALE} --presale {PRESALE} --max-quantity 4 --per-second 1 --offer-ttl-ms 20s")).await?;
    let joins_at = after(DEMO_PRESALE_LASTS.saturating_sub(Duration::from_hours(1)));
    run(format!("line set {SALE} --max-quantity 4 --joins-at {joins_at} --waiting-list")).await.map(drop)
}

/// Fills the presale's queue, so that a visitor has somebody ahead. Returns the address of its page.
pub(super) async fn gather_fans(sales: &Sales) -> Result<String, Failure> {
    let board = sales.holdfast.lines().board(LineName::new(SALE, Some(PRESALE))).await?.board;
    // They never pay, so their seats come back.
    for number in 0..DEMO_FANS.saturating_sub(board.waiting) {
        let mut place = NewPlace::new(format!("fan-{}", board.joined + number));
        (place.quantity, place.choices, place.presale) = (2, vec![SALE.to_owned()], Some(PRESALE.to_owned()));
        sales.holdfast.lines().join(SALE, &place).await?;
    }
    Ok(format!("{}?presale={PRESALE}", paths::fill(paths::SHOP, SALE)))
}
