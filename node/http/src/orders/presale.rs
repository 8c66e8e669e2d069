//! The presale of an order: from the body of a shop's request, or from a buyer's token.
//!
//! Naming a presale never raises the cluster's level. Below level 7 no presales exist, so the order is handled as if it named none.

use std::sync::Arc;

use holdfast_api::{ProblemType, Time, is_presale_name};
use holdfast_inventory::{Level, OrderOption, OrderOptions, Refusal, Stamp};

use crate::app::App;
use crate::port::Port;
use crate::reply::{Reply, sale_problems};

/// If a presale's limit per buyer refused the order, adds that fact and the public opening time to `reply`.
pub(super) fn named_as_limit<P: Port>(app: &App<P>, refusal: Refusal, stamp: Stamp, reply: Reply) -> Reply {
    let Refusal::BuyerLimit { sku, limit, .. } = refusal else { return reply };
    let inventory = app.port.inventory();
    let settings = inventory.sku(sku).map(|sku| &sku.settings).filter(|settings| settings.per_buyer_limit != Some(limit));
    let of_presale = settings.filter(|settings| settings.options.presales().iter().any(|presale| presale.per_buyer_limit == Some(limit)));
    let Some(opens_at) = of_presale.and_then(|settings| settings.opens_at).filter(|opening| stamp < *opening) else { return reply };
    let opens_at = Time(opens_at.0);
    reply.with(|problem| {
        problem.detail = format!("{} That is the limit of the presale. The sale opens for everybody at {opens_at}.", problem.detail).into();
        (problem.rule, problem.opens_at) = (Some("presale".to_owned()), Some(opens_at));
    })
}

/// Whether an order's presale was named in the request's body rather than in a token, and whether it was left out of the order because the
/// cluster's level does not support presales yet.
#[derive(Clone, Copy, Default)]
pub(super) struct Entitlement {
    is_from_body: bool,
    is_left_out: bool,
}

impl Entitlement {
    /// Validates the presale named in the body, and adds it to `options`. `at` is the order's JSON pointer.
    pub(super) fn of_body(at: &str, name: Option<&str>, options: &mut OrderOptions) -> Result<Self, Reply> {
        let Some(name) = name else { return Ok(Self::default()) };
        if !is_presale_name(name) {
            return Err(sale_problems::bad_presale_name(format!("{at}/presale")));
        }
        options.set(OrderOption::Presale(name.into()));
        Ok(Self { is_from_body: true, is_left_out: false })
    }

    /// Whether the body names the presale, which only a shop may do.
    pub(super) fn is_from_body(self) -> bool {
        self.is_from_body
    }

    /// Uses the token's presale if the body names none. Drops the presale if the cluster's level does not support presales.
    pub(super) fn settle<P: Port>(&mut self, app: &App<P>, of_token: Option<&Arc<str>>, options: &mut OrderOptions) {
        if !self.is_from_body {
            let Some(name) = of_token else { return };
            options.set(OrderOption::Presale(Arc::clone(name)));
        }
        self.is_left_out = app.port.inventory().level() < Level::PRESALES;
        if self.is_left_out {
            *options = options.only(|option| !matches!(option, OrderOption::Presale(_)));
        }
    }

    /// Replaces `not-open` with `stale` if the order's presale was left out because the cluster's level was too low, and the level has
    /// risen since. A retry may then succeed.
    pub(super) fn explain<P: Port>(self, app: &App<P>, refusal: Reply) -> Reply {
        if self.is_left_out && refusal.kind == ProblemType::NotOpen && app.port.inventory().level() >= Level::PRESALES {
            return Reply::new(ProblemType::Stale, "A presale may have been set a moment ago. Repeat the request with the same key.");
        }
        refusal
    }
}
