//! A parser that is faster than serde for common orders: those with only an idempotency key, buyer, lines, `confirm`, reference and
//! metadata.
//!
//! It returns either the same result as serde, or `None`. Serde then handles escapes, other fields and errors.

use std::borrow::Cow;

use holdfast_api::limits::{MAX_LINES, MAX_METADATA_BYTES};
use holdfast_api::{KeyedConfirm, NewLine, Paid, PaidLine};

use super::metadata::MetadataText;
use super::received::ReceivedOrder;
use crate::limits::{FLAT_METADATA_FIELDS, MAX_BODY_TEXT_BYTES};

/// An order of a batch: its idempotency key and its other fields.
pub(super) type Keyed<'a> = (Cow<'a, str>, ReceivedOrder<'a>);

/// Parses one order of a batch. `None` means that serde must parse it.
pub(super) fn read(piece: &[u8]) -> Option<Keyed<'_>> {
    let (bytes, order) = read_first(std::str::from_utf8(piece).ok()?)?;
    (bytes == piece.len()).then_some(order)
}

/// Like [`read`], for the order with which `text` begins. Also returns its length.
#[inline]
pub(super) fn read_first(text: &str) -> Option<(usize, Keyed<'_>)> {
    let (bytes, key, order) = read_with_any_key(text)?;
    Some((bytes, (key?.into(), order)))
}

/// Parses the body of a single order, whose idempotency key is in a header. `None` means that serde must parse it.
pub(super) fn read_single(body: &[u8]) -> Option<ReceivedOrder<'_>> {
    let (bytes, key, order) = read_with_any_key(std::str::from_utf8(body).ok()?)?;
    (bytes == body.len() && key.is_none()).then_some(order)
}

/// Parses the body of a confirm. `None` means that serde must parse the body.
pub(super) fn read_confirm(body: &[u8]) -> Option<KeyedConfirm<'_>> {
    let mut rest = Rest(std::str::from_utf8(body).ok()?);
    rest.confirm(false).filter(|_| rest.0.is_empty() && body.len() <= MAX_BODY_TEXT_BYTES)
}

#[inline]
fn read_with_any_key(text: &str) -> Option<(usize, Option<&str>, ReceivedOrder<'_>)> {
    // An order up to this length cannot exceed the limits on strings and entries, so this parser need not check them.
    let text = &text[..text.floor_char_boundary(MAX_BODY_TEXT_BYTES)];
    let mut rest = Rest(text);
    let (mut key, mut buyer, mut lines, mut confirm, mut reference, mut metadata) = (None, None, None, None, None, None);
    rest.object(|name, rest| match name {
        "idempotency_key" => once(&mut key, rest.text()?),
        "buyer" => once(&mut buyer, rest.text()?),
        "lines" => once(&mut lines, rest.lines()?),
        "confirm" => once(&mut confirm, rest.flag()?),
        "reference" => once(&mut reference, rest.text()?.into()),
        "metadata" => once(&mut metadata, rest.metadata()?),
        _ => None,
    })?;
    let (buyer, lines, confirm) = (buyer?.into(), lines?, confirm.unwrap_or_default());
    let order = ReceivedOrder { buyer, lines, confirm, reference, metadata, ..ReceivedOrder::default() };
    Some((text.len() - rest.0.len(), key, order))
}

pub(super) fn once<T>(field: &mut Option<T>, value: T) -> Option<()> {
    field.replace(value).is_none().then_some(())
}

/// The text not read yet.
pub(super) struct Rest<'a>(pub(super) &'a str);

impl<'a> Rest<'a> {
    /// Parses a non-empty object. Calls `field` with each field's name, to read the value.
    pub(super) fn object(&mut self, mut field: impl FnMut(&'a str, &mut Self) -> Option<()>) -> Option<()> {
        self.list(*b"{}", |rest| {
            let name = rest.text()?;
            rest.sign(b':')?;
            field(name, rest)
        })
    }

    pub(super) fn list(&mut self, [open, close]: [u8; 2], mut item: impl FnMut(&mut Self) -> Option<()>) -> Option<()> {
        self.sign(open)?;
        loop {
            item(self)?;
            if self.sign(b',').is_none() {
                return self.sign(close);
            }
        }
    }

    /// A confirm, which has an `id` if and only if it is `in_batch`.
    pub(super) fn confirm(&mut self, in_batch: bool) -> Option<KeyedConfirm<'a>> {
        let (mut id, mut payment, mut if_units, mut paid, mut reseat) = ((!in_batch).then_some(""), None, None, None, None);
        self.object(|name, rest| match name {
            "id" => once(&mut id, rest.text().filter(|text| text.len() <= MAX_BODY_TEXT_BYTES)?),
            "payment" => once(&mut payment, rest.text().filter(|text| text.len() <= MAX_BODY_TEXT_BYTES)?),
            "if_units" => once(&mut if_units, rest.number()?),
            "paid" => once(&mut paid, rest.paid()?),
            "reseat" => once(&mut reseat, rest.flag()?),
            _ => None,
        })?;
        let mut confirm = KeyedConfirm::new(id?, payment);
        (confirm.if_units, confirm.paid, confirm.reseat) = (if_units, paid, reseat == Some(true));
        Some(confirm)
    }

