//! What a node repeats of a backup's later entries. Each order is named by its [public](crate::Restores::public) position.
//!
//! Steps travel only from the command line to a node of the same release. Only [`Operated`] reaches the log.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::{
    Level, LineCommand, LogIndex, Millis, OperatorCommand, OrderLines, OrderOptions, OrderRef, PhaseChange, RefundDue, Seats, Settled,
    Stamp, Sums, codec,
};

/// One thing that happened after the restored point.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Step {
    /// The position of its event, which the event's readers know as its id. An operator's change has the last position of its entry.
    pub event: OrderRef,
    /// The backup's entry that has it.
    pub entry: LogIndex,
    /// The entry of the call-off that has caused it: a cancel, the release of a hold, or the refusal of a payment.
    pub call_off: Option<LogIndex>,
    /// What happened.
    pub change: Change,
}

/// What a step does.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Change {
    /// An order was accepted.
    Begin(Box<Begun>),
    /// An order was confirmed, or got its payment.
    Pay {
        /// The order.
        order: OrderRef,
        /// Its payment and amounts, and the other seats that a late confirm has got.
        options: OrderOptions,
        /// Whether its outcome depends on other orders of its chain: it ends a paid order, or is for one that has ended.
        is_of_chain: bool,
    },
    /// A hold got a later deadline.
    Extend {
        /// The order.
        order: OrderRef,
        /// The time that it had left then.
        left: Millis,
    },
    /// A hold ran out.
    Expire(OrderRef),
    /// An order was released or cancelled, or a part of it.
    Return(Box<Returned>),
    /// An import was undone.
    TakeBack(OrderRef),
    /// A refund became due without a cancel.
    Record(#[serde(with = "crate::refund::with_sums")] Arc<RefundDue>),
    /// An operator changed a SKU.
    Operate(Operated),
}

/// An order that was accepted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Begun {
    /// The order.
    pub order: OrderRef,
    /// Its buyer.
    pub buyer: Box<str>,
    /// Its lines.
    pub lines: OrderLines,
    /// The order that it has replaced, or [waits](Self::waits) to replace.
    pub replaces: Option<OrderRef>,
    /// Whether it is a pending exchange.
    pub waits: bool,
    /// The options of its request. It was confirmed at once unless they have a hold time.
    pub options: OrderOptions,
}

/// Units that an order has given back.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Returned {
    /// The order.
    pub order: OrderRef,
    /// Whether the order was confirmed.
    pub is_cancel: bool,
    /// The units and their seats, if the order has kept others.
    pub part: Option<(OrderLines, Seats)>,
    /// The options that keep units off sale.
    pub options: OrderOptions,
    /// Set if no record has asked the shop for all of the money.
    pub settled: Option<Settled>,
}

/// An operator's command. The serialized layout is frozen: never add a field.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Operated {
    /// How many SKUs had been created after it. A new SKU must get the number that the later orders name.
    pub(crate) skus: u32,
    /// It is encoded, so that commands cannot nest.
    command: Vec<u8>,
    /// The cluster time at which it was made, and by which it is judged again.
    pub(crate) at: Stamp,
}

impl Operated {
    /// None unless a catch-up repeats such a command.
    pub fn new(command: &OperatorCommand, skus: u32, at: Stamp) -> Option<Self> {
        is_repeated(command).then(|| Self { skus, command: codec::encode(command), at })
    }

    /// None unless a cluster at `level` can repeat it.
    pub(crate) fn command(&self, level: Level) -> Option<OperatorCommand> {
        codec::decode(&self.command).ok().filter(|command: &OperatorCommand| is_repeated(command) && command.level() <= level)
    }
}

impl RefundDue {
    /// The same record with other positions for its orders.
    #[must_use]
    pub fn with_orders(&self, other: impl Fn(OrderRef) -> OrderRef) -> Self {
        let mut refund = Self { order: other(self.order), ..self.clone() };
        refund.payments.iter_mut().for_each(|paid| paid.order = other(paid.order));
        if let Some(Sums { parts, refunded, settled }) = refund.sums.as_mut().map(Arc::make_mut) {
            parts.iter_mut().flatten().chain(refunded).for_each(|share| share.order = other(share.order));
            if let Some(Settled::Payment(order)) = settled {
                *order = other(*order);
            }
        }
        refund
    }
}

/// A draw is not repeated, because the joins before it are not. The restore itself takes over the access policy and the erasures.
fn is_repeated(command: &OperatorCommand) -> bool {
    match command {
        OperatorCommand::Line(command) => {
            !matches!(command, LineCommand::Draw { .. } | LineCommand::Phase { change: PhaseChange::Draw(_), .. })
        }
        OperatorCommand::CreateSku { .. }
        | OperatorCommand::CreateSkuWith { .. }
        | OperatorCommand::PatchSku { .. }
        | OperatorCommand::PatchSkuWith { .. }
        | OperatorCommand::AdjustStock(_)
        | OperatorCommand::SetStock(_)
        | OperatorCommand::Block(_)
        | OperatorCommand::SetSale { .. }
        | OperatorCommand::Open { .. }
        | OperatorCommand::EndClose { .. }
        | OperatorCommand::RemoveSku { .. }
        | OperatorCommand::RetireSku { .. }
        | OperatorCommand::Halt { .. }
        | OperatorCommand::DecideCallOff { .. }
        | OperatorCommand::Postpone { .. }
        | OperatorCommand::Bar { .. }
        | OperatorCommand::SetNotice { .. }
        | OperatorCommand::AddPlan(_)
        | OperatorCommand::AddLabelledPlan { .. }
        | OperatorCommand::RemovePlan { .. } => true,
        OperatorCommand::RaiseLevel { .. }
        | OperatorCommand::Member(_)
        | OperatorCommand::SetPolicy(_)
        | OperatorCommand::AcceptGaps(_)
        | OperatorCommand::SetParams(_)
        | OperatorCommand::SetParamsWith { .. }
        | OperatorCommand::Erase(_)
        | OperatorCommand::EraseBuyer(_)
        | OperatorCommand::NoteBackup { .. }
        | OperatorCommand::DropHistory { .. }
        | OperatorCommand::DropHistoryWith { .. }
        | OperatorCommand::SetMonitors(_)
        | OperatorCommand::RemoveMonitors(_)
        | OperatorCommand::NoteCallOffStuck { .. }
        | OperatorCommand::CatchUp(_) => false,
    }
}
