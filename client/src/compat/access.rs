//! Older calls for keys and the audit log.

use holdfast_api::{Access, ActList, ActQuery, CreateKey, GivenKey, PatchAccess, RotateKey};

use crate::{Client, ClientError};

/// Kept for programs written against earlier releases.
impl Client {
    /// Older form of [`access_info`](Self::access_info), without the roles `merchant` and `backup`.
    pub async fn access(&self) -> Result<Access, ClientError> {
        self.access_info().await.map(Access::from)
    }

    /// Older form of [`patch_access_info`](Self::patch_access_info), without the roles `merchant` and `backup`.
    pub async fn patch_access(&self, patch: &PatchAccess) -> Result<Access, ClientError> {
        self.patch_access_info(patch).await.map(Access::from)
    }

    /// Older form of [`create_key_info`](Self::create_key_info), without the roles `merchant` and `backup`.
    pub async fn create_key(&self, key: &CreateKey) -> Result<GivenKey, ClientError> {
        self.create_key_info(&key.clone().into()).await.map(GivenKey::from)
    }

    /// Older form of [`rotate_key_info`](Self::rotate_key_info), without the roles `merchant` and `backup`.
    pub async fn rotate_key(&self, name: &str, rotate: &RotateKey) -> Result<GivenKey, ClientError> {
        self.rotate_key_info(name, rotate).await.map(GivenKey::from)
    }

    /// Older form of [`revoke_key_info`](Self::revoke_key_info), without the roles `merchant` and `backup`.
    pub async fn revoke_key(&self, name: &str) -> Result<Access, ClientError> {
        self.revoke_key_info(name).await.map(Access::from)
    }

    /// Older form of [`act_page`](Self::act_page), without the gaps in history.
    pub async fn acts(&self, query: ActQuery) -> Result<ActList, ClientError> {
        self.act_page(query).await.map(ActList::from)
    }
}
