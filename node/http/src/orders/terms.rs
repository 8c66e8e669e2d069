//! What an order asks for besides its buyer and lines: to be confirmed at once, a hold time of its own, and what the shop notes on it.

use std::borrow::Cow;

use holdfast_api::limits::MAX_TEXT_CHARS;
use holdfast_inventory::{Fingerprint, Hashes, Line, Millis, Note, OrderRequest, OrderWith, Request, Stamp};

use super::received::ReceivedOrder;
use crate::reply::Reply;
use crate::request::text::normalized;

/// The terms of an order.
#[derive(Clone, Default)]
pub(super) struct Terms {
    pub(super) confirm: bool,
    /// None for a plain order, as nearly all are.
    own: Option<Box<Own>>,
}

#[derive(Clone, Default)]
struct Own {
    hold_ttl: Option<Millis>,
    note: Note<'static>,
}

impl Terms {
    /// The terms of the order at the pointer `at`.
    pub(super) fn of(at: &str, order: &ReceivedOrder<'_>) -> Result<Self, Reply> {
        let (confirm, hold_ttl_ms, reference) = (order.confirm, order.hold_ttl_ms, order.reference.as_deref());
        // No metadata, spelled out.
        let metadata = order.metadata.as_ref().map(|text| text.0.as_deref()).filter(|text| *text != Ok("{}"));
        if hold_ttl_ms.is_none() && reference.is_none() && metadata.is_none() {
            return Ok(Self { confirm, own: None });
        }
        if confirm && hold_ttl_ms.is_some() {
            let detail = "An order that is confirmed at once is not held. Leave out hold_ttl_ms or confirm.";
            return Err(Reply::malformed_at(format!("{at}/hold_ttl_ms"), detail));
        }
        let reference = reference.map(|reference| read_reference(&format!("{at}/reference"), reference)).transpose()?;
        let metadata = metadata.transpose().map_err(|excess| Reply::malformed_at(format!("{at}/metadata"), excess.to_string()))?;
        let note = Note { reference: reference.map(Cow::Owned), metadata: metadata.map(|text| Cow::Owned(text.to_owned())) };
        Ok(Self { confirm, own: Some(Box::new(Own { hold_ttl: hold_ttl_ms.map(Millis), note })) })
    }

    /// What the shop notes on the order.
    pub(super) fn note(&self) -> Option<&Note<'static>> {
        self.own.as_ref().map(|own| &own.note)
    }

    /// The Desk's request for `order` on these terms.
    pub(super) fn request(&self, order: OrderRequest<'static>) -> Request<'static> {
        match &self.own {
            None => Request::Order(order),
            Some(own) => Request::OrderWith(Box::new(OrderWith { order, hold_ttl: own.hold_ttl, note: own.note.clone() })),
        }
    }

    /// The hold time that the order asks for.
    pub(super) fn hold_ttl(&self) -> Option<Millis> {
        self.own.as_ref().and_then(|own| own.hold_ttl)
    }

    /// The same terms with this hold time.
    pub(super) fn held_for(&self, hold_ttl: Option<Millis>) -> Self {
        let note = self.note().cloned().unwrap_or_default();
        let is_plain = hold_ttl.is_none() && note == Note::default();
        Self { confirm: self.confirm, own: (!is_plain).then(|| Box::new(Own { hold_ttl, note })) }
    }

    /// The fingerprint of a request for these lines.
    pub(super) fn fingerprint(&self, hashes: &Hashes, buyer: &str, lines: &[Line]) -> Fingerprint {
        let Some(own) = &self.own else { return hashes.fingerprint(buyer, lines, self.confirm) };
        let order = OrderRequest {
            caller: Cow::Borrowed(""),
            key: Cow::Borrowed(""),
            buyer: Cow::Borrowed(buyer),
            lines: lines.into(),
            confirm: self.confirm,
            apply_before: Stamp(0),
        };
        hashes.fingerprint_with(&OrderWith { order, hold_ttl: own.hold_ttl, note: own.note.clone() })
    }
}

/// Checks a shop's number of an order, and returns it as orders have it.
pub(super) fn read_reference(pointer: &str, reference: &str) -> Result<String, Reply> {
    let reference = normalized(reference);
    let is_valid = (1..=MAX_TEXT_CHARS).contains(&reference.chars().count()) && !reference.chars().any(char::is_control);
    let detail = || format!("The reference must have 1 to {MAX_TEXT_CHARS} characters, without control characters.");
    if is_valid { Ok(reference.into_owned()) } else { Err(Reply::malformed_at(pointer, detail())) }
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
        for fields in ["", r#","confirm":true"#, r#","hold_ttl_ms":null,"reference":null,"metadata":null"#] {
            assert!(read(fields).unwrap().own.is_none(), "{fields}");
        }
    }

    #[test]
    fn a_note_is_kept_as_short_json_with_sorted_fields() {
        let terms = read(r#","reference":"WEB-1042","metadata": {"b": [[1.5]], "a": "ü"}"#).unwrap();
        let note = terms.note().unwrap();
        assert_eq!((note.reference.as_deref(), note.metadata.as_deref()), (Some("WEB-1042"), Some(r#"{"a":"ü","b":[[1.5]]}"#)));
        assert!(note.is_in_bounds());
    }

    #[test]
    fn a_reference_has_one_spelling() {
        let terms = read(r#","reference":"Ko\u0308ln-1""#).unwrap();
        assert_eq!(terms.note().unwrap().reference.as_deref(), Some("K\u{f6}ln-1"));
    }

    #[test]
    fn terms_out_of_bounds_are_pointed_at() {
        let long = format!(r#","metadata":{{"a":"{}"}}"#, "x".repeat(MAX_METADATA_BYTES));
        for (fields, pointer) in [
            (r#","confirm":true,"hold_ttl_ms":1"#, "/hold_ttl_ms"),
            (r#","reference":"""#, "/reference"),
            (r#","reference":"a\nb""#, "/reference"),
            (&*long, "/metadata"),
        ] {
            assert_eq!(read(fields).err().as_deref(), Some(pointer), "{fields:.60}");
        }
    }
}
