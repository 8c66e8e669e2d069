//! Readers of history decide by the enums of `inventory/src/history`, and match them exhaustively. Tests may do what they like.

use crate::repository::{Page, code, none, pages_ending};

const READERS: [&str; 3] = ["node/", "raft/src/", "storage/src/"];
const VARIANTS: [&str; 4] = ["Beginning::", "Origin::", "Ending::", "StockMove::"];
/// These files copy the mark of a take-back into a response, and decide nothing by it.
const COPY_THE_MARK: [&str; 2] = ["node/http/src/orders/order_json.rs", "node/http/src/orders/take_back.rs"];

#[test]
fn readers_of_history_match_its_meanings_exhaustively() {
    let is_reader = |page: &Page| READERS.iter().any(|folder| page.path.starts_with(folder)) && !page.path.contains("tests");
    let pages: Vec<Page> = pages_ending(".rs").into_iter().filter(is_reader).collect();
    assert!(pages.iter().any(|page| page.text.lines().any(names_variant)), "the readers have moved");
    none(&pages.iter().flat_map(breaches).collect::<Vec<_>>());
}

fn breaches(page: &Page) -> Vec<String> {
    let text = page.text.split("\nmod tests {").next().unwrap_or_default();
    let lines: Vec<&str> = text.lines().map(code).collect();
    let uses_enums = text.split(';').any(|statement| statement.contains("holdfast_inventory::") && statement.contains("history"));
    let is_wrapped = |at: usize| lines[..at].iter().rev().take(2).any(|line| line.ends_with("matches!("));
    let fault = |at: usize, line: &str| {
        if line.contains("OrderOption::TakenBack") && !COPY_THE_MARK.contains(&page.path.as_str()) {
            Some("reads the mark of a take-back: match `Ending` instead")
        } else if uses_enums
            && names_variant(line)
            && (is_wrapped(at) || ["matches!", "if let", "&& let", " else {"].iter().any(|test| line.contains(test)))
        {
            Some("tests for one meaning: match them all")
        } else if uses_enums && has_wildcard(line) && earlier_arms(&lines, at).any(names_variant) {
            Some("has a wildcard: name each meaning")
        } else {
            None
        }
    };
    lines.iter().enumerate().filter_map(|(at, line)| Some(format!("{}:{} {}", page.path, at + 1, fault(at, line)?))).collect()
}

/// Whether the line names a variant before any `=>`.
fn names_variant(line: &str) -> bool {
    let pattern = line.split("=>").next().unwrap_or_default();
    VARIANTS.iter().any(|name| pattern.split(name).skip(1).any(|rest| rest.starts_with(char::is_uppercase)))
}

fn has_wildcard(line: &str) -> bool {
    // A name that binds the value matches as much as `_` does.
    let is_wildcard = |pattern: &str| {
        let rest = pattern.replace("Some", "");
        rest.chars().all(|c| c.is_lowercase() || "_(), ".contains(c)) && rest.chars().any(|c| c.is_lowercase() || c == '_')
    };
    line.split_once("=>").is_some_and(|(patterns, _)| patterns.split(" if ").take(1).flat_map(|all| all.split('|')).any(is_wildcard))
}

/// The lines of the same block before the line `at`.
fn earlier_arms<'a>(lines: &[&'a str], at: usize) -> impl Iterator<Item = &'a str> {
    let indent = |line: &str| line.len() - line.trim_start().len();
    let own = indent(lines[at]);
    let block = lines[..at].iter().rev().copied().filter(|line| !line.trim().is_empty()).take_while(move |line| indent(line) >= own);
    block.filter(move |line| indent(line) == own)
}

#[test]
fn a_planted_shortcut_is_found() {
    let found = |text: &str| {
        breaches(&Page { path: "node/x.rs".into(), text: format!("use holdfast_inventory::{{Event, history::Ending}};\n{text}") })
    };
    for shortcut in [
        "matches!(ending, Ending::TakenBack)",
        "matches!(\n  ending,\n  Ending::TakenBack\n)",
        "match ending {\n  Ending::Cancelled => true,\n  other => false,\n}",
        "if let Some(Ending::Cancelled) = ending {",
        "let Origin::Import(id) = origin else { return };",
        "match ending {\n  Some(Ending::Cancelled) => true,\n  _ => false,\n}",
        "match ending {\n  Some(Ending::Cancelled) => {\n    true\n  }\n  Some(_) | None => false,\n}",
        "options.iter().any(|option| *option == OrderOption::TakenBack)",
    ] {
        assert_eq!(found(shortcut).len(), 1, "{shortcut}");
    }
    assert_eq!(found("match kind {\n  A => match moved {\n    StockMove::Import => 1,\n  },\n  _ => 0,\n}"), [""; 0]);
}
