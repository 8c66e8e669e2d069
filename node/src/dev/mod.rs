//! `holdfast dev`: runs a whole cluster on this machine, one child process per node.
//!
//! Every node is a real `holdfast serve` with its own data directory, log and process id file, so killing one is a realistic test. A
//! node is restarted only with `--restart`, or by the demo. The standard input of each node is a pipe from this process. When this process
//! ends, even by a signal, the pipe closes and the node stops.

mod child;
mod clock;
mod demo;
mod greeting;
mod kit;
mod layout;
mod own_pages;
mod past;
mod ports;
mod proxy;
mod ready;
mod shop;
mod showcase;

use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv4Addr};
use std::path::PathBuf;

use clap::Args;
use holdfast_inventory::NodeId;
use holdfast_node_cli::failure::Failure;
use holdfast_node_cli::output;
use holdfast_node_process::exit::Exit;
use holdfast_node_process::stop;
use holdfast_node_server::limits::MAX_VOTERS;
use tokio::sync::mpsc;
use tokio::task::{JoinSet, LocalSet};
use tokio_util::sync::CancellationToken;

use self::child::{Children, Ended, Started};
use self::kit::{Kit, KitArgs};
use self::layout::Layout;
use self::shop::{Front, ShopArgs};
use self::showcase::Showcase;
use crate::limits::DEV_PATIENCE;

/// The tasks beside the nodes: the demo or the shop page, the test clock and the sender of webhooks. Dropping it ends them.
type Services = JoinSet<Result<(), Failure>>;

/// Run a cluster on this machine to try Holdfast out.
#[derive(Debug, Args)]
pub(crate) struct DevArgs {
    /// Serve a page at the base port that sends a crowd, kills the leader, and leads to a drop, a raffle, a theatre and a train.
    #[arg(long)]
    demo: bool,
    /// Number of nodes. Default: 3, or that of the cluster in --data. If that has fewer, new ones join it.
    #[arg(long, value_parser = clap::value_parser!(u64).range(1..=MAX_VOTERS as u64))]
    nodes: Option<u64>,
    /// Directory for data, logs and cluster.toml; it is kept. Default: a temporary directory, deleted at the end.
    #[arg(long, value_name = "DIR")]
    data: Option<PathBuf>,
    /// Node N uses the ports PORT + 10 N (api), + 1 (admin) and + 2 (peer). 0 chooses free ports. Default: 7100.
    #[arg(long, value_name = "PORT")]
    base_port: Option<u16>,
    /// Listen at this address instead of 127.0.0.1, for a container. Any other address turns --keys on, and rules out --demo and
    /// --test-clock. The image sets 0.0.0.0.
    #[arg(long, env = "HOLDFAST_DEV_BIND_HOST", value_name = "ADDRESS", value_parser = every_address)]
    bind_host: Option<IpAddr>,
    /// Restart nodes that end.
    #[arg(long)]
    restart: bool,
    /// Print only one line of JSON, with the addresses, when the cluster is ready.
    #[arg(long)]
    pub(crate) json: bool,
    #[command(flatten)]
    shop: ShopArgs,
    #[command(flatten)]
    kit: KitArgs,
}

/// The nodes still call each other at 127.0.0.1.
fn every_address(text: &str) -> Result<IpAddr, &'static str> {
    text.parse()
        .ok()
        .filter(|host: &IpAddr| host.is_unspecified() || *host == Ipv4Addr::LOCALHOST)
        .ok_or("must be 0.0.0.0, :: or 127.0.0.1")
}

/// Runs the cluster until a signal stops it.
pub(crate) async fn run(mut args: DevArgs) -> Result<(), Failure> {
    let stop = stop::on_signal()?;
    if args.kit.stop_on_stdin_close {
        stop::on_input_end(stop.clone())?;
    }
    let host = args.bind_host.unwrap_or(Ipv4Addr::LOCALHOST.into());
    if !host.is_loopback() {
        if args.demo || args.kit.test_clock {
            return Err(Failure::Usage(format!(
                "--demo and --test-clock ask for no key, so they do not listen at {host}: add `--bind-host 127.0.0.1`, and run a container \
                 with `--network host`"
            )));
        }
        args.kit.keys = true;
    }
    let mut reserved = (args.base_port == Some(0)).then(|| ports::reserve(host)).transpose()?;
    let base_port = if let Some(listener) = &reserved { Some(listener.local_addr()?.port()) } else { args.base_port };
    let mut layout = Layout::prepare(args.data.as_deref(), args.nodes, base_port)?;
    (layout.bind_host, layout.json) = (args.bind_host, args.json);
    // A port that is in use is reported before a node starts.
    let mut listen = || ports::listen(reserved.take(), host, layout.base_port());
    let (revivals, to_revive) = mpsc::channel(MAX_VOTERS);
    let showcase = if args.demo { Some(Showcase { listener: listen()?, revivals }) } else { None };
    let mut kit = Kit::prepare(&args.kit, &layout)?;
    if args.kit.test_clock {
        kit.clock = Some((listen()?, Vec::new()));
    }
    if args.shop.is_wanted(layout.base_port())? {
        kit.front = Some(Front { listener: listen()?, args: args.shop });
    }
    if !args.json {
        print_nodes(&layout)?;
    }
    let mut children = Children::new(&layout, kit.clock.as_mut().map(|(_, nodes)| nodes))?;
    let served = LocalSet::new().run_until(watch(&layout, &mut children, &stop, args.restart, to_revive, showcase, kit)).await;
    let stopped = children.stop().await;
    layout.close()?;
    served?;
    stopped
}

