# shellcheck shell=bash
# What the `run` scripts of nextjs and fastapi share: their settings, and a cluster with something to sell.
set -euo pipefail
fail() { echo "error: $*" >&2 && exit 1; }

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

# serve COMMAND...: runs the shop beside three nodes that require keys. Ctrl-C stops all, and deletes their data.
serve() {
    SHOP_DATA=$(mktemp -d)
    trap stop EXIT
    trap exit INT TERM
    export SHOP_DATA SHOP_URL=http://127.0.0.1:$port HOLDFAST_API HOLDFAST_ADMIN HOLDFAST_KEY WEBHOOK_SECRET
    "$HOLDFAST_PROGRAM" dev --keys --json --base-port "$port" --webhook "$SHOP_URL/hooks" --webhook-refunds >"$SHOP_DATA/dev.json" &
    until grep -qs '}$' "$SHOP_DATA/dev.json"; do
        kill -0 $! 2>/dev/null || fail "the cluster did not start"
        sleep 0.2
    done

    # These replace whatever cluster your shell names. An operator sets the sale up, and the shop gets a key that can only sell.
    HOLDFAST_API=$(printf 'http://127.0.0.1:%s\n' $((port + 10)) $((port + 20)) $((port + 30)) | paste -sd , -)
    HOLDFAST_ADMIN=$(described admin) HOLDFAST_KEY=$(described operator_key) WEBHOOK_SECRET=$(described webhook_secret)
    echo "$HOLDFAST_KEY" >"$SHOP_DATA/operator.key"
    "$HOLDFAST_PROGRAM" sku create socks --stock 20 --max-hold-ttl-ms 1h >/dev/null
    HOLDFAST_KEY=$(described shop_key)

    echo "console  $HOLDFAST_ADMIN/console, with the key in $SHOP_DATA/operator.key"
    echo "shop     $SHOP_URL/"
    "$@" &
    wait $!
}
