//! The model's sales and presales, and how it decides whether to refuse an order's lines.

use super::*;

impl Model {
    /// Whether `sku` is `sale` or lies under it, retired or not.
    pub(super) fn lies_in(&self, sku: SkuId, sale: SkuId) -> bool {
        let kept = self.skus.get(sku.0 as usize).filter(|sku| !sku.removed || sku.retired);
        sku == sale || kept.and_then(|sku| sku.sale).is_some_and(|above| self.lies_in(above, sale))
    }

    pub(crate) fn under(&self, sale: SkuId) -> impl Iterator<Item = SkuId> {
        (0..).map(SkuId).take(self.skus.len()).filter(move |sku| *sku != sale && self.existing(*sku).is_some() && self.lies_in(*sku, sale))
    }

    /// The most units that orders could still get of a SKU. Computed by simulating their sale, one unit at a time.
    pub(crate) fn obtainable(&self, of: SkuId) -> u64 {
        let ids = || (0..).map(SkuId).take(self.skus.len());
        let mut free: Vec<u64> = ids().map(|sku| self.pool(sku) + self.sliced(sku)).collect();
        let mut sold = 0;
        let is_shut = |goods| self.under(of).any(|sku| self.lies_in(goods, sku) && self.is_closed(sku));
        for goods in ids().filter(|sku| self.lies_in(*sku, of) && self.existing(*sku).is_some_and(|sku| !sku.is_sale) && !is_shut(*sku)) {
            let path: Vec<usize> = ids().filter(|sale| self.lies_in(goods, *sale)).map(|sale| sale.0 as usize).collect();
            while path.iter().all(|at| free[*at] > 0) {
                for at in &path {
                    free[*at] -= 1;
                }
                sold += 1;
            }
        }
        sold
    }

    /// Whether a SKU of these order lines, or a sale above one, has not opened yet, so that only a presale can admit the order.
    pub(super) fn is_before_opening(&self, lines: &[OrderLine]) -> bool {
        let path = |line: &OrderLine| std::iter::successors(self.existing(line.sku), |sku| self.existing(sku.sale?));
        lines.iter().flat_map(path).any(|sku| sku.settings.opens_at > Some(self.clock))
    }

    fn existing(&self, sku: SkuId) -> Option<&ModelSku> {
        self.skus.get(sku.0 as usize).filter(|sku| !sku.removed)
    }

    /// Moves a SKU into or out of a sale, or replaces its presales.
    pub(super) fn arrange(&mut self, index: LogIndex, patch: &PatchSku, options: &SkuOptions) -> Result<SkuDone, SkuRefusal> {
        if self.level < Level::L7_SALES {
            return Err(SkuRefusal::OutOfBounds);
        }
        let id = patch.sku;
        let sku = self.existing(id).ok_or(SkuRefusal::Unknown)?;
        let (sale, presales) = match options.iter().next() {
            Some(SkuOption::InSale(sale)) => (*sale, sku.presales.clone()),
            Some(SkuOption::Presales(presales)) => (sku.sale, presales.clone()),
            other => unreachable!("{other:?} is not drawn"),
        };
        if presales.iter().any(|it| it.closes_at == Some(it.opens_at) || it.up_to == Some(0) || it.per_buyer_limit == Some(0)) {
            return Err(SkuRefusal::OutOfBounds);
        }
        if sale != sku.sale {
            match sale.map(|sale| (sale, self.existing(sale))) {
                Some((_, None)) => return Err(SkuRefusal::Unknown),
                Some((sale, Some(target))) if !target.is_sale => return Err(SaleRefusal::NotASale { sku: sale }.into()),
                Some((sale, _)) if self.lies_in(sale, id) => return Err(SaleRefusal::Circle.into()),
                _ if sku.is_sale => return Err(SaleRefusal::SaleMoves.into()),
                _ if self.held(id) + self.confirmed(id) > 0 => {
                    return Err(SkuRefusal::InUse { held: self.held(id), confirmed: self.confirmed(id) });
                }
                _ => {}
            }
        }
        if sale.is_some() && !presales.is_empty() {
            return Err(SaleRefusal::PresaleInSale.into());
        }
        if presales.iter().any(|presale| Some(presale.opens_at) >= sku.settings.opens_at) {
            return Err(SaleRefusal::PresaleWithoutOpening.into());
        }
        let sku = self.live(id)?;
        if sale != sku.sale {
            sku.mode = Mode::Pooled;
            sku.slices.clear();
        }
        (sku.sale, sku.presales, sku.version) = (sale, presales, Version(sku.version.0 + 1));
        Ok(SkuDone { sku: id, version: sku.version, replayed: false, index })
    }

