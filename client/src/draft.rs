//! An order before it is placed, with the idempotency key that makes it happen at most once.

use std::borrow::Cow;
use std::fmt;
use std::time::Duration;

use holdfast_api::{Entered, KeyError, Metadata, NewKeyedOrder, NewLine, NewOrder, Paid, PaidLine, key_header, parse_key};
use thiserror::Error;

use crate::ClientError;
use crate::cluster_clock::millis;
use crate::fate::Fate;
use crate::successes::{Identity, Successes};

/// An idempotency key: a request with the same key happens at most once.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct IdempotencyKey(String);

/// The text is not a valid idempotency key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
#[error("an idempotency key {0}")]
pub struct BadKey(KeyError);

impl IdempotencyKey {
    /// A new random key of 128 bits.
    pub fn random() -> Self {
        Self(format!("{:032x}", rand::random::<u128>()))
    }

    /// Uses the caller's own key: 1–255 visible ASCII characters.
    pub fn new(key: &str) -> Result<Self, BadKey> {
        parse_key(key_header(key).as_bytes()).map_err(BadKey)?;
        Ok(Self(key.to_owned()))
    }

    /// The key as text.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// The value of the `Idempotency-Key` header.
    pub(crate) fn header(&self) -> String {
        key_header(&self.0)
    }
}

impl fmt::Display for IdempotencyKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// An order to place. It has its idempotency key from the start, so placing it again after an unknown outcome or a dropped call never buys
/// twice. It also remembers which earlier attempts may still take effect.
///
/// It is not `Clone`, because a clone would not learn of the original's unanswered attempts.
#[derive(Debug)]
pub struct OrderDraft {
    pub(crate) key: IdempotencyKey,
    has_given_key: bool,
    pub(crate) order: NewOrder<'static>,
    pub(crate) fate: Fate,
}

impl OrderDraft {
    /// Creates a draft for `buyer` with no lines and a new random idempotency key. By default the order will be a hold.
    pub fn new(buyer: impl Into<String>) -> Self {
        let buyer: String = buyer.into();
        Self { key: IdempotencyKey::random(), has_given_key: false, order: NewOrder::new(buyer, Vec::new()), fate: Fate::Settled }
    }

    /// Adds an order line. If the SKU has a seating plan, the line gets the best seats side by side, on a train for the whole route.
    #[must_use]
    pub fn line(self, sku: impl Into<String>, quantity: u32) -> Self {
        let sku: String = sku.into();
        self.with_line(NewLine::new(sku, quantity))
    }

    /// Adds a line that may name seats or a journey, or accept seats apart.
    #[must_use]
    pub fn with_line(mut self, line: NewLine<'static>) -> Self {
        self.order.lines.push(line);
        self
    }

    /// Sells the order at once instead of holding it. Such a draft needs [your own idempotency key](Self::under).
    #[must_use]
    pub fn confirmed(mut self) -> Self {
        self.order.confirm = true;
        self
    }

    /// Says what was paid for a [`confirmed`](Self::confirmed) order, so that its refund records have amounts. For an exchange, it is only
    /// the amount of the surcharge.
    #[must_use]
    pub fn paid(mut self, paid: Paid) -> Self {
        self.order.paid = Some(paid);
        self
    }

    /// Holds the order for `time` instead of its SKUs' hold time. Their `max_hold_ttl_ms` must allow that.
    #[must_use]
    pub fn held_for(mut self, time: Duration) -> Self {
        self.order.hold_ttl_ms = Some(millis(time));
        self
    }

    /// Notes the shop's own number of the order, by which it can be found.
    #[must_use]
    pub fn reference(mut self, reference: impl Into<String>) -> Self {
        self.order.reference = Some(Cow::Owned(reference.into()));
        self
    }

    /// Stores up to 1 KiB of the shop's own data with the order.
    #[must_use]
    pub fn metadata(mut self, metadata: Metadata) -> Self {
        self.order.metadata = Some(metadata);
        self
    }

    /// Places the order in the presale `name`. The shop must have checked that the buyer is entitled. This has no effect unless that
    /// presale is running. Do not use it with a buyer's token, which names its own presale.
    #[must_use]
    pub fn presale(mut self, name: impl Into<String>) -> Self {
        self.order.presale = Some(Cow::Owned(name.into()));
        self
    }

    /// Replaces the order `id` atomically: the buyer has either the old order or the new one. The draft describes the whole new order.
    /// A hold needs a new hold. A paid order needs a [`confirmed`](Self::confirmed) one, or else a hold, which replaces it only when its
    /// surcharge is confirmed. Not allowed in a batch. A buyer's token can replace only her offer from a line.
    #[must_use]
    pub fn replacing(mut self, id: impl Into<String>) -> Self {
        self.order.replaces = Some(Cow::Owned(id.into()));
        self
    }

