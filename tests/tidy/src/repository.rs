//! The text files of the repository.

use std::path::{Path, PathBuf};

/// A file of the repository.
pub(crate) struct Page {
    /// Relative to the top, with slashes.
    pub(crate) path: String,
    pub(crate) text: String,
}

/// Every text file of the repository, except what builds leave behind.
pub(crate) fn pages() -> Vec<Page> {
    let mut found = Vec::new();
    walk(&top(), &mut found);
    found.sort_by(|a, b| a.path.cmp(&b.path));
    assert!(found.iter().any(|page| page.path == "Cargo.toml"), "the top of the repository is not where this test looks");
    found
}

pub(crate) fn pages_ending(with: &str) -> Vec<Page> {
    pages().into_iter().filter(|page| page.path.ends_with(with)).collect()
}

pub(crate) fn top() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..")
}

fn walk(dir: &Path, found: &mut Vec<Page>) {
    for entry in std::fs::read_dir(dir).expect("a folder can be read").flatten() {
        let (path, name) = (entry.path(), entry.file_name());
        // In a linked worktree `.git` is a file.
        if ["target", ".git", "corpus", "artifacts", "node_modules", "dist"].iter().any(|made| name == *made) {
            continue;
        }
        if path.is_dir() {
            walk(&path, found);
        } else if let Ok(text) = std::fs::read_to_string(&path) {
            found.push(Page { path: path.strip_prefix(top()).expect("walked from the top").to_string_lossy().into_owned(), text });
        }
    }
}

/// Fails with the whole list, so that one run shows everything to mend.
pub(crate) fn none(breaches: &[String]) {
    assert!(breaches.is_empty(), "{} breaches:\n{}", breaches.len(), breaches.join("\n"));
}

/// A line of Rust without its comment. Strings that hold two slashes are cut too, which hides nothing that is looked for.
pub(crate) fn code(line: &str) -> &str {
    line.split("//").next().unwrap_or_default()
}

/// The numbered lines of a Rust file that belong to the product, without comments. Tests, their helpers and examples have none.
pub(crate) fn product_lines(page: &Page) -> impl Iterator<Item = (usize, &str)> {
    let is_for_tests = |name: &str| name.ends_with("tests") || ["examples", "fuzz", "simulation", "suite", "testing"].contains(&name);
    let is_product = !page.path.trim_end_matches(".rs").split('/').any(is_for_tests);
    let lines = page.text.lines().take_while(move |line| is_product && !line.ends_with("mod tests {"));
    (1..).zip(lines.map(code))
}
