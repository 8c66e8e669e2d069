//! The configuration of `haproxy` for the nodes of one cluster.

use holdfast_node_server::config::Member;

use crate::init::authority::SHARED_NAME;

const SHIPPED: &str = include_str!("shipped/haproxy.cfg");
/// What each `server` line of the shipped file says about its one node, `node-1`.
const NODE: &str = " 10.0.0.1:7110 weight 1";
/// The largest weight that `haproxy` accepts.
const MAX_WEIGHT: u32 = 256;

/// Lists drained members too, because `haproxy` finds out by itself which ones sell. All certificates must list `shared_name`.
pub(super) fn configuration(members: &[Member], shared_name: &str) -> String {
    let heaviest = members.iter().map(|member| member.weight).fold(MAX_WEIGHT, u32::max);
    let server = |member: &Member, line: &str| {
        let weight = (member.weight * MAX_WEIGHT).div_ceil(heaviest);
        line.replace("node-1", &format!("node-{}", member.id)).replace(NODE, &format!(" {} weight {weight}", member.api))
    };
    let fitted = |line: &str| {
        if line.contains(NODE) {
            members.iter().map(|member| server(member, line)).collect()
        } else {
            line.replace(SHARED_NAME, shared_name)
        }
    };
    SHIPPED.split_inclusive('\n').map(fitted).collect()
}
