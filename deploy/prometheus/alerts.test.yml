# Tests of alerts.yml: promtool test rules deploy/prometheus/alerts.test.yml
# tests/deploy/monitoring.py runs each again beside a sound cluster.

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
          - exp_labels: {severity: ticket, node: "4", member: "4", instance: d, job: holdfast}
            exp_annotations: {summary: "Node 4 does not answer on its admin listener.", manual: "docs/operating/alerts.md#holdfastnodedown"}
      - {eval_time: 2m, alertname: HoldfastMajorityLost, exp_alerts: []}
      - eval_time: 2m
        alertname: HoldfastNodeNotReady
        exp_alerts:
          - exp_labels: {severity: ticket, node: "4", member: "4", instance: d, job: holdfast}
            exp_annotations: {summary: "Node 4 is meant to sell, but cannot take orders.", manual: "docs/operating/alerts.md#holdfastnodenotready"}
      - {eval_time: 2m, alertname: HoldfastVoterNotScraped, exp_alerts: []}
  # Node 4 has replaced node 2 at its address, and the target kept its label. It is unready, and dies after 3 minutes; node 3 after 10.
  - interval: 1m
    input_series:
      - {series: 'up{job="holdfast",node="1",instance="a"}', values: '1x15'}
      - {series: 'up{job="holdfast",node="2",instance="b"}', values: '1x2 0x12'}
      - {series: 'up{job="holdfast",node="3",instance="c"}', values: '1x9 0x5'}
      - {series: 'holdfast_node_id{job="holdfast",node="2",instance="b"}', values: '2 4 4 stale'}
      - {series: 'holdfast_ready{job="holdfast",node="2",instance="b"}', values: '1 0 0 stale'}
      - {series: 'holdfast_member_votes{job="holdfast",node="1",instance="a",member="1",state="member"}', values: '1x15'}
      - {series: 'holdfast_member_votes{job="holdfast",node="1",instance="a",member="2",state="gone"}', values: '0x15'}
      - {series: 'holdfast_member_votes{job="holdfast",node="1",instance="a",member="3",state="member"}', values: '1x15'}
      - {series: 'holdfast_member_votes{job="holdfast",node="1",instance="a",member="4",state="member"}', values: '0 1x14'}
    alert_rule_test:
      - eval_time: 2m
        alertname: HoldfastNodeNotReady
        exp_alerts:
          - exp_labels: {severity: ticket, node: "2", member: "4", instance: b, job: holdfast}
            exp_annotations: {summary: "Node 4 is meant to sell, but cannot take orders.", manual: "docs/operating/alerts.md#holdfastnodenotready"}
      - eval_time: 9m
        alertname: HoldfastNodeDown
        exp_alerts:
          - exp_labels: {severity: ticket, node: "2", member: "4", instance: b, job: holdfast}
            exp_annotations: {summary: "Node 4 does not answer on its admin listener.", manual: "docs/operating/alerts.md#holdfastnodedown"}
      - {eval_time: 9m, alertname: HoldfastVoterNotScraped, exp_alerts: []}
      - {eval_time: 9m, alertname: HoldfastMajorityLost, exp_alerts: []}
      - eval_time: 11m
        alertname: HoldfastMajorityLost
        exp_alerts:
          - exp_labels: {severity: ticket, job: holdfast}
            exp_annotations: {summary: "Half of the voters or more are down. The cluster cannot sell.", manual: "docs/operating/alerts.md#holdfastmajoritylost"}
  # Voter 3 and learner 4 have no target, and node 2 is down.
  - interval: 1m
    input_series:
      - {series: 'up{job="holdfast",node="1",instance="a"}', values: '1x3'}
      - {series: 'up{job="holdfast",node="2",instance="b"}', values: '0x3'}
      - {series: 'holdfast_member_votes{job="holdfast",node="1",instance="a",member="1",state="member"}', values: '1x3'}
      - {series: 'holdfast_member_votes{job="holdfast",node="1",instance="a",member="2",state="member"}', values: '1x3'}
      - {series: 'holdfast_member_votes{job="holdfast",node="1",instance="a",member="3",state="member"}', values: '1x3'}
      - {series: 'holdfast_member_votes{job="holdfast",node="1",instance="a",member="4",state="member"}', values: '0x3'}
    alert_rule_test:
      - eval_time: 2m
        alertname: HoldfastVoterNotScraped
        exp_alerts:
          - exp_labels: {severity: ticket, job: holdfast, member: "3"}
            exp_annotations:
              summary: "Node 3 votes, but Prometheus has no target that answers with its id. It may be down."
              manual: "docs/operating/alerts.md#holdfastvoternotscraped"
      - {eval_time: 2m, alertname: HoldfastMajorityLost, exp_alerts: []}
  # The only voter is down, and a learner is up.
  - interval: 1m
    input_series:
      - {series: 'up{job="holdfast",node="1",instance="a"}', values: '0x3'}
      - {series: 'up{job="holdfast",node="2",instance="b"}', values: '1x3'}
      - {series: 'holdfast_member_votes{job="holdfast",node="2",instance="b",member="1",state="member"}', values: '1x3'}
      - {series: 'holdfast_member_votes{job="holdfast",node="2",instance="b",member="2",state="member"}', values: '0x3'}
    alert_rule_test:
      - eval_time: 2m
        alertname: HoldfastMajorityLost
        exp_alerts:
          - exp_labels: {severity: ticket, job: holdfast}
            exp_annotations: {summary: "Half of the voters or more are down. The cluster cannot sell.", manual: "docs/operating/alerts.md#holdfastmajoritylost"}
  # The standby, node 4, goes down in a quiet shop at minute 2, and is back at minute 8. Node 2 is a little behind in a large sale.
  - interval: 30s
    input_series:
      - {series: 'holdfast_raft_member_lag_seconds{node="1",exported_node="4"}', values: '0.1x3 0+30x11 0x4'}
      - {series: 'holdfast_raft_member_lag_seconds{node="1",exported_node="2"}', values: '2x20'}
    alert_rule_test:
      - {eval_time: 3m, alertname: HoldfastMemberLags, exp_alerts: []}
      - eval_time: 5m
        alertname: HoldfastMemberLags
        exp_alerts:
          - exp_labels: {severity: ticket, exported_node: "4"}
            exp_annotations: {summary: "Node 4 is 3m 0s behind the leader.", manual: "docs/operating/alerts.md#holdfastmemberlags"}
      - {eval_time: 9m, alertname: HoldfastMemberLags, exp_alerts: []}
  # A continuous backup stops at minute 0, and goes on at minute 10.
  - interval: 1m
    input_series:
      - {series: 'up{job="holdfast",node="1"}', values: '1x30'}
      - {series: 'holdfast_last_backup_timestamp_seconds{node="1"}', values: '0x9 600+60x5'}
    alert_rule_test:
      - {eval_time: 6m, alertname: HoldfastBackupBehind, exp_alerts: []}
      - eval_time: 8m
        alertname: HoldfastBackupBehind
        exp_alerts:
          - exp_labels: {severity: page}
            exp_annotations:
              summary: "The continuous backup has stopped: a disaster would lose the newest orders."
              manual: "docs/operating/alerts.md#holdfastbackupbehind"
      - {eval_time: 12m, alertname: HoldfastBackupBehind, exp_alerts: []}
  # The last backup is 26 hours old at minute 10, and one succeeds at minute 75. Node 2 is behind, and knows only an older one.
  - interval: 1m
    input_series:
      - {series: 'holdfast_last_backup_timestamp_seconds{node="1"}', values: '-93000x74 4500x5'}
      - {series: 'holdfast_last_backup_timestamp_seconds{node="2"}', values: '-200000x80'}
    alert_rule_test:
      - {eval_time: 69m, alertname: HoldfastBackupStale, exp_alerts: []}
      - eval_time: 72m
        alertname: HoldfastBackupStale
        exp_alerts:
          - exp_labels: {severity: ticket}
            exp_annotations: {summary: "The cluster knows of no backup in the last 26 hours.", manual: "docs/operating/alerts.md#holdfastbackupstale"}
      - {eval_time: 77m, alertname: HoldfastBackupStale, exp_alerts: []}
  # The order log of node 2 passes 14 days after an erasure, and is then scrubbed.
  - interval: 1m
    input_series:
      - {series: 'holdfast_unscrubbed_seconds{node="2",part="orders"}', values: '1209480+60x4 0x2'}
      - {series: 'holdfast_unscrubbed_seconds{node="2",part="log"}', values: '0x7'}
    alert_rule_test:
      - {eval_time: 2m, alertname: HoldfastNotScrubbed, exp_alerts: []}
      - eval_time: 3m
        alertname: HoldfastNotScrubbed
        exp_alerts:
          - exp_labels: {severity: ticket, node: "2", part: orders}
            exp_annotations:
              summary: "The part `orders` of node 2 may still have texts that were erased 14d 0h 1m 0s ago."
              manual: "docs/operating/alerts.md#holdfastnotscrubbed"
      - {eval_time: 6m, alertname: HoldfastNotScrubbed, exp_alerts: []}
  # A cluster with a lower limit than the default fills up, and the limit is raised at minute 18.
  - interval: 1m
    input_series:
      - {series: 'holdfast_remembered_orders{node="1"}', values: '7000000x9 9000000x10'}
      - {series: 'holdfast_max_orders{node="1"}', values: '10000000x17 20000000x2'}
    alert_rule_test:
      - {eval_time: 9m, alertname: HoldfastCapacityNear, exp_alerts: []}
      - eval_time: 16m
        alertname: HoldfastCapacityNear
        exp_alerts:
          - exp_labels: {severity: ticket, capacity: orders}
            exp_annotations:
              summary: "The capacity `orders` is 90% full."
              manual: "docs/operating/alerts.md#holdfastcapacitynear"
      - {eval_time: 19m, alertname: HoldfastCapacityNear, exp_alerts: []}
  # The maps are at four fifths. The orders are full from minute 6 to 8, and node 2 is cut off from then on.
  - interval: 1m
    input_series:
      - {series: 'holdfast_capacity_used{instance="a",capacity="maps"}', values: '80x12'}
      - {series: 'holdfast_capacity_limit{instance="a",capacity="maps"}', values: '100x12'}
      - {series: 'holdfast_capacity_used{instance="a",capacity="keys"}', values: '102x12'}
      - {series: 'holdfast_capacity_limit{instance="a",capacity="keys"}', values: '128x12'}
      - {series: 'holdfast_capacity_alarm{instance="a",capacity="orders"}', values: '0x5 1x2 0x3'}
      - {series: 'holdfast_capacity_alarm{instance="b",capacity="orders"}', values: '0x5 1x6'}
      - {series: 'holdfast_raft_is_leader{instance="a"}', values: '1x12'}
      - {series: 'holdfast_raft_is_leader{instance="b"}', values: '0x12'}
    alert_rule_test:
      - eval_time: 5m
        alertname: HoldfastCapacityNear
        exp_alerts:
          - exp_labels: {severity: ticket, capacity: maps}
            exp_annotations: {summary: "The capacity `maps` is 80% full.", manual: "docs/operating/alerts.md#holdfastcapacitynear"}
      - {eval_time: 5m, alertname: HoldfastCapacityFull, exp_alerts: []}
      - eval_time: 6m
        alertname: HoldfastCapacityFull
        exp_alerts:
          - exp_labels: {severity: ticket, capacity: orders}
            exp_annotations:
              summary: "Buyers are refused, because the capacity `orders` is full."
              manual: "docs/operating/alerts.md#holdfastcapacityfull"
      - {eval_time: 11m, alertname: HoldfastCapacityFull, exp_alerts: []}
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
          - exp_labels: {severity: ticket, job: holdfast}
            exp_annotations: {summary: "Half of the voters or more are down. The cluster cannot sell.", manual: "docs/operating/alerts.md#holdfastmajoritylost"}
  # Node 1 gets no history, until the gap is accepted. Node 2 fetches it after damage.
  - interval: 30s
    input_series:
      - {series: 'holdfast_history_missing_entries{node="1"}', values: '400x20 0x9'}
      - {series: 'holdfast_history_missing_entries{node="2"}', values: '9000-100x29'}
      - {series: 'holdfast_damaged_files{node="1"}', values: '0x29'}
      - {series: 'holdfast_damaged_files{node="2"}', values: '1x29'}
    alert_rule_test:
      - eval_time: 8m
        alertname: HoldfastHistoryMissing
        exp_alerts:
          - exp_labels: {severity: ticket, node: "1"}
            exp_annotations: {summary: "Node 1 lacks history of orders, and gets it from no other node.", manual: "docs/operating/alerts.md#holdfasthistorymissing"}
      - {eval_time: 12m, alertname: HoldfastHistoryMissing, exp_alerts: []}
      - eval_time: 1m
        alertname: HoldfastDamageSetAside
        exp_alerts:
          - exp_labels: {severity: ticket, node: "2"}
            exp_annotations: {summary: "Node 2 found damaged data.", manual: "docs/operating/alerts.md#holdfastdamagesetaside"}
  # Node 1 loses 100 MB a minute and node 2 one; then orders stop.
  - interval: 1m
    input_series:
      - {series: 'up{job="holdfast",node="1"}', values: '1x30'}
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
          - exp_labels: {severity: ticket}
            exp_annotations: {summary: "New orders are refused, because disks or memory are nearly full.", manual: "docs/operating/alerts.md#holdfastordersstopped"}
  # Node 1's clock is an hour ahead. From minute 5 node 3 is down, and from minute 10 all clocks agree and cluster time is ahead.
  - interval: 1m
    input_series:
      - {series: 'holdfast_clock_offset_seconds{job="holdfast",node="2",member="1"}', values: '3600x4 stale _x4 0x4'}
      - {series: 'holdfast_clock_offset_seconds{job="holdfast",node="2",member="2"}', values: '-0.08x4 stale _x4 0x4'}
      - {series: 'holdfast_clocks_disagree{job="holdfast",node="2"}', values: '0x4 1x4 0x4'}
      - {series: 'holdfast_cluster_time_offset_seconds{job="holdfast",node="2"}', values: '0x9 3600x4'}
    alert_rule_test:
      - eval_time: 4m
        alertname: HoldfastClockWrong
        exp_alerts:
          - exp_labels: {severity: ticket, job: holdfast, member: "1"}
            exp_annotations:
              summary: "The clock of node 1 is 3600 s from that of a majority."
              manual: "docs/operating/alerts.md#holdfastclockwrong"
      - {eval_time: 4m, alertname: HoldfastClocksDisagree, exp_alerts: []}
      - {eval_time: 4m, alertname: HoldfastClusterTimeWrong, exp_alerts: []}
      - {eval_time: 9m, alertname: HoldfastClockWrong, exp_alerts: []}
      - eval_time: 9m
        alertname: HoldfastClocksDisagree
        exp_alerts:
          - exp_labels: {severity: ticket, job: holdfast}
            exp_annotations:
              summary: "No majority of the voters' clocks agrees, so cluster time may be wrong."
              manual: "docs/operating/alerts.md#holdfastclocksdisagree"
      - {eval_time: 14m, alertname: HoldfastClockWrong, exp_alerts: []}
      - eval_time: 14m
        alertname: HoldfastClusterTimeWrong
        exp_alerts:
          - exp_labels: {severity: page, job: holdfast}
            exp_annotations:
              summary: "Cluster time is 3600 s from the clocks of a majority."
              manual: "docs/operating/alerts.md#holdfastclustertimewrong"
  # No node has a leader, and orders wait.
  - interval: 5s
    input_series:
      - {series: 'holdfast_raft_has_leader{job="holdfast",node="1"}', values: '0x20'}
      - {series: 'holdfast_waiting_requests{job="holdfast",node="1"}', values: '7x20'}
      - {series: 'holdfast_raft_committed_index{job="holdfast",node="1"}', values: '90x20'}
    alert_rule_test:
      - eval_time: 1m
        alertname: HoldfastNoLeader
        exp_alerts:
          - exp_labels: {severity: ticket, job: holdfast}
            exp_annotations:
              summary: "The cluster has no leader and cannot sell."
              manual: "docs/operating/alerts.md#holdfastnoleader"
      - eval_time: 1m
        alertname: HoldfastNothingCommits
        exp_alerts:
          - exp_labels: {severity: ticket, job: holdfast}
            exp_annotations:
              summary: "Orders are waiting, but nothing commits: the leader reaches no majority, or its disks hang."
              manual: "docs/operating/alerts.md#holdfastnothingcommits"
      - eval_time: 1m
        alertname: HoldfastWatchdog
        exp_alerts:
          - exp_labels: {severity: none}
            exp_annotations:
              summary: "Prometheus and Alertmanager are running."
              manual: "docs/operating/alerts.md#holdfastwatchdog"
  # The only target of one cluster has never answered. That of another vanishes at minute 3. The third job is no cluster.
  - interval: 1m
    input_series:
      - {series: 'up{job="holdfast-east",node="1"}', values: '0x5'}
      - {series: 'up{job="west",node="1"}', values: '1x2 stale'}
      - {series: 'holdfast_node_id{job="west",node="1"}', values: '1x2 stale'}
      - {series: 'up{job="holdfast-nginx"}', values: '0x5'}
    alert_rule_test:
      - eval_time: 2m
        alertname: HoldfastMajorityLost
        exp_alerts:
          - exp_labels: {severity: ticket, job: holdfast-east}
            exp_annotations:
              summary: "Half of the voters or more are down. The cluster cannot sell."
              manual: "docs/operating/alerts.md#holdfastmajoritylost"
      - eval_time: 4m
        alertname: HoldfastMajorityLost
        exp_alerts:
          - exp_labels: {severity: ticket, job: holdfast-east}
            exp_annotations:
              summary: "Half of the voters or more are down. The cluster cannot sell."
              manual: "docs/operating/alerts.md#holdfastmajoritylost"
          - exp_labels: {severity: ticket, job: west}
            exp_annotations: {summary: "Half of the voters or more are down. The cluster cannot sell.", manual: "docs/operating/alerts.md#holdfastmajoritylost"}
  # The memory of a small node fills, and then orders stop.
  - interval: 1m
    input_series:
      - {series: 'holdfast_memory_free_bytes{node="1"}', values: '268435456x5'}
      - {series: 'holdfast_memory_fill_ratio{node="1"}', values: '0.7 0.7 0.8 0.9 1 1'}
      - {series: 'holdfast_memory_orders_stopped{node="1"}', values: '0x3 1 1'}
      - {series: 'holdfast_disk_orders_stopped{node="1"}', values: '0x5'}
    alert_rule_test:
      - {eval_time: 1m, alertname: HoldfastMemoryLow, exp_alerts: []}
      - eval_time: 3m
        alertname: HoldfastMemoryLow
        exp_alerts:
          - exp_labels: {severity: ticket, node: "1"}
            exp_annotations: {summary: "Node 1 has only 256MiB of memory left. New orders may stop soon.", manual: "docs/operating/alerts.md#holdfastmemorylow"}
      - {eval_time: 3m, alertname: HoldfastOrdersStopped, exp_alerts: []}
      - eval_time: 5m
        alertname: HoldfastOrdersStopped
        exp_alerts:
          - exp_labels: {severity: ticket}
            exp_annotations: {summary: "New orders are refused, because disks or memory are nearly full.", manual: "docs/operating/alerts.md#holdfastordersstopped"}
  # Node 1 runs out of memory and file descriptors at minute 3. So does a program that is no node.
  - interval: 1m
    input_series:
      - {series: 'holdfast_ready{node="1"}', values: '1x5'}
      - {series: 'process_resident_memory_bytes{node="1"}', values: '1073741824x5'}
      - {series: 'holdfast_memory_free_bytes{node="1"}', values: '1073741824x2 268435456x2'}
      - {series: 'process_open_fds{node="1"}', values: '100x2 1288x2'}
      - {series: 'process_max_fds{node="1"}', values: '2000x5'}
      - {series: 'process_open_fds{job="other"}', values: '900x5'}
      - {series: 'process_max_fds{job="other"}', values: '1000x5'}
    alert_rule_test:
      - {eval_time: 2m, alertname: HoldfastMemoryLow, exp_alerts: []}
      - {eval_time: 2m, alertname: HoldfastFileDescriptorsLow, exp_alerts: []}
      - eval_time: 5m
        alertname: HoldfastMemoryLow
        exp_alerts:
          - exp_labels: {severity: ticket, node: "1"}
            exp_annotations:
              summary: "Node 1 has only 256MiB of memory left. New orders may stop soon."
              manual: "docs/operating/alerts.md#holdfastmemorylow"
      - eval_time: 5m
        alertname: HoldfastFileDescriptorsLow
        exp_alerts:
          - exp_labels: {severity: ticket, node: "1"}
            exp_annotations:
              summary: "Node 1 uses or reserves 90% of its file descriptors."
              manual: "docs/operating/alerts.md#holdfastfiledescriptorslow"
  # The disk of node 1 is slow. Voter 2 and the standby, node 3, are far away.
  - interval: 1m
    input_series:
      - {series: 'holdfast_log_sync_seconds{node="1"}', values: '0.08x6'}
      - {series: 'holdfast_log_sync_seconds{node="2"}', values: '0.002x6'}
      - {series: 'holdfast_round_trip_seconds{node="1",member="2"}', values: '0.12x6'}
      - {series: 'holdfast_round_trip_seconds{node="1",member="3"}', values: '0.12x6'}
      - {series: 'holdfast_member_votes{node="1",member="2",state="member"}', values: '1x6'}
      - {series: 'holdfast_member_votes{node="1",member="3",state="drained"}', values: '0x6'}
    alert_rule_test:
      - eval_time: 6m
        alertname: HoldfastSlowSyncs
        exp_alerts:
          - exp_labels: {severity: ticket, node: "1"}
            exp_annotations:
              summary: "A sync of the log takes 80ms on node 1."
              manual: "docs/operating/alerts.md#holdfastslowsyncs"
      - eval_time: 6m
        alertname: HoldfastSlowRoundTrips
        exp_alerts:
          - exp_labels: {severity: ticket, member: "2"}
            exp_annotations:
              summary: "A round trip from the leader to node 2 takes 120ms."
              manual: "docs/operating/alerts.md#holdfastslowroundtrips"
  # The certificate of node 1 has three days left at minute 2. Node 2 has none.
  - interval: 1m
    input_series:
      - {series: 'holdfast_tls_expiry_timestamp_seconds{node="1"}', values: '259320x3'}
      - {series: 'holdfast_tls_expiry_timestamp_seconds{node="2"}', values: '0x3'}
    alert_rule_test:
      - {eval_time: 1m, alertname: HoldfastCertificateExpiresSoon, exp_alerts: []}
      - eval_time: 3m
        alertname: HoldfastCertificateExpiresSoon
        exp_alerts:
          - exp_labels: {severity: page, node: "1"}
            exp_annotations:
              summary: "The certificate of node 1 expires in 2d 23h 59m 0s. Callers will refuse the node."
              manual: "docs/operating/alerts.md#holdfastcertificateexpiressoon"
  # Node 2 runs a release that exports no version, and is upgraded after 65 minutes.
  - interval: 5m
    input_series:
      - {series: 'holdfast_ready{node="1"}', values: '1x14'}
      - {series: 'holdfast_ready{node="2"}', values: '1x14'}
      - {series: 'holdfast_build_info{node="1",version="0.5.0"}', values: '1x14'}
      - {series: 'holdfast_build_info{node="2",version="0.5.0"}', values: '_x13 1x1'}
    alert_rule_test:
      - eval_time: 62m
        alertname: HoldfastVersionsDiffer
        exp_alerts:
          - exp_labels: {severity: ticket}
            exp_annotations:
              summary: "The nodes have run different versions for an hour."
              manual: "docs/operating/alerts.md#holdfastversionsdiffer"
      - {eval_time: 66m, alertname: HoldfastVersionsDiffer, exp_alerts: []}
  # A voter is down, and the other two are drained from minute 2 to 4.
  - interval: 1m
    input_series:
      - {series: 'holdfast_ready{node="1"}', values: '1 1 0 0 1x2'}
      - {series: 'holdfast_ready{node="2"}', values: '1 1 0 0 1x2'}
    alert_rule_test:
      - {eval_time: 1m, alertname: HoldfastNothingSells, exp_alerts: []}
      - eval_time: 3m
        alertname: HoldfastNothingSells
        exp_alerts:
          - exp_labels: {severity: ticket}
            exp_annotations:
              summary: "No node takes orders."
              manual: "docs/operating/alerts.md#holdfastnothingsells"
      - {eval_time: 5m, alertname: HoldfastNothingSells, exp_alerts: []}
  # Node 3 of a restored cluster differs, until it is removed.
  - interval: 1m
    input_series:
      - {series: 'holdfast_digest_differs_index{node="1",member="3"}', values: '_ _ 4200000000017x2 stale'}
    alert_rule_test:
      - {eval_time: 1m, alertname: HoldfastNodesDiffer, exp_alerts: []}
      - eval_time: 3m
        alertname: HoldfastNodesDiffer
        exp_alerts:
          - exp_labels: {severity: ticket, node: "1", member: "3"}
            exp_annotations:
              summary: "Nodes 1 and 3 have different states at log index 4200000000017. Keep their data directories."
              manual: "docs/operating/alerts.md#holdfastnodesdiffer"
      - {eval_time: 6m, alertname: HoldfastNodesDiffer, exp_alerts: []}
  # Node 1 compares. Node 2 never does, node 3 does not from minute 2 to 25, and node 4 differs.
  - interval: 1m
    input_series:
      - {series: 'holdfast_raft_has_leader{cluster="a",node="1"}', values: '1x30'}
      - {series: 'holdfast_raft_has_leader{cluster="a",node="2"}', values: '1x30'}
      - {series: 'holdfast_raft_has_leader{cluster="a",node="3"}', values: '1x30'}
      - {series: 'holdfast_raft_has_leader{cluster="a",node="4"}', values: '1x30'}
      - {series: 'holdfast_raft_has_leader{cluster="alone",node="1"}', values: '1x30'}
      - {series: 'holdfast_digest_agreed_index{cluster="a",node="1",member="3"}', values: '0+60x30'}
      - {series: 'holdfast_digest_agreed_index{cluster="a",node="3",member="1"}', values: '0 60 120x22 1500+60x5'}
      - {series: 'holdfast_digest_differs_index{cluster="a",node="4",member="1"}', values: '7x30'}
    alert_rule_test:
      - {eval_time: 14m, alertname: HoldfastNodeNotCompared, exp_alerts: []}
      - eval_time: 24m
        alertname: HoldfastNodeNotCompared
        exp_alerts:
          - &never_compared
            exp_labels: {severity: ticket, cluster: a, node: "2"}
            exp_annotations:
              summary: "Node 2 compares its state with that of no other node."
              manual: "docs/operating/alerts.md#holdfastnodenotcompared"
          - exp_labels: {severity: ticket, cluster: a, node: "3"}
            exp_annotations:
              summary: "Node 3 compares its state with that of no other node."
              manual: "docs/operating/alerts.md#holdfastnodenotcompared"
      - {eval_time: 27m, alertname: HoldfastNodeNotCompared, exp_alerts: [*never_compared]}
  # One sender of two is overdue from minute 5 to 10. Node 2 is behind, and knows only an older report of the other.
  - interval: 1m
    input_series:
      - {series: 'up{job="holdfast",node="1"}', values: '1x30'}
      - {series: 'holdfast_monitor_due_timestamp_seconds{node="1",kind="webhook",name="a"}', values: '300x9 1200x3'}
      - {series: 'holdfast_monitor_due_timestamp_seconds{node="1",kind="webhook",name="b"}', values: '600+60x13'}
      - {series: 'holdfast_monitor_due_timestamp_seconds{node="2",kind="webhook",name="b"}', values: '0x13'}
    alert_rule_test:
      - {eval_time: 6m, alertname: HoldfastWebhookBehind, exp_alerts: []}
      - eval_time: 8m
        alertname: HoldfastWebhookBehind
        exp_alerts:
          - exp_labels: {severity: page, name: a}
            exp_annotations:
              summary: "The webhook sender a is dead or behind: its receiver lacks events."
              manual: "docs/operating/alerts.md#holdfastwebhookbehind"
      - {eval_time: 11m, alertname: HoldfastWebhookBehind, exp_alerts: []}
  # History cannot be sealed for eight minutes.
  - interval: 1m
    input_series:
      - {series: 'holdfast_other_alarms{node="2"}', values: '1x7 0x2'}
    alert_rule_test:
      - {eval_time: 4m, alertname: HoldfastNodeAlarm, exp_alerts: []}
      - eval_time: 6m
        alertname: HoldfastNodeAlarm
        exp_alerts:
          - exp_labels: {severity: ticket, node: "2"}
            exp_annotations:
              summary: "Node 2 has an alarm that only `holdfast status` explains."
              manual: "docs/operating/alerts.md#holdfastnodealarm"
      - {eval_time: 9m, alertname: HoldfastNodeAlarm, exp_alerts: []}
  # The number of a draw is entered after 18 minutes.
  - interval: 1m
    input_series:
      - {series: 'holdfast_line_awaits_number{node="1",sku="tee"}', values: '1x17 0x2'}
    alert_rule_test:
      - {eval_time: 14m, alertname: HoldfastDrawWaits, exp_alerts: []}
      - eval_time: 16m
        alertname: HoldfastDrawWaits
        exp_alerts:
          - exp_labels: {severity: page, sku: tee}
            exp_annotations:
              summary: "The raffle of tee waits for its number, and nobody is served."
              manual: "docs/operating/alerts.md#holdfastdrawwaits"
      - {eval_time: 19m, alertname: HoldfastDrawWaits, exp_alerts: []}
  # A pause lasts for 62 minutes.
  - interval: 1m
    input_series:
      - {series: 'holdfast_longest_pause_seconds{node="1"}', values: '0+60x62 0x2'}
    alert_rule_test:
      - {eval_time: 59m, alertname: HoldfastSalePaused, exp_alerts: []}
      - eval_time: 61m
        alertname: HoldfastSalePaused
        exp_alerts:
          - exp_labels: {severity: ticket}
            exp_annotations:
              summary: "A sale has been paused for an hour."
              manual: "docs/operating/alerts.md#holdfastsalepaused"
      - {eval_time: 64m, alertname: HoldfastSalePaused, exp_alerts: []}
  # A catch-up is ended after 20 minutes.
  - interval: 1m
    input_series:
      - {series: 'holdfast_catching_up{job="holdfast",node="1"}', values: '1x19 0x5'}
      - {series: 'up{job="holdfast",node="1"}', values: '1x25'}
    alert_rule_test:
      - {eval_time: 14m, alertname: HoldfastNotSelling, exp_alerts: []}
      - eval_time: 16m
        alertname: HoldfastNotSelling
        exp_alerts:
          - exp_labels: {severity: page, job: holdfast}
            exp_annotations:
              summary: "Buyers are not served: HoldfastCatchingUp."
              manual: "docs/operating/alerts.md#holdfastnotselling"
      - {eval_time: 23m, alertname: HoldfastNotSelling, exp_alerts: []}
  # A running call-off is no trouble. It is stuck from the tenth minute on.
  - interval: 1m
    input_series:
      - {series: 'holdfast_call_offs{node="1", state="running"}', values: '1x9 0x10'}
      - {series: 'holdfast_call_offs{node="1", state="stuck"}', values: '0x9 1x10'}
    alert_rule_test:
      - {eval_time: 14m, alertname: HoldfastCallOffUnfinished, exp_alerts: []}
      - eval_time: 16m
        alertname: HoldfastCallOffUnfinished
        exp_alerts:
          - exp_labels: {severity: ticket}
            exp_annotations:
              summary: "A sale is called off, but its buyers get no refunds."
              manual: "docs/operating/alerts.md#holdfastcalloffunfinished"
  # The level is raised after a day and three minutes.
  - interval: 1m
    input_series:
      - {series: 'holdfast_level{node="1"}', values: '15x1442 16x2'}
    alert_rule_test:
      - {eval_time: 23h59m, alertname: HoldfastLevelUnsafe, exp_alerts: []}
      - eval_time: 24h1m
        alertname: HoldfastLevelUnsafe
        exp_alerts:
          - exp_labels: {severity: ticket}
            exp_annotations:
              summary: "The upgrade has not finished for a day: the cluster still follows the rules of level 15."
              manual: "docs/operating/alerts.md#holdfastlevelunsafe"
      - {eval_time: 24h4m, alertname: HoldfastLevelUnsafe, exp_alerts: []}
  # A rush sheds nine of ten orders and sells on. Ten seconds of an election fail at minute 1.
  - interval: 5s
    input_series:
      - {series: 'up{job="holdfast",node="1"}', values: '1x200'}
      - {series: 'holdfast_orders_total{job="holdfast",node="1",outcome="accepted"}', values: '0+5000x60'}
      - {series: 'holdfast_orders_total{job="holdfast",node="1",outcome="overloaded"}', values: '0+45000x60'}
      - {series: 'holdfast_transitions_total{job="holdfast",node="1",outcome="changed"}', values: '0+5000x60'}
      - {series: 'holdfast_transitions_total{job="holdfast",node="1",outcome="no-leader"}', values: '0x12 5000 10000x47'}
    alert_rule_test:
      - {eval_time: 100s, alertname: HoldfastRequestsFail, exp_alerts: []}
      - {eval_time: 110s, alertname: HoldfastRequestsFail, exp_alerts: []}
      - {eval_time: 3m, alertname: HoldfastRequestsFail, exp_alerts: []}
      - {eval_time: 2m, alertname: HoldfastNotSelling, exp_alerts: []}
  # A node sheds, and hardly sells.
  - interval: 5s
    input_series:
      - {series: 'up{job="holdfast",node="1"}', values: '1x200'}
      - {series: 'holdfast_orders_total{job="holdfast",node="1",outcome="accepted"}', values: '0+50x60'}
      - {series: 'holdfast_orders_total{job="holdfast",node="1",outcome="overloaded"}', values: '0+450x60'}
    alert_rule_test:
      - eval_time: 1m
        alertname: HoldfastRequestsFail
        exp_alerts:
          - exp_labels: {severity: ticket, job: holdfast, calls: orders}
            exp_annotations: {summary: "90% of the orders fail with 5xx.", manual: "docs/operating/alerts.md#holdfastrequestsfail"}
      - eval_time: 1m
        alertname: HoldfastNotSelling
        exp_alerts:
          - exp_labels: {severity: page, job: holdfast}
            exp_annotations: {summary: "Buyers are not served: HoldfastRequestsFail.", manual: "docs/operating/alerts.md#holdfastnotselling"}
  # Half of the confirms fail until minute 2, beside a sell-out and a flood of invented keys.
  - interval: 5s
    input_series:
      - {series: 'up{job="holdfast",node="1"}', values: '1x200'}
      - {series: 'holdfast_orders_total{job="holdfast",node="1",outcome="sold-out"}', values: '0+90000x60'}
      - {series: 'holdfast_transitions_total{job="holdfast",node="1",outcome="unauthorized"}', values: '0+90000x60'}
      - {series: 'holdfast_transitions_total{job="holdfast",node="1",outcome="changed"}', values: '0+5x60'}
      - {series: 'holdfast_transitions_total{job="holdfast",node="1",outcome="outcome-unknown"}', values: '0+5x24 120x36'}
    alert_rule_test:
      - {eval_time: 40s, alertname: HoldfastNotSelling, exp_alerts: []}
      - eval_time: 1m
        alertname: HoldfastRequestsFail
        exp_alerts:
          - exp_labels: {severity: ticket, job: holdfast, calls: steps}
            exp_annotations: {summary: "50% of the steps fail with 5xx.", manual: "docs/operating/alerts.md#holdfastrequestsfail"}
      - eval_time: 3m
        alertname: HoldfastNotSelling
        exp_alerts:
          - exp_labels: {severity: page, job: holdfast}
            exp_annotations: {summary: "Buyers are not served: HoldfastRequestsFail.", manual: "docs/operating/alerts.md#holdfastnotselling"}
      - {eval_time: 4m, alertname: HoldfastNotSelling, exp_alerts: []}
  # A cluster without a leader is one page, although it then records no backup and no webhook.
  - interval: 1m
    input_series:
      - {series: 'up{job="holdfast",node="1"}', values: '1x15'}
      - {series: 'holdfast_raft_has_leader{job="holdfast",node="1"}', values: '0x15'}
      - {series: 'holdfast_ready{job="holdfast",node="1"}', values: '0x15'}
      - {series: 'holdfast_last_backup_timestamp_seconds{job="holdfast",node="1"}', values: '0x15'}
      - {series: 'holdfast_monitor_due_timestamp_seconds{job="holdfast",node="1",kind="webhook",name="a"}', values: '60x15'}
      - {series: 'holdfast_monitor_due_timestamp_seconds{job="holdfast",node="1",kind="offsite",name="b"}', values: '60x15'}
    alert_rule_test:
      - eval_time: 10m
        alertname: HoldfastNotSelling
        exp_alerts:
          - exp_labels: {severity: page, job: holdfast}
            exp_annotations: {summary: "Buyers are not served: HoldfastNoLeader HoldfastNothingSells.", manual: "docs/operating/alerts.md#holdfastnotselling"}
      - {eval_time: 10m, alertname: HoldfastBackupBehind, exp_alerts: []}
      - {eval_time: 10m, alertname: HoldfastWebhookBehind, exp_alerts: []}
      - {eval_time: 10m, alertname: HoldfastOffsiteBehind, exp_alerts: []}
      - eval_time: 10m
        alertname: HoldfastNoLeader
        exp_alerts:
          - exp_labels: {severity: ticket, job: holdfast}
            exp_annotations: {summary: "The cluster has no leader and cannot sell.", manual: "docs/operating/alerts.md#holdfastnoleader"}
      - eval_time: 10m
        alertname: HoldfastNothingSells
        exp_alerts:
          - exp_labels: {severity: ticket, job: holdfast}
            exp_annotations: {summary: "No node takes orders.", manual: "docs/operating/alerts.md#holdfastnothingsells"}
  # A unit is lost in minutes 1 and 2, and the node differs in minutes 2 to 4. That is one page.
  - interval: 1m
    input_series:
      - {series: 'holdfast_stock_units{job="holdfast",node="1",sku="a"}', values: '10x7'}
      - {series: 'holdfast_pool_units{job="holdfast",node="1",sku="a"}', values: '4 3 3 4x4'}
      - {series: 'holdfast_slice_units{job="holdfast",node="1",sku="a"}', values: '2x7'}
      - {series: 'holdfast_held_units{job="holdfast",node="1",sku="a"}', values: '2x7'}
      - {series: 'holdfast_confirmed_units{job="holdfast",node="1",sku="a"}', values: '2x7'}
      - {series: 'holdfast_digest_differs_index{job="holdfast",node="1",member="3"}', values: '_ _ 7x2 stale'}
    alert_rule_test:
      - {eval_time: 55s, alertname: HoldfastStateWrong, exp_alerts: []}
      - eval_time: 1m
        alertname: HoldfastUnitsDoNotAddUp
        exp_alerts:
          - exp_labels: {severity: ticket, job: holdfast, node: "1", sku: a}
            exp_annotations:
              summary: "The units of a do not add up on node 1. Close the SKU and keep the data directories."
              manual: "docs/operating/alerts.md#holdfastunitsdonotaddup"
      - {eval_time: 1m, alertname: HoldfastNodesDiffer, exp_alerts: []}
      - eval_time: 1m
        alertname: HoldfastStateWrong
        exp_alerts:
          - exp_labels: {severity: page, job: holdfast}
            exp_annotations:
              summary: "Units may be oversold or lost: HoldfastUnitsDoNotAddUp. Keep the data directories."
              manual: "docs/operating/alerts.md#holdfaststatewrong"
      - eval_time: 2m
        alertname: HoldfastStateWrong
        exp_alerts:
          - exp_labels: {severity: page, job: holdfast}
            exp_annotations:
              summary: "Units may be oversold or lost: HoldfastNodesDiffer HoldfastUnitsDoNotAddUp. Keep the data directories."
              manual: "docs/operating/alerts.md#holdfaststatewrong"
      - eval_time: 270s
        alertname: HoldfastStateWrong
        exp_alerts:
          - exp_labels: {severity: page, job: holdfast}
            exp_annotations:
              summary: "Units may be oversold or lost: HoldfastNodesDiffer. Keep the data directories."
              manual: "docs/operating/alerts.md#holdfaststatewrong"
      - {eval_time: 7m, alertname: HoldfastStateWrong, exp_alerts: []}
  # A full capacity, short memory and failing orders hide no dead backup, dead sender or filling disk.
  - interval: 15s
    input_series:
      - {series: 'up{job="holdfast",node="1"}', values: '1x48'}
      - {series: 'holdfast_raft_is_leader{job="holdfast",node="1"}', values: '1x48'}
      - {series: 'holdfast_capacity_alarm{job="holdfast",node="1",capacity="orders"}', values: '1x48'}
      - {series: 'holdfast_memory_orders_stopped{job="holdfast",node="1"}', values: '1x48'}
      - {series: 'holdfast_disk_orders_stopped{job="holdfast",node="1"}', values: '0x48'}
      - {series: 'holdfast_orders_total{job="holdfast",node="1",outcome="internal"}', values: '0+50x48'}
      - {series: 'holdfast_last_backup_timestamp_seconds{job="holdfast",node="1"}', values: '0x48'}
      - {series: 'holdfast_monitor_due_timestamp_seconds{job="holdfast",node="1",kind="webhook",name="a"}', values: '60x48'}
      - {series: 'holdfast_monitor_due_timestamp_seconds{job="holdfast",node="1",kind="offsite",name="b"}', values: '60x48'}
      - {series: 'holdfast_disk_free_bytes{job="holdfast",node="1"}', values: '1000-10x48'}
      - {series: 'holdfast_disk_reserve_bytes{job="holdfast",node="1"}', values: '100x48'}
    alert_rule_test:
      - eval_time: 4m
        alertname: HoldfastNotSelling
        exp_alerts:
          - exp_labels: {severity: page, job: holdfast}
            exp_annotations:
              summary: "Buyers are not served: HoldfastCapacityFull HoldfastOrdersStopped HoldfastRequestsFail."
              manual: "docs/operating/alerts.md#holdfastnotselling"
      - eval_time: 4m
        alertname: HoldfastWebhookBehind
        exp_alerts:
          - exp_labels: {severity: page, job: holdfast, name: a}
            exp_annotations:
              summary: "The webhook sender a is dead or behind: its receiver lacks events."
              manual: "docs/operating/alerts.md#holdfastwebhookbehind"
      - eval_time: 4m
        alertname: HoldfastOffsiteBehind
        exp_alerts:
          - exp_labels: {severity: page, job: holdfast, name: b}
            exp_annotations:
              summary: "The copy b of the backup at another site is old."
              manual: "docs/operating/alerts.md#holdfastoffsitebehind"
      - eval_time: 11m
        alertname: HoldfastBackupBehind
        exp_alerts:
          - exp_labels: {severity: page, job: holdfast}
            exp_annotations:
              summary: "The continuous backup has stopped: a disaster would lose the newest orders."
              manual: "docs/operating/alerts.md#holdfastbackupbehind"
      - eval_time: 11m
        alertname: HoldfastDiskFullSoon
        exp_alerts:
          - exp_labels: {severity: page, job: holdfast, node: "1"}
            exp_annotations:
              summary: "At this rate the disk of node 1 is nearly full within four hours."
              manual: "docs/operating/alerts.md#holdfastdiskfullsoon"
  # Full disks raise no further page for themselves or the local backup. They hide no dead sender or old copy.
  - interval: 15s
    input_series:
      - {series: 'up{job="holdfast",node="1"}', values: '1x48'}
      - {series: 'holdfast_disk_orders_stopped{job="holdfast",node="1"}', values: '1x48'}
      - {series: 'holdfast_last_backup_timestamp_seconds{job="holdfast",node="1"}', values: '0x48'}
      - {series: 'holdfast_monitor_due_timestamp_seconds{job="holdfast",node="1",kind="webhook",name="a"}', values: '60x48'}
      - {series: 'holdfast_monitor_due_timestamp_seconds{job="holdfast",node="1",kind="offsite",name="b"}', values: '60x48'}
      - {series: 'holdfast_disk_free_bytes{job="holdfast",node="1"}', values: '1000-10x48'}
      - {series: 'holdfast_disk_reserve_bytes{job="holdfast",node="1"}', values: '100x48'}
    alert_rule_test:
      - eval_time: 4m
        alertname: HoldfastNotSelling
        exp_alerts:
          - exp_labels: {severity: page, job: holdfast}
            exp_annotations:
              summary: "Buyers are not served: HoldfastOrdersStopped."
              manual: "docs/operating/alerts.md#holdfastnotselling"
      - eval_time: 4m
        alertname: HoldfastWebhookBehind
        exp_alerts:
          - exp_labels: {severity: page, job: holdfast, name: a}
            exp_annotations:
              summary: "The webhook sender a is dead or behind: its receiver lacks events."
              manual: "docs/operating/alerts.md#holdfastwebhookbehind"
      - eval_time: 4m
        alertname: HoldfastOffsiteBehind
        exp_alerts:
          - exp_labels: {severity: page, job: holdfast, name: b}
            exp_annotations:
              summary: "The copy b of the backup at another site is old."
              manual: "docs/operating/alerts.md#holdfastoffsitebehind"
      - {eval_time: 11m, alertname: HoldfastBackupBehind, exp_alerts: []}
      - {eval_time: 11m, alertname: HoldfastDiskFullSoon, exp_alerts: []}
  # A replaced key ends at minute 2, and is used until minute 4. Files are gone from minute 3 on.
  - interval: 1m
    input_series:
      - {series: 'holdfast_replaced_key_in_use{job="holdfast",node="1",key="web.1",state="ending"}', values: '1 1 stale'}
      - {series: 'holdfast_replaced_key_in_use{job="holdfast",node="1",key="web.1",state="ended"}', values: '_ _ 1 1 stale'}
      - {series: 'holdfast_missing_files{job="holdfast",node="1"}', values: '0x2 4x2'}
    alert_rule_test:
      - eval_time: 1m
        alertname: HoldfastKeyEnding
        exp_alerts:
          - exp_labels: {severity: ticket, job: holdfast, key: web.1}
            exp_annotations:
              summary: "The replaced key web.1 is still used, and half of its grace is over."
              manual: "docs/operating/alerts.md#holdfastkeyending"
      - {eval_time: 1m, alertname: HoldfastKeyEnded, exp_alerts: []}
      - eval_time: 2m
        alertname: HoldfastKeyEnded
        exp_alerts:
          - exp_labels: {severity: page, job: holdfast, key: web.1}
            exp_annotations:
              summary: "The replaced key web.1 has ended, and callers that still use it are refused."
              manual: "docs/operating/alerts.md#holdfastkeyended"
      - {eval_time: 4m, alertname: HoldfastKeyEnded, exp_alerts: []}
      - {eval_time: 3m, alertname: HoldfastFilesGone, exp_alerts: []}
      - eval_time: 4m
        alertname: HoldfastFilesGone
        exp_alerts:
          - exp_labels: {severity: page, job: holdfast, node: "1"}
            exp_annotations:
              summary: "Files of node 1 are gone. Keep it running: it may not start again."
              manual: "docs/operating/alerts.md#holdfastfilesgone"
