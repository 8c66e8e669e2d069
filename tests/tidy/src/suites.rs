//! Every test file runs: Cargo finds none in the folder of a test executable, and none of `tests/system`.

use crate::repository::{Page, none, pages};

const SYSTEM: &str = "tests/system/";

#[test]
fn every_file_of_the_integration_tests_is_run() {
    none(&orphans(&pages()));
}

/// Files that no file of the same package's tests names as a module.
fn orphans(pages: &[Page]) -> Vec<String> {
    let is_named =
        |folder: &str, name: &str| pages.iter().any(|page| page.path.starts_with(folder) && page.text.contains(&format!("mod {name};")));
    let lost = pages.iter().filter(|page| module_of(&page.path).is_some_and(|(folder, name)| !is_named(folder, name)));
    lost.map(|page| format!("{} has no `mod` line", page.path)).collect()
}

/// The folder of tests that a file is in, and its name as a module, unless Cargo finds the file.
fn module_of(path: &str) -> Option<(&str, &str)> {
    let is_system = path.starts_with(SYSTEM);
    let (folder, inside) = path.split_at(if is_system { SYSTEM.len() } else { path.find("/tests/")? + "/tests/".len() });
    let inside = inside.strip_suffix(".rs")?;
    let is_found =
        if is_system { inside == "main" } else { folder != "tests/tests/" && (!inside.contains('/') || inside.ends_with("/main")) };
    (!is_found).then(|| (folder, inside.trim_end_matches("/mod").rsplit('/').next().unwrap_or(inside)))
}

#[test]
fn a_planted_orphan_is_found() {
    let page = |path: &str, text: &str| Page { path: path.into(), text: text.into() };
    let pages = [
        page("tests/system/main.rs", "mod dev;"),
        page("tests/system/dev.rs", ""),
        page("tests/system/lost.rs", ""),
        page("a/tests/alone.rs", ""),
        page("a/tests/a/main.rs", "mod kept;"),
        page("a/tests/a/kept/mod.rs", ""),
        page("a/tests/a/dev.rs", ""),
    ];
    assert_eq!(orphans(&pages), ["tests/system/lost.rs has no `mod` line", "a/tests/a/dev.rs has no `mod` line"]);
}
