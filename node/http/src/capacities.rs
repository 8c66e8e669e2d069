//! The table of all capacities that fill up over time, each with its remedy. Metrics, warnings, alarms, refusals and the reference are made
//! from it.
//!
//! It leaves out the limits per request and per buyer, the rules of a sale, and disk space and memory, which have their own alarms.

use holdfast_api::CapacityUse;
use holdfast_api::alarms::limits::WARN_CAPACITY_PERCENT;
use holdfast_api::limits::MAX_STANDING_SKUS;
use holdfast_inventory::{Fill, Fills, Inventory, MAX_POLICY_BYTES};
use holdfast_node_access::PolicyDoc;
use holdfast_node_access::limits::{MAX_KEYS, MAX_REFUSED_BUYERS, MAX_REFUSED_BYTES};

use crate::port::Port;

/// A limited resource of the cluster that fills up over time, such as the number of remembered orders.
pub(crate) struct Capacity {
    /// The capacity's name. Scripts and alerts depend on it.
    pub(crate) name: &'static str,
    /// What the capacity counts, as a plural noun for messages, such as "remembered orders".
    pub(crate) counts: &'static str,
    /// What is refused at the limit, as a plural noun for messages, such as "new orders".
    refuses: &'static str,
    /// Whether reaching the limit keeps buyers from ordering or from joining a waiting line. If so, it raises an alarm.
    stops_sales: bool,
    /// The remedy, worded to complete the sentence "To make room, …".
    pub(crate) way_out: &'static str,
    fill: fn(&Reading) -> Fill,
}

/// The data from which each capacity computes how full it is.
struct Reading {
    state: Fills,
    policy: PolicyDoc,
    policy_bytes: usize,
    now_ms: u64,
}

macro_rules! capacities {
    ($($constant:ident = $row:expr;)*) => {
        $(pub(crate) const $constant: Capacity = $row;)*

        /// All capacities, in the order in which `docs/reference/capacities.md` lists them.
        pub(crate) const ALL: &[Capacity] = &[$($constant),*];
    };
}

capacities! {
    ORDERS = Capacity {
        name: "orders", counts: "remembered orders", refuses: "new orders", stops_sales: true,
        way_out: "run `holdfast settings set max_orders=NUMBER`",
        fill: |read| read.state.orders,
    };
    SKUS = Capacity {
        name: "skus", counts: "SKUs, removed and retired ones included", refuses: "new SKUs", stops_sales: false,
        way_out: "run `holdfast settings set max_skus=NUMBER`",
        fill: |read| read.state.skus,
    };
    PLANS = Capacity {
        name: "plans", counts: "bytes of seating plans", refuses: "new plans", stops_sales: false,
        way_out: "run `holdfast settings set max_plans_bytes=NUMBER`, or `holdfast plan remove ID`",
        fill: |read| read.state.plans,
    };
    MAPS = Capacity {
        name: "maps", counts: "bytes of maps of seats", refuses: "new SKUs with a plan", stops_sales: false,
        way_out: "run `holdfast settings set max_maps_bytes=NUMBER`, or retire SKUs with seats whose sale is over",
        fill: |read| read.state.maps,
    };
    LINES = Capacity {
        name: "lines", counts: "running queues", refuses: "new queues", stops_sales: false,
        way_out: "run `holdfast line end SKU` for queues that are over",
        fill: |read| read.state.lines,
    };
    PLACES = Capacity {
        name: "places", counts: "places in queues, waiting or not", refuses: "joins of every queue", stops_sales: true,
        way_out: "run `holdfast line end SKU` for queues that are over",
        fill: |read| read.state.places,
    };
    ADJUSTMENTS = Capacity {
        name: "adjustments", counts: "remembered adjustments", refuses: "changes of stock and blocks of seats", stops_sales: false,
        way_out: "wait: each is forgotten after `idempotency_ttl`, a day by default",
        fill: |read| read.state.adjustments,
    };
    RETURNS = Capacity {
        name: "returns", counts: "remembered partial returns", refuses: "partial returns", stops_sales: false,
        way_out: "wait: each is forgotten after `idempotency_ttl`, a day by default",
        fill: |read| read.state.parts,
    };
    TOKEN_RETURNS = Capacity {
        name: "token-returns", counts: "remembered partial returns", refuses: "partial returns with a buyer's token", stops_sales: false,
        way_out: "wait: each is forgotten after `idempotency_ttl`, a day by default. A shop's key has a higher limit",
        fill: |read| read.state.parts_by_tokens,
    };
    ERASURES = Capacity {
        name: "erasures", counts: "erased orders", refuses: "erasures of buyers", stops_sales: false,
        way_out: "run `holdfast settings set max_erased_orders=NUMBER`",
        fill: |read| read.state.erased,
    };
    IMPORTS = Capacity {
        name: "imports", counts: "ids of imported orders", refuses: "imports of orders", stops_sales: false,
        way_out: "retire the SKUs of imported orders whose sale is over. Their ids are freed within a day",
        fill: |read| read.state.imports,
    };
    KEYS = Capacity {
        name: "keys", counts: "valid access keys", refuses: "new keys and rotations with a grace time", stops_sales: false,
        way_out: "run `holdfast key revoke NAME` for keys that nobody needs",
        fill: |read| fill(read.policy.valid_keys(read.now_ms), MAX_KEYS),
    };
    REFUSED_BUYERS = Capacity {
        name: "refused-buyers", counts: "refused buyers", refuses: "additions to them", stops_sales: false,
        way_out: "run `holdfast access accept BUYER` for buyers whose tokens have ended",
        fill: |read| fill(read.policy.refused_buyers.len(), MAX_REFUSED_BUYERS),
    };
    REFUSED_IDS = Capacity {
        name: "refused-ids", counts: "bytes of the ids of refused buyers", refuses: "additions to them", stops_sales: false,
        way_out: "run `holdfast access accept BUYER` for buyers whose tokens have ended",
        fill: |read| fill(read.policy.refused_bytes(), MAX_REFUSED_BYTES),
    };
    STANDINGS = Capacity {
        name: "standings", counts: "SKUs that ask for a standing", refuses: "standings for further SKUs", stops_sales: false,
        way_out: "run `holdfast limit standing SKU off`, or ask for one standing on a sale instead of its SKUs",
        fill: |read| fill(read.policy.limits().standing.len(), MAX_STANDING_SKUS),
    };
    POLICY = Capacity {
        name: "policy", counts: "bytes of keys, refused buyers and standings", refuses: "additions to them", stops_sales: false,
        way_out: "run `holdfast access accept BUYER` or `holdfast limit standing SKU off`",
        fill: |read| fill(read.policy_bytes, MAX_POLICY_BYTES),
    };
    MEMBER_RECORDS = Capacity {
        name: "member-records", counts: "members, removed ones included", refuses: "new members", stops_sales: false,
        way_out: "restore a backup as a new cluster",
        fill: |read| read.state.member_records,
    };
}

