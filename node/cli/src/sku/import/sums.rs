//! Finds rows that add up other rows. Imported, such a row would put all units on sale a second time.

use super::draft::Draft;
use super::plan::Action;
use super::source::Source;
use crate::sheet::cells::{self, DecimalMark};
use crate::sheet::sums::is_label;

pub(super) const NOTE: &str = "a sum, not a SKU";

/// Marks rows of totals as skipped. In a user's own sheet, a name that is exactly a label such as `Total` is enough. In a shop's export, or
/// for a longer name such as `Total Recall`, the row's units must also equal the sum of the rows above.
pub(super) fn find(drafts: &mut [Draft], source: Source, mark: Option<DecimalMark>) {
    let (mut all, mut since_last, mut rows) = (0_i64, 0_i64, 0);
    let (last, has_titles) = (drafts.len().saturating_sub(1), drafts.iter().any(|draft| draft.entry.title.is_some()));
    for (at, Draft { entry, units, .. }) in drafts.iter_mut().enumerate() {
        let units = cells::units(units, mark).ok();
        let adds_up = rows > 0 && units.is_some_and(|units| units == all || units == since_last);
        let has_label = is_label(&entry.sku) || entry.sku.split(' ').any(is_label);
        // Never treat a row of pretix as a sum: its rows are overlapping ticket capacities, and a real one may be called `Total`.
        let is_sum = (is_label(&entry.sku) && !source.is_shop()) || (has_label && adds_up && source != Source::Pretix);
        if is_sum || entry.note == NOTE {
            entry.leave_out(Action::Skipped, NOTE);
            since_last = 0;
            continue;
        }
        let is_bare_word = !entry.sku.contains(|c: char| c.is_ascii_digit() || "-_/".contains(c))
            && entry.title.as_ref().is_none_or(|title| *title == entry.sku);
        let may_be_sum = has_label || (at == last && adds_up && is_bare_word && (rows > 2 || (rows == 2 && has_titles)));
        if may_be_sum && entry.action == Action::New {
            entry.add_note("if this row is a sum, delete it");
        }
        // These sums cannot overflow: there are at most a million rows, each with at most `MAX_STOCK` units.
        (all, since_last, rows) = (all + units.unwrap_or(0), since_last + units.unwrap_or(0), rows + 1);
    }
}
