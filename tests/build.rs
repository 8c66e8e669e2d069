//! Lets `cargo test` run four tests of this package at a time: clusters mostly wait. `--test-threads` overrides it.

fn main() {
    // Cargo also sets it when it runs the tests. Its `[env]` would also reach the other packages, whose tests need a core each.
    println!("cargo::rustc-env=RUST_TEST_THREADS=4");
    println!("cargo::rerun-if-changed=build.rs");
}
