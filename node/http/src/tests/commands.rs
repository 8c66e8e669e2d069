//! Runs the order commands of the `holdfast` program against a fake node on a local port.

use clap::{Args, FromArgMatches as _, Subcommand as _};
use holdfast_client::api::{OrderInfo, OrderStatus};
use holdfast_inventory::{BuyerRequest, Hashes, OrderLine, OrderOptions, OrderRequest, Request, SkuId, Stamp};
use holdfast_node_cli::Command;
use holdfast_node_cli::order::list::{self, ListArgs};
use holdfast_node_listen::{ListenConfig, NoFastPath, Ordinary, bind, serve};
use tokio_util::sync::CancellationToken;

use super::Shop;
use crate::port::Port as _;

struct Node {
    shop: Shop,
    /// The flags `--api` and `--admin` with the addresses of this node.
    endpoints: String,
}

async fn listen(front: impl Ordinary) -> String {
    let listener = bind("api", "127.0.0.1:0", None).await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    tokio::spawn(serve(listener, front, NoFastPath, ListenConfig::default(), CancellationToken::new()));
    url
}

impl Node {
    async fn start() -> Self {
        let shop = Shop::selling(9);
        let (api, admin) = (listen(shop.api.clone()).await, listen(shop.admin.clone()).await);
        Self { shop, endpoints: format!("--api {api} --admin {admin}") }
    }

    /// Parses a command line. It is split at whitespace, so no argument may contain a space.
    fn parse(&self, line: &str, define: fn(clap::Command) -> clap::Command) -> clap::ArgMatches {
        let line = format!("holdfast {line} {}", self.endpoints);
        define(clap::Command::new("holdfast")).try_get_matches_from(line.split_whitespace()).unwrap_or_else(|error| panic!("{error}"))
    }

    async fn run(&self, line: &str) {
        let command = Command::from_arg_matches(&self.parse(line, Command::augment_subcommands)).unwrap();
        command.run().await.unwrap_or_else(|failure| panic!("{line}: {failure}"));
    }

    async fn listed(&self, filter: &str) -> Vec<OrderInfo> {
        let args = ListArgs::from_arg_matches(&self.parse(filter, ListArgs::augment_args)).unwrap();
        list::collect(&args.endpoints.client().unwrap(), args).await.unwrap().orders
    }
}

