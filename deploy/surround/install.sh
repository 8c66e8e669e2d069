#!/bin/sh
# Installs the files of `holdfast deploy all`, which writes this script beside them. Run it as root, again after every change of members.
#
#   install.sh [nginx] [prometheus] [backup] [webhook]        default: all four
set -eu
cd "$(dirname "$0")"
[ $# -gt 0 ] || set -- nginx prometheus backup webhook
for part; do
    case $part in
    nginx | prometheus | backup | webhook) ;;
    *) echo "usage: $0 [nginx] [prometheus] [backup] [webhook]" >&2 && exit 2 ;;
    esac
done

for part; do
    case $part in
    nginx)
        install -m 644 nginx/holdfast-* /etc/nginx
        if grep -qs '^[[:space:]]*ssl_certificate' /etc/nginx/conf.d/holdfast.conf; then
            echo "/etc/nginx/conf.d/holdfast.conf has your certificate, and stays as it is"
        else
            install -m 644 nginx/holdfast.conf /etc/nginx/conf.d
        fi
        nginx -t
        systemctl reload-or-restart nginx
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
