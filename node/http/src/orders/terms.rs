//! The terms of an order are everything besides its buyer and lines: immediate confirm, hold time, presale, seats, reference and metadata.

use std::borrow::Cow;

use holdfast_api::is_presale_name;
use holdfast_api::limits::MAX_TEXT_CHARS;
use holdfast_inventory::{Fingerprint, Hashes, Millis, OrderLine, OrderOption, OrderOptions, OrderRequest, Request, SeatPreference};

use super::payment::Stated;
use super::received::ReceivedOrder;
use crate::reply::{Reply, sale_problems};
use crate::request::text::normalized;

/// The terms of an order.
#[derive(Clone, Default)]
#[allow(clippy::struct_excessive_bools, reason = "they are independent")]
pub(super) struct Terms {
    pub(super) confirm: bool,
    /// The order's optional fields, such as its hold time, reference and metadata.
    pub(super) options: OrderOptions,
    /// Whether the body names the presale, which only a shop may do. Otherwise a buyer's token may name it.
    pub(super) names_presale: bool,
    /// Whether the order may replace an order whose cancel window has ended.
    pub(super) any_age: bool,
    /// Whether the body says what happens to all units that the replaced order gives up. Otherwise house seats are blocked again.
    pub(super) names_restock: bool,
    /// The number of units that the caller expects the replaced order to have.
    pub(super) if_units: Option<u16>,
    /// Whether the order must not become a pending exchange.
    pub(super) if_held: bool,
    /// The order's amounts, until they are among its options.
    pub(super) stated: Option<Box<Stated>>,
}

impl Terms {
    /// Validates the optional fields of `order`, and collects them. `at` is the order's JSON pointer, for problems.
    pub(super) fn of(at: &str, order: &ReceivedOrder<'_>) -> Result<Self, Reply> {
        let mut options = OrderOptions::NONE;
        if let Some(ttl) = order.hold_ttl_ms {
            if order.confirm {
                let detail = "An order that is confirmed at once is not held. Leave out hold_ttl_ms or confirm.";
                return Err(Reply::malformed_at(format!("{at}/hold_ttl_ms"), detail));
            }
            options.set(OrderOption::HoldTtl(Millis(ttl)));
        }
        if let Some(reference) = &order.reference {
            options.set(OrderOption::Reference(read_reference((at, "/reference"), reference)?.into()));
        }
        // Treat `{}` like absent metadata.
        if let Some(metadata) = order.metadata.as_ref().map(|text| text.0.as_deref()).filter(|text| *text != Ok("{}")) {
            let text = metadata.map_err(|excess| Reply::malformed_at(format!("{at}/metadata"), excess.to_string()))?;
            options.set(OrderOption::Metadata(text.into()));
        }
        let too_many =
            |_| Reply::malformed_at(format!("{at}/if_units"), "No order has so many units. Send the sum of its lines' quantities.");
        let if_units = order.if_units.map(u16::try_from).transpose().map_err(too_many)?;
        if let Some(name) = order.presale.as_deref() {
            if !is_presale_name(name) {
                return Err(sale_problems::bad_presale_name(format!("{at}/presale")));
            }
            options.set(OrderOption::Presale(name.into()));
        }
        Ok(Self {
            confirm: order.confirm,
            options,
            names_presale: order.presale.is_some(),
            any_age: order.any_age,
            names_restock: order.restock.is_some(),
            if_units,
            if_held: order.if_held,
            stated: Stated::of(at, order)?,
        })
    }

    /// The Desk's request for `order` on these terms.
    pub(super) fn request(&self, order: OrderRequest<'static>) -> Request<'static> {
        if self.options.is_empty() { Request::Order(order) } else { Request::Order(order).with(self.options.clone()) }
    }

    /// The hold time that the order asks for.
    pub(super) fn hold_ttl(&self) -> Option<Millis> {
        self.options.hold_ttl()
    }

    /// The same terms with this hold time.
    pub(super) fn held_for(&self, hold_ttl: Option<Millis>) -> Self {
        let mut options = self.options.only(|option| !matches!(option, OrderOption::HoldTtl(_)));
        options.extend(hold_ttl.map(OrderOption::HoldTtl));
        Self { options, stated: None, ..*self }
    }

    /// The same terms with these seat preferences.
    pub(super) fn preferring(&self, preferences: Vec<SeatPreference>) -> Self {
        let mut options = self.options.only(|option| !matches!(option, OrderOption::SeatPreferences(_)));
        options.set_seat_preferences(preferences);
        Self { options, stated: None, ..*self }
    }

    /// The fingerprint of a request for these lines.
    pub(super) fn fingerprint(&self, hashes: &Hashes, buyer: &str, lines: &[OrderLine]) -> Fingerprint {
        hashes.fingerprint_with(buyer, lines, self.confirm, &self.options)
    }
}

/// Validates and normalizes a reference, the shop's own order number. A problem points at `field` under the JSON pointer `at`.
pub(super) fn read_reference<'a>((at, field): (&str, &str), reference: &'a str) -> Result<Cow<'a, str>, Reply> {
    let reference = normalized(reference);
    let is_valid = (1..=MAX_TEXT_CHARS).contains(&reference.chars().count()) && !reference.chars().any(char::is_control);
    let detail = || format!("The reference must have 1 to {MAX_TEXT_CHARS} characters, without control characters.");
    if is_valid { Ok(reference) } else { Err(Reply::malformed_at([at, field].concat(), detail())) }
}

#[cfg(test)]
mod tests {
    use holdfast_api::limits::MAX_METADATA_BYTES;

    use super::*;

    fn read(fields: &str) -> Result<Terms, String> {
        let body = format!(r#"{{"buyer":"b","lines":[]{fields}}}"#);
        Terms::of("", &serde_json::from_str(&body).unwrap()).map_err(|reply| reply.problem.pointer.unwrap())
    }

    #[test]
    fn an_order_without_terms_of_its_own_is_plain() {
        for fields in ["", r#","confirm":true"#, r#","hold_ttl_ms":null,"reference":null,"metadata":null,"presale":null"#] {
            assert!(read(fields).unwrap().options.is_empty(), "{fields}");
        }
    }

    #[test]
    fn a_note_is_kept_as_short_json_with_sorted_fields() {
        let terms = read(r#","reference":"WEB-1042","metadata": {"b": [[1.5]], "a": "ü"}"#).unwrap();
        assert_eq!(terms.options, OrderOptions::of_order(None, Some("WEB-1042"), Some(r#"{"a":"ü","b":[[1.5]]}"#)));
    }

    #[test]
    fn a_reference_has_one_spelling() {
        let terms = read(r#","reference":"Ko\u0308ln-1""#).unwrap();
        assert_eq!(terms.options.reference(), Some("K\u{f6}ln-1"));
    }

    #[test]
    fn terms_out_of_bounds_are_pointed_at() {
        let long = format!(r#","metadata":{{"a":"{}"}}"#, "x".repeat(MAX_METADATA_BYTES));
        for (fields, pointer) in [
            (r#","confirm":true,"hold_ttl_ms":1"#, "/hold_ttl_ms"),
            (r#","reference":"""#, "/reference"),
            (r#","reference":"a\nb""#, "/reference"),
            (&*long, "/metadata"),
            (r#","presale":"the fans""#, "/presale"),
        ] {
            assert_eq!(read(fields).err().as_deref(), Some(pointer), "{fields:.60}");
        }
    }
}
