//! `holdfast line draw`: enters the public number of a draw. It fetches a round of drand, or reads it from a file.

use std::error::Error;
use std::path::PathBuf;

use bytes::Bytes;
use clap::Args;
use holdfast_client::Client;
use holdfast_client::api::LineBoard;
use holdfast_node_access::drand::{Round, is_signature};
use holdfast_node_process::bounded_file;
use holdfast_node_process::limits::MAX_SMALL_FILE_BYTES;
use http::Request;
use http::header::USER_AGENT;
use http_body_util::{BodyExt as _, Full, Limited};
use serde::Deserialize;

use super::which::WhichLine;
use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::limits::RELAY_WITHIN;
use crate::outbound::{self, Connections, proxy};

#[derive(Debug, Args)]
pub(super) struct DrawArgs {
    #[command(flatten)]
    line: WhichLine,
    /// The public number that decides the draw, in exactly the format announced with `line set --beacon`. A draw by drand needs none.
    #[arg(long, value_name = "NUMBER", allow_negative_numbers = true, conflicts_with_all = ["round_file", "relay"])]
    beacon: Option<String>,
    /// Read drand's round from this file, which has a relay's response.
    #[arg(long, value_name = "FILE", conflicts_with = "relay")]
    round_file: Option<PathBuf>,
    /// Fetch drand's round from this relay. It need not be trusted.
    #[arg(long, value_name = "URL", default_value = "https://api.drand.sh")]
    relay: String,
    #[command(flatten)]
    pub(super) endpoints: Endpoints,
}

/// A relay's response. Its signature alone proves which round it is.
#[derive(Deserialize)]
struct Published {
    signature: String,
}

impl DrawArgs {
    pub(super) async fn send(self, client: &Client) -> Result<LineBoard, Failure> {
        let number = match &self.beacon {
            Some(number) => number.clone(),
            None => self.signature().await?,
        };
        Ok(client.enter_number(self.line.name(), &number).await?)
    }

    async fn signature(&self) -> Result<String, Failure> {
        let board = self.endpoints.admin_client()?.line_board(self.line.name()).await?;
        let round = Round::of(&board).ok_or_else(|| Failure::usage("drand does not decide this raffle: give its number with --beacon"))?;
        let (source, bytes) = if let Some(file) = &self.round_file {
            let bytes = bounded_file::read(file, MAX_SMALL_FILE_BYTES);
            (file.display().to_string(), bytes.map_err(|error| Failure::Failed(format!("cannot read {}: {error}", file.display())))?)
        } else {
            let url = format!("{}{}", self.relay.trim_end_matches('/'), round.path());
            let fetched = tokio::time::timeout(RELAY_WITHIN, fetch(&url)).await.unwrap_or_else(|late| Err(late.into()));
            let bytes = fetched.map_err(|error| {
                Failure::Failed(format!(
                    "cannot fetch {url}: {}. drand publishes this round at {}. After that, try another --relay, or save that address \
                     on another machine and use --round-file",
                    outbound::causes(&*error),
                    round.time()
                ))
            })?;
            (url, bytes.to_vec())
        };
        // Checked here too, so that the error names the source.
        let signature = serde_json::from_slice::<Published>(&bytes).ok().map(|published| published.signature);
        signature
            .filter(|signature| is_signature(round, signature))
            .ok_or_else(|| Failure::Failed(format!("{source} does not have the signature of {round}. Nothing has changed")))
    }
}

async fn fetch(url: &str) -> Result<Bytes, Box<dyn Error + Send + Sync>> {
    let request = Request::get(url).header(USER_AGENT, concat!("holdfast/", env!("CARGO_PKG_VERSION"))).body(Full::<Bytes>::default())?;
    let proxy = proxy::of_environment(request.uri())?;
    let connections =
        Connections::new(request.uri(), None, proxy).map_err(|_| "there is no certificate to trust: install ca-certificates")?;
    let response = connections.request(request).await?;
    if !response.status().is_success() {
        return Err(format!("the relay answered {}", response.status()).into());
    }
    Ok(Limited::new(response.into_body(), MAX_SMALL_FILE_BYTES).collect().await?.to_bytes())
}
