//! The product names the rule that it asks a level for, never the level itself. Tests may name both.

use crate::repository::{Page, none, pages_ending, product_lines};

const LEVELS: &str = "inventory/src/level.rs";
const RULES: &str = "inventory/src/level/rules.rs";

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