fn fill(used: usize, limit: usize) -> Fill {
    Fill { used: used as u64, limit: limit as u64 }
}

impl Capacity {
    /// Whether the capacity is used up. The caller must not hold the state's lock.
    pub(crate) fn is_full(&self, port: &impl Port) -> bool {
        (self.fill)(&Reading::at(port)).is_full()
    }

    fn shown(&self, fill: Fill) -> CapacityUse {
        let (Self { name, counts, refuses, .. }, Fill { used, limit }) = (self, fill);
        let percent = u128::from(used) * 100 / u128::from(limit.max(1));
        let mut shown = CapacityUse::default();
        (shown.name, shown.used, shown.limit, shown.way_out) = ((*name).to_owned(), used, limit, self.way_out.to_owned());
        shown.alarm = self.stops_sales && fill.is_full();
        shown.warning = if fill.is_full() {
            Some(format!("the capacity `{name}` is full, with {used} of {limit} {counts}: {refuses} are refused"))
        } else {
            (percent >= WARN_CAPACITY_PERCENT.into()).then(|| {
                format!("the capacity `{name}` is {percent} % full, with {used} of {limit} {counts}: at the limit {refuses} are refused")
            })
        };
        shown
    }
}

impl Reading {
    /// Copies the data from the state, and parses the access policy after releasing the lock. A policy that cannot be parsed is treated as
    /// empty without an error, because the gate already raises an alarm about it.
    fn at(port: &impl Port) -> Self {
        let (state, policy) = {
            let inventory = port.inventory();
            (inventory.fills(), inventory.policy().clone())
        };
        let now_ms = port.time().now.0;
        Self { state, policy: PolicyDoc::read(&policy.bytes).unwrap_or_default(), policy_bytes: policy.bytes.len(), now_ms }
    }
}

/// How full each capacity is, by the state of this node. The caller must not hold the state's lock.
pub(crate) fn read(port: &impl Port) -> Vec<CapacityUse> {
    let reading = Reading::at(port);
    ALL.iter().map(|capacity| capacity.shown((capacity.fill)(&reading))).collect()
}

/// The reference of the capacities, in Markdown.
pub fn capacity_reference() -> String {
    let mut page = format!(
        "# Capacities\n\nThese fill up over time. `holdfast settings show` and the metrics `holdfast_capacity_*` show how full each is. From \
         {WARN_CAPACITY_PERCENT} % on,\n`holdfast status`, `holdfast doctor`, the console and \
         [an alert](../operating/alerts.md#holdfastcapacitynear) warn. A warning does not fail\n`status --check`. An *alarm* does, and \
         [an alert pages](../operating/alerts.md#holdfastcapacityfull).\n\nA refusal over HTTP has the name in `rule`. New orders \
         also stop for lack of\n[`disks`](../operating/failures.md#the-disks-are-nearly-full) or \
         [`memory`](../operating/failures.md#memory-is-short).\n\n\
         | name | counts | limit by default | refused at the limit | to make room |\n|---|---|---|---|---|\n"
    );
    let new = Reading { state: Inventory::new().fills(), policy: PolicyDoc::default(), policy_bytes: 0, now_ms: 0 };
    for capacity in ALL {
        let Capacity { name, counts, refuses, way_out, .. } = capacity;
        let (limit, alarm) = ((capacity.fill)(&new).limit, if capacity.stops_sales { " *(alarm)*" } else { "" });
        page.extend([format!("| `{name}` | {counts} | {limit} | {refuses}{alarm} | {way_out} |\n")]);
    }
    page
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_capacity_warns_from_four_fifths_and_only_those_of_buyers_raise_an_alarm() {
        for capacity in ALL {
            let [below, near, full] = [799, 800, 1_000].map(|used| capacity.shown(Fill { used, limit: 1_000 }));
            assert_eq!((below.warning, below.alarm, near.alarm), (None, false, false));
            assert!(near.warning.unwrap().contains(&format!("`{}` is 80 % full, with 800 of 1000", capacity.name)));
            assert!(full.sentence().unwrap().ends_with(capacity.way_out));
            assert_eq!(full.alarm, ["orders", "places"].contains(&capacity.name));
            assert_eq!(ALL.iter().filter(|other| other.name == capacity.name).count(), 1);
        }
        assert!(ORDERS.shown(Fill { used: u64::MAX - 1, limit: u64::MAX }).warning.unwrap().contains("99 %"));
    }
}
