//! Tests that a file of orders is parsed correctly, or that the error names the wrong line. Tests that need a cluster are in
//! `tests/system/order_import.rs`.

mod advice;
mod cancels;

use std::fmt::Write as _;

use clap::Parser;
use holdfast_api::{OrderPage, Time};
use holdfast_node_export::csv;
use holdfast_node_export::orders::Export;
use proptest::prelude::*;
use serde_json::json;

use super::choices::Scope;
use super::columns::Hints;
use super::dates::{DateOrder, Dates};
use super::entry::{Action, Entry};
use super::read;
use super::sheet::Sheet;
use crate::order::show;
use crate::sheet::limits::BLOCK_BYTES;
use crate::spreadsheet::Target;
use crate::values::read_zone;

const HEAD: &str = "Order,Status,Email,SKU,Quantity\n";
/// The current time for these tests, in the year 2033.
const NOW: Time = Time(2_000_000_000_000);

#[derive(Parser)]
struct Options {
    #[command(flatten)]
    hints: Hints,
}

/// `--sale` stands for the SKUs `tee` and `cap`.
fn prepared(options: &str, bytes: impl AsRef<[u8]>) -> (tempfile::NamedTempFile, Hints) {
    // A `~` stands for a space within a value.
    let words = ["x"].into_iter().chain(options.split_whitespace()).map(|word| word.replace('~', " "));
    let (file, mut hints) = (tempfile::NamedTempFile::new().unwrap(), Options::parse_from(words).hints);
    std::fs::write(&file, bytes).unwrap();
    hints.choices.scope = hints.choices.sale.first().map(|_| Scope::new(&["tee".into(), "cap".into()], Vec::new()));
    (file, hints)
}

fn entries(options: &str, bytes: impl AsRef<[u8]>) -> Result<Vec<Entry>, String> {
    let (file, hints) = prepared(options, bytes);
    let orders = Sheet::open(file.path(), &hints).and_then(|sheet| read::orders(&sheet, &hints, NOW)).map_err(|error| error.to_string())?;
    Ok(orders.changes.entries().unwrap().chain(orders.others.entries().unwrap()).map(Result::unwrap).collect())
}

fn outline(options: &str, bytes: impl AsRef<[u8]>) -> Vec<String> {
    let line =
        |it: Entry| format!("{} {} {} {} {}", it.line, it.id, it.action.word(), it.buyer, show::lines(&it.lines)).trim_end().to_owned();
    entries(options, bytes).unwrap().into_iter().map(line).collect()
}

#[test]
fn a_column_that_an_option_reads_is_not_listed_as_unread() {
    let text = "Order,Status,Email,SKU,Quantity,Gone at,Flag,Event,Colour\n1,paid,ann,tee,1,,,gala,red\n";
    let (file, hints) = prepared("--unpaid-if Gone_at --unpaid-if Flag=x --where Event=gala", text);
    assert_eq!(Sheet::open(file.path(), &hints).unwrap().header.unread(), ["Colour"]);
}

#[test]
fn the_rows_of_an_order_are_joined_wherever_they_are() {
    let text =
        format!("{HEAD}7,paid,ann,tee,2\n8,Refunded,bob,tee,1\n9,PAID,cy,cap,1\n9,,,pin,3\n#007,,ann,cap,1\n7.0,paid,,tee,1\nTotal,,,,9\n");
    assert_eq!(outline("", &text), ["3 8 unpaid", "4 9 new cy cap:1 pin:3", "2 7 new ann tee:3 cap:1", "8  skipped"]);
    for id in ["1001", "１００１", "1\u{a0}001", "\"1,001\""] {
        assert_eq!(outline("", format!("{HEAD}{id},paid,ann,tee,1\n")), ["2 1001 new ann tee:1"]);
    }
    let tickets = "Order,Buyer,SKU\n1,ann,day\n1,ann,day\n";
    assert_eq!(outline("--all-paid --one-unit-per-row", tickets), ["2 1 new ann day:2"]);
    assert_eq!(outline("--all-paid", "Order,Buyer,SKU,Seat\n1,ann,hall,A-1\n1,ann,hall,\"A-2, A-3\"\n"), ["2 1 new ann hall:3"]);
}

