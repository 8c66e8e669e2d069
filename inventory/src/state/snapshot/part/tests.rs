//! Tests of record lists that are too long for one part, and of parts that announce more records than they contain.

use super::*;
use crate::codec::MAX_DECODED_BYTES;
use crate::fast_codec::Onto;
use crate::state::limits::SNAPSHOT_PART_BYTES;
use crate::state::tables::records::Bought;

#[test]
fn a_page_of_buyers_of_many_skus_is_read_back_from_several_parts() {
    let bought = |sku| Bought { sku: SkuId(sku), units: 70_000 };
    let buyer = |hash| {
        let more = (1..5_000).map(bought).collect();
        (BuyerHash(hash), Buyer { keys: 1, latest: Packed(1), first: Some(bought(0)), more: Some(Box::new(more)) })
    };
    let buyers: Vec<_> = (0..512).map(buyer).collect();
    let mut bytes = Vec::new();
    PartsOnto(&mut bytes).buyers(&buyers);
    assert!(bytes.len() > MAX_DECODED_BYTES, "{} bytes show nothing", bytes.len());

    let (mut read, mut rest) = (Vec::new(), &bytes[..]);
    while let Some((length, after)) = rest.split_first_chunk::<LENGTH_BYTES>() {
        let (part, after) = after.split_at(usize::try_from(u64::from_le_bytes(*length)).expect("a length"));
        assert!(part.len() < 2 * SNAPSHOT_PART_BYTES);
        match Part::read(part) {
            Ok(Part::Buyers(records)) => read.extend(records),
            other => panic!("{other:?}"),
        }
        rest = after;
    }
    assert_eq!(read, buyers);
}

#[test]
fn an_announced_number_of_records_that_do_not_follow_is_refused() {
    let mut bytes = vec![HELD];
    Onto(&mut bytes).number(7);
    Onto(&mut bytes).number(u64::MAX);
    assert!(Part::read(&bytes).is_err());
}
