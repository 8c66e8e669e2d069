//! Recomputes both draws from their public data, and replays the feed. Each offer must go to the earliest waiting rank that the free seats
//! can serve, be of her best level that has room, and keep the limits.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

use anyhow::{Context, Result, ensure};
use holdfast_client::api::{ChangeEvent, OrderInfo, OrderStatus, Time};
use holdfast_client::draw::Examiner;
use holdfast_client::{Holdfast, LineName};

use super::buyers::{Entrant, Wish};
use super::shop::{buyer_of, is_offer};
use super::venue::{FAN_LEVELS, FAN_LIMIT, LEVELS, LIMIT, PRESALE, ROW_SEATS, SALE, Venue};

/// One line, as far as its front has come.
struct Turns<'a> {
    wishes: &'a [Wish],
    /// How many levels it sells.
    levels: u32,
    by_rank: Vec<&'a Entrant>,
    /// The ranks of the waiting buyers.
    ranks: HashMap<u32, usize>,
    /// The waiting ranks by level and size of party.
    waiting: BTreeMap<(u32, u32), BTreeSet<usize>>,
    /// When the waiting list began, until the replay has passed that.
    lapse_at: Option<Time>,
    /// The offers that its public record shows.
    winners: usize,
}

/// The seats of live orders.
struct Hall<'a> {
    venue: &'a Venue,
    /// A bit for each taken seat, by row.
    taken: Vec<u32>,
    /// The most free seats side by side, by level.
    together: Vec<u32>,
    units: u32,
}

/// Returns the number of offers in the presale, in the public sale and in the waiting list.
pub(super) async fn offers(
    holdfast: &Holdfast,
    venue: &Venue,
    wishes: &[Wish],
    [fans, public]: &[Vec<Entrant>; 2],
    events: &[ChangeEvent],
) -> Result<[usize; 3]> {
    let mut presale = Turns::verified(holdfast, Some(PRESALE), wishes, fans).await?;
    let mut public = Turns::verified(holdfast, None, wishes, public).await?;
    let list_at = public.lapse_at.context("the waiting list has not begun")?;
    let mut hall = Hall { venue, taken: vec![0; venue.rows as usize], together: vec![ROW_SEATS; LEVELS as usize], units: 0 };
    let (mut live, mut owned, mut offers) = (HashSet::new(), HashMap::<u32, u32>::new(), [0; 3]);
    for (at, order) in events.iter().filter_map(|event| Some((event.at, event.change.order()?))) {
        let is_live = matches!(order.status, OrderStatus::Held | OrderStatus::Confirmed);
        let has_changed = if is_live { live.insert(&order.id) } else { live.remove(&order.id) };
        if !has_changed {
            continue;
        }
        let (is_early, units) = (at < venue.opens_at, order.lines.iter().map(|line| line.quantity).sum::<u32>());
        let (ceiling, limit) = if is_early { (venue.allotment(), FAN_LIMIT) } else { (venue.seats(), LIMIT) };
        let seats = seats_of(order)?;
        let level = (0..LEVELS).find(|level| venue.rows_of(*level).contains(&seats[0].0)).context("a row of no level")?;
        if is_live && is_offer(order) {
            let fits = |level: u32, size: u32| size <= hall.together[level as usize] && hall.units + size <= ceiling;
            let turns = if is_early { &mut presale } else { &mut public };
            turns.serve(at, buyer_of(order)?, (level, units), fits).with_context(|| format!("the offer {order:?}"))?;
            offers[usize::from(!is_early) + usize::from(at > list_at)] += 1;
        }
        hall.flip(level, &seats);
        let own = owned.entry(buyer_of(order)?).or_default();
        (*own, hall.units) = if is_live { (*own + units, hall.units + units) } else { (*own - units, hall.units - units) };
        ensure!(!is_live || *own <= limit && hall.units <= ceiling, "a limit is passed by {order:?}");
    }
    ensure!([offers[0], offers[1] + offers[2]] == [presale.winners, public.winners], "the rolls do not show the offers {offers:?}");
    Ok(offers)
}

