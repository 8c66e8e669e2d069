//! A confirm: what may be proposed, and what follows if its order's status has not changed.
//!
//! The [books](holdfast_inventory::books) decide both. The usual confirm of a hold needs neither them nor any other history. Otherwise
//! this node reads them, carries their verdict out, and writes the response last, so history has a record before any response does.
//!
//! A refusal for an invalid request or API key gets no `refund_required`, because an earlier request may have confirmed the order.

use std::sync::Arc;

use holdfast_api::RefundRecord;
use holdfast_inventory::books::{Admission, Due, Finding, Heard, Notice, Remembered, Verdict};
use holdfast_inventory::{Amounts, Answer, BuyerRequest, OrderLine, OrderOption, OrderOptions, OrderRef, Refusal, Status};

use super::attempt::{self, Asked};
use super::find::{self, Found};
use super::refunds::{self, Reading};
use super::step::{Step, StepBody, Stepped};
use super::{buyer_orders, exchange, findings, payment, refusal};
use crate::app::App;
use crate::gate::Caller;
use crate::limits::{MAX_ANY_AGE_TRIES, MAX_STEP_TRIES};
use crate::planted::{self, Planted};
use crate::port::{Port, Unavailable};
use crate::reply::{Reply, problem};
use crate::request::deadline::Deadline;

/// One confirm.
#[derive(Clone, Copy)]
pub(super) struct Confirm<'a> {
    pub(super) order: OrderRef,
    pub(super) deadline: Deadline,
    pub(super) body: &'a StepBody,
}

/// A confirm as it is proposed.
pub(super) struct Proposal {
    found: Found,
    options: OrderOptions,
    /// Set if another order of the chain has the payment.
    hides_payment: bool,
}

/// How far a confirm has come.
#[allow(clippy::large_enum_variant, reason = "nearly all are accepted")]
pub(super) enum Tried {
    Accepted(Stepped),
    /// Apply has refused it with this answer, because the order had this status.
    Refused(Answer, Status),
    Barred(Finding, Box<Reading>),
    UnknownOrder,
}

impl<'a> Confirm<'a> {
    /// Confirms one order.
    pub(super) async fn take<P: Port>(self, caller: &Caller<P>) -> Result<Stepped, Reply> {
        if self.body.paid.is_some() {
            payment::require_books(caller, "amounts")?;
        }
        match self.propose(caller).await? {
            Tried::Accepted(stepped) if stepped.changed && stepped.options.pending().is_none() => Ok(stepped),
            tried => Box::pin(self.conclude(caller, tried)).await,
        }
    }

    /// Its amounts, for an order that has or had these lines.
    fn amounts<P: Port>(self, app: &App<P>, lines: &[OrderLine]) -> Option<Arc<Amounts>> {
        self.body.paid.as_ref().map(|paid| payment::amounts(app, paid, lines).into())
    }

