//! The workloads. A driver opens one, plays it during its faults, lets it settle after them, and checks it against the feeds.

use anyhow::{Context, Result};
use futures_util::FutureExt;
use futures_util::future::try_join_all;

use crate::books::Books;
use crate::changes::Changes;
use crate::checkouts::Checkouts;
use crate::closing::Feed;
use crate::entered::Entering;
use crate::keys::Keys;
use crate::lines::{Choices, Phases, Queue};
use crate::mishaps::Mishaps;
use crate::money::Money;
use crate::past::{Archive, Guests, OldOrders, Season};
use crate::payments::Payments;
use crate::seats::{SeatLine, Theatre};
use crate::tour::Tour;
use crate::{Actor, settings};

/// What a workload is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Feature {
    /// Keys that are made and ended, and the audit log. Changes to mode `keys` unless the stage has a shop's key.
    Keys,
    /// A line of one SKU.
    Line,
    /// A line over a sale, with choices.
    Choices,
    /// A sale with another in it.
    Tour,
    /// The same with presales.
    Presales,
    /// Two payments for each order.
    Payments,
    /// A hall, a train and a sale with a plan.
    Seats,
    /// A line over a sale with a plan.
    SeatLine,
    /// Changes of the cluster's settings.
    Settings,
    /// A sale that is retired.
    Retiring,
    /// Cancels of forgotten orders. The driver makes the cluster forget them before it plays this.
    OldOrders,
    /// Erasures of buyers, who must be forgotten likewise.
    Erasures,
    /// Replacements, house seats, write-offs, stock that is set and plans that are removed. The driver may let the cluster forget its first
    /// orders.
    Changes,
    /// A shop with prices, whose buyers change their orders. Some have won in a line, buy in a presale or are erased. The driver may let the
    /// cluster forget its first orders.
    Money,
    /// A shop that states amounts, and refunds by the records. The driver may let the cluster forget its first orders.
    Books,
    /// A drop of the oldest history. The driver opens it first, and makes the cluster forget its orders.
    Archive,
    /// Pauses, a sale that is put off, removals from a draw, and call-offs.
    Mishaps,
    /// Orders that staff enter and import, beside lines and presales. The driver may let the cluster forget its first orders.
    Entered,
    /// A line with choices, whose winners change their offers.
    Offers,
    /// The same with seats.
    SeatOffers,
    /// Extensions until a time, payments with `if_units` and `reseat`, and expired orders that staff honour.
    Checkouts,
    /// A line for a presale and one for the public sale, a waiting list, and a line that is set again.
    Phases,
}

/// One sale of a feature, or all of it in a run. Every error is a violation.
#[derive(Debug)]
pub struct Workload {
    actor: Actor,
    name: String,
    state: State,
}

#[derive(Debug)]
enum State {
    Keys(Box<Keys>),
    Line(Box<Queue>),
    Choices(Choices),
    Tour(Box<Tour>),
    Payments(Payments),
    Seats(Theatre),
    SeatLine(SeatLine),
    Settings,
    Retiring(Season),
    OldOrders(OldOrders),
    Erasures(Guests),
    Changes(Box<Changes>),
    Money(Money),
    Books(Books),
    Archive(Archive),
    Mishaps(Box<Mishaps>),
    Entered(Box<Entering>),
    Checkouts(Checkouts),
    Phases(Box<Phases>),
}

impl Feature {
    /// Creates what it sells. `number` tells the sales of a run apart, and even and odd ones are of different kinds.
    pub async fn open(self, actor: &Actor, number: u64) -> Result<Workload> {
        let (mut actor, name) = (actor.fork(), format!("{self:?} {number}"));
        actor.feature = Some(self);
        let state = Box::pin(self.state(&actor, number)).await.context(name.clone())?;
        Ok(Workload { actor, name, state })
    }

    async fn state(self, actor: &Actor, number: u64) -> Result<State> {
        let changes = matches!(self, Self::Offers | Self::SeatOffers);
        Ok(match self {
            Self::Keys => State::Keys(Box::pin(Keys::open(actor, number)).await?.into()),
            Self::Line => State::Line(Queue::open(actor, number).await?.into()),
            Self::Choices | Self::Offers => State::Choices(Choices::open(actor, number, changes).await?),
            Self::Tour | Self::Presales => State::Tour(Tour::open(actor, number, self == Self::Presales).await?.into()),
            Self::Payments => State::Payments(Payments::open(actor).await?),
            Self::Seats => State::Seats(Theatre::open(actor).await?),
            Self::SeatLine | Self::SeatOffers => State::SeatLine(SeatLine::open(actor, number, changes).await?),
            Self::Settings => State::Settings,
            Self::Retiring => State::Retiring(Season::open(actor, number).await?),
            Self::OldOrders => State::OldOrders(OldOrders::open(actor).await?),
            Self::Erasures => State::Erasures(Guests::open(actor).await?),
            Self::Changes => State::Changes(Box::pin(Changes::open(actor)).await?.into()),
            Self::Archive => State::Archive(Archive::open(actor).await?),
            Self::Money => State::Money(Box::pin(Money::open(actor)).await?),
            Self::Books => State::Books(Box::pin(Books::open(actor)).await?),
            Self::Mishaps => State::Mishaps(Mishaps::new(actor).into()),
            Self::Entered => State::Entered(Box::pin(Entering::open(actor)).await?.into()),
            Self::Checkouts => State::Checkouts(Box::pin(Checkouts::open(actor)).await?),
            Self::Phases => State::Phases(Box::pin(Phases::open(actor, number)).await?.into()),
        })
    }
}

