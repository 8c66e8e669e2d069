//! Folders of continuous backups that are written, corrupted and restored, without a running node.

mod periods;

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use holdfast_inventory::*;
use holdfast_storage::{ClusterId, LogStore, OrderLog};
use openraft::EntryPayload;
use openraft::vote::RaftLeaderId;
use tempfile::{TempDir, tempdir};

use super::tests::{directory, new_cluster};
use super::*;
use crate::adapter::types::{LogEntry, LogId, Payload};
use crate::limits::MAX_ENTRY_BYTES;
use crate::store::log::to_record;
use crate::testing::history;
use crate::{Trail, replay};

const CLUSTER: ClusterId = ClusterId(7);
const NODE: NodeId = NodeId(1);

/// A simulated node and its backup folder. The node begins with the test data of [`history`], which ends at index 8 and has two orders.
/// Each later entry has its index as its cluster time, in seconds.
struct Shop {
    root: TempDir,
    /// The state after each entry from 8 on.
    states: Vec<Inventory>,
    log: LogStore,
    orders: OrderLog,
    seq: u64,
}

fn second(index: u64) -> Stamp {
    Stamp(1_000 * index)
}

fn span(after: u64, through: u64) -> Span {
    Span { after: LogIndex(after), through: LogIndex(through) }
}

impl Shop {
    /// Creates the node, and adds one order in each entry up to index 14.
    fn open() -> Self {
        let (root, (state, entries, events)) = (tempdir().unwrap(), history());
        fs::create_dir(root.path().join("folder")).unwrap();
        let data = directory(&root, "old");
        data.start(NODE).unwrap();
        let (log, orders) = (data.log().unwrap(), data.orders().unwrap());
        log.append(entries.iter().map(to_record).collect(), Box::new(Result::unwrap));
        for applied in events {
            orders.append(applied.index, applied.stamp, &applied.events).unwrap();
        }
        let mut shop = Self { root, states: vec![state], log, orders, seq: 2 };
        (9..=14).for_each(|index| shop.sell(&format!("buyer-{index}")));
        shop
    }

    fn sell(&mut self, buyer: &str) {
        let (lines, apply_before) = ([OrderLine { sku: SkuId(0), units: 1 }].into_iter().collect(), Stamp(u64::MAX));
        let order = OrderRequest { caller: "".into(), key: buyer.into(), buyer: buyer.into(), lines, confirm: true, apply_before };
        self.seq += 1;
        self.apply(None, Command::Batch(Batch { session: SessionId(3), seq: Seq(self.seq), requests: vec![Request::Order(order)] }));
    }

    fn apply(&mut self, stamp: Option<Stamp>, command: Command<'_>) -> CommandOutcome {
        let mut state = self.states.last().unwrap().clone();
        let index = LogIndex(state.last_index().0 + 1);
        let stamp = stamp.unwrap_or(second(index.0));
        self.append(index, codec::stamp_entry(stamp, &codec::encode(&command)));
        let applied = state.apply(index, &Entry::Command(stamp, command));
        self.orders.append(index, applied.stamp, &applied.events).unwrap();
        self.states.push(state);
        applied.outcome
    }

    fn append(&self, index: LogIndex, payload: bytes::Bytes) {
        let entry = LogEntry { log_id: LogId::new(RaftLeaderId::new(1, 1), index.0 - 1), payload: EntryPayload::Normal(Payload(payload)) };
        self.log.append(vec![to_record(&entry)], Box::new(Result::unwrap));
    }

    fn state(&self, index: u64) -> &Inventory {
        self.states.iter().find(|state| state.last_index().0 == index).unwrap()
    }

    fn folder(&self) -> Folder {
        Folder::read(&self.root.path().join("folder")).unwrap()
    }

    fn base(&self, cluster: ClusterId, index: u64) -> PathBuf {
        let (path, chunks) =
            (self.folder().base(LogIndex(index)), BackupChunks::new(cluster, NODE, self.state(index).clone(), self.orders.clone()));
        fs::write(&path, chunks.flat_map(Result::unwrap).collect::<Vec<_>>()).unwrap();
        path
    }

    fn log_bytes(&self, cluster: ClusterId, after: u64, state: &Inventory) -> Vec<u8> {
        let trail = Trail::default();
        self.states.iter().for_each(|state| trail.push(state.last_index(), state.digest(), false));
        LogSource::new(self.log.clone(), trail).file(cluster, NODE, state, LogIndex(after)).flat_map(Result::unwrap).collect()
    }

    fn log(&self, cluster: ClusterId, after: u64, through: u64) -> PathBuf {
        let path = self.folder().log(span(after, through));
        fs::write(&path, self.log_bytes(cluster, after, self.state(through))).unwrap();
        path
    }

    /// A node whose folder has bases at indexes 9 and 12. Each base lies within the range of a log file.
    fn backed_up() -> Self {
        let shop = Self::open();
        for index in [9, 12] {
            shop.base(CLUSTER, index);
        }
        for (after, through) in [(8, 10), (10, 11), (11, 13), (13, 14)] {
            shop.log(CLUSTER, after, through);
        }
        shop
    }

