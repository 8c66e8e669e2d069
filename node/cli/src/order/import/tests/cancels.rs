//! An order with some cancelled units enters with the rest, or is wrong.

use super::{entries, outline};

#[test]
fn a_column_of_cancelled_units_is_subtracted() {
    let text = "Order,Status,Email,SKU,Quantity,qty_canceled,qty_refunded\n1,complete,ann,cap,1,1,0\n1,,,tee,2,0,\n\
                2,complete,bob,tee,5,1.0000,-2\n3,complete,cy,tee,2,2,0\n4,complete,di,tee,2,2,1\n";
    for options in ["--subtract qty_canceled --subtract qty_refunded", "--unpaid-if qty_canceled --unpaid-if qty_refunded"] {
        assert_eq!(outline(options, text), ["2 1 new ann tee:2", "4 2 new bob tee:2", "5 3 unpaid cy", "6 4 wrong"], "{options}");
    }
    assert!(entries("", text).unwrap()[0].note.contains("--subtract qty_canceled or --paid-despite qty_canceled"));
    let seats = "Order,Buyer,SKU,Seats,Gone\n1,a,hall,A-1,1\n1,a,hall,A-2,0\n2,b,hall,\"B-1, B-2\",1\n";
    assert_eq!(outline("--all-paid --subtract Gone", seats), ["2 1 new a hall:1", "4 2 wrong"]);
    assert_eq!(entries("--all-paid --subtract Gone", seats).unwrap()[0].lines[0].seats, ["A-2"]);
}

#[test]
fn a_product_and_its_variant_are_cancelled_once() {
    for (parent, child) in [(1, 1), (1, 0), (0, 1)] {
        let text = format!("Order,Buyer,SKU,Qty,Type,Qty canceled\n1,a,tee,3,configurable,{parent}\n1,a,tee,3,simple,{child}\n");
        assert_eq!(outline("--all-paid --same-sku once --subtract Qty~canceled", text), ["2 1 new a tee:2"]);
    }
}

#[test]
fn the_other_rows_keep_the_status_and_the_details_of_a_cancelled_first_row() {
    let text = "Order,Status,Email,Payment,SKU,Qty,Voided\n1,paid,ann,pi_1,cap,1,yes\n1,,,,tee,2,no\n2,paid,bob,pi_2,cap,1,\n\
                2,,,,tee,2,yes\n3,pending,cy,pi_3,cap,1,yes\n3,,,,tee,2,no\n4,paid,di,pi_4,cap,1,yes\n4,,,,tee,2,\n";
    assert_eq!(outline("--unpaid-if Voided --guests", text), ["2 1 new ann tee:2", "4 2 new bob cap:1", "6 3 unpaid", "8 4 wrong"]);
    assert_eq!(entries("--unpaid-if Voided", text).unwrap()[0].payment.as_deref(), Some("pi_1"));
}

#[test]
fn a_partial_refund_leaves_no_order_out() {
    let text = "Order,Status,Email,SKU,Qty,Total,Refunded Amount\n1,paid,ann,tee,2,\"1,200.00\",4.90\n2,paid,bob,tee,2,40.00,40.00\n";
    assert_eq!(outline("--unpaid-if Refunded~Amount", text), ["2 1 wrong", "3 2 unpaid"]);
    assert_eq!(outline("--unpaid-if Refunded~Amount", text.replace("2,40.00", "2,#DIV/0!")), ["2 1 wrong", "3 2 wrong"]);
    let both = "--unpaid-if Refunded~Amount --paid-despite Refunded~Amount";
    assert_eq!(outline(both, text), ["2 1 new ann tee:2", "3 2 unpaid"]);
    assert_eq!(entries(both, text).unwrap()[1].note, "--unpaid-if leaves it out");
    for (heading, part, whole) in [("Refund~Status", "Partially refunded", "Refunded"), ("Item~refund~amount", "20", "20")] {
        let text = format!("Order,Buyer,SKU,Qty,Price,{}\n1,a,tee,3,20,{part}\n2,b,tee,1,20,{whole}\n", heading.replace('~', " "));
        assert_eq!(outline(&format!("--all-paid --unpaid-if {heading}"), text), ["2 1 wrong", "3 2 unpaid"], "{heading}");
    }
}

#[test]
fn money_leaves_an_order_out_only_if_it_is_the_total() {
    for (heading, cell, total, verdict) in [
        ("RefundedAmount", "4.90", "", "wrong"),
        ("ItemRefundAmount", "4.90", "40", "wrong"),
        ("Refunded", "5", "40", "wrong"),
        ("Refunded", "$4.90", "40", "wrong"),
        ("Refunded", "$40.00", "40", "unpaid"),
        ("Refunded", "1", "40", "unpaid"),
        ("Refunded", "02.05.2025", "", "unpaid"),
    ] {
        let column = if total.is_empty() { "Other" } else { "Total" };
        let text = format!("Order,Buyer,SKU,Qty,{column},{heading}\n1,a,tee,1,{total},{cell}\n");
        assert_eq!(outline(&format!("--all-paid --unpaid-if {heading}"), text), [format!("2 1 {verdict}")], "{heading} {cell}");
    }
}
