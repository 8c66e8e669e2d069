//! Lines: set, draw and read them; join, wait and leave; list, lower and remove places.

use std::time::Duration;

use holdfast_api::drand::{self, Round};
use holdfast_api::{
    Board, ChangeChoices, DrawLine, LineBoard, LinePlace, LineSettings, LowerPlace, NewPlace, PlacePage, PlacesQuery, RollPage, SetNotice,
    TagGroups, paths,
};
use http::Method;

use crate::call::Call;
use crate::endpoints::Listener;
use crate::fate::Effect;
use crate::flow::Traffic;
use crate::limits::LONGEST_POLL;
use crate::orders::with_query;
use crate::{Client, ClientError};

/// Names a line. The name of a SKU converts into that SKU's own line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct LineName<'a> {
    /// The SKU or the sale.
    pub sku: &'a str,
    /// The presale whose line it is. `None` for the SKU's own line.
    pub presale: Option<&'a str>,
}

impl<'a> LineName<'a> {
    /// The line of a presale of `sku`, or with `None` its own line.
    pub fn new(sku: &'a str, presale: Option<&'a str>) -> Self {
        Self { sku, presale }
    }

    /// The line that a board shows.
    pub fn of(board: &'a LineBoard) -> Self {
        Self::new(&board.board.sku, board.presale.as_deref())
    }

    /// Path and query of a call about this line.
    pub(crate) fn target(self, path: &str) -> String {
        with_query(&paths::fill(path, self.sku), &[("presale", self.presale.map(str::to_owned))])
    }
}

impl<'a, T: AsRef<str> + ?Sized> From<&'a T> for LineName<'a> {
    fn from(sku: &'a T) -> Self {
        Self::new(sku.as_ref(), None)
    }
}

impl Client {
    /// Gives a SKU or a presale a line, or replaces the settings of its line. The beacon `drand` becomes the round that is due ten
    /// minutes after `draw_at`, and the draw then takes only that round's signature.
    pub async fn put_line(&self, line: impl Into<LineName<'_>>, settings: &LineSettings) -> Result<LineBoard, ClientError> {
        let line = line.into();
        let settings = self.with_round(line, settings.clone()).await?;
        let mut call = Call::write(Listener::Admin, Effect::Unbounded, line.target(paths::LINE)).with_body(&settings)?;
        call.request.method = Method::PUT;
        self.answer(&call).await
    }

    /// A node would take the word `drand` for a description. A line that already has the word and a buyer keeps it: its beacon is fixed,
    /// and its other settings must stay changeable.
    async fn with_round(&self, line: LineName<'_>, mut settings: LineSettings) -> Result<LineSettings, ClientError> {
        let asks = settings.beacon.as_deref() == Some(drand::SHORTHAND) && settings.beacon_format.is_none();
        let Some(draw_at) = settings.draw_at.filter(|_| asks) else { return Ok(settings) };
        let is_fixed = match self.answer::<LineBoard>(&Call::read(Listener::Admin, line.target(paths::LINE))).await {
            Ok(shown) => !shown.board.ended && shown.board.joined > 0 && shown.settings().beacon == settings.beacon,
            Err(ClientError::Refused(_)) => false,
            Err(error) => return Err(error),
        };
        if !is_fixed {
            (settings.beacon, settings.beacon_format) = (Some(Round::for_draw(draw_at).to_string()), Some(drand::FORMAT));
        }
        Ok(settings)
    }

    /// Runs the draw of a line with the `number` that its beacon has published. Repeating the call with the same number changes nothing.
    pub async fn enter_number(&self, line: impl Into<LineName<'_>>, number: &str) -> Result<LineBoard, ClientError> {
        let call = Call::write(Listener::Admin, Effect::Unbounded, line.into().target(paths::DRAW));
        self.answer(&call.with_body(&DrawLine::new(number))?).await
    }

    /// Ends a line, and forgets its places and its roll. Its orders stay, and direct orders are accepted again.
    pub async fn end_line(&self, line: impl Into<LineName<'_>>) -> Result<Board, ClientError> {
        self.answer(&ending(line.into())).await
    }

    /// Posts a notice on the board of a line, in place of any earlier one.
    pub async fn set_notice(&self, line: impl Into<LineName<'_>>, notice: &SetNotice) -> Result<LineBoard, ClientError> {
        let mut call = Call::write(Listener::Admin, Effect::Unbounded, line.into().target(paths::NOTICE)).with_body(notice)?;
        call.request.method = Method::PUT;
        self.answer(&call).await
    }

    /// Takes the notice off the board of a line.
    pub async fn clear_notice(&self, line: impl Into<LineName<'_>>) -> Result<LineBoard, ClientError> {
        let mut call = Call::write(Listener::Admin, Effect::Unbounded, line.into().target(paths::NOTICE));
        call.request.method = Method::DELETE;
        self.answer(&call).await
    }

    /// The largest groups of places in a line that share a tag.
    pub async fn line_tags(&self, line: impl Into<LineName<'_>>) -> Result<TagGroups, ClientError> {
        self.answer(&Call::read(Listener::Admin, line.into().target(paths::TAGS))).await
    }

