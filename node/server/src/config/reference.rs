//! Generates the reference of all configuration keys from the commented `cluster.toml`.
//!
//! That file is the only place that explains the keys. Tests compare it with the types and their defaults. It is compiled into the
//! program, so that nothing is read from the checkout at run time.

use std::fmt::Write as _;

use super::path::Position;

/// The reference configuration, which explains every key.
pub const REFERENCE_FILE: &str = include_str!("../../cluster.toml");

const HEAD: &str = "# Configuration keys

All nodes of a cluster use the same `cluster.toml`. A key that you leave out has its default. On loopback only the members are required;
[any other node needs more](../operating/installing.md#what-a-node-on-a-network-needs). A node refuses to start with an unknown key or a bad
value, and names the file, the key and the reason.

Keys marked \"set at bootstrap\" are copied into the replicated state when the cluster is created. Later changes to them in the file have
no effect, unless the key's description says so. The same is true of keys marked \"first value\", but those are
[settings](../operating/settings.md) that you can change while the cluster sells.

## When to raise the election timeouts

The defaults need no change up to a round trip of 150 ms between the nodes and a disk sync of 350 ms. Raise `raft.election_timeout_max_ms` on
all nodes if:

* a round trip to a majority takes longer. From 200 ms on, `holdfast status` has an alarm that names the value to set. From 250 ms on, nothing
  sells;
* `holdfast_raft_term` grows while every node is up, because the nodes share their processors with other work, or their virtual machines are
  paused for migration or backup.

Then adapt two more keys:

| key | new value |
|---|---|
| `stock.resend_after_ms` | at least the maximum |
| `stock.reclaim_after_ms` | several times the maximum; otherwise a node loses its slices after a short silence |

Longer timeouts mean a longer pause after a leader fails. Until there is a new leader, buyers get `no-leader`.
";

/// One key of the reference file.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Row {
    /// Path, such as `raft.heartbeat_ms`.
    pub(super) key: String,
    /// Value as written: the default, or an example for an optional key.
    pub(super) value: String,
    /// Whether the key is commented out.
    pub(super) optional: bool,
    /// The key's description: the comment above the key in the reference file.
    pub(super) meaning: String,
}

/// A section of the reference file.
#[derive(Debug, Default)]
struct Section {
    name: String,
    meaning: String,
    rows: Vec<Row>,
}

/// The reference page, in Markdown.
pub fn reference() -> String {
    let mut page = HEAD.to_owned();
    for section in sections() {
        // Writing to a string cannot fail.
        let _infallible = write!(page, "\n## `{}`\n\n{}\n\n| key | default | meaning |\n|---|---|---|\n", section.name, section.meaning);
        for row in &section.rows {
            let name = row.key.rsplit('.').next().unwrap_or(&row.key);
            let required = section.name.starts_with("[[") && name != "weight";
            let default = match (row.optional, required) {
                (true, _) => format!("none; for example `{}`", row.value),
                (_, true) => format!("required; for example `{}`", row.value),
                _ => format!("`{}`", row.value),
            };
            let _infallible = writeln!(page, "| `{name}` | {default} | {} |", row.meaning);
        }
    }
    page
}

/// Every key in the order of the file; for the members, the keys of the first.
#[cfg(test)]
pub(super) fn rows() -> Vec<Row> {
    sections().into_iter().flat_map(|section| section.rows).collect()
}

fn sections() -> Vec<Section> {
    let mut sections: Vec<Section> = Vec::new();
    let (mut position, mut comment) = (Position::default(), String::new());
    for line in REFERENCE_FILE.lines() {
        let optional = line.strip_prefix('#').filter(|rest| rest.starts_with(|c: char| c.is_ascii_lowercase()));
        if optional.is_none() && line.starts_with('#') {
            append_words(&mut comment, line.trim_start_matches('#'));
        } else if position.read(optional.unwrap_or(line)) {
            let value = line.split_once('=').map_or("", |(_, value)| value).trim().to_owned();
            let row = Row { key: position.path(), value, optional: optional.is_some(), meaning: std::mem::take(&mut comment) };
            if let Some(section) = sections.last_mut() {
                section.rows.push(row);
            }
        } else {
            let meaning = std::mem::take(&mut comment);
            if line.starts_with('[') {
                sections.push(Section { name: line.to_owned(), meaning, rows: Vec::new() });
            }
        }
    }
    // Only the first member has comments; the others repeat its keys.
    sections.retain(|section| !section.meaning.is_empty());
    sections
}

fn append_words(comment: &mut String, words: &str) {
    if !comment.is_empty() {
        comment.push(' ');
    }
    comment.push_str(words.trim());
}
