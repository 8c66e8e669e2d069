//! `Line`: an operator sets a waiting line's terms, enters the beacon number for its draw, or ends the line. Each command is idempotent.

use std::sync::Arc;

use super::line::{Head, WaitingLine};
use super::list::ListState;
use super::phase::LinePhase;
use crate::line::is_beacon_text;
use crate::planted::planted;
use crate::state::entry::EntryContext;
use crate::state::sales::presales;
use crate::state::{Inventory, Sku};
use crate::{
    DrawSecret, Drawn, EventKind, LineCommand, LineId, LineTerms, MAX_LINES_OF_SKU, Millis, Mode, MoreTerms, PhaseChange, SaleRefusal,
    SkuDone, SkuId, SkuRefusal, Stamp, draw_seed,
};

impl Inventory {
    pub(in crate::state) fn operate_line(&mut self, cx: &mut EntryContext, command: &LineCommand) -> Result<SkuDone, SkuRefusal> {
        let (sku, (presale, change)) = (command.sku(), command.as_change());
        let record = self.skus.get(sku).ok_or(SkuRefusal::Unknown)?;
        let (version, line) = (record.version, self.lines.named(sku, presale));
        let is_so = match &change {
            PhaseChange::Set { terms, more, .. } => {
                // A line that ended before anybody joined may be set up again at any level, because no buyer relies on its terms.
                let may_follow = matches!(command, LineCommand::Phase { .. });
                let line = line.filter(|line| !line.head.ended || line.head.joined > 0 && !may_follow);
                let is_so = self.validate_terms(cx.clock, record, (presale, line), terms)?;
                self.validate_more_terms(record, (presale, line), terms, more)? && is_so
            }
            PhaseChange::Draw(number) => validate_number(cx.clock, line, number)?,
            PhaseChange::End => line.ok_or(SkuRefusal::NoLine)?.head.ended,
            PhaseChange::Notice(text) => return self.set_notice(cx, sku, presale, text.as_deref()),
        };
        // Validation is done: change the state.
        let id = line.map(|line| line.id);
        if let Some(id) = id {
            self.freeze_if_due(cx, id);
        }
        match (change, id) {
            (PhaseChange::Set { terms, more, secret }, _) if !is_so => self.set_terms(cx, (sku, presale), terms, *more, secret),
            (PhaseChange::Draw(number), Some(id)) if !is_so => self.draw(cx, id, Some(&*number)),
            (PhaseChange::End, Some(id)) if !is_so => self.end_line(cx, id),
            _ => {}
        }
        Ok(SkuDone { sku, version, replayed: is_so, index: cx.index })
    }

    /// Closes the draw to new tickets if its time has come, and returns whether it did. Runs before every new ticket is issued, so that no
    /// late joiner enters a draw that is due but not yet processed.
    pub(super) fn freeze_if_due(&mut self, cx: &mut EntryContext, id: LineId) -> bool {
        let Some(line) = self.lines.get(id).filter(|line| line.head.freezes_at().is_some_and(|at| at <= cx.clock)) else { return false };
        let draws_itself = line.head.terms.order.beacon().is_none();
        self.change_line(cx, id, |line| line.head.frozen = Some(line.head.joined));
        self.watch_draw(id);
        if draws_itself {
            self.draw(cx, id, None);
        }
        true
    }

    /// Validates new terms for the line of a presale or of the SKU itself, which is None for a new line. Returns true if it already has them.
    fn validate_terms(
        &self,
        clock: Stamp,
        sku: &Sku,
        (presale, line): (Option<&str>, Option<&WaitingLine>),
        terms: &LineTerms,
    ) -> Result<bool, SkuRefusal> {
        let head = line.map(|line| &line.head);
        if !terms.is_in_bounds(self.params()) || head.is_none() && self.lines.is_full() {
            return Err(SkuRefusal::OutOfBounds);
        }
        let reorders = head.is_none_or(|head| head.terms.order != terms.order);
        if head.is_some_and(|head| head.ended || head.joined > 0 && (reorders || terms.max_quantity < head.terms.max_quantity)) {
            return Err(SkuRefusal::LineFixed);
        }
        if reorders && terms.order.draw_at().is_some_and(|at| at <= clock) {
            return Err(SkuRefusal::DrawPast);
        }
        self.validate_line_by_sales(sku)?;
        self.validate_line_by_maps(sku)?;
        if presale.is_some() && presales::named(sku, presale).is_none() {
            return Err(SaleRefusal::UnknownPresale.into());
        }
        if reorders && self.number_for(sku.id, presale) >= MAX_LINES_OF_SKU {
            return Err(SaleRefusal::TooManyLines.into());
        }
        self.validate_together(sku, presale, terms, &sku.settings)?;
        Ok(head.is_some_and(|head| head.terms == *terms))
    }

