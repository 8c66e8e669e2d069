//! Writes an order as JSON by hand, because it is the answer of the hot path: serde would need a copy of every field first. All other JSON
//! goes through serde. A test compares the output with the API's struct.

use bytes::BufMut;
use holdfast_api::{self as api, AmountPaid, Channel, LineAmount, LineInfo, OrderInfo, RefundRecord, Time, UnknownOrder};
use holdfast_inventory::history::{Ending, Origin};
use holdfast_inventory::{
    Amounts, LogIndex, NodeId, OrderLine, OrderLines, OrderOption, OrderOptions, OrderRef, PaymentMethod, PricedLine, Seated, Seating,
    SkuId, Stamp, Status,
};

use crate::app::sku_names::Names;
use crate::app::{App, IdCodec};
use crate::digits::put_number;
use crate::port::Port;
use crate::reply::status_word;

/// Empty options, for a response that shows none.
pub(crate) static NO_OPTIONS: OrderOptions = OrderOptions::NONE;

/// The fields of an order in an answer.
#[derive(Clone, Copy)]
pub(crate) struct OrderView<'a> {
    pub(crate) id: &'a str,
    pub(crate) status: Status,
    pub(crate) buyer: &'a str,
    pub(crate) lines: &'a [OrderLine],
    /// The seats of the order's lines. Seats in `options` are ignored.
    pub(crate) seats: &'a [Seated],
    pub(crate) created: Stamp,
    pub(crate) node: NodeId,
    pub(crate) index: LogIndex,
    pub(crate) options: &'a OrderOptions,
    /// Those of the order's SKUs that were retired or removed.
    pub(crate) retired: &'a [SkuId],
    /// Encodes the ids in `replaces` and `replaced_by`. It is `None` only before the cluster is bootstrapped, when no order exists.
    pub(crate) id_codec: Option<&'a IdCodec>,
    /// The refund that a step has made due.
    pub(crate) refund: Option<&'a RefundRecord>,
}

