//! Which times a folder can restore, what it keeps for that, and what an earlier time leaves out.

use super::*;

fn periods(shop: &Shop) -> Vec<(u64, u64)> {
    shop.folder().periods().0.iter().map(|period| (period.first.through.0, period.last.through.0)).collect()
}

fn raise(shop: &mut Shop) {
    let records = vec![FirstMember { node: NODE, disk: DiskId(1), weight: 1, votes: true }];
    shop.apply(None, Command::RaiseWithMembers { to: Level::NEWEST, records });
}

#[test]
fn a_gap_or_a_damaged_base_shortens_the_periods() {
    let shop = Shop::backed_up();
    let folder = shop.folder();
    let filed = folder.filed_log(span(13, 14), "day", "hour");
    fs::create_dir_all(filed.parent().unwrap()).unwrap();
    fs::rename(folder.log(span(13, 14)), filed).unwrap();
    assert_eq!((periods(&shop), shop.recovers(None)), (vec![(9, 14)], (14, None)));
    fs::write(folder.log(span(10, 11)), "").unwrap();
    assert_eq!(periods(&shop), [(9, 10), (12, 14)]);
    flip(&folder.base(LogIndex(9)));
    assert_eq!((periods(&shop), shop.folder().periods().1.len()), (vec![(12, 14)], 2));
}

#[test]
fn from_level_13_on_a_log_file_of_another_history_ends_the_period_and_the_recovery() {
    let (mut shop, mut other) = (Shop::backed_up(), Shop::open());
    assert_eq!(shop.folder().check_log(span(13, 14)).unwrap().continues, None);
    for (shop, buyer) in [(&mut shop, "ann"), (&mut other, "bob")] {
        raise(shop);
        shop.apply(Some(second(if buyer == "ann" { 16 } else { 17 })), Command::Tick);
        shop.sell(buyer);
    }
    shop.log(CLUSTER, 14, 16);
    fs::copy(other.log(CLUSTER, 16, 17), shop.folder().log(span(16, 17))).unwrap();
    assert_eq!((periods(&shop), shop.recovers(None)), (vec![(9, 16)], (16, Some(Shortfall::Gap(LogIndex(17))))));
    shop.log(CLUSTER, 16, 17);
    assert_eq!((periods(&shop), shop.recovers(None)), (vec![(9, 17)], (17, None)));
}

#[test]
fn a_restore_stops_just_before_an_act_and_hands_over_what_it_leaves_out() {
    let mut shop = Shop::backed_up();
    raise(&mut shop);
    let adjust = AdjustStock { sku: SkuId(0), delta: 5, reason: "found".into(), reference: None, key: "k".into() };
    shop.apply(None, Command::AdjustStock(adjust).by(Some(Who::new("eve"))));
    shop.sell("late");
    shop.apply(Some(second(20) + Millis(2 * Params::default().idempotency_ttl.0)), Command::Tick);
    let orders = vec![OrderRef { index: LogIndex(9), position: 0 }];
    shop.apply(None, Command::Operate(Box::new(OperatorCommand::Erase(Erasure { orders, places: Vec::new() }))));
    shop.log(CLUSTER, 14, 19);
    let recover = |index| {
        let mut later = Vec::new();
        let recovered = shop.folder().recover(Some(Until::Index(LogIndex(index))), |_, applied, state| {
            assert_eq!(state.digest(), shop.state(applied.index.0).digest());
            later.push(applied.index.0);
        });
        (recovered.unwrap(), later)
    };
    for index in [9, 12, 15, 17, 19] {
        let (Recovered { backup, later_state, is_partial, shortfall, last_act, .. }, later) = recover(index);
        assert_eq!((backup.state.digest(), backup.manifest.index.0, shortfall), (shop.state(index).digest(), index, None));
        assert_eq!((later, is_partial), ((index + 1..=19).collect(), false));
        assert_eq!(later_state.map(|state| state.last_index().0), (index < 19).then_some(19));
        assert_eq!(last_act.map(|(at, _)| at.index.0), (index >= 16).then_some(16));
    }
    flip(&shop.folder().log(span(14, 19)));
    let (recovered, later) = recover(12);
    assert_eq!((later, recovered.is_partial), (vec![13, 14], true));
}

/// Each hour has a log file, unless the follower stalls. A base follows at random, and after each stall.
#[test]
fn no_extra_base_shortens_what_is_kept_and_the_folder_stays_small() {
    use rand::{RngExt, SeedableRng};
    const KEEP: u64 = 20;
    for seed in 0..12 {
        let (root, mut random) = (tempdir().unwrap(), rand::rngs::SmallRng::seed_from_u64(seed));
        let (list, mut restorable, mut stalls) = (|| Folder::read(root.path()).unwrap(), Vec::new(), 0);
        for hour in 1..150 {
            let is_stalled = hour == 1 || (seed % 2 == 1 && random.random_ratio(1, 30));
            if is_stalled {
                stalls += 1;
            } else {
                fs::write(list().log(span(hour - 1, hour)), "").unwrap();
                restorable.push(hour);
            }
            if is_stalled || hour % KEEP == 0 || random.random_ratio(1, 1 + u32::try_from(seed).unwrap()) {
                fs::write(list().base(LogIndex(hour)), "").unwrap();
            }
            let age = |base: LogIndex| Duration::from_hours(hour - base.0);
            list().expired(Duration::from_hours(KEEP), age).iter().for_each(|path| fs::remove_file(path).unwrap());
            let folder = list();
            for wanted in restorable.iter().filter(|wanted| **wanted + KEEP > hour) {
                let base =
                    folder.bases().iter().rfind(|base| base.0 < *wanted).unwrap_or_else(|| panic!("seed {seed}: no base for {wanted}"));
                assert!((base.0..*wanted).all(|after| folder.logs().contains(&span(after, after + 1))), "seed {seed}: {wanted} at {hour}");
            }
            assert!(folder.bases().len() <= 3 + stalls && folder.logs().len() as u64 <= 3 * KEEP, "seed {seed}: {folder:?}");
        }
    }
}
