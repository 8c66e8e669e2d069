//! The configuration of `haproxy` for the nodes of one cluster.

use holdfast_node_server::config::Member;

use crate::init::authority::SHARED_NAME;

const SHIPPED: &str = include_str!("shipped/haproxy.cfg");
/// How the one `server` line of each backend begins in the shipped file.
const SERVER: &str = "    server node-1 10.0.0.1:7110 weight 1";
/// The largest weight that `haproxy` accepts.
const MAX_WEIGHT: u32 = 256;

/// Lists drained members too, because `haproxy` finds out by itself which ones sell. All certificates must list `shared_name`.
pub(super) fn configuration(members: &[Member], shared_name: &str) -> String {
    let heaviest = members.iter().map(|member| member.weight).fold(MAX_WEIGHT, u32::max);
    let server = |member: &Member, options: &str| {
        let name = format!("node-{}", member.id);
        let weight = (member.weight * MAX_WEIGHT).div_ceil(heaviest);
        format!("    server {name} {} weight {weight}{}", member.api, options.replace("node-1", &name))
    };
    let fitted = |line: &str| match line.strip_prefix(SERVER) {
        Some(options) => members.iter().map(|member| server(member, options)).collect(),
        None => line.replace(SHARED_NAME, shared_name),
    };
    SHIPPED.split_inclusive('\n').map(fitted).collect()
}
