//! `PATCH /v1/skus/{sku}`: changes settings if they still have the version in `If-Match`.

use axum::extract::Request;
use axum::response::Response;
use holdfast_api::{ProblemType, SkuPatch};
use holdfast_inventory::{Command, PatchSku, SkuDone, SkuId, Version};
use http::StatusCode;

use super::if_match::IfMatch;
use super::{command, counts, in_sale, reply, seating, settings};
use crate::gate::Caller;
use crate::limits::MAX_PATCH_TRIES;
use crate::port::Port;
use crate::reply::Reply;
use crate::request::params::PathParam;
use crate::request::{body, json};

/// Changes a SKU's settings.
pub(crate) async fn patch<P: Port>(caller: Caller<P>, name: PathParam, request: Request) -> Response {
    let outcome = run(&caller, &name, request).await;
    caller.respond(outcome)
}

async fn run<P: Port>(caller: &Caller<P>, name: &PathParam, request: Request) -> Result<Response, Reply> {
    let (headers, bytes) = body::receive(request, caller.limits.max_body_bytes).await?;
    let name = name.text()?;
    IfMatch::read(&headers, None)?;
    let body: SkuPatch = json::parse(&bytes)?;
    let max_hold_ttl = caller.port.inventory().params().max_hold_ttl;
    let (settings, mut more) = settings::of_patch(&body, max_hold_ttl)?;
    let sku = command::named(caller, name).await?;
    let if_match = IfMatch::read(&headers, Some(sku))?;
    more.extend(in_sale::of_patch(caller, name, sku, &body).await?);
    if let Some(closes_at) = settings.closes_at {
        counts::check_closing_time(caller, sku, closes_at)?;
    }
    if let Some(id) = &body.picture {
        more.set(seating::of_picture(caller, id.as_deref()).await?);
    }
    if let Some(now) = caller.port.inventory().sku(sku) {
        let longest = now.settings.options.changed(&more).max_hold_ttl();
        settings::check_longest(settings.hold_ttl.unwrap_or(now.settings.hold_ttl), longest)?;
    }
    let change = |if_version| Command::patch_sku(PatchSku { sku, if_version, settings: settings.clone() }, more.clone());
    let done = send(caller, name, sku, &if_match, change).await.map_err(|reply| in_sale::explain(caller, more.sale(), reply))?;
    reply::current(caller, done.sku, StatusCode::OK)
}

/// Sends a command that is conditional on the settings' version. If the version has changed and `if_match` allows the new one, it retries.
pub(super) async fn send<P: Port>(
    caller: &Caller<P>,
    name: &str,
    sku: SkuId,
    if_match: &IfMatch,
    build: impl Fn(Version) -> Command<'static>,
) -> Result<SkuDone, Reply> {
    let known = {
        let inventory = caller.port.inventory();
        inventory.sku(sku).map(|sku| sku.version).ok_or_else(|| command::removed(&inventory, sku))?
    };
    let mut if_version = if_match.or_newest(known);
    for _ in 1..MAX_PATCH_TRIES {
        match command::run(caller, name, build(if_version)).await {
            Err(reply) if reply.kind == ProblemType::VersionStale => match reply.problem.version.map(Version) {
                Some(current) if current != if_version && if_match.allows(current) => if_version = current,
                _ => return Err(reply),
            },
            done => return done,
        }
    }
    command::run(caller, name, build(if_version)).await
}