/// The row and the number of each seat.
fn seats_of(order: &OrderInfo) -> Result<Vec<(u32, u32)>> {
    let parse = |name: &String| name.split_once('-').and_then(|(row, seat)| row.parse().ok().zip(seat.parse().ok()));
    let seats: Option<Vec<_>> = order.lines.iter().flat_map(|line| &line.seats).map(parse).collect();
    seats.filter(|seats| !seats.is_empty()).with_context(|| format!("{order:?} has no seats"))
}

impl Hall<'_> {
    /// Takes free seats, or frees taken ones.
    fn flip(&mut self, level: u32, seats: &[(u32, u32)]) {
        for (row, seat) in seats {
            self.taken[*row as usize] ^= 1 << (seat - 1);
        }
        let longest_run = |row: u32| {
            let (mut free, mut run) = (!self.taken[row as usize] & ((1 << ROW_SEATS) - 1), 0);
            while free != 0 {
                (free, run) = (free & (free >> 1), run + 1);
            }
            run
        };
        self.together[level as usize] = self.venue.rows_of(level).map(longest_run).max().unwrap_or(0);
    }
}

impl<'a> Turns<'a> {
    /// Checks the draw of a line as anybody can, and takes the ranks from it.
    async fn verified(holdfast: &Holdfast, presale: Option<&str>, wishes: &'a [Wish], by_ticket: &'a [Entrant]) -> Result<Self> {
        let line = LineName::new(SALE, presale);
        let shown = holdfast.lines().board(line).await?;
        ensure!(shown.board.joined as usize == by_ticket.len(), "{line:?} has {} places", shown.board.joined);
        let (mut examiner, mut next) = (Examiner::new(&shown)?, Some(0));
        while let Some(from) = next {
            let page = holdfast.lines().roll(line, from).await?;
            examiner.read(&page)?;
            next = page.roll.next;
        }
        let by_rank: Vec<_> = (0..shown.board.front).map(|rank| &by_ticket[examiner.shuffle().ticket(rank) as usize]).collect();
        let levels = if presale.is_some() { FAN_LEVELS } else { LEVELS };
        let (mut ranks, mut waiting) = (HashMap::new(), BTreeMap::<_, BTreeSet<_>>::new());
        for (rank, entrant) in by_rank.iter().enumerate() {
            let wish = &wishes[entrant.buyer as usize];
            ranks.insert(entrant.buyer, rank);
            for level in wish.levels(levels) {
                waiting.entry((level, wish.size)).or_default().insert(rank);
            }
        }
        let (lapse_at, winners) = (shown.waiting_list.and_then(|list| list.began_at), examiner.finish()?.verified.winners.len());
        Ok(Self { wishes, levels, by_rank, ranks, waiting, lapse_at, winners })
    }

    /// `got` is the offer's level and units. `fits` says whether a level had room for a party just before it.
    fn serve(&mut self, at: Time, buyer: u32, got: (u32, u32), fits: impl Fn(u32, u32) -> bool) -> Result<()> {
        if self.lapse_at.take_if(|lapse_at| *lapse_at < at).is_some() {
            self.ranks.retain(|_, rank| self.by_rank[*rank].stays);
            self.waiting.values_mut().for_each(|ranks| ranks.retain(|rank| self.by_rank[*rank].stays));
        }
        let (wish, rank) = (&self.wishes[buyer as usize], self.ranks.remove(&buyer).context("its buyer does not wait")?);
        let best = wish.levels(self.levels).find(|level| fits(*level, wish.size));
        ensure!(best.map(|level| (level, wish.size)) == Some(got), "the best level for {} seats was {best:?}", wish.size);
        // Offers in the millisecond in which the list began may be from before or after that.
        let still_waits = |rank: &&usize| self.by_rank[**rank].stays || self.lapse_at != Some(at);
        let fitting = self.waiting.iter().filter(|((level, size), _)| fits(*level, *size));
        let overtaken = fitting.filter_map(|(_, ranks)| ranks.range(..rank).find(still_waits)).min();
        ensure!(overtaken.is_none(), "rank {rank} has overtaken rank {overtaken:?}");
        for ranks in self.waiting.values_mut() {
            ranks.remove(&rank);
        }
        Ok(())
    }
}
