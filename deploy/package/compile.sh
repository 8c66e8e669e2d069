#!/usr/bin/env bash
# Builds the program that is shipped: once with counters, which a sale on this machine fills, and again optimized by these counts.
#
#   deploy/package/compile.sh        writes target/trained/holdfast
#
# Needs `rustup component add llvm-tools`, or LLVM_PROFDATA set to an llvm-profdata of rustc's LLVM version. The sale is train.sh.
set -euo pipefail
[ $# = 0 ] || { echo "usage: $0 (no arguments; reads LLVM_PROFDATA, TRAIN_PORT, RUSTFLAGS and CARGO_TARGET_DIR)" >&2 && exit 2; }

fail() {
    echo "error: $*" >&2
    exit 1
}

top=$(realpath "$(dirname "$0")/../..")
work=$(realpath -m "${CARGO_TARGET_DIR:-$top/target}")/trained
cd "$top"
host=$(rustc --print host-tuple)
built=$work/$host/shipped/holdfast

profdata=${LLVM_PROFDATA:-$(rustc --print sysroot)/lib/rustlib/$host/bin/llvm-profdata}
llvm=$(rustc -vV | sed -n 's/^LLVM version: \([0-9]*\).*/\1/p')
found=$("$profdata" merge --version 2>&1 | grep -oE 'LLVM version [0-9]+') || found=missing
[ "$found" = "LLVM version $llvm" ] ||
    fail "$profdata is $found, and rustc needs version $llvm: run \`rustup component add llvm-tools\`, or set LLVM_PROFDATA"

# Packages and image drop the debug information anyway.
export CARGO_PROFILE_SHIPPED_DEBUG=${CARGO_PROFILE_SHIPPED_DEBUG:-false}

# Dependencies are trained too: much of an order's time is theirs. With --target, macros and build scripts are not.
build() {
    local flags
    read -ra flags <<<"${RUSTFLAGS:-}"
    # This form allows spaces in paths.
    CARGO_ENCODED_RUSTFLAGS=$(IFS=$'\x1f' && flags+=("$1") && echo "${flags[*]}") \
        cargo build --locked --profile shipped --target "$host" --target-dir "$work"
}

rm -rf "$work/holdfast" "$work/counts"
echo "1/3: building with counters" >&2
build "-Cprofile-generate=$work/counts"

echo "2/3: selling" >&2
LLVM_PROFILE_FILE=$work/counts/%m.profraw deploy/package/train.sh "$built"
# Cargo builds again when this file has changed.
profile=$work/holdfast.profdata
"$profdata" merge --output "$profile" "$work/counts"

echo "3/3: building with the counts" >&2
build "-Cprofile-use=$profile"

# The compiler says nothing if the nodes wrote no counts, or if functions have other names in the second build.
# Only nodes run the Desk.
hot=$("$profdata" show --topn=2000 "$profile" | grep -oE '_(ZN|R)[^,;]*holdfast_inventory4desk[^,;]*') || fail "the sale left no counts"
grep -qaF "$hot" "$built" || fail "the counts match no function of the program"
cp "$built" "$work/holdfast"
echo "$work/holdfast"
