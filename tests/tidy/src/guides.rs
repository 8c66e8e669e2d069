//! A guide works as printed. The manual's test also types its `<!-- run: … -->` lines, which no reader sees, so those may only wait.

use crate::repository::{Page, none, pages_ending};

/// Commands that change nothing. `tests/system/fixtures/terminal.sh` defines the first three, `await` and `prints`.
const CHECKS: [&str; 9] = [
    "ready",
    "settled",
    "stopped",
    "test",
    "holdfast line show",
    "holdfast restore --check",
    "holdfast sku audit",
    "holdfast status",
    "holdfast verify",
];

#[test]
fn hidden_lines_only_wait_for_a_check() {
    none(&pages_ending(".md").iter().flat_map(hidden_set_ups).collect::<Vec<_>>());
}

fn hidden_set_ups(page: &Page) -> Vec<String> {
    let hidden = page.text.lines().filter_map(|line| line.trim().strip_prefix("<!-- run: "));
    let set_ups = hidden.map(|line| line.trim_end_matches("-->").trim()).filter(|line| !only_waits(line));
    set_ups.map(|line| format!("{}: show this to the reader: {line}", page.path)).collect()
}

/// Whether `line` is `await CHECK` or `await prints 'PATTERN' CHECK`, without further syntax of the shell.
fn only_waits(line: &str) -> bool {
    let Some(awaited) = line.strip_prefix("await ") else { return false };
    let check = awaited.strip_prefix("prints '").and_then(|rest| rest.split_once('\'')).map_or(awaited, |(_, check)| check.trim_start());
    let is_plain = check.chars().all(|c| c.is_ascii_alphanumeric() || " -./:".contains(c));
    is_plain && CHECKS.iter().filter_map(|known| check.strip_prefix(known)).any(|rest| rest.is_empty() || rest.starts_with(' '))
}

#[test]
fn a_planted_set_up_is_found() {
    let found = |line: &str| hidden_set_ups(&Page { path: "a.md".into(), text: format!("text\n   <!-- run: {line} -->\n") }).len();
    for line in ["await settled", "await prints 'a|b' holdfast status --json"] {
        assert_eq!(found(line), 0, "{line}");
    }
    for line in ["cd shop", "await holdfast buy cap", "await settled && cd shop", "await holdfast status > file", "await ready-made"] {
        assert_eq!(found(line), 1, "{line}");
    }
}
