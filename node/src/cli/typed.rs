//! Takes what people type: `sale pause` for `sku pause`, and values that begin with a dash. For an unknown command it names the right one.

use std::ffi::OsString;

use clap::Command;
use clap::builder::StyledStr;
use clap::error::{ContextKind, ContextValue, Error, ErrorKind};

/// The commands of `sku` that work on a sale, and that `sale` does not have itself.
const OF_SALES_TOO: [&str; 9] = ["close", "open", "pause", "resume", "postpone", "call-off", "adjust", "audit", "remove"];

/// Their place in the help of `sale`. Clap puts `help` at 999.
const AFTER_OWN_COMMANDS: usize = 100;

/// Words that are no commands, with what to run instead.
const TIPS: [(&[&str], &[&str]); 7] = [
    (&["queue", "queues", "waitlist", "waiting-room", "raffle", "lottery", "ballot"], &["`holdfast line` has queues and raffles"]),
    (
        &["refund", "refunds", "return", "returns"],
        &[
            "`holdfast order refunds` lists the refunds that are due",
            "`holdfast order cancel ID` cancels an order, which makes its refund due",
        ],
    ),
    (&["cancel"], &["`holdfast order cancel ID` cancels one order", "`holdfast sale call-off NAME` cancels an event with all its orders"]),
    (&["stop"], &["`holdfast sale pause NAME` stops a sale for a while", "`holdfast sale close NAME` ends it, and keeps its orders"]),
    (&["reopen", "unpause"], &["`holdfast sale open NAME` ends a close", "`holdfast sale resume NAME` ends a pause"]),
    (&["put-off", "delay", "reschedule"], &["`holdfast sale postpone NAME` moves the opening of a sale"]),
    (&["product", "products", "item", "items", "variant", "stock"], &["`holdfast sku` has the items on sale and their stock"]),
];

/// Gives `sale` the commands of [`OF_SALES_TOO`], for its help and for completions. [`arguments`] hands them to `sku`.
pub(super) fn with_sale_commands(root: Command) -> Command {
    let of_sku = |name: &str| Some(root.find_subcommand("sku")?.find_subcommand(name)?.clone().display_order(AFTER_OWN_COMMANDS));
    let shared: Vec<Command> = OF_SALES_TOO.into_iter().filter_map(of_sku).collect();
    root.mut_subcommand("sale", |sale| sale.subcommands(shared))
}

/// Rewrites the arguments into those that `root` takes.
pub(super) fn arguments(root: &Command, mut args: Vec<OsString>) -> Vec<OsString> {
    if let [_, group, name, ..] = &mut args[..]
        && *group == "sale"
        && OF_SALES_TOO.iter().any(|shared| *name == **shared)
    {
        *group = "sku".into();
    }
    let command = deepest(root, &args);
    let option = |word: &str| command.get_arguments().find(|arg| arg.get_long().is_some_and(|long| word.strip_prefix("--") == Some(long)));
    let mut at = 1;
    while at + 1 < args.len() && args[at] != "--" {
        let (name, next) = (args[at].to_string_lossy(), args[at + 1].to_string_lossy());
        let needs_value =
            option(&name).is_some_and(|arg| arg.get_action().takes_values() && arg.get_num_args().is_none_or(|n| n.min_values() > 0));
        let is_option = ["-h", "--help", "--"].contains(&&*next) || option(next.split('=').next().unwrap_or_default()).is_some();
        // After two dashes it is rather a misspelled option. But a tag is a hash, which may begin with anything.
        if needs_value && next.starts_with('-') && !is_option && (name == "--tag" || !next.starts_with("--")) {
            let value = args.remove(at + 1);
            args[at].extend(["=".into(), value]);
        }
        at += 1;
    }
    args
}

