//! Reads a seating plan of pretix.
//!
//! Seats are named by zone, row and number, because `seat_guid` is not unique even in pretix's own example. The format marks an aisle only
//! by a wider gap. Labels and the texts of areas go into the venue's picture. Shapes and colours are ignored.

use std::collections::{BTreeSet, HashMap};

use holdfast_api::LabelKind;
use serde::Deserialize;
use serde_json::value::RawValue;

use super::json::{Json, List};
use super::limits::{MAX_CATEGORIES, MAX_FILE_SEATS};
use super::names::row_name;
use super::picture::Signs;
use super::venue::{Draft, Fault, NO_CATEGORY, OFF_SALE, Point, Seat, distance, median};
use crate::sheet::cells::{shown, shown_list};

/// A gap between seats counts as an aisle if it is at least this many times the typical gap.
const AISLE: f64 = 1.5;

/// How aisles are detected.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Aisles {
    /// Any gap of at least this width is an aisle. If the file lists a row in several pieces, they are first joined into one row.
    Wide(f64),
    /// A gap is an aisle if it is much wider than the row's typical gap. A row of the form seat, aisle, two seats, aisle, seat is
    /// recognized too, although most of its gaps are aisles. Adjacent pieces of a row that the file lists separately are joined.
    Judged,
    /// Only compares each gap with the row's typical gap, as 0.3.0 did. Needed to reproduce the plans of that release.
    Usual,
}

#[derive(Deserialize)]
struct File<'a> {
    #[serde(borrow)]
    categories: List<'a>,
    #[serde(borrow)]
    zones: List<'a>,
}

#[derive(Deserialize)]
#[serde(expecting = "a category")]
struct Category<'a> {
    #[serde(borrow)]
    name: &'a RawValue,
}

#[derive(Deserialize)]
#[serde(expecting = "a zone")]
struct Zone<'a> {
    name: Option<String>,
    #[serde(default)]
    position: Position,
    #[serde(borrow)]
    rows: List<'a>,
    #[serde(borrow)]
    areas: Option<&'a RawValue>,
}

#[derive(Deserialize)]
struct Area {
    position: Position,
    /// The area's rotation around `position`, in degrees.
    #[serde(default)]
    rotation: f64,
    text: AreaText,
}

#[derive(Deserialize)]
struct AreaText {
    text: String,
    #[serde(default)]
    position: Position,
}

#[derive(Deserialize)]
#[serde(expecting = "a row")]
struct WrittenRow<'a> {
    #[serde(borrow)]
    row_number: &'a RawValue,
    #[serde(default)]
    position: Position,
    #[serde(borrow)]
    seats: List<'a>,
    #[serde(borrow)]
    row_label: Option<&'a RawValue>,
    #[serde(borrow)]
    seat_label: Option<&'a RawValue>,
}

#[derive(Deserialize)]
#[serde(expecting = "a seat")]
struct WrittenSeat<'a> {
    #[serde(borrow)]
    seat_number: &'a RawValue,
    position: Position,
    #[serde(borrow)]
    category: &'a RawValue,
}

/// A position relative to the enclosing row or zone.
#[derive(Clone, Copy, Default, Deserialize)]
#[serde(expecting = "a position")]
struct Position {
    x: f64,
    y: f64,
}

struct Row {
    name: String,
    /// The seats in physical sequence.
    seats: Vec<Placed>,
}

struct Placed {
    seat: Seat,
    at: Point,
    category: String,
}

