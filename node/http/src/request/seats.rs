//! Reads the names of seats and stops in a request. The state knows both by their numbers.

use holdfast_inventory::{Journey, MAX_SEAT_NAME_BYTES, Seat, SeatPreferenceError, Seating, SkuId};

use super::text::normalized;
use crate::reply::{Reply, seat_problems};

/// Longest full name of a seat: the row's name, a hyphen and the seat's name.
const MAX_FULL_NAME_BYTES: usize = 2 * MAX_SEAT_NAME_BYTES + 1;

/// The stops that a request names. They default to the first and last stop of the route.
#[derive(Clone, Copy, Default)]
pub(crate) struct Ends<'a> {
    pub(crate) from: Option<&'a str>,
    pub(crate) to: Option<&'a str>,
}

impl Ends<'_> {
    /// The name of the field that a problem about the stops points at: `from` if it is set, otherwise `to`. `None` if neither is set.
    pub(crate) fn first_field(self) -> Option<&'static str> {
        self.from.map(|_| "from").or(self.to.map(|_| "to"))
    }

    /// Resolves the stops on the route of `sku`. `at` is the pointer to the object with `from` and `to`.
    pub(crate) fn journey(self, at: &str, sku: &str, seating: &Seating) -> Result<Journey, Reply> {
        let (from, to) = (self.from.map(normalized), self.to.map(normalized));
        let (from, to) = (from.as_deref(), to.as_deref());
        seating.journey(from, to).map_err(|error| {
            if let SeatPreferenceError::UnknownStop(name) = error {
                let pointer = format!("{at}/{}", if from == Some(&*name) { "from" } else { "to" });
                return not_a_name(&pointer, &name)
                    .unwrap_or_else(|| seat_problems::unknown_stop(sku, &name, seating.is_train(), &pointer));
            }
            let (first, last) = seating.ends(seating.route()).unwrap_or_default();
            let pointer = format!("{at}/{}", if to.is_some() { "to" } else { "from" });
            seat_problems::backwards(sku, from.unwrap_or(first), to.unwrap_or(last), &pointer)
        })
    }
}

/// The seats that a request names, each with its JSON pointer, so that a refusal can point at one.
#[derive(Clone, Default)]
pub(crate) struct NamedSeats(Vec<(SkuId, Seat, String)>);

impl NamedSeats {
    /// Adds the list of names at the pointer `at`, and returns their seats. Refuses a seat that is named already.
    pub(crate) fn add(&mut self, at: &str, names: &[impl AsRef<str>], sku: &str, seating: &Seating) -> Result<Vec<Seat>, Reply> {
        let mut seats = Vec::with_capacity(names.len());
        for (place, name) in names.iter().enumerate() {
            let (name, pointer) = (normalized(name.as_ref()), format!("{at}/{place}"));
            let Some(seat) = seating.plan.find(&name) else {
                return Err(not_a_name(&pointer, &name).unwrap_or_else(|| seat_problems::unknown_seat(sku, &name, &pointer)));
            };
            if self.pointer(seating.map, seat).is_some() {
                return Err(seat_problems::same_seat(sku, &name, &pointer));
            }
            self.0.push((seating.map, seat, pointer));
            seats.push(seat);
        }
        Ok(seats)
    }

    /// The JSON pointer at which the request names `seat`, if it does. `map` is the SKU that owns the seat map.
    pub(crate) fn pointer(&self, map: SkuId, seat: Seat) -> Option<&str> {
        self.0.iter().find(|named| (named.0, named.1) == (map, seat)).map(|named| &*named.2)
    }
}

/// A problem if `name` cannot be the name of any seat or stop. It does not quote the text, which may be long or contain terminal escapes.
fn not_a_name(pointer: &str, name: &str) -> Option<Reply> {
    let is_name = (1..=MAX_FULL_NAME_BYTES).contains(&name.len()) && !name.chars().any(char::is_control);
    let detail = || format!("The name of a seat or a stop must have 1 to {MAX_FULL_NAME_BYTES} bytes, without control characters.");
    (!is_name).then(|| Reply::malformed_at(pointer, detail()))
}
