//! Counts what happened in a run. A run without faults proves nothing.

macro_rules! counted {
    ($(#[$doc:meta])* $name:ident { $($variant:ident = $words:literal,)* }) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        #[allow(missing_docs)] // Each variant is told by its words.
        pub enum $name { $($variant,)* }

        impl $name {
            /// All of them, in the order in which they are told.
            pub const ALL: &[Self] = &[$(Self::$variant,)*];

            /// As a report tells it.
            pub fn words(self) -> &'static str {
                match self { $(Self::$variant => $words,)* }
            }
        }
    };
}

counted! {
    /// What buyers and operators do.
    Operation {
        Order = "orders",
        Repeat = "orders repeated with their key",
        OtherBody = "keys used for another order",
        Confirm = "confirms",
        Release = "releases",
        Cancel = "cancels",
        Extend = "extends",
        Adjust = "adjustments of stock",
        Settings = "changes of settings",
        StopSale = "stops and resumptions",
        OwnTerms = "orders on terms of their own",
        ReturnPart = "partial returns",
        LongestHold = "changes of the longest hold",
        RemoveSku = "removals of a SKU",
        SetLine = "terms of a line",
        DrawLine = "draws and ends of a line",
        JoinLine = "joins",
        LeaveLine = "places to leave",
        ChangePlace = "places to remove or lower",
        RefuseBuyers = "changes of the refused buyers",
        CreateKey = "keys to create",
        RevokeKey = "keys to revoke",
        Pay = "confirms with a payment",
        MoveGoods = "goods to move into or out of a sale",
        CreateInSale = "goods to create during a sale",
        SetPresales = "changes of presales",
        WrongCommand = "commands that would break a sale",
        Remedy = "pauses, call-offs and postponements",
        PassTime = "minutes that pass",
        CancelOld = "orders to cancel at any age",
        SetParams = "changes of the cluster's settings",
        Retire = "SKUs to retire",
        Erase = "buyers to erase",
        Restore = "restores beside the run",
        Block = "seats to block or unblock",
        Replace = "orders to replace",
        Rush = "rushes of replacements",
        SellHouse = "orders for house seats",
        SetStock = "stocks to set",
        ChangePlans = "plans to remove or add",
    }
}

counted! {
    /// What operators do with the members.
    MemberAction {
        Join = "nodes that join",
        Replace = "nodes that replace another",
        Remove = "removals of a node",
        Promote = "votes to give",
        Demote = "votes to take",
        DrainNode = "nodes to drain by their record",
        Resume = "nodes to resume",
        Weight = "changes of a weight",
        Transfer = "leaderships to hand over",
    }
}

counted! {
    /// What goes wrong.
    Fault {
        Lost = "messages lost",
        Doubled = "messages doubled",
        Slow = "messages late",
        ReplayedOld = "old proposals played again",
        HangUp = "answers that no buyer heard",
        LeaderChange = "changes of leader",
        Crash = "crashes",
        Pause = "pauses",
        OneWayCut = "one-way cuts",
        Isolated = "nodes cut off",
        Split = "splits",
        ClockJump = "clocks that jumped",
        ClockDrift = "clocks that drift",
        TimeSkip = "hours skipped",
        SnapshotJump = "snapshots installed",
        CloseSession = "sessions closed for no reason",
        Drain = "nodes drained",
        SlowDisk = "slow syncs",
        SlowApply = "nodes that apply late",
        CrashInChange = "leaders that died while members changed",
        LostInChange = "nodes lost for good while members changed",
        InCancel = "crashes and snapshots during a cancel at any age",
    }
}

