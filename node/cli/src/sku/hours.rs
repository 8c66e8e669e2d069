//! Shows the times that a postponement moves or a pause overruns, and moves the latter.

use holdfast_client::Client;
use holdfast_client::api::{MovedTime, Presale, SkuInfo, SkuKind, SkuPatch};

use crate::failure::Failure;
use crate::output::{self, or_dash, word};

/// Prints each time on a line that begins with `label`.
pub(super) fn note(label: &str, times: &[MovedTime]) {
    for time in times {
        output::warning(&format!("{label}: {} at {} (before: {})", event(time), time.after, or_dash(time.before)));
    }
}

/// What happens at a time, such as "tour closes".
pub(super) fn event(time: &MovedTime) -> String {
    let presale = time.presale.as_ref().map_or_default(|name| format!("the presale {name} of "));
    format!("{presale}{} {}", time.sku, if is_opening(time) { "opens" } else { "closes" })
}

/// The command that sets these times, which belong to one SKU or one presale.
pub(super) fn command(times: &[MovedTime]) -> String {
    let name = word(&times[0].sku);
    let command = times[0].presale.as_ref().map_or_else(|| format!("sku set {name}"), |presale| format!("presale set {name} {presale}"));
    let flags: Vec<_> = times.iter().map(|time| format!("--{} {}", time.field.replace('_', "-"), time.after)).collect();
    format!("holdfast {command} {}", flags.join(" "))
}

/// Warns of the hours that a running pause has overrun.
pub(super) fn warn_of_overrun(sku: &SkuInfo) {
    for times in by_sku(&sku.overrun) {
        let (paused, name) = (word(&sku.sku), word(&times[0].sku));
        let way = format!("holdfast sku resume {paused} --extend {name}");
        output::warning(&format!("warning: {} has passed during the pause. To give that time back: {way}", end_of(times)));
        note("would move", times);
    }
}

/// Asks a person at a terminal which SKUs shall get the time of the pause back.
pub(super) fn ask(overrun: &[MovedTime]) -> Vec<String> {
    let agrees = |times: &&[MovedTime]| {
        note("would move", times);
        crate::ask::agrees(&format!("Move these hours, because {} has passed during the pause?", end_of(times)))
    };
    by_sku(overrun).filter(|_| crate::ask::is_possible()).filter(agrees).map(|times| times[0].sku.clone()).collect()
}

/// After a pause, names the commands that move the hours that it has overrun.
pub(super) fn offer(overrun: &[MovedTime]) {
    for times in by_sku(overrun) {
        let unless = if times.iter().any(|time| time.presale.is_some()) { ", unless buyers have joined its queue" } else { "" };
        output::warning(&format!("warning: {} has passed during the pause. To give that time back{unless}:", end_of(times)));
        for one in times.chunk_by(|one, next| one.presale == next.presale) {
            output::warning(&format!("  {}", command(one)));
        }
    }
}

/// Names the first closing time or end of a presale that a new pause may run into. The sale is paused already, so a failed read is ignored.
pub(super) async fn note_next_end(client: &Client, sku: SkuInfo) {
    let (paused, since) = (sku.sku.clone(), sku.halt.as_ref().map(|halt| halt.since));
    let mut all = if sku.kind == SkuKind::Sale { super::under(client, &paused).await.unwrap_or_default() } else { Vec::new() };
    all.extend(super::path(client, sku).await.unwrap_or_default());
    let ends = all.iter().flat_map(|sku| {
        let presales = sku.presales.iter().map(|presale| (presale.closes_at.into_iter().chain(sku.opens_at).min(), "end of a presale"));
        presales.chain([(sku.closes_at, "closing time")]).map(|(at, what)| (at, what, &sku.sku))
    });
    if let Some((Some(at), what, name)) = ends.filter(|(at, ..)| *at > since).min() {
        let way = format!("holdfast sku resume {} --extend {}", word(&paused), word(name));
        output::warning(&format!("note: the pause does not move the {what} of {name}, {at}. If it lasts longer: {way}"));
    }
}

/// Sets the new times, with one change for each SKU.
pub(super) async fn set(client: &Client, moved: &[MovedTime]) -> Result<(), Failure> {
    for times in by_sku(moved) {
        super::patch_by(client, &times[0].sku, |sku| Ok(patch(sku, times))).await?;
    }
    Ok(())
}

fn patch(sku: &SkuInfo, times: &[MovedTime]) -> SkuPatch {
    let new = |presale: Option<&String>, opens: bool| {
        times.iter().find(|time| time.presale.as_ref() == presale && is_opening(time) == opens).map(|time| time.after)
    };
    let mut presales: Vec<Presale> = sku.presales.iter().cloned().map(Presale::from).collect();
    for presale in &mut presales {
        presale.opens_at = new(Some(&presale.name), true).unwrap_or(presale.opens_at);
        presale.closes_at = presale.closes_at.map(|old| new(Some(&presale.name), false).unwrap_or(old));
    }
    let mut patch = SkuPatch::default();
    (patch.opens_at, patch.closes_at) = (new(None, true).map(Some), new(None, false).map(Some));
    patch.presales = (!presales.is_empty()).then_some(presales);
    patch
}

fn by_sku(times: &[MovedTime]) -> impl Iterator<Item = &[MovedTime]> {
    times.chunk_by(|one, next| one.sku == next.sku)
}

fn is_opening(time: &MovedTime) -> bool {
    time.field == "opens_at"
}

fn end_of(times: &[MovedTime]) -> String {
    format!("the {} of {}", if times.iter().any(|time| time.presale.is_some()) { "end of a presale" } else { "closing time" }, times[0].sku)
}
