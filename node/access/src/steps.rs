//! Changes of the policy: each makes the next document from the current one. If both are equal, there is nothing to write.

use holdfast_api::{GivenKeyInfo, NewKey, PatchAccess, RotateKey, Time};

use crate::key_name::{KeyName, ROOT};
use crate::limits::{
    MAX_ENDED_KEYS, MAX_GRACE, MAX_KEYS, MAX_REFUSED_BUYERS, MAX_REFUSED_BYTES, MAX_REPLACED_SECRETS, RESTORE_SKIPS_AT_RANDOM,
    RESTORE_SKIPS_KEYS,
};
use crate::policy::{KeyEntry, PolicyDoc, Written};
use crate::token::is_buyer;
use crate::{Mode, PolicyRefusal, Role, Root};

impl PolicyDoc {
    /// Changes the mode, the refused buyers and the access secret.
    pub fn patch(&self, patch: &PatchAccess, root: Option<&Root>) -> Result<Self, PolicyRefusal> {
        let mut next = self.clone();
        if patch.new_secret {
            next.adopt(root.ok_or(PolicyRefusal::NoSecret)?)?;
        }
        if let Some(mode) = patch.mode {
            if mode > Mode::Open {
                next.bind(root)?;
            }
            next.mode = Written::Known(mode);
        }
        next.refused_buyers.retain(|buyer| !patch.accept_buyers.contains(buyer));
        for buyer in &patch.refuse_buyers {
            if !is_buyer(buyer) {
                return Err(PolicyRefusal::Buyer);
            }
            next.refused_buyers.insert(buyer.clone());
        }
        if next.refused_buyers.len() > MAX_REFUSED_BUYERS.max(self.refused_buyers.len()) {
            return Err(PolicyRefusal::TooManyBuyers);
        }
        if next.refused_bytes() > MAX_REFUSED_BYTES.max(self.refused_bytes()) {
            return Err(PolicyRefusal::TooManyBuyerBytes);
        }
        Ok(next)
    }

    /// The policy as a node with `access.required` and the secret `root` enforces it.
    #[must_use]
    pub fn with_keys_required(mut self, root: &Root) -> Self {
        if self.mode() != Mode::Keys {
            self.mode = Written::Known(Mode::Keys);
            self.secret_check.get_or_insert_with(|| root.check_value());
        }
        self
    }

    /// The policy in another mode. Only for a [restored](Self::restored) one, which has its secret if the mode needs it.
    #[must_use]
    pub fn in_mode(mut self, mode: Mode) -> Self {
        self.mode = Written::Known(mode);
        self
    }

    /// Makes a key, or gives the holder's key again.
    ///
    /// The document remembers when a secret was given out, so each such request is a change: it appears in the audit log.
    pub fn create_key(&self, key: &NewKey, root: Option<&Root>, now_ms: u64) -> Result<(Self, GivenKeyInfo), PolicyRefusal> {
        let mut next = self.clone();
        let root = next.bind(root)?;
        KeyName::new(&key.name, 0)?;
        if key.name == ROOT {
            return Err(PolicyRefusal::Reserved);
        }
        let newest = next.newest(&key.name).map(|entry| (entry.number, entry.role.known()));
        let number = match newest {
            Some((number, role)) if role == Some(key.role) => number,
            Some((_, role)) => return Err(PolicyRefusal::Exists { name: key.name.clone(), role: role.unwrap_or(Role::Operator) }),
            None => next.add(&key.name, key.role, now_ms)?,
        };
        next.give(number, root, now_ms).map(|given| (next, given))
    }

    /// Replaces a key by a new one.
    pub fn rotate_key(
        &self,
        name: &str,
        rotate: &RotateKey,
        root: Option<&Root>,
        now_ms: u64,
    ) -> Result<(Self, GivenKeyInfo), PolicyRefusal> {
        let grace_ms = rotate.grace_ms.unwrap_or(0);
        if u128::from(grace_ms) > MAX_GRACE.as_millis() {
            return Err(PolicyRefusal::Grace);
        }
        let mut next = self.clone();
        let root = next.bind(root)?;
        let unknown = |name: String| PolicyRefusal::Unknown { name };
        let newest = next.newest(name).ok_or_else(|| unknown(name.to_owned()))?;
        let (current, role) = (newest.number, newest.role.known().ok_or_else(|| unknown(name.to_owned()))?);
        let number = match rotate.number {
            Some(number) if number > current => return Err(unknown(format!("{name}.{number}"))),
            // An earlier attempt has replaced it, and its answer was lost.
            Some(number) if number < current => current,
            _ => {
                next.end_all(name, now_ms, grace_ms);
                next.add(name, role, now_ms)?
            }
        };
        next.give(number, root, now_ms).map(|given| (next, given))
    }

