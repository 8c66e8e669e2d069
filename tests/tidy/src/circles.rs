//! No two folders of a crate of the program use each other, directly or through other modules. Nor do two modules of the
//! endpoints for orders, where money is decided. Tests may use everything.

use std::collections::{BTreeMap, BTreeSet};

use crate::repository::{Page, code, none, pages_ending};

/// For each module at the top of a crate, the others that it names.
pub(crate) type Uses<'a> = BTreeMap<&'a str, BTreeSet<&'a str>>;

#[test]
fn no_folders_of_the_node_form_a_circle() {
    let pages = pages_ending(".rs");
    let crates: Vec<&str> =
        pages.iter().filter_map(|page| page.path.strip_suffix("lib.rs")).filter(|src| src.starts_with("node/")).collect();
    assert!(crates.contains(&"node/http/src/"), "{crates:?}");
    none(&crates.iter().flat_map(|src| circles(src, &pages)).collect::<Vec<_>>());
}

#[test]
fn no_modules_of_orders_form_a_circle() {
    let (src, pages) = ("node/http/src/orders/", pages_ending(".rs"));
    assert!(pages.iter().any(|page| page.path.starts_with(src)), "the endpoints have moved");
    none(&modules_in_circles(src, "crate::orders::", &pages));
}

/// Each module below `src` that reaches itself through another. `path` names `src` in code. Its `mod.rs` only lists the endpoints.
fn modules_in_circles(src: &str, path: &str, pages: &[Page]) -> Vec<String> {
    let mut uses = Uses::new();
    for (file, text) in pages.iter().filter_map(|page| Some((page.path.strip_prefix(src)?, page.text.as_str()))) {
        let module = file.split(['/', '.']).next().unwrap_or(file);
        let way_to_the_top = "super::".repeat(file.trim_end_matches("/mod.rs").split('/').count());
        let text = text.split("#[cfg(test)]\nmod tests {").next().unwrap_or(text);
        let names = [path, &way_to_the_top].into_iter().flat_map(|prefix| named(text, prefix));
        uses.entry(module).or_default().extend(names.filter(|name| *name != module));
    }
    let in_circle = uses.keys().filter(|module| reached(&uses, module).contains(*module));
    in_circle.map(|module| format!("{src}{module} is in a circle")).collect()
}

#[test]
fn a_planted_circle_of_modules_is_found() {
    let found = |back: &str| {
        let files = [("mod.rs", "use a::A;"), ("a.rs", "use super::{B, b::f};"), ("b/mod.rs", "use self::c::g;"), ("b/c.rs", back)];
        modules_in_circles("", "crate::x::", &files.map(|(path, text)| Page { path: path.into(), text: text.into() })).len()
    };
    assert_eq!(["use crate::x::a::A;", "use super::super::a;", "use super::f;", "use crate::x::b::f;"].map(found), [2, 2, 0, 0]);
}

/// Each pair of folders below `src` that reach each other.
fn circles(src: &str, pages: &[Page]) -> Vec<String> {
    let files = pages.iter().filter_map(|page| Some((page.path.strip_prefix(src)?, page.text.as_str())));
    let files: Vec<(&str, &str)> = files.filter(|(path, _)| !path.contains("tests") && !path.ends_with("fuzz.rs")).collect();
    let folders: BTreeSet<&str> = files.iter().filter_map(|(path, _)| Some(path.split_once('/')?.0)).collect();
    let root = files.iter().find(|(path, _)| *path == "lib.rs").map_or("", |(_, text)| text);
    let mut uses = Uses::new();
    for (path, text) in &files {
        let module = path.split(['/', '.']).next().unwrap_or(path);
        let way_to_the_top = "super::".repeat(path.trim_end_matches("/mod.rs").split('/').count());
        let text = text.split("#[cfg(test)]\nmod tests {").next().unwrap_or(text);
        let names = ["crate::", &way_to_the_top].into_iter().flat_map(|prefix| named(text, prefix));
        uses.entry(module).or_default().extend(names.map(|name| origin(root, name)));
    }
    let pairs = folders.iter().flat_map(|one| folders.iter().map(move |other| (one, other))).filter(|(one, other)| one < other);
    let in_circle = pairs.filter(|(one, other)| reached(&uses, one).contains(*other) && reached(&uses, other).contains(*one));
    in_circle.map(|(one, other)| format!("{src}{one} and {src}{other} use each other")).collect()
}

/// The names that follow `prefix` in code, also those of a list in braces.
fn named<'a>(text: &'a str, prefix: &str) -> Vec<&'a str> {
    let is_code = |at: usize| text[..at].rsplit('\n').next().is_some_and(|before| code(before) == before && !before.ends_with(':'));
    let paths = text.match_indices(prefix).filter(|(at, _)| is_code(*at)).map(|(at, _)| &text[at + prefix.len()..]);
    let lists = paths.flat_map(|path| {
        path.strip_prefix('{').map_or(vec![path], |list| list.split(';').take(1).flat_map(|list| list.split(',')).collect())
    });
    lists.filter_map(|path| words(path).next()).collect()
}

/// The module from which the crate's `root` exports `name`, or else `name` itself.
fn origin<'a>(root: &'a str, name: &'a str) -> &'a str {
    let exports = root.split("\npub use ").skip(1).filter_map(|export| export.split(';').next());
    exports
        .filter(|export| {
            words(export).last() == Some(name) || export.split_once('{').is_some_and(|(_, list)| words(list).any(|word| word == name))
        })
        .find_map(|export| words(export).next())
        .unwrap_or(name)
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| !c.is_alphanumeric() && c != '_').filter(|word| !word.is_empty())
}

pub(crate) fn reached<'a>(uses: &Uses<'a>, from: &'a str) -> BTreeSet<&'a str> {
    let (mut seen, mut next) = (BTreeSet::new(), vec![from]);
    while let Some(module) = next.pop() {
        next.extend(uses.get(module).into_iter().flatten().filter(|used| seen.insert(**used)));
    }
    seen
}

#[test]
fn a_planted_circle_is_found() {
    let found = |back: &str| {
        let files = [
            ("lib.rs", "mod a;\npub use a::{A, B};"),
            ("a/x.rs", "use super::super::file;"),
            ("file.rs", "use crate::{z, b::C};"),
            ("b/mod.rs", back),
        ];
        circles("", &files.map(|(path, text)| Page { path: path.into(), text: text.into() }))
    };
    for back in ["use crate::a::A;", "use super::B;", "fn f() { crate::a::g() }"] {
        assert_eq!(found(back), ["a and b use each other"], "{back}");
    }
    for none in ["// see crate::a", "use self::a;", "#[cfg(test)]\nmod tests {\nuse crate::a;"] {
        assert_eq!(found(none), [""; 0], "{none}");
    }
}
