//! Who sends a request. A keyring is made when the policy changes, and shared by all requests.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

use holdfast_api::{AccessSecret, Credential};

use crate::key_name::ROOT;
use crate::limits::{KEY_USE_NOTED_EVERY_MS, MAX_CREDENTIAL_BYTES};
use crate::policy::{KeyEntry, PolicyDoc};
use crate::proof::{self, Proof, Prover};
use crate::replaced::{Grace, ReplacedKey};
use crate::token::Token;
use crate::{BadSignature, Mode, Refused, Role, Root, Signature, token};

/// Who sends a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Identity {
    /// The request has no credential.
    Nobody,
    /// The holder of a key.
    Key {
        /// The key without its secret, such as `ops.3`; `root` for the keys of `holdfast key root`.
        name: Arc<str>,
        /// What the key may do.
        role: Role,
    },
    /// A buyer with a token.
    Buyer {
        /// The key that signed the token, without its secret.
        shop: Arc<str>,
        /// The buyer's id.
        buyer: String,
        /// What the shop says of the buyer's account.
        standing: Option<u32>,
        /// The presale in which the buyer may order.
        presale: Option<Arc<str>>,
        /// The SKU that has this presale, or `*` for every SKU. Without it the token enters no presale.
        sale: Option<Box<str>>,
        /// The tag that the buyer's places in lines get.
        tag: Option<Arc<str>>,
    },
}

/// An identity, and the time at which its credential ends.
type Authenticated = (Identity, Option<u64>);

/// Knows every key. Its `Debug` output has no secrets.
pub struct Keyring {
    mode: Mode,
    secret: AccessSecret,
    root: Option<Root>,
    /// Whether the cluster has replaced `root`.
    is_replaced: bool,
    root_name: Arc<str>,
    /// By name and number.
    keys: HashMap<Arc<str>, HeldKey>,
    refused_buyers: BTreeSet<String>,
}

pub(crate) struct HeldKey {
    pub name: Arc<str>,
    /// `None`: a role of a later build.
    role: Option<Role>,
    proof: Proof,
    /// Checks the tokens that the key signs.
    signer: Prover,
    entry: KeyEntry,
    /// Only if a rotation has replaced it.
    grace: Option<Grace>,
    uses: Arc<Uses>,
}

/// When a key, and when one of its tokens, was last used at this node; 0 if never. Buyers may have other addresses than the shop's servers.
#[derive(Default)]
struct Uses {
    key_ms: AtomicU64,
    token_ms: AtomicU64,
}

impl Keyring {
    /// The keys of `policy`. Without the right secret it knows none of them.
    pub fn new(policy: &PolicyDoc, root: Option<&Root>) -> Self {
        let secret = match (root, &policy.secret_check) {
            (None, _) => AccessSecret::Absent,
            (Some(root), Some(check)) if root.check_value() != *check => AccessSecret::Other,
            _ => AccessSecret::Right,
        };
        let entries = policy.keys.iter().filter(|_| secret == AccessSecret::Right);
        let keys = root
            .map(|root| entries.filter_map(|entry| HeldKey::new(policy, entry, root)).map(|key| (Arc::clone(&key.name), key)).collect());
        Self {
            mode: policy.mode(),
            secret,
            root: root.cloned(),
            is_replaced: root.is_some_and(|root| policy.has_replaced(root)),
            root_name: ROOT.into(),
            keys: keys.unwrap_or_default(),
            refused_buyers: policy.refused_buyers.clone(),
        }
    }

    /// For a policy that cannot be read: callers need a key, and only those of `holdfast key root` are known.
    pub fn closed(root: Option<&Root>) -> Self {
        Self { mode: Mode::Keys, ..Self::new(&PolicyDoc::default(), root) }
    }

    /// Goes on with the record of uses of `earlier`, the keyring of the policy before.
    #[must_use]
    pub fn after(mut self, earlier: &Self) -> Self {
        for (name, key) in &mut self.keys {
            if let Some(earlier) = earlier.keys.get(name) {
                key.uses = Arc::clone(&earlier.uses);
            }
        }
        self
    }

    /// The time since each shop's last call at this node. A rotated key and its successor count as one, and an ended key does not count.
    pub fn shop_keys_idle_ms(&self, now_ms: u64) -> BTreeMap<String, u64> {
        let mut idle = BTreeMap::new();
        for key in self.keys.values().filter(|key| key.role == Some(Role::Shop) && key.entry.is_valid_at(now_ms)) {
            for (used_ms, suffix) in [(&key.uses.key_ms, ""), (&key.uses.token_ms, " (tokens)")] {
                if let used @ 1.. = used_ms.load(Relaxed) {
                    let least = idle.entry(format!("{}{suffix}", key.entry.name)).or_insert(u64::MAX);
                    *least = now_ms.saturating_sub(used).min(*least);
                }
            }
        }
        idle
    }

