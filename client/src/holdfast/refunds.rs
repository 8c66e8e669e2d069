//! The calls of refunds.

use holdfast_api::{RefundRecord, RefundRecords, RefundSearch};

use super::List;
use super::list::complete;
use crate::{Client, ClientError};

/// The refunds that are due. A record with `check` needs a person. Otherwise pay each of its `parts` once, under that part's key. If you
/// confirm without amounts, a record has no parts: refund its `lines` or its whole payment once, under its id, unless it has no `payments`.
///
/// The calls ask the admin listener if one is configured, and otherwise the api listener, which needs a key for them.
#[derive(Clone, Copy, Debug)]
pub struct Refunds<'a>(pub(super) &'a Client);

impl<'a> Refunds<'a> {
    /// One page of refunds, newest first. It may be empty although a next one exists.
    pub async fn page(self, query: &RefundSearch) -> Result<RefundRecords, ClientError> {
        self.0.refund_records(query).await
    }

    /// Iterates over all refunds that match `query`. Fails if history is lost: [`page`](Self::page) reads the list as it is.
    pub fn list(self, query: RefundSearch) -> List<'a, RefundRecord> {
        List::new(query.cursor.clone(), move |cursor| {
            let mut query = query.clone();
            query.cursor = cursor;
            async move { self.page(&query).await.and_then(|page| complete(page.refunds, page.next, &page.gaps)) }
        })
    }
}
