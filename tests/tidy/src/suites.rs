//! Every test file runs: Cargo finds none in the folder of a test executable, and none of `tests/tests`.

use crate::repository::{Page, none, pages};

#[test]
fn every_file_of_the_integration_tests_is_run() {
    none(&orphans(&pages()));
}

/// Files that no manifest names as a target, and no file of the same package's tests as a module.
fn orphans(pages: &[Page]) -> Vec<String> {
    let is_named = |folder: &str, name: &str| {
        let is_target = |page: &Page| page.path == "tests/Cargo.toml" && page.text.contains(&format!("name = \"{name}\""));
        pages.iter().any(|page| is_target(page) || (page.path.starts_with(folder) && page.text.contains(&format!("mod {name};"))))
    };
    let lost = pages.iter().filter(|page| module_of(&page.path).is_some_and(|(folder, name)| !is_named(folder, name)));
    lost.map(|page| format!("{} has no `mod` line", page.path)).collect()
}

/// The folder of tests that a file is in, and its name as a module, unless Cargo finds the file.
fn module_of(path: &str) -> Option<(&str, &str)> {
    let (folder, inside) = path.split_at(path.find("/tests/")? + "/tests/".len());
    let inside = inside.strip_suffix(".rs")?;
    let is_found = folder != "tests/tests/" && (!inside.contains('/') || inside.ends_with("/main"));
    (!is_found).then(|| (folder, inside.trim_end_matches("/mod").rsplit('/').next().unwrap_or(inside)))
}

#[test]
fn a_planted_orphan_is_found() {
    let page = |path: &str, text: &str| Page { path: path.into(), text: text.into() };
    let pages = [
        page("tests/Cargo.toml", "[[test]]\nname = \"system\""),
        page("tests/tests/system.rs", "mod dev;"),
        page("tests/tests/dev.rs", ""),
        page("tests/tests/lost.rs", ""),
        page("a/tests/alone.rs", ""),
        page("a/tests/a/main.rs", "mod kept;"),
        page("a/tests/a/kept/mod.rs", ""),
        page("a/tests/a/dev.rs", ""),
    ];
    assert_eq!(orphans(&pages), ["tests/tests/lost.rs has no `mod` line", "a/tests/a/dev.rs has no `mod` line"]);
}