    fn notice(self, paid: Option<&'a Arc<Amounts>>) -> Notice<'a> {
        Notice { payment: self.body.options.payment(), units: self.body.if_units, paid }
    }

    /// The proposal that needs no history. `None` unless an unpaid order is a plain purchase, and the payment was made for all of it.
    pub(super) fn plain<P: Port>(self, app: &App<P>, found: Found) -> Option<Proposal> {
        let mut options = self.body.options.clone();
        if matches!(found.status, Status::Held { .. } | Status::Expired) {
            let paid = self.amounts(app, &found.order.lines);
            let is_plain = found.pending().is_none() && paid.as_deref().is_none_or(Amounts::is_in_full);
            if !is_plain || !self.notice(paid.as_ref()).is_for(&found.order.lines, found.marks.is_reduced) {
                return None;
            }
            options.extend(paid.map(OrderOption::Paid));
        }
        Some(Proposal { found, options, hides_payment: false })
    }

    /// Proposes the confirm, again if the order changes between its read and its apply.
    async fn propose<P: Port>(self, caller: &Caller<P>) -> Result<Tried, Reply> {
        for _ in 0..MAX_STEP_TRIES {
            let Some(found) = find::noted_if_any(caller, self.order).await? else { return Ok(Tried::UnknownOrder) };
            let plain = if self.needs_books(caller, &found) { None } else { self.plain(caller, found) };
            let proposal = match plain {
                Some(proposal) => proposal,
                None => match Box::pin(self.admit(caller)).await? {
                    Ok(proposal) => proposal,
                    Err((finding, reading)) => return Ok(Tried::Barred(finding, reading)),
                },
            };
            let answer = caller.port.submit(proposal.request(caller, self.deadline)?).await.answer;
            // Boxed, because every connection would otherwise reserve memory for this large future.
            if let Some(tried) = Box::pin(self.hear(caller, proposal, answer)).await? {
                return Ok(tried);
            }
        }
        Err(find::behind())
    }

    /// Whether history may know the payment: as a refused one, or as that of another order of the chain. It also has the lines for which
    /// an order was confirmed that gets its amounts only now.
    fn needs_books<P: Port>(self, app: &App<P>, found: &Found) -> bool {
        let Some(payment) = self.body.options.payment() else { return false };
        let inventory = app.port.inventory();
        let by_status = match found.status {
            Status::Confirmed if self.body.paid.is_some() && found.options().payment().is_none() => true,
            Status::Confirmed => found.replaces().is_some() && inventory.is_paid_by(self.order, payment) != Some(true),
            Status::Cancelled => takes_late_payment(inventory.remembered(self.order)),
            Status::Held { .. } | Status::Released | Status::Expired => false,
        };
        by_status || inventory.had_refund_unpaid(self.order) && !inventory.has_payment(self.order)
    }

    /// Asks the books. This node first catches up, because another may just have acknowledged a payment or a return.
    async fn admit<P: Port>(self, caller: &Caller<P>) -> Result<Result<Proposal, (Finding, Box<Reading>)>, Reply> {
        caller.port.linearize().await.map_err(problem::of_unavailable)?;
        let is_marked = caller.port.inventory().had_refund_unpaid(self.order);
        let reading = self.read(caller, is_marked).await?;
        let (own, mut options) = (&reading.chain.own, self.options_for(caller, &reading));
        let paid = self.amounts(caller, own.accepted_lines());
        let admission = reading.books.admit(self.notice(paid.as_ref()));
        match admission {
            Admission::Own => {}
            Admission::Repeated => options = OrderOptions::NONE,
            Admission::Late(newest) => options.set(OrderOption::NewestOrder(newest)),
            Admission::Barred(finding) => return Ok(Err((finding, Box::new(reading)))),
            Admission::NotInFull => {
                return Err(self.body.paid.as_ref().map_or_else(Reply::internal, |paid| payment::not_in_full("", paid)));
            }
        }
        if let Some(old) = own.pending().filter(|_| matches!(own.status, Status::Held { .. })) {
            exchange::complete(caller, own, old, &mut options).await?;
        }
        Ok(Ok(Proposal { found: reading.chain.own, options, hides_payment: admission == Admission::Repeated }))
    }

    /// Reads the books. If it `searches`, it also looks for a payment that they do not know among the buyer's other orders.
    async fn read<P: Port>(self, caller: &Caller<P>, searches: bool) -> Result<Reading, Reply> {
        let mut reading = Reading::for_payment(caller, self.order).await?;
        reading.books.may_have_lost &= !self.body.has_not_bought;
        if let Some(payment) = self.body.options.payment().filter(|payment| searches && reading.books.is_new(payment)) {
            reading.books.is_entered_elsewhere = buyer_orders::is_entered(caller, &reading.chain.own, payment).await?;
        }
        Ok(reading)
    }

    /// The options of a request that rests on these books.
    fn options_for<P: Port>(self, app: &App<P>, reading: &Reading) -> OrderOptions {
        let (paid, mut options) = (self.amounts(app, reading.chain.own.accepted_lines()), self.body.options.clone());
        options.extend(reading.books.amounts_to_keep(self.notice(paid.as_ref())).map(OrderOption::Paid));
        options.set(reading.as_option());
        options
    }

    /// Interprets the Desk's answer. `None` if the confirm must be proposed again.
    pub(super) async fn hear<P: Port>(self, caller: &Caller<P>, proposal: Proposal, answer: Answer) -> Result<Option<Tried>, Reply> {
        let Proposal { found, options, hides_payment } = proposal;
        let is_outdated = match answer {
            Answer::Refused { refusal: Refusal::OrderChanged, .. } => true,
            // The order was replaced after this node had read it, so its payment must be checked against its chain.
            Answer::Refused { refusal: Refusal::OrderState { status: Status::Cancelled }, .. } => {
                found.status != Status::Cancelled
                    && options.payment().is_some()
                    && takes_late_payment(caller.port.inventory().remembered(self.order))
            }
            _ => false,
        };
        if is_outdated {
            return Ok(None);
        }
        let asked = Asked { step: Step::Confirm, options: &options, any_age: false, hides_payment, returned: None };
        let answer = match attempt::settled(caller, found, answer, asked).await? {
            Ok(stepped) => return Ok(Some(Tried::Accepted(stepped))),
            Err(answer) => answer,
        };
        Ok(Some(match answer {
            Answer::Refused { refusal: Refusal::OrderState { status }, .. } => Tried::Refused(answer, status),
            Answer::Refused { refusal: Refusal::OtherPayment, .. } => Tried::Refused(answer, Status::Confirmed),
            Answer::Refused { refusal: Refusal::HoldExpired { .. }, .. } => Tried::Refused(answer, Status::Expired),
            Answer::Refused { refusal: Refusal::UnknownOrder, .. } => Tried::UnknownOrder,
            _ => return Err(self.deadline.explain(refusal::refused(caller, &answer))),
        }))
    }

    /// Completes the response to a confirm that may have a record.
    pub(super) async fn conclude<P: Port>(self, caller: &Caller<P>, mut tried: Tried) -> Result<Stepped, Reply> {
        for _ in 0..MAX_ANY_AGE_TRIES {
            match tried {
                Tried::Accepted(stepped) if stepped.changed || !self.may_owe(caller, &stepped) => {
                    return Ok(with_exchange(caller, stepped).await);
                }
                Tried::Accepted(stepped) => {
                    let judged = async { self.judge(caller, &self.read(caller, false).await?, Heard::Accepted).await };
                    // The order may have got its payment, so the error must not claim that the request had no effect.
                    if let Some(judged) = judged.await.map_err(|_| problem::of_unavailable(Unavailable::Unknown))? {
                        return Ok(with_exchange(caller, Stepped { refund: judged.refund, ..stepped }).await);
                    }
                }
                Tried::Refused(answer, status) => {
                    let reading = self.read(caller, true).await?;
                    if let Some(judged) = self.judge(caller, &reading, Heard::Refused(status)).await? {
                        return Err(judged.added_to(refusal::refused(caller, &answer)));
                    }
                }
                Tried::Barred(finding, reading) => {
                    if let Some(judged) = self.judge(caller, &reading, Heard::Barred(finding)).await? {
                        return Err(judged.added_to(findings::barred(&reading.chain.own, finding, self.body)));
                    }
                }
                Tried::UnknownOrder => {
                    let (level, paid) = (caller.port.inventory().level(), self.body.paid.as_ref());
                    let paid = paid.map(|paid| Arc::new(Amounts { amount: paid.amount, ..Amounts::default() }));
                    let is_lost = caller.port.inventory().restores().is_lost(self.order);
                    let Verdict { finding, due } =
                        Verdict::of_unknown(&caller.id_codec()?.hashes, level, self.order, self.notice(paid.as_ref()), is_lost);
                    let refund =
                        if let Due::OnlyHere(record) = due { Some(Box::new(refunds::only_here(caller, record, None)?)) } else { None };
                    return Err(Judged { finding, refund }.added_to(find::unknown(caller)));
                }
            }
            tried = self.propose(caller).await?;
        }
        Err(problem::of_unavailable(Unavailable::Unknown))
    }

    /// Whether the payment of a confirm that has succeeded can have a record.
    fn may_owe<P: Port>(self, app: &App<P>, stepped: &Stepped) -> bool {
        let inventory = app.port.inventory();
        self.body.options.payment().is_some()
            && (inventory.had_refund_unpaid(self.order) || stepped.options.replaces().is_some() || inventory.order(self.order).is_none())
    }

    /// Carries out the verdict of the books. `None` if the confirm must be proposed again.
    async fn judge<P: Port>(self, caller: &Caller<P>, reading: &Reading, heard: Heard) -> Result<Option<Judged>, Reply> {
        let paid = self.amounts(caller, reading.chain.own.accepted_lines());
        let notice = self.notice(paid.as_ref());
        let Verdict { finding, due } = reading.books.verdict(notice, heard);
        let refund = match due {
            Due::Nothing => None,
            Due::Known(place) => Some(reading.show(caller, place, notice.payment)?),
            Due::OnlyHere(record) => Some(refunds::only_here(caller, record, Some(&reading.chain.own))?),
            Due::Write(record) => match reading.write(caller, self.deadline, record, notice.payment).await? {
                None => return Ok(None),
                written => written,
            },
            Due::KeepPayment => return self.keep_payment(caller, reading).await.map(|()| None),
            Due::Outdated => return Ok(None),
        };
        Ok(Some(Judged { finding, refund: refund.map(Box::new) }))
    }

    async fn keep_payment<P: Port>(self, caller: &Caller<P>, reading: &Reading) -> Result<(), Reply> {
        let mut options = self.options_for(caller, reading);
        options.set(OrderOption::InCallOff);
        let request = attempt::request(caller, &reading.chain.own, options, self.deadline, Step::Confirm, None)?;
        match caller.port.submit(request).await.answer {
            Answer::Refused { refusal: Refusal::OrderState { .. } | Refusal::OrderChanged | Refusal::UnknownOrder, .. } => Ok(()),
            answer => Err(self.deadline.explain(refusal::refused(caller, &answer))),
        }
    }
}

impl Proposal {
    /// The Desk's request.
    pub(super) fn request<P: Port>(&self, caller: &Caller<P>, deadline: Deadline) -> Result<BuyerRequest, Reply> {
        attempt::request(caller, &self.found, self.options.clone(), deadline, Step::Confirm, None)
    }
}

/// A verdict that was carried out.
struct Judged {
    finding: Option<Finding>,
    refund: Option<Box<RefundRecord>>,
}

impl Judged {
    fn added_to(self, refusal: Reply) -> Reply {
        let refusal = Reply { refund: self.refund, ..refusal };
        match self.finding {
            Some(finding) => findings::added_to(refusal, finding),
            None => refusal,
        }
    }
}

/// Adds the record that the confirm of a pending exchange has made.
async fn with_exchange<P: Port>(caller: &Caller<P>, stepped: Stepped) -> Stepped {
    match stepped.options.pending().filter(|_| stepped.refund.is_none()) {
        Some(old) => Stepped { refund: refunds::of_exchange(caller, old).await, ..stepped },
        None => stepped,
    }
}

fn takes_late_payment(remembered: Option<Remembered>) -> bool {
    remembered.is_some_and(Remembered::takes_late_payment) && !planted::is(Planted::ReplacedDropsPayment)
}
