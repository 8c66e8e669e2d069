//! The rush on the demo's start page: a crowd buys a hall while the visitor kills the leader, and then every node must have every receipt.
//!
//! Each run sells a new SKU. Its state is in this process, so every tab shows the same, and a run needs no open page.
//!
//! | file | holds |
//! |---|---|
//! | `hall` | the seating plan |
//! | `crowd`, `progress` | the buyers, and what they have received |
//! | `nodes` | the state of the nodes, the kill and the restart |
//! | `verdict` | the receipts against each node |
//! | `controls` | the endpoints of the page |

pub(super) mod controls;
mod crowd;
mod hall;
mod nodes;
mod progress;
mod verdict;

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use holdfast_client::api::{NewSku, SkuInfo};
use holdfast_client::{ClientError, Holdfast};
use tokio::sync::Notify;

use self::hall::Hall;
use self::nodes::Nodes;
use self::progress::{Phase, Progress};
use crate::dev::child::Revivals;
use crate::dev::layout::Layout;

/// What the controls and the buyers share.
pub(super) struct Rush {
    hall: Hall,
    nodes: Nodes,
    progress: Mutex<Progress>,
    wanted: Notify,
}

impl Rush {
    pub(super) fn new(layout: &Layout, revivals: &Revivals) -> Result<Arc<Self>, ClientError> {
        let hall = Hall::new();
        let progress = Mutex::new(Progress::new(Phase::Idle, &hall));
        Ok(Arc::new(Self { hall, nodes: Nodes::new(layout, revivals)?, progress, wanted: Notify::new() }))
    }

    /// Plays one run after each [`start`](Self::start), for as long as it is polled.
    pub(super) async fn run(self: Arc<Self>) {
        loop {
            self.wanted.notified().await;
            let end = self.play().await.unwrap_or_else(|error| Phase::Failed { reason: error.to_string() });
            self.progress().phase = end;
        }
    }

    /// Does nothing during a run.
    fn start(&self) {
        let mut progress = self.progress();
        if !matches!(progress.phase, Phase::Selling | Phase::Checking) {
            *progress = Progress::new(Phase::Selling, &self.hall);
            self.wanted.notify_one();
        }
    }

    async fn play(self: &Arc<Self>) -> Result<Phase, ClientError> {
        let sku = self.put_on_sale().await?;
        crowd::send(self, &sku.sku).await?;
        self.progress().phase = Phase::Checking;
        let receipts = std::mem::take(&mut self.progress().receipts);
        let verdict = verdict::check(self, &sku, receipts).await;
        self.progress().mark(&self.hall, &verdict.faulty_seats, progress::FAULTY);
        Ok(Phase::Done { verdict })
    }

    /// Creates the SKU of the first night that the cluster has not had.
    async fn put_on_sale(&self) -> Result<SkuInfo, ClientError> {
        let holdfast = Holdfast::new(self.nodes.config.clone())?;
        let plan = holdfast.plans().add(&self.hall.plan).await?.id;
        let mut night = 0;
        loop {
            night += 1;
            let mut sku = NewSku::goods(format!("arena-{night}"));
            (sku.plan, sku.title) = (Some(plan.clone()), Some(format!("Live at the Arena, night {night}")));
            match holdfast.skus().create(&sku).await {
                Err(error) if error.code() == Some("sku-exists") => {}
                created => return created,
            }
        }
    }

    fn progress(&self) -> MutexGuard<'_, Progress> {
        self.progress.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
