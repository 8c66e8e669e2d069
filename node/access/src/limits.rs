//! Bounds of keys, tokens and the policy.

use std::time::Duration;

/// Most keys in the policy, with those that ended lately. Each takes up to 200 bytes of `MAX_POLICY_BYTES`.
pub const MAX_KEYS: usize = 128;
/// Ended keys that the policy still names, so that a repeated revocation is answered like the first.
pub const MAX_ENDED_KEYS: usize = 16;
/// Most buyers whose tokens are refused. Each takes its id and 3 bytes.
pub const MAX_REFUSED_BUYERS: usize = 500;
/// Most bytes of their ids together. More would leave no room in the policy for keys.
pub const MAX_REFUSED_BYTES: usize = 32_000;
/// Replaced access secrets that the policy remembers. Each takes 19 bytes.
pub const MAX_REPLACED_SECRETS: usize = 32;
/// Longest name of a key's holder.
pub const MAX_HOLDER_BYTES: usize = 32;
/// Longest time for which a replaced key stays valid.
pub const MAX_GRACE: Duration = Duration::from_hours(30 * 24);

/// Longest key or token.
pub const MAX_CREDENTIAL_BYTES: usize = 4 << 10;
/// A token that is valid for longer is refused: its `exp` is probably in milliseconds, so that it would never end.
pub const MAX_TOKEN_LIFE: Duration = Duration::from_hours(30 * 24);
/// A token may begin this much later than now, because the clocks of shops differ.
pub const TOKEN_MAY_BEGIN_IN: Duration = Duration::from_mins(1);
/// Longest time between `created` of a signature and cluster time. An order that was refused could buy if it were replayed much later.
pub const MAX_SIGNATURE_AGE_SECONDS: u64 = 30;
/// Most components that a signature covers.
pub const MAX_SIGNED_COMPONENTS: usize = 32;
/// Most parameters of a signature. The standard defines six.
pub const MAX_SIGNATURE_PARAMETERS: usize = 64;
/// Most blanks, commas and semicolons in a header with signatures or digests. Each may begin a value that the parser builds.
pub const MAX_FIELD_SEPARATORS: usize = 512;

/// Default lifetime of the key of `holdfast key root`.
pub const ROOT_KEY_LIFE: Duration = Duration::from_hours(1);
/// Longest lifetime of the key of `holdfast key root`: who has the secret can make another one at any time.
pub const MAX_ROOT_KEY_LIFE: Duration = Duration::from_hours(24);

/// A restore skips so many numbers of keys: the old cluster may have given them out after the backup.
pub const RESTORE_SKIPS_KEYS: u64 = 1_000;
/// It also skips a random count below this. After 2,000 restores in a row, JavaScript still reads every number exactly.
pub const RESTORE_SKIPS_AT_RANDOM: u64 = 1 << 42;

/// The time of a key's last use is written at most this often, so that the cores of a busy node share the cache line.
pub const KEY_USE_NOTED_EVERY_MS: u64 = 1_000;
/// A replaced key counts as in use once its uses have gone on for this long. A single try is no alarm.
pub const REPLACED_USE_LASTS_MS: u64 = 20_000;
/// It stops counting after this long without a use.
pub const REPLACED_USE_ENDS_MS: u64 = 5 * 60_000;
