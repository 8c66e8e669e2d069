//! The checks of an order's body. All ways to create an order use them.

use holdfast_api::NewLine;
use holdfast_api::limits::{MAX_LINES, MAX_QUANTITY};
use holdfast_inventory::{OrderLine, OrderLines, Params, SkuId, check_visible};

use super::text::normal;
use crate::reply::Reply;

/// The size limits of one order: the API's limits, or the cluster's settings if they are lower.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct OrderBounds {
    lines: usize,
    /// Maximum units of one line, and of all lines with the same SKU.
    units: u32,
}

impl Default for OrderBounds {
    fn default() -> Self {
        Self { lines: MAX_LINES, units: MAX_QUANTITY }
    }
}

impl From<&Params> for OrderBounds {
    fn from(params: &Params) -> Self {
        Self { lines: MAX_LINES.min(params.max_lines.into()), units: MAX_QUANTITY.min(params.max_line_units) }
    }
}

/// An order before validation. `at` is its JSON pointer in the body.
pub(crate) struct Unchecked<'a> {
    pub(crate) at: &'a str,
    pub(crate) buyer: &'a str,
    pub(crate) lines: &'a [NewLine<'a>],
}

/// Checks an order's buyer and lines.
///
/// `find` returns a SKU's id.
pub(crate) fn check(order: &Unchecked<'_>, bounds: OrderBounds, find: impl FnMut(&str) -> Option<SkuId>) -> Result<OrderLines, Reply> {
    let Unchecked { at, buyer, lines } = *order;
    check_visible(buyer).map_err(|error| Reply::malformed_at(format!("{at}/buyer"), format!("The buyer {error}.")))?;
    check_lines(at, lines, bounds, find)
}

