//! Checks the columns of a sheet that the import does not otherwise use. Such a column may show that a line means other seats than were
//! parsed: it may give an increment of seat numbers, a seat count, excluded seats or a status. The line is then refused.

use thiserror::Error;

use super::header::is_among;
use super::ranges::numbered;
use crate::sheet::cells::shown;
use crate::sheet::header::folded;

// Known headings and cell values, in lower case and separated by spaces.
const STEPS: &str = "step stepsize seatstep increment incrementby seatincrement inc incr interval by countby schritt schrittweite pas paso";
const COUNTS: &str = "count seatcount numberofseats noofseats totalseats quantity qty anzahl";
const EXCEPTIONS: &str = "except exceptions exclude excluded excludedseats skip skipped skipseats omit without missing missingseats kills";
const STATES: &str = "status state seatstatus availability available forsale onsale sellable active";
const NO: &str = "no n false 0 none -";
const NOT_OPEN: &str = "closed blocked hold held sold inactive unavailable gesperrt";
const OFF_SALE: &str = "kill killed removed notforsale notonsale offsale nosale donotsell";

/// A column that is not read contradicts the seats of its line.
#[derive(Debug, Error)]
#[error("the column {} says {}, but is not read, so all {} seats would be sold: {way_out}", shown(.heading), shown(.cell), .seats)]
pub(super) struct Contradiction {
    heading: String,
    cell: String,
    seats: usize,
    way_out: &'static str,
}

/// Whether a status or a category says that its seats are not for sale.
pub(super) fn is_off_sale(text: &str) -> bool {
    [OFF_SALE, NOT_OPEN].iter().any(|words| is_among(words, &folded(text)))
}

/// Whether a status says that its seats will never be sold.
pub(super) fn is_gone(text: &str) -> bool {
    is_among(OFF_SALE, &folded(text))
}

/// Fails if `cell`, in a column that the import does not use, contradicts the seats parsed from the same line of the sheet. That line
/// describes `rows` seat rows, each with the seats in `runs`.
pub(super) fn check(heading: &str, cell: &str, runs: &[Vec<String>], rows: usize) -> Result<(), Contradiction> {
    let (column, word, number) =
        (folded(heading), folded(cell), cell.trim_end_matches(".0").parse::<isize>().ok().map(isize::unsigned_abs));
    let number_of = |seat: &String| numbered(seat).map(|(_, number, _)| number);
    let has_parity = |parity: u32| runs.iter().flatten().filter_map(number_of).any(|number| number % 2 == parity);
    // The cell may claim that seat numbers rise by 2 or more. The parsed seats contradict that only if a whole run of adjacent seats counts
    // by one. A single consecutive pair proves nothing: it occurs where a row's odd and even halves meet, as in `3 1 2 4`.
    let counts_by_one = |run: &Vec<String>| {
        run.len() > 1 && run.windows(2).all(|pair| number_of(&pair[0]).zip(number_of(&pair[1])).is_some_and(|(a, b)| a.abs_diff(b) == 1))
    };
    let count: usize = runs.iter().map(Vec::len).sum();
    let is_yes = !is_among(NO, &word);
    let way_out = if (is_among(STEPS, &column) && number.is_some_and(|step| step > 1) && runs.iter().any(counts_by_one))
        || (is_among("odd odds oddonly ungerade impair impar", &word) && has_parity(0))
        || (is_among("even evens evenonly gerade", &word) && has_parity(1))
    {
        "write them in a column seats, such as 1..9 odd, or name a step with --step-column"
    } else if (is_among(COUNTS, &column) && number.is_some_and(|number| number != count && number != count * rows))
        // A column "seats per row" may give more seats than this line lists, because the row may continue on another line.
        || (column == "seatsperrow" && number.is_some_and(|number| number < count))
    {
        "correct the seats or the number"
    } else if (is_among(EXCEPTIONS, &column) || is_among(OFF_SALE, &column) || column == "blocked") && is_yes {
        "list only the seats that are sold, such as 1..12 14..20, and empty this cell"
    } else if is_among(OFF_SALE, &word) || (is_among(STATES, &column) && (is_off_sale(cell) || is_among("no n false 0", &word))) {
        "name it with --status-column, or delete the line"
    } else {
        return Ok(());
    };
    Err(Contradiction { heading: heading.to_owned(), cell: cell.to_owned(), seats: count * rows, way_out })
}
