//! The seats of a file, whatever its format: checks their names, and makes a plan of each category.

use std::collections::HashMap;
use std::fmt::{self, Display};

use holdfast_api::{LabelKind, NewPlan, PlanLabel, PlanRow};
use holdfast_inventory::{Label, MAX_ROW_SEATS, Plan, PlanError, Row};
use serde::Serialize;
use thiserror::Error;
use unicode_normalization::UnicodeNormalization as _;

use super::best;
use super::blocked::Blocked;
use super::limits::{MAX_CATEGORIES, MAX_COORDINATE, MAX_FILE_SEATS, MAX_NOTES, MAX_SAVED_BYTES};
use super::picture::Signs;
use super::unread::is_off_sale;
use crate::output::{counted, word};
use crate::sheet::cells::shown;

/// The category name that seats get if the file has no categories.
pub(super) const NO_CATEGORY: &str = "seats";

/// The pseudo-category of seats that are not for sale, and so go into no plan. No real category has an empty name.
pub(super) const OFF_SALE: &str = "";

pub(super) type Point = [f64; 2];

/// A place in a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum FileLocation {
    Line(u64),
    /// A byte offset in the decoded text. It is converted to a line and column only for an error message.
    Byte(usize),
    /// A byte offset that has been converted to a line and column.
    Column {
        line: usize,
        column: usize,
    },
}

/// What is wrong with a file.
#[derive(Debug, Error)]
pub(super) struct Fault {
    location: Option<FileLocation>,
    reason: String,
    /// For a duplicate seat: its first occurrence.
    first: Option<FileLocation>,
}

#[derive(Debug)]
pub(super) struct Seat {
    pub(super) name: String,
    pub(super) at: Option<Point>,
    pub(super) location: FileLocation,
}

/// Seats side by side.
#[derive(Debug)]
pub(super) struct Run {
    pub(super) row: String,
    pub(super) category: String,
    pub(super) seats: Vec<Seat>,
    /// Whether the next `Run` continues these seats without an aisle, and was split off only because a plan limits the length of a row.
    pub(super) is_cut: bool,
}

/// How runs of adjacent seats are sorted from best to worst, if `--focus` is not given.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(super) enum Ranking {
    /// In the sequence of the file.
    #[default]
    File,
    /// Within each row, the runs nearest to the middle come first.
    Middle,
    /// The seats nearest to the stage come first.
    Stage,
}

/// Collects the seats and notes while a file is parsed.
#[derive(Debug, Default)]
pub(super) struct Draft {
    runs: Vec<Run>,
    /// Where each seat is in the file, by full name. Finds duplicates, even across categories, where two SKUs would sell the same seat.
    places: HashMap<String, FileLocation>,
    /// The first spelling of each zone and category, by its [`plain`] name.
    spellings: HashMap<(&'static str, String), String>,
    pub(super) ranking: Ranking,
    /// Whether to parse as releases before 0.5.0 did, including their mistakes, to recognize the plans that they imported.
    pub(super) is_as_released: bool,
    /// Whether to join odd and even seats from opposite sides of a row, as releases before 0.9.0 did, to recognize their plans.
    pub(super) joins_sides: bool,
    /// Each category or status given with `--off-sale`, and whether it has been found in the file.
    off_sale: Vec<(String, bool)>,
    /// The statuses that `--on-sale` names.
    pub(super) on_sale: Vec<String>,
    pub(super) blocked: Blocked,
    pub(super) signs: Signs,
    pub(super) notes: Vec<String>,
}

/// The seating plans of a valid file.
#[derive(Debug, Serialize)]
pub(super) struct Venue {
    /// The seat categories. The category that has the best row comes first.
    pub(super) categories: Vec<Category>,
    /// The seats of all categories in one plan, for drawing. `None` if there are too many.
    #[serde(skip)]
    pub(super) picture: Option<Category>,
    /// Notes for the user about how the file was interpreted.
    pub(super) notes: Vec<String>,
    /// Whether the file marks no stage, so that the best seats were chosen by a guessed stage position.
    #[serde(skip)]
    pub(super) guesses_stage: bool,
    /// The encoding of the file, if it was only detected.
    #[serde(skip)]
    pub(super) guessed_encoding: Option<&'static str>,
}

#[derive(Debug, Serialize)]
pub(super) struct Category {
    pub(super) name: String,
    /// The id that the cluster gives the plan.
    pub(super) id: String,
    pub(super) seats: u32,
    pub(super) plan: NewPlan,
    /// The full names of its seats that the file marks as sold or kept back.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) blocked: Vec<String>,
    #[serde(skip)]
    pub(super) checked: Plan,
}

impl FileLocation {
    pub(super) fn fault(self, reason: impl Display) -> Fault {
        Fault { location: Some(self), reason: reason.to_string(), first: None }
    }

