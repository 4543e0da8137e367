# Alerts of a journeyd cluster for Prometheus: `rule_files: [alerts.yaml]`, with `job_name: journeyd` where it is scraped.
# Each names its section of docs/runbooks.md. `critical` wakes somebody, `warning` is for the day.
# alerts_test.yaml fires every one of them once and holds them silent on a healthy cluster.
groups:
  - name: journeyd-serving
    rules:
      - alert: NodeDown
        expr: up{job="journeyd"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} does not answer: its process is gone, or nobody reaches it"
          runbook_url: docs/runbooks.md#nodedown
      - alert: NodeNotReady
        expr: journey_ready == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} runs and cannot serve"
          runbook_url: docs/runbooks.md#nodenotready
      - alert: LeaderlessPartition
        expr: raft_leaderless_partitions > 0
        for: 5s
        labels: { severity: critical }
        annotations:
          summary: "partitions without a leader, as {{ $labels.instance }} sees it: {{ $value }}; their customers are not served"
          runbook_url: docs/runbooks.md#leaderlesspartition
      - alert: PartitionStalled
        expr: raft_stalled_partitions > 0
        for: 10s
        labels: { severity: critical }
        annotations:
          summary: "something on {{ $labels.instance }} has work and does not move"
          runbook_url: docs/runbooks.md#partitionstalled
      - alert: ReplicaStopped
        expr: raft_stopped_replicas > 0
        labels: { severity: critical }
        annotations:
          summary: "replicas on {{ $labels.instance }} that have stopped for good: {{ $value }}"
          runbook_url: docs/runbooks.md#replicastopped
      - alert: MetaNoQuorum
        expr: max by (job) (meta_has_leader) == 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "the metadata have no leader: nothing is published, no node joins, no replica moves"
          runbook_url: docs/runbooks.md#metanoquorum
      - alert: EventsRefused
        expr: |
          sum by (job) (rate(journey_shed_total[5m]))
            / (sum by (job) (rate(journey_shed_total[5m])) + sum by (job) (rate(journey_events_accepted_total[5m]))) > 0.01
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value | humanizePercentage }} of the events are refused for load or disk"
          runbook_url: docs/runbooks.md#eventsrefused
      - alert: HotCustomer
        expr: sum by (job) (rate(journey_hot_customer_rejections_total[5m])) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "a single customer sends more than one customer may: what is too much is refused"
          runbook_url: docs/runbooks.md#hotcustomer
      - alert: ConnectionsRefused
        expr: increase(journey_connections_closed_total{reason="refused"}[5m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} refuses connections at its port {{ $labels.port }}: all that may be open are in use"
          runbook_url: docs/runbooks.md#connectionsrefused

  - name: journeyd-journeys
    rules:
      - alert: TimersOverdue
        expr: |
          histogram_quantile(0.99, sum by (job, le) (rate(journey_timer_lateness_seconds_bucket[2m]))) > 5
            or sum by (job) (journey_timers_overdue{bucket!~".*ms|[15]s"}) > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "timers fire late, or do not fire"
          runbook_url: docs/runbooks.md#timersoverdue
      - alert: TimersHeld
        expr: journey_timers_held == 1
        labels: { severity: critical }
        annotations:
          summary: "no timer fires on {{ $labels.instance }}: its clock went ahead by more than a day"
          runbook_url: docs/runbooks.md#timersheld
      - alert: DeadLettersOld
        expr: max by (job) (dlq_oldest_age_seconds) > 900
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "a message, call or task failed for good and nobody has looked at it for {{ $value | humanizeDuration }}"
          runbook_url: docs/runbooks.md#deadlettersold
      - alert: QueueStopped
        expr: sum by (job) (journey_stopped_queues) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "queues that stand still because the dead letters take all of their room: {{ $value }}"
          runbook_url: docs/runbooks.md#queuestopped
      - alert: NobodyDelivers
        expr: |
          sum by (job) (journey_effects_offered) > 0
            and sum by (job) (rate(journey_effects_handed_over_total[10m])) == 0
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "nobody takes any message, call or task; waiting: {{ $value }}"
          runbook_url: docs/runbooks.md#nobodydelivers
      - alert: ConnectorHeldBack
        expr: journey_connector_breaker{state="closed"} == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "the endpoint of connector {{ $labels.connector }} keeps failing: what is for it waits"
          runbook_url: docs/runbooks.md#connectorheldback
      - alert: InstancesParked
        expr: sum by (job) (increase(journey_parked_total[15m])) > 10
        labels: { severity: warning }
        annotations:
          summary: "instances that stopped at a step that failed, within 15 minutes: {{ $value | humanize }}"
          runbook_url: docs/runbooks.md#instancesparked
      - alert: CommandsQuarantined
        expr: sum by (job) (increase(journey_quarantined_total[15m])) > 0
        labels: { severity: warning }
        annotations:
          summary: "deciding a command failed in the node itself: it was set aside, its customer goes on"
          runbook_url: docs/runbooks.md#commandsquarantined

  - name: journeyd-replication
    rules:
      - alert: UnderReplicated
        expr: sum by (job) (raft_under_replicated_partitions) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "partitions with fewer replicas in order than wanted: {{ $value }}; less may be lost than planned"
          runbook_url: docs/runbooks.md#underreplicated
      - alert: ReplicaDivergence
        expr: sum by (job) (raft_differing_replicas) > 0
        labels: { severity: critical }
        annotations:
          summary: "replicas with another state than their leader: {{ $value }}; what customers get depends on who leads"
          runbook_url: docs/runbooks.md#replicadivergence
      - alert: SlowProposals
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(raft_proposal_duration_seconds_bucket[5m]))) > 0.25
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "on {{ $labels.instance }} one write in a hundred takes {{ $value | humanizeDuration }} and more"
          runbook_url: docs/runbooks.md#slowproposals
      - alert: ApplyLagGrows
        expr: raft_apply_lag_entries > 1000 and deriv(raft_apply_lag_entries[5m]) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} applies more slowly than its log grows: {{ $value }} entries wait"
          runbook_url: docs/runbooks.md#applylaggrows
      - alert: LeadersKeepChanging
        expr: max by (job) (increase(raft_leader_changes_total[1m])) > 10
        for: 3m
        labels: { severity: warning }
        annotations:
          summary: "leaders of partitions keep changing: each change costs its customers a moment"
          runbook_url: docs/runbooks.md#leaderskeepchanging
      - alert: RebalanceStalled
        expr: |
          max by (job) (min_over_time(rebalance_moves_in_progress[30m])) > 0
            and max by (job) (changes(cluster_map_version[30m])) == 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "partitions with a replica on the move: {{ $value }}; nothing has come further for 30 minutes"
          runbook_url: docs/runbooks.md#rebalancestalled
      - alert: VersionSkew
        expr: count by (job) (count by (job, version) (build_info{job="journeyd"})) > 1
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "the nodes have run different releases for an hour: an upgrade was not finished"
          runbook_url: docs/runbooks.md#versionskew

  - name: journeyd-machine
    rules:
      - alert: DiskLow
        expr: store_disk_state{state="low"} == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "the disk of {{ $labels.instance }} is below its mark `low`"
          runbook_url: docs/runbooks.md#disklow
      - alert: DiskFull
        expr: store_disk_state{state=~"high|critical"} == 1
        labels: { severity: critical }
        annotations:
          summary: "the disk of {{ $labels.instance }} is nearly full: new events are refused"
          runbook_url: docs/runbooks.md#diskfull
      - alert: SlowFlushes
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(store_flush_duration_seconds_bucket[5m]))) > 0.05
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "the disk of {{ $labels.instance }} takes {{ $value | humanizeDuration }} for one flush in a hundred"
          runbook_url: docs/runbooks.md#slowflushes
      - alert: WritesBehind
        expr: journey_unwritten_bytes / journey_resident_bytes_max > 0.85 or raft_snapshot_age_seconds > 900
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} writes customers to its disk more slowly than they change"
          runbook_url: docs/runbooks.md#writesbehind
      - alert: ClockSkew
        expr: abs(journey_clock_skew_seconds) > 0.5
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "the clock of {{ $labels.instance }} is wrong by {{ $value | humanizeDuration }}, by those of most nodes"
          runbook_url: docs/runbooks.md#clockskew
      - alert: PeopleFail
        expr: max by (job, kind) (journey_changes{kind=~"failure|stall"}) > 0
        labels: { severity: warning }
        annotations:
          summary: "more people than in the weeks before meet a {{ $labels.kind }}; `journeyctl discover changes` says where"
          runbook_url: docs/runbooks.md#peoplefail
      - alert: BackupOld
        expr: |
          max by (job) (journey_backup_last_success_timestamp_seconds) > 0
            and time() - max by (job) (journey_backup_last_success_timestamp_seconds) > 2 * 86400
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "no backup was taken for two days; the last one that succeeded is {{ $value | humanizeTimestamp }}"
          runbook_url: docs/runbooks.md#backupold
      - alert: SourceStopped
        expr: |
          max by (job, source) (journey_source_state{state=~"failing|waiting"}) == 1
            unless max by (job, source) (journey_source_state{state="reading"}) == 1
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "no node reads the source {{ $labels.source }}"
          runbook_url: docs/runbooks.md#sourcestopped
      - alert: SourceSetsAside
        expr: sum by (job, source) (increase(journey_source_set_aside_total[15m])) > 0
        labels: { severity: warning }
        annotations:
          summary: "records of the source {{ $labels.source }} gave no events"
          runbook_url: docs/runbooks.md#sourcesetsaside
      - alert: CertificateEnds
        expr: journey_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "the certificate of {{ $labels.instance }} ends in {{ $value | humanizeDuration }}"
          runbook_url: docs/runbooks.md#certificateends
      - alert: RuntimeOverloaded
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(journey_runtime_delay_seconds_bucket[5m]))) > 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has more to do than its processors can: work waits {{ $value | humanizeDuration }}"
          runbook_url: docs/runbooks.md#runtimeoverloaded
      - alert: LogLinesLost
        expr: increase(journey_log_lines_lost_total[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} could not write lines of its log: {{ $value | humanize }} within 15 minutes"
          runbook_url: docs/runbooks.md#loglineslost
