//! Picks one of a file's seat categories, for `holdfast plan add`, which stores only one plan.

use thiserror::Error;
use unicode_normalization::UnicodeNormalization as _;

use super::venue::{Category, Venue};
use crate::sheet::cells::{shown, shown_list};

impl Venue {
    /// Returns the category named `wanted`. Without a name, the venue must have exactly one category, which is returned.
    pub(super) fn one(&self, wanted: Option<&str>) -> Result<&Category, NoCategory> {
        let all = shown_list(&self.categories.iter().map(|category| category.name.clone()).collect::<Vec<_>>(), "; ");
        match (wanted, self.categories.as_slice()) {
            (None, [only]) => Ok(only),
            (None, _) => Err(NoCategory::Several { all }),
            (Some(wanted), categories) => {
                let found = categories.iter().find(|category| category.name.chars().eq(wanted.nfc()));
                found.ok_or_else(|| NoCategory::Unknown { wanted: shown(wanted), all })
            }
        }
    }
}

/// Why a venue has no single category to return. `all` lists its categories.
#[derive(Debug, Error)]
pub(super) enum NoCategory {
    #[error("it has the categories {all}: choose one with --category, or use `holdfast plan import`")]
    Several { all: String },
    #[error("no seat has the category {wanted}. The categories are {all}")]
    Unknown { wanted: String, all: String },
}
