//! Sales figures that a node reports to the leader.

use serde::{Deserialize, Serialize};

use crate::SkuId;

/// Sales of one SKU at one node. Nodes send this struct to each other, so a new field requires a new message type.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SkuDemand {
    /// The SKU that these figures describe.
    pub sku: SkuId,
    /// Units admitted in the last second, smoothed.
    pub per_second: u64,
    /// Units that the node has admitted in requests that are not applied yet.
    pub provisional: u64,
    /// Units that waiting buyers ask for.
    pub wanted: u64,
}
