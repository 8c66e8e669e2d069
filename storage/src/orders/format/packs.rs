//! A *pack* stores many neighbouring items in one database value, because sled's time and memory grow with the number of its items and not
//! with their size.
//!
//! A pack holds sorted items whose keys begin with the same letter, and is stored under `p` and the key of its *last* item. A new item
//! joins the first pack of its letter whose key is not below its own, or begins a new one. A pack that is too full is split within one
//! batch, and its last piece keeps the key. So packs never overlap and none is ever deleted, in whichever order items arrive.
//!
//! A pack's body has these fields for each item, with their sizes in bytes: the length of the prefix that its key shares with the previous
//! key (1); the length of the rest of the key, plus 128 if the item has a value (1); the rest of the key; and, if there is a value, its
//! length (4, little-endian) and the value.

use std::io;

use super::keys::{ALL_PACKS, Put, pack_key};
use crate::disk::frame::{FRAME_BYTES, close, damaged, unseal};
use crate::limits::{LEAST_RESERVED_PACKS, MAX_VALUE_BYTES, ORDER_BATCH_BYTES, PACK_CUT_BYTES, PACK_RESERVED_BYTES};
use crate::orders::engine::{Batch, Engine, Slice};
use crate::planted::{self, Planted};

const HAS_VALUE: u8 = 128;
/// The most bytes that an item takes in a pack in addition to its key and its value.
const ITEM_BYTES: usize = 6;

/// A key and its value.
pub(crate) type Item<'a> = (&'a [u8], &'a [u8]);

/// A store that holds packs: a database or a volume.
pub(crate) trait Packs {
    /// The packs whose keys are in `from..to`, ascending, with their values.
    fn packs(&self, from: &[u8], to: &[u8]) -> impl DoubleEndedIterator<Item = io::Result<(Slice, Slice)>>;
}

impl Packs for Engine {
    fn packs(&self, from: &[u8], to: &[u8]) -> impl DoubleEndedIterator<Item = io::Result<(Slice, Slice)>> {
        self.range(from, to)
    }
}

/// Builds packs from items that are pushed in ascending order. Keys must be shorter than 128 bytes.
pub(crate) struct Cutter {
    /// The size limit of a pack. Only a pack with a single item may exceed it.
    pack_bytes: usize,
    /// The pack being built. Its first `FRAME_BYTES` are reserved for the version and the checksum.
    value: Vec<u8>,
    last: Vec<u8>,
    /// The packs that are complete, in order.
    pub(crate) full: Vec<Put>,
}

impl Cutter {
    pub(crate) fn new(pack_bytes: usize) -> Self {
        let mut value = Vec::with_capacity(MAX_VALUE_BYTES);
        value.resize(FRAME_BYTES, 0);
        Self { pack_bytes, value, last: Vec::new(), full: Vec::new() }
    }

    #[allow(clippy::cast_possible_truncation, reason = "keys are short, and values far below 4 GiB")]
    pub(crate) fn push(&mut self, key: &[u8], value: &[u8]) {
        if self.last.first() != key.first() || self.value.len() + bytes_of((key, value)) > self.pack_bytes {
            self.cut();
        }
        let shared = self.last.iter().zip(key).take_while(|(one, other)| one == other).count();
        assert!(key.get(shared) > self.last.get(shared) && key.len() < HAS_VALUE.into(), "the items of a pack ascend, and have short keys");
        let rest = &key[shared..];
        self.value.extend_from_slice(&[shared as u8, rest.len() as u8 | if value.is_empty() { 0 } else { HAS_VALUE }]);
        self.value.extend_from_slice(rest);
        if !value.is_empty() {
            self.value.extend_from_slice(&(value.len() as u32).to_le_bytes());
            self.value.extend_from_slice(value);
        }
        self.last.truncate(shared);
        self.last.extend_from_slice(rest);
    }

    /// Completes the last pack, if it has an item.
    pub(crate) fn cut(&mut self) {
        if !self.last.is_empty() {
            let key = pack_key(&self.last);
            close(&key, &mut self.value);
            self.full.push((key, self.value[..].into()));
            self.value.truncate(FRAME_BYTES);
            self.last.clear();
        }
    }
}

fn bytes_of((key, value): Item<'_>) -> usize {
    ITEM_BYTES + key.len() + value.len()
}

