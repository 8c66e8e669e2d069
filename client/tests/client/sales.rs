//! Tests the client's requests about sales, and how it reads their responses and refusals.

use holdfast_client::api::{Consistency, NewPlace, NewSku, Problem, ProblemKind, SkuKind, SkuPatch, SkuQuery};
use holdfast_client::{ClientError, OrderDraft};
use serde_json::{Value, json};

use crate::client;
use crate::script::{Node, Step, accepted, answer, order, with_headers};

const SALE: &str = r#"{"sku":"floor","kind":"sale","sale":"tour","unlimited":true,"stock":9,"available":9,"held":0,"confirmed":0,
                       "mode":"pooled","state":"open","hold_ttl_ms":0,"late_confirm":"refuse","version":1,"index":3}"#;

fn bodies(node: &Node) -> Vec<Value> {
    node.seen().iter().map(|seen| serde_json::from_slice(&seen.body).unwrap()).collect()
}

#[tokio::test]
async fn a_sale_needs_no_stock_and_goods_leave_it_by_null() {
    let node = Node::start([answer(201, SALE), answer(200, &SALE.replace("floor", "adult")), answer(200, SALE)]).await;
    let (client, mut floor, mut patch) = (client(&[&node]), NewSku::sale("floor"), SkuPatch::default());
    (floor.sale, patch.sale) = (Some("tour".into()), Some(None));
    let created = client.add_sku(&floor).await.unwrap();
    assert_eq!((created.kind, created.sale.as_deref(), created.unlimited), (SkuKind::Sale, Some("tour"), true));
    client.change_sku("adult", 1, &patch).await.unwrap();
    assert_eq!(bodies(&node), [json!({ "sku": "floor", "kind": "sale", "sale": "tour" }), json!({ "sale": null })]);
    assert_eq!(client.sku_info("floor").await.unwrap().stock, 9);
}

#[tokio::test]
async fn the_goods_of_a_sale_are_listed_and_their_availability_is_one_call() {
    let numbers = r#""available":2,"held":1,"sold_out":false,"final":false,"state":"open""#;
    let availability = format!(r#"{{"sku":"a&b",{numbers},"index":9,"as_of_ms":5,"skus":[{{"sku":"adult","sale":"a&b",{numbers}}}]}}"#);
    let node = Node::start([answer(200, r#"{"skus":[]}"#), answer(200, &availability)]).await;
    let (client, mut query) = (client(&[&node]), SkuQuery::default());
    (query.sale, query.kind) = (Some("a&b".into()), Some(SkuKind::Goods));
    client.sku_page(&query).await.unwrap();
    assert_eq!(node.seen()[0].target, "/v1/skus?sale=a%26b&kind=goods");
    assert_eq!(client.availability_info("a&b", Consistency::Local).await.unwrap().skus[0].sku, "adult");
}

#[tokio::test]
async fn every_attempt_of_an_order_names_its_presale_also_in_a_batch() {
    let draft = || OrderDraft::new("b").line("tee-m", 1).presale("fans");
    let node = Node::start([Step::Lose, accepted()]).await;
    client(&[&node]).place_info(&mut draft()).await.unwrap();
    assert_eq!(bodies(&node).iter().map(|body| &body["presale"]).collect::<Vec<_>>(), ["fans"; 2]);
    let node = Node::start([answer(200, &format!(r#"{{"results":[{{"order":{}}}]}}"#, order("o-1")))]).await;
    client(&[&node]).place_many_info(&mut [draft()]).await.unwrap().remove(0).unwrap();
    assert_eq!(bodies(&node)[0]["orders"][0]["presale"], "fans");
}

#[tokio::test]
async fn the_refusals_of_sales_are_final_at_once() {
    for kind in [ProblemKind::NotGoods, ProblemKind::NotAChoice, ProblemKind::PresaleFull, ProblemKind::SaleRule] {
        let node = Node::start([with_headers(&Problem::of_kind(kind, "by the script"), Vec::new())]).await;
        let error = client(&[&node]).place_info(&mut OrderDraft::new("b").line("tour", 1)).await.unwrap_err();
        assert!(matches!(&error, ClientError::Refused(problem) if problem.any_kind() == Some(kind)), "{error}");
        assert_eq!(node.seen().len(), 1);
    }
}

#[tokio::test]
async fn a_place_names_its_choices_and_learns_that_it_has_lost() {
    let place = r#"{"id":"p","status":"waiting","sku":"runner","buyer":"ann","quantity":1,"confirm":false,"ticket":0,"receipt":"00",
                    "index":4,"choices":["43","42"],"final":true}"#;
    let node = Node::start([answer(202, place)]).await;
    let mut wanted = NewPlace::new("ann");
    wanted.choices = vec!["43".into(), "42".into()];
    let shown = client(&[&node]).take_place("runner", &wanted).await.unwrap();
    assert_eq!(bodies(&node)[0]["choices"], json!(["43", "42"]));
    assert!(shown.is_final && shown.choices == wanted.choices);
}

#[tokio::test]
async fn the_retry_of_an_opening_has_its_key() {
    let node = Node::start([Step::Lose, answer(200, SALE)]).await;
    client(&[&node]).resume_sku("floor").await.unwrap();
    let keys: Vec<String> = node.seen().iter().map(|seen| seen.header("idempotency-key").to_owned()).collect();
    assert!(!keys[0].is_empty() && keys[0] == keys[1], "{keys:?}");
}