    /// Recovers the folder up to `until`, and asserts that the result equals the node's state at the recovered index. Returns that index,
    /// and the reason why the backup ends too early, if it does.
    fn recovers(&self, until: Option<Stamp>) -> (u64, Option<Shortfall>) {
        let Recovered { backup, shortfall, .. } =
            self.folder().recover(until.map(Until::Time), |_, _, _| {}).unwrap_or_else(|error| panic!("nothing is recovered: {error}"));
        let index = backup.manifest.index.0;
        assert_eq!([backup.state.digest(), backup.manifest.digest], [self.state(index).digest(); 2]);
        (index, shortfall)
    }

    /// Restores the folder into a new node, and checks that the node's order log agrees with its state. Returns the number of orders in
    /// that order log, and the temporary directory of the node.
    fn restored_orders(&self, until: Option<Stamp>) -> (u64, TempDir) {
        let (root, Recovered { backup, base, .. }) =
            (tempdir().unwrap(), self.folder().recover(until.map(Until::Time), |_, _, _| {}).unwrap());
        let new = new_cluster(&root, &[1], second(100));
        backup.restore(fs::File::open(base).unwrap(), &new).unwrap();
        assert_eq!(new.founders[0].data.peek().unwrap().unwrap().level, Level::NEWEST);
        (replay(&new.founders[0].data).unwrap().history.ledger().unwrap().orders.values().sum(), root)
    }
}

fn flip(path: &Path) {
    let mut bytes = fs::read(path).unwrap();
    let at = bytes.len() - 20;
    bytes[at] ^= 1;
    fs::write(path, bytes).unwrap();
}

#[test]
fn a_restore_has_exactly_the_orders_up_to_the_wanted_time() {
    let shop = Shop::backed_up();
    assert_eq!((shop.recovers(None), shop.restored_orders(None).0), ((14, None), 8));
    for index in 9..14 {
        for until in [second(index), Stamp(second(index + 1).0 - 1)] {
            assert_eq!(shop.recovers(Some(until)), (index, None));
        }
        assert_eq!(shop.restored_orders(Some(second(index))).0, index - 6);
    }
    assert_eq!(shop.recovers(Some(second(14))), (14, Some(Shortfall::EndsBefore(Until::Time(second(14))))));
    assert!(matches!(shop.folder().recover(Some(Until::Time(second(8))), |_, _, _| {}), Err(BackupError::NoBaseBefore)));
}

#[test]
fn only_applied_entries_are_shipped() {
    let shop = Shop::open();
    let (head, _) = LogHead::of_whole(&shop.log_bytes(CLUSTER, 8, shop.state(11))[..]).unwrap();
    assert_eq!((head.after.0, head.through.0), (8, 11), "the file has an entry that may be uncommitted");
}

#[test]
fn a_recovery_stops_at_a_missing_or_damaged_file() {
    let shop = Shop::backed_up();
    let (folder, gap) = (shop.folder(), Some(Shortfall::Gap(LogIndex(14))));
    fs::remove_file(folder.log(span(10, 11))).unwrap();
    assert_eq!(shop.recovers(None), (14, None), "the newest base does not need it");
    assert_eq!(shop.recovers(Some(second(11))), (10, gap), "the missing file is not reported");
    flip(&folder.log(span(11, 13)));
    assert_eq!(shop.recovers(None), (12, gap));
    fs::copy(folder.log(span(13, 14)), folder.log(span(11, 13))).unwrap();
    assert!(folder.recover(None, |_, _, _| {}).unwrap().refused[0].to_string().contains("renamed"));
}

#[test]
fn the_older_base_stands_in_for_a_damaged_one() {
    let shop = Shop::backed_up();
    flip(&shop.folder().base(LogIndex(12)));
    assert_eq!((shop.recovers(None), shop.restored_orders(None).0), ((14, None), 8));
    for span in shop.folder().logs {
        fs::remove_file(shop.folder().log(span)).unwrap();
    }
    assert_eq!(shop.recovers(None), (9, Some(Shortfall::Gap(LogIndex(12)))));
    flip(&shop.folder().base(LogIndex(9)));
    assert!(shop.folder().recover(None, |_, _, _| {}).err().unwrap().to_string().contains("damaged"));
}

#[test]
fn a_file_of_another_cluster_is_refused() {
    let (with_log, with_base) = (Shop::backed_up(), Shop::backed_up());
    with_log.log(ClusterId(8), 13, 14);
    with_base.base(ClusterId(8), 14);
    for shop in [with_log, with_base] {
        assert!(
            matches!(shop.folder().recover(None, |_, _, _| {}), Err(BackupError::TwoClusters(_))),
            "another cluster's file is accepted"
        );
    }
}

