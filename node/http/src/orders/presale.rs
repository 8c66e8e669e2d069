//! Explains a refusal that comes from a presale's limit per buyer, or from its line.

use holdfast_api::Time;
use holdfast_inventory::{Presale, Refusal, SkuId, Stamp};

use crate::app::App;
use crate::port::Port;
use crate::reply::Reply;

/// If a presale's limit per buyer refused the order, adds that fact and the public opening time to `reply`. Likewise for its line.
pub(super) fn named_as_limit<P: Port>(app: &App<P>, refusal: Refusal, stamp: Stamp, reply: Reply) -> Reply {
    if let Refusal::InLine { sku, .. } = refusal {
        return named_as_line(app, sku, stamp, reply);
    }
    let Refusal::BuyerLimit { sku, limit, .. } = refusal else { return reply };
    let inventory = app.port.inventory();
    let settings = inventory.sku(sku).map(|sku| &sku.settings).filter(|settings| settings.per_buyer_limit != Some(limit));
    let of_presale = settings.filter(|settings| settings.options.presales().iter().any(|presale| presale.per_buyer_limit == Some(limit)));
    let Some(opens_at) = of_presale.and_then(|settings| settings.opens_at).filter(|opening| stamp < *opening) else { return reply };
    let opens_at = Time(opens_at.0);
    reply.with(|problem| {
        problem.detail = format!("{} That is the limit of the presale. The sale opens for everybody at {opens_at}.", problem.detail).into();
        (problem.rule, problem.opens_at) = (Some("presale".to_owned()), Some(opens_at));
    })
}

fn named_as_line<P: Port>(app: &App<P>, sku: SkuId, stamp: Stamp, reply: Reply) -> Reply {
    let inventory = app.port.inventory();
    let Some(settings) = inventory.sku(sku).map(|sku| &sku.settings) else { return reply };
    let has_line = |presale: &Presale| {
        (presale.opens_at..presale.ends_at(settings.opens_at)).contains(&stamp)
            && inventory.line_id(sku, Some(&*presale.name)).is_some_and(|line| inventory.has_open_line(line))
    };
    if !settings.options.presales().iter().any(has_line) {
        return reply;
    }
    reply.with(|problem| {
        problem.detail = format!("{} That is the queue of the presale: name the presale in the join.", problem.detail).into();
        problem.rule = Some("presale".to_owned());
    })
}
