//! Compares the orders of a file with the cluster. It finds those that the cluster has already, those that replace an order in the cluster,
//! and those that the cluster would refuse.
//!
//! Replacements are imported first, because another order may need a seat or unit that a replacement frees.

use std::collections::{HashMap, HashSet};
use std::io;

use holdfast_api::limits::MAX_LISTED_NAMES;
use holdfast_api::{Channel, ImportLookup, LineInfo, OrderInfo, OrderSearch, OrderStatus};
use holdfast_client::{Client, ClientError};

use super::entry::{Action, Entry, Spool};
use super::ledger::Ledger;
use super::limits::COMPARED_ORDERS;
use super::read::Orders;
use crate::failure::Failure;
use crate::output::word;
use crate::progress::Progress;

/// What an import will do.
pub(super) struct Plan {
    /// The orders, in the sequence in which they are imported.
    pub(super) entries: Spool,
    /// The number of replacements at the start of `entries`.
    pub(super) replacements: usize,
    pub(super) new: u64,
    pub(super) wrong: u64,
}

pub(super) struct Judge<'a> {
    client: &'a Client,
    source: &'a str,
    ledger: &'a mut Ledger,
    skips_wrong: bool,
    plan: Plan,
    /// For a sample of the file's new orders: whether an identical order was imported before. If most were, the file was probably imported
    /// with another `--source`.
    has_twin: Vec<bool>,
    /// For a sample of the file's ids that were imported before: whether the cluster's order has a different buyer than the file's. If most
    /// do, another shop's file was probably imported with the same `--source`.
    is_foreign: Vec<bool>,
    /// The orders of the cluster that the file replaces.
    replaced: HashSet<String>,
}

/// Maps each of the file's ids that the cluster knows to the cluster's order id.
pub(super) async fn known(client: &Client, source: &str, ids: &[String]) -> Result<HashMap<String, String>, ClientError> {
    let mut known = HashMap::new();
    for ids in ids.chunks(MAX_LISTED_NAMES) {
        let found = client.known_imports(&ImportLookup::new(source, ids.to_vec())).await?;
        known.extend(found.known.into_iter().map(|known| (known.id, known.order)));
    }
    Ok(known)
}

impl<'a> Judge<'a> {
    pub(super) fn new(client: &'a Client, source: &'a str, ledger: &'a mut Ledger, skips_wrong: bool) -> io::Result<Self> {
        let plan = Plan { entries: Spool::new()?, replacements: 0, new: 0, wrong: 0 };
        Ok(Self { client, source, ledger, skips_wrong, plan, has_twin: Vec::new(), is_foreign: Vec::new(), replaced: HashSet::new() })
    }

    pub(super) async fn run(mut self, Orders { changes, mut others }: Orders) -> Result<Plan, Failure> {
        let progress = Progress::of_items("checking", Some(changes.count + others.count));
        let (mut changes, mut replacements) = (changes.entries()?, Vec::new());
        while let Some((entries, known)) = self.next_chunk(&mut changes).await? {
            for mut entry in entries {
                match self.replaced(&mut entry, &known).await? {
                    Some(old) => replacements.push((entry, old)),
                    None => others.push(&entry)?,
                }
            }
        }
        progress.add(replacements.len());
        self.replace(replacements).await?;
        let mut others = others.entries()?;
        while let Some((entries, known)) = self.next_chunk(&mut others).await? {
            progress.add(entries.len());
            for mut entry in entries {
                if let Some(order) = known.get(&entry.id) {
                    self.mark_known(&mut entry, order).await?;
                } else if entry.action == Action::New {
                    self.take(&mut entry).await?;
                }
                self.add(entry)?;
            }
        }
        self.check_source().map(|()| self.plan)
    }