pub(super) fn read(json: Json<'_>, aisles: Aisles, draft: &mut Draft) -> Result<(), Fault> {
    let file: File<'_> = json.whole()?;
    if let Some(surplus) = file.categories.0.get(MAX_CATEGORIES) {
        return Err(json.location(surplus).fault(format!("the file has more than {MAX_CATEGORIES} categories")));
    }
    let categories = file.categories.0.into_iter().map(|text| json.name("category", json.parse::<Category<'_>>(text)?.name));
    let mut categories: BTreeSet<String> = categories.collect::<Result<_, _>>()?;
    let (mut rows, mut count) = (Vec::new(), 0);
    for zone in file.zones.0 {
        let mut zone: Zone<'_> = json.parse(zone)?;
        zone.name = zone.name.map(|name| draft.spelled("zone", name));
        zone.note_areas(json, &mut draft.signs);
        for text in &zone.rows.0 {
            let row: WrittenRow<'_> = json.parse(text)?;
            count += row.seats.0.len();
            if count > MAX_FILE_SEATS {
                return Err(json.location(text).fault(format!("the file has more than {MAX_FILE_SEATS} seats")));
            }
            if !row.seats.0.is_empty() {
                rows.push(Row::read(json, &zone, &row, &categories, &mut draft.signs)?);
            }
        }
    }
    let usual = median(rows.iter().flat_map(|row| gaps(row.seats.iter())).collect());
    rows = match aisles {
        Aisles::Wide(_) => joined(rows, |_, _| true).into_iter().map(|row| Row { seats: lined_up(row.seats), ..row }).collect(),
        Aisles::Judged => joined(rows, |row, piece| row.gap_to(piece).is_some_and(|gap| gap > 0.0 && gap < AISLE * usual)),
        Aisles::Usual => rows,
    };
    for placed in rows.iter().flat_map(|row| &row.seats) {
        categories.remove(&placed.category);
    }
    let unused: Vec<String> = categories.into_iter().collect();
    draft.notes.extend((!unused.is_empty()).then(|| format!("Categories without seats: {}.", shown_list(&unused, "; "))));
    let mut names = BTreeSet::new();
    for row in rows.iter().filter(|row| !names.insert(row.name.clone())) {
        let (name, width) = (shown(&row.name), AISLE * usual);
        let way_out = if width > 0.0 { format!("{width:.1}") } else { "WIDTH".to_owned() };
        draft.note(format!(
            "The row {name} is listed in pieces. A party is not seated across two of them, unless you add --aisle {way_out}."
        ));
    }
    rows.into_iter().try_for_each(|row| row.cut(usual, aisles, draft))
}

/// Joins rows that the file lists in several pieces. A piece is appended to the latest row of the same name if `continues(row, piece)`
/// holds.
fn joined(pieces: Vec<Row>, continues: impl Fn(&Row, &Row) -> bool) -> Vec<Row> {
    let (mut rows, mut positions) = (Vec::<Row>::new(), HashMap::<String, usize>::new());
    for piece in pieces {
        if let Some(&at) = positions.get(&piece.name).filter(|at| continues(&rows[**at], &piece)) {
            rows[at].seats.extend(piece.seats);
        } else {
            positions.insert(piece.name.clone(), rows.len());
            rows.push(piece);
        }
    }
    rows
}

/// A seat's category. As in pretix, a seat without one is not sold, unless the plan has no categories at all.
fn category_of<'a>(json: Json<'a>, text: &'a RawValue, categories: &BTreeSet<String>) -> Result<String, Fault> {
    if text.get() == "\"\"" {
        return Ok(if categories.is_empty() { NO_CATEGORY } else { OFF_SALE }.to_owned());
    }
    let name = json.name("category", text)?;
    if categories.contains(&name) {
        Ok(name)
    } else {
        Err(json.location(text).fault(format!("{} is not among the plan's `categories`", shown(&name))))
    }
}

impl<'a> Zone<'a> {
    /// Records the texts of a zone's areas as labels. Areas that are invalid or have no text are skipped.
    fn note_areas(&self, json: Json<'a>, signs: &mut Signs) {
        let List(areas) = self.areas.and_then(|areas| json.parse(areas).ok()).unwrap_or_default();
        for Area { position, rotation, text } in areas.into_iter().filter_map(|area| serde_json::from_str(area.get()).ok()) {
            let ((sin, cos), Position { x, y }) = (f64::to_radians(rotation).sin_cos(), text.position);
            signs.note_text(
                &text.text,
                [self.position.x + position.x + x * cos - y * sin, self.position.y + position.y + x * sin + y * cos],
            );
        }
    }
}

impl Row {
    fn read<'a>(
        json: Json<'a>,
        zone: &Zone<'_>,
        row: &WrittenRow<'a>,
        categories: &BTreeSet<String>,
        signs: &mut Signs,
    ) -> Result<Self, Fault> {
        let number = json.name("row", row.row_number)?;
        let name =
            row_name(zone.name.as_deref().unwrap_or_default(), &number).map_err(|reason| json.location(row.row_number).fault(reason))?;
        signs.note_zone(&name, zone.name.as_deref().unwrap_or_default());
        let [of_row, of_seats] =
            [row.row_label, row.seat_label].map(|label| label.and_then(|label| json.text(label).ok()).unwrap_or_default());
        signs.note_label(LabelKind::Row, &name, &of_row.replace("%s", &number));
        signs.note_label(LabelKind::Seats, &name, &of_seats);
        let mut seats = Vec::new();
        for text in &row.seats.0 {
            let written: WrittenSeat<'_> = json.parse(text)?;
            let category = category_of(json, written.category, categories)?;
            let at = [zone.position, row.position, written.position].iter().fold([0.0; 2], |sum, step| [sum[0] + step.x, sum[1] + step.y]);
            let seat = Seat { name: json.name("seat", written.seat_number)?, at: Some(at), location: json.location(written.seat_number) };
            seats.push(Placed { seat, at, category });
        }
        // Some plans repeat the row's name in each seat number, as in `A-1`. Strip it, because a seat's full name adds the row again.
        let prefix = format!("{number}-");
        if seats.iter().all(|placed| placed.seat.name.strip_prefix(&prefix).is_some_and(|rest| rest.starts_with(char::is_alphanumeric))) {
            for placed in &mut seats {
                placed.seat.name.replace_range(..prefix.len(), "");
            }
        }
        Ok(Self { name, seats: lined_up(seats) })
    }

    fn gap_to(&self, next: &Self) -> Option<f64> {
        Some(distance(self.seats.last()?.at, next.seats.first()?.at))
    }

    /// The minimum width of an aisle in this row. `None` if the caller must derive that width from the typical gap between seats.
    fn aisle(&self, aisles: Aisles) -> Option<f64> {
        match (aisles, gaps(self.seats.iter()).take(4).collect::<Vec<_>>().as_slice()) {
            (Aisles::Wide(width), _) => Some(width),
            (Aisles::Judged, &[left, pair, right]) if pair > 0.0 && left.min(right) >= 2.0 * pair => Some(AISLE * pair),
            _ => None,
        }
    }

    /// Splits the row into runs of adjacent seats, at aisles and changes of category. An aisle is normally a gap much wider than the row's
    /// median gap. That fails for a row with only two seats or only wide gaps, which uses `usual`, the whole plan's typical gap.
    fn cut(self, usual: f64, aisles: Aisles, draft: &mut Draft) -> Result<(), Fault> {
        let aisle = self.aisle(aisles);
        let least = gaps(self.seats.iter()).fold(f64::INFINITY, f64::min);
        // Detect a row whose seats all stand apart, such as wheelchair bays. None of its gaps is wider than the others, so its seats would
        // otherwise be taken as adjacent.
        let stands_apart = self.seats.len() > 2 && aisle.is_none() && usual > 0.0 && least >= AISLE * usual && !draft.is_as_released;
        if stands_apart {
            let (name, width) = (shown(&self.name), AISLE * least);
            draft.note(format!("The seats of the row {name} stand far apart, so each is sold alone, unless you add --aisle {width:.1}."));
        }
        let usual = if self.seats.len() > 2 && !stands_apart { median(gaps(self.seats.iter()).collect()) } else { usual };
        let narrow = gaps(self.seats.iter()).find(|gap| *gap > 0.0 && AISLE * gap <= usual);
        if let Some(width) = narrow.filter(|_| self.seats.len() > 2 && aisle.is_none()).map(|gap| AISLE * gap) {
            let name = shown(&self.name);
            draft.note(format!("Most gaps in the row {name} are wide, so they are not read as aisles, unless you add --aisle {width:.1}."));
        }
        let (mut seats, mut run) = (self.seats.into_iter().peekable(), Vec::new());
        while let Some(Placed { seat, at, category }) = seats.next() {
            run.push(seat);
            let is_aisle = |gap: f64| gap > 0.0 && gap >= aisle.unwrap_or(AISLE * usual);
            if seats.peek().is_none_or(|next| next.category != category || is_aisle(distance(at, next.at))) {
                draft.add(&self.name, &category, std::mem::take(&mut run))?;
            }
        }
        Ok(())
    }
}

/// Puts a row's seats into physical sequence, because the file may list them in any sequence. Sorts by x or y only if that shortens the
/// walk from seat to seat, so that seats listed around a table keep their sequence.
fn lined_up(mut seats: Vec<Placed>) -> Vec<Placed> {
    for axis in 0..2 {
        let by_axis = |one: &Placed, other: &Placed| one.at[axis].total_cmp(&other.at[axis]);
        let mut sorted: Vec<&Placed> = seats.iter().collect();
        sorted.sort_by(|one, other| by_axis(one, other));
        // Merely reversing a row gives the same length, apart from rounding errors. The factor 0.999 keeps those from counting as shorter.
        if gaps(sorted.into_iter()).sum::<f64>() < 0.999 * gaps(seats.iter()).sum::<f64>() {
            seats.sort_by(by_axis);
        }
    }
    seats
}

fn gaps<'a>(seats: impl Iterator<Item = &'a Placed> + Clone) -> impl Iterator<Item = f64> {
    seats.clone().zip(seats.skip(1)).map(|(one, next)| distance(one.at, next.at))
}
