//! Divides the file descriptors of the process between the node and its clients.
//!
//! A node that cannot open a file cannot write a snapshot, and stops. So the node reserves descriptors for its own files and its peers, and
//! client connections get the rest. Clients that hold many connections open can keep buyers out, but cannot stop the node.

use holdfast_node_listen::limits::MAX_REFUSALS_IN_FLIGHT;
use holdfast_node_process::raise_open_files;

use crate::config::HttpSection;
use crate::limits::OWN_DESCRIPTORS;

/// The maximum number of connections of each listener.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Share {
    pub(crate) api: usize,
    pub(crate) admin: usize,
    /// How many connections beyond its maximum each listener accepts at a time, only to answer `overloaded` and close them.
    pub(crate) refusals: usize,
}

/// Raises the limit on open files as far as the system allows and divides it. Logs a warning if that allows fewer connections than
/// configured.
pub(crate) fn divide(http: &HttpSection) -> Share {
    let limit = raise_open_files();
    let share = share(limit, http.max_connections as usize, http.max_admin_connections as usize);
    if share.api < http.max_connections as usize || share.admin < http.max_admin_connections as usize {
        tracing::warn!(
            open_files = limit,
            connections = share.api,
            admin_connections = share.admin,
            "the limit on open files allows fewer connections than configured: raise it (LimitNOFILE in the unit file, or ulimit -n)"
        );
    }
    share
}

fn share(limit: usize, api: usize, admin: usize) -> Share {
    let room = limit - OWN_DESCRIPTORS.min(limit / 2);
    let refusals = MAX_REFUSALS_IN_FLIGHT.min(room / 8).max(1);
    let admin = admin.min(room / 8).max(1);
    Share { api: api.min(room.saturating_sub(2 * refusals + admin)).max(1), admin, refusals }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn with_enough_descriptors_the_configuration_applies() {
        let all = Share { api: 16_384, admin: 256, refusals: MAX_REFUSALS_IN_FLIGHT };
        assert_eq!(share(1 << 20, 16_384, 256), all);
        assert_eq!(share(usize::MAX, 16_384, 256), all);
    }

    #[test]
    fn the_node_reserves_descriptors_under_any_limit() {
        for limit in 20..5_000 {
            let Share { api, admin, refusals } = share(limit, 16_384, 256);
            let own = limit - (api + admin + 2 * refusals);
            assert!(
                own >= OWN_DESCRIPTORS.min(limit / 2) && api > 0 && admin > 0,
                "{limit}: {own} reserved, {api} and {admin} for clients"
            );
        }
        assert_eq!(share(160, 16_384, 256), Share { api: 50, admin: 10, refusals: 10 });
    }
}
