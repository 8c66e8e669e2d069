//! Simulates an import against the cluster's stock and seats, to find orders that would be refused before anything changes.

use std::collections::{BTreeMap, HashMap};

use clap::ValueEnum;
use holdfast_api::limits::MAX_PARTY_SEATS;
use holdfast_api::{Consistency, Halt, HaltKind, LineInfo, MapQuery, SaleState, Seating, SkuInfo, SkuKind};
use holdfast_client::{Client, ClientError};
use serde::Serialize;

use super::choices::Scope;
use crate::output::word;
use crate::sheet::cells::shown;

/// Whether the cluster's stock includes the units of the imported orders.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum Stock {
    /// The stock still includes the units of the file's orders.
    Total,
    /// The stock is what was left after the file's orders were sold.
    Left,
}

pub(super) struct Ledger {
    stock: Stock,
    skus: HashMap<String, SkuInfo>,
    changes: BTreeMap<String, Change>,
    /// The seat maps, by the name of the SKU that has the seating plan.
    maps: HashMap<String, Map>,
}

/// How an import changes a SKU. For a train or an unlimited SKU, only `units` is set.
#[derive(Debug, Serialize)]
pub(super) struct Balance {
    pub(super) sku: String,
    pub(super) units: i64,
    /// The stock before and after the import.
    pub(super) stock: Option<[u64; 2]>,
    pub(super) available: Option<[u64; 2]>,
}

#[derive(Clone, Copy, Default)]
struct Change {
    taken: i64,
    added: i64,
}

struct Map {
    numbers: HashMap<String, usize>,
    first_name: String,
    /// For each seat, a bit for each leg on which it is held or sold. A hall has one leg.
    busy: Vec<u64>,
    is_blocked: Vec<bool>,
}

/// A seat that an order takes: the name of the SKU with the seating plan, the seat's number, and a bit for each leg of the journey.
type Claim = (String, usize, u64);

impl Ledger {
    pub(super) fn new(skus: Vec<SkuInfo>, stock: Stock) -> Self {
        let skus = skus.into_iter().map(|sku| (sku.sku.clone(), sku)).collect();
        Self { stock, skus, changes: BTreeMap::new(), maps: HashMap::new() }
    }

    /// Reads the maps of seats that these lines need.
    pub(super) async fn prepare(&mut self, client: &Client, lines: &[LineInfo]) -> Result<(), ClientError> {
        for line in lines {
            if let Some(seating) = self.seating(&line.sku).filter(|seating| !self.maps.contains_key(&seating.sku)) {
                let (sku, map) = (seating.sku.clone(), Map::read(client, seating).await?);
                self.maps.insert(sku, map);
            }
        }
        Ok(())
    }

    /// Simulates one order, or says why the cluster would refuse it. `old` are the lines of the order that it replaces.
    pub(super) fn take(&mut self, lines: &[LineInfo], old: Option<&[LineInfo]>) -> Result<(), String> {
        let (mut changes, mut claims, mut freed) = (BTreeMap::<String, Change>::new(), Vec::new(), Vec::new());
        for line in old.unwrap_or_default() {
            self.path(&line.sku).for_each(|sku| changes.entry(sku.sku.clone()).or_default().taken -= i64::from(line.quantity));
            freed.extend(self.claims(line).unwrap_or_default());
        }
        for line in lines {
            self.check_sku(&line.sku)?;
            let own = self.claims(line)?;
            for (claim, name) in own.iter().zip(&line.seats) {
                self.check_seat(claim, &claims, &freed).map_err(|fault| format!("the seat {} {fault}", shown(name)))?;
                changes.entry(claim.0.clone()).or_default().added += i64::from(self.maps[&claim.0].is_blocked[claim.1]);
                claims.push(claim.clone());
            }
            for sku in self.path(&line.sku) {
                let (change, units) = (changes.entry(sku.sku.clone()).or_default(), i64::from(line.quantity));
                change.taken += units;
                change.added += if self.stock == Stock::Left && old.is_none() && !has_plan(sku) { units } else { 0 };
            }
        }
        changes.iter().try_for_each(|(sku, change)| self.check_units(&self.skus[sku], *change))?;
        self.book(changes, &freed, &claims);
        Ok(())
    }

    /// Returns how the import changes each SKU. After a real import, `after` has the SKUs as read from the cluster again. In a preview it
    /// is `None`, and the new figures come from the simulation.
    pub(super) fn balances(&self, after: Option<&[SkuInfo]>) -> Vec<Balance> {
        let after: HashMap<&String, &SkuInfo> = after.unwrap_or_default().iter().map(|sku| (&sku.sku, sku)).collect();
        let balance = |(name, change): (&String, &Change)| {
            let (sku, after) = (&self.skus[name], after.get(name));
            let is_train = has_plan(sku) && sku.seating.as_ref().is_some_and(|seating| !seating.stops.is_empty());
            let pair = |of: fn(&SkuInfo) -> u64, by: i64| {
                (!sku.unlimited && !is_train).then(|| [of(sku), after.map_or(of(sku).saturating_add_signed(by), |after| of(after))])
            };
            let (stock, available) = (pair(|sku| sku.stock, change.added), pair(free, change.added - change.taken));
            Balance { sku: name.clone(), units: change.taken, stock, available }
        };
        self.changes.iter().map(balance).collect()
    }

