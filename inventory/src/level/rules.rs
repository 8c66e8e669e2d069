//! The name of each rule that a level has changed, with that level.
//!
//! Code compares a level only with these names, which `tests/tidy` checks. So one search finds a rule in `apply`, in snapshots and in its
//! handler. A rule's level never changes after its release, and no rule of `apply` is deleted, because stored logs replay through it.

use super::Level;

impl Level {
    /// Snapshots and the digest have the level, the timeline and the keys of partial returns.
    pub const LEVEL_IS_STORED: Self = Self::L1_SHOPS;
    /// Orders have options: their own hold time, a reference and metadata.
    pub const ORDER_OPTIONS: Self = Self::L1_SHOPS;
    /// Orders can be returned in parts, so a step is refused if its lines are outdated.
    pub const PARTIAL_RETURNS: Self = Self::L1_SHOPS;
    /// Titles and idempotency keys may be longer, and a SKU's name may be any visible text.
    pub const LONG_TEXTS: Self = Self::L1_SHOPS;
    /// A SKU may have a longest hold time.
    pub const LONGEST_HOLD: Self = Self::L1_SHOPS;
    /// A SKU can be removed.
    pub const SKU_REMOVAL: Self = Self::L1_SHOPS;
    /// The state forgets a quiet buyer's units of SKUs without a limit.
    pub const FORGETS_QUIET_BUYERS: Self = Self::L1_SHOPS;
    /// Remembered adjustments are limited by a constant instead of `max_skus`.
    pub const ADJUSTMENTS_HAVE_OWN_LIMIT: Self = Self::L1_SHOPS;
    /// The highest level of a cluster that has no member records.
    pub const LAST_WITHOUT_MEMBER_RECORDS: Self = Self::L1_SHOPS;

    /// The state has member records, and members can change.
    pub const MEMBER_RECORDS: Self = Self::L2_MEMBERS;

    /// The state has an access policy.
    pub const ACCESS_POLICY: Self = Self::L3_ACCESS;
    /// An operator's command names its author, and gets an audit entry.
    pub const AUDIT_LOG: Self = Self::L3_ACCESS;

    /// A SKU may have a waiting line.
    pub const WAITING_LINES: Self = Self::L4_LINES;

    /// Every unfinished change of members can be reverted.
    pub const MEMBER_CHANGES_REVERT: Self = Self::L5_REPAIRS;
    /// An operator can accept a gap in history, and the order log counts the SKUs before a gap.
    pub const ACCEPTED_GAPS: Self = Self::L5_REPAIRS;

    /// Any request and any SKU has a list of options, and an operator's command needs no author.
    pub const OPTION_LISTS: Self = Self::L6_SAFEGUARDS;
    /// An order keeps the id of its payment.
    pub const PAYMENT_IDS: Self = Self::L6_SAFEGUARDS;
    /// A request names who has sent it.
    pub const REQUEST_AUTHORS: Self = Self::L6_SAFEGUARDS;
    /// A buyer's name may be longer.
    pub const LONG_BUYER_NAMES: Self = Self::L6_SAFEGUARDS;
    /// The event of a restock says whether the SKU is on sale.
    pub const RESTOCK_NAMES_STATE: Self = Self::L6_SAFEGUARDS;
    /// A place can be removed or lowered.
    pub const PLACE_CHANGES: Self = Self::L6_SAFEGUARDS;
    /// A draw may prescribe the format of its beacon number.
    pub const BEACON_FORMATS: Self = Self::L6_SAFEGUARDS;
    /// A waiting line has a public record of each ticket.
    pub const LINE_RECORD: Self = Self::L6_SAFEGUARDS;
    /// A pending draw reserves all units of its SKU.
    pub const DRAW_KEEPS_UNITS: Self = Self::L6_SAFEGUARDS;
    /// Settings that would undo a draw or shorten its offers are refused.
    pub const LINE_GUARDS_SETTINGS: Self = Self::L6_SAFEGUARDS;
    /// A SKU cannot be removed while buyers wait for it.
    pub const LINE_GUARDS_REMOVAL: Self = Self::L6_SAFEGUARDS;
    /// A waiting line does not serve buyers whom the policy refuses.
    pub const LINE_SKIPS_REFUSED: Self = Self::L6_SAFEGUARDS;
    /// One buyer may use only a share of a line's tickets.
    pub const TICKET_SHARES: Self = Self::L6_SAFEGUARDS;

