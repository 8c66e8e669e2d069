//! Validates the presales in a SKU's settings, and converts them for responses.

use holdfast_api::limits::{MAX_PRESALE_NAME_BYTES, MAX_PRESALES, MAX_STOCK};
use holdfast_api::{Presale, PresaleInfo, Time, is_presale_name};
use holdfast_inventory::{self as core, Inventory, PresaleGoods, SkuOption, SkuOptions, Stamp};
use holdfast_node_access::Mode;

use super::{known_skus, name_of};
use crate::app::App;
use crate::gate::Caller;
use crate::port::Port;
use crate::reply::{Reply, sale_problems};

const _: () = assert!(MAX_PRESALES == core::MAX_PRESALES && MAX_PRESALE_NAME_BYTES == core::MAX_PRESALE_NAME_BYTES);

/// Checks the form of a list of presales.
pub(super) fn checked(presales: &[Presale]) -> Result<Vec<core::Presale>, Reply> {
    if presales.len() > MAX_PRESALES {
        let detail = format!("A SKU may have {MAX_PRESALES} presales, and the request has {}.", presales.len());
        return Err(Reply::malformed_at("/presales", detail).with(|problem| problem.limit = Some(MAX_PRESALES as u64)));
    }
    let each = |(place, presale)| one(presale, &presales[..place]).map_err(|reply| reply.within(&format!("/presales/{place}")));
    presales.iter().enumerate().map(each).collect()
}

fn one(presale: &Presale, earlier: &[Presale]) -> Result<core::Presale, Reply> {
    let Presale { ref name, opens_at, closes_at, up_to, per_buyer_limit, .. } = *presale;
    if !is_presale_name(name) {
        return Err(sale_problems::bad_presale_name("/name".to_owned()));
    }
    if earlier.iter().any(|other| other.name == *name) {
        return Err(Reply::malformed_at("/name", format!("Two presales have the name {name}. Give each its own.")));
    }
    if closes_at.is_some_and(|closes_at| closes_at <= opens_at) {
        return Err(Reply::malformed_at("/closes_at", "The presale must close after it opens. Correct one of the two times."));
    }
    if up_to.is_some_and(|up_to| !(1..=MAX_STOCK).contains(&up_to)) {
        return Err(Reply::malformed_at("/up_to", format!("up_to must be from 1 to {MAX_STOCK}. For no ceiling, leave it out.")));
    }
    if per_buyer_limit == Some(0) {
        return Err(Reply::malformed_at("/per_buyer_limit", "The limit must be at least 1. For no limit, leave it out."));
    }
    let (opens_at, closes_at) = (Stamp(opens_at.0), closes_at.map(|time| Stamp(time.0)));
    Ok(core::Presale { name: name.as_str().into(), opens_at, closes_at, up_to, per_buyer_limit })
}

/// Refuses a new presale unless the access mode is `keys`, because in other modes anybody could claim to be entitled to it. An operator can
/// accept that risk with the request's field `any_name`.
pub(super) fn check_mode<P: Port>(
    caller: &Caller<P>,
    wanted: &[core::Presale],
    present: &[core::Presale],
    any_name: bool,
) -> Result<(), Reply> {
    let is_present = |presale: &core::Presale| present.iter().any(|other| other.name == presale.name);
    if any_name || wanted.iter().all(is_present) || caller.access()?.mode == Mode::Keys {
        return Ok(());
    }
    let detail = "Outside mode keys, anybody can order in a presale. Change the mode, or accept that with any_name (--any-name).";
    Err(Reply::malformed_at("/any_name", detail))
}

/// The goods of the `asked` presales, for the SKU called `name`. A presale that names none keeps those in the `present` options. None if
/// no presale is or was limited to some goods.
pub(super) async fn goods<P: Port>(app: &App<P>, name: &str, asked: &[Presale], present: &SkuOptions) -> Result<Option<SkuOption>, Reply> {
    let mut all = Vec::new();
    for (at, presale) in asked.iter().enumerate() {
        let pointer = format!("/presales/{at}/goods");
        let mut skus = match &presale.goods {
            Some(names) => known_skus(app, names, &pointer).await?,
            None => present.presale_goods(&presale.name).to_vec(),
        };
        skus.sort_unstable();
        all.extend((!skus.is_empty()).then(|| PresaleGoods { presale: presale.name.as_str().into(), skus }));
    }
    if all.is_empty() && present.limited_presales().is_empty() {
        return Ok(None);
    }
    let option = SkuOption::PresaleGoods(all);
    let is_allowed = app.has_level(SkuOptions::from(option.clone()).level()).await?;
    if is_allowed { Ok(Some(option)) } else { Err(sale_problems::needs_level(name, "A presale of only some goods")) }
}

/// The names of the goods and sales that a presale is limited to.
pub(crate) fn names_of_goods(presale: &core::Presale, options: &SkuOptions, inventory: &Inventory) -> Vec<String> {
    options.presale_goods(&presale.name).iter().map(|sku| name_of(inventory, *sku)).collect()
}

/// Converts a presale in these options to its API type.
pub(super) fn to_api(presale: &core::Presale, options: &SkuOptions, inventory: &Inventory) -> PresaleInfo {
    let mut shown = Presale::new(&*presale.name, Time(presale.opens_at.0));
    shown.closes_at = presale.closes_at.map(|stamp| Time(stamp.0));
    (shown.up_to, shown.per_buyer_limit) = (presale.up_to, presale.per_buyer_limit);
    shown.goods = Some(names_of_goods(presale, options, inventory));
    shown.into()
}