    /// Whether callers need a key.
    pub fn mode(&self) -> Mode {
        self.mode
    }

    /// Whether this node has the secret from which the keys are made.
    pub fn secret(&self) -> AccessSecret {
        self.secret
    }

    /// Whether this node's secret is one that the cluster has replaced. It accepts no credential then.
    pub fn is_replaced(&self) -> bool {
        self.is_replaced
    }

    /// Who sends a request with this `Authorization` header at `now_ms` of cluster time.
    pub fn identify(&self, authorization: Option<&[u8]>, now_ms: u64) -> Result<Identity, Refused> {
        authorization.map_or(Ok(Identity::Nobody), |header| Ok(self.authenticate(header, now_ms)?.0))
    }

    /// When the credential of this header stops being valid, if it is valid at `now_ms` and has an end.
    pub fn ends_ms(&self, authorization: &[u8], now_ms: u64) -> Option<u64> {
        self.authenticate(authorization, now_ms).ok()?.1
    }

    /// The replaced keys that callers still use, by name. Only in mode `keys` does their end lock anybody out.
    pub fn replaced_in_use(&self, now_ms: u64) -> Vec<ReplacedKey> {
        let keys = self.keys.values().filter(|_| self.mode == Mode::Keys);
        let mut used: Vec<ReplacedKey> = keys.filter_map(|key| key.grace.as_ref()?.in_use(&key.name, now_ms)).collect();
        used.sort_unstable_by(|one, other| one.name.cmp(&other.name));
        used
    }

    /// Checks that the key of an [`Identity`] which an earlier policy has accepted is still valid.
    pub fn check_again(&self, name: &str, now_ms: u64) -> Result<(), Refused> {
        match name {
            ROOT if self.is_replaced => Err(Refused::ReplacedSecret),
            ROOT => Ok(()),
            _ => self.held(name)?.check_valid(now_ms),
        }
    }

    fn authenticate(&self, header: &[u8], now_ms: u64) -> Result<Authenticated, Refused> {
        let credential = bearer(header)?;
        let (name, proof) = credential.rsplit_once('.').ok_or(Refused::Malformed)?;
        let (holder, number) = name.split_once('.').ok_or(Refused::Malformed)?;
        if !is_key(number) {
            return self.buyer(name, proof, now_ms);
        }
        let proof = proof::decode(proof).ok_or(Refused::BadProof)?;
        if holder == ROOT { self.root_key(name, number, &proof, now_ms) } else { self.key(name, &proof, now_ms) }
    }

    /// Whether `key_id` of a signature names a key of this cluster, or a token that one has signed.
    pub fn knows(&self, key_id: &str) -> bool {
        key_id.split_once('.').is_some_and(|(first, second)| {
            if is_key(second) {
                first == ROOT || self.keys.contains_key(key_id)
            } else {
                token::signer(first).is_ok_and(|shop| self.keys.contains_key(shop.as_str()))
            }
        })
    }

    /// The credential whose last part made `signature`. [`identify`](Self::identify) says whether it is valid.
    ///
    /// Operators cannot sign: a signed request can be replayed for some seconds, and a replayed `open` would resume a stopped sale.
    pub fn signer(&self, signature: &Signature) -> Result<Credential, BadSignature> {
        let name = signature.key_id.as_str();
        if name.len() > MAX_CREDENTIAL_BYTES {
            return Err(Refused::TooLarge.into());
        }
        let (first, second) = name.split_once('.').ok_or(Refused::UnknownKey)?;
        if first == ROOT {
            return Err(BadSignature::Role);
        }
        let (key, secret) = if is_key(second) {
            self.held(name).map(|key| (key, proof::encode(&key.proof)))?
        } else {
            let shop = token::signer(first).map_err(|_| Refused::UnknownKey)?;
            self.held(&shop).map(|key| (key, proof::encode(&key.signer.prove(name.as_bytes()))))?
        };
        if !signature.is_made_with(secret.as_bytes()) {
            return Err(BadSignature::Mismatch);
        }
        if key.role == Some(Role::Shop) { Ok(Credential::new(&format!("{name}.{secret}"))) } else { Err(BadSignature::Role) }
    }

    fn key(&self, name: &str, proof: &Proof, now_ms: u64) -> Result<Authenticated, Refused> {
        let key = self.held(name)?;
        if key.proof != *proof {
            return Err(Refused::BadProof);
        }
        key.note_use(&key.uses.key_ms, now_ms);
        key.check_valid(now_ms)?;
        Ok((Identity::Key { name: Arc::clone(&key.name), role: key.role.ok_or(Refused::UnknownKey)? }, key.entry.ends_ms))
    }

