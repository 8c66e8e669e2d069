//! The manual's page on what stops a sale, made from the table.

use super::table::{Caller, Cell, Exception, Reason, cell};
use crate::Level;

const HEAD: &str = "# What stops a sale

Each row is a reason why a SKU may not sell, and each column a call. A reason of a sale applies to all its goods. An empty cell means that the
call goes on. A call that takes units also needs free units, and must stay within the buyer's limits.

";

const FOOT: &str = "
* An *exchange* replaces an order, and takes no more units from its sale. Any other replacement counts as a new order. An exchange *adds nothing*
  if it has no more units of that SKU, if it takes house seats, or if the whole sale is past its closing time.
* An [entered order](sale-rules.md#entered-orders) that overrides none of `hours`, `presale` and `line` counts as a new order or an exchange. The door's
  key cannot override `presale` or `line`, nor `hours` before the opening.
* Waiting buyers stop a late confirm or an entered order only if they wait for its goods, or for capacity or seats that those goods share, and
  if too few units would be left for all of them. A pending draw always stops both.
* The queue of a presale stops the same calls while that presale runs, except for new orders and exchanges in another presale.
* *By rank*: only buyers with an earlier rank come first. A queue makes no offer before its draw, or of goods that it holds back.
* Goods are *over* once they are called off or past their closing time. A closing time that passes during a pause counts when the pause ends.
";

/// The page `docs/reference/selling.md`.
pub fn selling_reference() -> String {
    let row = |first: &str, cells: [String; 8]| format!("| {first} | {} |\n", cells.join(" | "));
    let columns = row("reason", Caller::ALL.map(|caller| title(caller).to_owned()));
    let reasons = Reason::OF_SKU.into_iter().chain(Reason::OF_LINE);
    let rows: String =
        reasons.map(|reason| row(label(reason), Caller::ALL.map(|caller| text(cell(reason, caller, Level::NEWEST))))).collect();
    format!("{HEAD}{columns}|{}\n{rows}{FOOT}", "---|".repeat(Caller::ALL.len() + 1))
}

fn title(caller: Caller) -> &'static str {
    match caller {
        Caller::Order => "new order",
        Caller::Confirm => "confirm",
        Caller::LateConfirm => "late confirm",
        Caller::Exchange => "exchange",
        Caller::ChangedOffer => "changed offer",
        Caller::Entered => "entered order",
        Caller::Join => "join",
        Caller::Line => "offer of the queue",
    }
}

fn label(reason: Reason) -> &'static str {
    match reason {
        Reason::Ended => "past its closing time",
        Reason::CalledOff => "called off",
        Reason::Paused => "paused",
        Reason::Shortfall => "short of stock",
        Reason::Closed => "closed",
        Reason::NotOpen => "not open yet",
        Reason::Draw => "a draw is pending, or the queue cannot be joined yet",
        Reason::HeldBack => "only a pause keeps the queue from serving a buyer",
        Reason::Queue => "buyers wait for goods that are not over",
        Reason::Turn => "the free units suffice for a waiting buyer",
        Reason::LeftWaiting => "buyers wait only for goods that are over",
    }
}

fn text(cell: Cell) -> String {
    match cell {
        Cell::Stops => "stops".to_owned(),
        Cell::Passes => String::new(),
        Cell::Unless(exceptions) => format!("stops, unless it {}", exceptions.iter().copied().map(words).collect::<Vec<_>>().join(" or ")),
        Cell::During { after_presales, until_closed } => {
            ["stops", if after_presales { " after the presales" } else { "" }, if until_closed { ", until closed" } else { "" }].concat()
        }
        Cell::ByRank => "by rank".to_owned(),
    }
}

fn words(exception: Exception) -> &'static str {
    match exception {
        Exception::InPresale => "is in a presale",
        Exception::AddsNothing => "adds nothing",
        Exception::BringsUnits => "brings its units",
        Exception::OverridesHours => "overrides `hours`",
        Exception::OverridesPresale => "overrides a running `presale`",
        Exception::OverridesLine => "overrides `line`",
    }
}
