//! The shop's file of payments and refunds. It is read whole before anything is sent, and one wrong row refuses it.
//!
//! The rows of one payment become one item. Ids sort by the time of their orders, so the items are sent in that sequence: the holds that
//! the backup has come first, and an order comes before the one that has replaced it.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use holdfast_api::{ShopLine, ShopPayment, ShopReturn};

use crate::failure::Failure;
use crate::seats;
use crate::sheet::Row;
use crate::sheet::cells::{shown, unguarded};
use crate::sheet::header::{Mismatch, folded};
use crate::sheet::table::{Table, TableError};

/// The first [`REQUIRED`] of them must be there.
const COLUMNS: [&str; 13] =
    ["type", "order", "payment", "buyer", "sku", "quantity", "seats", "from", "to", "amount", "refund", "reference", "replaces"];
const REQUIRED: usize = 3;

struct Header {
    line: u64,
    /// The folded heading of each column.
    headings: Vec<String>,
}

/// The payments of the file, in the sequence in which they are sent.
pub(super) fn read(path: &Path) -> Result<Vec<ShopPayment>, Failure> {
    read_table(path).map_err(|error| Failure::Failed(format!("{} was refused, and nothing was changed: {error}", path.display())))
}

fn read_table(path: &Path) -> Result<Vec<ShopPayment>, TableError> {
    let mut table = Table::open(path, None, None)?;
    let header = table.find_header("payments", |row| Header::of(&row))?;
    let mut payments = BTreeMap::<(String, String), (u64, ShopPayment)>::new();
    let mut differences = payments.clone();
    table.each_row(|row| {
        if row.line <= header.line {
            return Ok(());
        }
        let cell = |name: &str| unguarded(row.cell(header.headings.iter().position(|heading| heading == name))).to_owned();
        let is_difference = cell("type").to_lowercase() == "refund" && cell("sku").is_empty() && !cell("amount").is_empty();
        let items = if is_difference { &mut differences } else { &mut payments };
        let (_, payment) = items.entry((cell("order"), cell("payment"))).or_insert_with(|| (row.line, ShopPayment::default()));
        let is_too_long = row.is_too_wide || (0..row.cells.len()).any(|column| row.is_cut(column));
        let has_more = row.cells.iter().skip(header.headings.len()).any(|cell| !cell.is_empty());
        let added = if is_too_long || has_more { Err("it has too many cells, or a cell is too long".into()) } else { add(payment, &cell) };
        added.map_err(|fault| TableError::Line { line: row.line, fault })
    })?;
    let mut payments: Vec<(u64, ShopPayment)> = payments.into_values().collect();
    for (line, payment) in &payments {
        check_amounts(payment).map_err(|fault| TableError::Line { line: *line, fault: fault.into() })?;
    }
    follow_exchanges(&mut payments)?;
    // Of several payments for one order, the first buys it. That of an exchange, or one with a partial refund, had done so.
    payments.sort_by_cached_key(|(line, payment)| {
        (payment.order.clone(), payment.refunded, payment.replaces.is_none(), payment.returns.is_empty(), *line)
    });
    // The refund of a difference names the old order, as its record does, and is sent with the exchange.
    for (line, refund) in differences.into_values() {
        let exchanges = payments.iter_mut().map(|(_, payment)| payment).filter(|payment| payment.replaces.as_ref() == Some(&refund.order));
        let Some(exchange) = exchanges.min_by_key(|payment| payment.refunded) else {
            let fault = "a refund with an amount and no sku is the difference of an exchange: add a payment row of the new order, with \
                         this order in replaces. If the whole payment was refunded, leave the amount out";
            return Err(TableError::Line { line, fault: fault.into() });
        };
        exchange.returns.extend(refund.returns);
    }
    Ok(with_resold_last(payments.into_iter().map(|(_, payment)| payment).collect()))
}