    fn paid(&mut self) -> Option<Paid> {
        let (mut amount, mut lines) = (None, None);
        self.object(|name, rest| match name {
            "amount" => once(&mut amount, rest.amount()?),
            "lines" => once(&mut lines, rest.paid_lines()?),
            _ => None,
        })?;
        Some(Paid::new(amount?, lines.unwrap_or_default()))
    }

    fn paid_lines(&mut self) -> Option<Vec<PaidLine>> {
        let mut lines = Vec::with_capacity(1);
        self.list(*b"[]", |rest| {
            let (mut sku, mut quantity, mut amount) = (None, None, None);
            rest.object(|name, rest| match name {
                "sku" => once(&mut sku, rest.text().filter(|text| text.len() <= MAX_BODY_TEXT_BYTES)?),
                "quantity" => once(&mut quantity, rest.number()?),
                "amount" => once(&mut amount, rest.amount()?),
                _ => None,
            })?;
            lines.push(PaidLine::new(sku?, quantity?, amount?));
            (lines.len() <= MAX_LINES).then_some(())
        })?;
        Some(lines)
    }

    fn lines(&mut self) -> Option<Vec<NewLine<'a>>> {
        let mut lines = Vec::with_capacity(1);
        self.list(*b"[]", |rest| {
            let (mut sku, mut quantity) = (None, None);
            rest.object(|name, rest| match name {
                "sku" => once(&mut sku, rest.text()?),
                "quantity" => once(&mut quantity, rest.number()?),
                _ => None,
            })?;
            lines.push(NewLine::new(sku?, quantity?));
            Some(())
        })?;
        Some(lines)
    }

    fn metadata(&mut self) -> Option<MetadataText> {
        let mut flat = Self(self.0);
        if let Some(text) = flat.flat_metadata() {
            *self = flat;
            return Some(MetadataText(Ok(text)));
        }
        let mut values = serde_json::Deserializer::from_str(self.0).into_iter::<MetadataText>();
        let metadata = values.next()?.ok().filter(|metadata| metadata.0.is_ok())?;
        self.0 = self.0.get(values.byte_offset()..)?;
        Some(metadata)
    }

    /// Parses metadata that has only a few simple values. Returns the same canonical text as [`MetadataText`].
    fn flat_metadata(&mut self) -> Option<String> {
        let (mut fields, mut count, before) = ([("", ""); FLAT_METADATA_FIELDS], 0, self.0.len());
        self.object(|name, rest| {
            *fields.get_mut(count)? = (name, rest.scalar()?);
            count += 1;
            Some(())
        })?;
        let fields = &mut fields[..count];
        fields.sort_unstable();
        let mut text = String::with_capacity(before - self.0.len());
        for (name, value) in &*fields {
            text.extend([if text.is_empty() { "{\"" } else { ",\"" }, name, "\":", value]);
        }
        text.push('}');
        (text.len() <= MAX_METADATA_BYTES && fields.is_sorted_by(|one, next| one.0 < next.0)).then_some(text)
    }

    /// Returns the raw JSON of a string, a small integer or a boolean.
    fn scalar(&mut self) -> Option<&'a str> {
        self.skip_spaces();
        let whole = self.0;
        match whole.as_bytes().first()? {
            b'"' => self.text().map(drop),
            b't' | b'f' => self.flag().map(drop),
            _ => self.number().map(drop),
        }?;
        Some(&whole[..whole.len() - self.0.len()])
    }

    #[inline]
    pub(super) fn text(&mut self) -> Option<&'a str> {
        self.sign(b'"')?;
        let (text, rest) = self.0.split_at_checked(end_of_text(self.0.as_bytes())?)?;
        self.0 = rest.strip_prefix('"')?;
        Some(text)
    }

    /// Parses a positive integer. A fraction or exponent stays unread, so parsing fails at the next token.
    fn number(&mut self) -> Option<u32> {
        u32::try_from(self.amount()?).ok().filter(|number| *number > 0)
    }

    /// Like [`number`](Self::number), but it may be larger, or zero.
    fn amount(&mut self) -> Option<u64> {
        self.skip_spaces();
        let (digits, rest) = self.0.split_at_checked(self.0.bytes().position(|byte| !byte.is_ascii_digit())?)?;
        self.0 = rest;
        digits.parse().ok().filter(|_| digits.len() == 1 || !digits.starts_with('0'))
    }

    fn flag(&mut self) -> Option<bool> {
        self.skip_spaces();
        let flag = self.0.starts_with('t');
        self.0 = self.0.strip_prefix(if flag { "true" } else { "false" })?;
        Some(flag)
    }

    #[inline]
    pub(super) fn sign(&mut self, sign: u8) -> Option<()> {
        self.skip_spaces();
        self.0 = self.0.get(1..).filter(|_| self.0.as_bytes().first() == Some(&sign))?;
        Some(())
    }

    #[inline]
    pub(super) fn skip_spaces(&mut self) {
        while let [b' ' | b'\t' | b'\r' | b'\n', ..] = self.0.as_bytes() {
            self.0 = &self.0[1..];
        }
    }
}

