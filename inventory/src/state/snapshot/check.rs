//! Finds out whether a snapshot can be loaded, in a small part of the memory that loading takes.
//!
//! The state keeps running sums of its records' hashes, so a record that changes by itself shows only when the sums are computed anew. The
//! check runs the real reader on [thinned](super::thinning) parts. It has no rules of its own, and so refuses nothing that would load.

use super::reader::{SnapshotError, SnapshotReader};
use super::thinning::Thinning;
use super::writer::SnapshotChunks;
use crate::state::Inventory;
use crate::{Level, LogIndex};

/// Validates a snapshot like [`SnapshotReader`]. It keeps SKUs, seats and the holds that have seats, but only a few bytes for each other
/// order and each place.
pub struct SnapshotCheck(SnapshotReader);

/// The chunks of a snapshot, followed by an error if the state is corrupted. Publish them only after the iterator has ended without one.
pub struct CheckedChunks {
    chunks: SnapshotChunks,
    /// None after the end.
    check: Option<SnapshotCheck>,
}

impl Default for SnapshotCheck {
    fn default() -> Self {
        Self(SnapshotReader::thinned_by(Thinning::finding_duplicates()))
    }
}

impl SnapshotCheck {
    /// Reads the next bytes. Discard the check after an error.
    pub fn push(&mut self, chunk: &[u8]) -> Result<(), SnapshotError> {
        self.0.push(chunk)
    }

    /// Returns the last index, the digest and the level of the state.
    pub fn finish(self) -> Result<(LogIndex, u128, Level), SnapshotError> {
        self.0.finish().map(|state| (state.last_index, state.digest, state.level))
    }
}

impl SnapshotChunks {
    /// Checks each chunk as it is made. Unlike [`SnapshotCheck`], this does not search for duplicate keys, which would cost a selling node
    /// too much.
    pub fn checked(self) -> CheckedChunks {
        CheckedChunks { chunks: self, check: Some(SnapshotCheck(SnapshotReader::thinned_by(Thinning::default()))) }
    }
}

impl Iterator for CheckedChunks {
    type Item = Result<Vec<u8>, SnapshotError>;

    fn next(&mut self) -> Option<Self::Item> {
        let mut check = self.check.take()?;
        let Some(chunk) = self.chunks.next() else {
            return check.0.finish().and_then(|read| compare_settings(&read, &self.chunks.state)).err().map(Err);
        };
        let pushed = check.push(&chunk);
        self.check = pushed.is_ok().then_some(check);
        Some(pushed.map(|()| chunk))
    }
}

/// Snapshots do not store the sum of the settings, so only their writer can compare it.
fn compare_settings(read: &Inventory, written: &Inventory) -> Result<(), SnapshotError> {
    let is_same = read.skus.settings_sum() == written.skus.settings_sum();
    if is_same { Ok(()) } else { Err(SnapshotError::Damaged("the name or the settings of a SKU have changed")) }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::state::limits::COMPARED_SKUS;
    use crate::{Entry, SkuId, fuzz};

    fn change_a_setting(state: &mut Inventory, sku: SkuId) {
        Arc::make_mut(&mut state.skus.kept_mut(sku).unwrap().settings).hold_ttl.0 ^= 1;
    }

    #[test]
    fn a_setting_that_changes_by_itself_fails_the_next_snapshot() {
        let mut state = fuzz::sold();
        assert!(state.snapshot().checked().all(|chunk| chunk.is_ok()));
        change_a_setting(&mut state, SkuId(0));
        assert!(state.snapshot().checked().last().unwrap().unwrap_err().to_string().contains("settings of a SKU"));
    }

    #[test]
    fn the_digest_covers_the_settings_of_every_sku_from_level_14_on() {
        let mut sound = fuzz::sold();
        let (first, last) = (sound.skus.get(SkuId(0)).unwrap().clone(), 2 * COMPARED_SKUS);
        for id in (sound.skus.numbers()..=last).map(SkuId) {
            let mut sku = first.clone();
            (sku.id, sku.removed, sku.retired) = (id, true, true);
            assert!(sound.skus.push(sku));
        }
        let digest = |mut state: Inventory, level| {
            state.level = level;
            for turn in 100..103 {
                state.apply(LogIndex(turn * state.params().state_hash_every), &Entry::Blank);
            }
            state.digest()
        };
        for sku in [0, COMPARED_SKUS - 1, COMPARED_SKUS, last].map(SkuId) {
            let mut changed = sound.clone();
            change_a_setting(&mut changed, sku);
            assert_eq!(digest(changed.clone(), Level::L13_JOURNALS), digest(sound.clone(), Level::L13_JOURNALS));
            assert_ne!(digest(changed, Level::L14_REMEDIES), digest(sound.clone(), Level::L14_REMEDIES));
        }
    }

    #[test]
    fn the_check_and_the_reader_agree_on_every_changed_byte() {
        for sound in fuzz::snapshots() {
            for at in 0..sound.len() {
                let mut bytes = sound.clone();
                bytes[at] ^= 1 << (at % 8);
                let (mut reader, mut check) = (SnapshotReader::new(), SnapshotCheck::default());
                let loads = reader.push(&bytes).and_then(|()| reader.finish()).is_ok();
                assert_eq!(check.push(&bytes).and_then(|()| check.finish()).is_ok(), loads, "byte {at}");
            }
        }
    }
}
