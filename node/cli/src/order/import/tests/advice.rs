//! The advice of the first run imports the file. The files are invented, with the headings of real shops' exports.

use serde_json::json;

use super::super::ledger::{Ledger, Stock};
use super::super::needs;
use super::super::sheet::Sheet;
use super::{entries, outline, prepared};

/// The advice of a first run, in a cluster whose sale `drop` has `tee` and `cap`.
fn advice(text: &str) -> Vec<String> {
    let sku = |name: &str| {
        let sku = json!({ "sku": name, "sale": (name != "drop").then_some("drop"), "stock": 8, "available": 8, "held": 0, "confirmed": 0,
                          "mode": "sliced", "state": "open", "hold_ttl_ms": 0, "late_confirm": "refuse", "version": 1, "index": 1 });
        serde_json::from_str(&sku.to_string()).unwrap()
    };
    let (ledger, (file, hints)) = (Ledger::new(["drop", "tee", "cap"].map(sku).into(), Stock::Total), prepared("", text));
    needs::of(&Sheet::open(file.path(), &hints).unwrap(), &hints, Some(&ledger))
}

/// Takes the first alternative of each piece of advice.
fn followed(text: &str) -> Vec<String> {
    let first = |advice: &String| {
        let option = advice.split(" or ").next().unwrap().split(", ").next().unwrap().replace("ZONE", "UTC").replace(" ''", "=");
        option.split('\'').zip(0..).map(|(piece, at)| if at % 2 == 1 { piece.replace(' ', "~") } else { piece.to_owned() }).collect()
    };
    outline(&advice(text).iter().map(first).collect::<Vec<String>>().join(" "), text)
}

#[test]
fn one_run_finds_all_options_that_a_file_needs() {
    let text = "Order,Id,Status,Customer,Email,SKU,Qty,Date,Payment,Voided,Price\n1,7,processing,,,tee,1.000,03/04/2026,Card,,5\n\
                1,7,,,,tee,1.000,,,,0\n1,7,,,,,1,,,,2\n2,8,paid,b,b,tee,1,,Card,yes,5\n";
    assert_eq!(followed(text), ["2 1 new guest-1 tee:1", "5 2 unpaid"]);
}

#[test]
fn an_export_of_shopify_needs_no_choice_of_payments() {
    let head = "Name,Email,Financial Status,Created at,Lineitem quantity,Lineitem name,Lineitem sku,Payment Reference,Id,Payment ID,Total,\
                Refunded Amount\n";
    let text = format!("{head}#1,a@x,paid,2026-03-04 14:05:00 +0100,2,Shirt,tee,c71.1,9,r1,40.00,0.00\n#1,a@x,,,1,Cap,cap,,,,,\n");
    assert_eq!(advice(&text), [""; 0]);
    assert_eq!(entries("", &text).unwrap()[0].payment.as_deref(), Some("c71.1"));

    let tipped = format!("{head}#2,,partially_refunded,,1,Tip,,c72.1,8,r2,45.00,5.00\n#2,,,,2,Shirt,tee,,,,,\n");
    assert_eq!(followed(&tipped), ["2 2 new guest-2 tee:2"]);
    let without_skus = format!("{head}#3,c@x,paid,,2,tee,,c73.1,7,r3,40.00,0.00\n");
    assert_eq!(advice(&without_skus), ["--sku-column 'Lineitem name'"]);
    assert_eq!(followed(&without_skus), ["2 3 new c@x tee:2"]);
    let unknown = advice(&without_skus.replace("tee", "Shirt")).join("; ");
    assert!(unknown.contains("--sku-column") && !unknown.contains("--sale"), "{unknown}");
}

#[test]
fn the_advice_names_the_columns_and_what_their_cells_need() {
    for (text, orders) in [
        (
            "increment_id,status,customer_email,created_at,grand_total,total_canceled,item:sku,item:product_type,item:qty_canceled,\
             item:qty_invoiced,item:qty_ordered,item:tax_canceled\n\
             7,processing,a@x,2026-03-04 14:05:00,90.0000,30.0000,tee,configurable,1.0000,2.0000,3.0000,4.7900\n\
             7,,,,,,cap,simple,0.0000,1.0000,1.0000,0.0000\n7,,,,,,tee,simple,0.0000,2.0000,3.0000,0.0000\n",
            &["2 7 new a@x tee:2 cap:1"][..],
        ),
        (
            "Order Number,Order Status,Order Date,Email (Billing),SKU,Quantity (- Refund),Order Refund Amount,Order Total Amount,\
             Order Total Amount (- Refund)\n7,Processing,2026-03-04 14:05,a@x,tee,2,20,60,40\n8,On hold,2026-03-04 14:06,,cap,1,0,9,9\n",
            &["2 7 new a@x tee:2", "3 8 new guest-8 cap:1"],
        ),
        ("Order,Status,Buyer,SKU,Quantity,Quantity (- Refund)\n7,paid,a,tee,3,2\n", &["2 7 new a tee:2"]),
        (
            "Order #,Order Date,Email,Ticket Type,Attendee Status\n7,3/4/26 2:05 PM,a@x,tee,Attending\n\
             7,3/4/26 2:05 PM,a@x,tee,Attending\n",
            &["2 7 new a@x tee:2"],
        ),
        ("Order,Customer,Mail,Item,Pieces qty,Date,Seat\n7,Ann Lee,a@x,tee,2,soon,aisle\n", &["2 7 new a@x tee:2"]),
        ("Order,Customer,Mobile,SKU,Qty\n7,Ann Lee,+49 30 5550 100,tee,2\n", &["2 7 new +49305550100 tee:2"]),
        ("Order,Customer,SKU,Qty\n7,Ann Lee,tee,2\n7,Ann Lee,tee,2\n", &["2 7 new guest-7 tee:2"]),
    ] {
        assert_eq!(followed(text), orders, "{:?}", advice(text));
    }
}

#[test]
fn a_telephone_number_names_a_buyer() {
    for (cell, buyer) in [
        ("+1 (202) 555-0100", "+12025550100"),
        ("'+49 (0)30 5550100", "+49305550100"),
        ("020 7946 0100", "02079460100"),
        ("555-0100", "555-0100"),
    ] {
        let read = entries("--all-paid", format!("Order,Buyer,SKU,Qty\n1,{cell},tee,1\n")).unwrap();
        assert_eq!((&*read[0].buyer, read[0].note.contains("telephone")), (buyer, cell != buyer));
    }
    assert_eq!(outline("--all-paid", "Order,Buyer,SKU,Qty\n1,12 34,tee,1\n"), ["2 1 wrong"]);
}
