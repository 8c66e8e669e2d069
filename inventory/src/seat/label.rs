//! The texts that pages show with a seat plan. `apply` stores them but does not interpret them.

use serde::{Deserialize, Serialize};

use super::{MAX_LABEL_BYTES, PlanFault};
use crate::{NameError, check_sku_text};

/// A text that pages show with a seat plan. The serialized layout is frozen: append variants, but never add a field.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Label {
    /// The stage of a venue. If `text` is `None`, pages show their own word for "stage".
    Stage {
        /// The text to show on the stage.
        text: Option<Box<str>>,
        /// The coordinates of the stage's centre.
        at: [i32; 2],
    },
    /// The name of a section or a coach.
    Section {
        /// The text to show for the section.
        text: Box<str>,
        /// The coordinates at which the text is drawn.
        at: [i32; 2],
    },
    /// What buyers read instead of the name of a row.
    Row {
        /// The text to show for the row.
        text: Box<str>,
        /// The name of the row.
        row: Box<str>,
    },
    /// What buyers read for each seat of a row.
    Seats {
        /// The text, with `%s` for the name of the seat.
        text: Box<str>,
        /// The name of the row.
        row: Box<str>,
    },
}

impl Label {
    pub(super) fn check(&self, has_row: impl Fn(&str) -> bool) -> Result<(), PlanFault> {
        let text = match self {
            Self::Row { row, .. } | Self::Seats { row, .. } if !has_row(row) => return Err(PlanFault::UnknownRow),
            Self::Stage { text: None, .. } => return Ok(()),
            Self::Stage { text: Some(text), .. } | Self::Section { text, .. } | Self::Row { text, .. } | Self::Seats { text, .. } => text,
        };
        check_label(text).map_err(PlanFault::Name)
    }
}

/// Checks the text of a label: visible text of at most [`MAX_LABEL_BYTES`].
pub fn check_label(text: &str) -> Result<(), NameError> {
    if text.len() > MAX_LABEL_BYTES { Err(NameError::TooManyBytes(MAX_LABEL_BYTES)) } else { check_sku_text(text) }
}