    /// [Replaces](Self::replacing) the old order only if it is not paid by now. Use it to edit a cart.
    #[must_use]
    pub fn if_held(mut self) -> Self {
        self.order.if_held = true;
        self
    }

    /// Says what all lines cost, when the draft [replaces](Self::replacing) a paid order. If that is less than before, a record refunds the
    /// difference.
    #[must_use]
    pub fn value(mut self, lines: Vec<PaidLine>) -> Self {
        self.order.value = Some(lines);
        self
    }

    /// [Replaces](Self::replacing) the old order only if it still has `units` units over all its lines. This keeps a change that was
    /// prepared before a partial refund from bringing the refunded units back. A paid order that has returned units needs it.
    #[must_use]
    pub fn if_units(mut self, units: u64) -> Self {
        self.order.if_units = Some(units);
        self
    }

    /// Lets the draft [replace](Self::replacing) an order that is older than the cluster's cancel window.
    #[must_use]
    pub fn any_age(mut self) -> Self {
        self.order.any_age = true;
        self
    }

    /// When it [replaces](Self::replacing) a confirmed order, the units that the buyer gives up do not go back on sale.
    #[must_use]
    pub fn without_restock(mut self) -> Self {
        self.order.restock = Some(false);
        self
    }

    /// When it [replaces](Self::replacing) a confirmed order, the house seats that the buyer gives up go on public sale too.
    #[must_use]
    pub fn with_restock(mut self) -> Self {
        self.order.restock = Some(true);
        self
    }

    /// Lets the order buy house seats, which are blocked for other buyers. The order must be [`confirmed`](Self::confirmed), and name all
    /// its seats. Not allowed in a batch.
    #[must_use]
    pub fn house(mut self) -> Self {
        self.order.house = true;
        self
    }

    /// Marks the order as entered by a merchant or an operator, as at a box office. It must be [`confirmed`](Self::confirmed). Not allowed
    /// in a batch.
    #[must_use]
    pub fn entered(mut self, entered: Entered) -> Self {
        self.order.entered = Some(entered);
        self
    }

    /// Uses `key` instead of the random idempotency key, for example a key that you stored before a restart.
    ///
    /// A client tracks its own earlier attempts with this key, but not those of another process. Another process's attempt may still
    /// succeed within [`attempt_timeout`](crate::ClientConfig::attempt_timeout) of being sent, even if this draft was refused meanwhile.
    #[must_use]
    pub fn under(mut self, key: IdempotencyKey) -> Self {
        self.key = key;
        self.has_given_key = true;
        self
    }

    /// Its idempotency key.
    pub fn key(&self) -> &IdempotencyKey {
        &self.key
    }

    /// Refuses a purchase under the random key. A program that makes the draft again, as after a restart, would buy twice, whereas a second
    /// hold expires.
    pub(crate) fn check_key(&self) -> Result<(), ClientError> {
        if !self.has_given_key && (self.order.confirm || self.order.hold_ttl_ms == Some(0)) {
            let detail = "an order that is confirmed at once needs your own idempotency key, such as the cart's id: pass it to `under`";
            return Err(ClientError::Usage { detail: detail.into() });
        }
        Ok(())
    }

    /// Identifies the order by its buyer and idempotency key, as the cluster does. So an order has the same identity whether it is sent
    /// alone or in a batch.
    pub(crate) fn identity(&self, successes: &Successes) -> Identity {
        successes.identify((&self.order.buyer, &self.key))
    }

    /// Whether the order may be sent in a batch, which does not accept some options, such as `replaces`.
    pub(crate) fn fits_batch(&self) -> bool {
        let order = &self.order;
        order.replaces.is_none()
            && order.if_units.is_none()
            && order.value.is_none()
            && order.restock.is_none()
            && !order.if_held
            && !order.any_age
            && !order.house
            && order.entered.is_none()
    }

    pub(crate) fn keyed_body(&self) -> NewKeyedOrder<'_> {
        self.order.clone().keyed(self.key.as_str())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_draft_has_its_own_key() {
        assert_ne!(OrderDraft::new("b").key(), OrderDraft::new("b").key());
        assert_eq!(IdempotencyKey::random().as_str().len(), 32);
    }

    #[test]
    fn only_a_hold_may_have_the_random_key() {
        let hold = || OrderDraft::new("b").line("tee", 1);
        assert!(hold().check_key().is_ok());
        for purchase in [hold().confirmed(), hold().held_for(Duration::ZERO)] {
            assert!(matches!(purchase.check_key(), Err(ClientError::Usage { .. })));
            assert!(purchase.under(IdempotencyKey::new("cart-1").unwrap()).check_key().is_ok());
        }
    }

    #[test]
    fn invalid_keys_are_refused() {
        assert!(IdempotencyKey::new("\"quoted").is_ok());
        for bad in ["", "a b", "é", &"k".repeat(256)] {
            assert!(IdempotencyKey::new(bad).is_err(), "{bad}");
        }
    }
}
