//! Reads the audits of many SKUs.
//!
//! For a few SKUs, each audit is a separate request. For more, the paged list of all audits is read.

use futures_util::{StreamExt, TryStreamExt, stream};
use holdfast_client::api::limits::MAX_PAGE;
use holdfast_client::api::{AuditInfo, PageQuery, ProblemType, SkuQuery};
use holdfast_client::{Client, ClientError};

use crate::failure::Failure;
use crate::limits::AUDITS_AT_ONCE;

/// Audits every SKU, in the order of creation. Audits need a quorum, but listing SKUs does not. So in a cluster without SKUs, this succeeds
/// even without a quorum.
pub(crate) async fn audits(client: &Client) -> Result<Vec<AuditInfo>, Failure> {
    let mut few = SkuQuery::default();
    few.limit = Some(AUDITS_AT_ONCE);
    let first = client.sku_page(&few).await?;
    if first.next.is_some() {
        return by_pages(client).await;
    }
    by_names(client, &first.skus.into_iter().map(|sku| sku.sku).collect::<Vec<_>>()).await
}

/// Audits these SKUs, and skips unknown ones. The result may include other SKUs too.
pub(crate) async fn audits_of(client: &Client, names: &[String]) -> Result<Vec<AuditInfo>, Failure> {
    if names.len() > AUDITS_AT_ONCE as usize { by_pages(client).await } else { by_names(client, names).await }
}

/// Reads all audits page by page.
async fn by_pages(client: &Client) -> Result<Vec<AuditInfo>, Failure> {
    let (mut audits, mut query) = (Vec::new(), PageQuery { cursor: None, limit: Some(MAX_PAGE) });
    loop {
        let page = client.audit_page(&query).await?;
        audits.extend(page.audits);
        query.cursor = page.next;
        if query.cursor.is_none() {
            return Ok(audits);
        }
    }
}

/// Requests each audit separately. Skips the SKUs that the node does not know: they may have been removed since they were listed.
async fn by_names(client: &Client, names: &[String]) -> Result<Vec<AuditInfo>, Failure> {
    let asked = names.iter().map(|name| async move { unless(ProblemType::UnknownSku, client.audit_info(name).await) });
    let audits: Vec<_> = stream::iter(asked).buffered(AUDITS_AT_ONCE as usize).try_collect().await?;
    Ok(audits.into_iter().flatten().collect())
}

fn unless<T>(refusal: ProblemType, answer: Result<T, ClientError>) -> Result<Option<T>, ClientError> {
    match answer {
        Err(ClientError::Refused(problem)) if problem.kind() == Some(refusal) => Ok(None),
        answer => answer.map(Some),
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::sync::atomic::{AtomicUsize, Ordering};

    use axum::http::{StatusCode, Uri};
    use axum::{Json, Router};
    use holdfast_client::api::{Problem, paths};
    use serde_json::{Value, json};

    use super::*;
    use crate::fake_node::client_of;

    /// The number of a SKU that the fake node lists, but does not know when asked for its audit, as if it had been removed in between.
    const REMOVED: usize = 7;

    /// Builds JSON that parses both as a SKU and as its audit.
    fn sku(number: usize) -> Value {
        json!({ "sku": number.to_string(), "stock": 8, "available": 8, "pool": 8, "slices": [], "held": 0, "confirmed": 0, "mode": "sliced",
                "state": "open", "hold_ttl_ms": 0, "late_confirm": "refuse", "version": 1, "index": 1, "conserved": true, "digest": "0" })
    }

    fn answer(uri: &Uri, skus: usize) -> Result<Value, ProblemType> {
        let page = |field: &str| {
            let value = |name: &str| uri.query()?.split('&').find_map(|pair| pair.strip_prefix(name)?.parse::<usize>().ok());
            let first = value("cursor=").unwrap_or(0);
            let end = skus.min(first + value("limit=").unwrap());
            json!({ field: (first..end).map(sku).collect::<Vec<_>>(), "next": (end < skus).then(|| end.to_string()) })
        };
        match uri.path() {
            paths::SKUS => Ok(page("skus")),
            paths::AUDITS => Ok(page("audits")),
            path => match path.split('/').nth(3).unwrap().parse().unwrap() {
                REMOVED => Err(ProblemType::UnknownSku),
                number => Ok(sku(number)),
            },
        }
    }

    /// Audits a fake node with `skus` SKUs, named 0, 1 and so on. Returns the audited SKUs, and how many requests were sent.
    async fn audited(skus: usize) -> (Vec<usize>, usize) {
        let requests = Arc::new(AtomicUsize::new(0));
        let counted = Arc::clone(&requests);
        let node = Router::new().fallback(move |uri: Uri| {
            counted.fetch_add(1, Ordering::Relaxed);
            let answer = answer(&uri, skus);
            std::future::ready(answer.map(Json).map_err(|kind| (StatusCode::NOT_FOUND, Json(Problem::new(kind, "")))))
        });
        let audits = audits(&client_of(node).await).await.unwrap();
        (audits.iter().map(|audit| audit.sku.parse().unwrap()).collect(), requests.load(Ordering::Relaxed))
    }

    #[tokio::test]
    async fn many_skus_take_one_request_for_each_thousand() {
        assert_eq!(audited(2_001).await, ((0..2_001).collect(), 4));
        assert_eq!(audited(0).await, (Vec::new(), 1));
    }

    #[tokio::test]
    async fn a_few_skus_are_asked_by_name_and_a_removed_one_is_skipped() {
        assert_eq!(audited(10).await, ((0..10).filter(|number| *number != REMOVED).collect(), 11));
    }
}
