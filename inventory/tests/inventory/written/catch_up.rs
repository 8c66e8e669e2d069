//! Pins the bytes of what a catch-up writes.

use holdfast_inventory::catch_up::{CatchUpCommand, Operated, Restore};
use holdfast_inventory::*;

use super::hex;

#[test]
fn they_are_written_as_they_always_were() {
    let order = OrderRef { index: LogIndex(13), position: 0 };
    let options = [OrderOption::Repeats(Some(order)), OrderOption::Repeats(None), OrderOption::Was(order)];
    assert_eq!(options.map(|option| hex(&codec::encode(&option))), ["30010d00", "3000", "310d00"]);

    let change = Operated::new(&OperatorCommand::SetSale { sku: SkuId(1), open: true }, 2, Stamp(7)).unwrap();
    for (command, bytes) in [
        (CatchUpCommand::Repeat { event: order, change }, "23000d00020303010107"),
        (CatchUpCommand::Expire { order, event: None }, "23010d0000"),
        (CatchUpCommand::Extend { order, event: order, left: Millis(7) }, "23020d000d0007"),
        (CatchUpCommand::Finish { digest: 9 }, "230309"),
        (CatchUpCommand::End { discard_later: true }, "230401"),
        (CatchUpCommand::NotePayments { count: 3 }, "230503"),
    ] {
        assert_eq!(hex(&codec::encode(&OperatorCommand::CatchUp(command))), bytes);
    }

    let restore = Restore { cluster: 1, index: LogIndex(2), digest: 3, first: LogIndex(4), through: Some(LogIndex(5)), is_repeated: true };
    assert_eq!(hex(&codec::encode(&(restore, Doubt::Restored))), "0102030401050109");
}
