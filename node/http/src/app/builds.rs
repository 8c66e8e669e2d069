//! Request coalescing: a *build* computes an expensive response once, for all requests that wait for it.
//!
//! A request joins only a build that has not started. So its response is at least as new as the request, and there is no cache to
//! invalidate. The more requests arrive, the more of them share a build.

use std::collections::HashMap;
use std::hash::Hash;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};

use axum::response::Response;
use bytes::Bytes;
use holdfast_api::headers::HOLDFAST_STAMP;
use holdfast_inventory::{SkuId, Stamp};
use holdfast_node_process::locks::locked;
use http::header::CACHE_CONTROL;
use http::{HeaderValue, StatusCode};
use serde::Serialize;
use tokio::sync::OnceCell;

use super::lane::Lane;
use crate::reply::{Reply, json_bytes};

/// Which response about a SKU to build.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) enum BuildKind {
    Availability { from: Option<String>, to: Option<String> },
    Board { line: u8 },
    Roll { line: u8, from: u32 },
}

impl BuildKind {
    /// The value by which `Lane` chooses a queue for this build. It leaves out the query's parameters, so requests for many different
    /// journeys or roll pages fill only one queue, and do not delay other responses, such as the board.
    fn subject(&self, sku: SkuId) -> impl Hash + use<> {
        (sku, std::mem::discriminant(self))
    }
}

/// A serialized response that is built once and sent to all requests that waited for it.
#[derive(Clone)]
pub(crate) struct SharedResponse {
    pub(crate) body: Bytes,
    /// The answer's `Holdfast-Stamp`, if it has one.
    pub(crate) as_of: Option<Stamp>,
    /// The value of the response's `Cache-Control` header.
    pub(crate) cached_for: &'static str,
    pub(crate) news: News,
}

/// Coalesces requests for the same expensive response. A *build* computes the response once for all requests that wait for it.
pub(crate) struct Builds {
    lane: Lane,
    waiting: Mutex<HashMap<(SkuId, BuildKind), Arc<Build>>>,
}

#[derive(Default)]
struct Build {
    /// The state includes everything acknowledged up to this cluster time. Each waiting request brings such a time, and this is the latest.
    complete_until: AtomicU64,
    built: OnceCell<Result<SharedResponse, Reply>>,
}

/// A guard that keeps a build open for further requests. Dropping it removes the build from `Builds::waiting`.
struct Joinable<'a> {
    builds: &'a Builds,
    key: &'a (SkuId, BuildKind),
    build: &'a Arc<Build>,
}

/// The worst news for a buyer in a response. The worse it is, the newer the state must be.
#[derive(Clone, Copy, Debug)]
pub(crate) enum News {
    OnSale,
    /// Something is closed, paused or not open yet.
    NotSelling,
    SoldOut,
}

impl SharedResponse {
    pub(crate) fn new(body: &impl Serialize, as_of: Option<Stamp>, cached_for: &'static str) -> Self {
        // Serializing the API's structs into memory does not fail.
        Self { body: serde_json::to_vec(body).unwrap_or_default().into(), as_of, cached_for, news: News::OnSale }
    }

    pub(crate) fn into_response(self) -> Response {
        let mut response = json_bytes(StatusCode::OK, self.body);
        let headers = response.headers_mut();
        headers.insert(CACHE_CONTROL, HeaderValue::from_static(self.cached_for));
        if let Some(as_of) = self.as_of {
            headers.insert(HOLDFAST_STAMP, as_of.0.into());
        }
        response
    }
}

impl Builds {
    pub(crate) fn new(lane: Lane) -> Self {
        Self { lane, waiting: Mutex::default() }
    }

    /// The `Lane` that limits how many builds run at once. Tests take its permit to keep builds waiting.
    #[cfg(test)]
    pub(crate) fn lane(&self) -> &Lane {
        &self.lane
    }

