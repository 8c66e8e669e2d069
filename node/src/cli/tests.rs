//! Documented command lines are accepted; wrong ones are refused with exit code 2.

use super::*;

fn parse(line: &str) -> Result<Cli, clap::Error> {
    Cli::from_args(line.split_whitespace().map(Into::into))
}

#[test]
fn late_confirm_is_a_switch_or_has_a_rule_in_every_command() {
    for command in ["sku create --stock 1", "sku set", "sku import", "plan import --sale s"] {
        for (rest, rule) in [
            ("x --late-confirm", "Reacquire"),
            ("--late-confirm x", "Reacquire"),
            ("--late-confirm reacquire x", "Reacquire"),
            ("x --late-confirm refuse", "Refuse"),
            ("--late-confirm=refuse x", "Refuse"),
        ] {
            let parsed = format!("{:?}", parse(&format!("holdfast {command} {rest}")).unwrap());
            assert!(parsed.contains(&format!("late_confirm: Some({rule})")), "{command} {rest}");
        }
        assert!(parse(&format!("holdfast {command} x --late-confirm never")).is_err());
    }
}

const DOCUMENTED: &[&str] = &[
    "holdfast dev",
    "holdfast dev --nodes 5 --data d --base-port 7200 --restart",
    "holdfast init 10.0.0.1 n2.internal:8000 2001:db8::3 --out c --name shop --also stock.internal --days 90",
    "holdfast enroll [2001:db8::4]:8000 --dir c --node 7",
    "holdfast enroll --renew 2 --days 30",
    "holdfast enroll --sync --dir c",
    "holdfast setup a b c --name shop --user admin",
    "holdfast setup --join --replace 2 b",
    "holdfast setup --also shop.example",
    "holdfast setup --restore backups --before 7 a b c",
    "holdfast restore b --access open --out o",
    "holdfast catch-up run backups --without 7,9 --payments shop.csv --apply",
    "holdfast catch-up end",
    "holdfast install node-4 --join --vote",
    "holdfast init --from old 10.0.0.11 10.0.0.12 10.0.0.13",
    "holdfast init --from salvaged --out c",
    "holdfast deploy all --server-name stock.internal --dir c",
    "holdfast backup --out f",
    "holdfast backup --follow d --every 10s --base-every 1d",
    "holdfast restore d --until 2027-03-14T19:30:00Z --may-lack-orders --out o",
    "holdfast doctor --orders 300000 --skip backup,tokens --json",
    "holdfast serve --config cluster.toml --node 1",
    "holdfast serve --config cluster.toml --node 1 --data d --bootstrap",
    "holdfast serve --config cluster.toml --node 1 --data d --bootstrap --stop-on-stdin-close",
    "holdfast serve --config cluster.toml --node 4 --join",
    "holdfast serve --config cluster.toml --node 4 --join --vote",
    "holdfast serve --config cluster.toml --node 4 --join --replace 2",
    "holdfast config check /etc/holdfast/cluster.toml --node 2",
    "holdfast member list --json",
    "holdfast member drain 2 --no-wait",
    "holdfast member resume 2",
    "holdfast member promote 4 --admin http://127.0.0.1:7111",
    "holdfast member demote 4 --no-spare --json",
    "holdfast member weight 4 3",
    "holdfast member remove 2 --no-spare --no-wait",
    "holdfast leader transfer",
    "holdfast leader transfer 4 --json",
    "holdfast deploy nginx",
    "holdfast access init",
    "holdfast access init /etc/holdfast/access.secret",
    "holdfast access status --json",
    "holdfast access open",
    "holdfast access observe --admin http://127.0.0.1:7111",
    "holdfast access keys",
    "holdfast access refuse ann",
    "holdfast access accept ann --json",
    "holdfast access new-secret",
    "holdfast key root",
    "holdfast key root --secret-file access.secret --valid 30m",
    "holdfast key create shop-web --role shop",
    "holdfast key list --json",
    "holdfast key rotate shop-web --grace 24h",
    "holdfast key revoke shop-web.1",
    "holdfast audit log --limit 5 --before 77 --json",
    "holdfast sku create tee-m --stock 100",
    "holdfast sku create tee-m --stock 100 --per-buyer-limit 2 --hold-ttl-ms 0 --opens-at 2026-11-20T12:00:00Z --late-confirm --title T --json",
    "holdfast sku list --json",
    "holdfast sku show tee-m --admin http://127.0.0.1:7111",
    "holdfast sku adjust tee-m --delta -5 --reason returned --reference n-1 --key k1",
    "holdfast sku create tee-m --stock 100 --max-hold-ttl-ms 259200000",
    "holdfast sku create tee-m --stock 100 --hold-ttl-ms 10m --max-hold-ttl-ms 3d --per-buyer-limit none",
    "holdfast sku set tee-m --per-buyer-limit none --closes-at none --late-confirm refuse --if-version 2",
    "holdfast sku set tee-m --late-confirm reacquire --hold-ttl-ms 1h30m",
    "holdfast sku import s.csv --encoding cp1251 --decimal-mark comma --skip-wrong-lines --source magento-sources",
    "holdfast order cancel --sku tee-m --whole-orders --apply",
    "holdfast order export --out o.xlsx --since 2026-11-20T00:00+01:00 --until 2026-11-21T00:00+01:00",
    "holdfast bench ladder --seconds 2m --hold-ms 10m",
    "holdfast sku close tee-m",
    "holdfast sku open tee-m",
    "holdfast sku remove tee-m",
    "holdfast sku audit",
    "holdfast sku audit tee-m --json",
    "holdfast buy tee-m --buyer b-1",
    "holdfast buy tee-m:2 cap:1 --buyer b-1 --confirm --key k --json --api http://127.0.0.1:7110,http://127.0.0.1:7120",
    "holdfast buy tee-m --buyer b --hold-ttl-ms 60000 --reference WEB-7 --metadata {\"channel\":\"web\"}",
    "holdfast order show o1 --json",
    "holdfast order confirm o1",
    "holdfast order release o1",
    "holdfast order cancel o1",
    "holdfast order release o1 tee-m:2 cap",
    "holdfast order cancel o1 tee-m --key k",
    "holdfast order extend o1",
    "holdfast order list --reference WEB-7",
    "holdfast order list --key k --buyer b",
    "holdfast order list --sku tee-m --buyer b --status held --limit 5",
    "holdfast status --json",
    "holdfast bench overload --joined --per-request 32 --at 200,500 --after 5",
    "holdfast bench overload --only-capacity",
    "holdfast bench ladder",
    "holdfast bench ladder --connections 64 --seconds 1 --threads 2 --pids 1,2,3 --check --report r.html --json",
    "holdfast bench rate --plateau 30000 --at 10,50,100 --connections 256 --hold-ms 0",
    "holdfast bench flash --requests 10000 --stock 0.5,100 --plateau 1000",
    "holdfast bench mix --skus 1 --zipf 0 --stock 100 --confirm 50 --release 50 --duplicates 5 --reads 0 --rate 500",
    "holdfast bench batch --sizes 1,8192 --connections 2 --api http://127.0.0.1:7110",
    "holdfast status --admin http://127.0.0.1:7111/ http://127.0.0.1:7121, http://127.0.0.1:7131,",
    "holdfast bench flash --stock 1,10,",
    "holdfast verify --data d",
    "holdfast verify --from http://127.0.0.1:7111 http://127.0.0.1:7121 --json",
];

