//! Checks a whole order log, for the inspection of a stopped node.

use std::io;
use std::sync::Arc;

use holdfast_inventory::{EventKind, LogIndex};

use crate::disk::frame::damaged;
use crate::limits::MARK_REGION;
use crate::orders::format::keys::{
    ALL_AUDIT_ENTRIES, ALL_CHANGES, ALL_MARK_LISTS, ALL_OPTIONS, ALL_PAGES, ALL_REDUCTIONS, ALL_REFERENCES, ALL_REFUNDS, ALL_SINGLE_MARKS,
    ALL_STATUSES, later_in, list_begins, log_position_of, mark_lists_from, page_begins, page_key, sku_key, sku_of, status_in,
};
use crate::orders::format::log_position::{LogPosition, Missing, Span, after};
use crate::orders::format::marks;
use crate::orders::format::names::LayerId;
use crate::orders::format::packs;
use crate::orders::format::pages::{Page, Puts, derive};
use crate::orders::format::seats::are_only_seats;
use crate::orders::format::statuses;
use crate::orders::format::statuses::ByOrder;
use crate::orders::layers::health::describe;
use crate::orders::layers::items::Items;
use crate::orders::layers::journal::Journal;
use crate::orders::shared::core::OrderCore;

/// The key ranges of the indexes of partial returns, options, references and audit entries.
const INDEXED: [(&[u8], &[u8]); 5] = [ALL_REDUCTIONS, ALL_OPTIONS, ALL_REFERENCES, ALL_AUDIT_ENTRIES, ALL_REFUNDS];

/// The check of one database.
struct Check<'a> {
    core: &'a OrderCore,
    items: &'a Items,
    /// The ranges for which the database claims to have all pages and their keys. Outside them, a crash may have left pages partly
    /// written.
    written: Vec<Span>,
}

impl OrderCore {
    /// Checks every layer. Fails with `InvalidData` if a layer is damaged, or was set aside as damaged when the log was opened.
    pub(crate) fn check_all(&self) -> io::Result<()> {
        let (packer, layers) = (self.packer(), self.layers());
        if let Some(loss) = self.losses.first() {
            return Err(damaged(loss));
        }
        Check { core: self, items: &layers.open, written: packer.written.spans() }.all()?;
        if let Some(file) = &layers.journal {
            check_journal(file.number, &Journal::of(Arc::clone(file), layers.spans_of_open(packer.written.spans()))?)?;
        }
        for closed in layers.waiting() {
            closed.journal.iter().try_for_each(|journal| check_journal(closed.number, journal))?;
            closed.items.iter().try_for_each(|items| Check { core: self, items, written: closed.spans.clone() }.all())?;
        }
        let named = |id: LayerId, error: io::Error| io::Error::new(error.kind(), format!("{}: {error}", id.name()));
        layers.volumes.iter().try_for_each(|volume| volume.check().map_err(|error| named(LayerId::Volume(volume.number), error)))
    }
}

/// Fails unless the journal has all its history, and each page can be decoded.
fn check_journal(number: u64, journal: &Journal) -> io::Result<()> {
    let lost: Vec<Missing> = journal.holes()?.iter().map(Missing::around).collect();
    if lost.is_empty() {
        journal.load()
    } else {
        Err(damaged(&describe(&LayerId::Journal(number).name(), "a record cannot be read", &lost)))
    }
}

