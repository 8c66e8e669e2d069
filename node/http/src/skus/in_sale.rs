//! Validates the SKU settings that concern sales: kind, parent sale and presales.

use std::sync::Arc;

use holdfast_api::limits::{MAX_PATH, MAX_SALE_SKUS};
use holdfast_api::{NewSku, ProblemType, SkuPatch, Time};
use holdfast_inventory::{self as core, Presale, SkuId, SkuOption, SkuOptions};

use super::{command, joining, presales};
use crate::app::App;
use crate::gate::Caller;
use crate::port::Port;
use crate::reply::{Reply, sale_problems};

const _: () = assert!(MAX_PATH == core::MAX_PATH && MAX_SALE_SKUS == core::MAX_SALE_SKUS as usize);

/// Validates the kind, parent sale and presales of a new SKU, and returns them as options.
pub(super) async fn of_new<P: Port>(caller: &Caller<P>, body: &NewSku) -> Result<Vec<SkuOption>, Reply> {
    let (mut options, presales) = (Vec::new(), presales::checked(&body.presales)?);
    if !body.kind.is_goods() {
        check_no_hold(&body.sku, [body.hold_ttl_ms.is_some(), body.max_hold_ttl_ms.is_some(), body.late_confirm.is_some()])?;
        options.push(SkuOption::IsSale);
    }
    if let Some(sale) = &body.sale {
        options.push(SkuOption::InSale(Some(known_sale(caller, sale, "/sale").await?)));
    }
    if !presales.is_empty() {
        if body.sale.is_some() {
            return Err(sale_problems::presale_in_sale(&body.sku));
        }
        check_opening(&body.sku, &presales, body.opens_at)?;
        presales::check_mode(caller, &presales, &[], body.any_name)?;
        options.push(SkuOption::Presales(presales));
        options.extend(presales::goods(caller, &body.sku, &body.presales, &SkuOptions::default()).await?);
    }
    Ok(options)
}

/// Validates the parent sale and presales in a patch of the SKU called `name`, and returns them as options.
pub(super) async fn of_patch<P: Port>(caller: &Caller<P>, name: &str, sku: SkuId, body: &SkuPatch) -> Result<Vec<SkuOption>, Reply> {
    let presales = body.presales.as_deref().map(presales::checked).transpose()?;
    if caller.port.inventory().sku(sku).is_some_and(core::Sku::is_sale) {
        check_no_hold(name, [body.hold_ttl_ms.is_some(), body.max_hold_ttl_ms.is_some(), body.late_confirm.is_some()])?;
    }
    if body.sale.is_none() && presales.is_none() {
        return Ok(Vec::new());
    }
    caller.wait_for_read_index().await?;
    let sale = match &body.sale {
        Some(Some(sale)) => Some(Some(known_sale(caller, sale, "/sale").await?)),
        Some(None) => Some(None),
        None => None,
    };
    if let Some(sale) = sale {
        caller.may_move(sku, sale)?;
        joining::check_move(caller, sku, sale, body.separate_seats).await?;
    }
    let settings = {
        let inventory = caller.port.inventory();
        let found = inventory.sku(sku).ok_or_else(|| command::removed(&inventory, sku))?;
        Arc::clone(&found.settings)
    };
    presales::check_mode(caller, presales.as_deref().unwrap_or_default(), settings.options.presales(), body.any_name)?;
    let goods = match &body.presales {
        Some(asked) => presales::goods(caller, name, asked, &settings.options).await?,
        None => None,
    };
    Ok(sale.map(SkuOption::InSale).into_iter().chain(presales.map(SkuOption::Presales)).chain(goods).collect())
}

/// The id of the sale called `name`; `pointer` locates the name in the request.
pub(super) async fn known_sale<P: Port>(app: &App<P>, name: &str, pointer: &str) -> Result<SkuId, Reply> {
    let sale = command::known(app, name, pointer).await?;
    let inventory = app.port.inventory();
    let is_sale = inventory.sku(sale).ok_or_else(|| command::removed(&inventory, sale))?.is_sale();
    if is_sale { Ok(sale) } else { Err(sale_problems::not_a_sale(name).at(inventory.last_index(), inventory.clock())) }
}

/// If `sale` was removed meanwhile, makes an `unknown-sku` refusal name the sale instead of the command's own SKU.
pub(super) fn explain<P: Port>(app: &App<P>, sale: Option<SkuId>, refusal: Reply) -> Reply {
    let inventory = app.port.inventory();
    let removed = sale.filter(|sale| refusal.kind == ProblemType::UnknownSku && inventory.sku(*sale).is_none());
    removed.map_or(refusal, |sale| command::removed(&inventory, sale))
}

/// Refuses hold settings on a sale. `has` says which of the three settings the request contains.
fn check_no_hold(name: &str, has: [bool; 3]) -> Result<(), Reply> {
    let mut settings = ["/hold_ttl_ms", "/max_hold_ttl_ms", "/late_confirm"].into_iter().zip(has);
    settings.find(|(_, has)| *has).map_or(Ok(()), |(pointer, _)| Err(sale_problems::hold_of_sale(pointer, name)))
}

fn check_opening(name: &str, presales: &[Presale], opens_at: Option<Time>) -> Result<(), Reply> {
    let is_earlier = |presale: &Presale| opens_at.is_some_and(|opens_at| presale.opens_at.0 < opens_at.0);
    if presales.iter().all(is_earlier) { Ok(()) } else { Err(sale_problems::presale_without_opening(name)) }
}
