//! All calls of a run.

use std::collections::BTreeMap;

use holdfast_api::ProblemKind;

use super::acts::{Act, Deed};
use super::body::{Body, BodyId, Line};
use super::call::{Asked, Call, Heard};
use super::names::{Name, Names};

/// All calls of a run, in any order. Takes about 100 bytes for a call, 100 for a body, and the names.
#[derive(Clone, Debug, Default)]
pub struct History {
    /// The names used in calls and in the ledger.
    pub names: Names,
    bodies: Vec<Body>,
    calls: Vec<Call>,
    /// The positions in `calls` of the cancels that were sent with `any_age`, ascending.
    any_age: Vec<usize>,
    acts: Vec<Act>,
    /// The initial value of each cluster setting that the oracle checks.
    pub(super) founded: BTreeMap<&'static str, u64>,
    pub(super) has_outage: bool,
}

impl History {
    /// Notes that the cluster has reported an outage. Holds may then outlast their deadlines where the feed has a long gap.
    pub fn note_outage(&mut self) {
        self.has_outage = true;
    }

    /// Stores the body of an order request, and returns an id for its attempts to share. Merges lines of the same SKU, as a node does.
    ///
    /// # Panics
    /// With more than 2^32 bodies.
    #[allow(clippy::expect_used, reason = "2^32 bodies are 400 GB")]
    pub fn body(&mut self, buyer: Name, lines: &[Line], confirm: bool) -> BodyId {
        let mut summed: Vec<Line> = Vec::with_capacity(lines.len());
        for line in lines {
            match summed.iter_mut().find(|known| known.sku == line.sku) {
                Some(known) => known.units = known.units.saturating_add(line.units),
                None => summed.push(*line),
            }
        }
        let id = BodyId(u32::try_from(self.bodies.len()).expect("fewer than 2^32 bodies"));
        self.bodies.push(Body { buyer, lines: summed.into(), confirm });
        id
    }

    /// Adds a finished call.
    pub fn record(&mut self, call: Call) {
        self.calls.push(call);
    }

    /// Adds a finished cancel of a whole order with `any_age`.
    pub fn record_any_age(&mut self, call: Call) {
        self.any_age.push(self.calls.len());
        self.record(call);
    }

    /// Whether the call at this position has `any_age`.
    pub(super) fn has_any_age(&self, position: usize) -> bool {
        self.any_age.binary_search(&position).is_ok()
    }

    /// Adds a finished attempt of a partial cancel, a call about a setting, a retirement or an erasure.
    pub fn note(&mut self, act: Act) {
        self.acts.push(act);
    }

    /// All acts, in the order in which they were noted.
    pub fn acts(&self) -> &[Act] {
        &self.acts
    }

    /// Declares the value that a cluster setting has before the first call. Unless `cancel_window_ms` is declared, the oracle treats no
    /// order as too old for a cancel.
    pub fn found_with(&mut self, setting: &'static str, value: u64) {
        self.founded.insert(setting, value);
    }

    /// All calls, in the order in which they were recorded.
    pub fn calls(&self) -> &[Call] {
        &self.calls
    }

    /// What an order call requested.
    ///
    /// # Panics
    /// If `id` is from another history.
    pub fn body_of(&self, id: BodyId) -> &Body {
        &self.bodies[id.0 as usize]
    }

    /// A call in one readable line.
    pub fn tell(&self, call: &Call) -> String {
        let (from, to) = (call.began_us as f64 / 1e6, call.ended_us as f64 / 1e6);
        format!("[{from:.6}–{to:.6} s, node {}] {} → {}", call.node, self.asked_text(call.asked), self.response_text(call.heard))
    }

    /// An act in one readable line.
    pub fn tell_act(&self, act: &Act) -> String {
        let text = |name: &Name| self.names.text(*name);
        let deed = match &act.deed {
            Deed::CancelPart { order, key, lines } => {
                format!("cancel {} of {} with key {}", self.lines_text(lines), text(order), text(key))
            }
            Deed::Set { setting, value } => format!("set {setting} to {value}"),
            Deed::Show { setting, value } => format!("{setting} is {value}"),
            Deed::Retire { sku } => format!("retire {}", text(sku)),
            Deed::Erase { buyer } => format!("erase {}", text(buyer)),
        };
        format!("[{:.6}–{:.6} s] {deed} → {:?}", act.began_us as f64 / 1e6, act.ended_us as f64 / 1e6, act.outcome)
    }

    fn asked_text(&self, asked: Asked) -> String {
        let text = |name| self.names.text(name);
        match asked {
            Asked::Order { key, body, apply_before } => {
                let Body { buyer, lines, confirm } = self.body_of(body);
                let at_once = if *confirm { ", at once" } else { "" };
                let before = apply_before.map_or_default(|ms| format!(", before {ms}"));
                format!("order of {} by {} with key {}{at_once}{before}", self.lines_text(lines), text(*buyer), text(key))
            }
            Asked::Step { order, step } => format!("{step:?} {}", text(order)),
            Asked::Read { order } => format!("read {}", text(order)),
            Asked::Look { sku } => format!("look at {}", text(sku)),
            Asked::Adjust { sku, delta, reference } => format!("adjust {} by {delta}, {}", text(sku), text(reference)),
        }
    }

    fn response_text(&self, heard: Heard) -> String {
        match heard {
            Heard::Order { id, index, status, replayed, .. } => {
                let again = if replayed { ", replayed" } else { "" };
                format!("{} {status} at index {index}{again}", self.names.text(id))
            }
            Heard::Available { index, available, held } => format!("{available} available, {held} held at index {index}"),
            Heard::Adjusted { index } => format!("adjusted at index {index}"),
            Heard::Refused { sku, index, available, is_final, .. } => {
                let about = sku.map_or_default(|sku| format!(" ({})", self.names.text(sku)));
                let at = index.map_or_default(|index| format!(" at index {index}"));
                let left = available.map_or_default(|units| format!(", {units} left"));
                format!("{}{}{at}{left}{about}", heard.problem().map_or("", ProblemKind::name), if is_final { " (final)" } else { "" })
            }
            Heard::Nothing => "no answer".into(),
        }
    }

    /// Lines as text: `2 tee-m, 1 cap`.
    pub(super) fn lines_text(&self, lines: &[Line]) -> String {
        lines.iter().map(|line| format!("{} {}", line.units, self.names.text(line.sku))).collect::<Vec<_>>().join(", ")
    }
}
