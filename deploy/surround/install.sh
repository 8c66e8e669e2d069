#!/bin/sh
# Installs the files of `holdfast deploy all`, which writes this script beside them. Run it as root, again after every change of members.
#
#   install.sh [haproxy] [prometheus] [backup] [webhook]        default: all four
set -eu
cd "$(dirname "$0")"
[ $# -gt 0 ] || set -- haproxy prometheus backup webhook
for part; do
    case $part in
    haproxy | prometheus | backup | webhook) ;;
    *) echo "usage: $0 [haproxy] [prometheus] [backup] [webhook]" >&2 && exit 2 ;;
    esac
done

for part; do
    if grep -qs '=holdfast@[0-9]*$' "/etc/holdfast/$part.env"; then
        echo "holdfast setup keeps the $part on this machine, so it stays as it is"
        continue
    fi
    case $part in
    haproxy)
        command -v haproxy >/dev/null || { echo "install Debian's package haproxy first" >&2 && exit 1; }
        haproxy -c -f haproxy/haproxy.cfg
        install -m 644 haproxy/holdfast-buyers.map haproxy/holdfast-ca.pem /etc/haproxy
        install -m 600 haproxy/holdfast-shops.pem /etc/haproxy
        [ -e /etc/haproxy/holdfast-settings.json ] || install -m 644 haproxy/holdfast-settings.json /etc/haproxy
        grep -q Holdfast /etc/haproxy/haproxy.cfg || cp /etc/haproxy/haproxy.cfg /etc/haproxy/haproxy.cfg.before-holdfast
        install -m 644 haproxy/haproxy.cfg /etc/haproxy
        install -m 644 haproxy/haproxy-buyers.service /etc/systemd/system
        systemctl enable haproxy-buyers
        systemctl reload-or-restart haproxy
        # That command does not report a failure of the second process.
        systemctl reload-or-restart haproxy-buyers
        ;;
    prometheus)
        install -m 640 -g prometheus prometheus/* /etc/prometheus
        systemctl reload-or-restart prometheus
        ;;
    backup)
        install -m 600 backup/backup.env /etc/holdfast
        install -m 644 backup/backup-ca.pem /etc/holdfast
        install -m 644 backup/*.service /etc/systemd/system
        systemctl enable holdfast-backup
        systemctl restart holdfast-backup
        ;;
    webhook)
        install -m 600 webhook/webhook.env /etc/holdfast
        install -m 644 webhook/webhook-ca.pem /etc/holdfast
        systemctl try-restart 'holdfast-webhook@*'
        ;;
    esac
done