/// The offset of the first quotation mark, backslash or control character. It tests eight bytes at once.
#[inline]
fn end_of_text(bytes: &[u8]) -> Option<usize> {
    let each = |byte: u8| u64::from_le_bytes([byte; 8]);
    // Sets the highest bit of the first byte that is below `bound`, and of no byte before it.
    let below = |word: u64, bound: u8| word.wrapping_sub(each(bound)) & !word & each(0x80);
    let (words, tail) = bytes.as_chunks::<8>();
    for (number, word) in words.iter().enumerate() {
        let word = u64::from_le_bytes(*word);
        let found = below(word ^ each(b'"'), 1) | below(word ^ each(b'\\'), 1) | below(word, b' ');
        if found != 0 {
            return Some(number * 8 + found.trailing_zeros() as usize / 8);
        }
    }
    tail.iter().position(|byte| matches!(*byte, b'"' | b'\\' | ..b' ')).map(|at| words.len() * 8 + at)
}

/// Asserts that serde gives the same result as this parser. Returns whether this parser accepted the input.
#[cfg(any(test, feature = "fuzzing"))]
pub(super) fn assert_agrees(piece: &[u8]) -> bool {
    if let Some(single) = read_single(piece) {
        assert_eq!(format!("{:?}", Some(single)), format!("{:?}", crate::request::json::parse::<ReceivedOrder<'_>>(piece).ok()));
        return true;
    }
    if let Some(plain) = read_confirm(piece) {
        let general = crate::request::json::parse::<holdfast_api::ConfirmOrder>(piece).ok();
        let general = general.as_ref().map(|confirm| (confirm.payment.as_deref(), confirm.if_units, &confirm.paid, confirm.reseat));
        assert_eq!(Some((plain.payment.as_deref(), plain.if_units, &plain.paid, plain.reseat)), general);
        return true;
    }
    let Some(plain) = read(piece) else { return false };
    let general = crate::request::json::parse::<super::received::ReceivedKeyed<'_>>(piece).ok().map(super::received::ReceivedKeyed::split);
    assert_eq!(format!("{:?}", Some(plain)), format!("{general:?}"));
    true
}

#[cfg(test)]
mod tests {
    use super::*;

    const USUAL: [&str; 6] = [
        r#"{"idempotency_key":"k-1","buyer":"ann","lines":[{"sku":"tee","quantity":1}]}"#,
        "{ \"lines\": [{\"quantity\": 10, \"sku\": \"gr\u{f6}\u{df}er\"},\n\t{\"sku\":\"b\",\"quantity\":4294967295} ], \"confirm\": true, \
         \"buyer\": \"b\", \"idempotency_key\": \"\" }",
        r#"{"idempotency_key":"k","reference":"W-1","metadata":{"b":[[1.50]],"a":"x"},"buyer":"b","lines":[{"sku":"t","quantity":1}]}"#,
        r#"{"buyer":"b","lines":[{"sku":"t","quantity":1}],"reference":"W-1","metadata":{"c": 12900,"b":"ü x","b!":true}}"#,
        r#"{"payment": "pi_1"}"#,
        r#"{"paid":{"amount":90,"lines":[{"sku":"t","quantity":2,"amount":0}]}}"#,
    ];

    #[test]
    fn it_reads_usual_orders_and_after_any_change_of_a_byte_what_the_general_parser_reads_or_nothing() {
        for usual in USUAL.map(str::as_bytes) {
            assert!(assert_agrees(usual));
            for (before, after) in (0..usual.len()).map(|at| usual.split_at(at)) {
                assert_agrees(&[before, &after[1..]].concat());
                for byte in 0..=u8::MAX {
                    assert_agrees(&[before, &[byte], after].concat());
                    assert_agrees(&[before, &[byte], &after[1..]].concat());
                }
            }
        }
    }

    #[test]
    fn flat_metadata_has_the_bound_of_all_metadata() {
        let of = |bytes: usize| format!(r#"{{"a":"{}"}}"#, "x".repeat(bytes - 8));
        assert_eq!(Rest(&of(MAX_METADATA_BYTES)).flat_metadata(), Some(of(MAX_METADATA_BYTES)));
        assert_eq!(Rest(&of(MAX_METADATA_BYTES + 1)).flat_metadata(), None);
    }

    #[test]
    fn a_field_twice_and_other_fields_are_left_to_the_general_parser() {
        for (before, added) in [("\"lines\"", r#""buyer":"bob","#), ("\"lines\"", r#""presale":"r","#), ("\"sku\"", r#""quantity":2,"#)] {
            assert!(read(USUAL[0].replace(before, &format!("{added}{before}")).as_bytes()).is_none(), "{added}");
        }
    }
}
