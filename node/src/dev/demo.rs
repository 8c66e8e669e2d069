//! The demo SKU of a `dev` cluster.

use holdfast_client::api::{Credential, NewSku, SkuInfo};
use holdfast_client::{Client, ClientConfig};
use holdfast_node_cli::failure::Failure;
use holdfast_node_server::config::Member;

use crate::limits::DEV_STOCK;

/// Name of the demo SKU.
const DEMO: &str = "demo";

/// Creates the demo SKU, unless the data directory already has it. A cluster that an earlier run left in mode `keys` asks for the key.
pub(super) async fn put_on_sale(members: &[Member], key: Option<Credential>) -> Result<SkuInfo, Failure> {
    let admin = members.iter().map(|member| format!("http://{}", member.admin));
    let client = Client::new(ClientConfig::default().and_admin(admin).and_credential(key))?;
    let mut sku = NewSku::goods(DEMO);
    (sku.stock, sku.title) = (Some(DEV_STOCK), Some("The demo SKU".to_owned()));
    match client.add_sku(&sku).await {
        Ok(created) => Ok(created),
        // The SKU may exist from an earlier run, or the answer to the creation was lost. If it does not exist, report the first error.
        Err(error) => client.sku_info(DEMO).await.map_err(|_| error.into()),
    }
}