    /// A SKU may be a sale, and a place in its line has choices.
    pub const SALES: Self = Self::L7_SALES;
    /// A SKU may have presales.
    pub const PRESALES: Self = Self::L7_SALES;

    /// A forgotten order can be cancelled, so the state keeps cancel slots.
    pub const CANCEL_AT_ANY_AGE: Self = Self::L9_YEARS;
    /// Operators can change the parameters.
    pub const PARAMS_CHANGE: Self = Self::L9_YEARS;
    /// SKUs can be retired.
    pub const RETIRING: Self = Self::L9_YEARS;
    /// Buyers can be erased.
    pub const ERASURE: Self = Self::L9_YEARS;
    /// The state records the newest backup.
    pub const BACKUPS_ARE_NOTED: Self = Self::L9_YEARS;

    /// A SKU may have a seating plan, and seats can be blocked.
    pub const SEATS: Self = Self::L10_SEATS;

    /// An order can replace another, take house seats, or keep returned units off sale.
    pub const REPLACEMENTS: Self = Self::L11_CHANGES;
    /// An erased order keeps its record, its payment and its buyer's counts.
    pub const ERASED_ORDERS_STAY: Self = Self::L11_CHANGES;
    /// The state keeps the presale of a hold, and a late confirm must fit into that one.
    pub const HOLDS_KEEP_PRESALE: Self = Self::L11_CHANGES;
    /// Operators can change the capacities for plans, maps and erased orders.
    pub const MORE_PARAMS: Self = Self::L11_CHANGES;
    /// Operators can set a stock to an absolute number.
    pub const SET_STOCK: Self = Self::L11_CHANGES;
    /// A seating plan may have labels, be a SKU's picture, and be removed.
    pub const PLAN_UPKEEP: Self = Self::L11_CHANGES;
    /// A party that accepts separate seats gets those closest together.
    pub const APART_SITS_CLOSE: Self = Self::L11_CHANGES;
    /// The order log packs many pages or keys into one item.
    pub const PACKED_HISTORY: Self = Self::L11_CHANGES;

    /// A replaced order records a late payment.
    pub const REPLACED_TAKES_PAYMENT: Self = Self::L12_CHAINS;
    /// A replacement can hold for longer, counted from the first order of its chain.
    pub const CARTS_HOLD_LONGER: Self = Self::L12_CHAINS;
    /// The audit log names who sold at the box office or kept returned units off sale.
    pub const AUDITED_REQUESTS: Self = Self::L12_CHAINS;
    /// History names the presale that admitted an order.
    pub const HISTORY_NAMES_PRESALE: Self = Self::L12_CHAINS;
    /// A winner's place refers to the order for which she has exchanged hers.
    pub const PLACES_FOLLOW_EXCHANGES: Self = Self::L12_CHAINS;
    /// While a sale is open, no order is exchanged for goods that are past their own closing time.
    pub const ENDED_GOODS_TAKE_NO_EXCHANGE: Self = Self::L12_CHAINS;
    /// Buyers who wait only for goods that are past their closing time block no direct order.
    pub const ENDED_GOODS_BLOCK_NOBODY: Self = Self::L12_CHAINS;
    /// A refused replacement reports the units of the old order as available.
    pub const REFUSALS_COUNT_OWN_UNITS: Self = Self::L12_CHAINS;
    /// A reported shortfall of stock stops late confirms.
    pub const SHORTFALLS: Self = Self::L12_CHAINS;
    /// A SKU may have a waiting line before its presales have ended, and presale orders pass it.
    pub const PRESALES_BESIDE_LINES: Self = Self::L12_CHAINS;
    /// Operators can drop the older part of history.
    pub const DROP_HISTORY: Self = Self::L12_CHAINS;
    /// The order log seals its database into volumes.
    pub const VOLUMES: Self = Self::L12_CHAINS;
    /// Nodes keep applied entries for a continuous backup.
    pub const CONTINUOUS_BACKUPS: Self = Self::L12_CHAINS;