    /// Revokes all keys of a holder (`shop-web`) or one of them (`shop-web.1`), with the tokens that they signed.
    pub fn revoke_key(&self, name: &str) -> Result<Self, PolicyRefusal> {
        let mut next = self.clone();
        let mut is_known = false;
        for entry in &mut next.keys {
            if entry.name == name || entry.key_name().is_ok_and(|key| key.to_string() == name) {
                if entry.revoked && self.replaced_at(entry).is_some() {
                    // It no longer counts as merely replaced, so its use raises no alarm.
                    entry.ends_ms = None;
                }
                (entry.revoked, is_known) = (true, true);
            }
        }
        if is_known { Ok(next) } else { Err(PolicyRefusal::Unknown { name: name.to_owned() }) }
    }

    /// The policy of a cluster that is restored with the secret `root`. See [`skip_numbers`](Self::skip_numbers) for `random`.
    pub fn restored(&self, root: Option<&Root>, random: u64) -> Result<Self, PolicyRefusal> {
        let mut next = self.clone();
        match root {
            Some(root) => next.adopt(root)?,
            None if self.secret_check.is_some() => return Err(PolicyRefusal::NoSecret),
            None => {}
        }
        next.skip_numbers(random);
        Ok(next)
    }

    /// Moves the numbers of new keys away from those of the old cluster, and of other restores of it. The same name and number would give
    /// the same key, which may have been revoked there. Restores know nothing of each other and clocks may be wrong, so chance decides.
    pub fn skip_numbers(&mut self, random: u64) {
        self.last_number = self.last_number.saturating_add(RESTORE_SKIPS_KEYS + random % RESTORE_SKIPS_AT_RANDOM);
    }

    /// Checks that `root` is the secret of the cluster, or makes it that if there is none.
    fn bind<'a>(&mut self, root: Option<&'a Root>) -> Result<&'a Root, PolicyRefusal> {
        let root = root.ok_or(PolicyRefusal::NoSecret)?;
        let value = root.check_value();
        if *self.secret_check.get_or_insert_with(|| value.clone()) == value { Ok(root) } else { Err(PolicyRefusal::OtherSecret) }
    }

    /// Makes `root` the secret of the cluster. Keys made from the earlier one end, and that one never returns.
    fn adopt(&mut self, root: &Root) -> Result<(), PolicyRefusal> {
        if self.has_replaced(root) {
            return Err(PolicyRefusal::ReplacedSecret);
        }
        let value = Some(root.check_value());
        if self.secret_check != value {
            self.replaced_checks.extend(std::mem::replace(&mut self.secret_check, value));
            self.replaced_checks.drain(..self.replaced_checks.len().saturating_sub(MAX_REPLACED_SECRETS));
            self.keys.clear();
        }
        Ok(())
    }

    fn newest(&self, name: &str) -> Option<&KeyEntry> {
        self.keys.iter().rfind(|entry| entry.name == name && entry.is_newest())
    }

    fn end_all(&mut self, name: &str, now_ms: u64, grace_ms: u64) {
        let ends = now_ms.saturating_add(grace_ms);
        for entry in self.keys.iter_mut().filter(|entry| entry.name == name && !entry.revoked) {
            entry.revoked = grace_ms == 0;
            entry.ends_ms = Some(entry.ends_ms.map_or(ends, |earlier| earlier.min(ends)));
        }
    }

    /// Adds a key under a new number. Forgets the oldest ended keys.
    fn add(&mut self, name: &str, role: Role, now_ms: u64) -> Result<u64, PolicyRefusal> {
        let ended = self.keys.iter().filter(|entry| !entry.is_valid_at(now_ms)).count();
        let mut forgotten = ended.saturating_sub(MAX_ENDED_KEYS).max((self.keys.len() + 1).saturating_sub(MAX_KEYS));
        self.keys.retain(|entry| {
            let is_forgotten = forgotten > 0 && !entry.is_valid_at(now_ms);
            forgotten -= usize::from(is_forgotten);
            !is_forgotten
        });
        if self.keys.len() >= MAX_KEYS {
            return Err(PolicyRefusal::TooManyKeys);
        }
        self.last_number += 1;
        self.keys.push(KeyEntry::new(name, self.last_number, role, now_ms));
        Ok(self.last_number)
    }

    /// The secret of key `number`, which is one of the document.
    fn give(&mut self, number: u64, root: &Root, now_ms: u64) -> Result<GivenKeyInfo, PolicyRefusal> {
        let unknown = || PolicyRefusal::Unknown { name: number.to_string() };
        let entry = self.keys.iter_mut().find(|entry| entry.number == number).ok_or_else(unknown)?;
        entry.given_ms = now_ms.max(entry.given_ms + 1);
        let (key, name, role) = (root.key(&entry.key_name()?), entry.name.clone(), entry.role.known().ok_or_else(unknown)?);
        let earlier = self.keys.iter().filter(|entry| entry.name == name && entry.number != number && entry.is_valid_at(now_ms));
        let earlier_ends_at = earlier.filter_map(|entry| entry.ends_ms).max().map(Time);
        let mut given = GivenKeyInfo::new(key, name, number, role);
        given.earlier_ends_at = earlier_ends_at;
        Ok(given)
    }
}
