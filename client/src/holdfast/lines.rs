//! The calls of lines, and of places in them.

use std::time::Duration;

use holdfast_api::{
    ChangeChoices, LineBoard, LinePlace, LineSettings, NewPlace, PlacePage, PlaceStatus, PlacesQuery, RollPage, SetNotice, TagGroups,
};
use tokio::time::{Instant, sleep};

use super::List;
use crate::limits::POLL_PAUSE;
use crate::line::ending;
use crate::{Client, ClientError, LineName};

/// The calls of lines and draws. All but [`join`](Self::join), [`board`](Self::board) and [`roll`](Self::roll) need the admin listener.
///
/// Name a line by its SKU, or the line of a presale by a [`LineName`].
#[derive(Clone, Copy, Debug)]
pub struct Lines<'a>(pub(super) &'a Client);

/// The calls of places in a line. The seats of a place's order are in [`LinePlace::seats`].
#[derive(Clone, Copy, Debug)]
pub struct Places<'a>(pub(super) &'a Client);

/// How long to wait for a place.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct WaitOptions {
    /// The longest time to wait. Default: no limit.
    pub timeout: Option<Duration>,
    /// Keep waiting even if the place is final, which means that it would get nothing if all holds came back. A cancellation or new stock
    /// may still serve it.
    pub past_final: bool,
}

impl Lines<'_> {
    /// Joins the waiting line of a SKU or a sale. For a sale, `place` must list the buyer's choices. Repeating the call is safe: a buyer
    /// who already has a place gets that place.
    pub async fn join(self, sku: &str, place: &NewPlace) -> Result<LinePlace, ClientError> {
        self.0.take_place(sku, place).await
    }

    /// The public board.
    pub async fn board(self, line: impl Into<LineName<'_>>) -> Result<LineBoard, ClientError> {
        self.0.line_board(line).await
    }

    /// One page of the public roll. Begin at 0, and go on from its `next`.
    pub async fn roll(self, line: impl Into<LineName<'_>>, from: u32) -> Result<RollPage, ClientError> {
        self.0.roll_page(line, from).await
    }

    /// Gives a SKU or a presale a line, or replaces the settings of its line. The beacon `drand` becomes the round that is due ten
    /// minutes after `draw_at`, and the draw then takes only that round's signature.
    pub async fn set(self, line: impl Into<LineName<'_>>, settings: &LineSettings) -> Result<LineBoard, ClientError> {
        self.0.put_line(line, settings).await
    }

    /// Runs the draw of a line. `beacon` is the public number that the line's beacon has published.
    pub async fn draw(self, line: impl Into<LineName<'_>>, beacon: &str) -> Result<LineBoard, ClientError> {
        self.0.enter_number(line, beacon).await
    }

    /// Posts a notice on the board, in place of any earlier one.
    pub async fn set_notice(self, line: impl Into<LineName<'_>>, notice: &SetNotice) -> Result<LineBoard, ClientError> {
        self.0.set_notice(line, notice).await
    }

    /// Takes the notice off the board.
    pub async fn clear_notice(self, line: impl Into<LineName<'_>>) -> Result<LineBoard, ClientError> {
        self.0.clear_notice(line).await
    }

    /// The largest groups of places that share a tag.
    pub async fn tags(self, line: impl Into<LineName<'_>>) -> Result<TagGroups, ClientError> {
        self.0.line_tags(line).await
    }

    /// Ends a line, and forgets its places. Its orders stay.
    pub async fn end(self, line: impl Into<LineName<'_>>) -> Result<LineBoard, ClientError> {
        self.0.answer(&ending(line.into())).await
    }
}

impl<'a> Places<'a> {
    /// A place as it is now.
    pub async fn get(self, id: &str) -> Result<LinePlace, ClientError> {
        self.0.read_place(id, Duration::ZERO).await
    }

    /// Returns the place once it stops waiting or is final, or after the timeout. Use it for a few buyers only: a crowd should read the
    /// board instead.
    pub async fn wait(self, id: &str, options: WaitOptions) -> Result<LinePlace, ClientError> {
        let began = Instant::now();
        let left = || options.timeout.map_or(Duration::MAX, |timeout| timeout.saturating_sub(began.elapsed()));
        // Read once without waiting, because a long poll would wait even if the place is already final.
        let mut shown = self.get(id).await?;
        while shown.place.status == PlaceStatus::Waiting && (options.past_final || !shown.is_final) && !left().is_zero() {
            sleep(POLL_PAUSE.min(left())).await;
            shown = self.0.read_place(id, left()).await?;
        }
        Ok(shown)
    }

    /// Leaves the line. A paid order stays, and its buyer can join again. If the place has a held offer, the call is refused with
    /// `place-state`: release that order instead.
    pub async fn leave(self, id: &str) -> Result<LinePlace, ClientError> {
        self.0.leave_place(id).await
    }

    /// Like [`leave`](Self::leave), but also leaves a place with `confirm` that has got its order.
    pub async fn finish(self, id: &str) -> Result<LinePlace, ClientError> {
        self.0.finish_place(id).await
    }

    /// Lowers the quantity of a waiting place, which keeps its turn.
    pub async fn lower(self, id: &str, quantity: u32) -> Result<LinePlace, ClientError> {
        self.0.lower_place(id, quantity).await
    }

    /// Lets a waiting place take other goods too, or drops choices that are finally sold out. It keeps its turn.
    pub async fn change_choices(self, id: &str, change: &ChangeChoices) -> Result<LinePlace, ClientError> {
        self.0.change_choices(id, change).await
    }

    /// A buyer's latest place in a line, if there is one.
    pub async fn find(self, line: impl Into<LineName<'_>>, buyer: &str) -> Result<Option<LinePlace>, ClientError> {
        self.0.place_of(line, buyer).await
    }

    /// Removes a buyer's place for good. The line's public record shows the removal.
    pub async fn remove(self, line: impl Into<LineName<'_>>, buyer: &str) -> Result<LinePlace, ClientError> {
        self.0.remove_place(line, buyer).await
    }

    /// One page of the places of a line, by ticket. Without a buyer it needs the admin listener.
    pub async fn page(self, sku: &str, query: &PlacesQuery) -> Result<PlacePage, ClientError> {
        self.0.places(sku, query).await
    }

    /// Iterates over all places that match `query`, and reads the pages as needed.
    pub fn list(self, sku: &'a str, query: PlacesQuery) -> List<'a, LinePlace> {
        List::new(query.from.map(|from| from.to_string()), move |cursor| {
            let mut query = query.clone();
            query.from = cursor.and_then(|from| from.parse().ok());
            async move { self.page(sku, &query).await.map(|page| (page.places, page.next.map(|from| from.to_string()))) }
        })
    }
}