    /// Simulates the take-back of an order that returns `lines`, and removes stock.
    pub(super) fn give_back<'a>(&mut self, lines: impl Iterator<Item = &'a LineInfo>, removed: &[LineInfo]) {
        let mut changes = BTreeMap::<String, Change>::new();
        for line in lines {
            self.path(&line.sku).for_each(|sku| changes.entry(sku.sku.clone()).or_default().taken -= i64::from(line.quantity));
        }
        for line in removed.iter().filter(|line| self.skus.contains_key(&line.sku)) {
            changes.entry(line.sku.clone()).or_default().added -= i64::from(line.quantity);
        }
        self.book(changes, &[], &[]);
    }

    /// The top sale of a changed SKU that is open, or may be in a presale. A sale counts only if it gets more free units.
    pub(super) fn changed_on_sale(&self) -> Option<&str> {
        let has_presales = |sku: &SkuInfo| self.path(&sku.sku).any(|sku| !sku.presales.is_empty());
        let sells = |sku: &SkuInfo| sku.state == SaleState::Open || sku.state == SaleState::NotOpen && has_presales(sku);
        let mut changed = self.changes.iter().map(|(name, change)| (&self.skus[name], change.added > change.taken));
        self.top(&changed.find(|(sku, gains)| sells(sku) && (sku.kind != SkuKind::Sale || *gains && !sku.unlimited))?.0.sku)
    }

    /// The SKUs under these sales.
    pub(super) fn scope(&self, sales: &[String]) -> Result<Scope, String> {
        if let Some(unknown) = sales.iter().find(|sale| !self.skus.contains_key(*sale)) {
            return Err(format!("--sale: there is no sale or SKU {}", shown(unknown)));
        }
        let (inside, outside): (Vec<_>, _) =
            self.skus.keys().cloned().partition(|name| self.path(name).any(|sku| sales.contains(&sku.sku)));
        Ok(Scope::new(&inside, outside))
    }

    /// The top sale above a SKU, or the SKU itself. `None` if there is no such SKU.
    pub(super) fn top(&self, name: &str) -> Option<&str> {
        self.path(name).last().map(|sku| sku.sku.as_str())
    }

    /// Names both ends of each journey, as the cluster's orders do.
    pub(super) fn complete_journeys(&self, lines: &mut [LineInfo]) {
        for line in lines {
            let stops = self.seating(&line.sku).map_or(&[][..], |seating| &seating.stops);
            (line.from, line.to) = (line.from.take().or_else(|| stops.first().cloned()), line.to.take().or_else(|| stops.last().cloned()));
        }
    }

    /// A SKU and the sales above it.
    pub(super) fn path(&self, name: &str) -> impl Iterator<Item = &SkuInfo> {
        std::iter::successors(self.skus.get(name), |sku| self.skus.get(sku.sale.as_ref()?))
    }

    /// The seating of the SKU `name`, or of a sale above it. `None` if the SKU is sold without seats.
    pub(super) fn seating(&self, name: &str) -> Option<&Seating> {
        self.path(name).find_map(|sku| sku.seating.as_ref())
    }

    fn check_sku(&self, name: &str) -> Result<(), String> {
        match self.skus.get(name) {
            None => Err(format!("there is no SKU {}: create it first, or see --sale and --sku-column", shown(name))),
            Some(sku) if sku.kind == SkuKind::Sale => Err(format!("{} is a sale: name one of its SKUs", shown(name))),
            Some(_) => self.path(name).find_map(|sku| sku.halt.as_ref()).map_or(Ok(()), |halt| Err(halted(halt))),
        }
    }

    fn claims(&self, line: &LineInfo) -> Result<Vec<Claim>, String> {
        let Some(seating) = self.seating(&line.sku) else {
            let is_plain = line.seats.is_empty() && line.from.is_none() && line.to.is_none();
            return if is_plain { Ok(Vec::new()) } else { Err(format!("{} has no seats or stops", shown(&line.sku))) };
        };
        let (map, legs) = (&self.maps[&seating.sku], legs(line, seating)?);
        if line.seats.is_empty() {
            return Err(format!("{} has seats: name them, like {}, or see --seats-column", shown(&line.sku), shown(&map.first_name)));
        }
        let unknown =
            |seat| format!("{} has no seat {}. Its seats are named like {}", shown(&line.sku), shown(seat), shown(&map.first_name));
        line.seats.iter().map(|seat| Ok((seating.sku.clone(), *map.numbers.get(seat).ok_or_else(|| unknown(seat))?, legs))).collect()
    }

    /// Checks that an order can take a seat. `earlier` has the order's seats that were already checked. `freed` has the seats of the order
    /// that it replaces.
    fn check_seat(&self, (sku, seat, legs): &Claim, earlier: &[Claim], freed: &[Claim]) -> Result<(), String> {
        let (map, party) = (&self.maps[sku], || earlier.iter().filter(|other| other.0 == *sku));
        let own = freed.iter().filter(|own| (&own.0, own.1) == (sku, *seat)).fold(0, |legs, own| legs | own.2);
        let is_train = self.skus[sku].seating.as_ref().is_some_and(|seating| !seating.stops.is_empty());
        let faults = [
            (party().any(|other| other.1 == *seat), "is in the order twice".to_owned()),
            (party().any(|other| other.2 != *legs), "has another journey than the order's other seats: give it another id".to_owned()),
            (party().count() == MAX_PARTY_SEATS, format!("is more than the {MAX_PARTY_SEATS} of an order: give the others another id")),
            (is_train && map.is_blocked[*seat], "of a train is blocked: close the sale, and run `holdfast sku unblock`".to_owned()),
            (map.busy[*seat] & legs & !own != 0, "belongs to another order, in the cluster or in this file".to_owned()),
        ];
        faults.into_iter().find(|(applies, _)| *applies).map_or(Ok(()), |(_, fault)| Err(fault))
    }

    fn check_units(&self, sku: &SkuInfo, change: Change) -> Result<(), String> {
        let booked = self.changes.get(&sku.sku).copied().unwrap_or_default();
        let (left, needed) = (free(sku).saturating_add_signed(booked.added - booked.taken), change.taken - change.added);
        if sku.unlimited || has_plan(sku) || left.checked_add_signed(-needed).is_some() {
            return Ok(());
        }
        let advice = if self.stock == Stock::Total {
            ". If a few units are missing, adjust its stock. If its stock is what was left after these orders, say --stock left"
        } else {
            ""
        };
        Err(format!("it needs {needed} of {}, which has {left} by then{advice}", word(&sku.sku)))
    }

    fn book(&mut self, changes: BTreeMap<String, Change>, freed: &[Claim], claims: &[Claim]) {
        for (sku, Change { taken, added }) in changes {
            let booked = self.changes.entry(sku).or_default();
            (booked.taken, booked.added) = (booked.taken + taken, booked.added + added);
        }
        for (is_taken, (sku, seat, legs)) in freed.iter().map(|claim| (false, claim)).chain(claims.iter().map(|claim| (true, claim))) {
            if let Some(map) = self.maps.get_mut(sku) {
                map.busy[*seat] = if is_taken { map.busy[*seat] | legs } else { map.busy[*seat] & !legs };
                map.is_blocked[*seat] = false;
            }
        }
    }
}

