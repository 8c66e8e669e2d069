//! Tests how many requests an import sends concurrently, and where it stops after a failure.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

use axum::http::StatusCode;
use axum::routing::{get, post};
use axum::{Json, Router};
use holdfast_api::{NewSku, Problem, ProblemType, paths};
use tokio::sync::Barrier;

use crate::fake_node::client_of;
use crate::sku::create::Terms;
use crate::sku::import::hints::Hints;
use crate::sku::import::limits::{CHANGES_AT_ONCE, MAX_CHANGES_IN_ORDER};
use crate::sku::import::plan::Action;
use crate::sku::import::{apply, sheet};
use crate::sku::stock::Setter;

const SKU: &str = r#"{"sku":"s","stock":8,"available":8,"held":0,"confirmed":0,"mode":"sliced","state":"open","hold_ttl_ms":0,
                      "late_confirm":"refuse","version":1,"index":1}"#;
const LONG: u64 = 10 * CHANGES_AT_ONCE as u64;
const _: () = assert!(LONG > MAX_CHANGES_IN_ORDER);

/// A node that creates the SKUs `s0`, `s1` and so on.
struct Node {
    /// Holds back responses until the barrier's number of requests are waiting, which proves that they are concurrent.
    together: Barrier,
    /// Given a SKU's number, returns the problem to refuse it with, or `None` to create it.
    refuses: fn(u64) -> Option<ProblemType>,
    created: Mutex<Vec<u64>>,
}

impl Node {
    fn new(together: usize, refuses: fn(u64) -> Option<ProblemType>) -> Arc<Self> {
        Arc::new(Self { together: Barrier::new(together), refuses, created: Mutex::default() })
    }

    #[allow(clippy::result_large_err, reason = "axum takes it as a response")]
    async fn create(self: Arc<Self>, sku: NewSku) -> Result<String, (StatusCode, Json<Problem>)> {
        self.together.wait().await;
        let (number, mut created) = (sku.sku[1..].parse().unwrap(), self.created.lock().unwrap());
        if let Some(kind) = (self.refuses)(number) {
            // Ask for a longer delay than the client will wait, so that it does not retry.
            let problem = Problem { retry_after_ms: Some(60_000), ..Problem::new(kind, "No.") };
            return Err((StatusCode::from_u16(problem.status).unwrap(), Json(problem)));
        }
        created.push(number);
        Ok(SKU.replace(r#""s""#, &format!("{:?}", sku.sku)))
    }
}

/// Imports `rows` SKUs. Returns the numbers of the created SKUs in order of creation, and any error message. Checks that the import marks
/// exactly those SKUs as created.
async fn import(node: Arc<Node>, rows: u64, sale: Option<&str>) -> (Vec<u64>, Option<String>) {
    let text = format!("sku,stock\n{}", (0..rows).map(|number| format!("s{number},8")).collect::<Vec<_>>().join("\n"));
    let mut plan = sheet::read(text.as_bytes(), &Hints::default()).unwrap();
    let serving = Arc::clone(&node);
    let router = Router::new().route(paths::SKUS, post(move |Json(sku): Json<NewSku>| Arc::clone(&serving).create(sku)));
    let failure = apply::all(&client_of(router).await, &mut plan, &Terms::default(), sale, Setter::default()).await.err();
    let created = node.created.lock().unwrap().clone();
    assert!((0..).zip(&plan.entries).all(|(number, entry)| (entry.action == Action::Created) == created.contains(&number)));
    (created, failure.map(|failure| failure.detail()))
}

#[tokio::test]
async fn a_long_import_has_many_changes_under_way() {
    let (created, failure) = import(Node::new(CHANGES_AT_ONCE, |_| None), LONG, None).await;
    assert_eq!((created.len() as u64, failure), (LONG, None));
}

#[tokio::test]
async fn a_short_import_and_one_into_a_sale_keep_their_order_and_stop_at_once() {
    for (rows, sale) in [(MAX_CHANGES_IN_ORDER, None), (LONG, Some("tour"))] {
        let (created, failure) = import(Node::new(1, |number| (number == 40).then_some(ProblemType::SkuExists)), rows, sale).await;
        assert_eq!(created, (0..40).collect::<Vec<_>>());
        let failure = failure.unwrap();
        assert!(failure.starts_with("line 42, s40: ") && failure.contains(&format!("Changes done: 40 of {rows}. When")), "{failure}");
    }
}

#[tokio::test]
async fn a_long_import_names_its_first_failed_line_and_begins_no_more() {
    let node = Node::new(1, |number| (40..40 + CHANGES_AT_ONCE as u64).contains(&number).then_some(ProblemType::SkuExists));
    let (mut created, failure) = import(node, LONG, None).await;
    created.sort_unstable();
    assert_eq!(created, (0..40).collect::<Vec<_>>());
    assert!(failure.unwrap().starts_with("line 42, s40: "));
}

#[tokio::test]
async fn an_import_goes_on_after_its_node_had_no_room_for_all_changes() {
    static IS_FULL: AtomicBool = AtomicBool::new(true);
    let node = Node::new(1, |number| (number == 20 && IS_FULL.swap(false, Ordering::Relaxed)).then_some(ProblemType::Overloaded));
    let (created, failure) = import(node, LONG, None).await;
    assert_eq!((created.len() as u64, failure), (LONG, None));
}

#[tokio::test]
async fn a_sku_whose_answer_was_lost_is_created_if_it_has_the_stock_of_the_sheet() {
    for (stock, action) in [(8, Action::Created), (9, Action::New)] {
        let mut plan = sheet::read(format!("sku,stock\ns,{stock}").as_bytes(), &Hints::default()).unwrap();
        let lost = async || (StatusCode::SERVICE_UNAVAILABLE, Json(Problem::new(ProblemType::OutcomeUnknown, "The leader is gone.")));
        let router = Router::new().route(paths::SKUS, post(lost)).route(paths::SKU, get(SKU));
        let failure = apply::all(&client_of(router).await, &mut plan, &Terms::default(), None, Setter::default()).await.err();
        assert!(plan.entries[0].action == action, "{stock}");
        assert_eq!(failure.map(|failure| failure.detail().contains("outcome of this line is unknown")), (stock == 9).then_some(true));
    }
}
