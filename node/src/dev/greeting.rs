//! What to try with a `dev` cluster. Every line can be pasted as it is.

use holdfast_api::paths;
use holdfast_node_cli::endpoints::DEV_API;
use holdfast_node_cli::output::word;

use super::kit::{OPERATOR_KEY, SHOP_KEY};
use super::layout::Layout;

/// A sale that is slow enough to watch, and in which a SKU sells out.
const RUSH: &str = "bench mix --skus 3 --stock 1500 --rate 500 --seconds 30";

/// What the options have added to the cluster.
#[derive(Clone, Copy, Default)]
pub(super) struct More<'a> {
    /// The address of the shop page with the user's own shop.
    pub(super) shop: Option<&'a str>,
    pub(super) has_keys: bool,
}

/// The lines that end the greeting. `program` is how the user called this one: it may not be on the path.
pub(super) fn what_next(layout: &Layout, program: &str, sku: &str, more: More<'_>) -> Vec<String> {
    let members = layout.members();
    let Some(first) = members.first() else { return Vec::new() };
    let mut lines = vec![String::new()];
    let (api, admin) = (layout.urls(|member| &member.api).join(","), layout.urls(|member| &member.admin).join(","));
    if api != DEV_API {
        lines.push(format!("first  export HOLDFAST_API={api} HOLDFAST_ADMIN={admin}"));
    }
    if more.has_keys {
        let key = |file: &str| format!("HOLDFAST_KEY=$(cat {})", word(&layout.dir().join(file).to_string_lossy()));
        lines.push(format!("first  export {}   # yours, also for the console", key(OPERATOR_KEY)));
        lines.push(format!("shop   export {}   # only where your shop starts", key(SHOP_KEY)));
    }
    lines.push(format!("watch  http://{}{}", first.admin, paths::CONSOLE));
    let host = more.shop.map_or_else(|| format!("http://{}", first.api), str::to_owned);
    lines.push(format!("buy    {host}{}", paths::fill(paths::SHOP, sku)));
    lines.push(format!("rush   {} {RUSH}", word(program)));
    // Fewer than three nodes cannot spare one.
    if let [_, second, _, ..] = members {
        let pid_file = layout.data(second.id).with_extension("pid");
        lines.push(format!("break  kill -9 $(cat {})", word(&pid_file.to_string_lossy())));
    }
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    fn greeting(nodes: u64, base_port: Option<u16>) -> String {
        what_next(&Layout::prepare(None, Some(nodes), base_port).unwrap(), "my build/holdfast", "demo", More::default()).join("\n")
    }

    #[test]
    fn it_fits_the_cluster() {
        let usual = greeting(3, None);
        assert!(usual.starts_with("\nwatch  http://127.0.0.1:7111/console\nbuy    http://127.0.0.1:7110/shop/demo\n"), "{usual}");
        assert!(usual.contains("'my build/holdfast' bench") && usual.ends_with("/node-2.pid)"), "{usual}");
        let other = greeting(1, Some(9000));
        assert!(other.contains("export HOLDFAST_API=http://127.0.0.1:9010 HOLDFAST_ADMIN=http://127.0.0.1:9011\n"), "{other}");
        assert!(!other.contains("kill"), "{other}");
    }
}