impl OrderView<'_> {
    /// Most orders fit in this many bytes.
    pub(crate) const USUAL_BYTES: usize = 384;

    /// Adds the order's SKUs to the cache of names, and returns a read lock on it.
    pub(crate) fn names<'n, P: Port>(&self, app: &'n App<P>) -> Names<'n> {
        let priced = self.options.paid().into_iter().flat_map(|paid| &paid.lines).chain(self.options.value());
        let mut returned = priced.filter(|priced| self.lines.iter().all(|line| line.sku != priced.sku)).peekable();
        if returned.peek().is_none() {
            return app.names.covering(self.lines, self.seats, || app.port.inventory());
        }
        let all: OrderLines =
            returned.map(|line| OrderLine { sku: line.sku, units: line.units }).chain(self.lines.iter().copied()).collect();
        app.names.covering(&all, self.seats, || app.port.inventory())
    }

    /// Appends the order as JSON.
    pub(crate) fn write(&self, out: &mut impl BufMut, names: &Names<'_>) {
        out.put_slice(b"{\"id\":\"");
        out.put_slice(self.id.as_bytes());
        out.put_slice(b"\",\"status\":\"");
        out.put_slice(self.status.word().as_bytes());
        out.put_slice(b"\",\"buyer\":\"");
        put_escaped(out, self.buyer.as_bytes());
        out.put_slice(b"\",\"lines\":[");
        for (place, line) in self.lines.iter().enumerate() {
            out.put_slice(if place == 0 { b"{\"sku\":\"" } else { b",{\"sku\":\"" });
            put_escaped(out, names.name(line.sku).as_bytes());
            out.put_slice(b"\",\"quantity\":");
            put_number(out, line.units.into());
            if let Some((seated, seating)) = seats_of(*line, self.seats, names) {
                put_seats(out, seated, &seating);
            }
            out.put_u8(b'}');
        }
        out.put_slice(b"],\"created_at\":\"");
        out.put_slice(&Time(self.created.0).to_ascii());
        if let Status::Held { until, .. } = self.status {
            out.put_slice(b"\",\"expires_at\":\"");
            out.put_slice(&Time(until.0).to_ascii());
        }
        out.put_slice(b"\",\"node\":");
        put_number(out, self.node.0);
        out.put_slice(b",\"index\":");
        put_number(out, self.index.0);
        put_options(out, self, names);
        if self.buyer.is_empty() {
            out.put_slice(b",\"erased\":true");
        }
        for (place, sku) in self.retired.iter().enumerate() {
            put_text(out, if place == 0 { b",\"retired\":[\"" } else { b",\"" }, names.name(*sku));
        }
        if !self.retired.is_empty() {
            out.put_u8(b']');
        }
        if let Some(refund) = self.refund {
            out.put_slice(b",\"refund\":");
            // Serializing the API's structs into memory does not fail.
            out.put_slice(&serde_json::to_vec(refund).unwrap_or_default());
        }
        out.put_u8(b'}');
    }

    /// Appends the order as an [`UnknownOrder`]: without its status.
    pub(crate) fn write_unknown(&self, out: &mut impl BufMut, names: &Names<'_>) {
        // Serializing the API's structs into memory does not fail.
        let object = serde_json::to_vec(&UnknownOrder::from(Self { options: &NO_OPTIONS, ..*self }.to_api(names))).unwrap_or_default();
        out.put_slice(object.strip_suffix(b"}").unwrap_or_default());
        put_options(out, self, names);
        out.put_u8(b'}');
    }

    /// Converts the order to its API type, without the metadata. Stored metadata is copied into responses, and never parsed.
    pub(crate) fn to_api(self, names: &Names<'_>) -> OrderInfo {
        let (id, buyer, lines) = (self.id.to_owned(), self.buyer.to_owned(), lines_to_api(self.lines, self.seats, names));
        let mut order = OrderInfo::new(id, status_word(self.status), buyer, lines, Time(self.created.0), self.node.0, self.index.0);
        if let Status::Held { until, .. } = self.status {
            order.expires_at = Some(Time(until.0));
        }
        order.reference = self.options.reference().map(str::to_owned);
        order.taken_back = self.is_taken_back();
        order.payment = self.options.payment().filter(|_| !order.taken_back).map(str::to_owned);
        let id = |order: Option<OrderRef>| Some(self.id_codec?.order_id(order?));
        (order.replaces, order.replaced_by) = (id(self.options.replaces().or(self.options.pending())), id(self.options.replaced_by()));
        order.paid = self.options.paid().map(|paid| paid_to_api(paid, names).into());
        (order.value, order.paid_with) = (priced_to_api(self.options.value(), names), self.options.paid_with().map(method_to_api));
        order.pending_exchange = self.options.pending().is_some() && !self.was_sold();
        order.erased = self.buyer.is_empty();
        order.retired = self.retired.iter().map(|sku| names.name(*sku).to_owned()).collect();
        order.channel = self.channel();
        order.placed_at = self.options.entered().and_then(|entered| entered.placed_at).map(|at| Time(at.0));
        order
    }

    /// Such an order shows no payment: a program that does not know `taken_back` would refund the payment of a cancelled order.
    fn is_taken_back(&self) -> bool {
        match Ending::of(self.status, self.options) {
            Some(Ending::TakenBack) => true,
            Some(Ending::Expired | Ending::Released | Ending::ReplacedUnpaid(_) | Ending::Cancelled | Ending::Replaced(_)) | None => false,
        }
    }

    fn was_sold(&self) -> bool {
        matches!(self.status, Status::Confirmed | Status::Cancelled)
    }

    fn channel(&self) -> Option<Channel> {
        match Origin::of(self.node, self.options) {
            Origin::Import(_) => Some(Channel::Import),
            Origin::BoxOffice => Some(Channel::BoxOffice),
            Origin::Shop | Origin::WaitingLine => self.options.has(&OrderOption::OfBoxOffice).then_some(Channel::BoxOffice),
        }
    }
}

/// Converts order lines and their seats to the API type.
pub(crate) fn lines_to_api(lines: &[OrderLine], seats: &[Seated], names: &Names<'_>) -> Vec<LineInfo> {
    let to_api = |line: &OrderLine| {
        let mut shown = LineInfo::new(names.name(line.sku), line.units);
        if let Some((seated, seating)) = seats_of(*line, seats, names) {
            shown.seats = seating.names(&seated.seats);
            (shown.from, shown.to) = seating.ends(seated.journey).map(|(from, to)| (from.to_owned(), to.to_owned())).unzip();
        }
        shown
    };
    lines.iter().map(to_api).collect()
}

pub(super) fn paid_to_api(paid: &Amounts, names: &Names<'_>) -> AmountPaid {
    AmountPaid::new(paid.amount, priced_to_api(&paid.lines, names))
}

pub(super) fn priced_to_api(lines: &[PricedLine], names: &Names<'_>) -> Vec<LineAmount> {
    lines.iter().map(|line| LineAmount::new(names.name(line.sku), line.units, line.amount)).collect()
}

pub(crate) fn method_to_api(method: PaymentMethod) -> api::PaymentMethod {
    match method {
        PaymentMethod::Cash => api::PaymentMethod::Cash,
        PaymentMethod::Card => api::PaymentMethod::Card,
        PaymentMethod::Transfer => api::PaymentMethod::Transfer,
        PaymentMethod::Other => api::PaymentMethod::Other,
    }
}