/// The refund of a whole payment may name any order of a chain of exchanges. `payments` are sorted by their orders.
fn follow_exchanges(payments: &mut [(u64, ShopPayment)]) -> Result<(), TableError> {
    let replaced: BTreeMap<String, String> =
        payments.iter().filter_map(|(_, item)| Some((item.order.clone(), item.replaces.clone()?))).collect();
    // By order and payment, whether that was refunded.
    let mut earlier = BTreeMap::<String, BTreeMap<String, bool>>::new();
    for (line, item) in payments {
        if item.refunded && item.replaces.is_none() {
            item.replaces = replaced.get(&item.order).cloned();
        }
        if let Some(old) = item.replaces.as_ref().and_then(|old| earlier.get(old)) {
            item.refunded |= old.get(&item.payment) == Some(&true);
            if !item.refunded && item.fee.is_some() && old.values().all(|is_refunded| *is_refunded) {
                let fault = "every payment of the order in replaces was refunded, so this surcharge buys nothing: refund it, and add that \
                             row. If another payment has bought that order, add its row. If it was an unpaid cart, leave replaces empty";
                return Err(TableError::Line { line: *line, fault: fault.into() });
            }
        }
        earlier.entry(item.order.clone()).or_default().insert(item.payment.clone(), item.refunded);
    }
    Ok(())
}

fn check_amounts(payment: &ShopPayment) -> Result<(), &'static str> {
    let has_amount = |lines: &[ShopLine]| lines.iter().any(|line| line.amount.is_some());
    let lacks_amount = |lines: &[ShopLine]| lines.iter().any(|line| line.amount.is_none());
    let has_fee = payment.fee.is_some() && payment.replaces.is_none();
    let is_mixed = (has_fee || has_amount(&payment.lines)) && lacks_amount(&payment.lines)
        || payment.returns.iter().any(|returned| has_amount(&returned.lines) && lacks_amount(&returned.lines));
    if is_mixed { Err("only some rows of this payment, or of one of its refunds, have an amount") } else { Ok(()) }
}

/// If a newer order has a seat of an older one, the file lacks the refund or the exchange that has freed it. The seat belongs to the newer
/// order, so the older payment goes last, where it fails and reaches a person.
fn with_resold_last(payments: Vec<ShopPayment>) -> Vec<ShopPayment> {
    let seats_of = |payment: &ShopPayment| {
        let is_returned = |seat: &String| payment.returns.iter().flat_map(|it| &it.lines).any(|line| line.seats.contains(seat));
        let mut seats = Vec::new();
        for line in payment.lines.iter().filter(|_| !payment.refunded) {
            let kept = line.seats.iter().filter(|seat| !is_returned(seat));
            seats.extend(kept.map(|seat| (line.sku.clone(), line.from.clone(), line.to.clone(), seat.clone())));
        }
        seats
    };
    let replaced: BTreeSet<String> = payments.iter().filter_map(|payment| payment.replaces.clone()).collect();
    let mut owners = BTreeMap::new();
    for payment in &payments {
        owners.extend(seats_of(payment).into_iter().map(|seat| (seat, payment.order.clone())));
    }
    let is_resold =
        |payment: &ShopPayment| !replaced.contains(&payment.order) && seats_of(payment).iter().any(|seat| owners[seat] != payment.order);
    let (resold, rest): (Vec<_>, Vec<_>) = payments.into_iter().partition(is_resold);
    [rest, resold].concat()
}

impl Header {
    fn of(row: &Row<'_>) -> Result<Self, Mismatch> {
        let headings: Vec<String> = row.cells.iter().map(|heading| folded(heading)).collect();
        let is_known = |heading: &String| COLUMNS.contains(&heading.as_str());
        let closeness = (headings.iter().filter(|heading| is_known(heading)).count(), headings.len());
        let lacking = COLUMNS[..REQUIRED].iter().find(|name| !headings.iter().any(|heading| heading == *name));
        let odd = (0..headings.len()).find(|at| !is_known(&headings[*at]) || headings[..*at].contains(&headings[*at]));
        let reason = match (lacking, odd) {
            (Some(name), _) => format!("the header lacks the column {name}"),
            (None, Some(at)) => {
                format!("the column {} is unknown or repeated. The columns are {}", shown(&row.cells[at]), COLUMNS.join(", "))
            }
            (None, None) => return Ok(Self { line: row.line, headings }),
        };
        Err(Mismatch { closeness, reason })
    }
}