counted! {
    /// Situations that a run should come to.
    Seen {
        Fenced = "a Desk lost its session",
        ClosedWithProvisional = "a session closed with provisional units",
        ReAdmitted = "a request admitted again under the next session",
        ClosedBatch = "a batch of a closed session refused",
        RepeatedBatch = "a batch repeated",
        OutdatedBatch = "an old batch refused",
        DroppedSuffix = "a suffix dropped by a new leader",
        KeptSuffix = "a suffix kept by a new leader",
        StaleLeader = "a proposal lost with a deposed leader",
        Replayed = "an order replayed to its key",
        KeyReused = "a key refused for another order",
        KeyInProgress = "a key in progress",
        Refilling = "refilling heard",
        SoldOutJudged = "sold out told by apply",
        SoldOutAfterReadIndex = "sold out told after a read index",
        Insufficient = "too few units left",
        BuyerLimit = "a buyer's limit met",
        NotOnSale = "a sale not open or closed",
        TooLate = "a request too late",
        Capacity = "the bound on orders met",
        Unknown = "an outcome not learned in time",
        WithoutEffect = "a time-out certainly without effect",
        LateConfirm = "a late confirm that took its units again",
        HoldExpired = "a confirm refused after its hold",
        WrongState = "a step refused",
        Expired = "a hold expired",
        KeyForgotten = "a key forgotten in its time",
        PooledMidway = "a SKU pooled with slices out",
        SlicedAgain = "a pooled SKU sliced again",
        Collected = "units collected from a node",
        GrantRefused = "a grant without effect",
        JumpInSession = "a snapshot jump with a batch in flight",
        JumpOverSession = "a snapshot jump over the end of a session",
        NoMajority = "no majority",
        NeverBack = "a node that never came back",
        JudgedByOracle = "a history that the oracle judged",
        RestartBehind = "a restart behind what was applied",
        LevelRaised = "the level raised",
        SkuRemoved = "a SKU removed",
        HoldTooLong = "too long a hold refused",
        PartReleased = "a part of a held order returned",
        PartCancelled = "a part of a confirmed order returned",
        EndedInParts = "an order ended by its last partial return",
        PartReplayed = "a partial return replayed to its key",
        OrderChanged = "a step refused because a part had been returned",
        MoreThanLeft = "more returned than was left",
        OtherPayment = "a second payment refused",
        PaymentRepeated = "a payment confirmed again",
        PaymentAdded = "a payment for an order that was confirmed without one",
        ReturnRecorded = "a return of an operator recorded",
        ChangeRefused = "a change of members refused by apply",
        Hopeless = "a change of members refused because it could not be completed",
        HandedOver = "a leadership handed over",
        HandOverLost = "a leadership handed over that nobody took",
        JointInherited = "a joint membership ended by another leader",
        Dropped = "a member dropped",
        DroppedInSession = "a member dropped with its session open",
        DeadRemoved = "a dead node removed so that a change could go on",
        ReplacementLost = "a replacement lost before its change was complete",
        AdviceFollowed = "the advice of a refusal followed",
        ActDone = "an act recorded as done",
        ActUnchanged = "an act recorded as without effect",
        ActRefused = "an act recorded as refused",
        ActOnMember = "a change of members recorded with its author",
        KeyRevoked = "a key revoked",
        PolicyStale = "a change of keys refused because another was faster",
        Drawn = "a line of several places drawn",
        Served = "a place served",
        SetAside = "a place set aside",
        AsideLowered = "a place set aside that lowers its quantity",
        BuyerPassedOver = "a refused buyer passed over",
        TicketsUsed = "a join beyond its buyer's share of the tickets",
        KeptForDraw = "an order refused for a draw that nobody has joined",
        OfferEnded = "the end of an offer in the public record",
        InLine = "an order refused because others wait",
        PlaceRefused = "a join or a leave refused by its line",
        SoldInNestedSale = "an order in a sale within a sale",
        BasketInSale = "a basket within one sale",
        BasketAcrossSales = "a basket that reaches beyond a sale",
        PartReturnedToSale = "a part of an order returned to a sale",
        LateConfirmInSale = "a late confirm in a sale",
        SaleSoldOutJudged = "a sale told sold out by apply",
        SaleSoldOutAfterReadIndex = "a sale told sold out after a read index",
        SaleInsufficient = "too few units left in a sale",
        SaleLimit = "a sale's limit met",
        SaleNotOnSale = "goods refused by the hours of their sale",
        NotGoods = "a sale refused as goods",
        SaleReturned = "a partial return refused that names a sale",
        GoodsCreated = "goods created during a sale",
        GoodsEntered = "goods that entered a sale",
        GoodsLeft = "goods that left a sale",
        MovedUnderway = "an order whose Desk did not know its present sale",
        MoveInUse = "a move refused for goods that orders have",
        ShapeRefused = "a command refused that would break a sale",
        SoldInPresale = "an order in a presale",
        NotEntitled = "an order without a presale refused before the opening",
        PresaleFull = "a presale's ceiling met",
        PresaleLimit = "a presale's limit met",
        LateConfirmInPresale = "a late confirm before the opening",
        InLineOfSale = "an order refused by the line of its sale",
        WrongChoice = "a join refused for its choices",
        ServedFirstChoice = "a place served with its first choice",
        ServedLaterChoice = "a place served with a later choice",
        ChoiceOverLimit = "a place in a sale passed over for a limit",
        LostWithUnitsLeft = "a place told that it lost, with other goods left",
        LoserServed = "a place served that had lost",
        OldCancelled = "a forgotten order cancelled",
        OldPartCancelled = "a part of a forgotten order cancelled",
        OldBasketCancelled = "a forgotten basket cancelled",
        OldCancelledInSale = "forgotten goods returned to a sale",
        OldOfferCancelled = "a forgotten order of a line cancelled",
        OldCancelRepeated = "a cancel of a forgotten order repeated",
        CancelledAfterWindow = "a remembered order cancelled after its window",
        CancelOvertaken = "a cancel at any age refused because another was faster",
        SlotShared = "a cancel at any age refused for another order in its slot",
        OrderLogBehind = "a cancel that waits for the order log",
        CancelOverGap = "a cancel refused for a gap in history",
        CancelledAfterRestore = "a cancel that was read before a restore and applied after it",
        SettingsChanged = "the cluster's settings changed",
        RoomChanged = "the room for plans, maps or erased orders changed",
        RoomBelowUse = "less room for maps than they take",
        ErasureWithoutRoom = "an erasure refused for want of room",
        SettingsRefused = "a change of the cluster's settings refused",
        CapacityBelowUse = "the bound on orders lowered below their number",
        GoodsRetired = "goods retired",
        SaleRetired = "a sale retired",
        RetireRefused = "a SKU not retired",
        CancelledOfRetired = "units returned to a retired SKU",
        OrderErased = "an order erased",
        PlaceErased = "a place erased",
        BuyerActive = "an erasure refused for an order with its key",
        ErasureResumed = "the rest of a partly erased buyer found",
        ErasedCancelled = "an erased order cancelled",
        ErasedKeepsPayment = "a second payment of an erased order refused",
        PartOfErased = "a part or a replacement of an erased order refused",
        SeatedTogether = "a party seated side by side",
        SeatedApart = "a party seated apart",
        SeatsChosen = "an order of chosen seats",
        SeatShared = "a seat sold for two journeys",
        SeatedBySale = "goods seated by the plan of their sale",
        SeatedByLine = "a place served with seats",
        SeatsTakenAgain = "a late confirm that took its seats again",
        NamedSeatsReturned = "named seats returned",
        OldSeatsCancelled = "a forgotten order with seats cancelled",
        SeatsBlocked = "seats blocked or unblocked",
        JourneyFull = "too few seats left for a journey",
        SeatsTaken = "seats refused as taken, or as not side by side",
        WrongWish = "a wrong wish for seats refused",
        HoldReplaced = "a hold replaced",
        HoldGranted = "a replaced hold with the time that it asked for",
        KeptThroughOutage = "a hold kept through an outage",
        RefundNamesPayment = "a refund record with a payment",
        LatePaymentKept = "a payment kept by a replaced order",
        PlaceFollowed = "a place that follows an exchange",
        PaidReplaced = "a confirmed order replaced",
        OldReplaced = "a forgotten order replaced",
        Transferred = "an order replaced by one of another buyer",
        ReplacedAfterRestore = "a replacement that was read before a restore and applied after it",
        ExchangedAfterClose = "an exchange after the closing time",
        ExchangedBesideLine = "an exchange while buyers wait whom the line cannot serve",
        ExchangeInLine = "an exchange refused for a line",
        AlreadyReplaced = "a return or a replacement of a replaced order refused",
        OfferKept = "the replacement of an offer refused",
        FullOfChanges = "an entry with as many changes as it may have",
        HouseSold = "house seats sold",
        UnitsWrittenOff = "returned units written off",
        SeatsWrittenOff = "returned seats blocked",
        NoWriteOff = "a write-off refused for a train or for goods without a limit",
        NothingGivenUp = "a write-off of nothing refused",
        StockSet = "a stock set",
        StockStale = "a stock not set because it had changed",
        StockShort = "a stock set below its orders",
        SparePlanRemoved = "a plan removed that no SKU had",
        UsedPlanRemoved = "the plan of retired SKUs removed",
        PlanAddedAgain = "that plan added again",
    }
}

