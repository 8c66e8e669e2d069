//! A merchant's notice to the buyers in a line.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::Time;

/// Body of `PUT /v1/skus/{sku}/line/notice`. It may be repeated.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct SetNotice {
    /// One paragraph of plain text, with up to 500 characters. Anybody can read it.
    #[schema(min_length = 1, max_length = 500, pattern = r"^ *[^\x00-\x20\x7f-\x9f][^\x00-\x1f\x7f-\x9f]*$")]
    pub text: String,
}

/// What the merchant tells the buyers in a queue.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct LineNotice {
    /// Plain text. Never show it as markup.
    pub text: String,
    /// When this text was posted.
    pub posted_at: Time,
}

impl SetNotice {
    /// Posts this text.
    pub fn new(text: impl Into<String>) -> Self {
        Self { text: text.into() }
    }
}

impl LineNotice {
    /// A notice with this text and time.
    pub fn new(text: impl Into<String>, posted_at: Time) -> Self {
        Self { text: text.into(), posted_at }
    }
}