    /// The root key derives from the secret file, and is not in the policy, so no change of the policy can lock operators out. It works
    /// with any secret that was not replaced, because an operator needs it to announce a new one.
    fn root_key(&self, name: &str, until: &str, proof: &Proof, now_ms: u64) -> Result<Authenticated, Refused> {
        let root = self.root.as_ref().ok_or(Refused::NoSecret)?;
        if root.prove(name.as_bytes()) != *proof {
            return Err(if self.secret == AccessSecret::Right { Refused::BadProof } else { Refused::NoSecret });
        }
        if self.is_replaced {
            return Err(Refused::ReplacedSecret);
        }
        let until: u64 = until.parse().map_err(|_| Refused::Malformed)?;
        if now_ms / 1_000 >= until {
            return Err(Refused::Expired);
        }
        Ok((Identity::Key { name: Arc::clone(&self.root_name), role: Role::Operator }, until.checked_mul(1_000)))
    }

    fn buyer(&self, signed: &str, signature: &str, now_ms: u64) -> Result<Authenticated, Refused> {
        let (head, claims) = signed.split_once('.').ok_or(Refused::Malformed)?;
        let key = self.held(&token::signer(head)?)?;
        if key.role != Some(Role::Shop) {
            return Err(Refused::NotAShop);
        }
        let signature = proof::decode(signature).ok_or(Refused::BadProof)?;
        if key.signer.prove(signed.as_bytes()) != signature {
            return Err(Refused::BadProof);
        }
        // A token that has expired anyway says nothing about the key that its shop uses now.
        let token = token::buyer(claims, now_ms).inspect(|_| key.note_use(&key.uses.token_ms, now_ms));
        key.check_valid(now_ms)?;
        let Token { buyer, standing, presale, sale, tag, ends_ms } = token?;
        if self.refused_buyers.contains(&buyer) {
            return Err(Refused::Unwanted);
        }
        let ends_ms = key.entry.ends_ms.map_or(ends_ms, |of_key| of_key.min(ends_ms));
        Ok((Identity::Buyer { shop: Arc::clone(&key.name), buyer, standing, presale, sale, tag }, Some(ends_ms)))
    }

    fn held(&self, name: &str) -> Result<&HeldKey, Refused> {
        let missing = if self.secret == AccessSecret::Right { Refused::UnknownKey } else { Refused::NoSecret };
        self.keys.get(name).ok_or(missing)
    }
}

impl HeldKey {
    fn new(policy: &PolicyDoc, entry: &KeyEntry, root: &Root) -> Option<Self> {
        let name = entry.key_name().ok()?.to_string();
        let proof = root.prove(name.as_bytes());
        // The shop signs with the text that it has, not with the bytes behind it.
        let signer = Prover::new(proof::encode(&proof).as_bytes());
        let (role, grace) = (entry.role.known(), Grace::of(policy, entry));
        Some(Self { name: name.into(), role, proof, signer, entry: entry.clone(), grace, uses: Arc::default() })
    }

    /// Call it only for a request that has proved the key.
    fn note_use(&self, used_ms: &AtomicU64, now_ms: u64) {
        if now_ms.abs_diff(used_ms.load(Relaxed)) >= KEY_USE_NOTED_EVERY_MS {
            used_ms.store(now_ms, Relaxed);
        }
        self.grace.iter().for_each(|grace| grace.note_use(now_ms));
    }

    fn check_valid(&self, now_ms: u64) -> Result<(), Refused> {
        if self.entry.is_valid_at(now_ms) { Ok(()) } else { Err(Refused::Revoked) }
    }
}

/// The second part of a key is a number. That of a token is its encoded claims, which begin with a letter.
fn is_key(between: &str) -> bool {
    !between.is_empty() && between.bytes().all(|byte| byte.is_ascii_digit())
}

/// The credential of an `Authorization` header.
fn bearer(header: &[u8]) -> Result<&str, Refused> {
    let text = std::str::from_utf8(header).map_err(|_| Refused::Malformed)?;
    let (_, credential) =
        text.trim_ascii().split_once(' ').filter(|(scheme, _)| scheme.eq_ignore_ascii_case("bearer")).ok_or(Refused::Malformed)?;
    Some(credential.trim_ascii_start()).filter(|credential| credential.len() <= MAX_CREDENTIAL_BYTES).ok_or(Refused::TooLarge)
}

impl fmt::Debug for Keyring {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Keyring")
            .field("mode", &self.mode)
            .field("secret", &self.secret)
            .field("keys", &self.keys.keys())
            .finish_non_exhaustive()
    }
}
