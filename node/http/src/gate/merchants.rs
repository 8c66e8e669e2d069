//! Which orders merchants and door staff may place: only those that are confirmed at once and name no presale. The audit log records each.
//!
//! The state machine never lets such an order replace a hold. So a merchant cannot declare a shop's order paid.

use holdfast_node_access::{Identity, Role};

use super::Caller;
use super::refusal::Refusal;
use crate::port::Port;
use crate::reply::Reply;
use crate::spec::Listener;

impl<P: Port> Caller<P> {
    /// Checks that the caller may place an entered order, which can bypass a sale's rules. This is enforced in every mode. It needs a
    /// key of the role merchant, door or operator, or the admin listener of a cluster that requires no keys.
    pub(crate) fn may_enter(&self, listener: Listener) -> Result<(), Reply> {
        match self.identity_or_nobody() {
            Identity::Key { role: Role::Merchant | Role::Door | Role::Operator, .. } => Ok(()),
            Identity::Nobody if listener == Listener::Admin => Ok(()),
            _ => Err(Refusal::StaffOnly.reply()),
        }
    }

    /// Checks the restrictions on an order of staff. Returns whether it is a box office sale, which the audit log must record.
    pub(crate) fn at_box_office(&self, is_confirmed: bool, names_presale: bool) -> Result<bool, Reply> {
        if !matches!(self.identity_or_nobody(), Identity::Key { role: Role::Merchant | Role::Door, .. }) {
            return Ok(false);
        }
        if !is_confirmed {
            return self.breach(Refusal::ShopsOnly("An order without \"confirm\":true")).map(|()| false);
        }
        if names_presale { self.breach(Refusal::ShopsOnly("An order in a presale")).map(|()| false) } else { Ok(true) }
    }
}
