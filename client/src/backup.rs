//! Downloads backups, and tells the cluster when a backup has been stored.

use bytes::Bytes;
use holdfast_api::{BackupLogQuery, BackupQuery, BackupReader, BackupReceipt, BackupRecorded, BackupSource, paths};
use http_body_util::BodyExt;
use hyper::body::Incoming;
use tokio::time::{timeout, timeout_at};

use crate::call::{Call, give_up, read_problem};
use crate::endpoints::Listener;
use crate::events::{OpenError, read_refusal};
use crate::fate::{Effect, Fate};
use crate::flow::Traffic;
use crate::limits::BACKUP_SILENCE;
use crate::pace::Pace;
use crate::transport::Fault;
use crate::{Client, ClientError};

/// The bytes of a backup file, as one node sends them.
#[derive(Debug)]
pub struct BackupStream {
    node: String,
    body: Incoming,
}

impl Client {
    /// Starts to download a backup from the first node that can send one. The backup has every order that was acknowledged before this
    /// call. The cluster records the backup as soon as the node has sent it.
    pub async fn backup(&self, query: BackupQuery) -> Result<BackupStream, ClientError> {
        self.download(with_query(paths::BACKUP, query)).await
    }

    /// Like `backup`, but the cluster records the backup only when you send [its receipt](Self::record_backup).
    pub async fn backup_base(&self, query: BackupQuery) -> Result<BackupStream, ClientError> {
        self.download(with_query(paths::BACKUP_BASE, query)).await
    }

    /// Starts to download the log entries after `query.after`, from the first node that still has them. The file ends only after the last
    /// order that was acknowledged before this call.
    pub async fn backup_log(&self, query: BackupLogQuery) -> Result<BackupStream, ClientError> {
        self.download(format!("{}?after={}", paths::BACKUP_LOG, query.after.unwrap_or(0))).await
    }

    /// Asks one node to keep the log entries that a continuous backup has not copied yet. To ask every node, as a backup should, create one
    /// client for each node.
    pub async fn hold_backup_log(&self, reader: &BackupReader) -> Result<BackupSource, ClientError> {
        self.answer(&Call::write(Listener::Admin, Effect::Unbounded, paths::BACKUP_READER.to_owned()).with_body(reader)?).await
    }

    /// Reports that a backup is stored and checked. A repeated call has no further effect.
    pub async fn record_backup(&self, receipt: &BackupReceipt) -> Result<BackupRecorded, ClientError> {
        self.answer(&Call::write(Listener::Admin, Effect::Unbounded, paths::BACKUP_RECEIPTS.to_owned()).with_body(receipt)?).await
    }

    async fn download(&self, target: String) -> Result<BackupStream, ClientError> {
        let mut call = Call::read(Listener::Admin, target);
        call.request.method = http::Method::POST;
        call.request.authorization.clone_from(&self.authorization);
        let endpoints = self.shared.endpoints(Listener::Admin);
        let mut pace = Pace::start(&self.shared.config, self.shared.flow(Traffic::Other));
        // If all attempts fail, report a node's error response, which says more than a later timeout at another node.
        let mut answered = None;
        loop {
            let (position, node) =
                endpoints.current().ok_or_else(|| ClientError::Usage { detail: "a backup needs an admin address".into() })?;
            let deadline = pace.attempt_deadline();
            let error = match timeout_at(deadline, self.shared.transport.open(node, &call.request)).await {
                Ok(Ok(answer)) if answer.status().is_success() => {
                    return Ok(BackupStream { node: format!("the node at {node}"), body: answer.into_body() });
                }
                Ok(Ok(answer)) => read_refusal(answer, deadline).await,
                Ok(Err(Fault::NotSent(detail) | Fault::NoAnswer(detail))) => OpenError::Fault(detail),
                Err(_) => OpenError::Fault(format!("{node} did not answer in time")),
            };
            let detail = match error {
                OpenError::Fault(detail) => answered.as_ref().map_or(detail, ToString::to_string),
                OpenError::Reply(reply) => match read_problem(&reply) {
                    problem if problem.retry_may_help() => answered.insert(problem).to_string(),
                    problem => return Err(ClientError::Refused(Box::new(problem))),
                },
            };
            endpoints.fail_over(position);
            if !pace.pause(None).await {
                return Err(give_up(&call, Fate::Settled, None, answered, detail));
            }
        }
    }
}

fn with_query(path: &str, query: BackupQuery) -> String {
    format!("{path}{}", if query.may_lack_orders { "?may_lack_orders=true" } else { "" })
}

impl BackupStream {
    /// The next bytes; `None` at the end. After an error, discard what came before and begin another backup.
    pub async fn next(&mut self) -> Result<Option<Bytes>, ClientError> {
        let detail = match timeout(BACKUP_SILENCE, self.body.frame()).await {
            Ok(None) => return Ok(None),
            Ok(Some(Ok(frame))) => return Ok(Some(frame.into_data().unwrap_or_default())),
            Ok(Some(Err(error))) => format!("{} broke the backup off, and its log says why: {error}", self.node),
            Err(_) => format!("{} has sent nothing for {} s", self.node, BACKUP_SILENCE.as_secs()),
        };
        Err(ClientError::Unavailable { problem: None, detail })
    }
}
