//! What a request needs to end a paid order for another: a replacement that is confirmed at once, or the confirm of a pending exchange.

use holdfast_inventory::history::Origin;
use holdfast_inventory::{Former, OrderLine, OrderOption, OrderOptions, OrderRef, Status, Sums, mask_order};

use super::chain::Side;
use super::find::{self, Found};
use super::{any_age, house, refunds};
use crate::app::App;
use crate::gate::Caller;
use crate::port::Port;
use crate::reply::Reply;

/// The option with the content of the order to replace. `forgotten` may have the option of a read [at any age](any_age).
pub(super) fn former<P: Port>(app: &App<P>, old: &Found, forgotten: &OrderOptions) -> OrderOption {
    // Mask the order if its buyer was erased since the read, so that the name is not written to a log again.
    let mut content = (*old.order).clone();
    mask_order(&mut content, app.port.inventory().erased());
    Former::option(&content, &old.seats, forgotten.forgotten())
}

/// The options for the money of the confirmed order `old`, if one with these `lines` and `options` replaces it. A catch-up says
/// among the `options` that the difference is settled.
pub(super) async fn money<P: Port>(
    caller: &Caller<P>,
    old: &Found,
    earlier: &Side,
    lines: &[OrderLine],
    options: &OrderOptions,
) -> Result<OrderOptions, Reply> {
    if !caller.port.inventory().keeps_books() {
        return Ok(OrderOptions::NONE);
    }
    let (account, read) = refunds::account(caller, old, earlier).await?;
    let mut money = account.for_exchange(lines, options);
    if let Some(stated) = options.sums() {
        let sums = Sums { settled: stated.settled, ..Sums::clone(money.sums().unwrap_or(stated)) };
        money.set(OrderOption::Sums(sums.into()));
    }
    money.extend(read);
    Ok(money)
}

/// What a replacement with these `options` takes over from the paid order `old`: that the box office sold it, and how it was paid.
pub(super) fn inherited(old: &Found, options: &OrderOptions) -> Vec<OrderOption> {
    let is_of_box_office = match Origin::of(old.order.node, old.options()) {
        Origin::BoxOffice => true,
        Origin::Shop | Origin::WaitingLine | Origin::Import(_) => old.options().has(&OrderOption::OfBoxOffice),
    };
    let method = old.options().paid_with().filter(|_| options.paid_with().is_none()).map(OrderOption::PaidWith);
    method.into_iter().chain(is_of_box_office.then_some(OrderOption::OfBoxOffice)).collect()
}

/// Adds to the `options` of the confirm of `hold` what it needs to replace the order `old`.
pub(super) async fn complete<P: Port>(caller: &Caller<P>, hold: &Found, old: OrderRef, options: &mut OrderOptions) -> Result<(), Reply> {
    options.set(OrderOption::Pending(old));
    let (old, forgotten) = match any_age::read(caller, old).await {
        // Without the old order's content, apply releases the hold.
        Err(_) if find::is_lost(caller, old) => return Ok(()),
        read => read?,
    };
    options.set(former(caller, &old, &forgotten.into()));
    if old.status == Status::Confirmed {
        let (earlier, mut stated) = (Side::before(caller, &old).await?, hold.options().clone());
        stated.extend(options.iter().cloned());
        options.extend(money(caller, &old, &earlier, &hold.order.lines, &stated).await?.iter().cloned());
        options.extend(house::to_block(caller, &old).await?);
    }
    Ok(())
}
