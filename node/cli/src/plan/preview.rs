//! The console's preview of an uploaded file of seats.

use holdfast_api::{NamedPlan, PlanPreview};

use super::file::PlanFile;
use super::venue::Category;
use crate::sheet::sample::Sample;

pub(crate) fn of(bytes: &[u8], options: &PlanFile) -> PlanPreview {
    let mut preview = PlanPreview::default();
    let sample = Sample::of(bytes, options.encoding, options.sheet.as_deref());
    let widest = (0..sample.rows.len()).rev().max_by_key(|at| sample.rows[*at].cells.iter().filter(|cell| !cell.is_empty()).count());
    preview.outline = sample.outline(widest);
    match options.parse(bytes) {
        Ok(venue) => {
            preview.categories = venue.categories.into_iter().map(named).collect();
            (preview.picture, preview.notes) = (venue.picture.map(named), venue.notes);
        }
        Err(problem) => preview.problem = Some(problem.to_string()),
    }
    preview
}

fn named(Category { name, id, seats, plan, blocked, .. }: Category) -> NamedPlan {
    let mut named = NamedPlan::default();
    (named.name, named.id, named.seats, named.plan, named.blocked) = (name, id, seats, plan, blocked);
    named
}
