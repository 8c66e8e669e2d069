//! Pins the bytes of amounts, of the sums of a record, and of what else the books and pending exchanges write.

use std::sync::Arc;

use holdfast_inventory::*;

use super::hex;

#[test]
fn they_are_written_as_they_always_were() {
    let (order, sku) = (OrderRef { index: LogIndex(13), position: 0 }, SkuId(1));
    let (line, share) = (PricedLine { sku, units: 2, amount: 8 }, Share { order, amount: 7 });
    let sums = Arc::new(Sums { parts: Some(vec![share]), refunded: vec![share], settled: Some(Settled::Payment(order)) });
    let record = RefundDue::new(RefundId(8), order, RefundReason::Exchange);
    let exchange = ExchangeBooks { payments: ChainPayments::default(), refund: Some(record.clone()) };
    for (option, bytes) in [
        (OrderOption::Paid(Amounts { amount: 9, lines: [line].into_iter().collect() }.into()), "230901010208"),
        (OrderOption::Value([line].into()), "2401010208"),
        (OrderOption::PaidWith(PaymentMethod::Transfer), "2502"),
        (OrderOption::OfBoxOffice, "26"),
        (OrderOption::Honoured, "27"),
        (OrderOption::Sums(Arc::clone(&sums)), "2801010d0007010d000701010d00"),
        (OrderOption::BooksRead(order.index), "290d"),
        (OrderOption::Exchange(exchange.into()), "2a00000001080d000600000000000000"),
        (OrderOption::BuyerRead(BuyerRead { read_at: order.index, latest: Some(order), orders: vec![order] }.into()), "2b0d010d00010d00"),
        (OrderOption::Pending(order), "2c0d00"),
        (OrderOption::Reserved([OrderLine { sku, units: 2 }].into()), "2d010102"),
    ] {
        assert_eq!(hex(&codec::encode(&option)), bytes, "{option:?}");
    }

    let event = Event { position: 3, kind: EventKind::of_refund(RefundDue { sums: Some(sums), ..record }) };
    let mut bytes = Vec::new();
    codec::encode_event_onto(&event, &mut bytes);
    assert_eq!(hex(&bytes), "0310080d0006000000000000000101010d0007010d000701010d00");
    assert_eq!(codec::decode::<Event>(&bytes).unwrap(), event);

    let decision = (Decision::Settled { spared: vec![sku], whole_orders: true }, Ruling::Settled, Ruling::SettledWhole);
    let doubts = [Doubt::Unpaid, Doubt::Split, Doubt::Unvalued, Doubt::Exchanged, Doubt::Earlier];
    assert_eq!([hex(&codec::encode(&decision)), hex(&codec::encode(&doubts))], ["020101010405", "0405060708"]);
}
