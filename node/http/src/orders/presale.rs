//! The presale of an order: from the body of a shop's request, or from a buyer's token.
//!
//! A presale never raises the cluster's level. Below the level of sales no presale exists, so its name has no effect and is left out.

use std::sync::Arc;

use holdfast_api::{ProblemType, is_presale_name};
use holdfast_inventory::{Level, OrderOption, OrderOptions};

use crate::app::App;
use crate::port::Port;
use crate::reply::{Reply, sale_problems};

/// How an order got its option of a presale.
#[derive(Clone, Copy, Default)]
pub(super) struct Entitlement {
    is_from_body: bool,
    is_left_out: bool,
}

impl Entitlement {
    /// Adds the presale that the order at the pointer `at` names to its options.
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

    /// Gives the options the presale of the token if they have none, and takes it out if the cluster knows no presales.
    pub(super) fn settle<P: Port>(&mut self, app: &App<P>, of_token: Option<&Arc<str>>, options: &mut OrderOptions) {
        if !self.is_from_body {
            let Some(name) = of_token else { return };
            options.set(OrderOption::Presale(Arc::clone(name)));
        }
        self.is_left_out = app.port.inventory().level() < Level::SALES;
        if self.is_left_out {
            *options = options.only(|option| !matches!(option, OrderOption::Presale(_)));
        }
    }

    /// The refusal of the order. If this node learned of the level only after it left the presale out, "not open" may be wrong.
    pub(super) fn explain<P: Port>(self, app: &App<P>, refusal: Reply) -> Reply {
        if self.is_left_out && refusal.kind == ProblemType::NotOpen && app.port.inventory().level() >= Level::SALES {
            return Reply::new(ProblemType::Stale, "A presale may have been set a moment ago. Repeat the request with the same key.");
        }
        refusal
    }
}
