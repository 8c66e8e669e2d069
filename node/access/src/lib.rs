//! Who asks: keys, tokens and the policy that knows them.
//!
//! Every credential follows one rule, `NAME.PROOF` with PROOF = base64url(HMAC-SHA-256(parent, NAME)):
//!
//! | credential | example | parent |
//! |---|---|---|
//! | key of a shop, a viewer, a merchant or an operator | `shop-web.1.PROOF` | the access secret, a file on every node |
//! | key of whoever has that file | `root.1797626345.PROOF`, valid until this second | the same |
//! | token of a buyer | a JSON Web Token (HS256) whose `kid` is `shop-web.1` | the PROOF of that shop key |
//!
//! So the replicated policy names keys and has no secret: neither log nor snapshot nor backup gives one away, and a lost answer can be given
//! again. Numbers are never used again, so a revoked key stays dead.
//!
//! *Architecture invariant:* pure except for [`Root::read`] and [`Root::create`]. Time is an argument. No secret reaches a `Debug` output, an
//! error or a log line. Proofs are compared in constant time.
//!
//! | module | holds |
//! |---|---|
//! | `root`, `key_name`, `proof` | the access secret, and keys made from it |
//! | `policy`, `steps`, `order_limits`, `refusal` | the policy as it is written, and its changes |
//! | `keyring`, `token`, `signature`, `refused` | who sends a request |
//! | `replaced` | keys that are still used after a rotation |
//! | `drand` | the signed public number of a draw |
//! | `limits` | bounds |

pub mod drand;
#[cfg(any(test, feature = "fuzzing"))]
pub mod fuzz;
mod key_name;
mod keyring;
pub mod limits;
mod order_limits;
mod policy;
mod proof;
mod refusal;
mod refused;
mod replaced;
mod root;
mod signature;
mod steps;
#[cfg(test)]
mod tests;
mod token;

pub use holdfast_api::{AccessMode as Mode, AccessRole as Role};
pub use key_name::KeyName;
pub use keyring::{Identity, Keyring};
pub use policy::{PolicyDoc, PolicyError};
pub use refusal::PolicyRefusal;
pub use refused::Refused;
pub use replaced::ReplacedKey;
pub use root::{Root, RootError};
pub use signature::{BadSignature, Signature, check_digest};
