//! Reads an order of a batch that has only a key, a buyer, lines, `confirm`, a reference and metadata, as nearly all have, faster than serde.
//!
//! It returns what the general parser returns, or nothing. The general parser then reads what this one does not know, such as escapes and
//! other options, and reports what is wrong.

use std::borrow::Cow;

use holdfast_api::NewLine;

use super::metadata::MetadataText;
use super::received::ReceivedOrder;
use crate::limits::MAX_BODY_TEXT_BYTES;

/// The key, and the order without it.
pub(super) fn read(piece: &[u8]) -> Option<(Cow<'_, str>, ReceivedOrder<'_>)> {
    // No bound of a body is within reach of a shorter one.
    if piece.len() > MAX_BODY_TEXT_BYTES {
        return None;
    }
    let mut rest = Rest(std::str::from_utf8(piece).ok()?);
    let (mut key, mut buyer, mut lines, mut confirm, mut reference, mut metadata) = (None, None, None, None, None, None);
    rest.object(|name, rest| match name {
        "idempotency_key" => once(&mut key, rest.text()?),
        "buyer" => once(&mut buyer, rest.text()?),
        "lines" => once(&mut lines, rest.lines()?),
        "confirm" => once(&mut confirm, rest.flag()?),
        "reference" => once(&mut reference, rest.text()?.to_owned()),
        "metadata" => once(&mut metadata, rest.metadata()?),
        _ => None,
    })?;
    let (buyer, lines, confirm) = (buyer?.into(), lines?, confirm.unwrap_or_default());
    let order = ReceivedOrder { buyer, lines, confirm, reference, metadata, ..ReceivedOrder::default() };
    rest.0.is_empty().then_some((key?.into(), order))
}

pub(super) fn once<T>(field: &mut Option<T>, value: T) -> Option<()> {
    field.replace(value).is_none().then_some(())
}

/// The text not read yet.
pub(super) struct Rest<'a>(pub(super) &'a str);

impl<'a> Rest<'a> {
    /// Calls `field` with the name of each field, to read its value. There must be one.
    pub(super) fn object(&mut self, mut field: impl FnMut(&'a str, &mut Self) -> Option<()>) -> Option<()> {
        self.list(('{', '}'), |rest| {
            let name = rest.text()?;
            rest.sign(':')?;
            field(name, rest)
        })
    }

    pub(super) fn list(&mut self, (open, close): (char, char), mut item: impl FnMut(&mut Self) -> Option<()>) -> Option<()> {
        self.sign(open)?;
        loop {
            item(self)?;
            if self.sign(',').is_none() {
                return self.sign(close);
            }
        }
    }

    fn lines(&mut self) -> Option<Vec<NewLine<'a>>> {
        let mut lines = Vec::with_capacity(1);
        self.list(('[', ']'), |rest| {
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
        let mut values = serde_json::Deserializer::from_str(self.0).into_iter::<MetadataText>();
        let metadata = values.next()?.ok().filter(|metadata| metadata.0.is_ok())?;
        self.0 = self.0.get(values.byte_offset()..)?;
        Some(metadata)
    }

    #[inline]
    pub(super) fn text(&mut self) -> Option<&'a str> {
        self.sign('"')?;
        let (text, rest) = self.0.split_at_checked(self.0.bytes().position(|byte| matches!(byte, b'"' | b'\\' | ..b' '))?)?;
        self.0 = rest.strip_prefix('"')?;
        Some(text)
    }

    /// A number from 1 on. A fraction or an exponent is left, and fits no sign that may follow.
    fn number(&mut self) -> Option<u32> {
        self.skip_spaces();
        let (digits, rest) = self.0.split_at_checked(self.0.bytes().position(|byte| !byte.is_ascii_digit())?)?;
        self.0 = rest;
        digits.parse().ok().filter(|_| !digits.starts_with('0'))
    }

    fn flag(&mut self) -> Option<bool> {
        self.skip_spaces();
        let flag = self.0.starts_with('t');
        self.0 = self.0.strip_prefix(if flag { "true" } else { "false" })?;
        Some(flag)
    }

    #[inline]
    fn sign(&mut self, sign: char) -> Option<()> {
        self.skip_spaces();
        self.0 = self.0.strip_prefix(sign)?;
        Some(())
    }

    #[inline]
    fn skip_spaces(&mut self) {
        while let [b' ' | b'\t' | b'\r' | b'\n', ..] = self.0.as_bytes() {
            self.0 = &self.0[1..];
        }
    }
}

/// Whatever is read here, the general parser reads alike. Returns whether it was read.
#[cfg(any(test, feature = "fuzzing"))]
pub(super) fn assert_agrees(piece: &[u8]) -> bool {
    let Some(plain) = read(piece) else { return false };
    let general = crate::request::json::parse::<super::received::ReceivedKeyed<'_>>(piece).ok().map(super::received::ReceivedKeyed::split);
    assert_eq!(format!("{:?}", Some(plain)), format!("{general:?}"));
    true
}

#[cfg(test)]
mod tests {
    use super::*;

    const USUAL: [&str; 3] = [
        r#"{"idempotency_key":"k-1","buyer":"ann","lines":[{"sku":"tee","quantity":1}]}"#,
        "{ \"lines\": [{\"quantity\": 10, \"sku\": \"gr\u{f6}\u{df}er\"},\n\t{\"sku\":\"b\",\"quantity\":4294967295} ], \"confirm\": true, \
         \"buyer\": \"b\", \"idempotency_key\": \"\" }",
        r#"{"idempotency_key":"k","reference":"W-1","metadata":{"b":[[1.50]],"a":"x"},"buyer":"b","lines":[{"sku":"t","quantity":1}]}"#,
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
    fn a_field_twice_and_other_fields_are_left_to_the_general_parser() {
        for (before, added) in [("\"lines\"", r#""buyer":"bob","#), ("\"lines\"", r#""presale":"r","#), ("\"sku\"", r#""quantity":2,"#)] {
            assert!(read(USUAL[0].replace(before, &format!("{added}{before}")).as_bytes()).is_none(), "{added}");
        }
    }
}
