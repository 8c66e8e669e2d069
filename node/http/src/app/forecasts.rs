//! The `cutoff`s of a board, which tell a buyer the result of a draw before her turn.
//!
//! Computing them visits every place, so a node keeps them for a time that grows with the line. The reader who finds them old computes new
//! ones, and the others get the old ones meanwhile.

use std::collections::{BTreeMap, HashMap};
use std::sync::{Arc, Mutex};

use holdfast_inventory::{LineId, Millis, Rank, SkuId, Stamp};
use holdfast_node_process::locks::locked;

use super::App;
use crate::limits::{FORECAST_AGE, FORECAST_PLACES_PER_MS, MAX_FORECAST_PLACES};
use crate::port::Port;

/// For each choice of a line, the first rank that will miss it.
pub(crate) type Cutoffs = Arc<BTreeMap<SkuId, Rank>>;

/// The cutoffs of the lines that were read lately, each with the time from which they are old.
#[derive(Default)]
pub(super) struct Forecasts(Mutex<HashMap<LineId, (Stamp, Cutoffs)>>);

/// Empty if the line has no forecast.
pub(crate) async fn cutoffs<P: Port>(app: &Arc<App<P>>, line: LineId) -> Cutoffs {
    let now = app.port.time().now;
    let recent =
        |all: &HashMap<LineId, (Stamp, Cutoffs)>| all.get(&line).filter(|(until, _)| now < *until).map(|(_, known)| Arc::clone(known));
    let known = recent(&locked(&app.forecasts.0));
    if let Some(known) = known {
        return known;
    }
    let forecast = app.port.inventory().forecast(line).filter(|forecast| forecast.places() <= MAX_FORECAST_PLACES);
    let Some(forecast) = forecast else { return Cutoffs::default() };
    {
        let mut all = locked(&app.forecasts.0);
        if let Some(known) = recent(&all) {
            return known;
        }
        all.retain(|_, (until, _)| now < *until + Millis(1_000));
        all.entry(line).or_default().0 = now + Millis((forecast.places() / FORECAST_PLACES_PER_MS).into()).min(FORECAST_AGE);
    }
    // The work stores its result itself, because this reader may hang up.
    let app = Arc::clone(app);
    let work = move || {
        let cutoffs = Arc::new(forecast.cutoffs());
        locked(&app.forecasts.0).entry(line).or_default().1 = Arc::clone(&cutoffs);
        cutoffs
    };
    holdfast_raft::blocking_for_request(work).await.unwrap_or_default()
}
