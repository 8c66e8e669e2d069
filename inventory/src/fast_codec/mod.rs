//! Hand-written codecs for the most frequent commands (`batch`) and events (`event`), and their primitives. These encode numbers, texts and
//! lists to the same bytes as serde with bincode does. The `chunk` methods write and read raw fields of a fixed width.

pub(crate) mod batch;
pub(crate) mod event;

use crate::{InlineText, LogIndex, OrderLine, OrderLines, OrderRef, SkuId};

/// An encoder that appends values to a buffer.
pub(crate) struct Onto<'a>(pub(crate) &'a mut Vec<u8>);

impl Onto<'_> {
    /// Appends a number. It takes as many bytes as its value needs, whatever its type.
    #[inline(always)]
    #[allow(clippy::inline_always, reason = "each field has a usual width, which only a branch of its own can learn")]
    #[allow(clippy::cast_possible_truncation, reason = "each arm has bounded it")]
    pub(crate) fn number(&mut self, number: u64) {
        match number {
            0..=250 => self.0.push(number as u8),
            251..=0xffff => self.tagged(251, (number as u16).to_le_bytes()),
            0x1_0000..=0xffff_ffff => self.tagged(252, (number as u32).to_le_bytes()),
            _ => self.tagged(253, number.to_le_bytes()),
        }
    }

    #[inline]
    pub(crate) fn wide(&mut self, number: u128) {
        match u64::try_from(number) {
            Ok(number) => self.number(number),
            Err(_) => self.tagged(254, number.to_le_bytes()),
        }
    }

    #[inline]
    pub(crate) fn chunk<const N: usize>(&mut self, bytes: [u8; N]) {
        self.0.extend_from_slice(&bytes);
    }

    #[inline]
    pub(crate) fn text(&mut self, text: &[u8]) {
        self.number(text.len() as u64);
        self.0.extend_from_slice(text);
    }

    #[inline]
    pub(crate) fn optional_text(&mut self, text: Option<&InlineText>) {
        self.0.push(text.is_some().into());
        if let Some(text) = text {
            self.text(text.as_bytes());
        }
    }

    #[inline]
    pub(crate) fn lines(&mut self, lines: &[OrderLine]) {
        self.number(lines.len() as u64);
        for OrderLine { sku, units } in lines {
            self.number(sku.0.into());
            self.number((*units).into());
        }
    }

    #[inline]
    pub(crate) fn place(&mut self, place: OrderRef) {
        self.number(place.index.0);
        self.number(place.position.into());
    }

    #[inline]
    fn tagged<const N: usize>(&mut self, tag: u8, number: [u8; N]) {
        self.0.push(tag);
        self.chunk(number);
    }
}

/// A decoder over the bytes that are not read yet. Every method returns `None` if the value is truncated or invalid.
pub(crate) struct Rest<'a>(pub(crate) &'a [u8]);

impl<'a> Rest<'a> {
    #[inline]
    pub(crate) fn flag(&mut self) -> Option<bool> {
        match self.chunk()? {
            [0] => Some(false),
            [1] => Some(true),
            [_] => None,
        }
    }

    /// Reads an integer of a type `T` that is narrower than eight bytes. Returns `None` if the encoded integer is wider than `T`.
    #[inline]
    pub(crate) fn narrow<T: TryFrom<u64>>(&mut self) -> Option<T> {
        let written = match self.0.first()? {
            0..=250 => 1,
            251 => 2,
            252 => 4,
            _ => 8,
        };
        if written > size_of::<T>() { None } else { T::try_from(self.number()?).ok() }
    }

    #[inline]
    pub(crate) fn number(&mut self) -> Option<u64> {
        let [first] = self.chunk()?;
        Some(match first {
            0..=250 => u64::from(first),
            251 => u64::from(u16::from_le_bytes(self.chunk()?)),
            252 => u64::from(u32::from_le_bytes(self.chunk()?)),
            253 => u64::from_le_bytes(self.chunk()?),
            _ => return None,
        })
    }