    /// Reads the next chunk of `entries`, or `None` at the end. Also returns a map from the file's ids to the cluster's order ids, for
    /// those orders and the orders that they replace, as far as the cluster has them.
    async fn next_chunk(
        &self,
        entries: &mut impl Iterator<Item = io::Result<Entry>>,
    ) -> Result<Option<(Vec<Entry>, HashMap<String, String>)>, Failure> {
        let entries: Vec<Entry> = entries.take(MAX_LISTED_NAMES).collect::<Result<_, _>>()?;
        let ids = entries.iter().flat_map(|entry| [&entry.id].into_iter().chain(entry.earlier.iter().map(|earlier| &earlier.id)));
        let ids: Vec<String> = ids.filter(|id| !id.is_empty()).cloned().collect();
        let known = known(self.client, self.source, &ids).await.map_err(Failure::of_newer_call)?;
        Ok((!entries.is_empty()).then_some((entries, known)))
    }

    /// Finds the confirmed order in the cluster that `entry` replaces, if there is one.
    ///
    /// `entry` may also have replaced orders that exist only in the file, and are not imported. If `entry` has no payment id, it takes the
    /// newest of their payment ids.
    async fn replaced(&self, entry: &mut Entry, known: &HashMap<String, String>) -> Result<Option<OrderInfo>, Failure> {
        let chain = std::mem::take(&mut entry.earlier);
        let lacking = chain.iter().take_while(|earlier| !known.contains_key(&earlier.id));
        entry.payment = entry.payment.take().or_else(|| lacking.into_iter().find_map(|earlier| earlier.payment.clone()));
        let Some(id) = chain.iter().find_map(|earlier| known.get(&earlier.id)).filter(|_| !known.contains_key(&entry.id)) else {
            return Ok(None);
        };
        let (action, why) = match self.order(id).await? {
            Some(old) if old.status == OrderStatus::Confirmed && !old.erased => return Ok(Some(old)),
            Some(old) if old.status == OrderStatus::Held => (Action::Wrong, "is held: confirm it first".to_owned()),
            Some(OrderInfo { replaced_by: Some(next), .. }) => (Action::Skipped, format!("was replaced by {next} meanwhile")),
            Some(old) if old.status == OrderStatus::Confirmed => (Action::Skipped, "is of an erased buyer, and stays as it is".to_owned()),
            Some(old) => (Action::Skipped, format!("is {}. To enter it all the same, empty its cell under \"replaces\"", old.status)),
            None => (Action::Skipped, "is no longer in the history".to_owned()),
        };
        entry.settle(action, format!("it replaces {id}, which {why}"));
        Ok(None)
    }

    /// Plans the replacements, oldest first, and checks each against the remaining units and seats. A replacement that does not fit yet is
    /// tried again after the others.
    async fn replace(&mut self, mut waiting: Vec<(Entry, OrderInfo)>) -> Result<(), Failure> {
        waiting.sort_by_key(|(entry, _)| entry.placed_at);
        loop {
            let (before, mut rest) = (waiting.len(), Vec::new());
            for (mut entry, old) in waiting {
                self.ledger.prepare(self.client, &[&entry.lines[..], &old.lines].concat()).await?;
                let live: Vec<LineInfo> = old.lines.iter().filter(|line| !old.retired.contains(&line.sku)).cloned().collect();
                let twice = self.replaced.contains(&old.id).then(|| Err(format!("another row replaces {} too", old.id)));
                if let Err(fault) = twice.unwrap_or_else(|| self.ledger.take(&entry.lines, Some(&live))) {
                    entry.settle(Action::Wrong, fault);
                    rest.push((entry, old));
                    continue;
                }
                entry.settle(Action::New, format!("replaces {}", old.id));
                entry.replaces = Some(old.id.clone());
                self.replaced.insert(old.id);
                self.plan.replacements += 1;
                self.add(entry)?;
            }
            if rest.len() == before {
                return Ok(rest.into_iter().try_for_each(|(entry, _)| self.add(entry))?);
            }
            waiting = rest;
        }
    }