#[test]
fn every_documented_command_is_accepted() {
    for line in DOCUMENTED {
        parse(line).unwrap_or_else(|error| panic!("{line}: {error}"));
    }
}

#[test]
fn a_wrong_command_line_is_a_usage_error() {
    let lines = [
        "holdfast",
        "holdfast sell",
        "holdfast init",
        "holdfast init a b c d e f g h",
        "holdfast init a --days 0",
        "holdfast enroll",
        "holdfast enroll a --renew 2",
        "holdfast enroll --renew 2 --node 2",
        "holdfast enroll --sync --replace 2",
        "holdfast enroll a --sync",
        "holdfast setup --vote a",
        "holdfast setup --join",
        "holdfast setup --restore backups",
        "holdfast setup --restore backups --new-cluster a",
        "holdfast setup --join a --name shop",
        "holdfast install node-1",
        "holdfast install node-1 --bootstrap --join",
        "holdfast init a --from old --name other",
        "holdfast deploy all",
        "holdfast deploy all --server-name a;b",
        "holdfast doctor --skip nothing",
        "holdfast dev --nodes 0",
        "holdfast dev --nodes 8",
        "holdfast serve --config cluster.toml",
        "holdfast serve --node 4 --join --bootstrap",
        "holdfast serve --node 4 --vote",
        "holdfast serve --node 4 --replace 2",
        "holdfast member",
        "holdfast member drain",
        "holdfast member drain two",
        "holdfast member drain 2 --no-spare",
        "holdfast member weight 2",
        "holdfast leader",
        "holdfast access",
        "holdfast access refuse",
        "holdfast key create shop-web",
        "holdfast key create shop-web --role admin",
        "holdfast key rotate shop-web --grace 24",
        "holdfast key root --admin http://127.0.0.1:7111",
        "holdfast audit log --limit 0",
        "holdfast sku create tee-m",
        "holdfast sku create tee-m --stock -1",
        "holdfast sku adjust tee-m --delta 1.5 --reason r",
        "holdfast sku create tee-m --stock 1 --opens-at tomorrow",
        "holdfast buy --buyer b",
        "holdfast buy tee-m:some --buyer b",
        "holdfast buy tee-m --buyer b --api ,",
        "holdfast buy tee-m --buyer b --key é",
        "holdfast buy tee-m --buyer b --metadata web",
        "holdfast buy tee-m --buyer b --confirm --hold-ttl-ms 1",
        "holdfast order release o1 --key k",
        "holdfast order cancel o1 size:L",
        "holdfast order cancel",
        "holdfast order cancel o1 --sku tee-m",
        "holdfast order cancel o1 --apply",
        "holdfast order export --since 2026-11-20",
        "holdfast sku set tee-m --if-version 2",
        "holdfast sku set tee-m --hold-ttl-ms none",
        "holdfast sku import s.csv --encoding klingon",
        "holdfast order list --key k",
        "holdfast order list --status lost",
        "holdfast order list --limit 0",
        "holdfast bench",
        "holdfast bench overload --per-request 32",
        "holdfast bench ladder --connections 0",
        "holdfast bench ladder --seconds 0",
        "holdfast bench rate --plateau 0",
        "holdfast bench batch --sizes 8193",
        "holdfast bench flash --stock 0",
        "holdfast bench mix --confirm 101",
        "holdfast verify",
        "holdfast verify --data d --from http://127.0.0.1:7111",
    ];
    for line in lines {
        let error = parse(line).expect_err(line);
        assert_eq!(error.exit_code(), 2, "{line}");
    }
}

