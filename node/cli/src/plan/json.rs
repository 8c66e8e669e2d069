//! Reads a seating plan in JSON. This module parses the format of the HTTP API, and passes files of pretix to the module `pretix`.
//!
//! Arrays are first split into raw entries. That gives each entry its position in the file for errors, and limits the array's length.

use std::fmt;

use serde::de::{Error as _, IgnoredAny, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer};
use serde_json::value::RawValue;

use super::limits::MAX_FILE_SEATS;
use super::names;
use super::pretix;
use super::venue::{Draft, Fault, FileLocation, NO_CATEGORY, Ranking, Seat};
use crate::sheet::cells::shown;

/// The text of a file.
#[derive(Clone, Copy)]
pub(super) struct Json<'a>(&'a str);

/// The entries of a list, not parsed yet.
#[derive(Default)]
pub(super) struct List<'a>(pub(super) Vec<&'a RawValue>);

#[derive(Deserialize)]
struct Format {
    zones: Option<IgnoredAny>,
    rows: Option<IgnoredAny>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, expecting = "a plan")]
struct Plan<'a> {
    /// Accepted and ignored, so that a plan returned by the API can be imported again.
    #[serde(rename = "id")]
    _id: Option<IgnoredAny>,
    #[serde(borrow)]
    rows: List<'a>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, expecting = "a row")]
struct Row<'a> {
    #[serde(borrow)]
    name: &'a RawValue,
    #[serde(borrow)]
    seats: List<'a>,
    #[serde(borrow, default)]
    at: List<'a>,
}

pub(super) fn read(text: &str, aisles: pretix::Aisles, draft: &mut Draft) -> Result<(), Fault> {
    let json = Json(text);
    match json.whole()? {
        Format { zones: Some(_), .. } => pretix::read(json, aisles, draft),
        Format { .. } if matches!(aisles, pretix::Aisles::Wide(_)) => Err("--aisle is for plans of pretix".to_owned().into()),
        Format { rows: Some(_), .. } => {
            // In this format the rows are already listed best first.
            draft.ranking = Ranking::File;
            json.whole::<Plan<'_>>()?.rows.0.into_iter().try_for_each(|row| read_row(json, row, draft))
        }
        Format { .. } => Err("this JSON is no plan: that of pretix has `zones`, and that of Holdfast `rows`".to_owned().into()),
    }
}

fn read_row<'a>(json: Json<'a>, text: &'a RawValue, draft: &mut Draft) -> Result<(), Fault> {
    let Row { name, seats: List(names), at: List(positions) } = json.parse(text)?;
    if names.is_empty() || (!positions.is_empty() && positions.len() != names.len()) {
        return Err(json.location(text).fault("a row needs seats, and `at` needs one position for each"));
    }
    let mut seats = Vec::new();
    for (number, seat) in names.into_iter().enumerate() {
        let at = positions.get(number).map(|at| json.parse(at)).transpose()?;
        seats.push(Seat { name: json.name("seat", seat)?, at, location: json.location(seat) });
    }
    draft.add(&json.name("row", name)?, NO_CATEGORY, seats)
}

impl<'a> Json<'a> {
    pub(super) fn whole<T: Deserialize<'a>>(self) -> Result<T, Fault> {
        self.parse_text(self.0)
    }

    pub(super) fn parse<T: Deserialize<'a>>(self, part: &'a RawValue) -> Result<T, Fault> {
        self.parse_text(part.get())
    }

    /// Parses a string. Also accepts a whole number, which scripts often write instead.
    pub(super) fn text(self, part: &'a RawValue) -> Result<String, Fault> {
        if part.get().bytes().all(|byte| byte.is_ascii_digit()) { Ok(part.get().to_owned()) } else { self.parse(part) }
    }

    pub(super) fn name(self, what: &'static str, part: &'a RawValue) -> Result<String, Fault> {
        names::name(what, &self.text(part)?).map_err(|reason| self.location(part).fault(reason))
    }

    pub(super) fn location(self, part: &RawValue) -> FileLocation {
        FileLocation::Byte(self.offset(part.get()))
    }

    /// The byte offset of `part`, which must be a slice of the file's text.
    fn offset(self, part: &str) -> usize {
        part.as_ptr().addr() - self.0.as_ptr().addr()
    }

    fn parse_text<T: Deserialize<'a>>(self, part: &'a str) -> Result<T, Fault> {
        serde_json::from_str(part).map_err(|error| {
            let lines_before: usize = part.split_inclusive('\n').take(error.line().saturating_sub(1)).map(str::len).sum();
            let location = FileLocation::Byte(self.offset(part) + lines_before + error.column().saturating_sub(1));
            let said = error.to_string();
            let cause = said.rsplit_once(" at line ").map_or(said.as_str(), |(cause, _)| cause);
            location.fault(if error.is_eof() { "the file is cut off".to_owned() } else { format!("the JSON is wrong, {}", shown(cause)) })
        })
    }
}

impl<'de: 'a, 'a> Deserialize<'de> for List<'a> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_seq(Entries).map(Self)
    }
}

struct Entries;

impl<'de> Visitor<'de> for Entries {
    type Value = Vec<&'de RawValue>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a list")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<Self::Value, A::Error> {
        let mut entries = Vec::new();
        while let Some(entry) = list.next_element()? {
            if entries.len() == MAX_FILE_SEATS {
                return Err(A::Error::custom(format!("a list has more than {MAX_FILE_SEATS} entries")));
            }
            entries.push(entry);
        }
        Ok(entries)
    }
}
