//! An order of the file, and what the import does with it. With `--json` this is a line of the output.

use std::fs::File;
use std::io::{self, BufRead as _, BufReader, BufWriter, Seek as _, Write as _};

use holdfast_api::{LineInfo, Metadata, Time};
use serde::{Deserialize, Serialize};

use super::places::Change;
use super::row::plain_number;
use crate::sheet::table::in_temporary_file;

#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Entry {
    /// The line number of the order's first row. 0 if the file lacks the order.
    pub(super) line: u64,
    /// The order's id in the file. Empty for a row that is not an order.
    pub(super) id: String,
    /// Another id, under which an earlier import may have entered the order.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) other_id: Option<String>,
    pub(super) action: Action,
    /// The order's id in this cluster, once it exists there.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) order: Option<String>,
    #[serde(skip_serializing_if = "String::is_empty")]
    pub(super) buyer: String,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) lines: Vec<LineInfo>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) reference: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) payment: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) placed_at: Option<Time>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) metadata: Option<Metadata>,
    /// The id of the cluster's order that this order replaces.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) replaces: Option<String>,
    /// The orders that this order has replaced according to the file, newest first. Emptied once they have been looked up in the cluster.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) earlier: Vec<Earlier>,
    #[serde(skip_serializing_if = "String::is_empty")]
    pub(super) note: String,
    /// What differs from the cluster's order, such as `seats`. The note describes it.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) differences: Vec<String>,
    /// The waiting places of its buyer that it lowers or ends.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) places: Vec<Change>,
    /// Whether it is sent with `settle_place`.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(super) settles_place: bool,
    /// When this run has entered the order.
    #[serde(skip)]
    pub(super) entered_at: Option<Time>,
}

/// An order that was replaced. It keeps its payment id, which does not move to the replacement.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Earlier {
    pub(super) id: String,
    pub(super) payment: Option<String>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Action {
    #[default]
    New,
    Entered,
    /// The cluster already has the order: it was imported before, or was originally placed in this cluster.
    Exists,
    /// The cluster has the order, but not as the file has it.
    Differs,
    /// The cluster seems to have the order under another source or id.
    Double,
    /// An earlier import has entered the order, and the file lacks it.
    Missing,
    Unpaid,
    /// `--sale` or `--where` leaves out all its rows.
    Outside,
    Skipped,
    Wrong,
    /// The order passed the import's check, but the cluster then refused it, because something had changed in between.
    Refused,
}

/// Buffers entries in a temporary file, so that an input of any size can be checked completely before the first change.
pub(super) struct Spool {
    file: BufWriter<File>,
    pub(super) count: u64,
}

impl Action {
    pub(super) fn word(self) -> &'static str {
        match self {
            Self::New => "new",
            Self::Entered => "entered",
            Self::Exists => "exists",
            Self::Differs => "differs",
            Self::Missing => "missing",
            Self::Double => "double",
            Self::Outside => "outside",
            Self::Unpaid => "unpaid",
            Self::Skipped => "skipped",
            Self::Wrong => "wrong",
            Self::Refused => "refused",
        }
    }
}

impl Entry {
    /// The reference, unless it only repeats the id.
    pub(super) fn own_reference(&self) -> Option<&String> {
        self.reference.as_ref().filter(|text| **text != self.id && plain_number(text).as_ref() != Some(&self.id))
    }

    pub(super) fn settle(&mut self, action: Action, note: impl Into<String>) {
        (self.action, self.note) = (action, note.into());
    }

    pub(super) fn add_note(&mut self, note: &str) {
        if !self.note.contains(note) {
            self.note = if self.note.is_empty() { note.to_owned() } else { format!("{}; {note}", self.note) };
        }
    }
}

impl Spool {
    pub(super) fn new() -> io::Result<Self> {
        Ok(Self { file: BufWriter::new(tempfile::tempfile().map_err(in_temporary_file)?), count: 0 })
    }

    pub(super) fn push(&mut self, entry: &Entry) -> io::Result<()> {
        self.count += 1;
        let written = serde_json::to_writer(&mut self.file, entry).map_err(io::Error::from);
        written.and_then(|()| self.file.write_all(b"\n")).map_err(in_temporary_file)
    }

    pub(super) fn entries(self) -> io::Result<impl Iterator<Item = io::Result<Entry>>> {
        let mut file = self.file.into_inner().map_err(|error| in_temporary_file(error.into_error()))?;
        file.rewind()?;
        Ok(BufReader::new(file).lines().map(|line| Ok(serde_json::from_str(&line?)?)))
    }
}