/// Checks the form of the lines first, then whether their SKUs exist. Adds up lines with the same SKU.
pub(crate) fn check_lines(
    at: &str,
    lines: &[NewLine<'_>],
    bounds: OrderBounds,
    mut find: impl FnMut(&str) -> Option<SkuId>,
) -> Result<OrderLines, Reply> {
    check_form(at, lines, bounds)?;
    let mut summed = OrderLines::new();
    for (place, line) in lines.iter().enumerate() {
        let sku = find(&line.sku).ok_or_else(|| Reply::unknown_sku(&line.sku))?;
        match summed.iter_mut().find(|known| known.sku == sku) {
            None => summed.push(OrderLine { sku, units: line.quantity }),
            // The sum cannot overflow, because both quantities were checked against `bounds.units`.
            Some(known) if known.units + line.quantity <= bounds.units => known.units += line.quantity,
            Some(_) => {
                let detail = format!("The lines with {} ask for more than {} units together. Ask for fewer.", line.sku, bounds.units);
                return Err(Reply::malformed_at(format!("{at}/lines/{place}/quantity"), detail));
            }
        }
    }
    Ok(summed)
}

/// Checks the number of lines, and the name, the quantity and the number of seats of each.
pub(crate) fn check_form(at: &str, lines: &[NewLine<'_>], bounds: OrderBounds) -> Result<(), Reply> {
    if lines.is_empty() || lines.len() > bounds.lines {
        let detail = format!("An order must have 1 to {} lines, and this one has {}.", bounds.lines, lines.len());
        return Err(Reply::malformed_at(format!("{at}/lines"), detail));
    }
    for (place, line) in lines.iter().enumerate() {
        normal(&line.sku).map_err(|error| Reply::malformed_at(format!("{at}/lines/{place}/sku"), format!("The SKU's name {error}.")))?;
        if !(1..=bounds.units).contains(&line.quantity) {
            let detail = format!("The quantity must be a whole number from 1 to {}, not {}.", bounds.units, line.quantity);
            return Err(Reply::malformed_at(format!("{at}/lines/{place}/quantity"), detail));
        }
        if !line.seats.is_empty() {
            check_chosen(&format!("{at}/lines/{place}"), line)?;
        }
    }
    Ok(())
}

fn check_chosen(at: &str, line: &NewLine<'_>) -> Result<(), Reply> {
    if line.seats.len() != line.quantity as usize {
        let detail = format!("The quantity is {}, and the line names {} seats. Name one for each unit.", line.quantity, line.seats.len());
        return Err(Reply::malformed_at(format!("{at}/seats"), detail));
    }
    if line.apart {
        return Err(Reply::malformed_at(format!("{at}/apart"), "Chosen seats may be anywhere. Leave out apart or seats."));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use holdfast_api::ProblemType;

    use super::*;

    fn lines(of: &[(&'static str, u32)]) -> Vec<NewLine<'static>> {
        of.iter().map(|&(sku, quantity)| NewLine::new(sku, quantity)).collect()
    }

    fn find(name: &str) -> Option<SkuId> {
        ["a", "b"].iter().position(|known| *known == name).map(|place| SkuId(u32::try_from(place).unwrap()))
    }

    fn refused(buyer: &str, of: &[(&'static str, u32)]) -> (ProblemType, Option<String>) {
        refused_within(OrderBounds::default(), buyer, of)
    }

    fn refused_within(bounds: OrderBounds, buyer: &str, of: &[(&'static str, u32)]) -> (ProblemType, Option<String>) {
        let reply = check(&Unchecked { at: "", buyer, lines: &lines(of) }, bounds, find).expect_err("refused");
        (reply.kind.released().unwrap(), reply.problem.pointer.clone())
    }

    #[test]
    fn equal_skus_are_summed_in_the_buyers_order() {
        let order = Unchecked { at: "", buyer: "buyer", lines: &lines(&[("b", 1), ("a", 2), ("b", 3)]) };
        let summed = check(&order, OrderBounds::default(), find).unwrap();
        assert_eq!(summed.as_slice(), [OrderLine { sku: SkuId(1), units: 4 }, OrderLine { sku: SkuId(0), units: 2 }]);
    }

    #[test]
    fn each_violation_has_its_pointer() {
        let long = "x".repeat(256);
        let malformed = |pointer: &str| (ProblemType::Malformed, Some(pointer.to_owned()));
        assert_eq!(refused("", &[("a", 1)]), malformed("/buyer"));
        assert_eq!(refused(&long, &[("a", 1)]), malformed("/buyer"));
        assert_eq!(refused("white space", &[("a", 1)]), malformed("/buyer"));
        assert_eq!(refused("b", &[]), malformed("/lines"));
        assert_eq!(refused("b", &[("a", 1); 17]), malformed("/lines"));
        assert_eq!(refused("b", &[("a", 1), ("a ", 1)]), malformed("/lines/1/sku"));
        assert_eq!(refused("b", &[("", 1)]), malformed("/lines/0/sku"));
        assert_eq!(refused("b", &[("a", 0)]), malformed("/lines/0/quantity"));
        assert_eq!(refused("b", &[("a", 1_001)]), malformed("/lines/0/quantity"));
        assert_eq!(refused("b", &[("a", u32::MAX)]), malformed("/lines/0/quantity"));
        assert_eq!(refused("b", &[("a", 600), ("a", 600)]), malformed("/lines/1/quantity"));
        assert_eq!(refused("b", &[("nobody", 1)]), (ProblemType::UnknownSku, None));
    }

    #[test]
    fn a_clusters_narrower_bounds_apply() {
        let bounds = OrderBounds::from(&Params { max_lines: 1, max_line_units: 5, ..Params::default() });
        let malformed = |pointer: &str| (ProblemType::Malformed, Some(pointer.to_owned()));
        assert_eq!(refused_within(bounds, "b", &[("a", 6)]), malformed("/lines/0/quantity"));
        assert_eq!(refused_within(bounds, "b", &[("a", 1), ("b", 1)]), malformed("/lines"));
        assert!(check(&Unchecked { at: "", buyer: "b", lines: &lines(&[("a", 5)]) }, bounds, find).is_ok());
    }

    #[test]
    fn form_is_checked_before_existence() {
        assert_eq!(refused("b", &[("nobody", 1), ("a", 0)]).0, ProblemType::Malformed);
        assert_eq!(refused("", &[("nobody", 1)]).0, ProblemType::Malformed);
    }
}