    /// Turns a byte offset in `text` into a line and a column.
    fn in_text(self, text: &str) -> Self {
        let Self::Byte(at) = self else { return self };
        let before = &text[..text.floor_char_boundary(at)];
        Self::Column { line: before.matches('\n').count() + 1, column: before.chars().rev().take_while(|c| *c != '\n').count() + 1 }
    }
}

impl Display for FileLocation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Line(line) => write!(f, "line {line}"),
            Self::Byte(at) => write!(f, "byte {at}"),
            Self::Column { line, column } => write!(f, "line {line}, column {column}"),
        }
    }
}

impl From<String> for Fault {
    fn from(reason: String) -> Self {
        Self { location: None, reason, first: None }
    }
}

impl Fault {
    /// Converts the error's byte offsets to lines and columns of `text`.
    pub(super) fn in_text(self, text: &str) -> Self {
        Self {
            location: self.location.map(|location| location.in_text(text)),
            first: self.first.map(|location| location.in_text(text)),
            ..self
        }
    }
}

impl Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let location = self.location.map_or_default(|location| format!("{location}: "));
        let first = self.first.map_or_default(|location| format!(", first in {location}"));
        write!(f, "{location}{}{first}", self.reason)
    }
}

/// Normalizes a name for comparison: ignores case, character width, spaces and a final full stop.
pub(super) fn plain(name: &str) -> String {
    name.trim_end_matches('.').nfkc().filter(|c| *c != ' ').flat_map(char::to_lowercase).collect()
}

/// The Euclidean distance. It avoids `hypot`, which would tie the program to the glibc version that it was linked with.
pub(super) fn distance(one: Point, other: Point) -> f64 {
    ((one[0] - other[0]).powi(2) + (one[1] - other[1]).powi(2)).sqrt()
}

/// The median gap between seats. Of two middle values it takes the smaller, because the larger may be an aisle.
pub(super) fn median(mut gaps: Vec<f64>) -> f64 {
    gaps.sort_by(f64::total_cmp);
    gaps.get(gaps.len().saturating_sub(1) / 2).copied().unwrap_or(0.0)
}

#[allow(clippy::cast_possible_truncation, reason = "it saturates, and the positions of seats are bounded")]
pub(super) fn rounded(at: Point) -> [i32; 2] {
    at.map(|coordinate| coordinate.round() as i32)
}

impl Draft {
    pub(super) fn new(off_sale: &[String]) -> Self {
        Self { off_sale: off_sale.iter().map(|name| (name.clone(), false)).collect(), ..Self::default() }
    }

    /// Whether `--off-sale` names this category or status. If so, marks it as found in the file.
    pub(super) fn match_off_sale(&mut self, text: &str) -> bool {
        let named = self.off_sale.iter_mut().filter(|(name, _)| !text.is_empty() && plain(name) == plain(text));
        named.map(|(_, is_found)| *is_found = true).count() > 0
    }

    /// Adds a note, unless there are already [`MAX_NOTES`].
    pub(super) fn note(&mut self, note: String) {
        match self.notes.len() {
            ..MAX_NOTES => self.notes.push(note),
            MAX_NOTES => self.notes.push("Further notes are left out.".into()),
            _ => {}
        }
    }

    /// Maps a zone or category to its first spelling in the file. Otherwise two spellings would make two zones, and hide duplicate seats.
    pub(super) fn spelled(&mut self, what: &'static str, name: String) -> String {
        let first = self.spellings.entry((what, plain(&name))).or_insert_with(|| name.clone()).clone();
        if first == name || self.is_as_released {
            return name;
        }
        let note = format!("The {what} {} is read as {}.", shown(&name), shown(&first));
        if !self.notes.contains(&note) {
            self.note(note);
        }
        first
    }

    pub(super) fn ends_with_lone_seat(&self, row: &str) -> bool {
        self.runs.last().is_some_and(|run| run.row == row && run.seats.len() == 1)
    }

