//! The core of the replicated state does not know its features: it names neither their state nor their functions, and reaches them only
//! through a short file of hooks. The compiler guards the other direction: a feature cannot write what `state/ledger` owns.
//!
//! The check reads text. It does not follow a call from the core into one of the few files that may name a feature.

use std::collections::BTreeSet;

use crate::repository::{Page, none, pages_ending, product_lines};

const STATE: &str = "inventory/src/state/";
const FEATURES: &str = "inventory/src/state/features/";
const HOOKS: &str = "inventory/src/state/hooks.rs";

/// With more, the core would know the features by other names.
const MOST_HOOKS: usize = 15;

/// The files and folders that may name a feature. Every other file of the state, also a new one, belongs to the core.
const NOT_CORE: [&str; 17] = [
    "features/",
    "hooks.rs",
    // The dispatchers.
    "ledger/requests/mod.rs",
    "commands/mod.rs",
    // These concern the whole state.
    "mod.rs",
    "snapshot/",
    "digest.rs",
    "restore.rs",
    "fills.rs",
    "offer.rs",
    "commands/raise_level.rs",
    // The refusals of these commands alternate between core and features in a fixed order, so each check would need a hook of its own.
    "commands/create_sku.rs",
    "commands/patch_sku.rs",
    "commands/sale_guards.rs",
    "commands/set_sale.rs",
    "commands/remove_sku.rs",
    "commands/erase.rs",
];

#[test]
fn the_core_names_no_feature() {
    none(&breaches(&pages_ending(".rs")));
}

#[test]
fn the_hooks_are_few() {
    let pages = pages_ending(".rs");
    let hooks = pages.iter().find(|page| page.path == HOOKS).expect("the hooks have moved");
    assert!(functions(hooks).count() <= MOST_HOOKS);
}

#[test]
fn a_planted_bug_is_a_statement_of_its_own() {
    let pages = pages_ending(".rs");
    let hidden = pages.iter().filter(|page| page.path.starts_with(STATE)).flat_map(|page| {
        product_lines(page)
            .filter(|(_, line)| hides_a_switch(line))
            .map(|(number, _)| format!("{}:{number}: begin a line with `planted!`", page.path))
    });
    none(&hidden.collect::<Vec<_>>());
    assert!(hides_a_switch("if is_late && !planted::is(Planted::ApplyTooLate) {"));
    assert!(hides_a_switch("Phase::Held => planted!(CancelTwice => return),"));
}

fn hides_a_switch(line: &str) -> bool {
    line.contains("Planted::") || line.contains("planted!") && !line.trim_start().starts_with("planted!")
}

fn breaches(pages: &[Page]) -> Vec<String> {
    let state = pages.iter().find(|page| page.path.strip_prefix(STATE) == Some("mod.rs")).expect("the state has moved");
    let types = types_of_features(state);
    let fields = fields_of_features(state, &types);
    assert!(!fields.is_empty(), "the state has no field of a feature");
    let methods = pages.iter().filter(|page| page.path.starts_with(FEATURES)).flat_map(methods_of_state);
    let members: BTreeSet<&str> = methods.chain(fields).collect();
    let is_core = |page: &&Page| page.path.strip_prefix(STATE).is_some_and(|file| !NOT_CORE.iter().any(|other| file.starts_with(other)));
    let named = |page: &Page| {
        uses(page, &members, &types).into_iter().map(|name| format!("{} names `{name}`: use a hook", page.path)).collect::<Vec<_>>()
    };
    pages.iter().filter(is_core).flat_map(named).collect()
}

/// The names that the state's `mod.rs` takes from `features`.
fn types_of_features(state: &Page) -> Vec<&str> {
    let uses = product_lines(state).filter_map(|(_, line)| line.split_once("use features::"));
    uses.flat_map(|(_, path)| words(path)).filter(|word| word.starts_with(char::is_uppercase)).collect()
}