/// Counts of one run, or of many.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Tally {
    /// Events that were worked off.
    pub steps: u64,
    /// Log entries committed.
    pub entries: u64,
    /// Answers that acknowledged an order or a step.
    pub acknowledged: u64,
    /// Answers that refused one for good.
    pub refused: u64,
    /// Attempts whose fate their buyer never heard.
    pub unknown: u64,
    operations: [u64; Operation::ALL.len()],
    acts: [u64; MemberAction::ALL.len()],
    faults: [u64; Fault::ALL.len()],
    seen: [u64; Seen::ALL.len()],
}

impl Default for Tally {
    fn default() -> Self {
        Self {
            steps: 0,
            entries: 0,
            acknowledged: 0,
            refused: 0,
            unknown: 0,
            operations: [0; Operation::ALL.len()],
            acts: [0; MemberAction::ALL.len()],
            faults: [0; Fault::ALL.len()],
            seen: [0; Seen::ALL.len()],
        }
    }
}

impl Tally {
    pub(super) fn did(&mut self, operation: Operation) {
        self.operations[operation as usize] += 1;
    }

    pub(super) fn asked(&mut self, act: MemberAction) {
        self.acts[act as usize] += 1;
    }

    pub(super) fn fired(&mut self, fault: Fault) {
        self.faults[fault as usize] += 1;
    }