    /// Returns the response for `key`, which is computed once for all waiting requests: one of them runs its `work` on a blocking thread.
    ///
    /// The caller vouches that the state includes everything acknowledged up to the cluster time `complete_until`. `work` is called with
    /// the latest such time among the waiting requests.
    pub(crate) async fn next(
        &self,
        key: (SkuId, BuildKind),
        complete_until: Stamp,
        work: impl FnOnce(Stamp) -> Result<SharedResponse, Reply> + Send + 'static,
    ) -> Result<SharedResponse, Reply> {
        let build = {
            let mut waiting = locked(&self.waiting);
            let build = waiting.entry(key.clone()).or_default();
            // A build takes the lock of `waiting` before it starts. That lock is held here, so the build is sure to see this update.
            build.complete_until.fetch_max(complete_until.0, Ordering::Relaxed);
            Arc::clone(build)
        };
        // If the request that runs the build is dropped, another waiting request takes over.
        let run = async {
            let joinable = Joinable { builds: self, key: &key, build: &build };
            let turn = self.lane.turn_in_time(key.1.subject(key.0)).await?;
            drop(joinable);
            let complete_until = Stamp(build.complete_until.load(Ordering::Relaxed));
            turn.run(move || work(complete_until)).await?
        };
        build.built.get_or_init(|| run).await.clone()
    }
}

impl Drop for Joinable<'_> {
    fn drop(&mut self) {
        let mut waiting = locked(&self.builds.waiting);
        if waiting.get(self.key).is_some_and(|build| Arc::ptr_eq(build, self.build)) {
            waiting.remove(self.key);
        }
    }
}

#[cfg(test)]
mod tests {
    use futures_util::future::join_all;
    use futures_util::poll;

    use super::*;

    /// Requests a response from `builds`. Returns its body, which is the number of earlier builds, and the time that `work` was given.
    async fn read(builds: &Builds, count: &Arc<AtomicU64>, from: u32, complete_until: u64) -> (Bytes, u64) {
        let count = Arc::clone(count);
        let work = move |complete_until| Ok(SharedResponse::new(&count.fetch_add(1, Ordering::Relaxed), Some(complete_until), ""));
        let built = builds.next((SkuId(1), BuildKind::Roll { line: 0, from }), Stamp(complete_until), work).await.unwrap();
        (built.body, built.as_of.unwrap().0)
    }

    #[tokio::test(start_paused = true)]
    async fn readers_share_the_build_that_begins_after_them_and_its_latest_read_index() {
        let (builds, count) = (Builds::new(Lane::new(1, 1)), Arc::default());
        let taken = builds.lane.turn(SkuId(1)).await;
        let mut readers: Vec<_> = [(0, 5), (0, 9), (0, 7), (1, 3)].map(|(from, at)| Box::pin(read(&builds, &count, from, at))).into();
        for reader in &mut readers {
            assert!(poll!(reader).is_pending());
        }
        drop(taken);
        assert_eq!(join_all(readers).await, [("0", 9), ("0", 9), ("0", 9), ("1", 3)].map(|(body, at)| (Bytes::from(body), at)));
        assert_eq!(read(&builds, &count, 0, 1).await, ("2".into(), 1), "nothing is kept");
    }

    #[tokio::test(start_paused = true)]
    async fn readers_that_leave_strand_nobody_and_leave_nothing() {
        let (builds, count) = (Builds::new(Lane::new(1, 1)), Arc::default());
        let taken = builds.lane.turn(SkuId(1)).await;
        let [mut first, mut second, mut other] = [0, 0, 1].map(|from| Box::pin(read(&builds, &count, from, 4)));
        assert!(poll!(&mut first).is_pending() && poll!(&mut second).is_pending() && poll!(&mut other).is_pending());
        drop((first, other, taken));
        assert_eq!(second.await, ("0".into(), 4));
        assert!(locked(&builds.waiting).is_empty());
    }
}
