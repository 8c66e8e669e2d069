#!/usr/bin/env bash
# Makes a tarball and a Debian package for this machine's architecture, and their checksums.
#
#   deploy/package/build.sh [--binary FILE] [--out DIR]
#
# Without --binary it runs compile.sh. The default of --out is target/dist. Needs binutils and dpkg-dev.
# MAINTAINER, as "Name <address>", goes into the Debian package; the default is the last commit's author.
# The same binary and commit give the same bytes.
set -euo pipefail
umask 022

top=$(realpath "$(dirname "$0")/../..")
target=$(realpath -m "${CARGO_TARGET_DIR:-$top/target}")
binary=
out=$target/dist
while [ $# -gt 0 ]; do
    case $1 in
    --binary) binary=$(realpath -e "${2:?--binary needs a file}") ;;
    --out) out=$(realpath -m "${2:?--out needs a directory}") ;;
    *) echo "usage: $0 [--binary FILE] [--out DIR]" >&2 && exit 2 ;;
    esac
    shift 2
done
for tool in strip dpkg-deb dpkg-shlibdeps; do
    command -v $tool >/dev/null || { echo "$tool is missing: install binutils and dpkg-dev" >&2 && exit 1; }
done

cd "$top"
if [ -z "$binary" ]; then
    CARGO_TARGET_DIR=$target deploy/package/compile.sh >&2
    binary=$target/trained/holdfast
fi
version=$("$binary" --version | cut -d ' ' -f 2)
export SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct 2>/dev/null || date +%s)}
maintainer=${MAINTAINER:-$(git log -1 --format='%an <%ae>')}
stage=$(mktemp -d)
trap 'rm -rf "$stage"' EXIT
mkdir -p "$out"

# The tarball is laid out like /usr/local.
name=holdfast-$version-$(uname -m)-linux
tree=$stage/$name
mkdir -p "$tree"/{bin,lib/systemd/system} "$tree"/share/{bash-completion/completions,zsh/site-functions,fish/vendor_completions.d,doc/holdfast}
# The names of functions stay, for backtraces and profiles.
strip --strip-debug -o "$tree/bin/holdfast" "$binary"
cp deploy/{systemd,backup}/*.service "$tree/lib/systemd/system"
"$binary" completions bash >"$tree/share/bash-completion/completions/holdfast"
"$binary" completions zsh >"$tree/share/zsh/site-functions/_holdfast"
"$binary" completions fish >"$tree/share/fish/vendor_completions.d/holdfast.fish"
"$binary" man "$tree/share/man/man1"
gzip -9n "$tree"/share/man/man1/*
# Only what a clone has: a secret may lie beside the examples.
git ls-files -z ':(glob)*.md' 'LICENSE-*' cluster.toml docs deploy ':!deploy/package' | xargs -0 cp --parents -t "$tree/share/doc/holdfast"
chmod -R u=rwX,go=rX "$tree"
tar -C "$stage" --sort=name --owner=0 --group=0 --numeric-owner --mtime="@$SOURCE_DATE_EPOCH" -c "$name" | gzip -n >"$out/$name.tar.gz"

# The Debian package has the same files under /usr.
root=$stage/debian/holdfast
mkdir -p "$root"/{DEBIAN,etc/holdfast}
mv "$tree" "$root/usr"
mv "$root"/usr/share/zsh/{site-functions,vendor-completions}
sed -i 's|/usr/local/bin/|/usr/bin/|' "$root"/usr/lib/systemd/system/*
doc=$root/usr/share/doc/holdfast
printf '%s\n\n%s\n' "$(cat LICENSE-MIT)" "Or, at your option, the licence in /usr/share/common-licenses/Apache-2.0." >"$doc/copyright"
printf 'holdfast (%s) unstable; urgency=medium\n\n  * See CHANGELOG.md.\n\n -- %s  %s\n' "${version/-/\~}" "$maintainer" \
    "$(date -uRd "@$SOURCE_DATE_EPOCH")" | gzip -9n >"$doc/changelog.gz"
install -D -m 644 deploy/package/lintian-overrides "$root/usr/share/lintian/overrides/holdfast"
install -m 755 deploy/package/debian/* "$root/DEBIAN"
install -D -m 644 deploy/package/needrestart.conf "$root/etc/needrestart/conf.d/holdfast.conf"
echo /etc/needrestart/conf.d/holdfast.conf >"$root/DEBIAN/conffiles"
touch "$stage/debian/control"
libraries=$(cd "$stage" && dpkg-shlibdeps --warnings=0 -O "$root/usr/bin/holdfast")
# dpkg-shlibdeps asks for the glibc in which this system got each function, which may be newer than the program needs.
glibc=$(objdump -p "$binary" | sed -n 's/.* GLIBC_\([0-9.]*\)$/\1/p' | sort -V | tail -n 1)
libraries=$(sed -E "s/libc6 \([^)]*\)/libc6 (>= $glibc)/" <<<"$libraries")
architecture=$(dpkg --print-architecture)
cat >"$root/DEBIAN/control" <<END
Package: holdfast
Version: ${version/-/\~}
Architecture: $architecture
Maintainer: $maintainer
Installed-Size: $(du -sk --apparent-size "$root/usr" | cut -f 1)
Depends: ${libraries#shlibs:Depends=}, passwd, procps
Recommends: ca-certificates, cron
Section: database
Priority: optional
Description: inventory for flash sales
 A cluster that sells limited stock to a crowd. It never oversells, and it
 never loses an order that it has acknowledged.
END
(cd "$root" && find usr -type f -print0 | sort -z | xargs -0 md5sum >DEBIAN/md5sums)
package=holdfast_${version}_$architecture.deb
dpkg-deb --root-owner-group -Zgzip -z6 --build "$root" "$out/$package" >/dev/null

cd "$out"
sha256sum "$name.tar.gz" "$package" >SHA256SUMS
printf '%s\n' "$out"/{"$name.tar.gz","$package",SHA256SUMS}
