//! The product names the rule that it asks a level for, never the level itself. Only what replays or reads stored data asks for the rule
//! of a released level, because no node serves below the last of those. Tests may name all.

use crate::repository::{Page, none, pages_ending, product_lines};

const LEVELS: &str = "inventory/src/level.rs";
const RULES: &str = "inventory/src/level/rules.rs";

/// The code that replays entries, or reads what an older release has stored.
const READERS: [&str; 5] = ["inventory/", "storage/", "raft/src/backup/", "raft/src/store/machine.rs", "node/src/backup/follow/gaps.rs"];

#[test]
fn the_product_compares_levels_only_with_named_rules() {
    let pages = pages_ending(".rs");
    none(&pages.iter().filter(|page| ![LEVELS, RULES].contains(&page.path.as_str())).flat_map(bare_levels).collect::<Vec<_>>());
}

#[test]
fn the_product_uses_every_named_rule() {
    let pages = pages_ending(".rs");
    let rules = pages.iter().find(|page| page.path == RULES).expect("the rules have moved");
    let used: Vec<&str> = pages.iter().flat_map(product_lines).flat_map(|(_, line)| names_after_level(line)).collect();
    let named = rules.text.lines().filter_map(|line| line.trim().strip_prefix("pub const ")?.split(':').next());
    none(&named.filter(|rule| !used.contains(rule)).map(|rule| format!("nothing asks for Level::{rule}")).collect::<Vec<_>>());
}

#[test]
fn only_readers_of_stored_data_ask_for_the_rules_of_released_levels() {
    let pages = pages_ending(".rs");
    let text_of = |path: &str| &pages.iter().find(|page| page.path == path).expect("the levels have moved").text;
    let newest = text_of(LEVELS).lines().find_map(|line| line.trim().strip_prefix("pub const NEWEST: Self = ")).expect("no newest level");
    let released = text_of(RULES).lines().filter(|line| !line.ends_with(newest));
    let released: Vec<&str> = released.filter_map(|line| line.trim().strip_prefix("pub const ")?.split(':').next()).collect();
    none(&pages.iter().flat_map(|page| released_rules(page, &released)).collect::<Vec<_>>());
}

fn released_rules(page: &Page, released: &[&str]) -> Vec<String> {
    let breach = |(number, line)| {
        let rule = names_after_level(line).find(|name| released.contains(name))?;
        Some(format!("{}:{number}: every node that serves has Level::{rule}, so delete the check", page.path))
    };
    product_lines(page).filter(|_| !READERS.iter().any(|reader| page.path.starts_with(reader))).filter_map(breach).collect()
}

#[test]
fn a_planted_check_of_a_released_rule_is_found() {
    let found = |path: &str, text: &str| released_rules(&Page { path: path.into(), text: text.into() }, &["SEATS"]).len();
    assert_eq!(found("node/http/src/a.rs", "if level >= Level::SEATS {"), 1);
    assert_eq!(found("node/http/src/a.rs", "if level >= Level::NEWEST {"), 0);
    assert_eq!(found("inventory/src/a.rs", "if level >= Level::SEATS {"), 0);
}

/// Level 0 changed no rule, so it has no other name.
fn bare_levels(page: &Page) -> Vec<String> {
    let is_bare = |name: &&str| name.strip_prefix('L').is_some_and(|rest| rest.starts_with(|digit| ('1'..='9').contains(&digit)));
    let breach =
        |(number, line)| names_after_level(line).find(is_bare).map(|name| format!("{}:{number}: name a rule, not {name}", page.path));
    product_lines(page).filter_map(breach).collect()
}

fn names_after_level(line: &str) -> impl Iterator<Item = &str> {
    line.split("Level::").skip(1).filter_map(|rest| rest.split(|c: char| !c.is_alphanumeric() && c != '_').next())
}

#[test]
fn a_planted_bare_level_is_found() {
    let found = |path: &str, text: &str| bare_levels(&Page { path: path.into(), text: text.into() }).len();
    assert_eq!(found("raft/src/a.rs", "if level >= Level::L12_CHAINS {"), 1);
    assert_eq!(found("raft/src/a.rs", "if level >= Level::LIVE_SCRUB || level == Level::L0_FIRST_RELEASE { // Level::L12_CHAINS"), 0);
    assert_eq!(found("raft/tests/a.rs", "raise(Level::L12_CHAINS)"), 0);
}