    /// Collects the refusals of the ordered SKUs and of all sales above them, and returns the one with the lowest precedence number.
    /// `hours` is the order's stamp and the name of its presale. A late confirm has no stamp.
    pub(super) fn lines_refusal(
        &self,
        hours: (Option<Stamp>, Option<&str>),
        session: SessionId,
        buyer: &str,
        lines: &[OrderLine],
    ) -> Option<Refusal> {
        let mut asked: Vec<(SkuId, u64)> = lines.iter().map(|line| (line.sku, line.units.into())).collect();
        for line in lines {
            for sale in std::iter::successors(Some(line.sku), |sku| self.existing(*sku)?.sale).skip(1) {
                let units = lines.iter().filter(|line| self.lies_in(line.sku, sale)).map(|line| u64::from(line.units)).sum();
                asked.push((sale, units));
            }
        }
        let causes = asked.iter().enumerate().filter_map(|(at, &(id, units))| {
            let causes = match self.existing(id) {
                None => vec![(0, Refusal::UnknownSku { sku: id })],
                Some(sku) if sku.is_sale && at < lines.len() => vec![(0, Refusal::NotGoods { sku: id })],
                Some(_) => self.causes(hours, session, buyer, id, units),
            };
            causes.into_iter().min_by_key(|(rank, _)| *rank).map(|(rank, refusal)| (rank, refusal, id))
        });
        let causes: Vec<(u8, Refusal, SkuId)> = causes.collect();
        let is_overruled = |&(rank, _, id): &(u8, Refusal, SkuId)| {
            let mut on_its_path = causes.iter().filter(|(_, _, other)| self.lies_in(id, *other) || self.lies_in(*other, id));
            on_its_path.any(|&(other_rank, _, other)| match (rank, other_rank) {
                (1, 1) => self.skus[other.0 as usize].settings.opens_at > self.skus[id.0 as usize].settings.opens_at,
                (5, 5 | 6) => self.pool(other) < self.pool(id),
                _ => false,
            })
        };
        causes.iter().filter(|cause| !is_overruled(cause)).min_by_key(|(rank, ..)| *rank).map(|(_, refusal, _)| *refusal)
    }

    fn causes(&self, hours: (Option<Stamp>, Option<&str>), session: SessionId, buyer: &str, id: SkuId, units: u64) -> Vec<(u8, Refusal)> {
        let (sku, mut causes) = (&self.skus[id.0 as usize], Vec::new());
        let (bought, taken) = (self.buyer_units(buyer, id), self.held(id) + self.confirmed(id));
        let over = |limit: Option<u32>| {
            let limit = limit.filter(|&limit| bought + units > u64::from(limit))?;
            Some((3, Refusal::BuyerLimit { sku: id, limit, bought: u32::try_from(bought).expect("in range") }))
        };
        causes.extend(over(sku.settings.per_buyer_limit));
        if hours.0.is_some_and(|clock| sku.stopped || sku.settings.closes_at.is_some_and(|closes_at| clock >= closes_at)) {
            causes.push((2, Refusal::Closed { sku: id }));
        }
        if let Some(opens_at) = sku.settings.opens_at.filter(|opens_at| self.clock < *opens_at) {
            let is_full = |presale: &Presale| presale.up_to.is_some_and(|most| taken + units > most);
            let full = (7, Refusal::PresaleFull { sku: id, opens_at });
            let mut begun = sku.presales.iter().filter(|presale| presale.opens_at <= self.clock);
            match hours {
                (Some(clock), name) => match begun.find(|it| Some(&*it.name) == name && it.closes_at.is_none_or(|at| clock < at)) {
                    Some(presale) => causes.extend(over(presale.per_buyer_limit).into_iter().chain(is_full(presale).then_some(full))),
                    None => causes.push((1, Refusal::NotOpen { sku: id, opens_at })),
                },
                (None, own) => {
                    let mut fitting = begun.filter(|it| !is_full(it) && over(it.per_buyer_limit).is_none());
                    let passes = if self.level < Level::L11_CHANGES {
                        sku.presales.is_empty() || fitting.next().is_some()
                    } else {
                        fitting.any(|it| Some(&*it.name) == own)
                    };
                    causes.extend((!passes).then_some((3, full.1)));
                }
            }
        }
        let own = self.pool(id) + sku.slices.get(&session).copied().unwrap_or_default();
        let available = self.pool(id) + self.sliced(id);
        if own < units && available >= units {
            causes.push((4, Refusal::Refilling { sku: id }));
        } else if own < units && available > 0 {
            causes.push((5, Refusal::InsufficientStock { sku: id, available }));
        } else if own < units {
            causes.push((6, Refusal::SoldOut { sku: id, is_final: self.held(id) == 0 }));
        }
        causes
    }
}
