# Tests of alerts.yml: promtool test rules deploy/prometheus/alerts.test.yml

rule_files: [alerts.yml]
evaluation_interval: 5s
tests:
  # Node 2 removed, its target still scraped; node 3 drained.
  - interval: 5s
    input_series:
      - {series: 'up{job="holdfast",node="1",instance="a"}', values: '1x100'}
      - {series: 'up{job="holdfast",node="2",instance="b"}', values: '0x100'}
      - {series: 'up{job="holdfast",node="3",instance="c"}', values: '1x100'}
      - {series: 'up{job="holdfast",node="4",instance="d"}', values: '0x100'}
      - {series: 'holdfast_ready{job="holdfast",node="1",instance="a"}', values: '1x100'}
      - {series: 'holdfast_ready{job="holdfast",node="3",instance="c"}', values: '0x100'}
      - {series: 'holdfast_member_votes{job="holdfast",node="1",instance="a",member="1",state="member"}', values: '1x100'}
      - {series: 'holdfast_member_votes{job="holdfast",node="1",instance="a",member="2",state="gone"}', values: '0x100'}
      - {series: 'holdfast_member_votes{job="holdfast",node="1",instance="a",member="3",state="drained"}', values: '1x100'}
      - {series: 'holdfast_member_votes{job="holdfast",node="1",instance="a",member="4",state="member"}', values: '1x100'}
      - {series: 'holdfast_member_votes{job="holdfast",node="3",instance="c",member="1",state="member"}', values: '1x100'}
      - {series: 'holdfast_member_votes{job="holdfast",node="3",instance="c",member="2",state="gone"}', values: '0x100'}
      - {series: 'holdfast_member_votes{job="holdfast",node="3",instance="c",member="3",state="drained"}', values: '1x100'}
      - {series: 'holdfast_member_votes{job="holdfast",node="3",instance="c",member="4",state="member"}', values: '1x100'}
    alert_rule_test:
      - eval_time: 2m
        alertname: HoldfastNodeDown
        exp_alerts:
          - exp_labels: {severity: ticket, node: "4", instance: d, job: holdfast}
            exp_annotations: {summary: "Node 4 does not answer on its admin listener.", manual: "docs/operating/alerts.md#holdfastnodedown"}
      - {eval_time: 2m, alertname: HoldfastMajorityLost, exp_alerts: []}
      - {eval_time: 2m, alertname: HoldfastNodeNotReady, exp_alerts: []}
  # Two of three voters down, a learner up.
  - interval: 5s
    input_series:
      - {series: 'up{job="holdfast",node="1",instance="a"}', values: '1x100'}
      - {series: 'up{job="holdfast",node="2",instance="b"}', values: '0x100'}
      - {series: 'up{job="holdfast",node="3",instance="c"}', values: '0x100'}
      - {series: 'up{job="holdfast",node="4",instance="d"}', values: '1x100'}
      - {series: 'holdfast_member_votes{job="holdfast",node="1",instance="a",member="1",state="member"}', values: '1x100'}
      - {series: 'holdfast_member_votes{job="holdfast",node="1",instance="a",member="2",state="member"}', values: '1x100'}
      - {series: 'holdfast_member_votes{job="holdfast",node="1",instance="a",member="3",state="member"}', values: '1x100'}
      - {series: 'holdfast_member_votes{job="holdfast",node="1",instance="a",member="4",state="member"}', values: '0x100'}
    alert_rule_test:
      - eval_time: 2m
        alertname: HoldfastMajorityLost
        exp_alerts:
          - exp_labels: {severity: page}
            exp_annotations: {summary: "Half of the voters or more are down. The cluster cannot sell.", manual: "docs/operating/alerts.md#holdfastmajoritylost"}
  # Node 1 loses 100 MB a minute and node 2 one; then orders stop.
  - interval: 1m
    input_series:
      - {series: 'holdfast_disk_free_bytes{node="1"}', values: '20000000000-100000000x30'}
      - {series: 'holdfast_disk_free_bytes{node="2"}', values: '20000000000-1000000x30'}
      - {series: 'holdfast_disk_reserve_bytes{node="1"}', values: '100000000x30'}
      - {series: 'holdfast_disk_reserve_bytes{node="2"}', values: '100000000x30'}
      - {series: 'holdfast_disk_orders_stopped{node="1"}', values: '0x20 1x9'}
    alert_rule_test:
      - eval_time: 15m
        alertname: HoldfastDiskFullSoon
        exp_alerts:
          - exp_labels: {severity: page, node: "1"}
            exp_annotations: {summary: "At this rate the disk of node 1 is nearly full within four hours.", manual: "docs/operating/alerts.md#holdfastdiskfullsoon"}
      - {eval_time: 15m, alertname: HoldfastOrdersStopped, exp_alerts: []}
      - eval_time: 22m
        alertname: HoldfastOrdersStopped
        exp_alerts:
          - exp_labels: {severity: page}
            exp_annotations: {summary: "New orders are refused, because too many disks are nearly full.", manual: "docs/operating/alerts.md#holdfastordersstopped"}