    /// Like [`validate_terms`](Self::validate_terms), for the terms `more`.
    fn validate_more_terms(
        &self,
        sku: &Sku,
        (presale, line): (Option<&str>, Option<&WaitingLine>),
        terms: &LineTerms,
        more: &MoreTerms,
    ) -> Result<bool, SkuRefusal> {
        let offer_ttl = more.waiting_list.and_then(|list| list.offer_ttl);
        if !more.is_in_bounds(terms, presale.is_some()) || offer_ttl.is_some_and(|ttl| ttl == Millis(0) || ttl > self.params().max_hold_ttl)
        {
            return Err(SkuRefusal::OutOfBounds);
        }
        self.validate_under(Some(sku.id), &more.ranking)?;
        // Stopping the joins after the first ones would keep others out of their draw.
        let is_fixed = |line: &WaitingLine| {
            let stops_joins = more.joins_at > Some(self.clock) && more.joins_at != line.phase.terms.joins_at;
            line.head.joined > 0 && (stops_joins || line.phase.list.began.is_some() && more.waiting_list.is_none())
        };
        if line.is_some_and(is_fixed) { Err(SkuRefusal::LineFixed) } else { Ok(line.is_some_and(|line| line.phase.terms == *more)) }
    }

    /// The number of a new line. It is new unless the line takes the place of one that gave out no ticket.
    fn number_for(&self, sku: SkuId, presale: Option<&str>) -> u8 {
        match self.lines.named(sku, presale) {
            Some(line) if line.head.joined == 0 => line.id.number,
            None if presale.is_none() => 0,
            _ => self.lines.of(sku).next_back().map_or(0, |last| last.id.number) + 1,
        }
    }

    fn set_terms(
        &mut self,
        cx: &mut EntryContext,
        (sku, presale): (SkuId, Option<&str>),
        terms: LineTerms,
        more: MoreTerms,
        secret: DrawSecret,
    ) {
        self.set_mode(cx, &[sku], Mode::Pooled);
        let old = self.lines.named(sku, presale);
        let kept = old.filter(|line| !line.head.ended && line.head.terms.order == terms.order).map(|line| line.id);
        let id = kept.unwrap_or_else(|| LineId { sku, number: self.number_for(sku, presale) });
        if kept.is_none() {
            // Nobody waits, so start afresh with the new draw secret. A draw without participants may have published the old secret.
            let (head, phase) = (Head::new(terms.clone(), secret), LinePhase { presale: presale.map(Box::from), ..LinePhase::default() });
            let line =
                WaitingLine { notice: old.and_then(|line| line.notice.clone()), ..WaitingLine::new(id, head, phase, *self.secret()) };
            if let Some(old) = old.map(|line| line.id) {
                self.lines.remove_line(old);
            }
            self.lines.by_id.insert(id, Arc::new(line));
        }
        self.change_line(cx, id, |line| {
            if line.phase.terms.waiting_list.is_none() || more.waiting_list.is_none() {
                line.phase.list = ListState::new(more.waiting_list.is_some() && line.head.served > 0);
            }
            (line.head.terms, line.phase.terms) = (terms, more);
        });
        if presale.is_some() {
            self.follow_opening(sku);
        }
    }

    fn end_line(&mut self, cx: &mut EntryContext, id: LineId) {
        let (secret, mut places) = (*self.secret(), None);
        self.change_line(cx, id, |line| {
            line.head.ended = true;
            let empty = WaitingLine::new(id, line.head.clone(), line.phase.clone(), secret);
            places = Some(std::mem::replace(line, empty).places);
        });
        self.lines.discarded.extend(places);
    }

    fn draw(&mut self, cx: &mut EntryContext, id: LineId, number: Option<&str>) {
        let Some(&Head { secret: DrawSecret(secret), roll, joined, frozen: Some(frozen), .. }) = self.lines.get(id).map(|line| &line.head)
        else {
            return;
        };
        planted!(CountLateJoiners => let frozen = joined);
        let seed = draw_seed(&secret, &roll, number.unwrap_or_default());
        let drawn = Drawn { secret, number: number.map(Box::from), seed, index: cx.index, stamp: cx.clock };
        self.change_line(cx, id, |line| {
            (line.head.frozen, line.head.drawn) = (Some(frozen), Some(drawn));
            line.turns = line.head.turns();
        });
        if number.is_some() {
            self.watch_delay(id);
        }
        cx.record(match self.presale_of_line(id) {
            Some(presale) => EventKind::PresaleDrawn { sku: id.sku, presale: presale.into(), count: frozen, seed },
            None => EventKind::Drawn { sku: id.sku, count: frozen, seed },
        });
    }
}

/// Validates the beacon number for a draw. Returns true if the line was already drawn with this number.
fn validate_number(clock: Stamp, line: Option<&WaitingLine>, number: &str) -> Result<bool, SkuRefusal> {
    if !is_beacon_text(number) {
        return Err(SkuRefusal::OutOfBounds);
    }
    let head = line.map(|line| &line.head).filter(|head| !head.ended).ok_or(SkuRefusal::NoLine)?;
    let order = &head.terms.order;
    let at = order.beacon().and(order.draw_at()).ok_or(SkuRefusal::NoBeacon)?;
    match &head.drawn {
        Some(drawn) if drawn.number.as_deref() == Some(number) => Ok(true),
        Some(_) => Err(SkuRefusal::LineFixed),
        None if clock < at => Err(SkuRefusal::DrawEarly { at }),
        None => order.format().filter(|format| !format.allows(number)).map_or(Ok(false), |format| Err(SkuRefusal::Misspelled { format })),
    }
}