/// Visits the items of a pack in order. Fails if their keys do not ascend, do not all begin with the same letter, or end with a key other
/// than the one in the pack's key.
pub(crate) fn unpack(pack: &[u8], value: &[u8], mut visit: impl FnMut(&[u8], &[u8]) -> io::Result<()>) -> io::Result<()> {
    let (mut body, mut key) = (unseal(pack, value)?, Vec::with_capacity(HAS_VALUE.into()));
    while !body.is_empty() {
        let (shared, rest, value) = take_item(&mut body).ok_or_else(|| damaged("a pack ends within an item"))?;
        // The first byte nearly always decides, so a call of `memcmp` would cost more than the comparison.
        if key.get(shared..).is_none_or(|replaced| rest.iter().le(replaced.iter())) || shared + rest.len() >= HAS_VALUE.into() {
            return Err(damaged("the items of a pack are not in order"));
        }
        key.truncate(shared);
        key.extend_from_slice(rest);
        if key.first() != pack.get(1) {
            return Err(damaged("a pack has an item of another letter"));
        }
        visit(&key, value)?;
    }
    if !key.is_empty() && key == pack[1..] { Ok(()) } else { Err(damaged("a pack does not fit its key")) }
}

/// The key and the length of the pack at the start of `bytes`. It ends after the first item with which its checksum is right.
pub(crate) fn delimit(bytes: &[u8]) -> Option<(Vec<u8>, usize)> {
    let (mut body, mut key) = (bytes.get(FRAME_BYTES..)?, Vec::new());
    loop {
        let (shared, rest, _) = take_item(&mut body).filter(|(_, rest, _)| !rest.is_empty())?;
        key.truncate(shared);
        key.extend_from_slice(rest);
        let (pack, length) = (pack_key(&key), bytes.len() - body.len());
        if unseal(&pack, &bytes[..length]).is_ok() {
            return Some((pack, length));
        }
    }
}

fn take_item<'a>(body: &mut &'a [u8]) -> Option<(usize, &'a [u8], &'a [u8])> {
    let ([shared, length], after) = body.split_first_chunk()?;
    let (rest, after) = after.split_at_checked((length & !HAS_VALUE).into())?;
    let (value, after) = if length & HAS_VALUE == 0 {
        (&[][..], after)
    } else {
        let (length, after) = after.split_first_chunk()?;
        after.split_at_checked(u32::from_le_bytes(*length) as usize)?
    };
    *body = after;
    Some(((*shared).into(), rest, value))
}

/// Inserts items, which must be sorted, into the packs. An item replaces a packed item with the same key. The packs are consistent after
/// every batch, so a crash between batches is harmless. If it `may_reserve`, packs behind the last one of their letter are written once.
pub(crate) fn insert<'a>(engine: &Engine, items: impl Iterator<Item = Item<'a>>, pack_bytes: usize, may_reserve: bool) -> io::Result<()> {
    let (mut items, mut batch) = (items.peekable(), Batch::default());
    while let Some(&(first, _)) = items.peek() {
        let (old, mut new, mut bytes) = (seek(engine, first)?, Vec::new(), 0);
        let joins = |(key, _): &Item<'_>| key[0] == first[0] && old.as_ref().is_none_or(|(pack, _)| **key <= pack[1..]);
        let reserves = may_reserve && old.is_none();
        let most_bytes = if reserves { PACK_RESERVED_BYTES } else { PACK_CUT_BYTES };
        while let Some(item) = items.next_if(|item| bytes < most_bytes && joins(item)) {
            bytes += bytes_of(item);
            new.push(item);
        }
        // When a pack is split, its pieces are not filled completely, so that the next item does not split them again.
        let (with_room, whole) = (pack_bytes + pack_bytes / 14, bytes + old.as_ref().map_or(FRAME_BYTES, |(_, value)| value.len()));
        let mut pieces = merged(old.as_ref(), new, if whole <= with_room { with_room } else { pack_bytes })?;
        if planted::is(Planted::CutInTwoBatches) {
            pieces.pop().into_iter().for_each(|(key, value)| batch.put(&key, value));
            engine.apply(std::mem::take(&mut batch))?;
        }
        if reserves && pieces.len() >= LEAST_RESERVED_PACKS {
            let keys: Vec<&[u8]> = pieces.iter().map(|(key, _)| &key[..]).collect();
            engine.reserve(&keys, &pack_key(&[first[0] + 1]))?;
        }
        for (key, value) in pieces {
            // Only the pieces of an old pack must arrive together.
            if reserves && batch.bytes() >= PACK_CUT_BYTES {
                engine.apply(std::mem::take(&mut batch))?;
            }
            batch.put(&key, value);
        }
        // Apply the batch early if the next item belongs in one of the packs just built, because `seek` must find them in the database.
        if batch.bytes() >= ORDER_BATCH_BYTES || items.peek().is_none_or(joins) {
            engine.apply(std::mem::take(&mut batch))?;
        }
    }
    Ok(())
}

