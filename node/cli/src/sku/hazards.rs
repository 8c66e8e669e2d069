//! Warns if a sale can sell a physical seat twice, or sell tickets without a seat.
//!
//! Each SKU with a plan has its own seat map. Equal seat names in two maps may be a mistake, or the same hall on two dates, so these are
//! only warnings. The console has them too, in `seats/hazards.js`.

use std::collections::{BTreeMap, HashMap};

use holdfast_client::Client;
use holdfast_client::api::limits::{MAX_PATH, MAX_STOCK};
use holdfast_client::api::{Consistency, MapQuery, SkuInfo, SkuKind};

use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::limits::WARNED_SKUS;
use crate::output::{self, counted, word};
use crate::sku;

/// The input of the checks for seats sold twice and tickets without a seat: a top sale, all SKUs under it, and which SKUs the current
/// command changes or creates.
pub(crate) struct Survey {
    /// All SKUs of the sale, starting with the top sale itself.
    skus: Vec<SkuInfo>,
    /// The names of the SKUs that the command has changed. Only warnings that concern them are reported.
    changed: Vec<String>,
    /// SKUs that are about to be created, with the names of their seats.
    pub(crate) planned: Vec<(String, Vec<String>)>,
    /// The sale in which the `planned` SKUs will be created.
    pub(crate) planned_in: Option<String>,
}

/// Whether the SKU has neither seats nor a real stock limit. A huge stock counts as no limit: "unlimited" is stored as `MAX_STOCK`, which
/// an adjustment can lower slightly.
pub(crate) fn is_limitless(sku: &SkuInfo) -> bool {
    sku.seating.is_none() && (sku.unlimited || sku.stock > MAX_STOCK / 2)
}

/// Advice for the user on how to add seats to a sale whose categories are SKUs.
pub(crate) fn way_to_add_seats(sale: &str) -> String {
    let import = format!("holdfast plan import FILE --sale {} --apply", word(sale));
    format!(
        "A plan never grows. To add seats, write only the new ones into a sheet, with a new name in its column category, and run `{import}`"
    )
}

/// Prints warnings about the `changed` SKUs of one sale. Returns no error, because the command has already made its change.
pub(crate) async fn warn(endpoints: &Endpoints, changed: &[SkuInfo]) {
    let mut warnings = Vec::new();
    for sku in changed.iter().filter(|sku| is_limitless(sku) && !sku.unlimited && sku.stock < MAX_STOCK) {
        warnings.push(format!("{} has {} units, which is as good as no limit. {}.", sku.sku, sku.stock, way_to_limit(sku)));
    }
    let matters = |sku: &&SkuInfo| sku.sale.is_some() && (sku.seating.is_some() || is_limitless(sku));
    if let Some(sku) = changed.iter().find(matters) {
        let found = async {
            let client = endpoints.admin_client()?;
            Survey::read(&client, sku, changed).await?.warnings(&client).await
        };
        warnings
            .extend(found.await.unwrap_or_else(|failure| vec![format!("the seats of the sale were not checked: {}", failure.detail())]));
    }
    for warning in warnings {
        output::warning(&format!("warning: {warning}"));
    }
}

fn way_to_limit(sku: &SkuInfo) -> String {
    format!("Give it a stock with `holdfast sku set {} --stock UNITS`", word(&sku.sku))
}

impl Survey {
    /// Reads the top sale that contains the SKU `member`, and all SKUs under that sale.
    pub(crate) async fn read(client: &Client, member: &SkuInfo, changed: &[SkuInfo]) -> Result<Self, Failure> {
        let top = sku::path(client, member.clone()).await?.pop().unwrap_or_else(|| member.clone());
        let mut under = super::under(client, &top.sku).await?;
        // The list in `under` may be stale, so replace its entries with the `changed` SKUs. Put those last, so that the warning about a
        // duplicate seat blames them.
        for sku in changed.iter().filter(|sku| sku.sku != top.sku) {
            under.retain(|listed| listed.sku != sku.sku);
            under.push(sku.clone());
        }
        under.insert(0, top);
        Ok(Self { skus: under, changed: changed.iter().map(|sku| sku.sku.clone()).collect(), planned: Vec::new(), planned_in: None })
    }

    pub(crate) async fn warnings(&self, client: &Client) -> Result<Vec<String>, Failure> {
        let changes_seats = !self.planned.is_empty() || self.seated().any(|sku| self.changed.contains(&sku.sku));
        let mut warnings = Vec::new();
        if changes_seats {
            warnings.extend(self.repeated_seats(client).await?);
            warnings.extend(self.retired_seats(client).await?);
        }
        if changes_seats || self.seated().next().is_some() {
            let concerns = |sku: &SkuInfo| changes_seats || self.path(sku).any(|sku| self.changed.contains(&sku.sku));
            warnings.extend(self.skus.iter().filter(|sku| self.lacks_chairs(sku) && concerns(sku)).take(WARNED_SKUS).map(|sku| {
                let risk = format!("{} has no seats and no stock, so it sells tickets beyond the seats of {}", sku.sku, self.skus[0].sku);
                let shared =
                    "To sell the same seats at several prices, give their plan to a sale before selling: `holdfast sale create --plan`";
                format!("{risk}. {}. {shared}.", way_to_limit(sku))
            }));
        }
        Ok(warnings)
    }