/// Watches the nodes until a signal arrives or a node cannot start.
async fn watch(
    layout: &Layout,
    children: &mut Children<'_>,
    stop: &CancellationToken,
    restart: bool,
    mut to_revive: mpsc::Receiver<NodeId>,
    showcase: Option<Showcase>,
    kit: Kit,
) -> Result<(), Failure> {
    let mut opening = Box::pin(open(layout, children.started(), showcase, kit));
    let mut services = Services::new();
    let mut is_open = false;
    let mut down = BTreeSet::new();
    loop {
        tokio::select! {
            biased;
            () = stop.cancelled() => return Ok(()),
            ended = children.next_end() => {
                // A running cluster refuses only a node that it has removed.
                let restart = restart && !(is_open && ended.exit == Exit::DataDirectory);
                report_end(layout, &ended, restart)?;
                if restart {
                    children.restart(ended.node)?;
                // Once open, the cluster runs on without this node, unless it was the last one.
                } else if !ended.by_signal && (!is_open || children.all_ended()) {
                    return Err(has_ended(&ended, is_open));
                } else if ended.exit != Exit::DataDirectory {
                    down.insert(ended.node);
                }
            }
            Some(node) = to_revive.recv() => if down.remove(&node) {
                layout.say(&format!("the demo starts node {node} again"))?;
                children.restart(node)?;
            },
            Some(ended) = services.join_next() => if let Err(failure) = ended.map_err(std::io::Error::from)? {
                output::warning(&format!("warning: the nodes go on, but {failure}"));
            },
            opened = opening.as_mut(), if !is_open => {
                services = opened?;
                is_open = true;
            }
        }
    }
}

fn has_ended(ended: &Ended, is_open: bool) -> Failure {
    // A node that ends now has failed, even with exit code 0.
    let exit = if ended.exit == Exit::Done { Exit::Failed } else { ended.exit };
    let sentence = if is_open { "no node is left".to_owned() } else { format!("node {} could not start", ended.node) };
    Failure::Node { sentence, exit }
}

/// Waits until every node is ready, then creates the demo SKU and the sales of `--demo`.
async fn open(layout: &Layout, started: Started, showcase: Option<Showcase>, kit: Kit) -> Result<Services, Failure> {
    // Another cluster may already use these addresses: only answers of this cluster's processes count.
    ready::wait(&layout.sellers(), DEV_PATIENCE, |node| started.has_bound(layout, node)).await?;
    let sku = demo::put_on_sale(layout.members(), layout.operator_key()).await?;
    let (mut serving, mut start_page) = (Services::new(), None);
    if let Some(showcase) = showcase {
        let (address, server) = showcase.open(layout).await?;
        serving.spawn(async move { Ok(server.await?) });
        start_page = Some(address);
    }
    let described = kit.start(layout, &mut serving).await?;
    if layout.json {
        output::line(&described.to_string())?;
        return Ok(serving);
    }
    let members = layout.members();
    let first = members.first().map_or("", |member| member.api.as_str());
    output::line(&format!(
        "ready: {} nodes serve, {} of {} {} available, buy at http://{first}",
        members.len(),
        sku.available,
        sku.stock,
        sku.sku
    ))?;
    if layout.is_temporary() {
        output::line("Ctrl-C stops the cluster and deletes its data; --data DIR keeps it")?;
    } else {
        output::line(&format!("Ctrl-C stops the cluster; its data stays in {}", layout.dir().display()))?;
    }
    let program = std::env::args_os().next().unwrap_or_else(|| "holdfast".into());
    let more = greeting::More { shop: described["shop"].as_str(), has_keys: described["shop_key"].is_string() };
    output::lines(&greeting::what_next(layout, &program.to_string_lossy(), &sku.sku, more))?;
    start_page.map_or(Ok(()), |address| output::line(&format!("\nOpen the demo at {address}")))?;
    Ok(serving)
}

fn print_nodes(layout: &Layout) -> Result<(), Failure> {
    let row = |member: &holdfast_node_server::config::Member| {
        let (api, admin) = (format!("http://{}", member.api), format!("http://{}", member.admin));
        [member.id.to_string(), api, admin, layout.log(member.id).display().to_string()]
    };
    let rows: Vec<_> = layout.members().iter().map(row).collect();
    output::line(&format!("configuration: {}", layout.config_file().display()))?;
    output::table(["NODE", "API", "ADMIN", "LOG"], &rows)
}

fn report_end(layout: &Layout, ended: &Ended, restart: bool) -> Result<(), Failure> {
    let (node, how) = (ended.node, &ended.how);
    let report = |line: &str| {
        if layout.json {
            output::warning(line);
        }
        layout.say(line)
    };
    if let Some(reason) = layout.last_log_line(node) {
        report(&format!("node {node}: {reason}"))?;
    }
    let next = if restart {
        "restarting it".to_owned()
    } else if ended.exit == Exit::DataDirectory {
        "it cannot be started again as it is".to_owned()
    } else {
        let (config, data) = (layout.config_file(), layout.data(node));
        let bind = layout.bind_host.map_or_default(|host| format!(" --bind-host {host}"));
        format!("start it again with: holdfast serve --config {} --node {node} --data {}{bind}", config.display(), data.display())
    };
    report(&format!("node {node} ended ({how}); {next}"))
}
