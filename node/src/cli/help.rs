//! Groups the commands in `holdfast --help`. Clap itself can list subcommands only under one heading.

use clap::Command;

/// Help text wraps at this column, or earlier in a narrower terminal.
pub(super) const MAX_WIDTH: usize = 110;

/// Each heading with its commands, in the order of the help.
const GROUPS: [(&str, &[&str]); 8] = [
    ("Try it", &["dev", "buy"]),
    ("Sell", &["sku", "sale", "presale", "plan", "line", "order", "buyer", "webhook"]),
    ("Set up a cluster", &["setup", "init", "enroll", "install", "serve", "config", "deploy"]),
    ("Control access", &["access", "key", "limit", "audit"]),
    ("Check a cluster", &["status", "doctor", "monitor", "verify", "bench"]),
    ("Change a running cluster", &["member", "leader", "settings", "level", "history"]),
    ("Back up and repair", &["backup", "restore", "catch-up", "readmit"]),
    ("Set up your shell", &["completions", "man"]),
];

/// Makes the help of `root` list its commands by group.
pub(super) fn grouped(root: Command) -> Command {
    let style = *root.get_styles().get_header();
    let groups = GROUPS.map(|(heading, names)| format!("{style}{heading}:{style:#}\n{}\n", list(&root, names))).concat();
    root.help_template(format!(
        "{{about}}\n\n{{usage-heading}} {{usage}}\n\n{groups}{style}Options:{style:#}\n{{options}}\n\n\
         `holdfast help COMMAND` shows the options of a command."
    ))
}

/// Lists these commands of `root` with their summaries, aligned and wrapped by clap.
fn list(root: &Command, names: &[&'static str]) -> String {
    let commands = names.iter().filter_map(|&name| Some(Command::new(name).about(root.find_subcommand(name)?.get_about()?.clone())));
    let group = Command::new("group").subcommands(commands).disable_help_subcommand(true);
    group.max_term_width(MAX_WIDTH).help_template("{subcommands}").render_help().ansi().to_string()
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory as _;

    use super::GROUPS;
    use crate::cli::Cli;

    #[test]
    fn every_command_is_in_exactly_one_group() {
        let root = Cli::command();
        let mut visible: Vec<_> = root.get_subcommands().filter(|command| !command.is_hide_set()).map(clap::Command::get_name).collect();
        let mut listed = GROUPS.map(|(_, names)| names).concat();
        visible.sort_unstable();
        listed.sort_unstable();
        assert_eq!(listed, visible);
    }

    #[test]
    fn the_help_lists_each_command_under_its_heading() {
        for line in ["holdfast --help", "holdfast -h", "holdfast help", "holdfast"] {
            let help = Cli::from_args(line.split(' ').map(Into::into)).unwrap_err().to_string();
            for (heading, names) in GROUPS {
                let section = help.split("\n\n").find_map(|section| section.strip_prefix(heading)).expect(&help);
                assert!(names.iter().all(|name| section.contains(&format!("\n  {name} "))), "{line}: {help}");
            }
        }
    }
}