fn seats_of<'a>(line: OrderLine, seats: &'a [Seated], names: &Names<'_>) -> Option<(&'a Seated, Seating)> {
    let seated = seats.iter().find(|seated| seated.sku == line.sku)?;
    Some((seated, names.seating(seated.map)?))
}

fn put_seats(out: &mut impl BufMut, seated: &Seated, seating: &Seating) {
    let rows = seating.plan.rows();
    for (place, (row, seat)) in seated.seats.iter().filter_map(|seat| seating.plan.row_of(*seat)).enumerate() {
        out.put_slice(if place == 0 { b",\"seats\":[\"" } else { b",\"" });
        put_escaped(out, rows[row].name.as_bytes());
        put_text(out, b"-", &rows[row].seats[seat]);
    }
    if !seating.plan.is_removed() {
        out.put_u8(b']');
    }
    if let Some((from, to)) = seating.ends(seated.journey) {
        put_text(out, b",\"from\":\"", from);
        put_text(out, b",\"to\":\"", to);
    }
}

fn put_options(out: &mut impl BufMut, view: &OrderView<'_>, names: &Names<'_>) {
    let id = |order: &OrderRef| view.id_codec.map_or_default(|id_codec| id_codec.order_id(*order));
    for option in view.options.iter() {
        match option {
            OrderOption::Reference(text) => put_utf8(out, b",\"reference\":\"", text.as_bytes()),
            OrderOption::Payment(text) if !view.is_taken_back() => put_utf8(out, b",\"payment\":\"", text.as_bytes()),
            OrderOption::Metadata(json) => {
                out.put_slice(b",\"metadata\":");
                out.put_slice(json.as_bytes());
            }
            OrderOption::Replaces(order) => put_text(out, b",\"replaces\":\"", &id(order)),
            OrderOption::ReplacedBy(order) => put_text(out, b",\"replaced_by\":\"", &id(order)),
            OrderOption::Entered(entered) => {
                view.channel().inspect(|channel| put_text(out, b",\"channel\":\"", &channel.to_string()));
                entered.placed_at.inspect(|at| put_text(out, b",\"placed_at\":\"", &Time(at.0).to_string()));
            }
            OrderOption::TakenBack => out.put_slice(b",\"taken_back\":true"),
            OrderOption::Paid(paid) => {
                out.put_slice(b",\"paid\":{\"amount\":");
                put_number(out, paid.amount);
                put_priced(out, b",\"lines\":[", &paid.lines, names);
                out.put_u8(b'}');
            }
            OrderOption::Value(lines) => put_priced(out, b",\"value\":[", lines, names),
            OrderOption::PaidWith(method) => put_text(out, b",\"paid_with\":\"", &method_to_api(*method).to_string()),
            OrderOption::OfBoxOffice if view.options.entered().is_none() => out.put_slice(b",\"channel\":\"box_office\""),
            OrderOption::Pending(old) => {
                if view.options.replaces().is_none() {
                    put_text(out, b",\"replaces\":\"", &id(old));
                }
                if !view.was_sold() {
                    out.put_slice(b",\"pending_exchange\":true");
                }
            }
            OrderOption::HoldTtl(_)
            | OrderOption::OfBoxOffice
            | OrderOption::Honoured
            | OrderOption::Sums(_)
            | OrderOption::BooksRead(_)
            | OrderOption::Exchange(_)
            | OrderOption::BuyerRead(_)
            | OrderOption::Reserved(_)
            | OrderOption::Payment(_)
            | OrderOption::TakeBack(_)
            | OrderOption::By(_)
            | OrderOption::Presale(_)
            | OrderOption::Choices(_)
            | OrderOption::Tag(_)
            | OrderOption::Forgotten { .. }
            | OrderOption::SeatPreferences(_)
            | OrderOption::Seats(_)
            | OrderOption::SeatsBack(_)
            | OrderOption::PaymentHash(_)
            | OrderOption::Former(_)
            | OrderOption::House
            | OrderOption::HouseSeats(_)
            | OrderOption::WriteOff
            | OrderOption::NewestOrder(_)
            | OrderOption::InCallOff
            | OrderOption::Until { .. }
            | OrderOption::Reseat
            | OrderOption::Reseated
            | OrderOption::HistoryRead { .. }
            | OrderOption::Honour(_)
            | OrderOption::Payments(_)
            | OrderOption::Refund(_)
            | OrderOption::SettlesPlace
            | OrderOption::InPresale(_)
            | OrderOption::Stay
            | OrderOption::Repeats(_)
            | OrderOption::Was(_)
            | OrderOption::ForCallOff(_)
            | OrderOption::CartBegan(_)
            | OrderOption::Audited(_) => {}
        }
    }
}

