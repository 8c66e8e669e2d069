//! Orders that are imported at the opening. The driver may let the cluster forget them and their keys. Then some are cancelled, some of
//! their buyers are erased, and the import is repeated: it must enter nothing.

use anyhow::{Result, ensure};
use futures_util::future::try_join_all;
use holdfast_client::api::{AuditInfo, OrderInfo, paths};
use holdfast_client::oracle::{Deed, Step};
use serde_json::json;

use super::SOURCE;
use crate::buyer::change;
use crate::ware::audit;
use crate::{Actor, Request, Ware};

const SKU: &str = "aside-moved-in";
/// Fewer than ten, so that no buyer's name contains another.
const MOVERS: usize = 6;

/// Their orders. Those at even places are cancelled.
#[derive(Debug)]
pub(super) struct Movers(Vec<OrderInfo>);

impl Movers {
    pub(super) async fn open(actor: &Actor) -> Result<Self> {
        actor.create(&Ware::goods(SKU, 0, 0)).await?;
        try_join_all((0..MOVERS).map(async |number| import(actor, number, &format!("mover-{number}")).await)).await.map(Self)
    }

    pub(super) async fn play(&self, actor: &Actor) -> Result<()> {
        try_join_all(self.0.iter().enumerate().map(|(number, order)| move_again(actor, number, order))).await.map(drop)
    }

    pub(super) async fn check(&self, actor: &Actor, node: u64) -> Result<()> {
        let AuditInfo { stock, confirmed, .. } = actor.get(&audit(SKU).at(node)).await?;
        let all = self.0.len() as u64;
        ensure!((stock, confirmed) == (all, all / 2), "I48: {all} imports, half of them cancelled, have sold {confirmed} of {stock}");
        Ok(())
    }
}

async fn move_again(actor: &Actor, number: usize, order: &OrderInfo) -> Result<()> {
    actor.turn(0..50).await;
    let mut what = "an old import repeated";
    if number.is_multiple_of(2) {
        actor.must(&change(&order.id, Step::Cancel, &json!({ "any_age": true }))).await?;
        what = "an old import repeated after a cancel";
    }
    if actor.scale.forgets && !number.is_multiple_of(3) {
        let erasure = Request::post(paths::ERASURES, &json!({ "buyer": order.buyer })).admin();
        let answer = actor.insist(&erasure.doing([Deed::Erase { buyer: actor.recorder.name(&order.buyer) }])).await?;
        ensure!(answer.is_ok() || answer.is("buyer-active"), "{} is not erased: {answer:?}", order.buyer);
        what = if answer.is_ok() { "an old import repeated after an erasure" } else { what };
    }
    actor.pause(0..30).await;
    // The request would store an erased name again, and the search of the disks would find it.
    let again = import(actor, number, &format!("namesake-{number}")).await?;
    ensure!(again.id == order.id, "I48: {order:?} is imported again as {again:?}");
    actor.count(what);
    Ok(())
}

/// Its key may be of any age: the id alone must prevent a second order.
async fn import(actor: &Actor, number: usize, buyer: &str) -> Result<OrderInfo> {
    let entered = json!({ "imported": { "source": SOURCE, "id": format!("mover-order-{number}") }, "add_units": true });
    let body = json!({ "buyer": buyer, "lines": [{ "sku": SKU, "quantity": 1 }], "confirm": true, "entered": entered });
    actor.insist_hastily(&Request::post(paths::ORDERS, &body).admin().keyed("move")).await?.expect(201)
}
