//! Files that a node reads for the console, by the rules of the command line. Reading one changes nothing.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::NewPlan;

/// Body of `POST /v1/previews/items` and `POST /v1/previews/plan`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct Upload {
    /// The file in base64. It has at most 4 MiB.
    pub file: String,
    /// How to read it: options of `holdfast sku import` or `holdfast plan check`, each like `--sheet=Sizes`. Items take two more.
    /// `--prefix=TEXT` begins the SKUs that are made from titles, and `--units-optional` allows rows without units.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub options: Vec<String>,
}

/// What a file has to choose from. As much as could be read, also of a file that is refused.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct FileOutline {
    /// The sheets of a workbook.
    pub sheets: Vec<String>,
    /// The names by which options know its columns. Without headings they are `Column 1`, `Column 2` and so on.
    pub headings: Vec<String>,
    /// The cells of its first row below them.
    pub examples: Vec<String>,
    /// The locations of a shop's export.
    pub locations: Vec<String>,
}

/// Answer to `POST /v1/previews/items`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct ItemsPreview {
    /// Why none of it can be used. It may name options that would help.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub problem: Option<String>,
    /// What options can choose from.
    pub outline: FileOutline,
    /// The kind of export, if a shop has written the file. Its numbers are what is left there.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shop: Option<String>,
    /// The encoding of a text that is not Unicode, if it was guessed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub guessed_encoding: Option<String>,
    /// The heading of the SKUs. Absent if they are made from the titles.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sku_column: Option<String>,
    /// The heading of the titles.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub title_column: Option<String>,
    /// The heading of the units.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stock_column: Option<String>,
    /// The headings of columns that were not read. Of a shop's export, only those that look like settings.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unread_columns: Vec<String>,
    /// Why the file may not be understood. It may name options that would help.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub warning: Option<String>,
    /// How each row was read.
    pub entries: Vec<ItemEntry>,
}

/// A row of a list of items.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct ItemEntry {
    /// Its line in the file, from 1.
    pub line: u64,
    /// `new`, `skipped` or `wrong`.
    pub action: String,
    /// Empty if the row has no valid name.
    pub sku: String,
    /// Its title.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub title: Option<String>,
    /// Its units. A new item without any has no limit of its own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stock: Option<u64>,
    /// Why it is skipped or wrong, or what to check. May be empty.
    pub note: String,
}

/// Answer to `POST /v1/previews/plan`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct PlanPreview {
    /// Why the file is refused, with a line for each fault. It may name options that would help.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub problem: Option<String>,
    /// What options can choose from.
    pub outline: FileOutline,
    /// The plan of each category, that of the best row first.
    pub categories: Vec<NamedPlan>,
    /// All their seats as pages draw them. Absent if they are too many for one plan.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub picture: Option<NamedPlan>,
    /// What the user may not expect.
    pub notes: Vec<String>,
}

/// A plan that was read from a file.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct NamedPlan {
    /// The name of its category.
    pub name: String,
    /// The id that the cluster gives it.
    pub id: String,
    /// Number of seats.
    pub seats: u32,
    /// The body for `POST /v1/plans`.
    pub plan: NewPlan,
    /// The full names of its seats that the file marks as sold or kept back. Block them before the sale opens.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub blocked: Vec<String>,
}