    async fn take(&mut self, entry: &mut Entry) -> Result<(), Failure> {
        if self.has_twin.len() < COMPARED_ORDERS && (entry.reference.is_some() || entry.payment.is_some() || entry.placed_at.is_some()) {
            let mut query = OrderSearch::default();
            (query.buyer, query.reference) = (Some(entry.buyer.clone()), entry.reference.clone());
            let is_twin = |order: &OrderInfo| {
                let has_texts = (&order.reference, &order.payment) == (&entry.reference, &entry.payment);
                // A payment id identifies the order well enough. Compare times only without one, because they differ if the earlier import
                // used another `--time-zone`.
                let has_time = entry.payment.is_some() || order.placed_at == entry.placed_at;
                let has_skus = order.lines.iter().all(|line| entry.lines.iter().any(|own| own.sku == line.sku));
                has_texts && has_time && has_skus && order.channel == Some(Channel::Import) && order.retired.is_empty()
            };
            self.has_twin.push(self.client.search_orders(&query).await.is_ok_and(|page| page.orders.iter().any(is_twin)));
        }
        self.ledger.prepare(self.client, &entry.lines).await?;
        if let Err(fault) = self.ledger.take(&entry.lines, None) {
            entry.settle(Action::Wrong, fault);
        }
        Ok(())
    }

    /// Marks an order as already imported. Adds a note if the file now shows it as unpaid, because an import never cancels an order.
    async fn mark_known(&mut self, entry: &mut Entry, order: &str) -> Result<(), Failure> {
        let (was, is_imported) = (entry.action, order != entry.id);
        entry.order = Some(order.to_owned());
        entry.settle(Action::Exists, "");
        if is_imported && was == Action::Unpaid && !self.replaced.contains(order) {
            if self.order(order).await?.is_some_and(|order| order.status == OrderStatus::Confirmed) {
                entry.add_note(&format!("it is no longer paid in the file, but confirmed here: `holdfast order cancel {order}`"));
            }
        } else if is_imported && was == Action::New && self.is_foreign.len() < COMPARED_ORDERS {
            let order = self.order(order).await?;
            self.is_foreign.push(order.is_some_and(|order| !order.erased && order.buyer != entry.buyer));
        }
        Ok(())
    }

    /// Reads an order from the cluster. `None` if the order is no longer in the history.
    async fn order(&self, id: &str) -> Result<Option<OrderInfo>, ClientError> {
        match self.client.order_info(id).await {
            Err(ClientError::Refused(problem)) if matches!(problem.status, 404 | 410) => Ok(None),
            read => read.map(Some),
        }
    }

    fn add(&mut self, mut entry: Entry) -> io::Result<()> {
        if entry.action == Action::Wrong && self.skips_wrong {
            entry.settle(Action::Skipped, format!("wrong: {}", entry.note));
        }
        self.plan.new += u64::from(entry.action == Action::New);
        self.plan.wrong += u64::from(entry.action == Action::Wrong);
        self.plan.entries.push(&entry)
    }

    /// Fails if `--source`, the name of the shop that the file comes from, seems wrong. Imported orders are recognized by source and id. So
    /// a new name for the same shop would import its orders twice, and one name for two shops would skip orders with equal ids.
    fn check_source(&self) -> Result<(), Failure> {
        let (most, source) = (|found: &[bool]| 2 * found.iter().filter(|is_so| **is_so).count() > found.len(), word(self.source));
        let fault = if most(&self.has_twin) {
            format!("its orders were imported before, but not with --source {source} and these ids: use the options of that import")
        } else if most(&self.is_foreign) && self.source != super::OWN_SOURCE {
            format!(
                "--source {source} has these ids for orders of other buyers: give another shop a name of its own, or see --buyer-column"
            )
        } else {
            return Ok(());
        };
        Err(Failure::Failed(format!("{fault}. Nothing was changed")))
    }
}
