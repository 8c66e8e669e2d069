//! The model's batches and requests.

use super::*;

impl Model {
    pub(super) fn batch(&mut self, index: LogIndex, batch: &Batch<'_>) -> CommandOutcome {
        let found = self.sessions.iter().find(|(_, known)| known.id == batch.session).map(|(&node, _)| node);
        let applied = |result| CommandOutcome::Batch(BatchApplied { session: batch.session, node: found, seq: batch.seq, result });
        let Some(node) = found.filter(|node| self.sessions[node].open) else { return applied(BatchResult::Closed) };
        let last = self.sessions[&node].seq;
        if let Some(outcomes) = self.sessions[&node].last.clone().filter(|_| last == batch.seq) {
            return applied(BatchResult::Repeated(outcomes));
        }
        if batch.seq <= last {
            return applied(BatchResult::Outdated);
        }
        if batch.seq.0 > last.0 + 1 {
            return applied(BatchResult::Gap);
        }
        let judged = |request: &Request<'_>| {
            self.years.read = request.options().forgotten();
            let outcome = self.request(index, node, request);
            match (request.bare(), outcome) {
                (Request::Cancel(step), Outcome::Transitioned(Transitioned { changed: true, .. })) => self.note_cancel(index, step),
                (Request::CancelPart(part), Outcome::Transitioned(_)) => self.note_cancel(index, &part.step),
                _ => {}
            }
            outcome
        };
        let outcomes: Vec<Outcome> = batch.requests.iter().map(judged).collect();
        let outcomes = Arc::new(BatchOutcomes { index, stamp: self.clock, outcomes });
        let session = self.sessions.get_mut(&node).expect("known");
        session.seq = batch.seq;
        session.last = Some(outcomes.clone());
        applied(BatchResult::Judged(outcomes))
    }

    fn request(&mut self, index: LogIndex, node: NodeId, request: &Request<'_>) -> Outcome {
        let session = self.sessions[&node].id;
        match request {
            Request::Order(ask) => self.order(index, node, ask, &OrderOptions::NONE),
            Request::Confirm(step) => self.step(step, |model, at| model.confirm(session, at, step)),
            Request::Release(step) => self.step(step, |model, at| match model.orders[&at].status {
                Status::Held { .. } => Ok(Some(Status::Released)),
                Status::Released => Ok(None),
                status => Err(Refusal::OrderState { status }),
            }),
            Request::Cancel(step) => self.step(step, |model, at| match model.orders[&at].status {
                Status::Confirmed if model.is_too_old(at) => Err(Refusal::UnknownOrder),
                Status::Confirmed if !model.orders[&at].gone && !model.is_content(at, step) => Err(Refusal::UnknownOrder),
                Status::Confirmed => Ok(Some(Status::Cancelled)),
                Status::Cancelled => Ok(None),
                status => Err(Refusal::OrderState { status }),
            }),
            Request::Extend(step) => self.step(step, |model, at| match model.orders[&at].status {
                Status::Held { extended: true, .. } => Ok(None),
                Status::Held { until, .. } => {
                    let ttl = model.hold(&model.orders[&at].order.lines).unwrap_or(model.params.default_hold_ttl);
                    Ok(Some(Status::Held { until: until + ttl, extended: true }))
                }
                Status::Expired => Err(Refusal::HoldExpired { refund_required: false }),
                status => Err(Refusal::OrderState { status }),
            }),
            Request::Join(_) | Request::Leave { .. } | Request::ChangePlace(_) => unreachable!("lines have a model of their own"),
            Request::Return { sku, units } => {
                let Ok(known) = self.live(*sku) else { return Outcome::Returned { sku: *sku, units: 0 } };
                let had = known.slices.get(&session).copied().unwrap_or_default();
                let given = had.min(*units);
                known.slices.insert(session, had - given);
                known.slices.retain(|_, units| *units > 0);
                Outcome::Returned { sku: *sku, units: given }
            }
            _ if self.level < Level::L1_SHOPS => Outcome::Refused(Refusal::UnknownOrder),
            Request::With(_) if self.level < Level::L6_SAFEGUARDS => Outcome::Refused(Refusal::UnknownOrder),
            Request::With(with) if self.level < Level::L7_SALES && with.options.presale().is_some() => {
                Outcome::Refused(Refusal::UnknownOrder)
            }
            Request::OrderWith(with) | Request::With(with) => match (&with.request, with.options.payment()) {
                (Request::Order(ask), None) => self.order(index, node, ask, &with.options),
                (Request::Confirm(step), Some(payment)) => {
                    let outcome = self.request(index, node, &with.request);
                    self.pay(step.order, outcome, payment)
                }
                (Request::Cancel(_) | Request::CancelPart(_), None) => self.request(index, node, &with.request),
                other => unreachable!("{other:?} is not drawn"),
            },
            Request::ReleasePart(part) => self.part(part, false),
            Request::CancelPart(part) => self.part(part, true),
        }
    }

    /// Computes the outcome of a confirm that carries a payment id. `outcome` is what the same confirm would get without a payment id.
    fn pay(&mut self, order: OrderRef, outcome: Outcome, payment: &str) -> Outcome {
        if matches!(outcome, Outcome::Refused(Refusal::HoldExpired { .. })) {
            self.refunded.insert(order);
        }
        let Outcome::Transitioned(_) = outcome else { return outcome };
        let kept = self.payments.entry(order).or_insert_with(|| {
            self.positions += u16::from(!self.years.erased.contains(&order));
            payment.to_owned()
        });
        if kept == payment { outcome } else { Outcome::Refused(Refusal::OtherPayment) }
    }

    /// Finds the order that a step (a confirm, a release or the like) refers to. If the order's hold is past its deadline, expires it
    /// first.
    fn find(&mut self, step: &Transition<'_>) -> Result<OrderRef, Refusal> {
        if self.clock >= step.apply_before {
            return Err(Refusal::TooLate);
        }
        if let Some(read) = self.years.read.filter(|_| self.orders[&step.order].gone) {
            return self.recall(step, read);
        }
        let order = self.orders.get(&step.order).filter(|order| !order.gone).ok_or(Refusal::UnknownOrder)?;
        let at = step.order;
        self.expired_by_step = false;
        if matches!(order.status, Status::Held { until, .. } if until <= self.clock) {
            self.set(at, Status::Expired);
            self.expired_by_step = true;
            self.positions += 1;
        }
        let is_outdated = self.level >= Level::L1_SHOPS && step.content.is_some() && !self.is_content(at, step);
        if is_outdated { Err(Refusal::OrderChanged) } else { Ok(at) }
    }

    fn step(&mut self, step: &Transition<'_>, judge: impl FnOnce(&mut Self, OrderRef) -> Result<Option<Status>, Refusal>) -> Outcome {
        let at = match self.find(step) {
            Ok(at) => at,
            Err(refusal) => return Outcome::Refused(refusal),
        };
        match judge(self, at) {
            Ok(Some(status)) => {
                if matches!(status, Status::Held { .. }) {
                    self.orders.get_mut(&at).expect("known").status = status;
                } else {
                    self.set(at, status);
                }
                self.positions += 1;
                Outcome::Transitioned(Transitioned { order: at, status, changed: true })
            }
            Ok(None) => Outcome::Transitioned(Transitioned { order: at, status: self.orders[&at].status, changed: false }),
            Err(refusal) => Outcome::Refused(refusal),
        }
    }

    fn part(&mut self, part: &Part<'_>, cancels: bool) -> Outcome {
        let Some(content) = &part.step.content else { return Outcome::Refused(Refusal::UnknownOrder) };
        let key = (part.caller.to_string(), content.buyer.to_string(), part.key.to_string());
        let mut lines = part.lines.to_vec();
        lines.sort();
        if let Some((order, cancelled, known, _)) = self.returns.get(&key) {
            let is_same = (*order, *cancelled, known) == (part.step.order, cancels, &lines);
            return if is_same { Outcome::Replayed { order: *order } } else { Outcome::Refused(Refusal::KeyReused) };
        }
        match self.return_units_of(part, cancels) {
            Ok(status) => {
                self.positions += 1;
                self.returns.insert(key, (part.step.order, cancels, lines, self.clock));
                Outcome::Transitioned(Transitioned { order: part.step.order, status, changed: true })
            }
            Err(refusal) => Outcome::Refused(refusal),
        }
    }

    fn return_units_of(&mut self, part: &Part<'_>, cancels: bool) -> Result<Status, Refusal> {
        let at = self.find(&part.step)?;
        let ModelOrder { order, status, .. } = &self.orders[&at];
        match status {
            Status::Held { .. } if !cancels => {}
            Status::Confirmed if cancels && self.is_too_old(at) => return Err(Refusal::UnknownOrder),
            Status::Confirmed if cancels && self.years.erased.contains(&at) => return Err(Refusal::Erased),
            Status::Confirmed if cancels => {}
            status => return Err(Refusal::OrderState { status: *status }),
        }
        let mut left: BTreeMap<SkuId, u32> = order.lines.iter().map(|line| (line.sku, line.units)).collect();
        for line in &part.lines {
            let units = left.entry(line.sku).or_default();
            *units = units.checked_sub(line.units).ok_or(Refusal::MoreThanLeft { sku: line.sku, left: *units })?;
        }
        if left.values().all(|units| *units == 0) {
            let ended = if cancels { Status::Cancelled } else { Status::Released };
            self.set(at, ended);
            return Ok(ended);
        }
        let order = self.orders.get_mut(&at).expect("known");
        order.order.lines.iter_mut().for_each(|line| line.units = left[&line.sku]);
        order.order.lines.retain(|line| line.units > 0);
        Ok(order.status)
    }

    fn is_too_old(&self, at: OrderRef) -> bool {
        self.years.read.is_none() && self.clock >= self.orders[&at].since + self.params.cancel_window
    }

    fn is_content(&self, at: OrderRef, step: &Transition<'_>) -> bool {
        let order = &self.orders[&at].order;
        let name = if self.years.erased.contains(&at) { "" } else { &order.buyer };
        step.content.as_ref().is_some_and(|content| {
            (&*content.buyer, &content.lines, content.created, content.node) == (name, &order.lines, order.created, order.node)
        })
    }

    fn confirm(&mut self, session: SessionId, at: OrderRef, step: &Transition<'_>) -> Result<Option<Status>, Refusal> {
        let expired = Err(Refusal::HoldExpired { refund_required: true });
        let order = &self.orders[&at];
        match order.status {
            Status::Held { .. } => return Ok(Some(Status::Confirmed)),
            Status::Confirmed => return Ok(None),
            Status::Expired if self.refunded.contains(&at) => return expired,
            Status::Expired => {}
            status => return Err(Refusal::OrderState { status }),
        }
        let lines = order.order.lines.to_vec();
        let reacquires = |line: &OrderLine| {
            let sku = &self.skus[line.sku.0 as usize];
            !sku.removed && sku.settings.late_confirm == LateConfirm::Reacquire
        };
        // A late confirm needs the order's content. The request may carry it, or the state still has it because this very request expired
        // the order.
        let at_hand = self.is_content(at, step) || self.expired_by_step;
        if !at_hand || !lines.iter().all(reacquires) {
            return expired;
        }
        let buyer = order.order.buyer.to_string();
        match self.lines_refusal((None, self.presales.get(&at).map(String::as_str)), session, &buyer, &lines) {
            None => {
                self.draw(session, &lines);
                Ok(Some(Status::Confirmed))
            }
            Some(refusal @ Refusal::Refilling { .. }) => Err(refusal),
            Some(_) => expired,
        }
    }

    fn draw(&mut self, session: SessionId, lines: &[OrderLine]) {
        for line in lines {
            let slices = &mut self.skus[line.sku.0 as usize].slices;
            if let Some(units) = slices.get_mut(&session) {
                *units = units.saturating_sub(u64::from(line.units));
            }
            slices.retain(|_, units| *units > 0);
        }
    }

    fn hold(&self, lines: &[OrderLine]) -> Option<Millis> {
        lines.iter().map(|line| self.skus[line.sku.0 as usize].settings.hold_ttl).filter(|ttl| ttl.0 > 0).min()
    }

    fn order(&mut self, index: LogIndex, node: NodeId, ask: &OrderRequest<'_>, options: &OrderOptions) -> Outcome {
        let key = (ask.caller.to_string(), ask.buyer.to_string(), ask.key.to_string());
        let (hold_ttl, noted) = (options.hold_ttl(), [options.reference(), options.metadata()].map(|text| text.map(str::to_owned)));
        let is_noted = noted.iter().any(Option::is_some);
        let body = (ask.lines.to_vec(), ask.confirm, hold_ttl, noted);
        if let Some((order, known)) = self.keys.get(&key) {
            return if *known == body { Outcome::Replayed { order: *order } } else { Outcome::Refused(Refusal::KeyReused) };
        }
        let session = self.sessions[&node].id;
        if let Some(refusal) = self.order_refusal(session, ask, options.presale()) {
            return Outcome::Refused(refusal);
        }
        if let Some(ttl) = hold_ttl {
            let longest = |line: &OrderLine| (self.skus[line.sku.0 as usize].settings.longest_hold(), line.sku);
            let (most, sku) = ask.lines.iter().map(longest).reduce(|one, next| if next.0 < one.0 { next } else { one }).expect("a line");
            if ttl > most {
                return Outcome::Refused(Refusal::HoldTooLong { sku, most });
            }
        }
        let at = OrderRef { index, position: self.positions };
        self.positions += 1 + u16::from(is_noted || self.level >= Level::L12_CHAINS && self.is_before_opening(&ask.lines));
        let hold = if ask.confirm { None } else { hold_ttl.or_else(|| self.hold(&ask.lines)).filter(|ttl| ttl.0 > 0) };
        let status = hold.map_or(Status::Confirmed, |ttl| Status::Held { until: self.clock + ttl, extended: false });
        self.draw(session, &ask.lines);
        let order = Order {
            at,
            buyer: ask.buyer.as_ref().into(),
            lines: ask.lines.clone(),
            created: self.clock,
            node,
            key: KeyHash(0),
            previous: None,
        };
        let known = ModelOrder { order, status, since: self.clock, key: key.clone(), key_queued: None, gone_after: None, gone: false };
        self.orders.insert(at, known);
        self.presales.extend(options.presale().filter(|_| self.level >= Level::L11_CHANGES).map(|name| (at, name.to_owned())));
        self.keys.insert(key, (at, body));
        if status == Status::Confirmed {
            self.orders.get_mut(&at).expect("known").key_queued = Some(self.key_until(at));
        }
        Outcome::Accepted { order: at, status }
    }

    fn order_refusal(&self, session: SessionId, ask: &OrderRequest<'_>, presale: Option<&str>) -> Option<Refusal> {
        if self.clock >= ask.apply_before {
            return Some(Refusal::TooLate);
        }
        let of_buyer = self.keys.keys().filter(|(_, buyer, _)| *buyer == ask.buyer).count();
        if of_buyer >= self.params.max_orders_per_buyer as usize {
            return Some(Refusal::Capacity { of_buyer: true });
        }
        let keyless = self.orders.values().filter(|order| order.gone_after.is_some()).count();
        if (self.keys.len() + keyless) as u64 >= self.params.max_orders {
            return Some(Refusal::Capacity { of_buyer: false });
        }
        self.lines_refusal((Some(self.clock), presale), session, &ask.buyer, &ask.lines)
    }
}
