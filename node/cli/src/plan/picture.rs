//! The picture of a venue: one more plan, with the seats of all categories, their positions, the stage and the names of the sections.
//!
//! The picture is only drawn, never sold. So a new release may add details to it. The categories' plans must not change, because their ids
//! must stay the same across releases.

use std::collections::{HashMap, HashSet};

use holdfast_api::{LabelKind, NewPlan, PlanLabel};
use holdfast_inventory::{MAX_PLAN_SEATS, check_label};
use unicode_normalization::UnicodeNormalization as _;

use super::header::is_among;
use super::layout;
use super::limits::MAX_SIGNS;
use super::venue::{OFF_SALE, Point, Run, distance, median, rounded};
use crate::sheet::header::folded;

/// The value of `--stage` that leaves the stage out.
pub(super) const NO_STAGE: &str = "none";

/// The words that label a stage, [`folded`].
const STAGES: &str = "stage screen pitch bühne leinwand podium scène escenario palco 舞台 银幕";

/// The labels and zones of a file, for the venue's picture.
#[derive(Debug, Default)]
pub(super) struct Signs {
    /// The zone of each row, by the row's name.
    zones: HashMap<String, String>,
    labels: Vec<PlanLabel>,
    /// The text labels that the file places at coordinates. One of them may mark the stage.
    written: Vec<PlanLabel>,
    pub(super) has_coaches: bool,
}

/// A rectangle around points.
#[derive(Clone, Copy)]
struct Bounds {
    least: Point,
    most: Point,
}

impl Signs {
    pub(super) fn note_zone(&mut self, row: &str, zone: &str) {
        if let Some(zone) = text(zone).filter(|_| !self.zones.contains_key(row)) {
            self.zones.insert(row.to_owned(), zone);
        }
    }

    /// Records the display label of a row or its seats. An invalid label is skipped, so that it never fails an import.
    pub(super) fn note_label(&mut self, kind: LabelKind, row: &str, written: &str) {
        if let Some(text) = text(written).filter(|_| self.labels.len() < MAX_PLAN_SEATS) {
            let mut label = label(kind, Some(text), None);
            label.row = Some(row.to_owned());
            self.labels.push(label);
        }
    }

    pub(super) fn note_text(&mut self, written: &str, at: Point) {
        if let Some(text) = text(written).filter(|_| self.written.len() < MAX_SIGNS) {
            let is_stage = is_among(STAGES, &folded(&text)) && self.written.iter().all(|other| other.kind != LabelKind::Stage);
            self.written.push(label(if is_stage { LabelKind::Stage } else { LabelKind::Section }, Some(text), Some(at)));
        }
    }

    /// Builds the venue's picture from `runs`, which must be in the file's sequence. `None` if there are too many seats for one plan.
    pub(super) fn picture(&self, runs: &[Run], focus: Option<Point>, stage: Option<&str>) -> Option<NewPlan> {
        let is_sold = |run: &Run| run.category != OFF_SALE;
        if runs.iter().filter(|run| is_sold(run)).map(|run| run.seats.len()).sum::<usize>() > MAX_PLAN_SEATS {
            return None;
        }
        let given: Option<Vec<Vec<Point>>> = runs.iter().map(|run| run.seats.iter().map(|seat| seat.at).collect()).collect();
        let positions = given.unwrap_or_else(|| layout::invent(runs, self.has_coaches, |run| self.zone(run)));
        let sold: Vec<(&Run, &[Point])> =
            runs.iter().zip(&positions).filter(|(run, _)| is_sold(run)).map(|(run, at)| (run, &**at)).collect();
        let seats = || sold.iter().flat_map(|(_, at)| at.iter().copied());
        let gaps = seats().zip(seats().skip(1)).map(|(one, next)| distance(one, next)).filter(|gap| *gap > 0.0);
        let pitch = Some(median(gaps.collect())).filter(|pitch| *pitch > 0.0).unwrap_or(layout::PITCH);

        let mut plan = NewPlan::new(sold.iter().map(|(run, at)| run.row(at)).collect());
        // The stage is drawn at the point given by `--focus`, unless that point lies among the seats.
        let focus = focus.filter(|focus| seats().all(|seat| distance(seat, *focus) > 1.5 * pitch));
        plan.labels.extend(self.stage(focus.unwrap_or(Bounds::of(seats())?.above(4.0 * pitch)), stage));
        plan.labels.extend(self.sections(&sold, pitch));
        let rows: HashSet<&String> = sold.iter().map(|(run, _)| &run.row).collect();
        plan.labels.extend(self.labels.iter().filter(|label| label.row.as_ref().is_some_and(|row| rows.contains(row))).cloned());
        Some(plan)
    }

