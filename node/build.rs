//! Passes the optimization level on to the crate: Cargo gives it only to build scripts.

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    println!("cargo::rustc-env=HOLDFAST_OPT_LEVEL={}", std::env::var("OPT_LEVEL").unwrap_or_default());
}
