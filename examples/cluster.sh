# shellcheck shell=bash
# What the `run` scripts of the example shops share: their settings, and a cluster with something to sell.
set -euo pipefail
fail() { echo "error: $*" >&2 && exit 1; }

[[ ${HOLDFAST_PROGRAM:-} != */* ]] || HOLDFAST_PROGRAM=$(realpath "$HOLDFAST_PROGRAM")
cd "$(dirname "$0")"
top=$(cd ../.. && pwd) mode=${1:-dev} port=${SHOP_PORT:-7200}
[[ $# -le 1 && $mode =~ ^(dev|production|test)$ ]] || fail "usage: $0 [dev | production | test]"
[[ $port =~ ^[1-9][0-9]{0,4}$ ]] || fail "SHOP_PORT must be the number of a port"
if [ -z "${HOLDFAST_PROGRAM:-}" ]; then
    (cd "$top" && cargo build)
    HOLDFAST_PROGRAM=$(cd "$top" && realpath "${CARGO_TARGET_DIR:-target}/debug/holdfast")
fi
export HOLDFAST_PROGRAM

stop() {
    for job in $(jobs -p); do kill "$job" 2>/dev/null || true; done
    wait
    rm -rf "$SHOP_DATA"
}

# The first text in a field of the JSON that `holdfast dev` has printed.
described() { sed -E "s/.*\"$1\":\[?\"([^\"]*)\".*/\1/" "$SHOP_DATA/dev.json"; }

# start_cluster OPTION...: starts three nodes that require keys. Ctrl-C stops all, and deletes their data.
start_cluster() {
    SHOP_DATA=$(mktemp -d)
    trap stop EXIT
    trap exit INT TERM
    export HOLDFAST_API HOLDFAST_ADMIN HOLDFAST_KEY
    "$HOLDFAST_PROGRAM" dev --keys --json --base-port "$port" "$@" >"$SHOP_DATA/dev.json" &
    until grep -qs '}$' "$SHOP_DATA/dev.json"; do
        kill -0 $! 2>/dev/null || fail "the cluster did not start"
        sleep 0.2
    done

    # These replace whatever cluster your shell names. An operator sets the sale up.
    HOLDFAST_API=$(printf 'http://127.0.0.1:%s\n' $((port + 10)) $((port + 20)) $((port + 30)) | paste -sd , -)
    HOLDFAST_ADMIN=$(described admin) HOLDFAST_KEY=$(described operator_key)
    echo "console  $HOLDFAST_ADMIN/console, with the key in $(described dir)/operator.key"
}

# as_shop COMMAND...: runs the shop with a key that can only sell.
as_shop() {
    HOLDFAST_KEY=$(described shop_key) "$@" &
    wait $!
}

# serve COMMAND...: runs a shop for socks beside a cluster that sends it webhooks.
serve() {
    export SHOP_DATA SHOP_URL=http://127.0.0.1:$port WEBHOOK_SECRET
    start_cluster --webhook "$SHOP_URL/hooks"
    WEBHOOK_SECRET=$(described webhook_secret)
    for sku in socks slippers; do "$HOLDFAST_PROGRAM" sku create $sku --stock 20 >/dev/null; done
    echo "tables   $SHOP_DATA"
    echo "shop     $SHOP_URL/"
    as_shop "$@"
}