    /// A situation counts once a run.
    pub(super) fn saw(&mut self, seen: Seen) {
        self.seen[seen as usize] = 1;
    }

    /// How often something was done.
    pub fn operations(&self, operation: Operation) -> u64 {
        self.operations[operation as usize]
    }

    /// How often a change of members was asked for.
    pub fn acts(&self, act: MemberAction) -> u64 {
        self.acts[act as usize]
    }

    /// How often something went wrong.
    pub fn faults(&self, fault: Fault) -> u64 {
        self.faults[fault as usize]
    }

    /// In how many runs a situation came up.
    pub fn runs_with(&self, seen: Seen) -> u64 {
        self.seen[seen as usize]
    }

    /// Adds another run's counts.
    pub fn add(&mut self, other: &Self) {
        self.steps += other.steps;
        self.entries += other.entries;
        self.acknowledged += other.acknowledged;
        self.refused += other.refused;
        self.unknown += other.unknown;
        add_each(&mut self.operations, &other.operations);
        add_each(&mut self.acts, &other.acts);
        add_each(&mut self.faults, &other.faults);
        add_each(&mut self.seen, &other.seen);
    }

    /// Faults and situations that never came up.
    pub fn missing(&self) -> Vec<&'static str> {
        let faults = Fault::ALL.iter().filter(|&&fault| self.faults(fault) == 0).map(|fault| fault.words());
        let seen = Seen::ALL.iter().filter(|&&seen| self.runs_with(seen) == 0).map(|seen| seen.words());
        let operations = Operation::ALL.iter().filter(|&&operation| self.operations(operation) == 0).map(|operation| operation.words());
        let acts = MemberAction::ALL.iter().filter(|&&act| self.acts(act) == 0).map(|act| act.words());
        operations.chain(acts).chain(faults).chain(seen).collect()
    }
}

fn add_each<const N: usize>(to: &mut [u64; N], from: &[u64; N]) {
    for (to, from) in to.iter_mut().zip(from) {
        *to += from;
    }
}
