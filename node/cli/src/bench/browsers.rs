//! `holdfast bench opening` and `holdfast bench visits`: their options, and their output.

use std::time::Duration;

use clap::{Args, ValueEnum};
use holdfast_client::bench::browsers::{Goods, Opening, Plan, Scene, Visits};
use holdfast_client::bench::limits::{LOADED_PAGES_PER_SECOND, MAX_BROWSERS, OPENING_PAGES, VISITING_BUYERS};
use holdfast_client::bench::report::Rehearsal;

use super::Common;
use super::numbers::{rate, rates, seconds, within};
use super::purchase::SHOP_KEY_VARIABLE;
use crate::endpoints::{addresses, credential_in};
use crate::failure::Failure;
use crate::list::{self, List};
use crate::output;
use crate::values::read_millis;

#[derive(Debug, Args)]
pub(super) struct OpeningArgs {
    /// Pages that wait for the opening. Each needs an open file.
    #[arg(long, default_value_t = OPENING_PAGES, value_parser = |text: &str| within(text, MAX_BROWSERS))]
    pages: usize,
    /// Pages that load in a second.
    #[arg(long, value_name = "RATE", default_value_t = LOADED_PAGES_PER_SECOND, value_parser = rate)]
    load_rate: f64,
    /// The pages press the button within this time. In milliseconds, or a time such as 3s.
    #[arg(long, value_name = "MS", default_value = "1s", value_parser = read_millis)]
    within_ms: u64,
    #[command(flatten)]
    pub(super) browsers: BrowserArgs,
}

#[derive(Debug, Args)]
pub(super) struct VisitsArgs {
    /// The capacity, in visits per second. Default: measured first, with --buyers.
    #[arg(long, value_name = "RATE", value_parser = rate)]
    capacity: Option<f64>,
    /// The rate of each crowd, in percent of the capacity.
    #[arg(long, value_name = "PERCENT", default_value = "50,100,200,500", value_parser = rates)]
    at: Vec<List<u32>>,
    /// Browsers at a time that measure the capacity.
    #[arg(long, default_value_t = VISITING_BUYERS, value_parser = |text: &str| within(text, MAX_BROWSERS))]
    buyers: usize,
    #[command(flatten)]
    pub(super) browsers: BrowserArgs,
}

#[derive(Debug, Args)]
pub(super) struct BrowserArgs {
    /// Your front, which serves the shop page and /v1/, such as `https://shop.example`. Default: the browsers call --api.
    #[arg(long, value_name = "URL", value_parser = addresses)]
    front: Vec<List<String>>,
    /// What the button asks for.
    #[arg(long, value_enum, default_value_t = Button::Unit)]
    button: Button,
    /// Units on sale for each crowd. Default: enough for everybody, or 20000 seats.
    #[arg(long, value_name = "UNITS")]
    stock: Option<u64>,
    /// A buyer gives up after this many seconds, or a time such as 2m.
    #[arg(long, value_name = "SECONDS", default_value_t = 30, value_parser = seconds)]
    patience: u64,
    #[command(flatten)]
    pub(super) common: Common,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Button {
    /// A hold of one unit.
    Unit,
    /// A hold of the best free seat.
    Seat,
    /// A place in a waiting line.
    Join,
}

impl OpeningArgs {
    pub(super) fn plan(&self) -> Result<Plan, Failure> {
        let mut opening = Opening::default();
        opening.pages = self.pages;
        opening.loads_per_second = self.load_rate;
        opening.within = Duration::from_millis(self.within_ms);
        self.browsers.plan(Scene::Opening(opening))
    }
}

impl VisitsArgs {
    pub(super) fn plan(&self) -> Result<Plan, Failure> {
        let mut visits = Visits::default();
        visits.capacity = self.capacity;
        visits.buyers = self.buyers;
        visits.percents = list::all(&self.at);
        self.browsers.plan(Scene::Visits(visits))
    }
}

impl BrowserArgs {
    fn plan(&self, scene: Scene) -> Result<Plan, Failure> {
        if self.common.report.is_some() {
            return Err(Failure::Usage("a run with browsers has no HTML report: use --json".to_owned()));
        }
        let mut plan = Plan::new(scene);
        plan.front = list::all(&self.front);
        plan.goods = match self.button {
            Button::Unit => Goods::Units,
            Button::Seat => Goods::Seats,
            Button::Join => Goods::Line,
        };
        plan.stock = self.stock;
        plan.patience = Duration::from_secs(self.patience);
        plan.key = credential_in(SHOP_KEY_VARIABLE);
        Ok(plan)
    }
}

/// Prints the figures. Fails if the cluster violated a guarantee.
pub(super) fn report(rehearsal: &Rehearsal, json: bool) -> Result<(), Failure> {
    if json {
        output::json(rehearsal)?;
    } else {
        rehearsal.tables().iter().try_for_each(output::figures)?;
        let stopped = rehearsal.interrupted.then_some("the run was stopped early");
        rehearsal.notes.iter().map(String::as_str).chain(stopped).try_for_each(|note| output::line(&format!("note: {note}")))?;
    }
    rehearsal.violations.first().map_or(Ok(()), |found| Err(Failure::Unsound(found.clone())))
}