    /// The public board of a line.
    pub async fn line_board(&self, line: impl Into<LineName<'_>>) -> Result<LineBoard, ClientError> {
        self.answer(&Call::read(Listener::Api, line.into().target(paths::LINE))).await
    }

    /// One page of receipts, with the outcome of each ticket. Start at 0, and pass the answer's `next` for the next page.
    pub async fn roll_page(&self, line: impl Into<LineName<'_>>, from: u32) -> Result<RollPage, ClientError> {
        self.answer(&Call::read(Listener::Api, with_query(&line.into().target(paths::ROLL), &[("from", Some(from.to_string()))]))).await
    }

    /// Joins a line. After [`ClientError::Unknown`] call again: a buyer who has a place gets that place.
    pub async fn take_place(&self, sku: &str, place: &NewPlace) -> Result<LinePlace, ClientError> {
        self.answer(&Call::write(Listener::Api, Effect::Bounded, paths::fill(paths::LINE, sku)).of(Traffic::NewOrders).with_body(place)?)
            .await
    }

    /// A place's current state. While it is waiting, the node delays its answer for up to `wait`, or [`LONGEST_POLL`] if that is shorter.
    pub async fn read_place(&self, id: &str, wait: Duration) -> Result<LinePlace, ClientError> {
        let (path, wait) = (paths::fill(paths::PLACE, id), wait.min(LONGEST_POLL));
        let target = if wait.is_zero() { path } else { format!("{path}?wait_ms={}", wait.as_millis()) };
        self.answer(&Call { wait, ..Call::read(Listener::Api, target) }).await
    }

    /// Leaves a line. A paid order stays, and its buyer can join again. If the place has a held offer, the call is refused with
    /// `place-state`: release that order instead.
    pub async fn leave_place(&self, id: &str) -> Result<LinePlace, ClientError> {
        self.leave(id, false).await
    }

    /// Like [`leave_place`](Self::leave_place), but also leaves a place with `confirm` that has got its order.
    pub async fn finish_place(&self, id: &str) -> Result<LinePlace, ClientError> {
        self.leave(id, true).await
    }

    async fn leave(&self, id: &str, keep_order: bool) -> Result<LinePlace, ClientError> {
        let target = with_query(&paths::fill(paths::PLACE, id), &[("keep_order", keep_order.then(|| "true".to_owned()))]);
        let mut call = Call::write(Listener::Api, Effect::Bounded, target);
        call.request.method = Method::DELETE;
        self.answer(&call).await
    }

    /// Lowers the quantity of a waiting place, which keeps its turn. Repeating it changes nothing.
    pub async fn lower_place(&self, id: &str, quantity: u32) -> Result<LinePlace, ClientError> {
        let mut call = Call::write(Listener::Api, Effect::Bounded, paths::fill(paths::PLACE, id)).with_body(&LowerPlace::new(quantity))?;
        call.request.method = Method::PATCH;
        self.answer(&call).await
    }

    /// Changes the goods that a waiting place waits for. It keeps its turn. Repeating it changes nothing.
    pub(crate) async fn change_choices(&self, id: &str, change: &ChangeChoices) -> Result<LinePlace, ClientError> {
        self.answer(&Call::write(Listener::Api, Effect::Bounded, paths::fill(paths::PLACE_CHOICES, id)).with_body(change)?).await
    }

    /// One page of the places of a line. Without a buyer, or with a tag, it asks the admin listener. Pass the answer's `next` as `from` for
    /// the next page.
    pub async fn places(&self, sku: &str, query: &PlacesQuery) -> Result<PlacePage, ClientError> {
        let listener = if query.buyer.is_some() && query.tag.is_none() { Listener::Api } else { Listener::Admin };
        let values = [
            ("presale", query.presale.clone()),
            ("buyer", query.buyer.clone()),
            ("status", query.status.map(|status| status.to_string())),
            ("tag", query.tag.clone()),
            ("from", query.from.map(|from| from.to_string())),
            ("limit", query.limit.map(|limit| limit.to_string())),
        ];
        self.answer(&Call::read(listener, with_query(&paths::fill(paths::PLACES, sku), &values))).await
    }

    /// A buyer's latest place in a line, if the buyer has joined it.
    pub async fn place_of(&self, line: impl Into<LineName<'_>>, buyer: &str) -> Result<Option<LinePlace>, ClientError> {
        let (line, mut query) = (line.into(), PlacesQuery::default());
        (query.presale, query.buyer) = (line.presale.map(str::to_owned), Some(buyer.to_owned()));
        Ok(self.places(line.sku, &query).await?.places.pop())
    }

    /// Removes a buyer's place for good. The line's public record shows the removal. Refused with `place-state` if the place has an order.
    pub async fn remove_place(&self, line: impl Into<LineName<'_>>, buyer: &str) -> Result<LinePlace, ClientError> {
        let target = with_query(&line.into().target(paths::PLACES), &[("buyer", Some(buyer.to_owned()))]);
        let mut call = Call::write(Listener::Api, Effect::Bounded, target);
        call.request.method = Method::DELETE;
        self.answer(&call).await
    }
}

/// The call that ends a line.
pub(crate) fn ending(line: LineName<'_>) -> Call {
    let mut call = Call::write(Listener::Admin, Effect::Unbounded, line.target(paths::LINE));
    call.request.method = Method::DELETE;
    call
}
