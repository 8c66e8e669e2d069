//! Tests that sheets are parsed correctly, or that the error names the wrong line.

mod applying;
mod encodings;
mod into_sale;
mod lists;
mod shops;
mod slips;
mod workbooks;

use proptest::prelude::*;

use super::hints::Hints;
use super::plan::{Action, Entry};
use super::sheet;
use super::source::Source;
use crate::sheet::cells;

const OWN: &str = include_str!("../fixtures/own.csv");

fn entries(text: impl AsRef<[u8]>) -> Vec<Entry> {
    sheet::read(text.as_ref(), &Hints::default()).unwrap().entries
}

/// Line, action, SKU and stock of each entry.
fn outline(text: impl AsRef<[u8]>, hints: &Hints) -> Vec<String> {
    let line = |entry: &Entry| format!("{} {:?} {} {}", entry.line, entry.action, entry.sku, crate::output::or_dash(entry.stock));
    sheet::read(text.as_ref(), hints).unwrap().entries.iter().map(line).collect()
}

fn refusal(text: impl AsRef<[u8]>) -> String {
    sheet::read(text.as_ref(), &Hints::default()).unwrap_err().to_string()
}

fn at(location: &str) -> Hints {
    Hints { location: Some(location.into()), ..Hints::default() }
}

#[test]
fn columns_that_are_not_read_are_named() {
    let unread = |text: &str| sheet::read(text.as_bytes(), &Hints::default()).unwrap().unread_columns;
    assert_eq!(unread("SKU,Closes at,,Title,Stock,Price\nslot,noon,,Slot,4,9"), ["Closes at", "Price"]);
    let (headings, rows) = include_str!("../fixtures/woocommerce.csv").split_once('\n').unwrap();
    assert_eq!(unread(&format!("{},Limit per buyer\n{rows}", headings.trim_end())), ["Limit per buyer"]);
}

#[test]
fn encoding_separator_line_ends_and_a_title_above_the_header_change_nothing() {
    for (separator, end) in [",", ";", "\t"].into_iter().flat_map(|separator| ["\n", "\r\n", "\r"].map(|end| (separator, end))) {
        let text = format!("Stock, autumn; final\n\n{}", OWN.replace(',', separator)).replace('\n', end);
        let marked = format!("\u{feff}{text}");
        let files = [
            text.replace('ü', "u\u{308}").into_bytes(),
            encoding_rs::WINDOWS_1252.encode(&text).0.into_owned(),
            marked.encode_utf16().flat_map(u16::to_le_bytes).collect(),
            marked.encode_utf16().flat_map(u16::to_be_bytes).collect(),
            marked.into_bytes(),
        ];
        for entries in files.map(entries) {
            let read: Vec<_> = entries.iter().map(|entry| (entry.line, entry.sku.as_str(), entry.stock)).collect();
            assert_eq!(read, [(4, "tee-m", Some(500)), (5, "mütze", Some(1200)), (6, "00123", Some(0))], "{text:?}");
            assert_eq!(entries[1].title.as_deref(), Some("Mütze für 20 €"));
        }
    }
}

#[test]
fn shopify_inventory_gives_the_available_units_of_one_location() {
    let text = include_str!("../fixtures/shopify-inventory.csv");
    assert_eq!(outline(text, &at("warehouse")), ["2 New tee-m 480", "4 New cap 0", "6 Skipped  -"]);
    assert_eq!(outline(text, &at("Pop-up")), ["3 New tee-m 30", "5 Skipped cap -"]);
    for hints in [Hints::default(), at("Attic")] {
        assert!(sheet::read(text.as_bytes(), &hints).unwrap_err().to_string().contains("Pop-up; Warehouse"));
    }
    assert_eq!(outline("Handle,Option1 Value,SKU,Warehouse,Pop-up\ntee,M,tee-m,480,30", &at("Pop-up")), ["2 New tee-m 30"]);
}