    fn seated(&self) -> impl Iterator<Item = &SkuInfo> {
        self.skus.iter().filter(|sku| sku.seating.is_some())
    }

    fn path<'a>(&'a self, sku: &'a SkuInfo) -> impl Iterator<Item = &'a SkuInfo> {
        std::iter::successors(Some(sku), |sku| self.skus.iter().find(|sale| Some(&sale.sku) == sku.sale.as_ref())).take(MAX_PATH)
    }

    /// Whether `goods` would sell tickets that have neither a seat nor standing room. Standing room is a limited stock of the goods, or of
    /// a sale above them. The capacity of the top sale, or of a sale that also contains seated SKUs, does not count as standing room.
    fn lacks_chairs(&self, goods: &SkuInfo) -> bool {
        let is_shared = |sale: &SkuInfo| {
            sale.sale.is_none() || self.seated().map(|sku| &sku.sale).chain([&self.planned_in]).flatten().any(|name| *name == sale.sku)
        };
        goods.kind == SkuKind::Goods && self.path(goods).all(|sku| is_limitless(sku) || (sku.seating.is_none() && is_shared(sku)))
    }

    /// Warns of seats that two SKUs sell. Blocked seats are ignored, because blocking is how a seat is moved out of a category.
    async fn repeated_seats(&self, client: &Client) -> Result<Option<String>, Failure> {
        if self.seated().count() + self.planned.len() < 2 {
            return Ok(None);
        }
        let (mut plans, mut sellers) = (BTreeMap::new(), Sellers::default());
        let mut query = MapQuery::default();
        (query.blocked, query.consistency) = (true, Consistency::Linearizable);
        for (sku, seating) in self.skus.iter().filter_map(|sku| Some((sku, sku.seating.as_ref()?))) {
            if !plans.contains_key(&seating.plan) {
                plans.insert(&seating.plan, client.plan(&seating.plan).await?);
            }
            let blocked = if seating.blocked > 0 { client.seat_map(&sku.sku, &query).await?.blocked } else { None };
            let seats = plans[&seating.plan].seat_names().enumerate();
            let on_sale = seats.filter(|(number, _)| blocked.as_ref().is_none_or(|bits| !bits.contains(*number))).map(|(_, name)| name);
            sellers.add(&sku.sku, on_sale, self.changed.contains(&sku.sku));
        }
        for (sku, seats) in &self.planned {
            sellers.add(sku, seats.iter().cloned(), true);
        }
        let Some((last, _)) = sellers.repeats.last() else { return Ok(None) };
        let found: Vec<&str> = sellers.repeats.iter().rev().take(WARNED_SKUS).map(|(_, sentence)| sentence.as_str()).collect();
        let sale =
            self.skus.iter().find(|sku| sku.sku == *last).map_or(&self.planned_in, |sku| &sku.sale).as_ref().unwrap_or(&self.skus[0].sku);
        Ok(Some(format!(
            "{}. Unless they are for other dates, halls or trains, a chair can be sold twice. Block these seats with `holdfast sku block`, or \
             run `holdfast sku remove {}`. {}.",
            found.join("; "),
            word(last),
            way_to_add_seats(sale)
        )))
    }

    /// Warns if a retired SKU of the sale has sold units. Those tickets are still valid, but the SKU's seat map is gone, so there is no way
    /// to check here whether another SKU sells the same seats again.
    async fn retired_seats(&self, client: &Client) -> Result<Option<String>, Failure> {
        let top = &self.skus[0];
        let listed: u64 = self.skus.iter().filter(|sku| sku.kind == SkuKind::Goods).map(|sku| sku.confirmed).sum();
        let all = if listed < top.confirmed { client.audit_info(&top.sku).await?.skus } else { Vec::new() };
        Ok(all.iter().rev().find(|sku| sku.retired && sku.confirmed > 0).map(|sku| {
            format!(
                "the retired {} has sold {}. If these are seats of the same date, keep the sale closed until you have blocked them in the \
                 SKU that has them now: `holdfast order export --sale {} --status confirmed` lists them.",
                sku.sku,
                counted(sku.confirmed, "unit"),
                word(&top.sku)
            )
        }))
    }
}

/// Finds the seats that several SKUs sell.
#[derive(Default)]
struct Sellers<'a> {
    /// For each seat name, the first SKU that was found to sell the seat.
    first: HashMap<String, &'a str>,
    /// The SKUs that sell a seat which an earlier SKU sells too, each with the text of its warning.
    repeats: Vec<(&'a str, String)>,
}

impl<'a> Sellers<'a> {
    fn add(&mut self, sku: &'a str, seats: impl Iterator<Item = String>, is_reported: bool) {
        let (mut example, mut count) = (None, 0);
        for seat in seats {
            if let Some(other) = self.first.get(&seat) {
                example.get_or_insert_with(|| format!("{seat} of {other}"));
                count += 1;
            } else {
                self.first.insert(seat, sku);
            }
        }
        if let Some(example) = example.filter(|_| is_reported) {
            self.repeats.push((sku, format!("{sku} repeats {} of its sale, such as {example}", counted(count, "seat"))));
        }
    }
}