    /// The order log writes a journal.
    pub const JOURNALS: Self = Self::L13_JOURNALS;
    /// The audit entry of a drop of history names the SKUs whose orders the operator agreed to lose.
    pub const DROP_NAMES_SKUS: Self = Self::L13_JOURNALS;
    /// The state has monitors.
    pub const MONITORS: Self = Self::L13_JOURNALS;
    /// A log file of a backup names the state that it continues, and lies in a folder for its hour.
    pub const BACKUPS_NAME_STATE: Self = Self::L13_JOURNALS;
    /// A SKU can be paused or called off.
    pub const HALTS: Self = Self::L13_JOURNALS;
    /// A sale can be postponed.
    pub const POSTPONING: Self = Self::L13_JOURNALS;
    /// Buyers can be barred from a line, and a removed buyer cannot join the same draw again.
    pub const BARS: Self = Self::L13_JOURNALS;
    /// Staff can enter and import orders.
    pub const ENTERED_ORDERS: Self = Self::L13_JOURNALS;
    /// The record of an order has its payment.
    pub const PAYMENT_IN_RECORD: Self = Self::L13_JOURNALS;

    /// Snapshots have what the state remembers for remedies, and the raise derives it from the older state.
    pub const REMEDIES_ARE_STORED: Self = Self::L14_REMEDIES;
    /// The state remembers which cancels belong to a call-off, and such an order records a late payment.
    pub const CALL_OFFS_ARE_REMEMBERED: Self = Self::L14_REMEDIES;
    /// Goods that are called off cannot be retired while orders have them.
    pub const CALL_OFF_STOPS_RETIRING: Self = Self::L14_REMEDIES;
    /// Buyers who wait only for goods that are called off block no direct order.
    pub const CALLED_OFF_BLOCKS_NOBODY: Self = Self::L14_REMEDIES;
    /// Opening a SKU that was closed during its halt ends only that close.
    pub const OPEN_KEEPS_HALT: Self = Self::L14_REMEDIES;
    /// A closing time that passes during a pause ends no turn, no presale and no buyer's count.
    pub const PAUSES_STOP_CLOSING: Self = Self::L14_REMEDIES;
    /// A line keeps the turns of those who wait for paused goods, and holds back the goods that compete with them.
    pub const LINES_HOLD_BACK: Self = Self::L14_REMEDIES;
    /// Postponing a sale leaves past times alone.
    pub const POSTPONING_SPARES_PAST: Self = Self::L14_REMEDIES;
    /// An entered order settles its buyer's place in a line.
    pub const ENTERED_SETTLES_PLACE: Self = Self::L14_REMEDIES;
    /// SKUs keep their buyers' counts from an import until they sell.
    pub const IMPORTS_KEEP_COUNTS: Self = Self::L14_REMEDIES;
    /// An imported order can be taken back.
    pub const TAKE_BACK: Self = Self::L14_REMEDIES;
    /// The digest covers the names and settings of all SKUs.
    pub const DIGEST_COVERS_SETTINGS: Self = Self::L14_REMEDIES;
    /// A winner can replace her offer.
    pub const OFFERS_CHANGE: Self = Self::L14_REMEDIES;
    /// The best seats of a hall do not strand seats on both sides.
    pub const SEATS_STRAND_NONE: Self = Self::L14_REMEDIES;
    /// A line keeps the time and the tag of each join.
    pub const JOIN_TAGS: Self = Self::L14_REMEDIES;
    /// A line may have a notice.
    pub const LINE_NOTICES: Self = Self::L14_REMEDIES;
    /// A served buyer can be barred.
    pub const WINNERS_CAN_BE_BARRED: Self = Self::L14_REMEDIES;
    /// A line counts whatever changes its draw after the freeze.
    pub const DRAWS_ARE_WATCHED: Self = Self::L14_REMEDIES;