#[test]
fn every_subcommand_has_help() {
    Cli::command().debug_assert();
    for line in [
        "",
        "dev",
        "serve",
        "sku",
        "sku create",
        "sku audit",
        "buy",
        "order",
        "order list",
        "status",
        "member",
        "member remove",
        "leader transfer",
        "deploy nginx",
        "access init",
        "key create",
        "audit log",
        "bench",
        "bench mix",
        "verify",
    ] {
        let error = parse(&format!("holdfast {line} --help")).unwrap_err();
        assert_eq!((error.exit_code(), error.kind()), (0, clap::error::ErrorKind::DisplayHelp), "{line}");
        assert!(error.to_string().contains("Usage: holdfast"));
    }
}

/// Every default of a list is one word, so that it can be pasted back.
#[test]
fn printed_defaults_are_accepted() {
    for (line, options) in [
        ("holdfast status", &["api", "admin"][..]),
        ("holdfast bench rate", &["at"]),
        ("holdfast bench flash", &["stock"]),
        ("holdfast bench batch", &["sizes"]),
    ] {
        let help = parse(&format!("{line} --help")).unwrap_err().to_string();
        for option in options {
            let help = help.split_once(&format!("--{option} ")).unwrap().1.split_whitespace().collect::<Vec<_>>().join(" ");
            let default = help.split_once("[default: ").unwrap().1.split_once(']').unwrap().0;
            assert!(default.contains(','), "{option}: {default}");
            parse(&format!("{line} --{option} {default}")).unwrap();
        }
    }
}

#[test]
fn help_fits_into_a_terminal() {
    fn look(command: &mut clap::Command) {
        let help = command.render_long_help().to_string();
        let long = help.lines().find(|line| line.chars().count() > 110);
        assert_eq!(long, None, "{}", command.get_name());
        command.get_subcommands_mut().for_each(look);
    }
    let mut root = help::grouped(Cli::command());
    root.build();
    look(&mut root);
}

#[test]
fn an_option_in_milliseconds_says_that_it_takes_a_time() {
    fn look(command: &clap::Command) {
        for argument in command.get_arguments().filter(|argument| !argument.is_hide_set() && argument.get_id().as_str().ends_with("_ms")) {
            let help = argument.get_help().unwrap().to_string();
            assert!(help.contains("a time such as"), "{} {}", command.get_name(), argument.get_id());
        }
        command.get_subcommands().for_each(look);
    }
    look(&Cli::command());
}

#[test]
fn every_argument_is_explained() {
    fn look(command: &clap::Command) {
        for argument in command.get_arguments().filter(|argument| !argument.is_hide_set()) {
            assert!(argument.get_help().is_some(), "{} {}", command.get_name(), argument.get_id());
        }
        assert!(command.get_about().is_some(), "{}", command.get_name());
        command.get_subcommands().for_each(look);
    }
    look(&Cli::command());
}

#[tokio::test]
async fn a_node_that_is_no_member_fails_with_one_sentence() {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("cluster.toml");
    std::fs::write(&file, holdfast_node_server::config::REFERENCE_FILE).unwrap();
    let cli = parse(&format!("holdfast serve --config {} --node 9", file.display())).unwrap();
    let failure = cli.command.run(Disk::default(), None).await.unwrap_err();
    assert_eq!(failure.exit(), Exit::Failed);
    assert!(failure.to_string().contains("node 9 is not a member"), "{failure}");
}

#[test]
fn the_reference_has_every_option_of_each_command() {
    let (page, mut root) = (reference(), Cli::command());
    root.build();
    let section = |title: String| page.split_once(&title).map_or("", |(_, rest)| rest.split("\n#").next().unwrap_or_default());
    let shared = section("## Cluster options\n".into());
    let commands = root.get_subcommands().filter(|command| !command.is_hide_set() && !["bench", "help"].contains(&command.get_name()));
    for command in commands.flat_map(|command| command.get_subcommands().chain([command])) {
        let own = section(format!("## `{}`\n", command.get_bin_name().unwrap()));
        for option in command.get_arguments().filter(|arg| !arg.is_hide_set()).filter_map(clap::Arg::get_long) {
            assert!(option == "help" || [own, shared].concat().contains(&format!("`--{option}")), "{command} --{option}");
        }
    }
}
