# Sends the alerts of alerts.yml on. Put in the three URLs at the end, or replace the receivers with those of your paging service.
#
# The receiver `heartbeat` is a dead man's switch: a service elsewhere that pages when it has got no request for three minutes. Each
# machine needs its own, or one that runs hides one that is dead.

route:
  receiver: ticket
  group_by: [job, cluster, alertname]
  routes:
    - matchers: [alertname="HoldfastWatchdog"]
      receiver: heartbeat
      # Once a minute. Alertmanager repeats an alert only at the end of a group_interval.
      group_wait: 0s
      group_interval: 1m
      repeat_interval: 50s
    - matchers: [severity="page"]
      receiver: page
      group_wait: 5s
      group_interval: 1m

# The page names these causes, so they open no tickets of their own.
inhibit_rules:
  - source_matchers: [alertname="HoldfastNotSelling"]
    target_matchers:
      - alertname=~"Holdfast(MajorityLost|NoLeader|NothingSells|NothingCommits|OrdersStopped|CapacityFull|RequestsFail|NodeNotReady|StrandedUnits)"
    equal: [job, cluster]

receivers:
  - name: page
    webhook_configs: [{ url: "PAGE_URL" }]
  - name: ticket
    webhook_configs: [{ url: "TICKET_URL" }]
  - name: heartbeat
    webhook_configs: [{ url: "HEARTBEAT_URL", send_resolved: false }]
