//! The rules of a new order. Single and batched orders take the same steps, so that they get the same answers.
//!
//! The steps are [`Prepared::new`], [`Prepared::authorize`], [`Content::admit`], the Desk, and
//! [`Content::settle`]. `create.rs` and `batch.rs` only parse, call these steps, and write the response. A new rule belongs here.

use holdfast_api::{NewLine, ProblemKind, ProblemType};
use holdfast_inventory::{
    Answer, BY_THE_LINE, BuyerRequest, Entered, LogIndex, OrderLines, OrderOption, OrderRef, Refusal, Seats, Stamp, Status,
};

use super::find::{Found, find_whole};
use super::order_json::OrderView;
use super::purchase::Purchase;
use super::terms::Terms;
use super::{assigned_seats, refusal, seat_preferences};
use crate::app::App;
use crate::gate::{Admitted, Caller, Limited};
use crate::port::{Answered, Port};
use crate::reply::Reply;
use crate::request::deadline::Deadline;

/// A validated order: the request for the Desk, and the data for the response.
pub(crate) struct Prepared {
    pub(crate) submitted: BuyerRequest,
    pub(crate) content: Content,
}

/// The content of a new order, and the other parts of its request that are needed to build the response.
pub(crate) struct Content {
    buyer: Box<str>,
    lines: OrderLines,
    purchase: Purchase,
    pub(super) deadline: Deadline,
}

/// The order of a successful request.
pub(super) enum Settled {
    New(Created),
    /// An earlier request with the same idempotency key created the order.
    Replayed(Box<Found>),
}

/// The result of applying an accepted order.
pub(super) struct Created {
    pub(super) at: OrderRef,
    status: Status,
    index: LogIndex,
    pub(super) stamp: Stamp,
    seats: Option<Seats>,
    /// Whether it replaces the offer of a line, and so is an offer itself.
    pub(super) is_offer: bool,
}

/// Whether this problem may be due to stale state, so that the order must be checked again after a read index. A SKU may just have been
/// created, or moved into a sale with a seating plan.
pub(super) fn needs_read_index(reply: &Reply) -> bool {
    reply.kind == ProblemType::UnknownSku || reply.kind == ProblemKind::NoPlan
}

impl Prepared {
    /// Builds the Desk's request, without side effects. `lines` are the `asked` order lines, merged by SKU.
    pub(super) fn new<P: Port>(
        caller: &Caller<P>,
        (key, buyer): (&str, Box<str>),
        (asked, lines): (&[NewLine<'_>], OrderLines),
        mut terms: Terms,
        deadline: Deadline,
    ) -> Result<Self, Reply> {
        if !terms.names_presale
            && let Some(name) = caller.presale_of_token(lines.iter().map(|line| line.sku))
        {
            terms.options.set(OrderOption::Presale(name.clone()));
        }
        if let Some(stated) = terms.stated.take() {
            stated.add_to(caller, &lines, &mut terms.options)?;
        }
        let (purchase, submitted) = Purchase::read(caller, (key, &buyer), (asked, &lines), terms, deadline.apply_before)?;
        Ok(Self { submitted, content: Content { buyer, lines, purchase, deadline } })
    }

    /// Checks that the caller may place the order. Marks a box office sale as such, and adds its author for the audit log.
    pub(super) fn authorize<P: Port>(&mut self, caller: &Caller<P>) -> Result<(), Reply> {
        let terms = self.content.terms();
        if caller.port.restores().is_catching_up() && !terms.options.is_import() {
            return Err(Reply::catching_up());
        }
        caller.may_place(&self.content.buyer, terms.confirm, terms.hold_ttl().is_some())?;
        // Whether a hold is an offer shows only when `replace.rs` has read it.
        if terms.options.is_change() && (terms.confirm || terms.any_age || !terms.options.value().is_empty()) {
            caller.may_change()?;
        }
        if terms.names_presale {
            caller.may_name_presale()?;
        }
        caller.check_presale_of(self.content.lines.iter().map(|line| line.sku))?;
        caller.may_sell(&terms.options, &self.content.lines)?;
        let is_entered = terms.options.entered().is_some();
        if caller.at_box_office(terms.confirm, terms.names_presale)? || is_entered {
            if !is_entered && terms.options.replaces().is_none() {
                self.content.purchase.terms.options.set(Entered::default().into());
            }
            let mut options = self.submitted.request.options().clone();
            options.extend(self.content.terms().options.entered().map(|entered| (*entered).into()));
            options.extend(caller.author().map(OrderOption::Audited));
            self.submitted.request = self.submitted.request.clone().with(options);
        }
        Ok(())
    }
}

impl Content {
    pub(super) fn terms(&self) -> &Terms {
        &self.purchase.terms
    }

    /// Adds the options that the order has got beyond those of its body, for the response.
    pub(super) fn add_options(&mut self, added: Vec<OrderOption>) {
        self.purchase.terms.options.extend(added);
    }

    /// Applies the rate limits to the order.
    pub(super) fn admit<'a, P: Port>(
        &self,
        caller: &'a Caller<P>,
        limited: Option<&Limited>,
        submitted: &BuyerRequest,
    ) -> Result<Admitted<'a>, Reply> {
        self.purchase.admit(caller, limited, self.deadline, submitted, &self.lines)
    }

    /// Converts the Desk's answer to an order or a problem.
    pub(super) async fn settle<P: Port>(&self, caller: &Caller<P>, Answered { answer, assigned }: Answered) -> Result<Settled, Reply> {
        caller.refusals.count(&self.lines, &answer);
        let found = match answer {
            Answer::Accepted { order: at, status, index, stamp } => {
                let seats = assigned_seats::seats(caller, at, assigned, &self.terms().options).await?;
                return Ok(Settled::New(Created { at, status, index, stamp, seats, is_offer: false }));
            }
            // Boxed, because these rarely needed futures would otherwise enlarge the future of every order request.
            Answer::Replayed { order } => Some(Box::pin(find_whole(caller, order)).await?),
            Answer::Refused { refusal: Refusal::KeyReused, .. } => Box::pin(self.purchase.find(caller, &self.buyer, &self.lines)).await?,
            _ => None,
        };
        found.map(|found| Settled::Replayed(Box::new(found))).ok_or_else(|| self.deadline.explain(self.refused(caller, &answer)))
    }

    fn refused<P: Port>(&self, app: &App<P>, answer: &Answer) -> Reply {
        match &self.purchase.named {
            Ok(named) => seat_preferences::explain(named, answer, refusal::refused(app, answer)),
            Err(unfit) => Reply::clone(unfit),
        }
    }

    /// The new order as its answer shows it.
    pub(super) fn view<'a, P: Port>(&'a self, app: &'a App<P>, created: &'a Created, id: &'a str) -> OrderView<'a> {
        OrderView {
            id,
            status: created.status,
            buyer: &self.buyer,
            lines: &self.lines,
            seats: created.seats.as_deref().unwrap_or_default(),
            created: created.stamp,
            node: if created.is_offer { BY_THE_LINE } else { app.port.node() },
            index: created.index,
            options: &self.terms().options,
            retired: &[],
            refund: None,
            id_codec: app.id_codec().ok(),
        }
    }
}
