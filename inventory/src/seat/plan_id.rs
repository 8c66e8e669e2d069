//! The id of a seat plan: the first half of the SHA-256 of its encoded rows and labels. The hash uses no secret, so a plan has the same
//! id in every cluster.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use thiserror::Error;

/// The hash of a plan's rows. As text it has 32 hexadecimal digits. The serialized layout is frozen: never add a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct PlanId(pub [u8; 16]);

/// The error for a text that is not a valid plan id.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
#[error("the id of a plan has 32 hexadecimal digits")]
pub struct NotAPlanId;

impl PlanId {
    pub(crate) fn of(written_rows: &[u8]) -> Self {
        let hash = Sha256::digest(written_rows);
        Self(std::array::from_fn(|at| hash[at]))
    }
}

impl fmt::Display for PlanId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:032x}", u128::from_be_bytes(self.0))
    }
}

impl FromStr for PlanId {
    type Err = NotAPlanId;

    fn from_str(text: &str) -> Result<Self, NotAPlanId> {
        let has_digits = text.len() == 32 && text.bytes().all(|byte| byte.is_ascii_hexdigit());
        u128::from_str_radix(text, 16).ok().filter(|_| has_digits).map(|number| Self(number.to_be_bytes())).ok_or(NotAPlanId)
    }
}
