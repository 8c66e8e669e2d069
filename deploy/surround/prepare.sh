#!/bin/sh
# Prepares a Debian machine for the files of `holdfast deploy all`, which writes this script beside them. Run it once, as root.
set -eu
[ $# = 5 ] || { echo "usage: $0 SHARED-ADDRESS INTERFACE PAGE-URL TICKET-URL HEARTBEAT-URL" >&2 && exit 2; }
cd "$(dirname "$0")"

# A value as the replacement of sed's `s|||`.
literal() {
    printf '%s' "$1" | sed 's/[\\&|]/\\&/g'
}

# Without keepalived, a provider's balancer is in front.
if [ -d /etc/keepalived ]; then
    sed "s|10.0.0.10|$(literal "$1")|; s|eth0|$(literal "$2")|" keepalived/keepalived.conf >/etc/keepalived/keepalived.conf
    systemctl restart keepalived
fi

install -m 640 -g prometheus alertmanager/alertmanager.yml /etc/prometheus
sed -i "s|PAGE_URL|$(literal "$3")|; s|TICKET_URL|$(literal "$4")|; s|HEARTBEAT_URL|$(literal "$5")|" /etc/prometheus/alertmanager.yml
echo 'ARGS="--web.listen-address=127.0.0.1:9093 --cluster.listen-address="' >/etc/default/prometheus-alertmanager
systemctl restart prometheus-alertmanager

# Prometheus shows every sale's figures without a key. An address that you have set stays.
sed -i "/web.listen-address/!s|^ARGS=[\"']|&--web.listen-address=127.0.0.1:9090 |" /etc/default/prometheus
systemctl restart prometheus