fn merged(old: Option<&(Slice, Slice)>, new: Vec<Item<'_>>, pack_bytes: usize) -> io::Result<Vec<Put>> {
    let (mut new, mut cutter) = (new.into_iter().peekable(), Cutter::new(pack_bytes));
    if let Some((pack, value)) = old {
        unpack(pack, value, |key, value| {
            while let Some((key, value)) = new.next_if(|(new, _)| **new < *key) {
                cutter.push(key, value);
            }
            cutter.push(key, new.next_if(|(new, _)| **new == *key).map_or(value, |(_, new)| new));
            Ok(())
        })?;
    }
    new.for_each(|(key, value)| cutter.push(key, value));
    cutter.cut();
    Ok(cutter.full)
}

/// Finds the first pack that holds a key of the same kind (first letter) as `from` and not less than `from`.
fn seek(store: &impl Packs, from: &[u8]) -> io::Result<Option<(Slice, Slice)>> {
    store.packs(&pack_key(from), &pack_key(&[from[0] + 1])).next().transpose()
}

/// Visits the items in `from..to`, in order. Seeks anew for each pack, because sled's iterator caches a leaf and would miss a piece that a
/// concurrent split adds to that leaf.
pub(crate) fn each_in(store: &impl Packs, from: &[u8], to: &[u8], mut visit: impl FnMut(&[u8], &[u8]) -> io::Result<()>) -> io::Result<()> {
    let all = planted::is(Planted::StaleLeaf).then(|| (pack_key(from), pack_key(&[from[0] + 1])));
    let mut stale = all.as_ref().map(|(from, to)| store.packs(from, to));
    let mut from = from.to_vec();
    while *from < *to {
        let Some((pack, value)) = stale.as_mut().map_or_else(|| seek(store, &from), |packs| packs.next().transpose())? else { break };
        let (mut has_begun, ends_within) = (false, pack[1..] < *to);
        unpack(&pack, &value, |key, value| {
            has_begun = has_begun || *from <= *key;
            if has_begun && (ends_within || key < to) { visit(key, value) } else { Ok(()) }
        })?;
        from = [&pack[1..], &[0]].concat();
    }
    Ok(())
}

/// The first item in `from..to`.
pub(crate) fn first_in(store: &impl Packs, from: &[u8], to: &[u8]) -> io::Result<Option<Put>> {
    let mut first = None;
    if let Some((pack, value)) = seek(store, from)? {
        unpack(&pack, &value, |key, value| {
            if first.is_none() && from <= key && key < to {
                first = Some((key.to_vec(), value.into()));
            }
            Ok(())
        })?;
    }
    Ok(first)
}

/// The last item in `from..to`. It is either in the pack that spans `to`, or the last item of the previous pack.
pub(crate) fn last_in(store: &impl Packs, from: &[u8], to: &[u8]) -> io::Result<Option<Put>> {
    let last_of = |pack: Option<(Slice, Slice)>| {
        let mut last = (Vec::new(), Vec::new());
        if let Some((pack, value)) = pack {
            unpack(&pack, &value, |key, value| {
                if key < to {
                    key.clone_into(&mut last.0);
                    value.clone_into(&mut last.1);
                }
                Ok(())
            })?;
        }
        io::Result::Ok(Some(last).filter(|(key, _)| !key.is_empty()))
    };
    let last = match last_of(seek(store, to)?)? {
        None => last_of(store.packs(&pack_key(from), &pack_key(to)).next_back().transpose()?)?,
        found => found,
    };
    Ok(last.filter(|(key, _)| **key >= *from).map(|(key, value)| (key, value[..].into())))
}

/// Fails if a pack of the items from `from` on can't be read, or overlaps the one before.
pub(crate) fn check(store: &impl Packs, from: &[u8]) -> io::Result<()> {
    let mut before: Option<Slice> = None;
    for item in store.packs(&pack_key(from), ALL_PACKS.1) {
        let (pack, value) = item?;
        let mut overlaps = |key: &[u8]| before.take().is_some_and(|last| *key <= last[1..]);
        unpack(&pack, &value, |key, _| if overlaps(key) { Err(damaged("two packs overlap")) } else { Ok(()) })?;
        before = Some(pack);
    }
    Ok(())
}

#[cfg(test)]
pub(crate) mod tests {
    use std::collections::BTreeMap;
    use std::sync::Arc;

    use proptest::prelude::*;

    use super::*;
    use crate::DataSync;
    use crate::disk::frame::seal;

    type Items = BTreeMap<Vec<u8>, Vec<u8>>;

    fn add(engine: &Engine, items: &Items, pack_bytes: usize) {
        insert(engine, items.iter().map(|(key, value)| (&key[..], &value[..])), pack_bytes, true).unwrap();
    }

