//! Every call of `Holdfast` at a real node.

use std::time::Duration;

use anyhow::Result;
use holdfast_client::api::*;
use holdfast_client::{CancelOptions, ClientConfig, Holdfast, IdempotencyKey, OrderDraft, WaitOptions};
use holdfast_tests::cluster::Cluster;

fn client(cluster: &Cluster) -> Result<Holdfast> {
    Ok(Holdfast::new(ClientConfig::with_api([cluster.api(1).to_string()]).and_admin([cluster.admin(1).to_string()]))?)
}

#[tokio::test(flavor = "multi_thread")]
async fn every_answer_about_an_order_has_its_seats() -> Result<()> {
    let cluster = Cluster::shared(crate::options().nodes(1)).await?;
    let holdfast = client(&cluster)?;
    let (orders, skus, key) = (holdfast.orders(), holdfast.skus(), IdempotencyKey::random);
    let plan = holdfast.plans().add(&NewPlan::new(vec![PlanRow::new("A", (1..=9).map(|seat| seat.to_string()).collect())])).await?.id;
    let mut hall = NewSku::goods("hall");
    hall.plan = Some(plan.clone());
    let created = skus.create(&hall).await?;
    let seats = |order: OrderInfo| order.lines[0].seats.len();
    let draft = |quantity| OrderDraft::new("ann").line("hall", quantity);

    let order = orders.create(&mut draft(4)).await?.order;
    let (id, one) = (&order.id.clone(), || vec![ReturnLine::new("hall", 1)]);
    assert_eq!([seats(order), seats(orders.extend(id).await?), seats(orders.release_units(id, &key(), one()).await?)], [4, 4, 3]);
    let mut confirm = ConfirmOrder::paid_by("pay-1");
    confirm.paid = Some(Paid::new(950, vec![PaidLine::new("hall", 3, 900)]));
    holdfast.client().gather(1);
    let confirmed = orders.confirm(id, &confirm).await?;
    holdfast.client().gather(0);
    assert_eq!((confirmed.payment.as_deref(), confirmed.paid.map(|paid| paid.amount)), (Some("pay-1"), Some(950)));
    let mut write_off = CancelOptions::default();
    write_off.restock = false;
    assert_eq!([seats(orders.cancel_units(id, &key(), one(), write_off).await?), seats(orders.get(id).await?)], [2, 2]);
    assert_eq!(seats(orders.cancel(id, CancelOptions::default()).await?), 2);
    for (payment, is_settled) in [("pay-1", true), ("pay-2", false)] {
        let error = orders.confirm(id, &ConfirmOrder::paid_by(payment)).await.unwrap_err();
        assert_eq!((error.code(), error.is_payment_settled(), error.refund_required()), (Some("order-state"), is_settled, !is_settled));
    }
    let [held, paid] = <[_; 2]>::try_from(orders.create_many(&mut [draft(1), draft(2)]).await?).unwrap();
    assert_eq!([seats(orders.release(&held?.id).await?), seats(orders.confirm(&paid?.id, &ConfirmOrder::default()).await?)], [1, 2]);
    assert!(orders.create_many(&mut []).await?.is_empty());
    let listed = orders.list(OrderQuery { limit: Some(1), ..OrderQuery::default() }).collect().await?;
    assert_eq!(listed.into_iter().map(seats).collect::<Vec<_>>(), [2, 1, 2]);
    assert!(orders.history(id).await?.events.len() >= 5);
    let mut feed = holdfast.events(&EventQuery { from: Some(0), buyer: Some("ann".into()) });
    assert_eq!(serde_json::to_value(feed.next().await?)?["order"]["lines"][0]["seats"].as_array().map(Vec::len), Some(4));
    assert!(feed.last_id().is_some() && feed.cluster_id().is_some());

    let (map, left) = (skus.map("hall", &MapQuery::default()).await?, skus.availability("hall", &JourneyQuery::default()).await?);
    assert_eq!((map.free.iter().count() as u64, holdfast.plans().get(&map.plan).await?.seat_names().count()), (left.available, 9));
    let mut patch = SkuPatch::default();
    patch.title = Some(Some("Hall".into()));
    skus.update("hall", created.version, &patch).await?;
    assert_eq!(skus.get("hall").await?.title.as_deref(), Some("Hall"));
    assert_eq!(
        [skus.close("hall").await?.stopped, skus.open("hall").await?.stopped, skus.close("hall").await?.stopped],
        [true, false, true]
    );
    assert_eq!(holdfast.erase_buyer(&EraseBuyer::new("nobody")).await?.orders, 0);
    skus.retire("hall", &RetireSku::default()).await?;
    assert!(holdfast.plans().remove(&plan, &RemovePlanQuery::default()).await.is_err(), "it has the names of sold seats");
    assert!(skus.list(SkuQuery::default()).collect().await?.is_empty());
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_line_is_joined_waited_for_and_ended() -> Result<()> {
    let cluster = Cluster::shared(crate::options().nodes(1)).await?;
    let holdfast = client(&cluster)?;
    let (lines, places, mut cap) = (holdfast.lines(), holdfast.places(), NewSku::goods("cap"));
    cap.stock = Some(0);
    holdfast.skus().create(&cap).await?;
    lines.set("cap", &serde_json::from_str(r#"{"order":"arrival","max_quantity":2}"#)?).await?;
    let mut pair = NewPlace::new("ann");
    pair.quantity = 2;
    let [ann, bob] = [lines.join("cap", &pair).await?.place.id, lines.join("cap", &NewPlace::new("bob")).await?.place.id];
    lines.join("cap", &NewPlace::new("cy")).await?;
    assert_eq!(places.lower(&ann, 1).await?.place.quantity, 1);
    assert_eq!([places.leave(&bob).await?.place.status, places.remove("cap", "cy").await?.place.status], [PlaceStatus::Left; 2]);
    let mut options = WaitOptions::default();
    (options.timeout, options.past_final) = (Some(Duration::from_millis(150)), true);
    assert_eq!(places.wait(&ann, options.clone()).await?.place.status, PlaceStatus::Waiting);
    options.timeout = None;
    let (key, more) = (IdempotencyKey::random(), NewAdjustment::set(1, "found"));
    let (served, _) = tokio::try_join!(places.wait(&ann, options), holdfast.skus().adjust("cap", &key, &more))?;
    assert_eq!(served.place.status, PlaceStatus::Served);
    assert_eq!(places.find("cap", "ann").await?.map(|found| found.place.id), Some(ann));
    let mut by_one = PlacesQuery::default();
    by_one.limit = Some(1);
    assert_eq!(places.list("cap", by_one).collect().await?.len(), 3);
    assert_eq!((lines.roll("cap", 0).await?.roll.receipts.len(), lines.board("cap").await?.board.served), (3, 1));
    assert!(lines.draw("cap", "7").await.is_err(), "it is served by arrival");
    assert_eq!(lines.end("cap").await?.board.sku, "cap");
    cluster.end().await
}
