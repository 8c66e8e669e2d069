//! Parses and formats seats and journeys for several commands.

use clap::Args;
use holdfast_client::api::{LineInfo, NewSku, PlanRow, Seating, SkuInfo};
pub(crate) use holdfast_node_export::name_list as list;
use thiserror::Error;
use unicode_normalization::UnicodeNormalization as _;

use crate::failure::Failure;
use crate::output::counted;

/// A comma-separated list contains an empty name.
#[derive(Debug, PartialEq, Eq, Error)]
#[error("a name is empty: write the names with one comma between two")]
pub(crate) struct EmptyName;

/// The comma-separated names in one command-line argument.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Names(Vec<String>);

// The seats of a new SKU or sale.
#[derive(Debug, Args)]
pub(crate) struct PlanFlags {
    /// Sell the seats of this plan instead of a stock. `holdfast plan add` prints the id. It cannot be changed later.
    #[arg(long, value_name = "ID")]
    plan: Option<String>,
    /// Make it a train with these stations, in order and separated by commas: a seat is sold again from where its passenger leaves.
    #[arg(long, value_name = "STOPS", value_parser = read_names, requires = "plan")]
    stops: Vec<Names>,
    /// The plan is of another date, hall or train than the seats with the same names elsewhere in the topmost sale.
    #[arg(long, requires = "plan")]
    separate_seats: bool,
}

// A part of a train's route.
#[derive(Debug, Args)]
pub(crate) struct Journey {
    /// The stop of a train at which the journey begins. Default: the first.
    #[arg(long, value_name = "STOP")]
    pub(crate) from: Option<String>,
    /// The stop at which it ends. Default: the last.
    #[arg(long, value_name = "STOP")]
    pub(crate) to: Option<String>,
}

impl PlanFlags {
    pub(crate) fn add_to(self, mut sku: NewSku) -> NewSku {
        (sku.plan, sku.stops) = (self.plan, all(&self.stops));
        sku.separate_seats = self.separate_seats;
        sku
    }
}

/// Parses comma-separated names. A comma inside a name is written `\,`.
pub(crate) fn read_names(text: &str) -> Result<Names, EmptyName> {
    // Hide escaped commas as NUL while splitting. That is safe, because no command-line argument can contain a NUL.
    let names: Vec<String> = text.replace("\\,", "\0").split(',').map(|name| name.trim().replace('\0', ",").nfc().collect()).collect();
    if names.iter().any(String::is_empty) { Err(EmptyName) } else { Ok(Names(names)) }
}

/// Collects the names from all occurrences of a repeatable flag.
pub(crate) fn all(flags: &[Names]) -> Vec<String> {
    flags.iter().flat_map(|names| names.0.clone()).collect()
}

/// Builds order lines from pairs of SKU and quantity, and hands out `seats` to them in sequence, one per unit. A missing quantity is 1, or
/// the number of seats if there is only one order line.
pub(crate) fn deal(lines: &[(String, Option<u32>)], seats: &[Names]) -> Result<Vec<LineInfo>, Failure> {
    let mut seats = all(seats);
    let named = u32::try_from(seats.len()).unwrap_or(u32::MAX);
    let usual = if lines.len() == 1 { named.max(1) } else { 1 };
    let mut dealt: Vec<LineInfo> = lines.iter().map(|(sku, units)| LineInfo::new(sku.clone(), units.unwrap_or(usual))).collect();
    for line in &mut dealt {
        if line.quantity as usize > seats.len() {
            break;
        }
        line.seats = seats.drain(..line.quantity as usize).collect();
    }
    if seats.is_empty() {
        return Ok(dealt);
    }
    let rule = "name one seat for each unit, and write the SKUs with seats first";
    Err(Failure::Usage(format!("--seats has {}, which does not match the units: {rule}", counted(named.into(), "seat"))))
}

/// The first and the last seat of each row, with a `|` between two rows.
pub(crate) fn ends(rows: &[PlanRow]) -> String {
    let ends = rows.iter().map(|row| match row.seats.as_slice() {
        [first, .., last] => format!("{first}-{last}"),
        one => one.concat(),
    });
    ends.collect::<Vec<_>>().join(" | ")
}

/// Formats a seating plan's id, its number of seats, and how many are blocked.
pub(crate) fn plan(seating: &Seating) -> String {
    format!("{} with {}, {} blocked", seating.plan, counted(seating.seats.into(), "seat"), seating.blocked)
}

/// Returns a note for each seating plan that stays stored after its SKU is removed or retired. The note has the plan's id, which the user
/// needs for `holdfast plan remove`, and which no later output shows.
pub(crate) fn left_plans<'a>(ended: impl IntoIterator<Item = &'a SkuInfo>) -> Vec<String> {
    let left = |sku: &SkuInfo| {
        let ids = [("plan", sku.seating.as_ref().map(|seating| &seating.plan)), ("picture", sku.picture.as_ref())];
        ids.map(|(what, id)| id.map(|id| format!("The {what} of {} stays until `holdfast plan remove {id}`.", sku.sku)))
    };
    ended.into_iter().flat_map(left).flatten().collect()
}

/// Formats a train's stops as a list. `None` if the SKU is not a train.
pub(crate) fn stops(seating: &Seating) -> Option<String> {
    (!seating.stops.is_empty()).then(|| list(&seating.stops))
}

/// [`plan`] and [`stops`] as lines of output.
pub(crate) fn fields(seating: Option<&Seating>) -> impl Iterator<Item = (&'static str, String)> {
    [("plan", seating.map(plan)), ("stops", seating.and_then(stops))].into_iter().filter_map(|(name, value)| Some((name, value?)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::values::read_line;

    fn dealt(lines: &str, seats: &str) -> Option<String> {
        let lines: Vec<_> = lines.split(' ').map(|line| read_line(line).unwrap()).collect();
        let seats: Vec<_> = seats.split_whitespace().map(|names| read_names(names).unwrap()).collect();
        let shown = deal(&lines, &seats).ok()?.into_iter().map(|line| format!("{}:{}[{}]", line.sku, line.quantity, list(&line.seats)));
        Some(shown.collect())
    }

    #[test]
    fn seats_go_to_whole_lines_in_turn() {
        assert_eq!(dealt("hall", "").unwrap(), "hall:1[]");
        assert_eq!(dealt("hall", "a,b c").unwrap(), "hall:3[a, b, c]");
        assert_eq!(dealt("adult:2 child mug", "a,b,c").unwrap(), "adult:2[a, b]child:1[c]mug:1[]");
        for (lines, seats) in [("hall:1", "a,b"), ("hall:3", "a,b"), ("adult:2 child", "a"), ("adult child", "a,b,c")] {
            assert_eq!(dealt(lines, seats), None, "{lines} {seats}");
        }
    }

    #[test]
    fn a_printed_list_is_read_again() {
        let names = vec!["Frankfurt, Main".to_owned(), "Köln".to_owned()];
        assert_eq!(read_names(&list(&names)), Ok(Names(names)));
        assert!(read_names("a,,b").is_err() && read_names("").is_err());
    }
}
