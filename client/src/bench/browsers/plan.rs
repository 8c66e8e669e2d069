//! What a rehearsal with browsers does.

use std::time::Duration;

use holdfast_api::Credential;
use holdfast_api::limits::{MAX_PLAN_SEATS, MAX_STOCK};

use crate::ClientError;
use crate::bench::Settings;
use crate::bench::limits::{
    BUYER_PATIENCE, LOADED_PAGES_PER_SECOND, MAX_BROWSERS, MAX_OFFERED, MAX_SECONDS, OPENING_PAGES, VISITING_BUYERS,
};

/// The browsers of a run, and what they buy.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Plan {
    /// When the browsers come.
    pub scene: Scene,
    /// The URLs that serve the shop page, such as `https://shop.example`. Browsers are spread over them. Empty means the api listeners.
    pub front: Vec<String>,
    /// What each browser asks for.
    pub goods: Goods,
    /// Units on sale for each crowd. `None` means enough for everybody, or 20,000 seats.
    pub stock: Option<u64>,
    /// A buyer gives up this long after she wanted to press the button.
    pub patience: Duration,
    /// The shop's API key, which signs the buyers' tokens and confirms. With `None` the browsers send no token, which needs mode `open`.
    pub key: Option<Credential>,
}

/// When browsers come.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum Scene {
    /// Pages load, wait for [`Settings::measured`], and all press the button.
    Opening(Opening),
    /// New browsers keep arriving. Each loads the page, presses the button and leaves.
    Visits(Visits),
}

/// The size of an opening.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Opening {
    /// Pages that wait for it.
    pub pages: usize,
    /// How many of them load in a second.
    pub loads_per_second: f64,
    /// They press the button evenly within this time.
    pub within: Duration,
}

/// The rates of visits.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Visits {
    /// The capacity in visits a second. With `None` it is measured first.
    pub capacity: Option<f64>,
    /// The browsers at a time with which the capacity is measured.
    pub buyers: usize,
    /// The rate of each crowd, in percent of the capacity.
    pub percents: Vec<u32>,
}

/// What the button asks for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Goods {
    /// A hold of one unit.
    Units,
    /// A hold of the best free seat. The page also loads its script for seats, the plan and the map.
    Seats,
    /// A place in a waiting line that does not move yet.
    Line,
}

impl Default for Opening {
    fn default() -> Self {
        Self { pages: OPENING_PAGES, loads_per_second: LOADED_PAGES_PER_SECOND, within: Duration::from_secs(1) }
    }
}

impl Opening {
    /// The time in which all pages begin to load.
    pub(super) fn loading(&self) -> Duration {
        Duration::from_secs_f64(self.pages as f64 / self.loads_per_second)
    }
}

impl Default for Visits {
    fn default() -> Self {
        Self { capacity: None, buyers: VISITING_BUYERS, percents: vec![50, 100, 200, 500] }
    }
}

impl Plan {
    /// Browsers that buy plain units at the api listeners, without tokens.
    pub fn new(scene: Scene) -> Self {
        Self { scene, front: Vec::new(), goods: Goods::Units, stock: None, patience: BUYER_PATIENCE, key: None }
    }

    pub(super) fn check(&self, settings: &Settings) -> Result<(), ClientError> {
        let longest = Duration::from_secs(MAX_SECONDS);
        let most_units = if self.goods == Goods::Seats { MAX_PLAN_SEATS as u64 } else { MAX_STOCK };
        let browsers = match &self.scene {
            Scene::Opening(opening) => opening.pages,
            Scene::Visits(visits) => visits.buyers,
        };
        let detail = match &self.scene {
            _ if settings.check => "the calls of browsers cannot be recorded for a check".to_owned(),
            _ if settings.hold_ttl_ms == Some(0) => "browsers place holds, so the hold time must not be 0".to_owned(),
            _ if !(1..=MAX_BROWSERS).contains(&browsers) => format!("use 1 to {MAX_BROWSERS} browsers"),
            _ if self.stock.is_some_and(|stock| !(1..=most_units).contains(&stock)) => format!("use a stock of 1 to {most_units}"),
            _ if self.patience.is_zero() || self.patience.max(settings.measured) > longest => {
                format!("the patience must be above 0, and neither it nor a measurement may exceed {MAX_SECONDS} s")
            }
            Scene::Opening(opening) if !(0.0..=longest.as_secs_f64()).contains(&(opening.pages as f64 / opening.loads_per_second)) => {
                format!("the pages must load within {MAX_SECONDS} s")
            }
            Scene::Opening(opening) if opening.within > longest => format!("the pages must press the button within {MAX_SECONDS} s"),
            Scene::Visits(visits) if visits.capacity.is_some_and(|capacity| !(0.0..=MAX_OFFERED).contains(&capacity)) => {
                format!("the capacity must be from 0 to {MAX_OFFERED}")
            }
            _ => return Ok(()),
        };
        Err(ClientError::Usage { detail })
    }
}
