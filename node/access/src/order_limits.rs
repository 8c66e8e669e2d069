//! The limits on new orders, as the policy has them, and their changes.

use std::collections::BTreeMap;

use holdfast_api::limits::{MAX_PUZZLE_BITS, MAX_RATE_ORDERS, MAX_RATE_SECONDS, MAX_STANDING_SKUS};
use holdfast_api::{Limits, OrderRate, PatchLimits};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use crate::{PolicyDoc, PolicyRefusal};

/// Orders and seconds.
type WrittenRate = (u32, u32);

/// The limits as they are written.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct LimitsEntry {
    buyer: Option<WrittenRate>,
    address: Option<WrittenRate>,
    key: Option<WrittenRate>,
    one_at_a_time: bool,
    puzzle_bits: Option<u32>,
    standing: BTreeMap<String, u32>,
    #[serde(flatten)]
    later: Map<String, Value>,
}

impl LimitsEntry {
    pub fn is_off(&self) -> bool {
        *self == Self::default()
    }
}

impl PolicyDoc {
    /// The limits on new orders.
    pub fn limits(&self) -> Limits {
        let LimitsEntry { buyer, address, key, one_at_a_time, puzzle_bits, standing, .. } = self.order_limits.clone();
        let [buyer, address, key] = [buyer, address, key].map(|rate| rate.map(|(orders, seconds)| OrderRate { orders, seconds }));
        Limits { buyer, address, key, one_at_a_time, puzzle_bits, standing }
    }

    /// Changes the limits.
    pub fn patch_limits(&self, patch: &PatchLimits) -> Result<Self, PolicyRefusal> {
        let mut next = self.clone();
        let limits = &mut next.order_limits;
        for (written, wanted, at) in [
            (&mut limits.buyer, patch.buyer, "/buyer"),
            (&mut limits.address, patch.address, "/address"),
            (&mut limits.key, patch.key, "/key"),
        ] {
            if let Some(wanted) = wanted {
                *written = wanted.map(|rate| checked(rate, at)).transpose()?;
            }
        }
        if patch.puzzle_bits.flatten().is_some_and(|bits| !(1..=MAX_PUZZLE_BITS).contains(&bits)) {
            return Err(PolicyRefusal::Puzzle);
        }
        limits.puzzle_bits = patch.puzzle_bits.unwrap_or(limits.puzzle_bits);
        limits.one_at_a_time = patch.one_at_a_time.unwrap_or(limits.one_at_a_time);
        limits.standing.retain(|sku, _| !patch.standing.contains_key(sku));
        limits.standing.extend(patch.standing.iter().filter_map(|(sku, least)| Some((sku.clone(), least.filter(|least| *least > 0)?))));
        if limits.standing.len() > MAX_STANDING_SKUS { Err(PolicyRefusal::TooManyStandings) } else { Ok(next) }
    }
}

fn checked(OrderRate { orders, seconds }: OrderRate, at: &'static str) -> Result<WrittenRate, PolicyRefusal> {
    let fits = (1..=MAX_RATE_ORDERS).contains(&orders) && (1..=MAX_RATE_SECONDS).contains(&seconds);
    if fits { Ok((orders, seconds)) } else { Err(PolicyRefusal::Rate { at }) }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A change of this text is a change of the format. `reads` is a field of a later build.
    const WRITTEN: &str = concat!(
        r#"{"mode":"open","last_number":0,"keys":[],"refused_buyers":[],"order_limits":{"buyer":[10,60],"address":null,"key":null,"#,
        r#""one_at_a_time":true,"puzzle_bits":20,"standing":{"tee":3},"reads":7}}"#
    );

    #[test]
    fn limits_are_written_as_they_were_read() {
        let policy = PolicyDoc::read(WRITTEN.as_bytes()).unwrap().patch_limits(&PatchLimits::default()).unwrap();
        assert_eq!(policy.limits().buyer, Some(OrderRate { orders: 10, seconds: 60 }));
        assert_eq!(String::from_utf8(policy.write().unwrap()).unwrap(), WRITTEN);
    }
}