    #[inline]
    pub(crate) fn wide(&mut self) -> Option<u128> {
        match self.0.split_first()? {
            (254, rest) => {
                self.0 = rest;
                self.chunk().map(u128::from_le_bytes)
            }
            _ => self.number().map(u128::from),
        }
    }

    #[inline]
    pub(crate) fn text(&mut self) -> Option<&'a str> {
        let text = self.counted_bytes()?;
        if text.is_empty() { Some("") } else { std::str::from_utf8(text).ok() }
    }

    #[inline]
    pub(crate) fn inline_text(&mut self) -> Option<InlineText> {
        InlineText::from_utf8(self.counted_bytes()?)
    }

    #[inline]
    fn counted_bytes(&mut self) -> Option<&'a [u8]> {
        let length = usize::try_from(self.number()?).ok()?;
        let (bytes, rest) = self.0.split_at_checked(length)?;
        self.0 = rest;
        Some(bytes)
    }

    /// Reads order lines. The list grows as the lines are read. The length in the input is untrusted, so nothing is allocated for it in
    /// advance.
    #[inline(always)]
    #[allow(clippy::inline_always, reason = "a call would return the lines through memory")]
    pub(crate) fn lines(&mut self) -> Option<OrderLines> {
        let count = self.number()?;
        if count == 1 {
            // Build the list in one step, without a push. Moving the list right after a push would make the processor wait for the push's
            // writes to memory.
            return Some(OrderLines::from([self.line()?]));
        }
        let mut lines = OrderLines::new();
        for _ in 0..count {
            lines.push(self.line()?);
        }
        Some(lines)
    }

    #[inline]
    fn line(&mut self) -> Option<OrderLine> {
        Some(OrderLine { sku: SkuId(self.narrow()?), units: self.narrow()? })
    }

    #[inline]
    pub(crate) fn place(&mut self) -> Option<OrderRef> {
        Some(OrderRef { index: LogIndex(self.number()?), position: self.narrow()? })
    }

    #[inline]
    pub(crate) fn chunk<const N: usize>(&mut self) -> Option<[u8; N]> {
        let (chunk, rest) = self.0.split_first_chunk()?;
        self.0 = rest;
        Some(*chunk)
    }
}

/// Random values for the tests of the hand-written encoders and decoders.
#[cfg(test)]
pub(crate) mod testing {
    use proptest::prelude::*;

    use crate::{KeyHash, LogIndex, NodeId, Order, OrderLine, OrderLines, OrderRef, SkuId, Stamp};

    /// Generates numbers that cover every width of the variable-length integer encoding.
    pub(crate) fn number() -> impl Strategy<Value = u64> + Clone {
        prop_oneof![0_u64..300, any::<u16>().prop_map(u64::from), any::<u32>().prop_map(u64::from), any::<u64>()]
    }

    pub(crate) fn place() -> impl Strategy<Value = OrderRef> + Clone {
        (number(), any::<u16>()).prop_map(|(index, position)| OrderRef { index: LogIndex(index), position })
    }

    pub(crate) fn lines() -> impl Strategy<Value = OrderLines> {
        let line = (any::<u32>(), 0_u32..300).prop_map(|(sku, units)| OrderLine { sku: SkuId(sku), units });
        prop::collection::vec(line, 0..4).prop_map(OrderLines::from)
    }

    pub(crate) fn order() -> impl Strategy<Value = Order> {
        let key = prop_oneof![number().prop_map(u128::from), any::<u128>()];
        (place(), ".{0,40}", lines(), number(), number(), key, prop::option::of(place())).prop_map(
            |(at, buyer, lines, created, node, key, previous)| Order {
                at,
                buyer: buyer.into(),
                lines,
                created: Stamp(created),
                node: NodeId(node),
                key: KeyHash(key),
                previous,
            },
        )
    }
}
