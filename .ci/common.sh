# shellcheck shell=bash
# What the scripts of this folder share: steps, tools, and the verdict at the end.
set -euo pipefail
shopt -s inherit_errexit
cd "$(dirname "${BASH_SOURCE[0]}")/.."

readonly NODE=26
readonly JAVASCRIPT_TOOLS=(typescript@7.1.2 @biomejs/biome@2.6.13 @types/node@26.6.13 axe-core@4.14.2 esbuild@0.28.2 terser@5.51.4)
# shellcheck disable=SC2034 # `book` and `long` use it.
readonly MDBOOK=mdbook=0.5.2

target=$(realpath -m "${CARGO_TARGET_DIR:-target}")
tools=$target/tools
export PATH=$tools/python/bin:$tools/node_modules/.bin:$tools/bin:$PATH:/usr/sbin:/sbin
export PYTHONPYCACHEPREFIX=$tools/bytecode PYTHONPATH=$PWD/tests/support${PYTHONPATH:+:$PYTHONPATH}

# Each line of the four lists is "what: why". Tests append to the first two.
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
export HOLDFAST_SKIPS=$scratch/skips HOLDFAST_MISSES=$scratch/misses
failures=$scratch/failures undecided=$scratch/undecided

# Runs a command without which nothing can go on.
step() {
    printf '\n==> [%d:%02d] %s\n' $((SECONDS / 60)) $((SECONDS % 60)) "$*" >&2
    "$@"
}

# Runs a command. If it fails, the script goes on and fails at its end.
check() {
    step "$@" || echo "$*: exit code $?" >>"$failures"
}

skip() {
    echo "SKIPPED, NOT PASSED: $1: $2"
    echo "$1: $2" >>"$HOLDFAST_SKIPS"
}

# in_turn NAME COMMAND...: runs it while no other process runs a command under that name.
in_turn() {
    mkdir -p "$target/locks"
    { flock 9 && "${@:2}" 9>&-; } 9>"$target/locks/$1"
}

has() {
    local command
    for command in "$@"; do
        command -v "$command" >/dev/null || return 1
    done
}

# install_debian COMMAND[=PACKAGE]...: as root, installs the package of each command that is missing.
install_debian() {
    local wanted packages=()
    for wanted in "$@"; do
        has "${wanted%=*}" || packages+=("${wanted#*=}")
    done
    [ ${#packages[@]} -gt 0 ] && [ "$(id -u)" = 0 ] && has apt-get || return 0
    in_turn apt apt_install "${packages[@]}"
}

apt_install() {
    local policy=/usr/sbin/policy-rc.d is_ours='' code=0
    step apt-get update -qq || echo "some lists of packages are not up to date"
    # Keeps the packages from starting their servers, which no test needs.
    if [ ! -e $policy ]; then
        printf '#!/bin/sh\nexit 101\n' >$policy && chmod +x $policy
        is_ours=yes
    fi
    DEBIAN_FRONTEND=noninteractive step apt-get install -y -qq --no-install-recommends "$@" >/dev/null || code=$?
    [ -z "$is_ours" ] || rm $policy
    return $code
}

has_python_tools() {
    cmp -s .ci/requirements.txt "$tools/python/requirements.txt"
}

# Afterwards `python3` has the packages of requirements.txt, if this machine can make a virtual environment.
install_python_tools() {
    in_turn python make_python_tools
    hash -r
}

make_python_tools() {
    has_python_tools && return
    rm -rf "$tools/python"
    hash -r
    python3 -c 'import ensurepip' 2>/dev/null || install_debian python3-venv
    python3 -c 'import ensurepip, tomllib' 2>/dev/null || return 0
    step python3 -m venv "$tools/python"
    hash -r
    step pip install --quiet --no-compile --disable-pip-version-check --requirement .ci/requirements.txt
    cp .ci/requirements.txt "$tools/python"
}

install_javascript_tools() {
    # Debian's is too old.
    is_node_current || install_conda nodejs=$NODE
    in_turn javascript fetch_javascript_tools
}

fetch_javascript_tools() {
    if has npm && [ "$(cat "$tools/node_modules/installed" 2>/dev/null)" != "${JAVASCRIPT_TOOLS[*]}" ]; then
        step npm install --loglevel=error --no-audit --no-fund --no-save --ignore-scripts --prefix "$tools" "${JAVASCRIPT_TOOLS[@]}"
        echo "${JAVASCRIPT_TOOLS[*]}" >"$tools/node_modules/installed"
    fi
}

# install_conda PACKAGE=VERSION: puts it on the path, from conda-forge, if this machine has micromamba.
install_conda() {
    in_turn conda conda_into "$tools/${1/=/-}" "$1"
}

# conda_into FOLDER PACKAGE...
conda_into() {
    if [ ! -d "$1/bin" ] && has micromamba; then
        step micromamba create --quiet --yes --prefix "$1" --override-channels --channel conda-forge "${@:2}"
    fi
    PATH=$1/bin:$PATH
}

is_node_current() {
    has node npm && [ "$(node --print 'parseInt(process.versions.node)')" -ge $NODE ]
}

has_node() {
    is_node_current && has tsc
}

print_list() {
    [ ! -s "$2" ] || { printf '\n%s\n' "$1" && sort -u "$2" | sed 's/^/  /'; }
}

# Fails after a failure, and after a skip if CI is set.
conclude() {
    print_list "SKIPPED, NOT PASSED:" "$HOLDFAST_SKIPS"
    print_list "AIMS THAT WERE MISSED:" "$HOLDFAST_MISSES"
    print_list "UNDECIDED:" "$undecided"
    print_list "FAILED:" "$failures"
    [ ! -s "$failures" ] || exit 1
    if [ -s "$HOLDFAST_SKIPS" ]; then
        printf '\nNothing failed, but not everything ran.\n'
        [ -z "${CI:-}" ] || exit 1
    elif [ -s "$undecided" ]; then
        printf '\nNothing failed, but not every bound of speed was decided.\n'
    elif [ -s "$HOLDFAST_MISSES" ]; then
        printf '\nNothing failed, but not every speed was reached.\n'
    else
        printf '\n%s\n' "$1"
    fi
}
