//! Seating plans: rows of named seats. A plan never changes, and its id is a hash of its content.

use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

/// Body of `POST /v1/plans`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct NewPlan {
    /// The rows, best first, with at most 65,536 seats together.
    #[schema(min_items = 1)]
    pub rows: Vec<PlanRow>,
    /// Texts that pages show with it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub labels: Vec<PlanLabel>,
}

/// A text that pages show with a plan. Orders keep the names of rows and seats.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct PlanLabel {
    /// What it names.
    pub kind: LabelKind,
    /// Visible text of 1–128 bytes. A stage without one gets the page's own word.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub text: Option<String>,
    /// Of a stage or a section: its position, like that of a seat.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Vec<i32>>, min_items = 2, max_items = 2)]
    pub at: Option<[i32; 2]>,
    /// Of the other kinds: the name of the row.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub row: Option<String>,
}

/// What a label names.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum LabelKind {
    /// The stage.
    #[default]
    Stage,
    /// A section or a coach.
    Section,
    /// A row: buyers read the text instead of its name.
    Row,
    /// The seats of a row: buyers read the text, with the seat's own name for `%s`.
    Seats,
}

/// Seats that count as side by side. An aisle cuts a row in two, which may share their name.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct PlanRow {
    /// The row's name. The full name of a seat is this name, a hyphen and the seat's own name. It must be unique in the plan.
    #[schema(example = "A-12", min_length = 1)]
    pub name: String,
    /// The names of its 1–64 seats, from one end to the other.
    #[schema(min_items = 1, max_items = 64)]
    pub seats: Vec<String>,
    /// Where pages draw the seats: `[x, y]` for each, in whole numbers. Default: the page chooses.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(value_type = Vec<Vec<i32>>, max_items = 64)]
    pub at: Vec<[i32; 2]>,
}

/// Answer to `POST /v1/plans`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct PlanSummary {
    /// The plan's id. Equal plans have the same one.
    pub id: String,
    /// Number of rows.
    pub rows: u32,
    /// Number of seats.
    pub seats: u32,
}

/// Answer to `GET /v1/plans/{id}`. Maps number its seats from 0, row after row.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct Plan {
    /// The plan's id.
    pub id: String,
    /// The rows, best first.
    pub rows: Vec<PlanRow>,
    /// Texts that pages show with it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub labels: Vec<PlanLabel>,
}

/// Query of `DELETE /v1/plans/{id}`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
#[non_exhaustive]
pub struct RemovePlanQuery {
    /// Also remove a plan that a retired or removed SKU had. Its orders and events lack their `seats` until the plan is added again.
    #[serde(default)]
    pub forget_names: bool,
}

/// The seats that a SKU sells.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct Seating {
    /// The SKU that has the plan and the map: this one, or a sale above it.
    pub sku: String,
    /// The plan's id.
    pub plan: String,
    /// Number of seats in the plan.
    pub seats: u32,
    /// Number of blocked seats.
    pub blocked: u32,
    /// The stops of a train, in the order of its route. Absent for a hall.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub stops: Vec<String>,
}

impl NewPlan {
    /// A plan of these rows.
    pub fn new(rows: Vec<PlanRow>) -> Self {
        Self { rows, labels: Vec::new() }
    }
}

impl PlanRow {
    /// A row without positions.
    pub fn new(name: impl Into<String>, seats: Vec<String>) -> Self {
        Self { name: name.into(), seats, at: Vec::new() }
    }

    /// The name by which orders know a seat of this row.
    pub fn full_name(&self, seat: &str) -> String {
        format!("{}-{seat}", self.name)
    }
}

impl Plan {
    /// The full names of all seats, in the order of a map's bits.
    pub fn seat_names(&self) -> impl Iterator<Item = String> {
        self.rows.iter().flat_map(|row| row.seats.iter().map(move |seat| row.full_name(seat)))
    }
}