    fn key() -> impl Strategy<Value = Vec<u8>> {
        (b'A'..=b'C', prop::collection::vec(0..4_u8, 0..5)).prop_map(|(letter, rest)| [vec![letter], rest].concat())
    }

    fn value() -> impl Strategy<Value = Vec<u8>> {
        // Three of the longest values together exceed `PACK_CUT_BYTES`, so the test also covers inserts that take several steps for one
        // pack.
        (prop_oneof![9 => Just(0), 9 => 1..30_usize, 1 => Just(PACK_CUT_BYTES / 2)], any::<u8>())
            .prop_map(|(bytes, byte)| vec![byte; bytes])
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(16))]

        #[test]
        fn packs_read_like_a_map(
            rounds in prop::collection::vec(prop::collection::btree_map(key(), value(), 0..60), 1..5),
            bounds in prop::collection::vec((key(), key()), 20),
        ) {
            let dir = tempfile::tempdir().unwrap();
            let (engine, mut model) = (Engine::open(&dir.path().join("db"), Arc::new(DataSync)).unwrap(), Items::new());
            for round in rounds {
                add(&engine, &round, 80);
                model.extend(round);
            }
            check(&engine, &[]).unwrap();
            let in_one_letter = bounds.into_iter().filter(|(from, to)| from[1..] < to[1..]).map(|(from, to)| ([&from[..1], &to[1..]].concat(), from));
            for (to, from) in in_one_letter.chain((b'A'..=b'C').map(|letter| (vec![letter + 1], vec![letter]))) {
                let expected: Vec<Put> = model.range(from.clone()..to.clone()).map(|(key, value)| (key.clone(), value[..].into())).collect();
                let mut found: Vec<Put> = Vec::new();
                each_in(&engine, &from, &to, |key, value| {
                    found.push((key.to_vec(), value.into()));
                    Ok(())
                }).unwrap();
                prop_assert!(found == expected);
                prop_assert!(first_in(&engine, &from, &to).unwrap().as_ref() == expected.first());
                prop_assert!(last_in(&engine, &from, &to).unwrap().as_ref() == expected.last());
            }
        }
    }

    #[test]
    pub(crate) fn a_reader_misses_nothing_while_the_packs_ahead_of_it_are_cut() {
        let dir = tempfile::tempdir().unwrap();
        let engine = Engine::open(&dir.path().join("db"), Arc::new(DataSync)).unwrap();
        let item = |number: u16| ([&b"A"[..], &number.to_be_bytes()].concat(), vec![7; 10]);
        add(&engine, &(0..400).map(|number| item(2 * number)).collect(), 80);
        let mut old = 0;
        each_in(&engine, b"A", b"B", |key, _| {
            if old == 0 {
                add(&engine, &(0..400).map(|number| item(2 * number + 1)).collect(), 80);
            }
            old += u32::from(key[2] % 2 == 0);
            Ok(())
        })
        .unwrap();
        assert_eq!(old, 400, "a reader has missed items");
    }

    #[test]
    fn appended_packs_take_little_more_of_the_file_than_their_bytes() {
        let dir = tempfile::tempdir().unwrap();
        let engine = Engine::open_closed(&dir.path().join("db"), Arc::new(DataSync)).unwrap();
        let item = |letter: u8, number: u16| ([&[letter][..], &number.to_be_bytes()].concat(), vec![7; 3_000]);
        add(&engine, &(0..5).map(|number| item(b'C', number)).collect(), 3_800);
        for round in 0..8 {
            add(&engine, &(0..250).map(|number| item(b'A', 250 * round + number)).collect(), 3_800);
        }
        assert_eq!(engine.range(ALL_PACKS.0, ALL_PACKS.1).rev().count(), 2_005);
        let bytes = engine.size_on_disk().unwrap();
        assert!(bytes < 2_005 * 3_000 * 3 / 2, "{bytes}");
    }

    #[test]
    fn what_is_not_the_pack_of_its_key_is_damage() {
        let read = |body: &[u8]| unpack(b"pAc", &seal(b"pAc", &[body]), |_, _| Ok(()));
        read(b"\0\x02Ab\x01\x81c\x01\0\0\0v").unwrap();
        let out_of_order = [&b"\0\x02Ad\x01\x01c"[..], b"\0\x02Ac\x02\0", b"\x01\x01c", b"\0\x01!\0\x02Ac"];
        for body in out_of_order.into_iter().chain([&b""[..], b"\0\x02Ab", b"\0\x03Ac", b"\0\x82Ac\x02\0\0\0v", b"\0\x02Ac\0"]) {
            assert!(read(body).is_err(), "{body:?}");
        }
    }
}
