//! `holdfast plan remove`: deletes a seating plan to free its space. Orders store only seat numbers, and the plan has the seats' names. So
//! the command can first save the plan to a file.

use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

use clap::Args;
use holdfast_client::Client;
use holdfast_client::api::RemovePlanQuery;
use holdfast_node_process::bounded_file;
use serde_json::json;

use super::venue::Venue;
use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::output::{self, word};
use crate::whole_file::WholeFile;

#[derive(Debug, Args)]
pub(super) struct RemoveArgs {
    /// Id of the plan. `holdfast sku show`, `sku retire` and `sku remove` print it, and `holdfast plan check --json` computes it from a file.
    id: String,
    /// Remove it although a retired or removed SKU had it. Its orders then lack the names of their seats, until `holdfast plan add` gets
    /// the saved file.
    #[arg(long)]
    forget_names: bool,
    /// First save the plan to this file. A file with other content is never replaced. Default with --forget-names: plan-ID.json.
    #[arg(long, value_name = "FILE")]
    save: Option<PathBuf>,
    #[command(flatten)]
    pub(super) endpoints: Endpoints,
}

impl RemoveArgs {
    pub(super) async fn run(self) -> Result<(), Failure> {
        if self.save.as_deref() == Some(Path::new("-")) {
            return Err(Failure::Usage("--save needs the name of a file".into()));
        }
        let client = self.endpoints.admin_client()?;
        let saved = if self.forget_names || self.save.is_some() { Some(self.save(&client).await?) } else { None };
        let mut query = RemovePlanQuery::default();
        query.forget_names = self.forget_names;
        let removed = client.remove_plan(&self.id, &query).await;
        removed.map_err(|error| Failure::of_change(error, "Repeat the command: if it does not find the plan, that is removed"))?;
        if self.endpoints.json {
            return output::json(&json!({ "id": self.id, "saved": saved }));
        }
        let way_back = saved.map(|file| format!(" Keep its file: `holdfast plan add {}` brings it back.", word(&file)));
        output::line(&format!("The plan {} was removed.{}", self.id, way_back.unwrap_or_default()))
    }

    /// Saves the plan to a file, syncs it, and returns its name.
    async fn save(&self, client: &Client) -> Result<String, Failure> {
        let plan = client.plan(&self.id).await?;
        let bytes = serde_json::to_vec(&plan).map_err(io::Error::from)?;
        if Venue::saved(&bytes).is_none() {
            return Err(Failure::Failed("the node's answer does not have the id of this plan. Nothing was changed".into()));
        }
        let path = self.save.clone().unwrap_or_else(|| format!("plan-{}.json", plan.id).into());
        write(&path, &bytes).map_err(|error| Failure::Failed(format!("{}: {error}. Nothing was changed", path.display())))?;
        Ok(path.display().to_string())
    }
}

fn write(path: &Path, bytes: &[u8]) -> io::Result<()> {
    let mut file = WholeFile::create(path)?;
    file.file().write_all(bytes)?;
    match file.finish_new() {
        Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {
            let is_same = bounded_file::read(path, bytes.len()).is_ok_and(|found| found == bytes);
            if is_same { Ok(()) } else { Err(io::Error::other("it exists with other content: name another file with --save")) }
        }
        written => written,
    }
}
