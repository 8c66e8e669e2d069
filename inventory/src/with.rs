//! A request with options (optional fields), and its two serialized forms: `Request::With` and the older `Request::OrderWith`.

use serde::de::value::{EnumAccessDeserializer, U32Deserializer};
use serde::de::{DeserializeSeed, EnumAccess, Error, VariantAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize};

use crate::{Level, OrderOptions, Request};

/// The serialized variant numbers of [`Request::OrderWith`] and [`Request::With`].
pub(crate) const ORDER_WITH: u32 = 6;
pub(crate) const WITH: u32 = 11;

/// A request and its options. [`Request::with`] makes one. The serialized layout is frozen: never add a field.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct With<'a> {
    /// The request, which has no options of its own.
    #[serde(borrow, deserialize_with = "bare")]
    pub request: Request<'a>,
    /// The optional fields of the request.
    pub options: OrderOptions,
}

impl<'a> Request<'a> {
    /// Returns the request with its options replaced by `options`, in the oldest variant of `Request` that can hold them, so that it needs
    /// the lowest cluster level.
    #[must_use]
    pub fn with(self, options: OrderOptions) -> Self {
        match self {
            Self::OrderWith(with) | Self::With(with) => with.request.with(options),
            request if options.is_empty() => request,
            request @ Self::Order(_) if options.level() <= Level::ORDER_OPTIONS => Self::OrderWith(Box::new(With { request, options })),
            request => Self::With(Box::new(With { request, options })),
        }
    }

    /// The request without its options.
    #[inline]
    pub fn bare(&self) -> &Request<'a> {
        match self {
            Self::OrderWith(with) | Self::With(with) => &with.request,
            request => request,
        }
    }

    /// The request's options; an empty list if it has none.
    #[inline]
    pub fn options(&self) -> &OrderOptions {
        static NONE: OrderOptions = OrderOptions::NONE;
        match self {
            Self::OrderWith(with) | Self::With(with) => &with.options,
            _ => &NONE,
        }
    }
}

/// The serialized form of [`Request::OrderWith`]: the order, its hold time, its reference and its metadata.
pub(crate) mod three_fields {
    use serde::ser::Error;
    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    use super::With;
    use crate::{Millis, OrderOptions, OrderRequest, Request};

    pub(crate) fn serialize<S: Serializer>(With { request, options }: &With<'_>, serializer: S) -> Result<S::Ok, S::Error> {
        let Request::Order(order) = request else { return Err(S::Error::custom("only an order has this form")) };
        (order, options.hold_ttl(), options.reference(), options.metadata()).serialize(serializer)
    }

    pub(crate) fn deserialize<'de: 'a, 'a, D: Deserializer<'de>>(deserializer: D) -> Result<Box<With<'a>>, D::Error> {
        let (order, hold_ttl, reference, metadata): (OrderRequest<'a>, Option<Millis>, Option<String>, Option<String>) =
            Deserialize::deserialize(deserializer)?;
        let options = OrderOptions::of_order(hold_ttl, reference.as_deref(), metadata.as_deref());
        Ok(Box::new(With { request: Request::Order(order), options }))
    }
}

/// Deserializes a request without options. A nested option wrapper is rejected before any recursion, because a small corrupted entry
/// could nest a million deep.
fn bare<'de: 'a, 'a, D: Deserializer<'de>>(deserializer: D) -> Result<Request<'a>, D::Error> {
    deserializer.deserialize_enum("Request", &[], Bare)
}

struct Bare;

impl<'de> Visitor<'de> for Bare {
    type Value = Request<'de>;

    fn expecting(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("a request without options")
    }

    fn visit_enum<A: EnumAccess<'de>>(self, access: A) -> Result<Request<'de>, A::Error> {
        match access.variant()? {
            (ORDER_WITH | WITH, _) => Err(A::Error::custom("a request has two lists of options")),
            (number, content) => Request::deserialize(EnumAccessDeserializer::new(Begun { number, content })),
        }
    }
}

/// Resumes deserializing an enum whose variant number has already been read.
struct Begun<V> {
    number: u32,
    content: V,
}

impl<'de, V: VariantAccess<'de>> EnumAccess<'de> for Begun<V> {
    type Error = V::Error;
    type Variant = V;

    fn variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<(S::Value, V), V::Error> {
        Ok((seed.deserialize(U32Deserializer::new(self.number))?, self.content))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Author, OrderLines, OrderOption, OrderRequest, Stamp, codec};

    fn order() -> Request<'static> {
        let [caller, key, buyer] = ["", "k", "ann"].map(Into::into);
        Request::Order(OrderRequest { caller, key, buyer, lines: OrderLines::new(), confirm: false, apply_before: Stamp(9) })
    }

    #[test]
    fn a_request_takes_the_oldest_form_that_holds_its_options_and_reads_back() {
        let old = OrderOptions::of_order(None, Some("A-1"), None);
        let new = OrderOptions::from(OrderOption::By(Author::Buyer));
        for (options, number, level) in
            [(OrderOptions::NONE, 0, Level::L0_FIRST_RELEASE), (old, ORDER_WITH, Level::L1_SHOPS), (new, WITH, Level::L6_SAFEGUARDS)]
        {
            let request = order().with(options.clone());
            let bytes = codec::encode(&request);
            assert_eq!((u32::from(bytes[0]), request.level()), (number, level));
            let read: Request<'_> = codec::decode_borrowed(&bytes).expect("own bytes");
            assert_eq!((read.bare(), read.options()), (&order(), &options));
        }
    }

    #[test]
    fn nested_options_are_refused_without_a_descent() {
        let nested = vec![u8::try_from(WITH).expect("a small number"); 1_000_000];
        let refused = codec::decode_borrowed::<Request<'_>>(&nested).expect_err("it is nested");
        assert!(refused.to_string().contains("two lists of options"), "{refused}");
    }
}
