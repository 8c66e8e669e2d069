//! The seats of orders in history.
//!
//! Every event of an order with seats is followed by an *annotation*, an event that lists the seats. Only a partial return changes an
//! order's seats. So the seats are read from the annotation of the same event as the order's lines, and seats and lines always agree. The
//! other seat annotations need no index key, so confirming an order with seats writes no more items than confirming one without.

use std::io;

use holdfast_inventory::{OrderOption, OrderOptions};

use super::core::OrderCore;
use super::log_position::LogPosition;

/// Whether these options are seats and nothing else.
pub(crate) fn are_only_seats(options: &OrderOptions) -> bool {
    !options.is_empty() && options.iter().all(is_of_seats)
}

/// These options without those of seats.
pub(crate) fn without_seats(options: &OrderOptions) -> OrderOptions {
    options.only(|option| !is_of_seats(option))
}

fn is_of_seats(option: &OrderOption) -> bool {
    matches!(option, OrderOption::Seats(_) | OrderOption::SeatsBack(_))
}

impl OrderCore {
    /// Finds the latest of an order's partial `returns` whose seats can be read. The seats are in the options of the following event, whose
    /// page may be missing. Returns the log position of that return, and those options.
    pub(crate) fn last_return_with_seats(&self, returns: &[LogPosition]) -> io::Result<Option<(LogPosition, OrderOptions)>> {
        for &log_position in returns.iter().rev() {
            let Some(page) = self.page_of(log_position)? else { continue };
            if let Some(options) = page.number_of(log_position).map_or(Ok(None), |at| self.options_behind(&page, at))? {
                return Ok(Some((log_position, options)));
            }
        }
        Ok(None)
    }
}
