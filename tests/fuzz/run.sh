#!/usr/bin/env bash
# Usage: tests/fuzz/run.sh [SECONDS]. Fuzzes every target for SECONDS, by default 60. With 0 it only builds. Needs cargo-fuzz.
set -euo pipefail
cd "$(dirname "$0")"

# Allows the sanitizer on the project's own compiler. An installed nightly may be older than the crates need.
export RUSTC_BOOTSTRAP=1

# The program that writes the seeds comes from the same build as the targets.
options=(--fuzz-dir . --codegen-units 16)
cargo fuzz build "${options[@]}"
[ "${1:-}" != 0 ] || exit 0
# On a line of its own, so that a failure ends the script.
targets=$("${CARGO_TARGET_DIR:-target}/$(rustc --print host-tuple)/release/seeds")
for target in $targets; do
    printf '\n==> %s\n' "$target"
    cargo fuzz run "${options[@]}" "$target" -- \
        -max_total_time="${1:-60}" -max_len=65536 -malloc_limit_mb=64 -timeout=5 -print_final_stats=1
done
