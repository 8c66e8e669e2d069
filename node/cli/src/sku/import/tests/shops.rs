//! Tests that importing a shop's export takes the remaining units, and only of products that are for sale.

use super::*;

const SHOPIFY: &str = "Handle,Title,Option1 Value,Variant SKU,Variant Inventory Qty,Status,Published\n";

fn notes(text: &str) -> Vec<String> {
    entries(text).into_iter().map(|entry| entry.note).collect()
}

#[test]
fn magento_products_are_an_export_with_each_article_once() {
    let text = include_str!("../fixtures/magento-products.csv");
    assert!(sheet::read(text.as_bytes(), &Hints::default()).unwrap().source.is_shop());
    let new: Vec<String> = outline(text, &Hints::default()).into_iter().filter(|line| !line.contains("Skipped")).collect();
    assert_eq!(new, ["2 New tee-m 480", "9 New flag 0"]);
    let causes = ["", "store view", "its parts", "disabled", "its parts", "disabled", "sold out", "", "does not limit"];
    assert!(notes(text).iter().zip(causes).all(|(note, cause)| note.contains(cause)), "{:?}", notes(text));
}

#[test]
fn magento_sources_and_square_give_the_units_of_one_location() {
    let (magento, square) = (include_str!("../fixtures/magento-sources.csv"), include_str!("../fixtures/square.csv"));
    assert_eq!(outline(magento, &at("default")), ["2 New tee-m 480", "3 Skipped pin -"]);
    assert_eq!(outline(square, &at("hall")), ["2 New tee-m 480", "3 New cap 0", "4 Skipped pin -", "5 Skipped album -"]);
    assert_eq!(outline(square, &at("Hall 2"))[..2], ["2 Skipped tee-m -", "3 New cap 5"]);
    for text in [magento, square] {
        assert!(refusal(text).contains("--location"));
    }
    assert_eq!(outline("source_code,sku,quantity\nhall,a,1\nHALL,b,2\n", &Hints::default()), ["2 New a 1", "3 New b 2"]);
    let titles: Vec<_> = sheet::read(square.as_bytes(), &at("Hall")).unwrap().entries.into_iter().filter_map(|entry| entry.title).collect();
    assert_eq!(titles[..2], ["Tour shirt / M", "Cap"]);
}

#[test]
fn variants_of_a_product_that_is_not_for_sale_stay_off_sale_in_any_order() {
    let shopify =
        format!("{SHOPIFY}tee,,L,tee-l,3,,\ncap,Cap,,cap,4,active,true\ntee,Tee,M,tee-m,5,Draft,TRUE\npin,Pin,,pin,6,active,FALSE\n");
    assert_eq!(outline(&shopify, &Hints::default()), ["2 Skipped tee-l -", "3 New cap 4", "4 Skipped tee-m -", "5 Skipped pin -"]);
    assert_eq!(notes(&shopify)[0], "a draft in the shop");
    assert!(outline(&shopify, &Hints { include_off_sale: true, ..Hints::default() }).iter().all(|line| line.contains("New")));
    let woocommerce =
        "ID,SKU,Published,Stock,Backorders allowed?,Parent\n7,,'-1,,0,\n8,a,1,5,0,id:7\n9,b,0,2,0,\n10,c,1,5,0,b\n11,d,1,5,0,\n";
    assert_eq!(outline(woocommerce, &Hints::default()), ["3 Skipped a -", "4 Skipped b -", "5 Skipped c -", "6 New d 5"]);
}

#[test]
fn a_disabled_product_whose_variants_cannot_all_be_read_is_wrong() {
    let variants = "sku=tee-s|".repeat(crate::sheet::limits::MAX_CELL_BYTES);
    for (online, read) in [(1, "2 Skipped tee -"), (2, "2 Wrong tee -")] {
        let text = format!("sku,qty,product_online,configurable_variations\ntee,,{online},{variants}sku=tee-m\ntee-m,5,1,\n");
        assert_eq!(outline(text, &Hints::default())[0], read);
    }
}

#[test]
fn a_variant_does_not_get_the_title_of_another_product() {
    let sorted = format!("{SHOPIFY}cap,Cap,,cap,4,active,true\ntee,,L,tee-l,3,,\ntee,Tee,M,tee-m,5,active,true\ntee,,S,tee-s,2,,\n");
    let titles: Vec<String> = entries(sorted).into_iter().filter_map(|entry| entry.title).collect();
    assert_eq!(titles, ["Cap", "L", "Tee / M", "Tee / S"]);
}

#[test]
fn a_status_is_read_in_any_spelling_and_an_unknown_one_keeps_a_product_off_sale() {
    let magento = "sku,qty,product_online,is_in_stock\na,1,1.0,TRUE\nb,1,2.0,1.0\nc,1,1,0.0\nd,1,WAHR,FALSCH\n";
    assert_eq!(outline(magento, &Hints::default()), ["2 New a 1", "3 Skipped b -", "4 Skipped c -", "5 Skipped d -"]);
    let shopify = format!("{SHOPIFY}a,A,,a,1,ACTIVE,VRAI\nb,B,,b,1,Entwurf,\nc,C,,c,1,unlisted,\n");
    assert_eq!(outline(shopify, &Hints::default()), ["2 New a 1", "3 Skipped b -", "4 New c 1"]);
}

