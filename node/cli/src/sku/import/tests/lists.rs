//! Tests that the console reads plain lists, and asks the user to choose the units column if a number may be a price.

use holdfast_api::ItemsPreview;

use super::super::preview;
use crate::upload::options;

fn preview(file: impl AsRef<[u8]>, given: &[&str]) -> ItemsPreview {
    preview::of(file.as_ref(), options(&given.iter().map(ToString::to_string).collect::<Vec<_>>(), &["--prefix=run"]).unwrap())
}

fn read(file: impl AsRef<[u8]>, given: &[&str]) -> Vec<String> {
    let preview = preview(file, given);
    assert_eq!(preview.problem, None);
    preview.entries.iter().map(|entry| format!("{} {} {}", entry.action, entry.sku, crate::output::or_dash(entry.stock))).collect()
}

#[test]
fn a_list_needs_neither_headings_nor_skus() {
    let both = ["new run-eu-41 80", "new run-eu-42½ 1200"];
    for list in ["EU 41, 80\nEU 42½, 1200", "EU 41\t80\nEU 42½\t1 200", "Größe;Bestand;Preis\nEU 41;80;9,99\nEU 42½;1200;9,99"] {
        assert_eq!(read(list, &[]), both, "{list}");
    }
    assert_eq!(read("a-1,Tee,5\na-2,Cap,6", &[]), ["new a-1 5", "new a-2 6"]);
    assert_eq!(read("SKU,Title,Units\na-1,Tee,5", &["--sku-column="]), ["new run-tee 5"]);
    assert_eq!(read("S,1\nM,2\nTotal,3", &[]), ["new run-s 1", "new run-m 2", "skipped Total -"]);
    assert_eq!(read("EU 41,1\neu-41,2\n!,3", &[]), ["wrong run-eu-41 -", "wrong run-eu-41 -", "wrong ! -"]);
    assert_eq!(read("Adult\nChild, 20", &["--units-optional"]), ["new run-adult -", "new run-child 20"]);
    assert_eq!(read("Adult\nChild, 20", &[])[0], "wrong run-adult -");
}

#[test]
fn a_column_that_may_be_a_price_is_asked_about() {
    for list in [
        "EU 41\t80\t180,00",
        "EU 41;80;180",
        "EU 41, €180",
        "EU 41;5\nEU 42;19.99",
        "a,b,1,2",
        "EU 41,1,200",
        "Item;Price 2026\nAdult;25",
        "Size,Price\nEU 41,180",
    ] {
        let asked = preview(list, &[]);
        assert!(asked.problem.is_some_and(|problem| problem.contains("--stock-column")) && asked.entries.is_empty(), "{list}");
    }
    let outline = preview("EU 41\t80\t180,00", &[]).outline;
    assert_eq!((outline.headings[1].as_str(), outline.examples[1].as_str()), ("Column 2", "80"));
    assert_eq!(read("EU 41\t80\t180,00", &["--stock-column=Column 2"]), ["new run-eu-41 80"]);
    assert_eq!(read("Adult,25,100\nChild,10,50", &["--stock-column=Column 3"]), ["new run-adult 100", "new run-child 50"]);
    assert_eq!(read("EU 40,5\nEU 41,1,200", &[])[1], "wrong  -");
    assert!(preview("EU 41,1,200", &["--stock-column=Column 2"]).entries[0].note.contains("1,200 units"));
    assert_eq!(preview("SKU,Stock,Title\ntee,1,200", &[]).entries[0].note, "if you mean 1,200 units, leave out the comma");
}

#[test]
fn an_export_of_a_shop_is_read_as_by_the_command_line() {
    let file = include_str!("../fixtures/shopify-inventory.csv");
    let asked = preview(file, &[]);
    assert!(asked.problem.unwrap().contains("--location"));
    assert_eq!((asked.shop.as_deref(), asked.outline.locations.len()), (Some("Shopify inventory"), 2));
    assert_eq!(read(file, &["--location=warehouse"]), ["new tee-m 480", "new cap 0", "skipped  -"]);
    assert!(preview(include_str!("../fixtures/square.csv"), &[]).problem.unwrap().contains("choose one with --location"));
    assert!(preview("Title,Variant SKU,Quantity\nTee,tee,5", &[]).problem.unwrap().contains("export the inventory"));
}
