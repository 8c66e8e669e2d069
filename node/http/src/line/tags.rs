//! `GET /v1/skus/{sku}/line/tags`: the largest groups of places that share a tag.
//!
//! They are counted on request, so that a join maintains no index. The count reads a copy of the line, and holds no lock.

use std::cmp::Reverse;
use std::collections::HashMap;

use axum::response::Response;
use holdfast_api::limits::MAX_TAG_BYTES;
use holdfast_api::{LineQuery, TagGroup, TagGroups, is_line_tag};
use holdfast_inventory::PlaceStatus;
use http::StatusCode;

use super::board::with_line;
use crate::gate::Caller;
use crate::limits::{COUNTED_TAGS, LISTED_TAGS};
use crate::port::Port;
use crate::reply::line_problems::no_line_at;
use crate::reply::{Reply, json_answer};
use crate::request::params::{PathParam, QueryOf};

const _: () = assert!(MAX_TAG_BYTES == holdfast_inventory::MAX_TAG_BYTES);

/// Lists the largest groups.
pub(crate) async fn groups<P: Port>(caller: Caller<P>, name: PathParam, query: QueryOf<LineQuery>) -> Response {
    let outcome = run(&caller, &name, query).await;
    caller.respond(outcome.map(|groups| json_answer(StatusCode::OK, &groups)))
}

/// Validates the tag at `pointer` of a request.
pub(super) fn check(tag: Option<&str>, pointer: &str) -> Result<(), Reply> {
    if tag.is_none_or(is_line_tag) {
        return Ok(());
    }
    Err(Reply::malformed_at(pointer, format!("A tag must have 1 to {MAX_TAG_BYTES} visible ASCII characters.")))
}

async fn run<P: Port>(caller: &Caller<P>, name: &PathParam, query: QueryOf<LineQuery>) -> Result<TagGroups, Reply> {
    let query = query.get()?;
    caller.admit_list()?;
    caller.require_fresh().await?;
    let id = with_line(caller, name.text()?, query.presale.as_deref()).await?;
    let line = {
        let inventory = caller.port.inventory();
        inventory.tagged_places(id).ok_or_else(|| no_line_at(&inventory, id))?
    };
    let counted = holdfast_raft::blocking_for_request(move || largest(line.iter(), COUNTED_TAGS)).await;
    let mut found = counted.map_err(|_| Reply::internal())?;
    found.keeps_tags = true;
    Ok(found)
}

/// Finds the candidates with a bounded number of `counters` (the Misra–Gries summary), and then counts their places exactly.
fn largest<'a>(places: impl Iterator<Item = (&'a str, PlaceStatus)> + Clone, counters: usize) -> TagGroups {
    let mut candidates = HashMap::<&str, u32>::new();
    for (tag, _) in places.clone() {
        *candidates.entry(tag).or_default() += 1;
        if candidates.len() > counters {
            candidates.retain(|_, count| {
                *count -= 1;
                *count > 0
            });
        }
    }
    let mut groups: HashMap<_, _> = candidates.into_keys().map(|tag| (tag, TagGroup::default())).collect();
    let mut found = TagGroups::default();
    for (tag, status) in places {
        found.tagged += 1;
        if let Some(group) = groups.get_mut(tag) {
            group.places += 1;
            group.waiting += u32::from(status.is_waiting());
            group.served += u32::from(status == PlaceStatus::Served);
        }
    }
    let mut groups: Vec<_> = groups.into_iter().collect();
    groups.sort_unstable_by_key(|(tag, group)| (Reverse(group.places), *tag));
    for (tag, mut group) in groups.into_iter().take(LISTED_TAGS) {
        tag.clone_into(&mut group.tag);
        found.groups.push(group);
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_large_group_is_counted_exactly_among_more_tags_than_counters() {
        let tags: Vec<String> = (0..1_000).map(|at| if at % 10 == 0 { "farm".to_owned() } else { format!("home-{at}") }).collect();
        for counters in [10, 1_000] {
            let found = largest(tags.iter().map(|tag| (tag.as_str(), PlaceStatus::Waiting)), counters);
            assert_eq!((found.tagged, &*found.groups[0].tag, found.groups[0].places), (1_000, "farm", 100));
            assert!(found.groups.len() <= counters.min(LISTED_TAGS));
        }
    }
}