/// The fields of `Inventory` whose types come from `features`.
fn fields_of_features<'a>(state: &'a Page, types: &[&str]) -> Vec<&'a str> {
    let lines = product_lines(state).map(|(_, line)| line.trim());
    let fields = lines.skip_while(|line| *line != "pub struct Inventory {").take_while(|line| *line != "}");
    let is_of_feature = |of: &str| words(of).any(|word| word == "features" || types.contains(&word));
    fields.filter_map(|line| line.split_once(": ")).filter(|(_, of)| is_of_feature(of)).map(|(name, _)| name).collect()
}

fn methods_of_state(page: &Page) -> Vec<&str> {
    let mut is_inside = false;
    let inside = product_lines(page).map(|(_, line)| line).filter(|line| {
        is_inside = *line == "impl Inventory {" || is_inside && *line != "}";
        is_inside
    });
    inside.filter_map(function).collect()
}

fn functions(page: &Page) -> impl Iterator<Item = &str> {
    product_lines(page).filter_map(|(_, line)| function(line))
}

fn function(line: &str) -> Option<&str> {
    words(line).skip_while(|word| *word != "fn").nth(1)
}

/// The module `features`, its `types`, and those `members` that the code takes from the state, whatever it calls the state.
fn uses(page: &Page, members: &BTreeSet<&str>, types: &[&str]) -> BTreeSet<String> {
    let code: String = product_lines(page).map(|(_, line)| line.trim()).collect::<Vec<_>>().join(" ").replace(" .", ".");
    let is_reference = |between: &str| words(between).count() <= 2 && !between.contains([',', '(', ')']);
    let declarations =
        code.match_indices("Inventory").filter_map(|(at, _)| code[..at].rsplit_once(": ").filter(|(_, rest)| is_reference(rest)));
    let has_impl = code.contains("impl Inventory");
    let owners = declarations.filter_map(|(before, _)| words(before).last()).chain(["state"]).chain(has_impl.then_some("self"));
    let prefixes = owners.map(|owner| format!("{owner}.")).chain(["Self::".to_owned(), "Inventory::".to_owned()]);
    let taken = prefixes.flat_map(|prefix| code.split(&prefix).skip(1).filter_map(|rest| words(rest).next()).collect::<Vec<_>>());
    let patterns = ["let Inventory {"].into_iter().chain(has_impl.then_some("let Self {")).flat_map(|start| code.split(start).skip(1));
    let bound = patterns.flat_map(|rest| words(rest.split('}').next().unwrap_or_default()));
    let named = words(&code).filter(|word| *word == "features" || types.contains(word));
    taken.chain(bound).filter(|name| members.contains(name)).chain(named).map(str::to_owned).collect()
}

fn words(code: &str) -> impl Iterator<Item = &str> {
    code.split(|c: char| !c.is_alphanumeric() && c != '_').filter(|word| !word.is_empty())
}

#[test]
fn a_core_file_that_names_a_feature_is_found() {
    let mut pages = pages_ending(".rs");
    let mut found = |code: &str| {
        pages.push(Page { path: format!("{STATE}ledger/requests/new.rs"), text: format!("impl Inventory {{\n{code}") });
        let found = breaches(&pages).len();
        pages.pop();
        found
    };
    for field in ["lines", "maps", "pauses", "remedies", "imports"] {
        assert_eq!(found(&format!("self.{field}.is_empty()")), 1, "{field}");
    }
    assert_eq!(found("self\n    .serve_lines(cx);"), 1);
    assert_eq!(found("fn f(all: &'a mut Inventory) { all.board(sku); }"), 1);
    assert_eq!(found("let Self { orders, lines, .. } = self;"), 1);
    assert_eq!(found("use crate::state::SeatParty;"), 1);
    assert_eq!(found("use crate::state::features::seats::Map;"), 1);
    assert_eq!(found("hooks::tick(self, cx); order.lines.len(); // self.maps"), 0);
}