impl Check<'_> {
    /// Checks the whole database. Fails with `InvalidData` if an item can't be read, or if an index and the pages disagree: an index key
    /// has no matching event, or an event in a completely written page has no index key. This covers the indexes of SKUs, partial returns,
    /// options, references and audit entries. A key may be stored in several forms at once, so every count includes the duplicates.
    fn all(&self) -> io::Result<()> {
        packs::check(&self.items.engine, &[])?;
        self.items.runs.check(&self.items.engine)?;
        let (mut from, mut singles, mut indexed) = ((LogIndex(0), 0), 0, 0);
        while let Some(next) = self.first_page_or_list(from)? {
            let region = next.0.0 / MARK_REGION;
            let Some(end) = (region + 1).checked_mul(MARK_REGION) else { return Err(damaged("a key names an impossible entry")) };
            let end = (LogIndex(end), 0);
            singles += self.check_region((LogIndex(region * MARK_REGION), 0), end, &mut indexed)?;
            from = end;
        }
        self.check_single_marks(singles)?;
        self.check_index(indexed)?;
        check_statuses(self.items)
    }

    /// The first log position at or after `from` at which a page or a list of SKU marks (a part of the index by SKU) begins.
    fn first_page_or_list(&self, from: LogPosition) -> io::Result<Option<LogPosition>> {
        let page = self.items.first_in(&page_key(from), ALL_PAGES.1)?;
        let list = self.items.first_in(&mark_lists_from(from), ALL_MARK_LISTS.1)?;
        let page = page.map(|(key, _)| page_begins(&key)).transpose()?;
        let list = list.map(|(key, _)| list_begins(&key)).transpose()?;
        Ok(page.into_iter().chain(list).min())
    }

    /// Checks that the pages in `from..end`, one region of `MARK_REGION` entries, agree with the index by SKU and have their other index
    /// keys. Returns how many SKU marks of these pages are stored as separate keys, and adds the number of the other keys to `indexed`.
    fn check_region(&self, from: LogPosition, end: LogPosition, indexed: &mut u64) -> io::Result<u64> {
        let (mut marks_of_pages, mut next) = (Vec::new(), page_key(from));
        while let Some((key, value)) = self.items.first_in(&next, &page_key(end))? {
            next = [&key[..], &[0]].concat();
            let (page, puts) = puts_of_page(&key, &value)?;
            marks_of_pages
                .extend(puts.marks.into_iter().flat_map(|(log_position, skus)| skus.into_iter().map(move |sku| (log_position, sku))));
            for key in puts.keys.iter().filter(|key| is_indexed(key)) {
                let copies = self.copies(key)?;
                if copies == 0 && self.is_written(page) {
                    return Err(damaged("a partial return, an option, a reference of an order or an act cannot be found by its key"));
                }
                *indexed += copies;
            }
        }
        let listed = marks::listed_in(&self.items.engine, marks::region_of(from))?;
        if listed.iter().any(|mark| marks_of_pages.binary_search(mark).is_err()) {
            return Err(damaged("a list of marks names a page without an order of the SKU"));
        }
        let mut singles = 0;
        for (page, sku) in marks_of_pages {
            let copies = self.copies(&sku_key(sku, page))?;
            if copies == 0 && listed.binary_search(&(page, sku)).is_err() && self.is_written(page) {
                return Err(damaged("a page has an order without a mark of its SKU"));
            }
            singles += copies;
        }
        Ok(singles)
    }

    /// Checks that the index by SKU has no stray key. `known` is the number of its keys that were found through their pages. Comparing the
    /// total with that number is enough, so no page is read a second time.
    fn check_single_marks(&self, known: u64) -> io::Result<()> {
        if self.count(ALL_SINGLE_MARKS, |key| sku_of(key).map(|_| true))? != known {
            return Err(damaged("a SKU's mark names a page without an order of it"));
        }
        Ok(())
    }

    /// Checks that the indexes of partial returns, options, references and audit entries have no stray key. `known` is the number of their
    /// keys that were found through their pages.
    fn check_index(&self, known: u64) -> io::Result<()> {
        let all = INDEXED.into_iter().map(|range| self.count(range, |_| Ok(true))).sum::<io::Result<u64>>()?;
        if all != known && all != known + self.masked_keys()? {
            return Err(damaged("a key names a partial return, an option, a reference or an act that does not exist"));
        }
        Ok(())
    }

    /// Counts the index keys that can no longer be derived from their stored page, because erased texts were removed from the page. Such an
    /// event has lost its reference, or has only seats where it also had a payment. This happens after a scrub, and when a page is written
    /// again after a crash and its order was erased in the meantime.
    fn masked_keys(&self) -> io::Result<u64> {
        let references = self.count(ALL_REFERENCES, |key| {
            let options = self.stored_event(after(log_position_of(key)?))?.and_then(|event| event.options());
            Ok(options.is_some_and(|(_, options)| options.reference().or(options.metadata()).or(options.payment()).is_none()))
        })?;
        let is_masked = |key: &[u8]| Ok(self.stored_event(later_in(key)?.1)?.is_some_and(|event| are_only_seats(&event.annotation())));
        Ok(references + self.count(ALL_OPTIONS, is_masked)?)
    }

    fn copies(&self, key: &[u8]) -> io::Result<u64> {
        self.count((key, &[key, &[0]].concat()), |_| Ok(true))
    }

    /// The number of keys in a range that `counts` accepts.
    fn count(&self, (from, to): (&[u8], &[u8]), counts: impl Fn(&[u8]) -> io::Result<bool>) -> io::Result<u64> {
        let mut count = 0;
        self.items.each_in(from, to, |key, _| counts(key).map(|counts| count += u64::from(counts)))?;
        Ok(count)
    }

    /// Reads the event at `at` without masking erased texts.
    fn stored_event(&self, at: LogPosition) -> io::Result<Option<EventKind>> {
        let Some((key, value)) = self.core.last_in(&page_key((at.0, 0)), &page_key(after(at)))? else { return Ok(None) };
        Ok(Page::read_raw(&key, &value)?.events.into_iter().find(|event| event.position == at.1).map(|event| event.kind))
    }

    fn is_written(&self, page: LogPosition) -> bool {
        self.written.iter().any(|span| span.contains(&page))
    }
}

