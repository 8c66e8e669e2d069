//! The data of release 0.8.0. It has a refund record of each reason, a hold until a time, an honoured order and changed choices.

use anyhow::Result;

use super::volumes::opens_whole_after_a_raise_and_a_kill;
use super::{Release, is_restored_whole, opens_whole_and_sells_on};

pub(super) const EIGHTH: Release = "f3c44ea";

#[tokio::test(flavor = "multi_thread")]
async fn a_stopped_cluster_opens_whole_and_sells_on() -> Result<()> {
    opens_whole_and_sells_on(EIGHTH, "clean").await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_killed_cluster_opens_whole_and_sells_on() -> Result<()> {
    opens_whole_and_sells_on(EIGHTH, "killed").await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_backup_is_restored_whole() -> Result<()> {
    is_restored_whole(EIGHTH, "../clean.backup").await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_continuous_backup_is_restored_whole() -> Result<()> {
    is_restored_whole(EIGHTH, "../clean.follow").await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cluster_that_is_killed_after_its_level_was_raised_opens_whole_and_sells_on() -> Result<()> {
    opens_whole_after_a_raise_and_a_kill(EIGHTH).await
}
