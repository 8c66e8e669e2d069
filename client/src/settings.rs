//! The replicated settings of the cluster.

use holdfast_api::{ClusterSettings, PatchSettings, paths};
use http::Method;

use crate::call::Call;
use crate::endpoints::Listener;
use crate::fate::Effect;
use crate::{Client, ClientError};

impl Client {
    /// The settings that all nodes share, and how much of each capacity is used.
    pub async fn settings(&self) -> Result<ClusterSettings, ClientError> {
        self.answer(&Call::read(Listener::Admin, paths::SETTINGS.to_owned())).await
    }

    /// Changes the settings that `patch` names, atomically. A repeated call has no further effect.
    pub async fn patch_settings(&self, patch: &PatchSettings) -> Result<ClusterSettings, ClientError> {
        let mut call = Call::write(Listener::Admin, Effect::Unbounded, paths::SETTINGS.to_owned()).with_body(patch)?;
        call.request.method = Method::PATCH;
        self.answer(&call).await
    }
}