    /// The position of the file's stage label, if it has one.
    pub(super) fn written_stage(&self) -> Option<Point> {
        self.written.iter().find(|label| label.kind == LabelKind::Stage)?.at.map(|at| at.map(f64::from))
    }

    /// Generates coordinates for the seats in `runs`, laid out as if the venue had no other seats.
    pub(super) fn place(&self, runs: &mut [Run]) {
        let positions = layout::invent(runs, self.has_coaches, |run| self.zone(run));
        for (seat, at) in runs.iter_mut().flat_map(|run| &mut run.seats).zip(positions.into_iter().flatten()) {
            seat.at = Some(at);
        }
    }

    fn zone(&self, run: &Run) -> &str {
        self.zones.get(&run.row).map_or("", String::as_str)
    }

    /// Builds the stage's label, or returns `None` if no stage is drawn. `usual` is the position to use if the file marks no stage, and
    /// `named` is the value of `--stage`.
    fn stage(&self, usual: Point, named: Option<&str>) -> Option<PlanLabel> {
        if named.map_or(self.has_coaches, |name| name == NO_STAGE) {
            return None;
        }
        let written = self.written.iter().find(|label| label.kind == LabelKind::Stage).cloned();
        let mut stage = written.unwrap_or_else(|| label(LabelKind::Stage, None, Some(usual)));
        stage.text = named.map(str::to_owned).or(stage.text);
        Some(stage)
    }

    /// Returns the file's section labels, and adds a label above each zone that the file does not label.
    fn sections(&self, runs: &[(&Run, &[Point])], pitch: f64) -> Vec<PlanLabel> {
        let mut labels: Vec<PlanLabel> = self.written.iter().filter(|label| label.kind == LabelKind::Section).cloned().collect();
        for (zone, runs) in layout::grouped(runs.iter(), |(run, _)| self.zone(run)) {
            let is_written = self.written.iter().any(|label| label.text.as_deref() == Some(zone));
            let bounds = Bounds::of(runs.iter().flat_map(|(_, at)| at.iter().copied())).filter(|_| !zone.is_empty() && !is_written);
            labels.extend(bounds.map(|bounds| label(LabelKind::Section, Some(zone.to_owned()), Some(bounds.above(1.5 * pitch)))));
        }
        labels
    }
}

impl Bounds {
    fn of(points: impl Iterator<Item = Point>) -> Option<Self> {
        points.map(|at| Self { least: at, most: at }).reduce(|one, other| Self {
            least: [0, 1].map(|axis| one.least[axis].min(other.least[axis])),
            most: [0, 1].map(|axis| one.most[axis].max(other.most[axis])),
        })
    }

    fn above(self, by: f64) -> Point {
        [f64::midpoint(self.least[0], self.most[0]), self.least[1] - by]
    }
}

/// Normalizes a label's text to one line. `None` if the cluster would refuse it.
pub(super) fn text(written: &str) -> Option<String> {
    let text: String = written.split_whitespace().collect::<Vec<_>>().join(" ").nfc().collect();
    check_label(&text).is_ok().then_some(text)
}

fn label(kind: LabelKind, text: Option<String>, at: Option<Point>) -> PlanLabel {
    let mut label = PlanLabel::default();
    (label.kind, label.text, label.at) = (kind, text, at.map(rounded));
    label
}