impl Workload {
    /// Runs until its sale is over, or the run.
    pub async fn play(&mut self) -> Result<()> {
        let actor = &self.actor;
        let played = match &mut self.state {
            State::Keys(keys) => keys.play(actor).boxed_local(),
            State::Line(line) => line.play(actor).boxed_local(),
            State::Choices(line) => line.play(actor).boxed_local(),
            State::Tour(tour) => tour.play(actor).boxed_local(),
            State::Payments(payments) => payments.play(actor).boxed_local(),
            State::Seats(theatre) => theatre.play().boxed_local(),
            State::SeatLine(line) => line.play(actor).boxed_local(),
            State::Settings => settings::change(actor).boxed_local(),
            State::Retiring(season) => season.play(actor).boxed_local(),
            State::OldOrders(orders) => orders.play(actor).boxed_local(),
            State::Erasures(guests) => guests.play(actor).boxed_local(),
            State::Changes(changes) => changes.play().boxed_local(),
            State::Money(money) => money.play(actor).boxed_local(),
            State::Books(books) => books.play(actor).boxed_local(),
            State::Archive(archive) => archive.play(actor).boxed_local(),
            State::Mishaps(mishaps) => mishaps.play().boxed_local(),
            State::Entered(entering) => entering.play().boxed_local(),
            State::Checkouts(checkouts) => checkouts.play(actor).boxed_local(),
            State::Phases(phases) => phases.play(actor).boxed_local(),
        };
        played.await.context(self.name.clone())
    }

    /// After the last fault: the checks that must come before the end of the feed, or before a scrub.
    pub async fn settle(&self, members: &[u64]) -> Result<()> {
        let actor = &self.actor;
        let at = async |node: &u64| match &self.state {
            State::Settings => actor.eventually(async || settings::show(actor, *node).await).await,
            State::Erasures(guests) => actor.eventually(async || guests.search(actor, *node).await).await,
            State::Changes(changes) => changes.settle(*node).await,
            _ => Ok(()),
        };
        match &self.state {
            State::Keys(keys) => keys.settle(actor, members).await.context(self.name.clone())?,
            State::Mishaps(mishaps) => Box::pin(mishaps.settle()).await.context(self.name.clone())?,
            _ => {}
        }
        try_join_all(members.iter().map(at)).await.map(drop).context(self.name.clone())
    }

    /// Compares what it has heard with what each member shows, and with that member's feed.
    pub async fn check(&self, feeds: &[(u64, Feed)]) -> Result<()> {
        let actor = &self.actor;
        let at = async |(node, feed): &(u64, Feed)| {
            let checked = match &self.state {
                State::Line(line) => line.check(actor, *node, feed).await,
                State::Choices(line) => line.check(actor, *node, feed).await,
                State::Payments(payments) => payments.check(actor, *node).await,
                State::Seats(theatre) | State::SeatLine(SeatLine { theatre, .. }) => theatre.check(feed),
                State::OldOrders(orders) => orders.check(actor, *node).await,
                State::Erasures(guests) => guests.check(actor, *node, feed).await,
                State::Retiring(season) => season.check(feed),
                State::Changes(changes) => changes.check(feed),
                State::Money(money) => Box::pin(money.check(actor, *node, feed)).await,
                State::Books(books) => Box::pin(books.check(actor, *node, feed)).await,
                State::Archive(archive) => archive.check(actor, *node, feed).await,
                State::Mishaps(mishaps) => Box::pin(mishaps.check(*node, feed)).await,
                State::Entered(entering) => Box::pin(entering.check(*node, feed)).await,
                State::Checkouts(checkouts) => Box::pin(checkouts.check(actor, *node, feed)).await,
                State::Phases(phases) => Box::pin(phases.check(actor, *node, feed)).await,
                State::Keys(_) | State::Tour(_) | State::Settings => Ok(()),
            };
            checked.with_context(|| format!("{} at node {node}", self.name))
        };
        try_join_all(feeds.iter().map(at)).await.map(drop)
    }
}
