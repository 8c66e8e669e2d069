//! Which reason stops which caller. The manual's table is made from this one.
//!
//! A cell decides outcomes of `apply`, so it may change only with a new level: make it depend on `level`.

use crate::Level;

/// Why a SKU may not sell. If several apply, the first one is reported.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::state) enum Reason {
    /// Its closing time has passed.
    Ended,
    CalledOff,
    Paused,
    /// A warehouse has reported fewer units than its orders have. It is closed too.
    Shortfall,
    /// An operator, a shortfall, a call-off or a restore has stopped it.
    Closed,
    /// Its opening time is still to come.
    NotOpen,
    /// Its units are kept for a pending draw or until its line can be joined, even if nobody has joined yet.
    Draw,
    /// Its line would serve somebody but for a pause.
    HeldBack,
    /// Buyers wait in its line for goods that are not over.
    Queue,
    /// The free units suffice for a waiting buyer, so only time keeps the line from serving her.
    Turn,
    /// Anybody waits in its line, even for goods that are over.
    LeftWaiting,
}

/// Who asks for units, or for the chance of some.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::state) enum Caller {
    /// A new order, also one that replaces another with more units, or that staff enter without overriding hours, presale or line.
    Order,
    /// The confirm of a live hold.
    Confirm,
    /// The confirm of an expired hold.
    LateConfirm,
    /// A replacement that takes no more units from its sale.
    Exchange,
    /// A replacement of the offer that a waiting line has made.
    ChangedOffer,
    /// An order that staff enter, and that overrides hours, presale or line. The HTTP gate limits what the door's key may override.
    Entered,
    /// A buyer who joins a waiting line.
    Join,
    /// The waiting line itself, when it makes an offer.
    Line,
}

/// What a request may have that lets it pass a reason.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::state) enum Exception {
    /// A presale admits it.
    InPresale,
    /// It is an exchange that adds no units of the SKU, or whose whole sale has ended, or that takes house seats.
    AddsNothing,
    /// It is an import that adds its own units to the stock.
    BringsUnits,
    OverridesHours,
    /// It overrides the entitlement to a presale, and one is running.
    OverridesPresale,
    OverridesLine,
}

/// Whether a reason stops a caller.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Cell {
    Stops,
    Passes,
    /// It stops a request that has none of these.
    Unless(&'static [Exception]),
    /// It stops the caller, but maybe only once the SKU's presales have ended, or only until the SKU is closed or past its closing time. A
    /// line serves nobody before the opening or after a close, so then it need not keep the units.
    During {
        after_presales: bool,
        until_closed: bool,
    },
    /// The caller has a rank in the line, whose own rules protect the earlier ranks.
    ByRank,
}

impl Reason {
    pub(super) const OF_SKU: [Self; 6] = [Self::Ended, Self::CalledOff, Self::Paused, Self::Shortfall, Self::Closed, Self::NotOpen];
    pub(super) const OF_LINE: [Self; 5] = [Self::Draw, Self::HeldBack, Self::Queue, Self::Turn, Self::LeftWaiting];
    /// Those of a SKU that do not come or go with time.
    pub(super) const LASTING: [Self; 4] = [Self::CalledOff, Self::Paused, Self::Shortfall, Self::Closed];

    pub(in crate::state) fn is_of_line(self) -> bool {
        Self::OF_LINE.contains(&self)
    }
}

impl Caller {
    /// In the order of the table's columns.
    pub(super) const ALL: [Self; 8] =
        [Self::Order, Self::Confirm, Self::LateConfirm, Self::Exchange, Self::ChangedOffer, Self::Entered, Self::Join, Self::Line];
}

#[inline]
#[rustfmt::skip]
#[allow(clippy::match_same_arms, reason = "each reason has a row of its own")]
pub(super) fn cell(reason: Reason, caller: Caller, level: Level) -> Cell {
    use Exception::{AddsNothing, BringsUnits, InPresale, OverridesHours, OverridesLine, OverridesPresale};
    const STOP: Cell = Cell::Stops;
    const PASS: Cell = Cell::Passes;
    const RANK: Cell = Cell::ByRank;
    const PRESALE: Cell = Cell::Unless(&[InPresale]);
    const SWAP: Cell = Cell::Unless(&[AddsNothing]);
    const BROUGHT: Cell = Cell::Unless(&[BringsUnits]);
    const LINE: Cell = Cell::Unless(&[OverridesLine]);
    const HOURS: Cell = Cell::Unless(&[OverridesHours]);
    const HOURS_SWAP: Cell = Cell::Unless(&[OverridesHours, AddsNothing]);
    const HOURS_PRESALE: Cell = Cell::Unless(&[OverridesHours, OverridesPresale, InPresale]);
    let after_presales = level >= Level::PRESALES_BESIDE_LINES;
    let public = Cell::During { after_presales, until_closed: false };
    let on_sale = Cell::During { after_presales, until_closed: true };

    let row = match reason {
        //                      Order    Confirm LateConfirm Exchange ChangedOffer Entered        Join  Line
        Reason::Ended       => [STOP,    PASS,   PASS,       SWAP,    SWAP,        HOURS_SWAP,    STOP, STOP],
        Reason::CalledOff   => [STOP,    STOP,   STOP,       STOP,    STOP,        STOP,          STOP, STOP],
        Reason::Paused      => [STOP,    PASS,   PASS,       STOP,    STOP,        STOP,          PASS, STOP],
        Reason::Shortfall   => [STOP,    PASS,   STOP,       STOP,    STOP,        BROUGHT,       PASS, STOP],
        Reason::Closed      => [STOP,    PASS,   PASS,       STOP,    STOP,        HOURS,         PASS, STOP],
        Reason::NotOpen     => [PRESALE, PASS,   PRESALE,    PRESALE, PRESALE,     HOURS_PRESALE, PASS, STOP],
        Reason::Draw        => [on_sale, PASS,   on_sale,    public,  RANK,        LINE,          PASS, RANK],
        Reason::HeldBack    => [public,  PASS,   public,     public,  RANK,        LINE,          PASS, RANK],
        Reason::Queue       => [on_sale, PASS,   on_sale,    PASS,    RANK,        LINE,          PASS, RANK],
        Reason::Turn        => [on_sale, PASS,   on_sale,    public,  RANK,        LINE,          PASS, RANK],
        Reason::LeftWaiting => [PASS,    PASS,   PASS,       PASS,    RANK,        LINE,          PASS, RANK],
    };
    row[caller as usize]
}
