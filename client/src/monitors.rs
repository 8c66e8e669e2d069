//! Reports the work of backups and webhook senders. [`Client::health`] lists the monitors.

use holdfast_api::{BackupReport, MonitorsChanged, WebhookReport, paths};
use http::Method;

use crate::call::Call;
use crate::endpoints::Listener;
use crate::fate::Effect;
use crate::{Client, ClientError};

impl Client {
    /// Reports the progress of a backup, or of its copy at another site.
    pub async fn report_backup(&self, report: &BackupReport) -> Result<MonitorsChanged, ClientError> {
        self.answer(&Call::write(Listener::Admin, Effect::Unbounded, paths::BACKUP_MONITORS.to_owned()).with_body(report)?).await
    }

    /// Reports the position of a webhook sender.
    pub async fn report_webhook(&self, report: &WebhookReport) -> Result<MonitorsChanged, ClientError> {
        self.answer(&Call::write(Listener::Admin, Effect::Unbounded, paths::WEBHOOK_MONITORS.to_owned()).with_body(report)?).await
    }

    /// Removes the monitors of the backup or webhook sender `name`. If that program still runs, its next report adds them again.
    pub async fn remove_monitors(&self, name: &str) -> Result<MonitorsChanged, ClientError> {
        let mut call = Call::write(Listener::Admin, Effect::Unbounded, format!("{}?name={}", paths::MONITORS, paths::encode(name)));
        call.request.method = Method::DELETE;
        self.answer(&call).await
    }
}
