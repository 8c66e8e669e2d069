//! `holdfast order honour`: confirms an expired order for its payment. `holdfast buy --payment` points to it.

use clap::Args;
use holdfast_client::api::{HonourOrder, OrderInfo, OrderSearch, OrderStatus, ProblemKind, ProblemType, Rule};
use holdfast_client::{ClientError, Holdfast};

use super::show::lines;
use crate::ask;
use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::limits::NAMED_EXPIRED_ORDERS;
use crate::output::{self, word};
use crate::values::read_word;

#[derive(Debug, Args)]
pub(super) struct HonourArgs {
    /// Id of the expired order.
    id: String,
    /// Id of the payment, exactly as your shop would send it. One that Holdfast has refused is refused again, because the shop refunds it.
    #[arg(long, value_name = "ID")]
    payment: String,
    /// Exempt the order from these rules of the sale, separated by commas: hours, limit, presale or line. A closed sale needs none.
    #[arg(long, value_name = "RULE", value_parser = read_word::<Rule>, value_delimiter = ',')]
    pass: Vec<Rule>,
    /// If its seats are taken, give it the best other seats side by side.
    #[arg(long)]
    reseat: bool,
    /// You have checked at your payment provider that the payment is not refunded. Holdfast cannot know that if the order expired before
    /// level 15 or its history is lost, and then requires this.
    #[arg(long)]
    not_refunded: bool,
    #[command(flatten)]
    pub(super) endpoints: Endpoints,
}

impl HonourArgs {
    pub(super) async fn send(self) -> Result<OrderInfo, Failure> {
        let (holdfast, mut body) = (Holdfast::new(self.endpoints.either_config())?, HonourOrder::paid_by(&self.payment));
        (body.pass, body.reseat) = (Rule::ALL.iter().copied().filter(|rule| self.pass.contains(rule)).collect(), self.reseat);
        body.not_refunded = self.not_refunded;
        holdfast.orders().honour(&self.id, &body).await.map_err(|mut error| {
            if let (ClientError::Refused(problem), false) = (&mut error, self.endpoints.json)
                && let Some(rule) = problem.any_kind().and_then(rule_of)
            {
                problem.detail = format!("{} To honour the order all the same, add --pass {rule}.", problem.detail).into();
            }
            Failure::of_change(error, "Repeat the command: it takes effect only once")
        })
    }
}

/// The rule that staff can pass after this refusal.
fn rule_of(refusal: ProblemKind) -> Option<Rule> {
    match refusal {
        ProblemKind::Released(ProblemType::InLine) => Some(Rule::Line),
        ProblemKind::Released(ProblemType::BuyerLimit) => Some(Rule::Limit),
        ProblemKind::PresaleFull => Some(Rule::Presale),
        _ => None,
    }
}

/// Before staff enter an order with a payment, names a confirmed order of the buyer that has it, such as one that a colleague has honoured.
/// A script goes on, because it may be repeating that very order. A failed search does not stop the sale.
pub(crate) async fn point_to_paid(endpoints: &Endpoints, buyer: &str, payment: &str) -> Result<(), Failure> {
    let confirmed = newest_orders(endpoints, buyer, OrderStatus::Confirmed).await?;
    let Some(order) = confirmed.iter().find(|order| order.payment.as_deref() == Some(payment)) else { return Ok(()) };
    output::warning(&format!(
        "warning: the order {} already has the payment {}. Unless this command repeats it with its key, the buyer gets two orders for one \
         payment.",
        order.id,
        word(payment)
    ));
    ask_to_enter(endpoints)
}

/// Before staff enter an order with a payment, names the buyer's expired orders. If the payment was made for one of them, the shop's next
/// notice would refund it. Only staff can know that, so nothing is linked. A failed search does not stop the sale.
pub(crate) async fn point_to_expired(endpoints: &Endpoints, buyer: &str, payment: &str) -> Result<(), Failure> {
    let expired = newest_orders(endpoints, buyer, OrderStatus::Expired).await?;
    if expired.is_empty() {
        return Ok(());
    }
    output::warning(&format!(
        "warning: {} has an expired order. If the payment was made for it, honour that order instead of entering a new one. Otherwise your \
         shop refunds the payment at its next notice, and the buyer keeps the new order:",
        word(buyer)
    ));
    for order in expired.iter().take(NAMED_EXPIRED_ORDERS) {
        let (id, what) = (&order.id, lines(&order.lines));
        output::warning(&format!("  holdfast order honour {id} --payment {}  # {what}, placed at {}", word(payment), order.created_at));
    }
    if expired.len() > NAMED_EXPIRED_ORDERS {
        output::warning(&format!("  For older ones: holdfast order list --buyer {} --status expired", word(buyer)));
    }
    ask_to_enter(endpoints)?;
    output::warning(
        "Entering a new order. Once it is entered, do not honour the old one as well: that would be two orders for one payment.",
    );
    Ok(())
}

/// Empty if the search fails.
async fn newest_orders(endpoints: &Endpoints, buyer: &str, status: OrderStatus) -> Result<Vec<OrderInfo>, Failure> {
    let mut query = OrderSearch::default();
    (query.buyer, query.status) = (Some(buyer.to_owned()), Some(status));
    Ok(endpoints.glancing_client()?.search_orders(&query).await.map_or_default(|page| page.orders))
}

fn ask_to_enter(endpoints: &Endpoints) -> Result<(), Failure> {
    if !endpoints.json && ask::is_possible() && !ask::agrees("Enter a new order all the same?") {
        return Err(Failure::Failed("no order was entered".into()));
    }
    Ok(())
}