#[test]
fn one_wrong_row_makes_its_whole_order_wrong() {
    for (row, note) in [
        ("1,paid,bob,cap,1", "another buyer"),
        ("1,paid,ann,tee,2", "repeats an earlier one"),
        ("1,paid,ann,cap,1.5", "not a whole number"),
        ("1,paid,ann,cap,-1", "returns more units"),
        ("1,paid,ann,cap,1001", "1 to 1000 units"),
        ("1,paid,ann,cap,", "no units"),
        ("1,paid,ann,,1", "no SKU"),
        ("1,paid,ann,4.01E+12,1", "rounded"),
        ("1,paid,Ann Lee,cap,1", "--buyer-column"),
        ("1,processing,ann,cap,1", "--paid processing or --unpaid processing"),
    ] {
        let read = entries("", format!("{HEAD}1,paid,ann,tee,2\n{row}\n2,paid,bob,tee,1\n")).unwrap();
        assert!(read[0].action == Action::Wrong && read[0].note.starts_with("line 3: ") && read[0].note.contains(note), "{read:?}");
        assert_eq!((read.len(), read[1].action), (2, Action::New));
    }
    assert_eq!(
        outline("--paid Processing --unpaid paid", format!("{HEAD}1,processing,a,tee,1\n2,paid,b,tee,1")),
        ["2 1 new a tee:1", "3 2 unpaid"]
    );
}

#[test]
fn an_order_that_looks_cancelled_enters_only_if_asked() {
    for (heading, no, yes) in [
        ("Refunded", "EUR 0.00", "9.50"),
        ("Cancelled_at", "NULL", "2025-05-02"),
        ("Void_Status", "Not voided", "Voided"),
        ("Chargeback", "FALSE", "x"),
        ("Ticket_status", "shipped", "Canceled"),
    ] {
        let text = format!(
            "Order,Status,Buyer,SKU,Qty,Refundable,{heading},Total\n1,paid,a,tee,1,yes,{no},5\n2,paid,b,tee,1,,{yes},9.50\n2,,,cap,1,,,\n"
        );
        let unpaid = format!("--unpaid-if {heading}{}", if no == "shipped" { "=Canceled" } else { "" });
        // The status of a ticket says nothing about the next row.
        let marked = if no == "shipped" { "3 2 wrong" } else { "3 2 unpaid" };
        for (option, second) in [("", "3 2 wrong"), (&unpaid, marked), (&format!("--paid-despite {heading}"), "3 2 new b tee:1 cap:1")] {
            assert_eq!(outline(option, &text), ["2 1 new a tee:1", second], "{heading}");
        }
    }
    let text = "Order,Buyer,SKU,Qty,Return Status\n1,a,,1,Returned\n1,a,tee,1,\n2,b,cap,1,Returned\n2,b,tee,1,no\n";
    assert_eq!(outline("--all-paid --sale drop --unpaid-if ReturnStatus", text), ["2 1 wrong", "4 2 new b tee:1"]);
}

#[test]
fn the_rows_of_a_sale_keep_the_details_in_the_other_rows() {
    let text = "Name,Financial Status,Email,Lineitem sku,Lineitem quantity,Id\n#1,paid,Kim@x,,1,71\n#1,,,tee,2,\n#1,,,cap,0,\n\
                #2,odd,b,mug,1,72\n#3,refunded,c,mug,1,73\n#3,,,tee,1,\n#4,paid,,cap,1,74\n#5,paid,e,TEE,1,75\n";
    let expected = ["2 1 new kim@x tee:2", "5 2 outside", "6 3 unpaid", "8 4 new guest-4 cap:1", "9 5 new e TEE:1"];
    assert_eq!(outline("--sale drop --guests --lowercase-buyers", text), expected);
    assert!(entries("--sale drop", text).unwrap()[0].note.contains("--lowercase-buyers"));
    let events = "Order,Buyer,SKU,Qty,Event\n1,a,adult,1,Gala\n1,a,adult,2,Ball\n2,b,adult,1,Ball\n3,c,adult,1,Gala\n3,c,child,1,\n";
    assert_eq!(outline("--all-paid --where event=gala", events), ["2 1 new a adult:1", "4 2 outside", "5 3 wrong"]);
}

#[test]
fn an_id_that_a_spreadsheet_has_formatted_as_a_number_gets_a_note() {
    const OPTIONS: &str = "--payment-column Payment";
    let file = |buyer: &str, payment: &str| format!("Order,Status,Buyer,SKU,Qty,Payment\n1,paid,\"{buyer}\",tee,1,\"{payment}\"\n");
    let is_noted = |text: String| entries(OPTIONS, text).unwrap()[0].note.contains("thousands");
    for (id, is_formatted) in [("4,711", true), ("8.815.123", true), ("4'711", true), ("471", false), ("4711", false), ("4.71", false)] {
        assert_eq!([file(id, "p"), file("ann", id)].map(is_noted), [is_formatted; 2], "{id}");
    }
    // No id has a space, so that separator stops the order.
    for text in [file("4\u{a0}711", "p"), file("ann", "4\u{a0}711")] {
        assert_eq!(outline(OPTIONS, text), ["2 1 wrong"]);
    }
}

