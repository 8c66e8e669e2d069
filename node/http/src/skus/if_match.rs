//! `If-Match`: makes a write conditional on the version of a SKU's settings (RFC 9110, section 13.1.1).
//!
//! An `ETag` consists of that version, the SKU's id and a hash of the body. The hash is ignored, because it changes with every order, and
//! settings must be editable during a sale. A tag also matches if a proxy has marked it as weak or appended a suffix to the hash. The id is
//! compared, because a new SKU with a reused name starts at version 1 again.

use holdfast_api::ProblemType;
use holdfast_inventory::{SkuId, SkuRefusal, Version};
use http::HeaderMap;
use http::header::IF_MATCH;

use super::command;
use crate::app::App;
use crate::limits::MAX_ENTITY_TAGS;
use crate::port::Port;
use crate::reply::Reply;
use crate::reply::problem::of_unavailable;

/// Checks the optional `If-Match` of a write that does not change the SKU's settings, such as an adjustment. This node catches up and
/// checks the version itself. A change of settings just after the check is harmless, because such a write cannot overwrite it.
///
/// Returns the current version, or `None` if the header is absent or `*`. The retry of an adjustment, identified by `adjustment_key`,
/// passes even if the version has changed.
pub(crate) async fn require<P: Port>(
    app: &App<P>,
    name: &str,
    headers: &HeaderMap,
    adjustment_key: Option<&str>,
) -> Result<Option<Version>, Reply> {
    if !headers.contains_key(IF_MATCH) {
        return Ok(None);
    }
    app.port.linearize().await.map_err(of_unavailable)?;
    let (sku, now) = (command::named(app, name).await?, app.port.time().now);
    let wanted = IfMatch::read(headers, Some(sku))?;
    let (version, index, stamp) = {
        let inventory = app.port.inventory();
        let version = inventory.sku(sku).ok_or_else(|| command::removed(&inventory, sku))?.version;
        if wanted.allows(version) || adjustment_key.is_some_and(|key| inventory.has_adjustment(key, now)) {
            return Ok((wanted != IfMatch::Any).then_some(version));
        }
        (version, inventory.last_index(), inventory.clock())
    };
    Err(command::refused(app, name, SkuRefusal::VersionStale { version }, index, stamp))
}

/// The value of `If-Match`.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum IfMatch {
    Any,
    /// The versions of the SKU's settings that the header's entity tags name. A tag without a version is left out, so it never matches.
    Versions(Vec<Version>),
}

impl IfMatch {
    /// Parses the header. Pass no `sku` to check only its syntax.
    pub(super) fn read(headers: &HeaderMap, sku: Option<SkuId>) -> Result<Self, Reply> {
        let values: Option<Vec<&str>> = headers.get_all(IF_MATCH).iter().map(|value| value.to_str().ok()).collect();
        if values.as_ref().is_some_and(Vec::is_empty) {
            return Err(Reply::new(ProblemType::IfMatchRequired, "If-Match is missing. Send the ETag that the SKU had when you read it."));
        }
        let text = values.unwrap_or_default().join(",");
        if text.trim() == "*" {
            return Ok(Self::Any);
        }
        let tags = tags(&text).filter(|tags| !tags.is_empty()).ok_or_else(|| {
            let detail = "If-Match must have ETags as the SKU's answers do, with their quotation marks, or be *.";
            Reply::malformed_at("header/if-match", detail)
        })?;
        Ok(Self::Versions(tags.into_iter().filter(|tag| number(tag).is_none_or(|of| Some(of) == sku)).filter_map(version).collect()))
    }

    pub(super) fn allows(&self, version: Version) -> bool {
        match self {
            Self::Any => true,
            Self::Versions(versions) => versions.contains(&version),
        }
    }

    /// The version of the settings on which to make a command conditional. It is `current`, this node's version, if the header allows that.
    /// Otherwise it is the header's highest version, which may still be right, because this node may be behind.
    pub(super) fn or_newest(&self, current: Version) -> Version {
        match self {
            Self::Versions(versions) if !self.allows(current) => versions.iter().copied().max().unwrap_or(NO_VERSION),
            _ => current,
        }
    }
}

/// A version that no SKU has. A command gets it if `If-Match` names no usable version, so that it is refused with the current version.
const NO_VERSION: Version = Version(0);

/// Splits a list of entity tags, and returns each without its quotation marks. `None` if the list is malformed or too long.
fn tags(list: &str) -> Option<Vec<&str>> {
    let mut tags = Vec::new();
    let mut rest = list.trim_matches([' ', '\t', ',']);
    while !rest.is_empty() {
        if tags.len() == MAX_ENTITY_TAGS {
            return None;
        }
        let (tag, after) = rest.strip_prefix("W/").unwrap_or(rest).strip_prefix('"')?.split_once('"')?;
        tags.push(tag);
        rest = after.trim_start();
        if !rest.is_empty() {
            rest = rest.strip_prefix(',')?.trim_start_matches([' ', '\t', ',']);
        }
    }
    Some(tags)
}

fn number(tag: &str) -> Option<SkuId> {
    tag.split('-').nth(1)?.strip_prefix('n')?.parse().ok().map(SkuId)
}

fn version(tag: &str) -> Option<Version> {
    let digits = tag.split('-').next()?;
    digits.bytes().all(|byte| byte.is_ascii_digit()).then(|| digits.parse().ok().map(Version))?
}

#[cfg(test)]
mod tests {
    use http::HeaderValue;

    use super::*;

    fn read(values: &[&'static str]) -> Result<IfMatch, ProblemType> {
        let headers = values.iter().map(|value| (IF_MATCH, HeaderValue::from_static(value))).collect();
        IfMatch::read(&headers, None).map_err(|reply| reply.kind.released().unwrap())
    }

    fn versions(of: &[u64]) -> IfMatch {
        IfMatch::Versions(of.iter().copied().map(Version).collect())
    }

    #[test]
    fn tags_are_read_by_their_version() {
        assert_eq!(read(&["*"]), Ok(IfMatch::Any));
        for one in ["\"3\"", "W/\"3\"", "\"3-9f86d081884c7d65\"", "W/\"3-9f86d081884c7d65-gzip\"", " \"3\" ,", "\"3\", \"other\""] {
            assert_eq!(read(&[one]), Ok(versions(&[3])), "{one}");
        }
        assert_eq!(read(&["\"3\", W/\"4\"", "\"5-x\""]), Ok(versions(&[3, 4, 5])));
        assert_eq!(read(&["\"a,b\",\"-1\",\"\",\"3x\""]), Ok(versions(&[])), "tags of others never match");
    }

    #[test]
    fn what_is_no_list_of_tags_is_refused() {
        assert_eq!(read(&[]), Err(ProblemType::IfMatchRequired));
        for bad in ["3", "", ",", "\"3", "\"3\" \"4\"", "w/\"3\"", "\"3\", *", "\"3\"4"] {
            assert_eq!(read(&[bad]), Err(ProblemType::Malformed), "{bad}");
        }
    }

    #[test]
    fn a_listed_version_is_tried_even_if_this_node_is_behind() {
        let listed = IfMatch::Versions(vec![Version(3), Version(5)]);
        assert_eq!((listed.or_newest(Version(3)), listed.or_newest(Version(4))), (Version(3), Version(5)));
        assert_eq!(IfMatch::Versions(Vec::new()).or_newest(Version(4)), NO_VERSION);
        assert_eq!(IfMatch::Any.or_newest(Version(4)), Version(4));
    }
}
