//! The tags by which a shop groups the places of a line.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::limits::MAX_TAG_BYTES;

/// Answer to `GET /v1/skus/{sku}/line/tags`. It leaves out the buyers who were removed for good.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct TagGroups {
    /// The 20 tags with the most places, largest first. Among more than 65,536 tags, one with at most a 65,536th of the places may be missing.
    pub groups: Vec<TagGroup>,
    /// Places that have any tag.
    pub tagged: u32,
    /// Always true.
    pub keeps_tags: bool,
}

/// The places that share a tag.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct TagGroup {
    /// The tag.
    pub tag: String,
    /// All its places. A buyer who has joined again has several.
    pub places: u32,
    /// Those that wait.
    pub waiting: u32,
    /// Those that got an order.
    pub served: u32,
}

/// Whether a place can have this tag: 1–64 visible ASCII characters.
pub fn is_line_tag(tag: &str) -> bool {
    (1..=MAX_TAG_BYTES).contains(&tag.len()) && tag.bytes().all(|byte| byte.is_ascii_graphic())
}