#[tokio::test]
async fn an_order_has_terms_and_is_found_by_them_and_goes_back_in_parts() {
    let node = Node::start().await;
    node.run("sku create boots --stock 5 --hold-ttl-ms 1000 --max-hold-ttl-ms 90000").await;
    node.run("sku show boots").await;
    node.run(r#"buy boots:5 --buyer ann --key k1 --hold-ttl-ms 60000 --reference WEB-7 --metadata {"channel":"web"}"#).await;
    let found = node.listed("--reference WEB-7").await;
    let [order] = &found[..] else { panic!("{found:?}") };
    assert_eq!(order.expires_at.unwrap().0 - order.created_at.0, 60_000);
    assert_eq!(order.metadata.as_ref().unwrap()["channel"], "web");
    for same in ["--key k1 --buyer ann", "--reference WEB-7 --buyer ann --status held"] {
        assert_eq!(node.listed(same).await, found, "{same}");
    }
    for other in ["--key k2 --buyer ann", "--key k1 --buyer bob", "--reference WEB-8"] {
        assert!(node.listed(other).await.is_empty(), "{other}");
    }

    let id = &order.id;
    for (step, left, status) in [
        (format!("release {id} boots:2 --key r1"), 3, OrderStatus::Held),
        (format!("release {id} boots:2 --key r1"), 3, OrderStatus::Held),
        (format!("release {id} boots"), 2, OrderStatus::Held),
        (format!("confirm {id}"), 2, OrderStatus::Confirmed),
        (format!("cancel {id} boots:1"), 1, OrderStatus::Confirmed),
        (format!("cancel {id}"), 1, OrderStatus::Cancelled),
    ] {
        node.run(&format!("order {step}")).await;
        let order = &node.listed("--reference WEB-7").await[0];
        assert_eq!((order.lines[0].quantity, order.status), (left, status), "{step}");
    }
    node.run(&format!("order show {id}")).await;
    node.run("sku remove boots").await;
    assert_eq!(node.shop.get("/v1/skus/boots").await.status, 404);
}

/// Orders from release 0.2.0 can have any of the metadata below, so it must stay readable. That release limited the nesting depth, but a
/// caller could bypass the limit by sending JSON as a string in the field `$serde_json::private::RawValue`.
#[tokio::test]
async fn whatever_metadata_was_stored_is_listed_and_exported_as_it_is() {
    let node = Node::start().await;
    let nested = |levels| format!(r#"{{"":{}{}}}"#, "[".repeat(levels), "]".repeat(levels));
    let private = |text| format!(r#"{{"a":{{"$serde_json::private::RawValue":"{text}","b":1}}}}"#);
    let stored = [nested(125), nested(509), private("[1]"), private("no JSON")];
    for (number, metadata) in stored.iter().enumerate() {
        let (key, buyer) = ("k".into(), format!("buyer-{number}").into());
        let lines = [OrderLine { sku: SkuId(0), units: 1 }].into_iter().collect();
        let order = OrderRequest { caller: "".into(), key, buyer, lines, confirm: true, apply_before: Stamp(u64::MAX) };
        let options = OrderOptions::of_order(None, None, Some(metadata));
        let hashes = Hashes::new(*node.shop.node.inventory().secret());
        node.shop.node.judge(BuyerRequest::new(Request::Order(order).with(options), &hashes));
    }
    let listed = node.listed("").await;
    let texts: Vec<_> = listed.iter().rev().map(|order| serde_json::to_string(&order.metadata).unwrap()).collect();
    assert_eq!(texts, stored);
    let sheet = node.shop.get("/v1/exports/orders").await.body["csv"].as_str().unwrap().replace(r#""""#, r#"""#);
    assert!(stored.iter().all(|metadata| sheet.contains(metadata)));
    for order in &listed {
        node.run(&format!("order show {}", order.id)).await;
    }
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("orders");
    node.run(&format!("order export --json --out {}", file.display())).await;
    let exported = std::fs::read_to_string(&file).unwrap();
    assert!(stored.iter().all(|metadata| exported.contains(metadata)));
}

#[tokio::test]
async fn places_are_lowered_removed_and_exported_and_their_sku_goes_only_when_told_to() {
    let (node, folder) = (Node::start().await, tempfile::tempdir().unwrap());
    node.run("sku create boots --stock 0").await;
    node.run("line set boots --max-quantity 2").await;
    for buyer in ["ann", "=1+1", "eve"] {
        node.run(&format!("line join boots --buyer {buyer} --quantity 2")).await;
    }
    let ann = node.shop.get("/v1/skus/boots/line/places?buyer=ann").await.body["places"][0]["id"].as_str().unwrap().to_owned();
    node.run(&format!("line lower {ann} --quantity 1")).await;
    node.run("line remove boots --buyer eve").await;
    node.run("line list boots --limit 2").await;
    let file = folder.path().join("waiting.csv");
    node.run(&format!("line export boots --status waiting --out {}", file.display())).await;
    let sheet = std::fs::read_to_string(file).unwrap().replace('"', "");
    let rows: Vec<_> = sheet.lines().skip(1).map(|row| row.split_once(',').unwrap().1).collect();
    assert_eq!(
        rows,
        ["waiting,ann,boots,1,0,0,,,,lost,,,,,2001-09-09T01:46:40.000Z", "waiting,'=1+1,boots,2,1,1,,,,lost,,,,,2001-09-09T01:46:40.000Z"]
    );

    let remove = Command::from_arg_matches(&node.parse("sku remove boots", Command::augment_subcommands)).unwrap();
    assert!(remove.run().await.unwrap_err().to_string().starts_with("2 buyers would lose a place"));
    node.run("sku remove boots --drop-waiting").await;
    assert_eq!(node.shop.get("/v1/skus/boots").await.status, 404);
}
