#!/usr/bin/env bash
# Runs a command whose `cc` compiles and links for glibc 2.28, that of RHEL 8 and Debian 10. What it builds runs on all later systems too.
#
#   deploy/package/old-glibc.sh cargo build --release
#
# Needs micromamba, which fetches that glibc from conda-forge. Cargo does not notice the other compiler, so begin with an empty target folder.
set -euo pipefail
[ $# -gt 0 ] || { echo "usage: $0 COMMAND..." >&2 && exit 2; }

prefix=$(realpath -m "${CARGO_TARGET_DIR:-$(dirname "$0")/../../target}")/glibc-2.28
machine=$(uname -m)
export OLD_SYSROOT=$prefix/$machine-conda-linux-gnu/sysroot OLD_LIBGCC=$prefix/lib
[ -d "$OLD_SYSROOT" ] ||
    micromamba create --quiet --yes --prefix "$prefix" --override-channels --channel conda-forge "sysroot_linux-${machine#x86_}=2.28" libgcc >&2

# --sysroot alone leaves this system's libraries and start files first in the search.
mkdir -p "$prefix/wrapper"
cat >"$prefix/wrapper/cc" <<'END'
#!/bin/sh
exec gcc --sysroot="$OLD_SYSROOT" -B"$OLD_SYSROOT/usr/lib64" -L"$OLD_SYSROOT/usr/lib64" -L"$OLD_SYSROOT/lib64" -L"$OLD_LIBGCC" "$@"
END
chmod +x "$prefix/wrapper/cc"
unset CC
PATH=$prefix/wrapper:$PATH exec "$@"
