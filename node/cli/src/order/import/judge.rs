//! Compares the orders of a file with the cluster. It finds those that the cluster has already, those that replace an order in the cluster,
//! and those that the cluster would refuse.
//!
//! Replacements are imported first, because another order may need a seat or unit that a replacement frees.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::io;

use clap::ValueEnum;
use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use holdfast_api::limits::{MAX_CHAIN_ORDERS, MAX_LISTED_NAMES};
use holdfast_api::{ImportLookup, LineInfo, OrderInfo, OrderStatus};
use holdfast_client::{Client, ClientError};

use super::ImportArgs;
use super::compare::differences;
use super::entry::{Action, Entry, Spool};
use super::ledger::Ledger;
use super::places::{Places, Share};
use super::present::Present;
use super::read::Orders;
use crate::failure::Failure;
use crate::limits::READS_AT_ONCE;
use crate::output::word;
use crate::progress::Progress;

/// What an import will do.
pub(super) struct Plan {
    /// The orders, in the sequence in which they are imported.
    pub(super) entries: Spool,
    /// The number of replacements at the start of `entries`.
    pub(super) replacements: usize,
    pub(super) new: u64,
    /// The number of wrong orders and doubles, each of which stops the import.
    pub(super) wrong: u64,
    pub(super) remarks: Vec<String>,
    /// The top sale of all orders, if they have only one.
    pub(super) sale: Option<String>,
}

/// What to do with orders that the cluster seems to have under another source or id.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum Doubles {
    Skip,
    Enter,
}