/// Appends the lines as a list that begins with `start`, unless there are none.
fn put_priced(out: &mut impl BufMut, start: &[u8], lines: &[PricedLine], names: &Names<'_>) {
    for (place, line) in lines.iter().enumerate() {
        out.put_slice(if place == 0 { start } else { b"," });
        put_text(out, b"{\"sku\":\"", names.name(line.sku));
        out.put_slice(b",\"quantity\":");
        put_number(out, line.units.into());
        out.put_slice(b",\"amount\":");
        put_number(out, line.amount);
        out.put_slice(if place + 1 == lines.len() { b"}]" } else { b"}" });
    }
}

fn put_text(out: &mut impl BufMut, start: &[u8], text: &str) {
    put_utf8(out, start, text.as_bytes());
}

fn put_utf8(out: &mut impl BufMut, start: &[u8], text: &[u8]) {
    out.put_slice(start);
    put_escaped(out, text);
    out.put_u8(b'"');
}

/// Appends `text` with JSON escapes for quotation marks and backslashes. `text` must have no control characters, which are not escaped.
fn put_escaped(out: &mut impl BufMut, text: &[u8]) {
    if memchr::memchr2(b'"', b'\\', text).is_none() {
        return out.put_slice(text);
    }
    for &byte in text {
        if matches!(byte, b'"' | b'\\') {
            out.put_u8(b'\\');
        }
        out.put_u8(byte);
    }
}

#[cfg(test)]
mod tests {
    use holdfast_inventory::Inventory;
    use proptest::prelude::*;
    use std::sync::RwLock;

    use super::*;
    use crate::app::sku_names::SkuNames;

    fn status() -> impl Strategy<Value = Status> {
        prop_oneof![
            (any::<u64>(), any::<bool>()).prop_map(|(until, extended)| Status::Held { until: Stamp(until), extended }),
            Just(Status::Confirmed),
            Just(Status::Released),
            Just(Status::Expired),
            Just(Status::Cancelled),
        ]
    }

    proptest! {
        #[test]
        fn the_json_equals_that_of_serde(
            buyer in "[!-~]{1,255}|",
            status in status(),
            lines in proptest::collection::vec((0_u32..9, 1_u32..=1_000), 1..=16),
            (created, node, index) in any::<(u64, u64, u64)>(),
            reference in proptest::option::of("[^\\x00-\\x1f\\x7f-\\x9f]{1,20}"),
            has_metadata in any::<bool>(),
            payment in proptest::option::of("[!-~]{1,20}"),
        ) {
            let lines: Vec<OrderLine> = lines.into_iter().map(|(sku, units)| OrderLine { sku: SkuId(sku), units }).collect();
            let empty = RwLock::new(Inventory::new());
            let names = SkuNames::default();
            let names = names.covering(&lines, &[], || empty.read().unwrap());
            let id = "0000000000000000000000000a";
            let metadata = has_metadata.then_some(r#"{"a":[1.5,null],"b":"\\n\""}"#);
            let mut options = OrderOptions::of_order(None, reference.as_deref(), metadata);
            options.extend(payment.map(|id| OrderOption::Payment(id.into())));
            let priced = || lines.iter().skip(1).map(|line| PricedLine { sku: line.sku, units: line.units, amount: created });
            options.extend(node.is_multiple_of(2).then(|| OrderOption::Paid(Amounts { amount: index, lines: priced().collect() }.into())));
            options.extend(node.is_multiple_of(3).then(|| OrderOption::Value(priced().collect())));
            options.extend(node.is_multiple_of(5).then_some(OrderOption::PaidWith(PaymentMethod::Cash)));
            let retired: Vec<SkuId> = lines.iter().map(|line| line.sku).filter(|sku| sku.0 < 2).collect();
            let view = OrderView {
                options: &options, retired: &retired, seats: &[], id_codec: None, refund: None,
                id, status, buyer: &buyer, lines: &lines, created: Stamp(created), node: NodeId(node), index: LogIndex(index),
            };
            let mut out = Vec::new();
            view.write(&mut out, &names);
            let mut order = view.to_api(&names);
            order.metadata = metadata.map(|text| holdfast_api::parse_metadata(text).unwrap());
            let serde = serde_json::to_string(&order).unwrap();
            prop_assert_eq!(std::str::from_utf8(&out).unwrap(), serde);
        }
    }
}
