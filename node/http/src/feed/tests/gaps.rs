//! Streams that meet lost or dropped history.

use super::*;

#[tokio::test]
async fn waiting_and_new_streams_name_an_accepted_gap_and_go_on() {
    let node = Node::new(HttpLimits::default());
    let mut waiting = node.follow("?buyer=ann", None).await;
    node.shop.node.without_pages(node.buy("k1", "bob")).await;
    node.buy("k2", "ann").await;
    assert_eq!(node.shop.admin(json("POST", "/v1/cluster/gaps", &[], "")).await.status, 200);
    let all = Stream::of(answer(&node.admin, "?from=1", None).await).await;
    let FeedEvent::Gap(gap) = waiting.next_or_gap().await else { panic!("no gap") };
    assert_eq!((gap.gap.from, gap.gap.through, gap.index, &gap.order_id), (8, 8, 8, &None));
    let (gap, held) = (FeedEvent::Gap(gap), waiting.next().await);
    for mut stream in [all, node.follow("?buyer=ann&from=1", None).await] {
        assert_eq!((stream.next_or_gap().await, stream.next().await), (gap.clone(), held.clone()));
    }
    assert_eq!(node.follow("?buyer=ann", Some(&gap.id().to_string())).await.next().await, held);
}

#[tokio::test]
async fn streams_name_dropped_history_and_the_later_events_of_its_orders() {
    let node = Node::new(HttpLimits::default());
    let old = node.buy("k1", "ann").await;
    node.shop.node.pass(1_000);
    let before = holdfast_api::Time(node.now());
    node.step(&old, "release").await;
    crate::tests::any_age::age(&node.shop);
    let kept = node.buy("k2", "ann").await;
    let request = json("POST", "/v1/cluster/history/drop", &[], &format!(r#"{{"before":"{before}"}}"#));
    assert_eq!(node.shop.admin(request).await.body["changed"], true);
    let (mut all, mut own) = (Stream::of(answer(&node.admin, "?from=1", None).await).await, node.follow("?buyer=ann&from=1", None).await);
    for stream in [&mut all, &mut own] {
        let FeedEvent::Gap(gap) = stream.next_or_gap().await else { panic!("no gap") };
        assert_eq!((gap.gap.dropped_before, gap.order_id), (Some(before), None));
    }
    let FeedEvent::Gap(gap) = all.next_or_gap().await else { panic!("an event has a dropped order") };
    assert_eq!((gap.order_id, gap.status), (Some(old), Some(OrderStatus::Released)));
    for mut stream in [all, own] {
        assert!(serde_json::to_string(&stream.next().await).unwrap().contains(&kept));
    }
}

#[tokio::test]
async fn a_later_event_is_sent_across_a_gap_unless_its_content_was_in_it() {
    let node = Node::new(HttpLimits::default());
    let (created, whole, reduced) = (Stamp(node.now()), node.buy("k1", "ann").await, node.buy("k2", "ann").await);
    node.step(&whole, "confirm").await;
    node.step(&reduced, "confirm").await;
    node.return_one_without_page(&reduced).await;
    let mut stream = Stream::of(answer(&node.admin, "", None).await).await;
    node.step(&whole, "cancel").await;
    assert_eq!(caps(&stream.next().await), ("order-cancelled", 3, 0), "no gap was accepted yet");

    let lines = [OrderLine { sku: SkuId(1), units: 2 }].into_iter().collect();
    let content = Some(Content { buyer: "ann".into(), lines, created, node: NodeId(1) });
    let order = OrderRef { index: LogIndex(9), position: 0 };
    node.shop.node.cancel_unpaid(order, content);
    assert_eq!(node.shop.admin(json("POST", "/v1/cluster/gaps", &[], "")).await.status, 200);
    let FeedEvent::Gap(gap) = stream.next_or_gap().await else { panic!("its lines were guessed") };
    assert_eq!((gap.order_id, gap.status), (Some(reduced), Some(OrderStatus::Cancelled)));
}
