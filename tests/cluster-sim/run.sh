#!/usr/bin/env bash
# Runs 3000 seeds, or as many as given: tests/cluster-sim/run.sh [SEEDS [FIRST]].
# One seed with its trace: cargo run --release -- --seed N
set -euo pipefail
cd "$(dirname "$0")"

cargo run --locked --release --quiet -- --seeds "${1:-3000}" --from "${2:-0}"