#[test]
fn shopify_variants_get_the_title_of_their_product_and_a_warning_about_backorders() {
    let old = include_str!("../fixtures/shopify-products.csv");
    let new = old.replace("Handle", "URL handle").replace("Variant ", "").replace("Qty", "quantity");
    for text in [old, &new.replace("Inventory Policy", "Continue selling when out of stock")] {
        assert_eq!(outline(text, &Hints::default()), ["2 New tee-m 500", "4 New 00124 300", "6 Skipped download -"]);
        let entries = entries(text);
        assert_eq!(entries[1].title.as_deref(), Some("Tour shirt / L"));
        assert!(entries[0].note.is_empty() && entries[1].note.contains("backorders"));
    }
}

#[test]
fn woocommerce_counts_shared_stock_once() {
    let text = include_str!("../fixtures/woocommerce.csv");
    assert_eq!(outline(text, &Hints::default()), ["2 New tee 800", "3 Skipped tee-m -", "4 New +one 0", "5 Skipped download -"]);
}

#[test]
fn pretix_is_read_in_other_languages_and_with_dates() {
    assert_eq!(outline(include_str!("../fixtures/pretix.csv"), &Hints::default()), ["2 New Standing room 1850", "3 Skipped Live stream -"]);
    let series = "Bezeichnung;Aktuell verfügbar;Beginn\nSaal;80;2027-01-08 20:00:00\nSaal;Unendlich;2027-01-09 20:00:00";
    assert_eq!(outline(series, &Hints::default()), ["2 New Saal 2027-01-08 20:00:00 80", "3 Skipped Saal 2027-01-09 20:00:00 -"]);
}

#[test]
fn naming_the_columns_does_not_make_an_export_an_own_sheet() {
    let hints = Hints { sku_column: Some("id".into()), stock_column: Some("stock".into()), ..Hints::default() };
    let plan = sheet::read(include_bytes!("../fixtures/woocommerce.csv"), &hints).unwrap();
    assert_eq!((plan.source, plan.entries[0].sku.as_str()), (Source::Woocommerce, "11"));
}

#[test]
fn a_sum_and_a_repeated_header_are_no_skus() {
    assert_eq!(outline("sku,qty\na,1,\nsku,qty\n,\nTotal:,1", &Hints::default()), ["2 New a 1", "5 Skipped Total: -"]);
}

#[test]
fn a_wrong_line_is_named_with_its_cause() {
    for (row, cause) in [
        ("a,2", "line 2 has this SKU too"),
        ("4.01E+12,2", "rounded"),
        ("delivery,+200", "write the total"),
        ("#REF!,2", "formula"),
        ("b\u{1b}[2J,2", "\"b\\u{1b}[2J\""),
        (",2", "no SKU"),
        ("b,", "not a whole number"),
        ("b,-2", "less than 0"),
        ("b,1.200", "1.200 is 1200 or 1.2: write it without the point"),
        ("b,1,200,", "more cells than headings"),
        ("b,2,\"12 inch\nc,3,Cap", "not closed"),
    ] {
        let entry = entries(format!("sku,stock,title\r\na,1\r\n\r\n{row}\r\n")).remove(1);
        assert!(entry.line == 4 && entry.action == Action::Wrong && entry.note.contains(cause), "{row}: {entry:?}");
    }
}

#[test]
fn thousands_that_fall_under_an_empty_heading_are_not_dropped() {
    let entries = entries("sku,stock,,\na,1,200,\nb,1,20,\n");
    assert_eq!([entries[0].action, entries[1].action], [Action::Wrong, Action::New]);
}

#[test]
fn a_file_that_cannot_be_read_says_what_to_do() {
    for (text, advice) in [
        ("", "empty"),
        ("PK\u{3}\u{4}", "CSV UTF-8"),
        ("s\0k\0u\0", "CSV UTF-8"),
        ("sku,stock", "no SKU below"),
        ("Autumn\nArtikel;Menge\na;1", "line 2 has no columns of SKUs and units"),
        ("sku,stock,qty\na,1,2", "several columns of units"),
        ("Handle,Variant SKU\na,a", "export the inventory"),
    ] {
        let error = sheet::read(text.as_bytes(), &Hints::default()).unwrap_err().to_string();
        assert!(error.contains(advice), "{text:?}: {error}");
    }
}

