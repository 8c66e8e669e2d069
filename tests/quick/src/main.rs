//! `cargo quick [--rest] [OPTIONS OF cargo test] [-- OPTIONS OF THE TESTS]` runs the quick tier, or with `--rest` all other tests but those
//! in documentation.
//!
//! It calls `cargo test` and names itself as the runner of the test programs. In that role it lists a program's tests, and runs those of the
//! tier. `HOLDFAST_TEST_WRAPPER` may hold a command to put before each test program, such as `timeout 20m`.

use std::env;
use std::error::Error;
use std::path::Path;
use std::process::{Command, ExitCode, Stdio};

use holdfast_quick::{QUICK, Tier};

type Result<T> = std::result::Result<T, Box<dyn Error>>;

fn main() -> ExitCode {
    let words: Vec<String> = env::args().skip(1).collect();
    let words: Vec<&str> = words.iter().map(String::as_str).collect();
    let passed = match words.as_slice() {
        ["--run-quick", program, options @ ..] => run_program(Tier::Quick, program, options),
        ["--run-rest", program, options @ ..] => run_program(Tier::Rest, program, options),
        ["--rest", options @ ..] => run_rest(options),
        options => run_quick(options),
    };
    passed.inspect_err(|error| eprintln!("error: {error}")).map_or(ExitCode::FAILURE, |passed| ExitCode::from(u8::from(!passed)))
}

fn run_quick(options: &[&str]) -> Result<bool> {
    let mut cargo = cargo_test("--run-quick")?;
    if !options.iter().any(|option| option.starts_with("--profile") || *option == "--release") {
        // That of `cargo demo`, whose libraries are built already.
        cargo.args(["--profile", "dev"]).env("RUST_TEST_THREADS", unoptimized_threads().to_string());
    }
    let passed = cargo.args(QUICK.cargo_targets()).args(options).status()?.success();
    println!("\n{}\nThe quick tier has {}.", QUICK.left_out(), if passed { "passed" } else { "FAILED" });
    Ok(passed)
}

/// One test for each core at most: a cluster of unoptimized nodes needs about half a core to answer in time.
fn unoptimized_threads() -> usize {
    let cores = std::thread::available_parallelism().map_or(1, usize::from);
    env::var("RUST_TEST_THREADS").ok().and_then(|threads| threads.parse().ok()).unwrap_or(cores).min(cores)
}

fn run_rest(options: &[&str]) -> Result<bool> {
    Ok(cargo_test("--run-rest")?.args(["--workspace", "--tests"]).args(options).status()?.success())
}

/// `cargo test` with this program and `role` as the runner.
fn cargo_test(role: &str) -> Result<Command> {
    let own = env::current_exe()?.to_string_lossy().replace('\\', r"\\").replace('"', r#"\""#);
    let mut cargo = Command::new(env::var_os("CARGO").ok_or("start this program with `cargo quick`")?);
    cargo.args(["test", "--locked", "--config", &format!(r#"target.'cfg(unix)'.runner=["{own}", "{role}"]"#)]);
    // `cargo run` has set these. A build script that watches them would have all that depends on it compiled again.
    for (name, _) in env::vars_os() {
        if name.to_str().is_some_and(|name| name.starts_with("CARGO_PKG_") || name.starts_with("CARGO_MANIFEST_")) {
            cargo.env_remove(name);
        }
    }
    Ok(cargo)
}

/// Runs those tests of a program that are in `tier` and pass the filters in `options`.
fn run_program(tier: Tier, path: &str, options: &[&str]) -> Result<bool> {
    let file = Path::new(path).file_name().unwrap_or_default().to_string_lossy();
    let (program, _hash) = file.rsplit_once('-').ok_or_else(|| format!("{path} is no test program"))?;
    if let Some(stale) = QUICK.stale(program, &list(path, &[])?) {
        return Err(format!("no test matches `{stale}` in tests/quick/src/tier.rs").into());
    }
    let mut tests = list(path, options)?;
    tests.retain(|test| QUICK.tier(program, test) == tier);
    // Without a name the program would run all its tests.
    Ok(tests.is_empty() || wrapped(path).args(options).arg("--exact").args(tests).status()?.success())
}

fn list(path: &str, options: &[&str]) -> Result<Vec<String>> {
    let listed = wrapped(path).args(options).arg("--list").stderr(Stdio::inherit()).output()?;
    if !listed.status.success() {
        return Err(format!("{path} does not list its tests: {}", listed.status).into());
    }
    Ok(String::from_utf8(listed.stdout)?.lines().filter_map(|line| line.strip_suffix(": test")).map(String::from).collect())
}

fn wrapped(path: &str) -> Command {
    let wrapper = env::var("HOLDFAST_TEST_WRAPPER").unwrap_or_default();
    let mut words = wrapper.split_whitespace().chain([path]);
    let mut command = Command::new(words.next().unwrap_or(path));
    command.args(words);
    command
}
