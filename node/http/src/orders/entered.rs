//! The field `entered`, which marks a box office sale or an import. Such an order may bypass rules of its sale.

use holdfast_api::limits::MAX_TEXT_CHARS;
use holdfast_api::{self as api, Rule};
use holdfast_inventory::{Entered, Inventory, KeyHash, OrderOption, OrderOptions, Passes, PaymentMethod, Stamp};

use super::payment;
use super::received::ReceivedOrder;
use crate::app::App;
use crate::gate::Caller;
use crate::port::Port;
use crate::reply::Reply;
use crate::request::text::normalized;
use crate::spec::Listener;

/// Validates the field `entered`, checks that the caller may use it, and adds it to the order's options.
pub(super) fn read<P: Port>(
    caller: &Caller<P>,
    listener: Listener,
    order: &ReceivedOrder<'_>,
    options: &mut OrderOptions,
) -> Result<(), Reply> {
    let Some(asked) = order.entered.as_deref() else { return Ok(()) };
    caller.may_enter(listener)?;
    let placed_at = asked.placed_at.map(|at| Stamp(at.0));
    let faults = [
        (!order.confirm, "", "Staff enter only orders that are paid. Send confirm."),
        (asked.pass.len() > Rule::ALL.len(), "/pass", "Name each rule at most once."),
        (placed_at > Some(caller.port.time().now), "/placed_at", "placed_at is in the future. Check its date and its time zone."),
        (asked.add_units && asked.imported.is_none(), "/add_units", "Only an imported order brings its units. Add stock first instead."),
        (asked.add_units && order.replaces.is_some(), "/add_units", "An order that replaces another brings no units."),
    ];
    if let Some((_, field, detail)) = faults.into_iter().find(|(is_there, ..)| *is_there) {
        return Err(Reply::malformed_at(format!("/entered{field}"), detail));
    }
    let import = asked
        .imported
        .as_ref()
        .map(|it| import_hash(caller, &checked(&it.source, "/entered/imported/source")?, &checked(&it.id, "/entered/imported/id")?));
    let pointed = |reply: Reply| reply.with(|problem| problem.pointer = Some("/entered/payment".to_owned()));
    options.extend(payment::options(asked.payment.as_deref()).map_err(pointed)?.iter().cloned());
    options.set(Entered { passes: passes(&asked.pass), placed_at, import: import.transpose()?, adds_units: asked.add_units }.into());
    // An order that a restore has lost keeps its id, which its payment names.
    let own = asked.imported.as_ref().and_then(|it| caller.id_codec().ok()?.parse_order_id(&it.id).ok());
    options.extend(own.filter(|order| caller.port.inventory().restores().is_lost(*order)).map(OrderOption::Was));
    options.extend(asked.settle_place.then_some(OrderOption::SettlesPlace));
    if let Some(asked) = asked.paid_with {
        options.set(OrderOption::PaidWith(method(asked)?));
        payment::require_books(caller, "paid_with")?;
    }
    Ok(())
}

fn method(asked: api::PaymentMethod) -> Result<PaymentMethod, Reply> {
    match asked {
        api::PaymentMethod::Cash => Ok(PaymentMethod::Cash),
        api::PaymentMethod::Card => Ok(PaymentMethod::Card),
        api::PaymentMethod::Transfer => Ok(PaymentMethod::Transfer),
        api::PaymentMethod::Other => Ok(PaymentMethod::Other),
        _ => Err(Reply::malformed_at("/entered/paid_with", "paid_with must be cash, card, transfer or other.")),
    }
}

pub(super) fn passes(asked: &[Rule]) -> Passes {
    let rules = [(Rule::Hours, Passes::HOURS), (Rule::Limit, Passes::LIMIT), (Rule::Presale, Passes::PRESALE), (Rule::Line, Passes::LINE)];
    rules.into_iter().filter(|(rule, _)| asked.contains(rule)).fold(Passes::default(), |all, (_, one)| all | one)
}

/// Validates the source or id of an imported order, and normalizes it for hashing. `pointer` locates it in the request.
pub(super) fn checked(text: &str, pointer: &str) -> Result<String, Reply> {
    let text = normalized(text);
    if (1..=MAX_TEXT_CHARS).contains(&text.chars().count()) && !text.chars().any(char::is_control) {
        return Ok(text.into_owned());
    }
    Err(Reply::malformed_at(pointer, format!("A source and an id must have 1 to {MAX_TEXT_CHARS} characters, without control characters.")))
}

pub(super) fn import_hash<P: Port>(app: &App<P>, source: &str, id: &str) -> Result<KeyHash, Reply> {
    Ok(app.id_codec()?.hashes.import(source, id))
}

/// Whether the table of imported ids is full while there is still room for orders. A `capacity` refusal is then due to that table.
pub(super) fn is_out_of_room(inventory: &Inventory) -> bool {
    inventory.fill_of_imports().is_full() && inventory.has_room(None).is_ok()
}
