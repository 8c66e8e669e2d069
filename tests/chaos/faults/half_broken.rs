//! F44: the links of one node half work, and nothing heals them while the cluster is judged.

use anyhow::Result;
use holdfast_client::api::{ClusterStatus, Role};
use holdfast_workload::Request;
use holdfast_workload::half_broken::{self, Handicap};
use rand::RngExt;
use rand::rngs::StdRng;

use super::Surroundings;
use crate::chaos::fault::Made;

/// Mostly hits the leader.
pub(super) async fn make(Surroundings { links, crowd }: &Surroundings, random: &mut StdRng) -> Result<Made> {
    let cluster: ClusterStatus = crowd.get(&Request::get("/v1/cluster").admin()).await?;
    let mut sound: Vec<u64> =
        cluster.members.iter().filter(|member| member.role == Role::Voter && !member.drained).map(|it| it.id).collect();
    let Some(leader) = cluster.leader.filter(|_| sound.len() >= 3) else { return Ok(Made::not_run("no leader, or no voter to spare")) };
    let broken = if random.random_range(0..4) > 0 { leader } else { sound[random.random_range(0..sound.len())] };
    sound.retain(|node| *node != broken);
    let handicap = Handicap::draw(random);
    links.handicap(broken, handicap);
    let demanded = half_broken::demand(crowd, handicap, broken, &sound).await;
    links.heal();
    Ok(Made::fired(handicap.name(), demanded?))
}