#[test]
fn entries_that_give_another_digest_are_refused_also_if_only_some_are_wanted() {
    let (shop, mut other) = (Shop::backed_up(), Shop::open());
    other.states.truncate(5);
    other.log.truncate_after(Some(11)).unwrap();
    for _ in 13..=14 {
        other.apply(None, Command::Tick);
    }
    for old in [span(11, 13), span(13, 14)] {
        fs::remove_file(shop.folder().log(old)).unwrap();
    }
    fs::write(shop.folder().log(span(11, 14)), shop.log_bytes(CLUSTER, 11, other.state(14))).unwrap();
    for until in [None, Some(second(13))] {
        assert!(shop.folder().recover(until.map(Until::Time), |_, _, _| {}).err().unwrap().to_string().contains("digest"));
    }
    assert_eq!(shop.recovers(Some(second(12))), (12, None));
}

#[test]
fn every_cut_and_every_changed_byte_of_a_log_file_is_refused() {
    let shop = Shop::open();
    let file = shop.log_bytes(CLUSTER, 8, shop.state(10));
    assert!(LogHead::of_whole(&file[..]).is_ok() && Manifest::of_whole(&file[..]).is_err());
    for at in 0..file.len() {
        let mut changed = file.clone();
        changed[at] ^= 1 << (at % 8);
        assert!(LogHead::of_whole(&changed[..]).is_err() && LogHead::of_whole(&file[..at]).is_err(), "byte {at}");
    }
}

#[test]
fn the_longest_entry_is_shipped_and_a_purged_one_breaks_the_file_off() {
    let mut shop = Shop::open();
    shop.append(LogIndex(15), vec![0; MAX_ENTRY_BYTES].into());
    let mut state = shop.states.pop().unwrap();
    state.apply(LogIndex(15), &Entry::Blank);
    assert_eq!(LogHead::of_whole(&shop.log_bytes(CLUSTER, 8, &state)[..]).unwrap().0.through.0, 15);
    let source = LogSource::new(shop.log.clone(), Trail::default());
    let mut chunks = source.file(CLUSTER, NODE, &state, LogIndex(8));
    shop.log.purge(8, bytes::Bytes::new()).unwrap();
    assert!(!source.has_after(LogIndex(8)) && source.has_after(LogIndex(9)));
    assert!(chunks.nth(1).unwrap().is_err() && chunks.next().is_none());
}

#[test]
fn a_raised_level_and_an_erasure_in_the_log_reach_the_restored_history() {
    let mut shop = Shop::backed_up();
    let records = vec![FirstMember { node: NODE, disk: DiskId(1), weight: 1, votes: true }];
    shop.apply(None, Command::RaiseWithMembers { to: Level::NEWEST, records });
    shop.apply(Some(second(20) + Millis(2 * Params::default().idempotency_ttl.0)), Command::Tick);
    // Erases one order in the base and one in a log file. The third order is not erased.
    let orders = [9, 13, 14].map(|index| OrderRef { index: LogIndex(index), position: 0 });
    let erase = OperatorCommand::Erase(Erasure { orders: orders[..2].to_vec(), places: Vec::new() });
    let outcome = shop.apply(None, Command::Operate(Box::new(erase)));
    assert!(matches!(outcome, CommandOutcome::Upkeep(Ok(UpkeepDone { orders: 2, .. }))), "{outcome:?}");
    shop.log(CLUSTER, 14, 17);
    let (count, root) = shop.restored_orders(None);
    // Check that the erased texts are gone from the disk. This order log is opened without the set of erased orders, so it hides no text
    // when it is read.
    let stored = directory(&root, "1").orders().unwrap();
    assert_eq!((count, orders.map(|order| stored.order(order).unwrap().unwrap().order.is_erased())), (8, [true, true, false]));
}

#[test]
fn a_folder_knows_its_reach_and_what_is_expired() {
    let shop = Shop::backed_up();
    let folder = shop.folder();
    for name in ["base-13", "log-000000000000015-000000000000014", "log-000000000000000-000000000000015", "base-000000000000013.damaged"] {
        fs::write(folder.path().join(name), "").unwrap();
    }
    assert_eq!((shop.folder().reach(), shop.folder().expired(Duration::ZERO, |_| Duration::MAX)), (Some(LogIndex(14)), Vec::new()));
    assert_eq!(folder.oldest_files(), [folder.base(LogIndex(9)), folder.log(span(8, 10)), folder.log(span(10, 11))]);
    fs::remove_file(folder.log(span(11, 13))).unwrap();
    assert_eq!((shop.folder().reach(), shop.folder().last_logged()), (Some(LogIndex(12)), Some(LogIndex(14))));
}

#[cfg(feature = "planted-bugs")]
#[test]
#[ignore = "plants a bug in the whole process, and runs alone"]
fn the_planted_bugs_of_continuous_backups_are_caught() {
    use crate::planted::{Planted, plant};
    let tests = [
        (Planted::ShipUncommitted, only_applied_entries_are_shipped as fn(), "may be uncommitted"),
        (Planted::SkipMissingFile, a_recovery_stops_at_a_missing_or_damaged_file, "the missing file is not reported"),
        (Planted::AcceptOtherCluster, a_file_of_another_cluster_is_refused, "another cluster's file is accepted"),
    ];
    assert_eq!(planted::not_caught(plant, &tests), []);
}