    /// Adds adjacent seats, whose names the caller has validated. A run that exceeds the limit on row length is split into equal parts.
    pub(super) fn add(&mut self, row: &str, category: &str, seats: Vec<Seat>) -> Result<(), Fault> {
        for seat in &seats {
            if self.places.len() == MAX_FILE_SEATS {
                return Err(seat.location.fault(format!("the file has more than {MAX_FILE_SEATS} seats")));
            }
            if seat.at.iter().flatten().any(|coordinate| coordinate.abs() > MAX_COORDINATE) {
                return Err(seat.location.fault(format!("a position is beyond {MAX_COORDINATE}")));
            }
            let full_name = format!("{row}-{}", seat.name);
            if let Some(first) = self.places.get(&full_name) {
                return Err(Fault { first: Some(*first), ..seat.location.fault(format!("the seat {} is there twice", shown(&full_name))) });
            }
            self.places.insert(full_name, seat.location);
        }
        let category = if self.match_off_sale(category) { OFF_SALE } else { category };
        let mut seats = seats.into_iter();
        // An even number of parts would cut the row in the middle, between its best seats. So `| odd` rounds up to an odd number.
        let odd = usize::from(self.ranking != Ranking::File && seats.len() > 0);
        for parts in (1..=seats.len().div_ceil(MAX_ROW_SEATS) | odd).rev() {
            let length = seats.len().div_ceil(parts);
            let seats = seats.by_ref().take(length).collect();
            self.runs.push(Run { row: row.to_owned(), category: category.to_owned(), seats, is_cut: parts > 1 });
        }
        Ok(())
    }

    /// Removes the seats that are not for sale. Fails if a value of `--off-sale` matches no seat: it is probably a typo, and the seats that
    /// the user meant would go on sale.
    fn leave_out_unsold(&mut self) -> Result<(), Fault> {
        if let Some((name, _)) = self.off_sale.iter().find(|(_, is_found)| !is_found) {
            return Err(format!("no seat has the category or status {} of --off-sale", shown(name)).into());
        }
        let unsold: Vec<Run> = self.runs.extract_if(.., |run| run.category == OFF_SALE).collect();
        if let Some(first) = unsold.first() {
            let seats = counted(unsold.iter().map(|run| run.seats.len() as u64).sum(), "seat");
            let advice = self.blocked.advice();
            self.notes.push(format!("Not for sale, and in no plan: {seats}, such as {}-{}.{advice}", first.row, first.seats[0].name));
        }
        if self.runs.is_empty() && !unsold.is_empty() { Err("none of its seats is for sale".to_owned().into()) } else { Ok(()) }
    }

    pub(super) fn finish(mut self, focus: Option<Point>, stage: Option<&str>) -> Result<Venue, Fault> {
        let picture = self.signs.picture(&self.runs, focus, stage).and_then(|plan| Category::new("picture", plan).ok());
        if self.ranking == Ranking::Middle && !self.signs.has_coaches {
            // Generated coordinates might exceed a plan's limits. They are known to fit only if the whole venue's picture could be built.
            self.runs = best::middle_first(self.runs, |runs| self.signs.place(if picture.is_some() { runs } else { &mut [] }));
        }
        let needs_stage = self.ranking == Ranking::Stage;
        let guesses_stage = needs_stage && self.signs.written_stage().is_none();
        let focus = if needs_stage { self.signs.written_stage().or_else(|| best::likely_stage(&self.runs)) } else { focus };
        self.leave_out_unsold()?;
        let without_position = self.runs.iter().flat_map(|run| &run.seats).find(|seat| seat.at.is_none());
        match (focus, without_position) {
            (Some(_), Some(seat)) => {
                return Err(seat.location.fault("these seats have no positions: leave out --focus, and put the best rows first"));
            }
            // `f64` is not `Ord`, so sort by the distance's bits. For non-negative floats, that gives the same ordering.
            (Some(focus), None) => self.runs.sort_by_cached_key(|run| run.distance_from(focus).to_bits()),
            (None, _) => {}
        }
        let mut groups: Vec<Vec<Run>> = Vec::new();
        for run in self.runs {
            match groups.iter().position(|group| group[0].category == run.category) {
                Some(at) => groups[at].push(run),
                None if groups.len() == MAX_CATEGORIES => {
                    return Err(run.seats[0].location.fault(format!("the file has more than {MAX_CATEGORIES} categories")));
                }
                None => groups.push(vec![run]),
            }
        }
        let mut categories: Vec<Category> = groups.iter().map(|runs| Category::of(runs)).collect::<Result<_, _>>()?;
        self.notes.extend(self.blocked.mark(&mut categories)?);
        self.notes.extend(categories.iter().enumerate().filter_map(|(at, category)| category.doubt(&categories[..at])));
        if categories.is_empty() {
            Err(Fault::from("the file has no seats".to_owned()))
        } else {
            Ok(Venue { categories, picture, notes: self.notes, guesses_stage, guessed_encoding: None })
        }
    }
}

