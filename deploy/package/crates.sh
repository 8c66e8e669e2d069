#!/usr/bin/env bash
# Makes the source packages, and unpacks them into a new folder outside the clone from which Cargo installs. Compiles nothing.
set -euo pipefail

out=$(realpath -m "${1:?usage: $0 DIR}")
mkdir "$out" "$out/.cargo"
cd "$(dirname "$0")/../.."
# The crates of the program. All have its version.
tree=$(cargo tree --locked --package holdfast-node --edges normal,build --prefix none)
mapfile -t names < <(grep -o '^holdfast-[a-z-]*' <<<"$tree" | sort -u)
version=$(sed -n '1s/^[^ ]* v\([^ ]*\).*/\1/p' <<<"$tree")
# The crates are in no registry, so Cargo can neither lock nor build one of them by itself.
cargo package --quiet "${names[@]/#/--package=}" --exclude-lockfile --no-verify --target-dir "$out"

echo '[patch.crates-io]' >"$out/.cargo/config.toml"
for name in "${names[@]}"; do
    mkdir "$out/$name"
    tar -xzf "$out/package/$name-$version.crate" -C "$out/$name" --strip-components=1
    [ "$name" = holdfast-node ] || echo "$name.path = \"$name\"" >>"$out/.cargo/config.toml"
done
# Keeps the tested versions, and proves that the packages find each other.
cp Cargo.lock "$out/holdfast-node"
cd "$out/holdfast-node"
cargo metadata --quiet --format-version 1 >/dev/null
echo "cd $out && cargo install --locked --path holdfast-node"
