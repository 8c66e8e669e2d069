//! Erases two patrons. Afterwards no answer and no new backup has their texts, and no file once it is cleaned and scrubbed. Each search
//! must find the texts of the third patron, or it would prove nothing.

use std::cell::Cell;

use futures_util::future::try_join_all;
use holdfast_client::api::{ClusterHealth, OrderPage, paths};
use serde_json::json;

use super::{Checked, ERASED, KEPT, POSTER, Past, SEASON, eventually, patrons};
use crate::call::Call;
use crate::cluster::host;
use crate::limits::{CLEAN_WITHIN, SCRUB_SYNCS};
use crate::plan::{Fault, Target};
use crate::progress::Errand;

fn erasures() -> impl Iterator<Item = Call> {
    let erased = patrons().into_iter().filter(|patron| patron.starts_with(ERASED));
    erased.map(|patron| Call::post(paths::ERASURES, &json!({ "buyer": patron })).admin())
}

pub(super) fn is_free_of_erased(what: &str, text: &str) -> Checked {
    match (text.contains(ERASED), text.contains(KEPT)) {
        (false, true) => Ok(()),
        (true, _) => Err(format!("an erased text is in {what}")),
        (false, false) => Err(format!("the patron who is not erased is missing in {what}")),
    }
}

impl Past<'_> {
    /// A node may miss the erasures and learn of them by a snapshot. One may be scrubbed right after them.
    pub(super) async fn erase_during_faults(&self) -> Checked {
        self.wait(10..50).await;
        if self.number(0..3) == 0 {
            self.strike(0..1, Fault::Kill, Target::Node(self.any_node()));
        }
        for call in erasures() {
            match self.insist(&call).await {
                Some(answer) if answer.status == 200 => self.count("past-buyer-erased"),
                Some(answer) => return Err(format!("{call:?} comes to {answer:?}")),
                None => {}
            }
        }
        if self.number(0..2) == 0 {
            self.strike(50..500, Fault::Scrub(self.cut()), Target::Node(self.any_node()));
        }
        Ok(())
    }

    /// The number of syncs after which a scrub loses its power, if it does.
    fn cut(&self) -> Option<u32> {
        u32::try_from(self.number(0..SCRUB_SYNCS)).ok().filter(|_| self.number(0..4) > 0)
    }

    pub(super) async fn erase_for_sure(&self) -> Checked {
        try_join_all(erasures().map(async |call| self.must(&call).await)).await.map(drop)
    }

    pub(super) async fn check_answers(&self, node: u64) -> Checked {
        let of_orders = self.orders.iter().map(|order| Call::get(format!("{}/{}/history", paths::ORDERS, order.accepted.id)).admin());
        let lists = [SEASON.sku, POSTER.sku].map(|sku| Call::get(format!("{}?sku={sku}", paths::ORDERS)).admin());
        let calls: Vec<Call> = of_orders.chain(lists).collect();
        is_free_of_erased("the orders", &try_join_all(calls.iter().map(|call| self.text(node, call))).await?.concat())?;
        is_free_of_erased("the line", &self.text(node, &Call::get(format!("/v1/skus/{}/line/places", POSTER.sku)).admin()).await?)?;
        is_free_of_erased("a backup", &self.text(node, &Call::empty_post(paths::BACKUP).admin()).await?)?;
        for patron in patrons() {
            let page: OrderPage = self.read(node, &Call::get(format!("{}?buyer={patron}", paths::ORDERS))).await?;
            let kept = self.orders.iter().filter(|order| order.accepted.buyer == patron && !order.is_to_be_erased());
            if page.orders.len() != kept.count() {
                return Err(format!("{patron} has {page:?}"));
            }
        }
        self.count("past-node-searched");
        Ok(())
    }

    /// Scrubs every member that says that it needs it, until all say that they are clean. Then their files must be.
    pub(super) async fn scrub_all(&self, members: &[u64]) -> Checked {
        let is_first = Cell::new(true);
        let are_clean = async || {
            let health: ClusterHealth = self.read(members[0], &Call::get(paths::HEALTH).admin()).await?;
            let mut unscrubbed = Vec::new();
            for node in members {
                let facts = health.members.iter().find(|member| member.id == *node).and_then(|member| member.facts.as_ref());
                let facts = facts.filter(|facts| !facts.log_unscrubbed).ok_or(format!("I20: {} has not cleaned its log", host(*node)))?;
                unscrubbed.extend(facts.orders_unscrubbed.then_some(*node));
            }
            if unscrubbed.is_empty() {
                return members.iter().try_for_each(|node| self.check_files(*node));
            }
            let may_cut = is_first.replace(false);
            let scrubs = unscrubbed.iter().map(|node| Errand::Scrub(*node, self.cut().filter(|_| may_cut)));
            self.shop.progress.errands.borrow_mut().extend(scrubs);
            Err(format!("I20: the nodes {unscrubbed:?} are not clean after a scrub"))
        };
        eventually(CLEAN_WITHIN, are_clean).await?;
        self.count("past-all-files-searched");
        Ok(())
    }

    fn check_files(&self, node: u64) -> Checked {
        let disk = &self.shop.cluster.members[&node].disk;
        match &disk.files_with(ERASED.as_bytes())[..] {
            [] if disk.files_with(KEPT.as_bytes()).is_empty() => Err(format!("{} has lost the patron who is not erased", host(node))),
            [] => Ok(()),
            files => Err(format!("{} says that it is clean, and an erased text is in {files:?}", host(node))),
        }
    }
}
