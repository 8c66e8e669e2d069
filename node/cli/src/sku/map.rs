//! `holdfast sku map`: draws the seats of a SKU, or lists those in one state.

use std::collections::HashMap;

use clap::{Args, ValueEnum};
use holdfast_client::api::{Consistency, MapQuery, Plan, PlanRow, SeatMap};

use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::output::{self, counted};
use crate::seats::{self, Journey};

#[derive(Debug, Args)]
pub(super) struct MapArgs {
    /// Name of the SKU or the sale.
    sku: String,
    #[command(flatten)]
    journey: Journey,
    /// Instead of the map, print the names of the seats that are free, taken or blocked, one on each line.
    #[arg(long, value_name = "STATE", hide_possible_values = true)]
    list: Option<State>,
    #[command(flatten)]
    pub(super) endpoints: Endpoints,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum State {
    Free,
    Taken,
    Blocked,
}

impl State {
    fn of(map: &SeatMap, seat: usize) -> Self {
        if map.free.contains(seat) {
            Self::Free
        } else if map.blocked.as_ref().is_some_and(|blocked| blocked.contains(seat)) {
            Self::Blocked
        } else {
            Self::Taken
        }
    }

    fn sign(self) -> char {
        match self {
            Self::Free => '.',
            Self::Taken => 'x',
            Self::Blocked => '#',
        }
    }
}

impl MapArgs {
    pub(super) async fn run(self) -> Result<(), Failure> {
        let (client, mut query) = (self.endpoints.admin_client()?, MapQuery::default());
        (query.from, query.to, query.blocked, query.consistency) = (self.journey.from, self.journey.to, true, Consistency::Linearizable);
        let map = client.seat_map(&self.sku, &query).await?;
        if self.endpoints.json && self.list.is_none() {
            return output::json(&map);
        }
        let plan = client.plan(&map.plan).await?;
        let Some(state) = self.list else { return output::lines(&drawn(&plan, &map)) };
        let names: Vec<String> =
            plan.seat_names().zip(0..).filter(|(_, seat)| State::of(&map, *seat) == state).map(|(name, _)| name).collect();
        if self.endpoints.json { output::json(&names) } else { output::lines(&names) }
    }
}

/// Draws the seat map with one line for each row, and a space at each aisle.
fn drawn(plan: &Plan, map: &SeatMap) -> Vec<String> {
    let states: Vec<State> = (0..map.seats as usize).map(|seat| State::of(map, seat)).collect();
    let mut signs = states.iter().map(|state| state.sign());
    let (mut rows, mut positions) = (Vec::<Vec<(PlanRow, String)>>::new(), HashMap::new());
    for part in &plan.rows {
        let at = *positions.entry(&part.name).or_insert(rows.len());
        rows.resize_with(positions.len(), Vec::new);
        rows[at].push((part.clone(), signs.by_ref().take(part.seats.len()).collect()));
    }
    let line = |mut parts: Vec<(PlanRow, String)>| {
        // A plan splits a row into parts at its aisles, and lists the best part first. To draw them in physical sequence, sort them by
        // their position along the row. The longest part gives the row's direction.
        let longest = parts.iter().map(|(part, _)| &part.at).max_by_key(|at| at.len());
        let ends = longest.and_then(|at| at.first().zip(at.last()));
        let way = ends.map_or([0; 2], |(first, last)| [0, 1].map(|axis| i128::from(last[axis]) - i128::from(first[axis])));
        parts.sort_by_key(|(part, _)| part.at.first().map(|at| i128::from(at[0]) * way[0] + i128::from(at[1]) * way[1]));
        let (parts, signs): (Vec<_>, Vec<_>) = parts.into_iter().unzip();
        [parts[0].name.clone(), seats::ends(&parts), signs.join(" ")]
    };
    let lines: Vec<_> = rows.into_iter().map(line).collect();
    let count = |wanted: State| states.iter().filter(|state| **state == wanted).count();
    let [free, taken, blocked] = [State::Free, State::Taken, State::Blocked].map(count);
    let journey = map.from.as_ref().zip(map.to.as_ref()).map_or_default(|(from, to)| format!(" from {from} to {to}"));
    let mut lines = output::table_lines(["ROW", "SEATS", "MAP"], &lines);
    lines.push(format!("{}{journey}: {free} free (.), {taken} held or sold (x), {blocked} blocked (#)", counted(map.seats.into(), "seat")));
    lines
}
