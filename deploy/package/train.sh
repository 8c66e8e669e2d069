#!/usr/bin/env bash
# The sale that compile.sh trains the program on: three nodes on loopback, for about a minute.
#
#   deploy/package/train.sh PROGRAM
#
# Uses the 33 ports from TRAIN_PORT on, 27100 by default. Code that never runs here is optimized for size: add new hot paths.
set -euo pipefail

[[ $# = 1 && -f $1 && -x $1 ]] || { echo "usage: $0 PROGRAM, which is the path of a holdfast" >&2 && exit 2; }
[[ ${TRAIN_PORT:=27100} =~ ^[1-9][0-9]{0,4}$ ]] || { echo "error: TRAIN_PORT must be the number of a port" >&2 && exit 2; }
program=$(realpath -- "$1")
declare -i base=$TRAIN_PORT
# The builder's shell may name a real cluster.
unset "${!HOLDFAST_@}"
url() { echo "http://127.0.0.1:$((base + $1))"; }
HOLDFAST_API=$(url 10),$(url 20),$(url 30)
HOLDFAST_ADMIN=$(url 11),$(url 21),$(url 31)
export HOLDFAST_API HOLDFAST_ADMIN
data=$(mktemp -d)
dev=

start() {
    : >"$data/dev.log"
    "$program" dev --data "$data/cluster" --base-port $base >>"$data/dev.log" 2>&1 &
    dev=$!
    # Only the greeting shows that these ports belong to this cluster.
    for _ in {1..600}; do
        grep -q "^ready: " "$data/dev.log" && return
        kill -0 "$dev" 2>/dev/null || break
        sleep 0.2
    done
    echo "error: the cluster did not start. If its ports are taken, set TRAIN_PORT" >&2
    exit 1
}

# A process writes its counts only at a clean exit.
stop() {
    local pid=$dev
    dev=
    [ -z "$pid" ] || { kill "$pid" 2>/dev/null && wait "$pid"; }
}

end() {
    local code=$?
    stop || true
    [[ $code =~ ^(0|130|143)$ ]] || { echo "error: the sale failed. The cluster's output:" && cat "$data/dev.log"; } >&2
    rm -rf "$data"
}
trap end EXIT
# These run when the current step has ended.
trap 'exit 130' INT
trap 'exit 143' TERM

bench() {
    echo "  bench $*" >&2
    "$program" bench "$@" >"$data/bench.log" 2>&1 || { cat "$data/bench.log" >&2 && exit 1; }
}

start
orders=(mix --skus 1 --confirm 0 --release 0 --duplicates 0 --reads 0)
for node in 10 20 30; do
    for connections in 1 100; do
        bench "${orders[@]}" --connections $connections --seconds 2 --api "$(url $node)"
    done
done
bench "${orders[@]}" --connections 512 --seconds 4
bench mix --hold-ms 2000 --seconds 5
bench batch --sizes 64,2048 --seconds 1
bench flash --plateau 10000 --requests 50000 --stock 10 --connections 512
bench flash --line --no-button --buyers 20000 --seconds 5

# A restart, and callers with keys.
stop
start
HOLDFAST_KEY=$("$program" key root --secret-file "$data/cluster/access.secret")
export HOLDFAST_KEY
"$program" access keys >/dev/null
bench mix --seconds 3
stop
