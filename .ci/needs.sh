# shellcheck shell=bash
# What the parts of `long` and `measure` can ask for: tools, programs and releases. A part ends as skipped if it cannot get them.
# shellcheck source=.ci/common.sh
source "$(dirname "${BASH_SOURCE[0]}")/common.sh"

# Each part has its own `scratch`. `shared` lasts for the run, and `kept` beyond it.
shared=$scratch kept=$target/long part=''
mkdir -p "$kept"

# Every release as VERSION=COMMIT, oldest first. Only the last one's program is built: fixtures have the data of the others.
readonly RELEASES=(0.1.0=6df38a6 0.2.0=d2a2593 0.3.0=5fd77aa 0.4.0=c2ccf60 0.5.0=c5c77d5 0.6.0=d247f4d 0.7.0=207d49d 0.8.0=f3c44ea)
readonly PREVIOUS_VERSION=${RELEASES[-1]%=*} PREVIOUS_COMMIT=${RELEASES[-1]#*=}
# LONG_PROFILE=optimized is for development: it builds again incrementally. `programs` is the folder of the build.
programs=$target/${LONG_PROFILE:-release}
case ${LONG_PROFILE:-release} in
release) readonly BUILD=(cargo build --locked --release) ;;
optimized) readonly BUILD=(cargo optimized) ;;
*) echo "error: LONG_PROFILE is release or optimized" >&2 && exit 2 ;;
esac
# The exit code of a benchmark that missed only a bound of speed.
readonly ONLY_SLOW=3

cannot() {
    skip "$part" "$1"
    exit 0
}

# needs COMMAND[=PACKAGE]...
needs() {
    local wanted
    install_debian "$@"
    for wanted in "$@"; do
        has "${wanted%=*}" || cannot "${wanted%=*} is missing"
    done
}

needs_python() {
    install_python_tools
    has_python_tools || cannot "Python 3.11 with venv is missing"
}

needs_root() {
    [ "$(id -u)" = 0 ] || cannot "it needs root"
}

needs_commit() {
    git cat-file -e "$1^{commit}" 2>/dev/null || cannot "it needs a clone that has commit $1"
}

# Builds a subcommand of Cargo. These run for seconds, so they are not worth optimizing.
needs_crate() {
    "${1%@*}" --version 2>/dev/null | grep -qF "${1#*@}" ||
        step cargo install --locked --debug --force --root "$tools" --target-dir "$scratch/tool" "$1" \
            --config profile.dev.debug=false --config profile.dev.incremental=false --config 'profile.dev.package."*".opt-level=0'
}

# Always the same packages: another choice has other features, and compiles the dependencies again. No example is among them, because it
# would give the program the features of the tests. Once in a run, because Cargo would wait for any other build in that folder.
build() {
    [ ! -e "$shared/built" ] && [ ! -e "$shared/built$*" ] || return 0
    step "${BUILD[@]}" -p holdfast-node -p holdfast-bench -p holdfast-sim "$@"
    touch "$shared/built$*"
}

# Sets `program`.
needs_program() {
    [ -n "${LONG_PROGRAM:-}" ] || build --bin holdfast
    program=$(realpath -e "${LONG_PROGRAM:-$programs/holdfast}")
}

# Sets `program`, and `bench` to the folder of the benchmarks.
needs_benchmarks() {
    [ -n "${LONG_BENCHMARKS:-}" ] || build
    bench=$(realpath -e "${LONG_BENCHMARKS:-$programs}")
    needs_program
}

# Runs a check of speed, and lists the bounds that it could not decide.
timed() {
    local code=0
    "$@" | tee "$scratch/timed" || code=$?
    sed -n "s/  */ /g; /UNDECIDED/s/^/$part: /p" "$scratch/timed" >>"$undecided"
    sed -n "s/  */ /g; /TOO NOISY/s/^/$part: /p" "$scratch/timed" >>"$HOLDFAST_SKIPS"
    return $code
}

compare() {
    timed "$bench/compare" --program "$program" "$@"
}

unpack() {
    mkdir "$2"
    git archive "$1" | tar -xm -C "$2"
}

commit_of() {
    printf '%s\n' "${RELEASES[@]}" | sed -n "s/^$1=//p" | grep .
}

# Sets `released` to the program of the previous release, which is built once.
needs_release() {
    released=$(realpath -m "${LONG_RELEASES:-$kept}/$PREVIOUS_COMMIT")
    in_turn releases build_release
}

build_release() {
    local tree=$scratch/release
    [ ! -x "$released" ] || return 0
    needs_commit "$PREVIOUS_COMMIT"
    echo "Building release $PREVIOUS_VERSION."
    unpack "$PREVIOUS_COMMIT" "$tree"
    # Most dependencies are those of this tree.
    mkdir "$tree/target"
    [ ! -d "$target/release" ] || flock "$target/release/.cargo-lock" cp -a "$target/release" "$tree/target"
    step env -C "$tree" cargo build --locked --release --config profile.release.debug=false --target-dir target
    install -D "$tree/target/release/holdfast" "$released"
    rm -rf "$tree"
}

# Sets `image` to a small Debian for buildah, in a store of its own. It is made from Debian's packages, so it needs no container registry.
needs_image() {
    local container
    image=${LONG_IMAGE:-localhost/debian}
    [ -z "${LONG_IMAGE:-}" ] || return 0
    export CONTAINERS_STORAGE_CONF=$scratch/storage.conf
    printf '[storage]\ndriver = "vfs"\ngraphroot = "%s"\nrunroot = "%s"\n' "$scratch/images" "$scratch/containers" >"$CONTAINERS_STORAGE_CONF"
    if [ ! -e "$kept/debian.tar" ]; then
        needs mmdebstrap
        step mmdebstrap --quiet --variant=apt bookworm "$scratch/debian.tar"
        mv "$scratch/debian.tar" "$kept"
    fi
    container=$(buildah from scratch)
    buildah add --quiet "$container" "$kept/debian.tar" /
    buildah commit --quiet --rm "$container" "$image" >/dev/null
}

needs_sdks() {
    needs_commit HEAD
    needs_python
    install_javascript_tools
    has_node || cannot "it needs npm and Node $NODE or later"
    needs_program
}

changes_of_members() {
    local code=0
    "$bench/changes" --program "$program" "$@" | tee "$scratch/changes" || code=$?
    sed -n 's/^ *MISSED */changes: /p' "$scratch/changes" | tee -a "$HOLDFAST_MISSES" | grep -q . && [ $code = $ONLY_SLOW ] || return $code
}

# Sets `released` to the program that speeds are divided by.
needs_other_build() {
    released=${LONG_AGAINST:-}
    [ -n "$released" ] || needs_release
}
