//! Parses the body of `POST /v1/orders/confirms`. Has no side effects.

use holdfast_api::limits::MAX_BATCH_CONFIRMS;
use holdfast_api::{Confirms, KeyedConfirm};

use super::plain_order::{Rest, once};
use crate::limits::USUAL_BATCH_ORDERS;
use crate::reply::Reply;
use crate::request::json;

/// No valid confirm of a batch is shorter.
const LEAST_CONFIRM_BYTES: usize = 32;

/// Parses the confirms of a body, without validating their order ids and payments.
pub(super) fn read(body: &[u8]) -> Result<Vec<KeyedConfirm<'_>>, Reply> {
    let confirms = plain(body).map_or_else(|| json::parse::<Confirms<'_>>(body).map(|body| body.confirms), Ok)?;
    if (1..=MAX_BATCH_CONFIRMS).contains(&confirms.len()) {
        return Ok(confirms);
    }
    let detail = format!("A batch must have 1 to {MAX_BATCH_CONFIRMS} confirms, and this one has {}.", confirms.len());
    Err(Reply::malformed_at("/confirms", detail))
}

/// The fast parser: reads a valid body without escapes in one pass. `None` means that serde must parse it.
fn plain(body: &[u8]) -> Option<Vec<KeyedConfirm<'_>>> {
    let (mut rest, mut all) = (Rest(str::from_utf8(body).ok()?), None);
    rest.object(|name, rest| {
        let mut confirms = Vec::with_capacity(body.len().div_ceil(LEAST_CONFIRM_BYTES).min(USUAL_BATCH_ORDERS));
        (name == "confirms").then_some(())?;
        rest.list(*b"[]", |rest| (confirms.len() < MAX_BATCH_CONFIRMS).then(|| rest.confirm(true))?.map(|one| confirms.push(one)))?;
        once(&mut all, confirms)
    })?;
    all.filter(|_| rest.0.is_empty())
}

/// Asserts that serde gives the same result as the fast parser. Returns whether the fast parser accepted the body.
#[cfg(any(test, feature = "fuzzing"))]
pub(super) fn assert_agrees(body: &[u8]) -> bool {
    let Some(plain) = plain(body) else { return false };
    assert_eq!(Some(plain), json::parse::<Confirms<'_>>(body).ok().map(|body| body.confirms));
    true
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn usual_confirms_are_read_quickly_and_after_any_change_of_a_byte_as_the_general_parser_does() {
        let usual = br#"{"confirms": [{"id":"0a","payment":"pi_0c1e-41","if_units":12,"reseat":true}, {"id":"0b"}]}"#;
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