impl Map {
    async fn read(client: &Client, seating: &Seating) -> Result<Self, ClientError> {
        let names: Vec<String> = client.plan(&seating.plan).await?.seat_names().collect();
        let (mut busy, mut is_blocked) = (vec![0; names.len()], vec![false; names.len()]);
        for leg in 0..seating.stops.len().max(2) - 1 {
            let mut query = MapQuery::default();
            (query.from, query.to) = (seating.stops.get(leg).cloned(), seating.stops.get(leg + 1).cloned());
            (query.blocked, query.consistency) = (true, Consistency::Linearizable);
            let map = client.seat_map(&seating.sku, &query).await?;
            for (seat, (busy, is_blocked)) in busy.iter_mut().zip(&mut is_blocked).enumerate() {
                *is_blocked = map.blocked.as_ref().is_some_and(|blocked| blocked.contains(seat));
                *busy |= u64::from(!*is_blocked && !map.free.contains(seat)) << leg;
            }
        }
        Ok(Self { first_name: names.first().cloned().unwrap_or_default(), numbers: names.into_iter().zip(0..).collect(), busy, is_blocked })
    }
}

fn halted(halt: &Halt) -> String {
    let sku = word(&halt.sku);
    if halt.kind == HaltKind::Paused {
        format!("{sku} is paused: run `holdfast sku resume {sku}`, after `holdfast sku close {sku}` if it is not to sell yet")
    } else {
        format!("{sku} is called off, and takes no order")
    }
}

/// Returns a bit mask of the legs between the order line's `from` and `to` stops.
fn legs(line: &LineInfo, seating: &Seating) -> Result<u64, String> {
    let number = |stop: &String| {
        seating.stops.iter().position(|known| known == stop).ok_or_else(|| format!("{} has no stop {}", shown(&line.sku), shown(stop)))
    };
    let (from, to) = (line.from.as_ref().map_or(Ok(0), number)?, line.to.as_ref().map_or(Ok(seating.stops.len().max(2) - 1), number)?);
    if from < to { Ok((from..to).fold(0, |legs, leg| legs | 1 << leg)) } else { Err("the journey does not end after its start".to_owned()) }
}

fn has_plan(sku: &SkuInfo) -> bool {
    sku.seating.as_ref().is_some_and(|seating| seating.sku == sku.sku)
}

fn free(sku: &SkuInfo) -> u64 {
    sku.stock.saturating_sub(sku.held + sku.confirmed)
}
