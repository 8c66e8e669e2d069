//! A confirm: what may be proposed, and what follows if its order's status has not changed.
//!
//! The [books](holdfast_inventory::books) decide both. The usual confirm of a hold needs neither them nor any other history. Otherwise
//! this node reads them, carries their verdict out, and writes the response last, so history has a record before any response does.
//!
//! A refusal for an invalid request or API key gets no `refund_required`, because an earlier request may have confirmed the order.

use holdfast_api::RefundRecord;
use holdfast_inventory::books::{Admission, Due, Finding, Heard, Notice, Remembered, Verdict};
use holdfast_inventory::{Answer, BuyerRequest, OrderOption, OrderOptions, OrderRef, Refusal, Status};

use super::attempt::{self, Asked};
use super::find::{self, Found};
use super::refunds::{self, Reading};
use super::step::{Step, StepBody, Stepped};
use super::{findings, refusal};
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
        match self.propose(caller).await? {
            Tried::Accepted(stepped) if stepped.changed => Ok(stepped),
            tried => Box::pin(self.conclude(caller, tried)).await,
        }
    }

    fn notice(self) -> Notice<'a> {
        Notice { payment: self.body.options.payment(), units: self.body.if_units }
    }

    /// The proposal that needs no history. `None` if the payment may be for other goods than `found` has.
    pub(super) fn plain(self, found: Found) -> Option<Proposal> {
        let is_open = matches!(found.status, Status::Held { .. } | Status::Expired);
        (!is_open || self.notice().is_for(&found.order.lines)).then(|| Proposal {
            found,
            options: self.body.options.clone(),
            hides_payment: false,
        })
    }

    /// Proposes the confirm, again if the order changes between its read and its apply.
    async fn propose<P: Port>(self, caller: &Caller<P>) -> Result<Tried, Reply> {
        for _ in 0..MAX_STEP_TRIES {
            let Some(found) = find::noted_if_any(caller, self.order).await? else { return Ok(Tried::UnknownOrder) };
            let plain = if self.may_be_known(caller, &found) { None } else { self.plain(found) };
            let proposal = match plain {
                Some(proposal) => proposal,
                None => match Box::pin(self.admit(caller)).await? {
                    Ok(proposal) => proposal,
                    Err((finding, reading)) => return Ok(Tried::Barred(finding, reading)),
                },
            };
            let answer = caller.port.submit(proposal.request(caller, self.deadline)?).await.answer;
            if let Some(tried) = self.hear(caller, proposal, answer).await? {
                return Ok(tried);
            }
        }
        Err(find::behind())
    }

    /// Whether history may know the payment: as a refused one, or as that of another order of the chain. A held order can only have
    /// replaced unpaid orders.
    fn may_be_known<P: Port>(self, app: &App<P>, found: &Found) -> bool {
        let Some(payment) = self.body.options.payment() else { return false };
        let inventory = app.port.inventory();
        let is_in_chain = match found.status {
            Status::Confirmed => found.replaces().is_some() && inventory.is_paid_by(self.order, payment) != Some(true),
            Status::Cancelled => takes_late_payment(inventory.remembered(self.order)),
            Status::Held { .. } | Status::Released | Status::Expired => false,
        };
        is_in_chain || inventory.had_refund_unpaid(self.order) && !inventory.has_payment(self.order)
    }

    /// Asks the books. This node first catches up, because another may just have acknowledged a payment or a return.
    async fn admit<P: Port>(self, caller: &Caller<P>) -> Result<Result<Proposal, (Finding, Box<Reading>)>, Reply> {
        caller.port.linearize().await.map_err(problem::of_unavailable)?;
        let reading = Reading::for_payment(caller, self.order).await?;
        let (admission, mut options) = (reading.books.admit(self.notice()), self.body.options.clone());
        options.set(reading.as_option());
        match admission {
            Admission::Own => {}
            Admission::Repeated => options = OrderOptions::NONE,
            Admission::Late(newest) => options.set(OrderOption::NewestOrder(newest)),
            Admission::Barred(finding) => return Ok(Err((finding, Box::new(reading)))),
        }
        Ok(Ok(Proposal { found: reading.chain.own, options, hides_payment: admission == Admission::Repeated }))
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

    /// Completes the response to a confirm that has not changed its order's status.
    pub(super) async fn conclude<P: Port>(self, caller: &Caller<P>, mut tried: Tried) -> Result<Stepped, Reply> {
        for _ in 0..MAX_ANY_AGE_TRIES {
            match tried {
                Tried::Accepted(stepped) if stepped.changed || !self.may_owe(caller, &stepped) => return Ok(stepped),
                Tried::Accepted(stepped) => {
                    let judged = async { self.judge(caller, &Reading::for_payment(caller, self.order).await?, Heard::Accepted).await };
                    // The order may have got its payment, so the error must not claim that the request had no effect.
                    if let Some(judged) = judged.await.map_err(|_| problem::of_unavailable(Unavailable::Unknown))? {
                        return Ok(Stepped { refund: judged.refund, ..stepped });
                    }
                }
                Tried::Refused(answer, status) => {
                    let reading = Reading::for_payment(caller, self.order).await?;
                    if let Some(judged) = self.judge(caller, &reading, Heard::Refused(status)).await? {
                        return Err(judged.added_to(refusal::refused(caller, &answer)));
                    }
                }
                Tried::Barred(finding, reading) => {
                    if let Some(judged) = self.judge(caller, &reading, Heard::Barred(finding)).await? {
                        return Err(judged.added_to(findings::mismatch(&reading.chain.own)));
                    }
                }
                Tried::UnknownOrder => {
                    let Verdict { finding, due } = Verdict::of_unknown(&caller.id_codec()?.hashes, self.order, self.notice());
                    let refund = if let Due::OnlyHere(record) = due { Some(Box::new(refunds::only_here(caller, record)?)) } else { None };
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
        let notice = self.notice();
        let Verdict { finding, due } = reading.books.verdict(notice, heard);
        let refund = match due {
            Due::Nothing => None,
            Due::Known(place) => Some(reading.show(caller, place, notice.payment)?),
            Due::OnlyHere(record) => Some(refunds::only_here(caller, record)?),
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
        let mut options = self.body.options.clone();
        options.extend([OrderOption::InCallOff, reading.as_option()]);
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

fn takes_late_payment(remembered: Option<Remembered>) -> bool {
    remembered.is_some_and(Remembered::takes_late_payment) && !planted::is(Planted::ReplacedDropsPayment)
}
