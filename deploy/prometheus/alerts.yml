# Alerts for a Holdfast cluster. docs/operating/alerts.md has a section for each: what it means and what to do.
#
# Scrape the nodes at an interval of at most 15 s. Some rules need two samples in 30 s, and otherwise miss failing requests.
#
# The nodes export every member, with those that joining, draining and removing concern. Prometheus may go on scraping a removed node, and
# no alert waits for it. Remove it from prometheus.yml when convenient.
#
# The labels `job` and `cluster` tell clusters apart, and either is enough. Every aggregation and every `on` must keep both.
#
# severity: page    Buyers or their orders suffer, or will within hours. Act now. At most a dozen alerts page, and one incident raises one.
# severity: ticket  Look at it within a working day. One that stops sales also raises the page HoldfastNotSelling, and one that
#                   finds a wrong state the page HoldfastStateWrong.
# severity: none    Always fires. Send it to a dead man's switch, as alertmanager.yml does.

groups:
  - name: holdfast
    rules:
      # `up`, with the label `member`: the id that the target exported last. The label `node` is stale after a replacement at the same
      # address. It counts only for a target that has exported no id for a day.
      - record: holdfast:member_up
        expr: >-
          count_values without () ("member", last_over_time(holdfast_node_id[1d])) * ignoring (member) group_left () up
          or ignoring (member) label_replace(up{job="holdfast"} or up{job=~"holdfast-.+",node!=""}, "member", "$1", "node", "(.*)")

      # The answers to buyers in a second, by outcome.
      - record: holdfast:answers
        expr: >-
          (label_replace(rate(holdfast_orders_total[30s]), "calls", "orders", "", "")
          or label_replace(rate(holdfast_transitions_total[30s]), "calls", "steps", "", "")
          or label_replace(rate(holdfast_joins_total[30s]), "calls", "joins", "", "")) > 0

      # Those that are the cluster's fault. A node that serves 30 requests a second and sheds further orders works at its limit.
      # `capacity` has alerts of its own, and one buyer can cause it. `holdfast status` has the same rule.
      - record: holdfast:failures
        expr: >-
          holdfast:answers{outcome=~"no-leader|stale|outcome-unknown|internal|refilling"}
          or holdfast:answers{outcome="overloaded",calls="steps"}
          or holdfast:answers{outcome="overloaded"} unless on (job, cluster, node, instance) sum by (job, cluster, node, instance) (
            holdfast:answers{outcome!="unauthorized",
              outcome!~"no-leader|stale|outcome-unknown|internal|refilling|overloaded|capacity|draining|apply-before-passed|buyer-share"}
          ) >= 30

      - alert: HoldfastWatchdog
        expr: vector(1)
        labels: { severity: none }
        annotations:
          summary: "Prometheus and Alertmanager are running."
          manual: docs/operating/alerts.md#holdfastwatchdog

      - alert: HoldfastNodeDown
        expr: holdfast:member_up == 0 unless on (job, cluster, member) holdfast_member_votes{state=~"leaving|gone"}
        for: 15s
        labels: { severity: ticket }
        annotations:
          summary: "Node {{ $labels.member }} does not answer on its admin listener."
          manual: docs/operating/alerts.md#holdfastnodedown

      - alert: HoldfastVoterNotScraped
        expr: >-
          max by (job, cluster, member) (holdfast_member_votes) == 1
          unless on (job, cluster, member) (holdfast:member_up or holdfast_member_votes{state="gone"})
        for: 1m
        labels: { severity: ticket }
        annotations:
          summary: "Node {{ $labels.member }} votes, but Prometheus has no target that answers with its id. It may be down."
          manual: docs/operating/alerts.md#holdfastvoternotscraped

      - alert: HoldfastMajorityLost
        # Only voters count. One without a target is not known to be down. The further cases: no target of a cluster answers, all its
        # targets have just vanished, or Prometheus has none at all.
        expr: >-
          count by (job, cluster) (max by (job, cluster, member) (holdfast:member_up) == 0
            and on (job, cluster, member) holdfast_member_votes == 1)
          >= count by (job, cluster) (max by (job, cluster, member) (holdfast_member_votes) == 1) / 2
          or max by (job, cluster) (holdfast:member_up) == 0
          or count by (job, cluster) (last_over_time(holdfast:member_up[15m])) unless on (job, cluster) holdfast:member_up
          or absent(last_over_time(holdfast:member_up[15m]))
        for: 10s
        labels: { severity: ticket }
        annotations:
          summary: "Half of the voters or more are down. The cluster cannot sell."
          manual: docs/operating/alerts.md#holdfastmajoritylost

      - alert: HoldfastNoLeader
        expr: max by (job, cluster) (holdfast_raft_has_leader) == 0
        for: 10s
        labels: { severity: ticket }
        annotations:
          summary: "The cluster has no leader and cannot sell."
          manual: docs/operating/alerts.md#holdfastnoleader

      - alert: HoldfastNothingSells
        # Also when the nodes that run are all drained, which no other alert reports.
        expr: max by (job, cluster) (holdfast_ready) == 0
        for: 10s
        labels: { severity: ticket }
        annotations:
          summary: "No node takes orders."
          manual: docs/operating/alerts.md#holdfastnothingsells

      - alert: HoldfastNothingCommits
        expr: >-
          sum by (job, cluster) (holdfast_waiting_requests) > 0
          and max by (job, cluster) (increase(holdfast_raft_committed_index[30s])) == 0
        for: 10s
        labels: { severity: ticket }
        annotations:
          summary: "Orders are waiting, but nothing commits: the leader reaches no majority, or its disks hang."
          manual: docs/operating/alerts.md#holdfastnothingcommits

      - alert: HoldfastRequestsFail
        # Anybody can send requests with an invented key, and must not hide failures with them. An election fills only one window.
        expr: >-
          sum by (job, cluster, calls) (holdfast:failures) / sum by (job, cluster, calls) (holdfast:answers{outcome!="unauthorized"}) > 0.1
        for: 45s
        labels: { severity: ticket }
        annotations:
          summary: "{{ $value | humanizePercentage }} of the {{ $labels.calls }} fail with 5xx."
          manual: docs/operating/alerts.md#holdfastrequestsfail

      - alert: HoldfastCatchingUp
        # An operator is at work on it at first. This is for a catch-up that nobody has ended.
        expr: max by (job, cluster) (holdfast_catching_up) == 1
        for: 15m
        labels: { severity: ticket }
        annotations:
          summary: "The cluster is catching up after a restore, and sells nothing."
          manual: docs/operating/alerts.md#holdfastcatchingup

      # The alerts that mean that buyers are not served. Each counts for a minute after its end, so that a new cause is no new page.
      - record: holdfast:stops_sales
        expr: >-
          group by (job, cluster, cause) (label_replace(last_over_time(ALERTS{alertstate="firing",
            alertname=~"Holdfast(MajorityLost|NoLeader|NothingSells|NothingCommits|OrdersStopped|CapacityFull|RequestsFail|CatchingUp)"
          }[1m]), "cause", "$1", "alertname", "(.*)"))

      # The causes in which nothing commits, so that no backup or sender can report. During the others, confirms and cancels go on.
      - record: holdfast:stops_commits
        expr: group by (job, cluster) (holdfast:stops_sales{cause=~"Holdfast(MajorityLost|NoLeader|NothingSells|NothingCommits)"})

      # HoldfastOrdersStopped for the disks, and not for memory.
      - record: holdfast:disks_full
        expr: group by (job, cluster) (max_over_time(holdfast_disk_orders_stopped[1m]) == 1)

      - alert: HoldfastNotSelling
        expr: group by (job, cluster) (holdfast:stops_sales)
        labels: { severity: page }
        annotations:
          summary: >-
            Buyers are not served:
            {{- range printf "holdfast:stops_sales{job=%q,cluster=%q}" $labels.job $labels.cluster | query | sortByLabel "cause" }}
            {{ .Labels.cause }}{{ end }}.
          manual: docs/operating/alerts.md#holdfastnotselling

      - alert: HoldfastKeyEnded
        # The node reports a key only after it was used for 20 s.
        expr: max by (job, cluster, key) (holdfast_replaced_key_in_use{state="ended"})
        labels: { severity: page }
        annotations:
          summary: "The replaced key {{ $labels.key }} has ended, and callers that still use it are refused."
          manual: docs/operating/alerts.md#holdfastkeyended

      - alert: HoldfastKeyEnding
        expr: max by (job, cluster, key) (holdfast_replaced_key_in_use{state="ending"})
        labels: { severity: ticket }
        annotations:
          summary: "The replaced key {{ $labels.key }} is still used, and half of its grace is over."
          manual: docs/operating/alerts.md#holdfastkeyending

      - alert: HoldfastFilesGone
        # A node usually writes them again in seconds, and then raises HoldfastNodeAlarm.
        expr: holdfast_missing_files > 0
        for: 30s
        labels: { severity: page }
        annotations:
          summary: "Files of node {{ $labels.node }} are gone. Keep it running: it may not start again."
          manual: docs/operating/alerts.md#holdfastfilesgone

      - alert: HoldfastNodeNotReady
        expr: >-
          (holdfast:member_up and ignoring (member) holdfast_ready == 0
          or holdfast:member_up == 0 and on (job, cluster, member) holdfast_member_votes{state="member"})
          unless on (job, cluster, member) holdfast_member_votes{state!="member"}
        for: 10s
        labels: { severity: ticket }
        annotations:
          summary: "Node {{ $labels.member }} is meant to sell, but cannot take orders."
          manual: docs/operating/alerts.md#holdfastnodenotready

      - alert: HoldfastBadLink
        expr: holdfast_bad_links > 0
        for: 30s
        labels: { severity: ticket }
        annotations:
          summary: "Node {{ $labels.node }} has {{ $value }} slow, lossy or one-way links to other members."
          manual: docs/operating/alerts.md#holdfastbadlink

      - alert: HoldfastTwoClusters
        expr: max by (job, cluster) (holdfast_other_cluster_met) == 1
        labels: { severity: page }
        annotations:
          summary: "Another cluster with this name and secret is running. Both may sell the same units."
          manual: docs/operating/alerts.md#holdfasttwoclusters

      - alert: HoldfastNodesDiffer
        expr: min by (job, cluster, node, instance, member) (holdfast_digest_differs_index)
        labels: { severity: ticket }
        annotations:
          summary: "Nodes {{ $labels.node }} and {{ $labels.member }} have different states at log index {{ printf \"%.0f\" $value }}. Keep their data directories."
          manual: docs/operating/alerts.md#holdfastnodesdiffer

      - alert: HoldfastNodeNotCompared
        expr: >-
          holdfast_raft_has_leader == 1
          and on (job, cluster) count by (job, cluster) (holdfast_raft_has_leader == 1) > 1
          unless on (job, cluster, node, instance) (changes(holdfast_digest_agreed_index[5m]) > 0 or holdfast_digest_differs_index)
        for: 15m
        labels: { severity: ticket }
        annotations:
          summary: "Node {{ $labels.node }} compares its state with that of no other node."
          manual: docs/operating/alerts.md#holdfastnodenotcompared

      - alert: HoldfastNodeAlarm
        expr: holdfast_other_alarms > 0
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "Node {{ $labels.node }} has an alarm that only `holdfast status` explains."
          manual: docs/operating/alerts.md#holdfastnodealarm

      - alert: HoldfastLeaderChanges
        expr: max by (job, cluster) (increase(holdfast_raft_term[10m])) > 3
        labels: { severity: ticket }
        annotations:
          summary: "The cluster held more than three elections in ten minutes."
          manual: docs/operating/alerts.md#holdfastleaderchanges

      - alert: HoldfastStrandedUnits
        expr: max by (job, cluster) (holdfast_stranded_units) > 0
        for: 30s
        labels: { severity: ticket }
        annotations:
          summary: "{{ $value }} units are in slices of unreachable nodes, and the leader has not reclaimed them."
          manual: docs/operating/alerts.md#holdfaststrandedunits

      - alert: HoldfastUnitsDoNotAddUp
        expr: holdfast_stock_units != holdfast_pool_units + holdfast_slice_units + holdfast_held_units + holdfast_confirmed_units
        labels: { severity: ticket }
        annotations:
          summary: "The units of {{ $labels.sku }} do not add up on node {{ $labels.node }}. Close the SKU and keep the data directories."
          manual: docs/operating/alerts.md#holdfastunitsdonotaddup

      # One defect can raise both causes on every node. Their tickets name the nodes and SKUs.
      - record: holdfast:wrong_state
        expr: >-
          group by (job, cluster, cause) (label_replace(last_over_time(ALERTS{alertstate="firing",
            alertname=~"Holdfast(NodesDiffer|UnitsDoNotAddUp)"
          }[1m]), "cause", "$1", "alertname", "(.*)"))

      - alert: HoldfastStateWrong
        expr: group by (job, cluster) (holdfast:wrong_state)
        labels: { severity: page }
        annotations:
          summary: >-
            Units may be oversold or lost:
            {{- range printf "holdfast:wrong_state{job=%q,cluster=%q}" $labels.job $labels.cluster | query | sortByLabel "cause" }}
            {{ .Labels.cause }}{{ end }}. Keep the data directories.
          manual: docs/operating/alerts.md#holdfaststatewrong

      - alert: HoldfastExpiryLag
        expr: max by (job, cluster) (holdfast_expiry_lag_seconds) > 5
        for: 30s
        labels: { severity: ticket }
        annotations:
          summary: "Units of expired holds return to sale {{ $value }} s late."
          manual: docs/operating/alerts.md#holdfastexpirylag

      - alert: HoldfastDrawWaits
        expr: max by (job, cluster, sku) (holdfast_line_awaits_number) == 1
        for: 15m
        labels: { severity: page }
        annotations:
          summary: "The raffle of {{ $labels.sku }} waits for its number, and nobody is served."
          manual: docs/operating/alerts.md#holdfastdrawwaits

      - alert: HoldfastSalePaused
        expr: max by (job, cluster) (holdfast_longest_pause_seconds) >= 3600
        labels: { severity: ticket }
        annotations:
          summary: "A sale has been paused for an hour."
          manual: docs/operating/alerts.md#holdfastsalepaused

      - alert: HoldfastCallOffUnfinished
        expr: max by (job, cluster) (holdfast_call_offs{state=~"undecided|stuck"}) > 0
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "A sale is called off, but its buyers get no refunds."
          manual: docs/operating/alerts.md#holdfastcalloffunfinished

      - alert: HoldfastMemberLags
        # `exported_node` is the member that lags; `node` is the leader, which reports it.
        expr: max by (job, cluster, exported_node) (holdfast_raft_member_lag_seconds) > 30
        for: 1m
        labels: { severity: ticket }
        annotations:
          summary: "Node {{ $labels.exported_node }} is {{ $value | humanizeDuration }} behind the leader."
          manual: docs/operating/alerts.md#holdfastmemberlags

      - alert: HoldfastSlowCommits
        expr: histogram_quantile(0.99, sum by (job, cluster, le, node, instance) (rate(holdfast_commit_seconds_bucket[1m]))) > 0.25
        for: 1m
        labels: { severity: ticket }
        annotations:
          summary: "Commits of node {{ $labels.node }} are slow: the 99th percentile is {{ $value }} s."
          manual: docs/operating/alerts.md#holdfastslowcommits

      - alert: HoldfastSlowSyncs
        expr: holdfast_log_sync_seconds > 0.05
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "A sync of the log takes {{ $value | humanizeDuration }} on node {{ $labels.node }}."
          manual: docs/operating/alerts.md#holdfastslowsyncs

      - alert: HoldfastSlowRoundTrips
        # Only voters count: a standby is meant to be far away.
        expr: >-
          max by (job, cluster, member) (holdfast_round_trip_seconds) > 0.05
          and on (job, cluster, member) holdfast_member_votes == 1
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "A round trip from the leader to node {{ $labels.member }} takes {{ $value | humanizeDuration }}."
          manual: docs/operating/alerts.md#holdfastslowroundtrips

      - alert: HoldfastOverloaded
        expr: |
          sum by (job, cluster, node, instance) (rate(holdfast_problems_total{type="overloaded"}[1m])) > 1
          or sum by (job, cluster, node, instance) (rate(holdfast_connections_shed_total[1m])) > 1
        for: 1m
        labels: { severity: ticket }
        annotations:
          summary: "Node {{ $labels.node }} is overloaded and refuses {{ $value }} requests a second."
          manual: docs/operating/alerts.md#holdfastoverloaded

      - alert: HoldfastCallersClock
        expr: sum by (job, cluster) (rate(holdfast_problems_total{type="apply-before-passed"}[5m])) > 0.1
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $value }} requests a second arrive after their Apply-Before: a caller's clock is wrong, or it sends seconds."
          manual: docs/operating/alerts.md#holdfastcallersclock

      - alert: HoldfastOutcomesUnknown
        expr: sum by (job, cluster) (rate(holdfast_problems_total{type="outcome-unknown"}[5m])) > 0.1
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "The cluster answers outcome-unknown {{ $value }} times a second: commits are lost or slow."
          manual: docs/operating/alerts.md#holdfastoutcomesunknown

      - alert: HoldfastDefects
        expr: sum by (job, cluster, node, instance) (increase(holdfast_problems_total{type="internal"}[10m])) > 0
        labels: { severity: ticket }
        annotations:
          summary: "Node {{ $labels.node }} answered with an internal error. Its log has the details."
          manual: docs/operating/alerts.md#holdfastdefects

      - alert: HoldfastReclaims
        expr: sum by (job, cluster, node, instance) (increase(holdfast_sessions_opened_total[10m])) > 3
        labels: { severity: ticket }
        annotations:
          summary: "Node {{ $labels.node }} opened {{ $value }} sessions in ten minutes: it keeps stalling or restarting."
          manual: docs/operating/alerts.md#holdfastreclaims

      - alert: HoldfastCapacityNear
        # Releases before 0.4.0 export only the orders, and 0.2.0 not their limit, so the default stands in.
        expr: >-
          max by (job, cluster, capacity) (holdfast_capacity_used / holdfast_capacity_limit) >= 0.8
          or label_replace(
            max by (job, cluster) (holdfast_remembered_orders)
            / (min by (job, cluster) (holdfast_max_orders) or 50000000 * group by (job, cluster) (holdfast_remembered_orders)),
            "capacity", "orders", "", "") >= 0.8
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "The capacity `{{ $labels.capacity }}` is {{ $value | humanizePercentage }} full."
          manual: docs/operating/alerts.md#holdfastcapacitynear

      - alert: HoldfastCapacityFull
        # By the leader, because a node that is behind has old numbers. A full cluster forgets some orders each minute, and fills again.
        expr: >-
          max by (job, cluster, capacity)
          (max_over_time(holdfast_capacity_alarm[1m]) and on (job, cluster, instance) holdfast_raft_is_leader == 1) == 1
        labels: { severity: ticket }
        annotations:
          summary: "Buyers are refused, because the capacity `{{ $labels.capacity }}` is full."
          manual: docs/operating/alerts.md#holdfastcapacityfull

      - alert: HoldfastCertificateExpires
        expr: (holdfast_tls_expiry_timestamp_seconds > 0) - time() < 14 * 86400
        labels: { severity: ticket }
        annotations:
          summary: "The certificate of node {{ $labels.node }} expires in {{ $value | humanizeDuration }}."
          manual: docs/operating/alerts.md#holdfastcertificateexpires

      - alert: HoldfastCertificateExpiresSoon
        # All certificates of `holdfast init` expire together, so no node would be left.
        expr: (holdfast_tls_expiry_timestamp_seconds > 0) - time() < 3 * 86400
        labels: { severity: page }
        annotations:
          summary: "The certificate of node {{ $labels.node }} expires in {{ $value | humanizeDuration }}. Callers will refuse the node."
          manual: docs/operating/alerts.md#holdfastcertificateexpiressoon

      - alert: HoldfastCertificateUnusable
        expr: holdfast_tls_files_unusable == 1
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "Node {{ $labels.node }} cannot use its new certificate or key. Repair them before it restarts."
          manual: docs/operating/alerts.md#holdfastcertificateunusable

      - alert: HoldfastClockWrong
        expr: max by (job, cluster, member) (abs(holdfast_clock_offset_seconds)) > 0.5
        for: 1m
        labels: { severity: ticket }
        annotations:
          summary: "The clock of node {{ $labels.member }} is {{ $value }} s from that of a majority."
          manual: docs/operating/alerts.md#holdfastclockwrong

      - alert: HoldfastClocksDisagree
        expr: max by (job, cluster) (holdfast_clocks_disagree) == 1
        for: 1m
        labels: { severity: ticket }
        annotations:
          summary: "No majority of the voters' clocks agrees, so cluster time may be wrong."
          manual: docs/operating/alerts.md#holdfastclocksdisagree

      - alert: HoldfastClusterTimeWrong
        expr: max by (job, cluster) (abs(holdfast_cluster_time_offset_seconds)) > 5
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "Cluster time is {{ $value }} s from the clocks of a majority."
          manual: docs/operating/alerts.md#holdfastclustertimewrong

      - alert: HoldfastTimeUncertain
        expr: holdfast_time_error_seconds > 2 and on (job, cluster, node, instance) holdfast_raft_has_leader == 1
        for: 1m
        labels: { severity: ticket }
        annotations:
          summary: "Node {{ $labels.node }} knows cluster time only to within {{ $value }} s."
          manual: docs/operating/alerts.md#holdfasttimeuncertain

      - alert: HoldfastHistoryMissing
        expr: holdfast_history_missing_entries > 0 and deriv(holdfast_history_missing_entries[2m]) >= 0
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "Node {{ $labels.node }} lacks history of orders, and gets it from no other node."
          manual: docs/operating/alerts.md#holdfasthistorymissing

      - alert: HoldfastDamageSetAside
        expr: holdfast_damaged_files > 0
        labels: { severity: ticket }
        annotations:
          summary: "Node {{ $labels.node }} found damaged data."
          manual: docs/operating/alerts.md#holdfastdamagesetaside

      - alert: HoldfastBackupBehind
        # A continuous backup reports every 30 seconds. A cluster that commits nothing records none, and has paged already. So have full
        # disks, which a local backup may share.
        expr: >-
          time() - max by (job, cluster) (holdfast_last_backup_timestamp_seconds) > 300
          unless on (job, cluster) (holdfast:stops_commits or holdfast:disks_full)
        for: 2m
        labels: { severity: page }
        annotations:
          summary: "The continuous backup has stopped: a disaster would lose the newest orders."
          manual: docs/operating/alerts.md#holdfastbackupbehind

      - alert: HoldfastBackupStale
        # The time is 0 before the first backup.
        expr: time() - max by (job, cluster) (holdfast_last_backup_timestamp_seconds) > 26 * 3600
        for: 1h
        labels: { severity: ticket }
        annotations:
          summary: "The cluster knows of no backup in the last 26 hours."
          manual: docs/operating/alerts.md#holdfastbackupstale

      - alert: HoldfastBackupFollowerBehind
        # Each program says itself when its work is overdue. HoldfastBackupBehind pages if no backup is left.
        expr: time() > max by (job, cluster, name) (holdfast_monitor_due_timestamp_seconds{kind="backup-log"})
        for: 2m
        labels: { severity: ticket }
        annotations:
          summary: "The continuous backup {{ $labels.name }} has stopped or fallen behind."
          manual: docs/operating/alerts.md#holdfastbackupfollowerbehind

      - alert: HoldfastBackupBaseOld
        expr: time() > max by (job, cluster, name) (holdfast_monitor_due_timestamp_seconds{kind="backup-base"})
        for: 2m
        labels: { severity: ticket }
        annotations:
          summary: "The continuous backup {{ $labels.name }} gets no new base."
          manual: docs/operating/alerts.md#holdfastbackupbaseold

      - alert: HoldfastBackupDamaged
        expr: time() > max by (job, cluster, name) (holdfast_monitor_due_timestamp_seconds{kind="backup-check"})
        for: 2m
        labels: { severity: ticket }
        annotations:
          summary: "The folder of the backup {{ $labels.name }} has lost a part, or is no longer checked."
          manual: docs/operating/alerts.md#holdfastbackupdamaged

      - alert: HoldfastOffsiteBehind
        expr: >-
          time() > max by (job, cluster, name) (holdfast_monitor_due_timestamp_seconds{kind="offsite"})
          unless on (job, cluster) (holdfast:stops_commits or ALERTS{alertname="HoldfastBackupBehind"})
        for: 2m
        labels: { severity: page }
        annotations:
          summary: "The copy {{ $labels.name }} of the backup at another site is old."
          manual: docs/operating/alerts.md#holdfastoffsitebehind

      - alert: HoldfastWebhookBehind
        expr: >-
          time() > max by (job, cluster, name) (holdfast_monitor_due_timestamp_seconds{kind="webhook"})
          unless on (job, cluster) holdfast:stops_commits
        for: 2m
        labels: { severity: page }
        annotations:
          summary: "The webhook sender {{ $labels.name }} is dead or behind: its receiver lacks events."
          manual: docs/operating/alerts.md#holdfastwebhookbehind

      - alert: HoldfastNotScrubbed
        expr: holdfast_unscrubbed_seconds > 14 * 86400
        labels: { severity: ticket }
        annotations:
          summary: "The part `{{ $labels.part }}` of node {{ $labels.node }} may still have texts that were erased {{ $value | humanizeDuration }} ago."
          manual: docs/operating/alerts.md#holdfastnotscrubbed

      - alert: HoldfastVersionsDiffer
        # Releases before 0.5.0 export no version, and count as one.
        expr: >-
          count by (job, cluster) (group by (job, cluster, version) (holdfast_build_info or ignoring (version) holdfast_ready)) > 1
        for: 1h
        labels: { severity: ticket }
        annotations:
          summary: "The nodes have run different versions for an hour."
          manual: docs/operating/alerts.md#holdfastversionsdiffer

      - alert: HoldfastLevelUnsafe
        expr: max by (job, cluster) (holdfast_level) < 16
        for: 1d
        labels: { severity: ticket }
        annotations:
          summary: "The upgrade has not finished for a day: the cluster still follows the rules of level {{ $value }}."
          manual: docs/operating/alerts.md#holdfastlevelunsafe

      - alert: HoldfastMemoryLow
        expr: holdfast_memory_free_bytes < process_resident_memory_bytes / 2 or holdfast_memory_free_bytes and holdfast_memory_fill_ratio >= 0.8
        for: 1m
        labels: { severity: ticket }
        annotations:
          summary: "Node {{ $labels.node }} has only {{ $value | humanize1024 }}B of memory left. New orders may stop soon."
          manual: docs/operating/alerts.md#holdfastmemorylow

      - alert: HoldfastFileDescriptorsLow
        # A node reserves 512 for its files and peers. Other programs export these metrics too.
        expr: (process_open_fds + 512) / process_max_fds > 0.8 and holdfast_ready
        for: 1m
        labels: { severity: ticket }
        annotations:
          summary: "Node {{ $labels.node }} uses or reserves {{ $value | humanizePercentage }} of its file descriptors."
          manual: docs/operating/alerts.md#holdfastfiledescriptorslow

      - alert: HoldfastDiskFilling
        expr: holdfast_disk_free_bytes < holdfast_disk_used_bytes / 2
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "The disk of node {{ $labels.node }} is filling up: {{ $value }} bytes are free. A full disk stops the node."
          manual: docs/operating/alerts.md#holdfastdiskfilling

      - alert: HoldfastDiskFullSoon
        expr: >-
          predict_linear(holdfast_disk_free_bytes[30m], 4 * 3600) < holdfast_disk_reserve_bytes
          unless on (job, cluster) (holdfast:stops_commits or holdfast:disks_full)
        for: 10m
        labels: { severity: page }
        annotations:
          summary: "At this rate the disk of node {{ $labels.node }} is nearly full within four hours."
          manual: docs/operating/alerts.md#holdfastdiskfullsoon

      - alert: HoldfastOrdersStopped
        expr: max by (job, cluster) (holdfast_disk_orders_stopped == 1 or holdfast_memory_orders_stopped == 1)
        labels: { severity: ticket }
        annotations:
          summary: "New orders are refused, because disks or memory are nearly full."
          manual: docs/operating/alerts.md#holdfastordersstopped