#[test]
fn repeats_count_once_if_they_agree_and_are_all_wrong_if_not() {
    let text = format!("{SHOPIFY}a,A,,mug,7,,\nb,B,,mug,7,,\nc,C,,pin,3,,\nd,D,,pin,4,,\ne,E,,pin,9,archived,\n");
    assert_eq!(outline(&text, &Hints::default()), ["2 New mug 7", "3 Skipped mug -", "4 Wrong pin -", "5 Wrong pin -", "6 Skipped pin -"]);
    let mut plan = sheet::read(text.as_bytes(), &Hints::default()).unwrap();
    assert!(plan.fault().unwrap().contains("--skip-wrong-lines"));
    plan.skip_wrong();
    assert_eq!((plan.fault(), plan.count(Action::New)), (None, 1));
    // In a user's own sheet, two equal rows may be two deliveries, so both are refused.
    assert_eq!(outline("sku,stock\na,5\na,5", &Hints::default()), ["2 Wrong a -", "3 Wrong a -"]);
}

#[test]
fn variants_without_a_sku_are_named_on_request() {
    let text = format!("{SHOPIFY}tee,Tee,S,,4,active,\ntee,,M,,9,,\ntee,,,,,,\ncap,Cap,Default Title,,2,active,\n");
    assert!(notes(&text).iter().all(|note| note.contains("--name-by-handle")));
    assert!(sheet::read(text.as_bytes(), &Hints::default()).unwrap().fault().unwrap().contains("no row to import: --name-by-handle"));
    assert_eq!(outline(&text, &Hints { name_by_handle: true, ..Hints::default() }), ["2 New tee-S 4", "3 New tee-M 9", "5 New cap 2"]);
}

#[test]
fn dates_of_pretix_that_begin_together_get_their_names() {
    let text = "Bezeichnung;Aktuell verfügbar;Termin;Beginn\nSaal;8;Jazz;1.5.\nSaal;8;Folk;1.5.\nSaal;6;Jazz;2.5.\n";
    assert_eq!(outline(text, &Hints::default()), ["2 New Saal 1.5. Jazz 8", "3 New Saal 1.5. Folk 8", "4 New Saal 2.5. 6"]);
}

#[test]
fn an_export_that_ends_inside_a_row_is_wrong_there() {
    assert_eq!(outline(format!("{SHOPIFY}a,A,,mug,120,active,true\nb,B,,pin,12"), &Hints::default()), ["2 New mug 120", "3 Wrong  -"]);
}

#[test]
fn a_translated_export_is_refused_until_its_source_is_named_and_its_drafts_stay_off_sale() {
    let named = |source| Hints { stock_column: Some("Scorte".into()), source, ..Hints::default() };
    for (barcode, cell) in [("", ""), ("\"GTIN, UPC, EAN o ISBN\",", ",")] {
        let text = format!(
            "ID,Tipo,SKU,{barcode}Nome,Pubblicato,In primo piano?,In stock?,Scorte\n1,simple,cap,{cell}Cap,1,0,1,4\n2,simple,pin,{cell}Pin,-1,0,1,9\n"
        );
        assert!(refusal(&text).contains("--stock-column") && refusal(&text).contains("--source woocommerce"));
        assert!(sheet::read(text.as_bytes(), &named(None)).unwrap_err().to_string().contains("--source woocommerce"));
        assert_eq!(outline(&text, &named(Some(Source::Woocommerce))), ["2 New cap 4", "3 Skipped pin -"]);
        assert_eq!(outline(&text, &named(Some(Source::Own))), ["2 New cap 4", "3 New pin 9"]);
    }
}

#[test]
fn an_export_that_is_not_understood_is_refused_with_advice() {
    let fault = |text: &str, source| sheet::read(text.as_bytes(), &Hints { source, ..Hints::default() }).unwrap().fault();
    let unknown = "Product ID,SKU,Stock,Visible\n1,cap,4,no\n";
    assert!(fault(unknown, None).unwrap().contains("--source own"));
    assert!(fault(unknown, Some(Source::Woocommerce)).unwrap().contains("add --include-off-sale"));
    assert_eq!((fault(unknown, Some(Source::Own)), fault("SKU,Stock\ncap,4\n", None)), (None, None));
    assert!(refusal("Item,Stock\nCap,4\n").contains("such as their titles"));
    assert!(sheet::read(b"SKU,Title,Stock\n,Cap,4\n", &Hints::default()).unwrap().fault().unwrap().contains("with --sku-column"));
}

#[test]
fn a_row_that_stands_for_several_variants_is_not_imported() {
    let text =
        "SKU,Title,Stock\n\"cap-s,cap-m\",Cap,9\ntee,Tee,5\ntee-s,S,2\ntee-m,M,3\n\"Jena, Ost\",,1\nmug,,7\nmug-red,,3\nmug-tan,,3\n";
    for (source, wrong) in [(None, &[2, 3][..]), (Some(Source::Own), &[])] {
        let mut plan = sheet::read(text.as_bytes(), &Hints { source, ..Hints::default() }).unwrap();
        plan.compare(&[], false, false);
        assert_eq!(plan.entries.iter().filter(|entry| entry.action == Action::Wrong).map(|entry| entry.line).collect::<Vec<_>>(), wrong);
    }
    assert!(notes("SKU,Title,Stock\n10,Tee,5\n11,Tee S,2\n12,Tee M,3\n")[0].contains("total of its variants"));
}
