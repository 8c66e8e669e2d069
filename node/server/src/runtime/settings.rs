//! Warns if this node's configuration file sets a replicated parameter to another value than the cluster has. An operator who edited the
//! file would otherwise believe that the edit took effect.

use std::sync::Arc;

use holdfast_inventory::{Inventory, Params};
use holdfast_node_http::params_by_name;
use tokio::time::sleep;

use super::{Runtime, limits};

/// A replicated parameter whose value in this node's configuration file differs from the cluster's value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Differing {
    pub(super) key: &'static str,
    file: u64,
    cluster: u64,
}

impl Runtime {
    pub(super) fn differing_settings(&self, state: &Inventory) -> Vec<Differing> {
        if state.is_bootstrapped() { differing(&self.config.named_params, state.params()) } else { Vec::new() }
    }

    /// Warns once for each difference, at the start and when the cluster's value changes.
    pub(super) async fn run_settings(self: Arc<Self>) {
        let mut warned = Vec::new();
        loop {
            sleep(limits::SETTINGS_LOOK).await;
            // Compare only with a current state: a node that replays its log passes through outdated values.
            let Some(now) = self.has_recent_read_index().then(|| self.state().map(|state| self.differing_settings(&state))).flatten()
            else {
                continue;
            };
            for Differing { key, file, cluster } in now.iter().filter(|one| !warned.contains(*one)) {
                tracing::warn!(
                    key,
                    file,
                    cluster,
                    "the configuration file names another value than the cluster has, which counts: see `holdfast settings show`"
                );
            }
            warned = now;
        }
    }
}

fn differing(named: &[(&'static str, u64)], params: &Params) -> Vec<Differing> {
    let of_file = |key| named.iter().find(|(named, _)| *named == key).map(|(_, value)| *value);
    let both = params_by_name(params).into_iter().filter_map(|(key, cluster)| Some(Differing { key, file: of_file(key)?, cluster }));
    both.filter(|one| one.file != one.cluster).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::Config;
    use crate::wiring::named_params;

    fn named_in(text: &str) -> Vec<(&'static str, u64)> {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("cluster.toml");
        std::fs::write(&file, format!("[[members]]\nid = 1\napi = \"a:1\"\nadmin = \"a:2\"\npeer = \"a:3\"\n{text}")).unwrap();
        named_params(&Config::load(&file).unwrap())
    }

    #[test]
    fn only_what_the_file_names_can_differ_also_if_it_names_the_default() {
        let cluster = Params { max_skus: 7, max_orders: 200_000, ..Params::default() };
        assert_eq!(differing(&named_in(""), &cluster), []);
        let named = named_in("[stock]\nmax_skus = 1000000\n[orders]\nmax_orders = 200000\nmax_waiting = 5\n");
        assert_eq!(differing(&named, &cluster), [Differing { key: "max_skus", file: 1_000_000, cluster: 7 }]);
    }

    #[test]
    fn every_parameter_has_the_key_of_the_file() {
        let all = params_by_name(&Params::default());
        let of_stock = ["max_skus", "max_stock", "pooled_below_per_node", "sliced_above_per_node"];
        let section = |is_stock| -> String {
            let lines = all.iter().filter(|(key, _)| of_stock.contains(key) == is_stock).map(|(key, value)| format!("{key} = {value}"));
            lines.collect::<Vec<_>>().join("\n")
        };
        assert_eq!(named_in(&format!("[stock]\n{}\n[orders]\n{}", section(true), section(false))), all);
    }
}