/// Adds a row to its payment. `cell` gives the text of a column.
fn add(payment: &mut ShopPayment, cell: &dyn Fn(&str) -> String) -> Result<(), String> {
    let text = |name: &str| Some(cell(name)).filter(|text| !text.is_empty());
    (payment.order, payment.payment) = text("order").zip(text("payment")).ok_or("it needs an order and a payment")?;
    for (name, field) in [("buyer", &mut payment.buyer), ("reference", &mut payment.reference), ("replaces", &mut payment.replaces)] {
        if let Some(new) = text(name)
            && *field.get_or_insert_with(|| new.clone()) != new
        {
            return Err(format!("its {name} differs from that in an earlier row of this payment"));
        }
    }
    let amount = text("amount").map(|amount| amount.parse::<u64>()).transpose();
    let amount = amount.map_err(|_| "the amount must be a whole number, such as cents")?;
    match (cell("type").to_lowercase().as_str(), line_of(&text)?) {
        ("payment", Some(mut line)) => {
            line.amount = amount;
            add_line(&mut payment.lines, line)?;
        }
        ("payment", None) if amount.is_some() && payment.fee.is_some() => {
            return Err("an earlier row has the fee or surcharge of this payment: write it in one row".into());
        }
        ("payment", None) => payment.fee = amount.or(payment.fee),
        ("refund", line) if line.is_some() || amount.is_some() => {
            let id = text("refund").ok_or(
                "a refund with an amount or units needs its id in the column refund, so that it counts only once. Leave both out if the \
                 whole payment was refunded",
            )?;
            let at = payment.returns.iter().position(|known| known.refund == id).unwrap_or_else(|| {
                payment.returns.push(ShopReturn::default());
                payment.returns.len() - 1
            });
            let mut line = line.unwrap_or_default();
            (payment.returns[at].refund, line.amount) = (id, amount);
            add_line(&mut payment.returns[at].lines, line)?;
        }
        ("refund", _) => payment.refunded = true,
        (other, _) => return Err(format!("the type {} is neither payment nor refund", shown(other))),
    }
    Ok(())
}

fn line_of(text: &dyn Fn(&str) -> Option<String>) -> Result<Option<ShopLine>, String> {
    let Some(sku) = text("sku") else {
        return if text("quantity").or(text("seats")).is_some() { Err("it has units, but no sku".into()) } else { Ok(None) };
    };
    let names = text("seats").map(|names| seats::read_names(&names)).transpose().map_err(|error| format!("seats: {error}"))?;
    let mut line = ShopLine::default();
    (line.sku, line.seats, line.from, line.to) = (sku, seats::all(names.as_slice()), text("from"), text("to"));
    line.quantity =
        text("quantity").and_then(|units| units.parse().ok()).filter(|units| *units > 0).ok_or("the quantity must be 1 or more")?;
    Ok(Some(line))
}