pub(super) struct Judge<'a> {
    client: &'a Client,
    source: &'a str,
    /// Whether Holdfast has written the file.
    is_own: bool,
    ledger: &'a mut Ledger,
    args: &'a ImportArgs,
    plan: Plan,
    present: Present,
    places: Places,
    /// How many more of the known orders have another buyer here than have the same.
    foreign: i64,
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
    pub(super) fn new(
        client: &'a Client,
        (source, is_own): (&'a str, bool),
        ledger: &'a mut Ledger,
        args: &'a ImportArgs,
    ) -> io::Result<Self> {
        let plan = Plan { entries: Spool::new()?, replacements: 0, new: 0, wrong: 0, remarks: Vec::new(), sale: None };
        // The orders that a restore has left out may be offers of the line, which their winners had lowered or changed.
        let places = Places::new(args.places.unwrap_or(if is_own { Share::End } else { Share::Lower }));
        Ok(Self { client, source, is_own, ledger, args, plan, present: Present::default(), places, foreign: 0, replaced: HashSet::new() })
    }

    pub(super) async fn run(mut self, Orders { changes, mut others, .. }: Orders) -> Result<Plan, Failure> {
        let progress = Progress::of_items("checking", Some(changes.count + others.count));
        let (mut changes, mut replacements) = (changes.entries()?, Vec::new());
        while let Some((entries, known)) = self.next_chunk(&mut changes, true).await? {
            for mut entry in entries {
                match self.replaced(&mut entry, &known).await? {
                    Some(old) => replacements.push((entry, old)),
                    None => others.push(&entry)?,
                }
            }
        }
        progress.add(replacements.len());
        self.replace(replacements).await?;
        let mut others = self.survey(others).await?.entries()?;
        let (mut doubtful, mut has_known) = (Spool::new()?, false);
        // Look the ids up again if there are strangers: another run of this import may have entered them during the survey.
        while let Some((mut entries, _)) = self.next_chunk(&mut others, self.present.has_strangers()).await? {
            progress.add(entries.len());
            for entry in &mut entries {
                self.find_double(entry);
            }
            let compared: Vec<_> = stream::iter(entries).map(|entry| self.compare(entry)).buffered(READS_AT_ONCE).try_collect().await?;
            for (entry, foreign) in compared {
                self.foreign += foreign;
                has_known |= entry.order.is_some();
                let is_skipping = entry.action == Action::New && self.args.doubles == Some(Doubles::Skip);
                if is_skipping && self.present.exchanged_for(&entry).is_some() {
                    doubtful.push(&entry)?;
                } else {
                    self.take(entry).await?;
                }
            }
        }
        self.settle_strangers(doubtful, has_known).await?;
        self.plan.remarks.extend(self.places.remark());
        self.check_source().map(|()| self.plan)
    }

    /// Deals with the strangers that no order has doubled. One of the `doubtful` orders may be such a stranger with other items. They are
    /// listed only if the file has known orders, because a file with only the newest orders would lack them all.
    async fn settle_strangers(&mut self, doubtful: Spool, has_known: bool) -> Result<(), Failure> {
        let present = std::mem::take(&mut self.present);
        for entry in doubtful.entries()? {
            let mut entry = entry?;
            if let Some(order) = present.exchanged_for(&entry) {
                entry.settle(Action::Wrong, format!("it may be {order} after an exchange. If not, import it alone with --doubles enter"));
            }
            self.take(entry).await?;
        }
        let lacking = "Some history is dropped or lost. Its orders are recognized only by their source and id.";
        self.plan.remarks.extend(present.lacks_history.then(|| lacking.to_owned()));
        for order in present.missed().filter(|_| has_known) {
            let note = "the file lacks this imported order, so it is of another source or no longer paid".into();
            self.add(Entry { action: Action::Missing, order: Some(order), note, ..Entry::default() })?;
        }
        Ok(())
    }

    /// Gives each entry the cluster's order for its id, and then reads the orders of their sales.
    async fn survey(&mut self, entries: Spool) -> Result<Spool, Failure> {
        let (mut entries, mut surveyed, mut skus) = (entries.entries()?, Spool::new()?, BTreeSet::new());
        while let Some((chunk, _)) = self.next_chunk(&mut entries, true).await? {
            for mut entry in chunk {
                entry.order.as_ref().inspect(|order| self.present.claim(order));
                skus.extend(entry.lines.iter().map(|line| &line.sku).filter(|sku| self.ledger.top(sku).is_some()).cloned());
                self.ledger.complete_journeys(&mut entry.lines);
                surveyed.push(&entry)?;
            }
        }
        for order in &self.replaced {
            self.present.claim(order);
        }
        let sales: BTreeSet<String> = skus.iter().filter_map(|sku| self.ledger.top(sku)).map(str::to_owned).collect();
        self.plan.sale = sales.first().filter(|_| sales.len() == 1).cloned();
        self.present.skus = (self.args.doubles != Some(Doubles::Skip)).then_some(skus);
        for sale in sales {
            self.present.read(self.client, sale, self.is_own).await?;
        }
        Ok(surveyed)
    }

    /// Reads the next chunk of `entries`, or `None` at the end. With `looks_up`, each gets its order if the cluster has it. The map then has
    /// the cluster's order for each of their ids, and for those of the orders that they replace.
    async fn next_chunk(
        &self,
        entries: &mut impl Iterator<Item = io::Result<Entry>>,
        looks_up: bool,
    ) -> Result<Option<(Vec<Entry>, HashMap<String, String>)>, Failure> {
        let mut entries: Vec<Entry> = entries.take(MAX_LISTED_NAMES).collect::<Result<_, _>>()?;
        let ids =
            entries.iter().flat_map(|it| [&it.id].into_iter().chain(&it.other_id).chain(it.earlier.iter().map(|earlier| &earlier.id)));
        let ids: Vec<String> = ids.filter(|id| looks_up && !id.is_empty()).cloned().collect();
        let known = known(self.client, self.source, &ids).await?;
        for entry in entries.iter_mut().filter(|_| looks_up) {
            entry.order = known.get(&entry.id).or_else(|| known.get(entry.other_id.as_ref()?)).cloned();
        }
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

    /// Adds an entry to the plan. A new order takes its units in the ledger.
    async fn take(&mut self, mut entry: Entry) -> Result<(), Failure> {
        if entry.action == Action::New {
            self.ledger.prepare(self.client, &entry.lines).await?;
            match self.ledger.take(&entry.lines, None) {
                Ok(()) => self.places.take(self.client, self.ledger, &mut entry).await?,
                Err(fault) => entry.settle(Action::Wrong, fault),
            }
        }
        Ok(self.add(entry)?)
    }

    fn find_double(&mut self, entry: &mut Entry) {
        let is_wanted = matches!(
            (entry.action, self.args.doubles),
            (Action::New, None) | (Action::New | Action::Unpaid | Action::Wrong, Some(Doubles::Skip))
        );
        if is_wanted && entry.order.is_none() && self.present.has_strangers() {
            entry.order = self.present.doubled_by(entry);
            if entry.order.is_some() && self.args.doubles.is_none() {
                entry.settle(Action::Double, "it seems to be imported with another source or id");
            } else if entry.order.is_some() && entry.action == Action::New {
                entry.add_note("--doubles skip takes it for an order with another source or id");
            }
        }
    }

    /// Settles an entry whose order the cluster has. Also returns its share of `foreign`.
    async fn compare(&self, mut entry: Entry) -> Result<(Entry, i64), ClientError> {
        let Some(id) = entry.order.clone().filter(|_| entry.action != Action::Double) else { return Ok((entry, 0)) };
        let (is_paid, mut found, mut is_foreign) = (entry.action == Action::New, Vec::new(), false);
        // The cluster's own export may have rows that no import could enter, such as those of a retired SKU.
        let is_settled = self.replaced.contains(&id) || id == entry.id && entry.action == Action::Wrong;
        if !is_settled && !self.present.is_same(&entry, &id) {
            let Some(first) = self.order(&id).await? else {
                entry.settle(Action::Exists, "its history is dropped, so it was not compared");
                return Ok((entry, 0));
            };
            // In Holdfast's export a replaced order is not paid, and its replacement has rows of its own.
            let last = if self.is_own && !is_paid { first.clone() } else { self.newest(first.clone()).await? };
            found = differences(&entry, (&first, &last), &self.args.hints.choices);
            let has_payment = entry.payment.is_some() && entry.payment == first.payment;
            is_foreign = !has_payment
                && !found.is_empty()
                && [&first, &last].iter().all(|it| !it.erased && !it.buyer.eq_ignore_ascii_case(&entry.buyer));
            entry.order = Some(if found.is_empty() { id } else { last.id });
        }
        let (kinds, notes): (BTreeSet<_>, Vec<_>) = found.into_iter().unzip();
        entry.differences = kinds.into_iter().map(str::to_owned).collect();
        match (notes.is_empty(), is_paid) {
            (true, true) => entry.action = Action::Exists,
            (true, false) => entry.settle(Action::Exists, ""),
            (false, _) => entry.settle(Action::Differs, notes.join("; ")),
        }
        Ok((entry, i64::from(is_paid) * if is_foreign { 1 } else { -1 }))
    }

    /// The last order in the chain of replacements that begins with `order`.
    async fn newest(&self, mut order: OrderInfo) -> Result<OrderInfo, ClientError> {
        for _ in 0..MAX_CHAIN_ORDERS {
            let Some(next) = order.replaced_by.take() else { break };
            order = self.client.order_info(&next).await?;
        }
        Ok(order)
    }

    /// Reads an order from the cluster. `None` if the order is no longer in the history.
    async fn order(&self, id: &str) -> Result<Option<OrderInfo>, ClientError> {
        match self.client.order_info(id).await {
            Err(ClientError::Refused(problem)) if matches!(problem.status, 404 | 410) => Ok(None),
            read => read.map(Some),
        }
    }

    fn add(&mut self, mut entry: Entry) -> io::Result<()> {
        if entry.action == Action::Wrong && self.args.skip_wrong_lines {
            entry.settle(Action::Skipped, format!("wrong: {}", entry.note));
        }
        self.plan.new += u64::from(entry.action == Action::New);
        self.plan.wrong += u64::from(matches!(entry.action, Action::Wrong | Action::Double));
        self.plan.entries.push(&entry)
    }

    /// Fails if another shop's file seems to have had the same `--source`. Its ids would keep orders of this file out.
    fn check_source(&self) -> Result<(), Failure> {
        if self.foreign <= 0 || self.source == super::OWN_SOURCE {
            return Ok(());
        }
        Err(Failure::Failed(format!(
            "--source {} has these ids for orders of other buyers: give another shop a name of its own, or see --buyer-column. Nothing was \
             changed",
            word(self.source)
        )))
    }
}