    /// A gap between two stamps stops the clock of every hold.
    pub const OUTAGES: Self = Self::L15_PAYMENTS;
    /// The clock of an offer stands still while its sale is postponed.
    pub const POSTPONING_KEEPS_OFFERS: Self = Self::L15_PAYMENTS;
    /// A hold can be extended until a time.
    pub const EXTEND_UNTIL: Self = Self::L15_PAYMENTS;
    /// A line stops a late confirm or an entered order only if a waiting buyer needs its units.
    pub const LINES_JUDGE_BY_GOODS: Self = Self::L15_PAYMENTS;
    /// A late confirm can get other seats, so the state knows which holds have named theirs.
    pub const RESEATING: Self = Self::L15_PAYMENTS;
    /// Staff can honour an expired order.
    pub const HONOURING: Self = Self::L15_PAYMENTS;
    /// History has a record of each refund.
    pub const REFUND_RECORDS: Self = Self::L15_PAYMENTS;
    /// An opening can end only a close.
    pub const END_CLOSE: Self = Self::L15_PAYMENTS;
    /// A waiting buyer can change her choices.
    pub const CHOICES_CHANGE: Self = Self::L15_PAYMENTS;
    /// An entered order takes only its own units from its buyer's place, and gives them back if it is undone.
    pub const ENTERED_LOWERS_PLACE: Self = Self::L15_PAYMENTS;

    /// A return can block the house seats among its seats again.
    pub const HOUSE_SEATS_RETURN: Self = Self::L16_DEFAULTS;
    /// A limit per buyer keeps its counts for a year after its SKU has closed.
    pub const LIMITS_OUTLAST_CLOSES: Self = Self::L16_DEFAULTS;
    /// The state keeps what a call-off does with its orders, and the leader carries that out.
    pub const CALL_OFFS_FINISH: Self = Self::L16_DEFAULTS;
    /// A plain opening ends only a close.
    pub const OPEN_ENDS_ONLY_CLOSE: Self = Self::L16_DEFAULTS;
    /// Payments and refund records have amounts, and a record that a shop cannot pay reaches a person. A payment buys only what it was
    /// made for, and money can have left already.
    pub const BOOKS: Self = Self::L16_DEFAULTS;
    /// A hold can replace a paid order once it is confirmed.
    pub const PENDING_EXCHANGES: Self = Self::L16_DEFAULTS;
    /// A drop of history leaves their payments to the refund records that it keeps.
    pub const DROPS_KEEP_PAYMENTS: Self = Self::L16_DEFAULTS;
    /// Each presale can have a line, and a line can be followed by a waiting list or by another line.
    pub const LINES_OF_PHASES: Self = Self::L16_DEFAULTS;
    /// A buyer can wait for the best goods that a sale has left.
    pub const BEST_THAT_IS_LEFT: Self = Self::L16_DEFAULTS;
    /// A sale can have a line however many SKUs it has.
    pub const LINES_OF_LARGE_SALES: Self = Self::L16_DEFAULTS;
    /// A presale can sell only some goods of its sale.
    pub const PRESALES_OF_SOME_GOODS: Self = Self::L16_DEFAULTS;
    /// A buyer who has paid can leave her place, and then join again.
    pub const PAID_BUYERS_JOIN_AGAIN: Self = Self::L16_DEFAULTS;
    /// A restored cluster catches up before it sells, and its lost orders come back with their ids.
    pub const CATCH_UPS: Self = Self::L16_DEFAULTS;
    /// A shop can extend a hold for a whole checkout, unless its SKU sets a longest hold.
    pub const HOLDS_FIT_A_CHECKOUT: Self = Self::L16_DEFAULTS;
    /// The order log writes a pack only once.
    pub const HISTORY_WRITTEN_ONCE: Self = Self::L16_DEFAULTS;
}