#[test]
fn returned_units_are_subtracted_and_a_variant_is_not_added_to_its_parent() {
    let text = format!("{HEAD}1,refunded,a,tee,-2\n1,paid,a,tee,3\n1,failed,a,tee,-1\n2,paid,b,tee,1\n2,,,tee,-1\nR3,refunded,c,tee,-1\n");
    assert_eq!(outline("", text), ["2 1 new a tee:1", "5 2 unpaid b", "7 R3 wrong"]);
    for (heading, parent, child) in [("Parent Item", "", "7"), ("Product Type", "configurable", "simple"), ("Price", "20", "0.00")] {
        let text = format!("Order,Status,Buyer,SKU,Qty,{heading}\n1,paid,a,tee,2,{parent}\n1,paid,a,tee,2,{child}\n");
        for (option, read) in [("", "2 1 wrong"), ("--same-sku once", "2 1 new a tee:2"), ("--same-sku add", "2 1 new a tee:4")] {
            assert_eq!(outline(option, &text), [read], "{heading}");
        }
    }
}

#[test]
fn what_could_be_misread_refuses_the_file_and_names_the_way_out() {
    for (text, advice) in [
        ("Order,Buyer,SKU,Qty\n1,a,tee,1".to_owned(), "--all-paid"),
        ("Order,Status,Buyer,SKU,Stück\n1,paid,a,tee,4".into(), "--units-column"),
        ("Name,Status,Buyer,SKU,Qty\n1,paid,a,tee,4".into(), "--id-column"),
        ("Order,Status,Customer,Email,SKU,Qty\n1,paid,a,b,tee,4".into(), "choose with --buyer-column"),
        ("Order,Status,Buyer,SKU,Qty,Payment\n1,paid,a,tee,4,PayPal".into(), "--payment-column"),
        ("Order,Status,Buyer,SKU,Qty,Payment\n1,paid,a,tee,4,19.90".into(), "--payment-column"),
        ("Order,Status,Buyer,SKU,Qty,Date\n1,paid,a,tee,4,2026-03-04".into(), "--time-zone"),
        ("Order,Status,Buyer,SKU,Qty,Date\n1,paid,a,tee,4,03/04/2026 10:00 UTC".into(), "--date-order"),
        (format!("{HEAD}1,paid,a,tee,4\n,,,cap,1\n"), "line 3: the row has nothing under \"Order\""),
        (format!("{HEAD}NULL,paid,a,tee,4\n"), "the row has nothing under"),
        (format!("{HEAD}1,paid,a,tee,1,200\n"), "more cells than headings"),
        (format!("{HEAD}1.23E+15,paid,a,tee,1\n"), "rounded"),
        (format!("{HEAD}1,paid,a,tee,4\n1,paid,a,ca"), "ends in the middle"),
        (format!("{HEAD}1,paid,a,\"tee,4\n2,paid,b,cap,1\n"), "not closed"),
        (format!("{HEAD}1,paid,a,tee,4\nOrder,Status,SKU,Email,Quantity\n"), "second header"),
    ] {
        let said = entries("", &text).unwrap_err();
        assert!(said.contains(advice), "{text}: {said}");
    }
}

#[test]
fn a_date_has_one_meaning_or_none() {
    let read = |order, column: &[&str]| {
        let mut dates = Dates::new(read_zone("Europe/Berlin").ok(), order);
        for cell in column {
            dates.survey(cell);
        }
        dates.read(column[0]).map(|time| time.to_string()).ok()
    };
    for column in [
        &["2026-03-04T13:05:00Z"][..],
        &["2026-03-04 14:05"],
        &["2026-03-04 08:05:00 -0500"],
        &["2026/3/4 14:05:00"],
        &["04.03.26 14:05"],
        &["3/4/26 2:05 PM", "12/31/25"],
        &["04/03/2026 14:05", "25/03/2026", "2026-01-02"],
        &["Wednesday, March 4th, 2026 at 2:05 pm"],
        &["4-Mar-26 13:05 GMT"],
        &["２０２６年3月4日 14:05"],
        &["1772629500"],
    ] {
        assert_eq!(read(None, column).as_deref(), Some("2026-03-04T13:05:00.000Z"), "{column:?}");
    }
    assert_eq!(read(Some(DateOrder::Ymd), &["26/03/04"]).as_deref(), Some("2026-03-03T23:00:00.000Z"));
    assert_eq!(read(Some(DateOrder::Mdy), &["25/03/2026"]), None);
    for column in [&["03/04/2026", "13/01/2026", "01/13/2026"][..], &["26/03/04"], &["46085"], &["2026-02-30"], &["2026-03-04 14:05 CST"]] {
        assert_eq!(read(None, column), None, "{column:?}");
    }
    let future = entries("", "Order,Status,Buyer,SKU,Qty,Date\n1,paid,a,tee,4,2040-01-01T00:00Z").unwrap();
    assert!(future[0].note.contains("in the future"));
}

