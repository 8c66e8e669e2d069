//! `holdfast order honour`: confirms an expired order for its payment.

use clap::Args;
use holdfast_client::api::{HonourOrder, OrderInfo, ProblemKind, ProblemType, Rule};
use holdfast_client::{ClientError, ConfirmError, Holdfast};
use holdfast_node_export::refunds::in_words;

use super::amounts::Amounts;
use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::values::read_word;
use crate::{ask, output};

#[derive(Debug, Args)]
pub(super) struct HonourArgs {
    /// Id of the expired order.
    id: String,
    /// Id of the payment, exactly as your shop would send it. One that Holdfast has refused is refused again, because the shop refunds it.
    #[arg(long, value_name = "ID")]
    payment: String,
    #[command(flatten)]
    amounts: Amounts,
    /// Exempt the order from these rules of the sale, separated by commas: hours, limit, presale or line (the queue). A closed sale needs
    /// none.
    #[arg(long, value_name = "RULE", value_parser = read_word::<Rule>, value_delimiter = ',')]
    pass: Vec<Rule>,
    /// If its seats are taken, give it the best other seats side by side.
    #[arg(long)]
    reseat: bool,
    /// You have checked at your payment provider that the payment is not refunded. Required if the order has any refund due, for which a
    /// terminal is asked instead, if it expired before release 0.8.0, or if its history is lost.
    #[arg(long)]
    not_refunded: bool,
    #[command(flatten)]
    pub(super) endpoints: Endpoints,
}

impl HonourArgs {
    pub(super) async fn send(self) -> Result<OrderInfo, Failure> {
        let (holdfast, mut body) = (Holdfast::new(self.endpoints.either_config())?, HonourOrder::paid_by(&self.payment));
        (body.pass, body.reseat) = (Rule::ALL.iter().copied().filter(|rule| self.pass.contains(rule)).collect(), self.reseat);
        (body.paid, body.not_refunded) = (self.amounts.paid(), self.not_refunded);
        let mut outcome = holdfast.orders().honour(&self.id, &body).await;
        if outcome.as_ref().is_err_and(|refused| self.is_waived(refused)) {
            body.not_refunded = true;
            outcome = holdfast.orders().honour(&self.id, &body).await;
        }
        outcome.map_err(|mut failed| {
            if let (ClientError::Refused(problem), false) = (&mut failed.error, self.endpoints.json)
                && let Some(rule) = problem.any_kind().and_then(rule_of)
            {
                problem.detail = format!("{} To honour the order all the same, add --pass {rule}.", problem.detail).into();
            }
            if failed.refund.is_some() {
                failed.into()
            } else {
                Failure::of_change(failed.error, "Repeat the command: it takes effect only once")
            }
        })
    }

    /// Shows the refund that is in the way to a person at a terminal, and returns whether she says that it is for another payment.
    fn is_waived(&self, refused: &ConfirmError) -> bool {
        let Some(refund) = refused.refund.as_deref().filter(|_| !self.endpoints.json && ask::is_possible()) else { return false };
        output::warning(&format!("This order has a refund due: {}", in_words(refund)));
        ask::agrees(&format!("Have you checked at your payment provider that {} is not refunded?", output::word(&self.payment)))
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
