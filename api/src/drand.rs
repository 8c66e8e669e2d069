//! Rounds of drand's network quicknet as the beacon of a draw: which round decides, and when it is published.
//!
//! A round has exactly one valid BLS signature, which nobody knows before its time. That signature is the draw's number. To the state and
//! to older verifiers it is an ordinary number in the format `hex:96`. A beacon with another format is not checked.

use std::fmt;

use crate::{BeaconFormat, LineBoard, Time};

/// The beacon that asks for a round to be chosen.
pub const SHORTHAND: &str = "drand";
/// The spelling of a signature.
pub const FORMAT: BeaconFormat = BeaconFormat::Hex(96);

const PREFIX: &str = "drand:quicknet:";
const CHAIN_HASH: &str = "52db9ba70e0cc0f6eaf7803dd07447a1f5477735fd3f661792ba94600c84e971";
const FIRST_ROUND_MS: u64 = 1_692_803_367_000;
const PERIOD_MS: u64 = 3_000;
/// The time to publish the frozen board. It also covers a cluster clock that is behind.
const MARGIN_MS: u64 = 600_000;

/// A round of quicknet. As text it is a beacon, such as `drand:quicknet:1000`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Round(u32);

impl Round {
    /// The first round that is at least ten minutes after `draw_at`.
    pub fn for_draw(draw_at: Time) -> Self {
        let before = draw_at.0.saturating_add(MARGIN_MS).saturating_sub(FIRST_ROUND_MS).div_ceil(PERIOD_MS);
        Self(u32::try_from(before + 1).unwrap_or(u32::MAX))
    }

    /// The round that the text of a beacon names.
    pub fn named(beacon: &str) -> Option<Self> {
        beacon.strip_prefix(PREFIX)?.parse().ok().map(Self)
    }

    /// The round that decides this board's draw.
    pub fn of(board: &LineBoard) -> Option<Self> {
        Self::named(board.board.draw.as_ref()?.beacon.as_deref()?).filter(|_| board.beacon_format == Some(FORMAT))
    }

    /// When drand publishes the round.
    pub fn time(self) -> Time {
        Time(FIRST_ROUND_MS + PERIOD_MS * u64::from(self.0.saturating_sub(1)))
    }

    /// The round's path at a relay, in version 1 of drand's HTTP API, which all relays have.
    pub fn path(self) -> String {
        format!("/{CHAIN_HASH}/public/{}", self.0)
    }

    /// The round's number, which its signature signs.
    pub fn number(self) -> u32 {
        self.0
    }
}

impl fmt::Display for Round {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{PREFIX}{}", self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_draw_gets_the_first_round_after_ten_minutes() {
        assert_eq!(Round::named("drand:quicknet:1000").map(Round::time), Some(Time(1_692_806_364_000)));
        let rounds = [0, 1_692_805_761_001, 1_692_805_764_000, 1_692_805_764_001, u64::MAX].map(|at| Round::for_draw(Time(at)).0);
        assert_eq!(rounds, [1, 1_000, 1_000, 1_001, u32::MAX]);
    }
}