#[test]
fn numbers_are_read_only_if_they_have_one_meaning() {
    for text in ["1200", "1200.0", "1200,000", "1 200", "1\u{202f}200", "1'200", "1,200.00", "1.200,00", "=\"1200\""] {
        assert_eq!(cells::units(text, None), Ok(1200), "{text}");
    }
    assert_eq!(cells::units("1.200.000", None), Ok(1_200_000));
    for text in ["1,200", "5.000", "1.5", "12 34", "1.2.2027", "1.2E+3", "12 boxes", "-", ".", "1000000000001", "99999999999999999999"] {
        assert!(cells::units(text, None).is_err(), "{text}");
    }
}

#[test]
fn a_wide_row_or_a_long_cell_takes_little_memory_and_is_never_misread() {
    let [commas, digits, words, marks] = [",", "0", "a ", "\u{301}"].map(|part| part.repeat((1 << 20) / part.len()));
    for (text, outcome) in [
        (commas.clone(), Err("no columns of SKUs and units")),
        (format!("sku,stock{commas}x\na,1"), Err("more than 16384 columns")),
        (format!("sku,stock{commas}\r\na,1{commas}"), Ok(Action::New)),
        (format!("sku,stock\na,1{commas}x"), Ok(Action::Wrong)),
        (format!("sku,stock\na,{digits}7"), Ok(Action::Wrong)),
        (format!("sku,stock\n{}a,7", " ".repeat(1 << 20)), Ok(Action::Wrong)),
        (format!("sku,stock\na{marks},7"), Ok(Action::Wrong)),
        (format!("sku,title,stock\na,\"{words}\",7"), Ok(Action::New)),
    ] {
        let mut read = Err(sheet::SheetError::TooManyRows);
        let peak = allocation_counter::measure(|| read = sheet::read(text.as_bytes(), &Hints::default())).bytes_max;
        assert!(peak < 4 * text.len() as u64, "{peak} bytes for {text:.30}");
        match (read, outcome) {
            (Ok(plan), Ok(action)) => assert_eq!(plan.entries.iter().map(|entry| entry.action).collect::<Vec<_>>(), [action], "{text:.30}"),
            (Err(error), Err(reason)) => assert!(error.to_string().contains(reason), "{error}"),
            (read, _) => panic!("{text:.30}: {read:?}"),
        }
    }
}

proptest! {
    #[test]
    fn cells_are_those_of_the_csv_crate(text in "[aü,,\"\n]{0,40}") {
        let records = csv::ReaderBuilder::new().has_headers(false).flexible(true).from_reader(text.as_bytes()).into_records();
        let cells = records.map(|record| record.unwrap().iter().map(|cell| cell.trim().to_owned()).collect::<Vec<_>>());
        let expected: Vec<_> = cells.filter(|cells| cells.iter().any(|cell| !cell.is_empty())).collect();
        prop_assert_eq!(crate::sheet::text::rows(&text, b',').map(|row| row.cells).collect::<Vec<_>>(), expected);
    }

    #[test]
    fn whatever_is_planned_is_acceptable_to_the_cluster(rows in "[a0-2ü,,;.'\"=+E \t\r\n\u{a0}\u{feff}-]{0,80}") {
        let plan = sheet::read(format!("sku,stock,title\n{rows}").as_bytes(), &Hints::default());
        for entry in plan.iter().flat_map(|plan| &plan.entries).filter(|entry| entry.action == Action::New) {
            prop_assert!(holdfast_inventory::check_sku_text(&entry.sku).is_ok() && entry.stock.is_some());
            prop_assert!(!entry.title.iter().any(|title| title.contains(char::is_control)));
        }
    }
}