/// Fails if a status can't be read.
pub(crate) fn check_statuses(items: &Items) -> io::Result<()> {
    items.each_in(ALL_CHANGES.0, ALL_CHANGES.1, |key, _| status_in(key).map(drop))?;
    items.each_in(ALL_STATUSES.0, ALL_STATUSES.1, |key, value| statuses::read(key, value, &mut ByOrder::new()))
}

/// The log position of a page, and the items derived from its events.
fn puts_of_page(key: &[u8], value: &[u8]) -> io::Result<(LogPosition, Puts)> {
    let (page, mut puts) = (Page::read_raw(key, value)?, Puts::default());
    derive(page.first, page.stamp, &page.events, &mut puts);
    Ok((page.first, puts))
}

/// Whether `key` indexes a partial return, an option, a reference or an audit entry. The keys of buyers are not checked, because they may
/// be written before their page.
fn is_indexed(key: &[u8]) -> bool {
    INDEXED.iter().any(|(from, _)| key.starts_with(from))
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use holdfast_inventory::{
        AuditAction, AuditEntry, AuditResult, Event, EventKind, KeyHash, NodeId, Order, OrderLine, OrderOption, OrderRef, SkuId, Stamp,
        Status, Who,
    };

    use super::*;
    use crate::orders::engine::{Batch, Slice};
    use crate::orders::format::keys::{Put, mark_list_key};
    use crate::orders::format::pages::puts_of;
    use crate::{DataDir, OpenMode, OrderLog};

    /// The events of an entry that accepts one order for each of the SKUs `0..skus`.
    fn entry(index: u64, skus: u32) -> Vec<Event> {
        let accepted = |sku: u32| {
            let position = u16::try_from(sku).unwrap();
            let at = OrderRef { index: LogIndex(index), position };
            let lines = [OrderLine { sku: SkuId(sku), units: 1 }].into_iter().collect();
            let order = Order { at, buyer: "ann".into(), lines, created: Stamp(7), node: NodeId(1), key: KeyHash(9), previous: None };
            Event { position, kind: EventKind::Accepted { order, status: Status::Confirmed } }
        };
        (0..skus).map(accepted).collect()
    }

    fn open(root: &Path) -> OrderLog {
        let data = DataDir::open(root, OpenMode::Create).unwrap();
        data.start(NodeId(1)).unwrap();
        data.orders().unwrap()
    }

    /// Runs the check on a log into which `put` has injected items, bypassing the writer. The log has entry 1, with orders of `skus` SKUs,
    /// and entry 3. Entry 2 is missing.
    fn checked(skus: u32, put: impl FnOnce(&mut Vec<Put>)) -> io::Result<()> {
        let root = tempfile::tempdir().unwrap();
        let log = open(root.path());
        log.append(LogIndex(1), Stamp(7), &entry(1, skus)).unwrap();
        log.append(LogIndex(3), Stamp(7), &entry(3, 2)).unwrap();
        log.sync_through(LogIndex(3)).unwrap();
        assert_eq!(log.missing().len(), 1);
        let core = log.core();
        let (mut items, mut batch) = (Vec::new(), Batch::default());
        put(&mut items);
        for (key, value) in items {
            batch.put(&key, value);
        }
        core.layers().open.engine.apply(batch).unwrap();
        log.check()
    }

    fn page_of(index: u64) -> Vec<Put> {
        puts_of(LogIndex(index), Stamp(7), &entry(index, 2)).items()
    }

    fn marks_at(index: u64, skus: u32) -> Vec<Put> {
        marks::puts_of(&[((LogIndex(index), 0), (0..skus).map(SkuId).collect())].into())
    }

    #[test]
    fn what_the_writer_wrote_is_whole_with_few_marks_and_with_many() {
        checked(3, |_| ()).unwrap();
        checked(300, |_| ()).unwrap();
    }

    #[test]
    fn a_page_without_its_marks_is_damage_unless_it_is_missing_or_not_reached() {
        assert!(checked(3, |items| items.extend(page_of(0))).is_err());
        checked(3, |items| items.extend(page_of(2))).unwrap();
        checked(3, |items| items.extend(page_of(4))).unwrap();
        checked(3, |items| items.extend(page_of(0).into_iter().chain(marks_at(0, 2)))).unwrap();
    }

    #[test]
    fn partial_returns_references_and_acts_are_found_by_their_keys_and_no_key_names_another() {
        let order = OrderRef { index: LogIndex(1), position: 0 };
        let lines = || [OrderLine { sku: SkuId(0), units: 1 }].into_iter().collect();
        let refund = holdfast_inventory::RefundDue {
            id: holdfast_inventory::RefundId(2),
            order,
            reason: holdfast_inventory::RefundReason::Return,
            payments: Vec::new(),
            is_whole: false,
            lines: lines(),
            seats: [].into(),
            earlier: Vec::new(),
            doubt: None,
            key: None,
            sums: None,
        };
        let events = [
            EventKind::Noted { order, reference: Some("A-1".into()), metadata: None },
            EventKind::Reduced { order, returned: lines(), left: lines(), status: Status::Confirmed, content: None },
            EventKind::annotated(order, OrderOption::Payment("pi_1".into()).into()),
            EventKind::Acted(Box::new(AuditEntry {
                who: Who::anyone(),
                action: AuditAction::new("sku close", "tee", ""),
                result: AuditResult::Done,
            })),
            EventKind::RefundDue(refund.into()),
        ];
        let events: Vec<Event> = (0..).zip(events).map(|(position, kind)| Event { position, kind }).collect();
        let items = |index: u64| puts_of(LogIndex(index), Stamp(7), &events).items();
        checked(3, |put| put.extend(items(0))).unwrap();
        for tag in *b"PNROQ" {
            assert!(checked(3, |put| put.extend(items(0).into_iter().filter(|(key, _)| key[0] != tag))).is_err());
            assert!(checked(3, |put| put.extend(items(0).into_iter().filter(|(key, _)| key[0] == tag))).is_err());
        }
    }

    #[test]
    fn the_key_of_an_erased_reference_is_no_damage_whatever_options_the_order_keeps() {
        let order = OrderRef { index: LogIndex(0), position: 0 };
        let items = |options: &[OrderOption]| {
            let mut events = entry(0, 1);
            events.push(Event { position: 1, kind: EventKind::annotated(order, options.iter().cloned().collect()) });
            puts_of(LogIndex(0), Stamp(7), &events).items()
        };
        let with_key = |kept: &[OrderOption]| {
            let key = items(&[OrderOption::Reference("A-1".into())]).into_iter().filter(|(key, _)| key[0] == b'R');
            checked(3, |put| put.extend(items(kept).into_iter().chain(key).chain(marks_at(0, 1))))
        };
        with_key(&[]).unwrap();
        with_key(&[OrderOption::Replaces(order)]).unwrap();
        assert!(with_key(&[OrderOption::Metadata("{}".into())]).is_err(), "an erasure would have removed the metadata too");
    }

    #[test]
    fn keys_that_nobody_writes_are_damage() {
        let list = |first: u64, last: u64| (mark_list_key((LogIndex(first), 0), (LogIndex(last), 0)), Slice::default());
        for (first, last) in [(64, 6_400), (1, 6_400), (u64::MAX, u64::MAX)] {
            assert!(checked(3, |items| items.push(list(first, last))).is_err());
        }
        assert!(checked(3, |items| items.push((mark_lists_from((LogIndex(1), 0)), Slice::default()))).is_err());
        assert!(checked(3, |items| items.push((page_key((LogIndex(u64::MAX), 0)), Slice::default()))).is_err());
        let endless = [&page_key((LogIndex(u64::MAX), u16::MAX))[..], &[0; 10]].concat();
        assert!(checked(3, |items| items.push((endless, Slice::default()))).is_err());
    }

    #[test]
    fn a_mark_of_a_page_without_the_sku_is_damage() {
        assert!(checked(3, |items| items.extend(marks_at(1, 4))).is_err());
        assert!(checked(3, |items| items.extend(marks_at(1, 300))).is_err());
        assert!(checked(3, |items| items.extend(marks_at(900, 1))).is_err());
        assert!(checked(3, |items| items.extend(marks_at(900, 300))).is_err());
    }
}
