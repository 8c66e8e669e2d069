//! Operator calls for authentication: the mode, keys and the audit log.

use holdfast_api::{AccessInfo, ActPage, ActQuery, GivenKeyInfo, NewKey, PatchAccess, RotateKey, paths};
use http::Method;
use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::call::Call;
use crate::endpoints::Listener;
use crate::fate::Effect;
use crate::orders::with_query;
use crate::{Client, ClientError};

/// Calls that read or change the access policy. Repeating a change has no further effect. A change takes some seconds, because the node
/// answers only when no node uses the earlier policy. So set [`attempt_timeout`](crate::ClientConfig::attempt_timeout) to 10 s or more.
impl Client {
    /// Reads the access policy, such as the mode and the names of the keys. It contains no secrets.
    pub async fn access_info(&self) -> Result<AccessInfo, ClientError> {
        self.with_keys(&Call::read(Listener::Admin, paths::ACCESS.to_owned())).await
    }

    /// Changes the access mode, and the list of buyers whose tokens are refused.
    pub async fn patch_access_info(&self, patch: &PatchAccess) -> Result<AccessInfo, ClientError> {
        let mut call = Call::write(Listener::Admin, Effect::Unbounded, paths::ACCESS.to_owned()).with_body(patch)?;
        call.request.method = Method::PATCH;
        self.with_keys(&call).await
    }

    /// Creates an API key. Repeating the call returns the same key, as long as that key is valid.
    pub async fn create_key_info(&self, key: &NewKey) -> Result<GivenKeyInfo, ClientError> {
        self.with_keys(&Call::write(Listener::Admin, Effect::Unbounded, paths::ACCESS_KEYS.to_owned()).with_body(key)?).await
    }

    /// Replaces the API key of the holder `name`. If [`number`](RotateKey::number) names the old key, a repeated call returns the same new
    /// key instead of making another.
    pub async fn rotate_key_info(&self, name: &str, rotate: &RotateKey) -> Result<GivenKeyInfo, ClientError> {
        self.with_keys(&Call::write(Listener::Admin, Effect::Unbounded, paths::fill(paths::ROTATE_KEY, name)).with_body(rotate)?).await
    }

    /// Revokes all keys of a holder (`shop-web`) or one of them (`shop-web.1`), with the tokens that they signed.
    pub async fn revoke_key_info(&self, name: &str) -> Result<AccessInfo, ClientError> {
        let mut call = Call::write(Listener::Admin, Effect::Unbounded, paths::fill(paths::ACCESS_KEY, name));
        call.request.method = Method::DELETE;
        self.with_keys(&call).await
    }

    /// Reads one page of the audit log, newest first. Pass the answer's `next` as `before` of the next page. If an operator has accepted
    /// the loss of some history, the page lists those gaps, because audit entries may be missing there.
    pub async fn act_page(&self, query: ActQuery) -> Result<ActPage, ClientError> {
        let values = [("before", query.before.map(|index| index.to_string())), ("limit", query.limit.map(|limit| limit.to_string()))];
        self.answer(&Call::read(Listener::Admin, with_query(paths::ACCESS_LOG, &values))).await
    }

    /// Makes a call whose answer is a key, or has a list of keys.
    async fn with_keys<T: DeserializeOwned>(&self, call: &Call) -> Result<T, ClientError> {
        let mut answer: Value = self.answer(call).await?;
        correct_role(&mut answer);
        answer.get_mut("keys").and_then(Value::as_array_mut).into_iter().flatten().for_each(correct_role);
        T::deserialize(answer).map_err(|error| ClientError::Protocol { detail: format!("an answer about keys: {error}") })
    }
}

/// A node of 0.8.0 gives the keys of merchants, doors and backups the `role` `operator`, and has the true role in another field.
fn correct_role(key: &mut Value) {
    if let Some(role) = key.get("exact_role").or_else(|| key.get("newer_role")).cloned() {
        key["role"] = role;
    }
}