/// Replaces clap's suggestions for an unknown command: it knows no synonyms and no other groups, and names hidden commands.
pub(super) fn with_tips(mut error: Error, root: &Command, args: &[OsString]) -> Error {
    let Some(word) = error.get(ContextKind::InvalidSubcommand).filter(|_| error.kind() == ErrorKind::InvalidSubcommand) else {
        return error;
    };
    // Several groups have `remove`, so no one tip fits `delete`.
    let word = word.to_string().to_lowercase().replace("delete", "remove");
    let group = deepest(root, args);
    let mut tips: Vec<String> =
        TIPS.iter().filter(|(words, _)| words.contains(&&*word)).flat_map(|(_, tips)| tips.iter().map(|tip| (*tip).to_owned())).collect();
    if tips.is_empty() {
        let groups = visible(root).filter(|group| visible(group).any(|command| command.get_name() == word));
        let elsewhere: Vec<String> = groups.map(|group| format!("`holdfast {} {word}`", group.get_name())).collect();
        tips.extend((!elsewhere.is_empty()).then(|| format!("see {}", elsewhere.join(", "))));
    }
    if let Some(ContextValue::Strings(mut similar)) = error.remove(ContextKind::SuggestedSubcommand) {
        similar.retain(|name| group.find_subcommand(name).is_none_or(|command| !command.is_hide_set()));
        if tips.is_empty() && !similar.is_empty() {
            error.insert(ContextKind::SuggestedSubcommand, ContextValue::Strings(similar));
        }
    }
    if !tips.is_empty() {
        error.insert(ContextKind::Suggested, ContextValue::StyledStrs(tips.into_iter().map(StyledStr::from).collect()));
    }
    error
}

pub(super) fn visible(group: &Command) -> impl Iterator<Item = &Command> {
    group.get_subcommands().filter(|command| !command.is_hide_set())
}

/// The command that the first arguments name.
fn deepest<'a>(root: &'a Command, args: &[OsString]) -> &'a Command {
    let path = args.iter().skip(1).scan(root, |command, name| {
        *command = command.find_subcommand(name)?;
        Some(*command)
    });
    path.last().unwrap_or(root)
}

#[cfg(test)]
mod tests {
    use crate::cli::Cli;

    fn parse(line: &str) -> Result<String, String> {
        let parsed = Cli::from_args(["holdfast"].into_iter().chain(line.split(' ')).map(Into::into));
        parsed.map(|cli| format!("{cli:?}")).map_err(|error| error.to_string())
    }

    #[test]
    fn a_sale_takes_the_commands_of_a_sku() {
        let help = parse("sale --help").unwrap_err();
        for name in super::OF_SALES_TOO {
            assert!(help.contains(&format!("\n  {name} ")), "{help}");
        }
        for rest in ["pause gig", "open gig tour", "postpone gig --to 2090-01-01T00:00Z", "call-off gig --apply"] {
            assert_eq!(parse(&format!("sale {rest}")).unwrap(), parse(&format!("sku {rest}")).unwrap());
        }
    }

    #[test]
    fn an_unknown_command_names_the_right_one_and_no_hidden_one() {
        for (line, tip) in [
            ("queue", "`holdfast line`"),
            ("refund o1", "`holdfast order refunds`"),
            ("order refund o1", "`holdfast order cancel ID`"),
            ("cancel", "`holdfast order cancel ID`"),
            ("sale cancel gig", "`holdfast sale call-off NAME`"),
            ("sale reopen gig", "`holdfast sale open NAME`"),
            ("sale put-off gig", "`holdfast sale postpone NAME`"),
            ("sale delete gig", "`holdfast sale remove`"),
            ("pause gig", "`holdfast sale pause`"),
            ("sale puase gig", "'pause'"),
            ("setup-stop", "'setup'"),
        ] {
            let said = parse(line).unwrap_err();
            assert!(said.contains(tip) && !said.contains("setup-step"), "{line}: {said}");
        }
    }

    #[test]
    fn each_tip_names_a_command() {
        for tip in super::TIPS.iter().flat_map(|(_, tips)| *tips) {
            let command = tip.split('`').nth(1).unwrap().trim_start_matches("holdfast ");
            assert!(!parse(&format!("{command} --help")).unwrap_err().starts_with("error"), "{tip}");
        }
    }

    #[test]
    fn a_value_may_begin_with_a_dash() {
        for (line, value) in [
            ("line remove gig --tag -9f --apply", "-9f"),
            ("line list gig --tag --9f", "--9f"),
            ("line join gig --buyer -ann --tag x", "-ann"),
            ("order confirm o1 --payment -p1", "-p1"),
        ] {
            assert!(parse(line).unwrap().contains(&format!("{value:?}")), "{line}");
        }
        for line in ["line remove gig --tag --apply", "buy gig --buyer --confrim", "line list gig --tag -h"] {
            assert!(parse(line).is_err(), "{line}");
        }
    }
}
