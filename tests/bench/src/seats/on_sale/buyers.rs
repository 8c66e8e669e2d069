//! Made-up buyers, the same in every run, and their joins.

use std::cell::RefCell;
use std::net::SocketAddr;
use std::ops::Range;

use anyhow::{Result, ensure};
use holdfast_client::api::{LinePlace, NewPlace, paths};
use holdfast_harness::http::Call;
use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};
use serde_json::json;

use super::Scale;
use super::venue::{FAN_LEVELS, FAN_LIMIT, KINDS, LEVELS, SALE, goods_name, level_name};
use crate::crowd;

/// The sizes of parties, each as often as it is listed.
const PARTIES: [u32; 8] = [1, 1, 2, 2, 2, 3, FAN_LIMIT, FAN_LIMIT];

/// What one buyer wants and does.
pub(super) struct Wish {
    pub(super) size: u32,
    /// The first of the two price levels that she would take. Without one, she waits for the best that is left.
    level: Option<u32>,
    /// The kind that she gives one of her tickets at her turn.
    pub(super) other_kind: Option<&'static str>,
    /// Whether she lets her offer expire, unless it is one of the presale.
    pub(super) walks_away: bool,
    stays: bool,
}

/// A place, as the response to its join showed it.
pub(super) struct Entrant {
    ticket: u32,
    pub(super) buyer: u32,
    pub(super) stays: bool,
}

/// By the number of the buyer.
pub(super) fn wishes(scale: Scale) -> Vec<Wish> {
    let mut random = SmallRng::seed_from_u64(1);
    let wish = |buyer: u32| {
        let levels = if scale.fans().contains(&buyer) { FAN_LEVELS } else { LEVELS };
        Wish {
            size: PARTIES[random.random_range(0..PARTIES.len())],
            level: random.random_ratio(1, 2).then(|| random.random_range(0..levels - 1)),
            other_kind: random.random_ratio(1, 4).then(|| KINDS[random.random_range(1..KINDS.len())]),
            walks_away: random.random_ratio(1, 3),
            stays: random.random_ratio(1, 5),
        }
    };
    (0..scale.public().end).map(wish).collect()
}

impl Wish {
    /// The levels that she would take in a line that sells so many, best first.
    pub(super) fn levels(&self, sold: u32) -> Range<u32> {
        self.level.map_or(0..sold, |level| level..level + 2)
    }

    /// Names goods, an inner sale or the whole sale, so that each form of a choice occurs.
    fn choices(&self) -> Vec<String> {
        self.level.map_or_else(|| vec![SALE.to_owned()], |level| vec![goods_name(level, KINDS[0]), level_name(level + 1)])
    }
}

/// Lets these buyers join a line, and returns their places by ticket. A fan who has won may be over her limit in the public sale.
pub(super) async fn join(nodes: &[SocketAddr], wishes: &[Wish], presale: Option<&str>, buyers: Range<u32>) -> Result<Vec<Entrant>> {
    let (path, entrants) = (paths::fill(paths::LINE, SALE), RefCell::new(Vec::new()));
    crowd::each(nodes, buyers, async |caller, buyer| {
        let (wish, mut join) = (&wishes[buyer as usize], NewPlace::new(format!("buyer-{buyer}")));
        (join.quantity, join.choices) = (wish.size, wish.choices());
        (join.presale, join.stay) = (presale.map(str::to_owned), wish.stays && presale.is_none());
        let answer = caller.ask(&Call::post(&path, &json!(join))).await?;
        if answer.status / 100 == 2 {
            let shown: LinePlace = serde_json::from_slice(&answer.body)?;
            ensure!(shown.presale == join.presale && (shown.stays || !join.stay), "{join:?} got {shown:?}");
            entrants.borrow_mut().push(Entrant { ticket: shown.place.ticket, buyer, stays: shown.stays });
        } else {
            ensure!(presale.is_none() && answer.problem().as_deref() == Some("buyer-limit"), "{join:?} got {answer:?}");
        }
        Ok(())
    })
    .await?;
    let mut entrants = entrants.into_inner();
    entrants.sort_unstable_by_key(|entrant| entrant.ticket);
    ensure!((0..).zip(&entrants).all(|(ticket, entrant)| entrant.ticket == ticket), "the buyers did not get one ticket each");
    Ok(entrants)
}