impl Run {
    /// The mean distance of these seats from `focus`. Measuring from their centroid would favour a row that curves around `focus`, because
    /// its centroid is nearer than any of its seats.
    fn distance_from(&self, focus: Point) -> f64 {
        self.seats.iter().filter_map(|seat| seat.at).map(|at| distance(at, focus)).sum::<f64>() / self.seats.len() as f64
    }

    pub(super) fn row(&self, positions: &[Point]) -> PlanRow {
        let mut row = PlanRow::new(self.row.as_str(), self.seats.iter().map(|seat| seat.name.clone()).collect());
        row.at = positions.iter().copied().map(rounded).collect();
        row
    }
}

impl Category {
    /// A note if the category's name looks like a status, or like another spelling of an earlier category.
    fn doubt(&self, earlier: &[Self]) -> Option<String> {
        let name = shown(&self.name);
        if is_off_sale(&self.name) {
            return Some(format!(
                "An import sells the category {name} like any other. To leave it out, add --off-sale {}.",
                word(&self.name)
            ));
        }
        let twin = earlier.iter().find(|other| plain(&other.name) == plain(&self.name))?;
        Some(format!("{} and {name} are two categories. If they are one, spell them alike.", shown(&twin.name)))
    }

    fn of(runs: &[Run]) -> Result<Self, Fault> {
        let name = &runs[0].category;
        let row = |run: &Run| run.row(&run.seats.iter().filter_map(|seat| seat.at).collect::<Vec<_>>());
        Self::new(name, NewPlan::new(runs.iter().map(row).collect())).map_err(|error| {
            let seat = runs.get(error.row.unwrap_or(0)).and_then(|run| run.seats.get(error.seat.unwrap_or(0)));
            Fault {
                location: seat.map(|seat| seat.location),
                reason: format!("in the category {}, {}", shown(name), error.fault),
                first: None,
            }
        })
    }

    fn new(name: &str, plan: NewPlan) -> Result<Self, PlanError> {
        let written = |row: &PlanRow| Row {
            name: row.name.as_str().into(),
            seats: row.seats.iter().map(|seat| seat.as_str().into()).collect(),
            at: row.at.clone(),
        };
        let checked = Plan::labelled(plan.rows.iter().map(written).collect(), plan.labels.iter().filter_map(written_label).collect())?;
        Ok(Self { name: name.to_owned(), id: checked.id().to_string(), seats: checked.seat_count(), plan, blocked: Vec::new(), checked })
    }
}

/// Converts a label to the cluster's type. `None` if it lacks a required field.
fn written_label(label: &PlanLabel) -> Option<Label> {
    let [text, row] = [&label.text, &label.row].map(|name| name.as_deref().map(Box::from));
    Some(match label.kind {
        LabelKind::Stage => Label::Stage { text, at: label.at? },
        LabelKind::Section => Label::Section { text: text?, at: label.at? },
        LabelKind::Row => Label::Row { text: text?, row: row? },
        _ => Label::Seats { text: text?, row: row? },
    })
}

impl Venue {
    /// Reads a plan that was saved from the API, if its content still matches its id. Names are not normalized, because that would change
    /// the id.
    pub(super) fn saved(bytes: &[u8]) -> Option<Self> {
        let plan: holdfast_api::Plan = serde_json::from_slice(Some(bytes).filter(|bytes| bytes.len() <= MAX_SAVED_BYTES)?).ok()?;
        let mut new = NewPlan::new(plan.rows);
        new.labels = plan.labels;
        let category = Category::new(NO_CATEGORY, new).ok().filter(|category| category.id == plan.id)?;
        let picture = Category::new("picture", category.plan.clone()).ok();
        Some(Self { categories: vec![category], picture, notes: Vec::new(), guesses_stage: false, guessed_encoding: None })
    }
}