/// A row that two joined exports both have must not count twice.
fn add_line(lines: &mut Vec<ShopLine>, line: ShopLine) -> Result<(), String> {
    if lines.iter().any(|earlier| earlier.sku == line.sku) {
        return Err(format!("an earlier row has the SKU {} of this payment or refund: write its units in one row", shown(&line.sku)));
    }
    lines.push(line);
    Ok(())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn read_text(text: &str) -> Result<serde_json::Value, String> {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("shop.csv");
        std::fs::write(&path, text).unwrap();
        read(&path).map(|payments| json!(payments)).map_err(|failure| failure.detail())
    }

    #[test]
    fn the_rows_of_a_payment_become_one_item_and_a_refunded_payment_comes_last_in_its_order() {
        let text = "Type,Order,Payment,Buyer,SKU,Quantity,Seats,Amount,Refund\n\
                    refund,b,p1,,,,,,\n\
                    payment,b,p2,bob,gala,2,\"A-1,A-2\",9000,\n\
                    payment,b,p2,,,,,250,\n\
                    refund,b,p2,,gala,1,A-2,,rf-1\n\
                    payment,a,p3,,,,,,\n";
        let paid = json!({
            "order": "b", "payment": "p2", "buyer": "bob", "fee": 250,
            "lines": [{ "sku": "gala", "quantity": 2, "seats": ["A-1", "A-2"], "amount": 9000 }],
            "returns": [{ "refund": "rf-1", "lines": [{ "sku": "gala", "quantity": 1, "seats": ["A-2"] }] }],
        });
        let (bare, refunded) = (json!({ "order": "a", "payment": "p3" }), json!({ "order": "b", "payment": "p1", "refunded": true }));
        assert_eq!(read_text(text), Ok(json!([bare, paid, refunded])));
        assert_eq!(read_text("type,order,payment\n"), Ok(json!([])));
    }

    #[test]
    fn a_seat_goes_to_the_newest_order_that_has_paid_for_it() {
        let sent = |replaces: &str| {
            let text =
                format!("type,order,payment,sku,quantity,seats,replaces\npayment,a,p1,gala,1,A-1,\npayment,b,p2,gala,1,A-1,{replaces}\n");
            read_text(&text).unwrap()[0]["order"].clone()
        };
        assert_eq!([sent(""), sent("a")], ["b", "a"]);
    }

    #[test]
    fn the_refund_of_a_difference_is_sent_with_its_exchange() {
        let text = "type,order,payment,sku,quantity,amount,refund,replaces\nrefund,a,p,,,400,rf-1,\npayment,b,p,tee,1,600,,a\n";
        let exchange = json!({
            "order": "b", "payment": "p", "replaces": "a", "lines": [{ "sku": "tee", "quantity": 1, "amount": 600 }],
            "returns": [{ "refund": "rf-1", "lines": [{ "sku": "", "quantity": 0, "amount": 400 }] }],
        });
        assert_eq!(read_text(text), Ok(json!([exchange])));
    }

    #[test]
    fn a_whole_refund_may_name_either_order_of_an_exchange() {
        let read_rows = |rows: &str| read_text(&format!("type,order,payment,sku,quantity,amount,replaces\npayment,a,p,cap,1,600,\n{rows}"));
        let equal = read_rows("payment,b,p,tee,1,600,a\nrefund,a,p,,,,\n").unwrap();
        assert_eq!([&equal[0]["refunded"], &equal[1]["refunded"]], [true, true]);

        let dearer = "payment,b,q,tee,1,900,a\npayment,b,q,,,300,\n";
        let cancelled = read_rows(&format!("{dearer}refund,b,p,,,,\nrefund,b,q,,,,\n")).unwrap();
        assert_eq!(cancelled[2], json!({ "order": "b", "payment": "p", "replaces": "a", "refunded": true }));
        let charged_back = read_rows(&format!("{dearer}refund,a,p,,,,\n")).unwrap_err();
        assert!(charged_back.contains("line 3: every payment"), "{charged_back}");
    }

    #[test]
    fn a_row_that_could_be_misread_refuses_the_file() {
        for (rows, fault) in [
            ("refund,a,p,,,500,", "line 2: a refund with an amount"),
            ("refund,a,p,,,500,rf-1", "difference of an exchange"),
            ("payment,a,p,tee,1,500,\npayment,a,p,cap,1,,", "only some rows"),
            ("payment,a,p,,,5,\npayment,a,p,,,6,", "line 3: an earlier row"),
            ("refund,a,p,tee,1,,", "needs its id"),
            ("refund,a,p,,1,,", "no sku"),
            ("payment,a,p,tee,1,5.00,", "whole number"),
            ("payment,a,p,tee,0,,", "1 or more"),
            ("payment,a,,tee,1,,", "needs an order and a payment"),
            ("chargeback,a,p,,,,", "neither payment nor refund"),
            ("payment,a,p,tee,1,,,more", "too many cells"),
            ("payment,a,p,tee,1,,\npayment,a,p,tee,1,,", "line 3: an earlier row"),
        ] {
            let error = read_text(&format!("type,order,payment,sku,quantity,amount,refund\n{rows}\n")).unwrap_err();
            assert!(error.contains(fault), "{rows}: {error}");
        }
        assert!(read_text("type,order,payment,status\n").unwrap_err().contains("is unknown"));
    }
}
