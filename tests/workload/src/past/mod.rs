//! What happens long after a sale.
//!
//! | module | holds |
//! |---|---|
//! | `cancels` | clerks cancel forgotten orders |
//! | `seasons` | SKUs and sales are retired |
//! | `guests` | buyers are erased, during both |
//! | `archive` | the oldest history is dropped |

mod archive;
mod cancels;
mod guests;
mod seasons;

use std::collections::VecDeque;

use anyhow::{Result, ensure};
use holdfast_client::api::paths;

pub use self::cancels::{OLD, OLD_STOCK};
pub use self::guests::{GALA, GUEST, POSTER, guest_name, name_in};
pub use self::seasons::{HEIR_STOCK, SEASON};
pub(crate) use self::{archive::ARCHIVED, archive::Archive, cancels::OldOrders, guests::Guests, seasons::Season, seasons::retire};
use crate::limits::{FORGETS_EVERY_MS, SWEPT_WITHIN_MS};
use crate::{Actor, Request};

/// Waits until the cluster has swept all orders, after the driver has let time pass.
pub async fn is_forgotten(actor: &Actor) -> Result<()> {
    let is_swept = async || {
        let settings = actor.must(&Request::get(paths::SETTINGS).admin()).await?;
        ensure!(settings["remembered_orders"] == 0, "the past is not forgotten: {settings}");
        Ok(())
    };
    actor.eventually(is_swept).await
}

/// Orders or buyers, each with the cluster time by which it is forgotten.
#[derive(Debug)]
pub(crate) struct Aging<T>(VecDeque<(u64, T)>);

impl<T> Aging<T> {
    /// Begins with forgotten ones.
    pub(crate) fn of(past: impl IntoIterator<Item = T>) -> Self {
        Self(past.into_iter().map(|old| (0, old)).collect())
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(crate) async fn push(&mut self, actor: &Actor, new: T) -> Result<()> {
        let now_ms = actor.now_ms().await?;
        let due_ms = |kept_ms: u64| (now_ms + kept_ms).next_multiple_of(FORGETS_EVERY_MS) + FORGETS_EVERY_MS + SWEPT_WITHIN_MS;
        self.0.push_back((actor.scale.remembers_ms.map_or(u64::MAX, due_ms), new));
        Ok(())
    }

    /// The oldest one, if it is forgotten.
    pub(crate) async fn pop(&mut self, actor: &Actor) -> Result<Option<T>> {
        let now_ms = if self.0.front().is_some_and(|(due_ms, _)| *due_ms > 0) { actor.now_ms().await? } else { 0 };
        Ok(self.0.pop_front_if(|(due_ms, _)| *due_ms <= now_ms).map(|(_, old)| old))
    }
}
