//! `Line`: an operator sets a waiting line's terms, enters the beacon number for its draw, or ends the line. Each command is idempotent.

use std::sync::Arc;

use super::line::{Head, WaitingLine};
use crate::line::is_beacon_text;
use crate::planted::planted;
use crate::state::entry::EntryContext;
use crate::state::{Inventory, Sku};
use crate::{DrawSecret, Drawn, EventKind, LineCommand, LineTerms, Mode, SkuDone, SkuId, SkuRefusal, Stamp, draw_seed};

impl Inventory {
    pub(in crate::state) fn operate_line(&mut self, cx: &mut EntryContext, command: &LineCommand) -> Result<SkuDone, SkuRefusal> {
        let sku = command.sku();
        let record = self.skus.get(sku).ok_or(SkuRefusal::Unknown)?;
        let version = record.version;
        let is_so = match command {
            LineCommand::Set { terms, .. } => self.validate_terms(cx.clock, record, terms)?,
            LineCommand::Draw { number, .. } => self.validate_number(cx.clock, sku, number)?,
            LineCommand::End { .. } => self.lines.get(sku).ok_or(SkuRefusal::NoLine)?.head.ended,
        };
        // Validation is done: change the state.
        self.freeze_if_due(cx, sku);
        match command {
            _ if is_so => {}
            LineCommand::Set { terms, secret, .. } => self.set_terms(cx, sku, terms, *secret),
            LineCommand::Draw { number, .. } => self.draw(cx, sku, Some(number)),
            LineCommand::End { .. } => {
                let (secret, mut places) = (*self.secret(), None);
                self.change_line(cx, sku, |line| {
                    line.head.ended = true;
                    places = Some(std::mem::replace(line, WaitingLine::new(line.head.clone(), secret)).places);
                });
                self.lines.discarded.extend(places);
            }
        }
        Ok(SkuDone { sku, version, replayed: is_so, index: cx.index })
    }

    /// Closes the draw to new tickets if its time has come, and returns whether it did. Runs before every new ticket is issued, so that no
    /// late joiner enters a draw that is due but not yet processed.
    pub(super) fn freeze_if_due(&mut self, cx: &mut EntryContext, sku: SkuId) -> bool {
        let Some(line) = self.lines.get(sku).filter(|line| line.head.freezes_at().is_some_and(|at| at <= cx.clock)) else { return false };
        let draws_itself = line.head.terms.order.beacon().is_none();
        self.change_line(cx, sku, |line| line.head.frozen = Some(line.head.joined));
        self.watch_draw(sku);
        if draws_itself {
            self.draw(cx, sku, None);
        }
        true
    }

    /// Validates new terms for a line. Returns true if the line already has these terms.
    fn validate_terms(&self, clock: Stamp, sku: &Sku, terms: &LineTerms) -> Result<bool, SkuRefusal> {
        // A line that ended before anybody joined may be set up again, because no buyer relies on its terms.
        let head = self.lines.get(sku.id).map(|line| &line.head).filter(|head| !head.ended || head.joined > 0);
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
        self.validate_together(sku, terms, &sku.settings)?;
        Ok(head.is_some_and(|head| head.terms == *terms))
    }

    /// Validates the beacon number for a draw. Returns true if the line was already drawn with this number.
    fn validate_number(&self, clock: Stamp, sku: SkuId, number: &str) -> Result<bool, SkuRefusal> {
        if !is_beacon_text(number) {
            return Err(SkuRefusal::OutOfBounds);
        }
        let head = &self.lines.running(sku).ok_or(SkuRefusal::NoLine)?.head;
        let order = &head.terms.order;
        let at = order.beacon().and(order.draw_at()).ok_or(SkuRefusal::NoBeacon)?;
        match &head.drawn {
            Some(drawn) if drawn.number.as_deref() == Some(number) => Ok(true),
            Some(_) => Err(SkuRefusal::LineFixed),
            None if clock < at => Err(SkuRefusal::DrawEarly { at }),
            None => {
                order.format().filter(|format| !format.allows(number)).map_or(Ok(false), |format| Err(SkuRefusal::Misspelled { format }))
            }
        }
    }

    fn set_terms(&mut self, cx: &mut EntryContext, sku: SkuId, terms: &LineTerms, secret: DrawSecret) {
        self.set_mode(cx, &[sku], Mode::Pooled);
        if self.lines.get(sku).is_none_or(|line| line.head.ended || line.head.terms.order != terms.order) {
            // Nobody has joined, so start afresh with the new draw secret. A draw without participants may have published the old secret.
            let line =
                WaitingLine { notice: self.notice(sku).cloned(), ..WaitingLine::new(Head::new(terms.clone(), secret), *self.secret()) };
            self.lines.remove(sku);
            self.lines.by_sku.insert(sku, Arc::new(line));
        }
        self.change_line(cx, sku, |line| line.head.terms.clone_from(terms));
    }

    fn draw(&mut self, cx: &mut EntryContext, sku: SkuId, number: Option<&str>) {
        let Some(&Head { secret: DrawSecret(secret), roll, joined, frozen: Some(frozen), .. }) = self.lines.get(sku).map(|line| &line.head)
        else {
            return;
        };
        planted!(CountLateJoiners => let frozen = joined);
        let seed = draw_seed(&secret, &roll, number.unwrap_or_default());
        let drawn = Drawn { secret, number: number.map(Box::from), seed, index: cx.index, stamp: cx.clock };
        self.change_line(cx, sku, |line| {
            (line.head.frozen, line.head.drawn) = (Some(frozen), Some(drawn));
            line.turns = line.head.turns();
        });
        if number.is_some() {
            self.watch_delay(sku);
        }
        cx.record(EventKind::Drawn { sku, count: frozen, seed });
    }
}
