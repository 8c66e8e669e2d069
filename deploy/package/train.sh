#!/usr/bin/env bash
# The sale that compile.sh trains the program on: three nodes on loopback, for about five minutes on two cores.
#
#   deploy/package/train.sh PROGRAM
#
# Needs curl and openssl. Uses the 33 ports from TRAIN_PORT on, 27100 by default. The nodes of `dev` encrypt their traffic.
# Code that never runs here is optimized for size: add new hot paths.
set -euo pipefail

[[ $# = 1 && -f $1 && -x $1 ]] || { echo "usage: $0 PROGRAM, which is the path of a holdfast" >&2 && exit 2; }
[[ ${TRAIN_PORT:=27100} =~ ^[1-9][0-9]{0,4}$ ]] || { echo "error: TRAIN_PORT must be the number of a port" >&2 && exit 2; }
for tool in curl openssl; do command -v $tool >/dev/null || { echo "error: the sale needs $tool" >&2 && exit 2; }; done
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

quietly() {
    "$program" "$@" >"$data/command.log" 2>&1 || { cat "$data/command.log" >&2 && exit 1; }
}

base64url() { openssl base64 -A | tr +/ -_ | tr -d =; }

# token SHOP_KEY BUYER: a buyer's token, as a shop signs it.
token() {
    local signed
    signed=$(printf '{"alg":"HS256","kid":"%s"}' "${1%.*}" | base64url)
    signed+=.$(printf '{"sub":"%s","exp":%d}' "$2" $(($(date +%s) + 3600)) | base64url)
    echo "$signed.$(printf %s "$signed" | openssl dgst -sha256 -hmac "${1##*.}" -binary | base64url)"
}

# requests NUMBER NAME LINE...: curl's options for 500 orders of one connection, by the buyers of `tokens` and with these lines in turn.
requests() {
    local lines=("${@:3}") order buyer
    for order in {1..500}; do
        buyer=$((($1 * 500 + order) % ${#tokens[@]}))
        ((order == 1)) || echo next
        printf '%s\n' "url https://127.0.0.1:$((base + $1 % 3 * 10 + 10))/v1/orders" "cacert \"$HOLDFAST_CA\"" 'noproxy *' 'max-time 60' \
            "header \"Authorization: Bearer ${tokens[buyer]}\"" "header \"Idempotency-Key: $2-$1-$order\"" \
            'header "Content-Type: application/json"' "data {\"buyer\":\"buyer-$buyer\",\"lines\":[${lines[order % ${#lines[@]}]}]}"
    done
}

# buy NAME LINE...: 12,000 such orders at all nodes. `bench` knows no tokens, sales or seats.
buy() {
    local number buyers=() held
    echo "  buy $1" >&2
    for number in {1..24}; do
        requests "$number" "$@" | curl --disable --no-progress-meter --config - >"$data/answers-$number" &
        buyers+=($!)
    done
    wait "${buyers[@]}" || true
    held=$(grep -o '"status":"held"' "$data"/answers-* | wc -l) || true
    # A slow machine may shed some.
    ((held > 6000)) || { echo "error: only $held orders are held: $(tail -c 600 "$data/answers-1")" >&2 && exit 1; }
}

start
# Whole purchases come first, and get the most time.
for node in 10 20 30; do
    bench purchase --connections 1 --seconds 1 --api "$(url $node)"
    bench purchase --connections 100 --seconds 3 --api "$(url $node)"
done
bench purchase --seconds 10
orders=(mix --skus 1 --confirm 0 --release 0 --duplicates 0 --reads 0)
for node in 10 20 30; do
    for connections in 1 100; do
        bench "${orders[@]}" --connections $connections --seconds 1 --api "$(url $node)"
    done
done
bench "${orders[@]}" --connections 512 --seconds 4
bench mix --hold-ms 2000 --seconds 5
bench batch --sizes 64,2048 --seconds 1
bench flash --plateau 10000 --requests 50000 --stock 10 --connections 512
bench flash --line --no-button --buyers 20000 --seconds 5
quietly limit address 100000/1s
bench "${orders[@]}" --seconds 3
quietly limit address off

# A restart, and callers with keys. Each listener now takes plain HTTP and TLS.
stop
quietly init 127.0.0.1 --out "$data/cluster/tls"
printf '\n[tls]\ncertificate = "tls/node-1/cert.pem"\nkey = "tls/node-1/key.pem"\n' >>"$data/cluster/cluster.toml"
start
HOLDFAST_KEY=$("$program" key root --secret-file "$data/cluster/access.secret")
export HOLDFAST_KEY
shop=$("$program" key create shop --role shop)
quietly access keys
bench purchase --seconds 5
# Batched calls, as the SDKs send them, and crowds that the nodes cannot serve.
# These are counted and not timed: only about a million purchases fill a journal, which then becomes a volume.
HOLDFAST_SHOP_KEY=$shop bench purchase --joined --open-holds 100000 --purchases 700000
HOLDFAST_SHOP_KEY=$shop bench purchase --joined --seconds 3
HOLDFAST_SHOP_KEY=$shop bench overload --joined --at 500 --connections 384 --seconds 4
HOLDFAST_SHOP_KEY=$shop bench overload --at 500 --buyers 384 --connections 384 --seconds 2
bench "${orders[@]}" --seconds 3
bench mix --seconds 3

export HOLDFAST_API=${HOLDFAST_API//http:/https:} HOLDFAST_CA=$data/cluster/tls/ca.pem
HOLDFAST_SHOP_KEY=$shop bench purchase --joined --amounts --open-holds 20000 --purchases 200000
bench purchase --seconds 5
bench "${orders[@]}" --seconds 3
bench mix --seconds 2

# Buyers with tokens: sizes in a sale, seats in a hall, and journeys in a train.
tokens=()
for buyer in {0..22}; do tokens+=("$(token "$shop" "buyer-$buyer")"); done
quietly sale create shoes --stock 1000000 --per-buyer-limit 1000
for size in {40..43}; do quietly sku create "size-$size" --sale shoes --stock 1000000; done
buy sale '{"sku":"size-'{40..43}'","quantity":1}'
printf 'row,seats\n1..1000,1..12 | 13..30\n' >"$data/plan.csv"
plan=$("$program" plan add "$data/plan.csv")
quietly sku create hall --plan "$plan"
buy hall '{"sku":"hall","quantity":'{1,2,2,4}'}'
quietly sku create train --plan "$plan" --stops A,B,C,D
buy train '{"sku":"train","quantity":'{1,2}',"from":"'{A,B}'","to":"'{C,D}'"}'
stop