#[test]
fn a_block_may_end_anywhere_in_a_row() {
    let rows = "1;paid;a;\"tée\";1;\"x\r\ny\"\r\n\r\n;;;\r\n2;paid;b;cap;2;\r\n";
    for cut in 0..rows.len() {
        let start = "Order;Status;Buyer;SKU;Qty;Note\r\n0;paid;z;pin;1;";
        let text = format!("{start}{}\r\n{rows}", "x".repeat(BLOCK_BYTES - start.len() - 2 - cut));
        assert_eq!(outline("", text), ["2 0 new z pin:1", "3 1 new a tée:1", "7 2 new b cap:2"], "{cut}");
    }
}

#[test]
fn the_encoding_of_a_long_file_is_judged_by_all_of_it() {
    let mut text = HEAD.to_owned();
    (0..BLOCK_BYTES / 16).for_each(|number| writeln!(text, "{number},paid,ann,tee,1").unwrap());
    text += "x,paid,bob,mütze,1\n";
    let (western, wide) = (encoding_rs::WINDOWS_1252.encode(&text).0.into_owned(), format!("\u{feff}{text}"));
    let last = format!("{} x new bob mütze:1", BLOCK_BYTES / 16 + 2);
    for bytes in [western.clone(), wide.encode_utf16().flat_map(u16::to_be_bytes).collect()] {
        assert_eq!(outline("", bytes).last(), Some(&last));
    }
    let joined = outline("", [&western[..], "y,paid,cy,mütze,1\n".as_bytes()].concat());
    assert_eq!(joined.last(), Some(&format!("{} y wrong", BLOCK_BYTES / 16 + 3)), "its UTF-8 is garbled in the file's encoding");
}

#[test]
fn an_own_export_is_read_as_it_is() {
    let (created, placed) = ("2026-03-04T13:05:00.123Z", "2025-01-02T03:04:05.678Z");
    let order = |id: &str, more: serde_json::Value| {
        let mut order = json!({ "id": id, "status": "confirmed", "buyer": "=ann", "created_at": created, "node": 1, "index": 2,
                                "lines": [{ "sku": "00417", "quantity": 2, "seats": ["A,1", "-2"], "from": "Jinan", "to": "Köln" }] });
        order.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
        order
    };
    let metadata = json!({ "a": [1, -2], "b": "O'Neil, '=1; +x" });
    let page: OrderPage = serde_json::from_value(json!({ "orders": [
        order("c", json!({ "replaces": "b", "reference": "1E+5; @x", "metadata": metadata, "placed_at": placed, "channel": "import" })),
        order("b", json!({ "status": "cancelled", "replaces": "a", "replaced_by": "c", "payment": "-pay" })),
        order("d", json!({ "buyer": "", "erased": true })),
        order("e", json!({ "retired": ["00417"] })),
    ] }))
    .unwrap();
    let folder = tempfile::tempdir().unwrap();
    for path in ["orders.csv", "orders.xlsx"].map(|name| folder.path().join(name)) {
        let (target, all) = (Target::file(&path), Export::default());
        let mut export = target.begin(&all.headings(), false).unwrap();
        all.records(&page).try_for_each(|(order, rows)| export.record(&order, rows)).unwrap();
        export.finish("order").unwrap();
        let [c, b, d, e] = &entries("", std::fs::read(&path).unwrap()).unwrap()[..] else { panic!("{path:?}") };
        let first = &page.orders[0];
        assert_eq!((&c.buyer, &c.lines, &c.reference), (&first.buyer, &first.lines, &first.reference));
        assert_eq!((&c.metadata, c.placed_at, d.placed_at), (&first.metadata, first.placed_at, Some(first.created_at)));
        assert_eq!(c.earlier.iter().map(|it| (&*it.id, it.payment.as_deref())).collect::<Vec<_>>(), [("b", Some("-pay")), ("a", None)]);
        assert_eq!((b.action, &*d.buyer, &d.reference, e.action), (Action::Unpaid, "erased-d", &None, Action::Wrong));
    }
}

proptest! {
    #[test]
    fn the_guards_against_formulas_are_undone(text in "[a ,;=+\"\t-]{0,12}") {
        prop_assert_eq!(csv::unguarded(&csv::guarded(&text)), text);
    }

    #[test]
    fn no_text_makes_the_reader_panic(rows in "[-0-9a,\"\n:/ .ü年]{0,80}") {
        drop(entries("--all-paid --time-zone UTC", format!("Order,Buyer,SKU,Seats,Date\n{rows}")));
    }
}
