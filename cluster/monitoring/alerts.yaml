# Prometheus alerting rules for a journeyd cluster. Load them with `rule_files: [alerts.yaml]`, and scrape the nodes
# with `job_name: journeyd`. Each rule links to its runbook in docs/runbooks.md.
# Page the on-call engineer for `critical` alerts. Handle `warning` alerts during working hours.
# alerts_test.yaml checks that every rule fires, and that none fires on a healthy cluster.
groups:
  # The ten alerts that every installation needs.
  - name: journeyd-essential
    rules:
      - alert: NodeDown
        expr: up{job="journeyd"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} is down or unreachable"
          runbook_url: docs/runbooks.md#nodedown
      - alert: NodeNotReady
        expr: journey_ready == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} is running but not ready to serve"
          runbook_url: docs/runbooks.md#nodenotready
      - alert: LeaderlessPartition
        expr: raft_leaderless_partitions > 0
        for: 5s
        labels: { severity: critical }
        annotations:
          summary: "Partitions without a leader, as seen by {{ $labels.instance }}: {{ $value }}. Their customers are unavailable"
          runbook_url: docs/runbooks.md#leaderlesspartition
      - alert: MessagesStalled
        expr: max by (job, channel, priority) (journey_oldest_overdue_message_seconds) > 120
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.priority }} messages on {{ $labels.channel }} do not leave"
          runbook_url: docs/runbooks.md#messagesstalled
      - alert: SenderRejected
        expr: |
          sum by (job, connector, class)
            (increase(journey_connector_attempts_total{class=~"unauthorized|forbidden|blocked"}[30m])) > 0
        labels: { severity: warning }
        annotations:
          summary: "The endpoint of connector {{ $labels.connector }} rejects the sender ({{ $labels.class }})"
          runbook_url: docs/runbooks.md#senderrejected
      - alert: SafetyBrakeEngaged
        expr: max by (job, definition) (journey_safety_brake_engaged) == 1
        labels: { severity: critical }
        annotations:
          summary: "Journey {{ $labels.definition }} is paused because of too many bounces or complaints"
          runbook_url: docs/runbooks.md#safetybrakeengaged
      - alert: DiskLow
        expr: store_disk_state{state="low"} == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Free disk space on {{ $labels.instance }} is below the `disk.low` threshold"
          runbook_url: docs/runbooks.md#disklow
      - alert: BackupMissing
        expr: max by (job) (journey_backup_last_success_timestamp_seconds) == 0
        for: 1d
        labels: { severity: warning }
        annotations:
          summary: "The cluster has never been backed up"
          runbook_url: docs/runbooks.md#backupmissing
      - alert: BackupFailed
        expr: sum by (job) (increase(journey_backup_failures_total[30m])) > 0
        labels: { severity: warning }
        annotations:
          summary: "A backup has failed in the last 30 minutes"
          runbook_url: docs/runbooks.md#backupfailed
      - alert: RestoreLogBehind
        expr: journey_restore_log_behind_seconds > 300
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} does not write the restore log, so a restore would undo recent opt-outs"
          runbook_url: docs/runbooks.md#restorelogbehind
  # The other groups are advanced. They find the causes earlier, mostly in larger clusters.
  - name: journeyd-serving
    rules:
      - alert: PartitionStalled
        expr: raft_stalled_partitions > 0
        for: 10s
        labels: { severity: critical }
        annotations:
          summary: "A component on {{ $labels.instance }} has pending work but makes no progress"
          runbook_url: docs/runbooks.md#partitionstalled
      - alert: ReplicaStopped
        expr: raft_stopped_replicas > 0
        labels: { severity: critical }
        annotations:
          summary: "Replicas on {{ $labels.instance }} that stopped after a fatal error: {{ $value }}"
          runbook_url: docs/runbooks.md#replicastopped
      - alert: MetaNoQuorum
        expr: max by (job) (meta_has_leader) == 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "The metadata group has no leader. Publishes, joins and replica moves are blocked"
          runbook_url: docs/runbooks.md#metanoquorum
      - alert: EventsRefused
        expr: |
          sum by (job) (rate(journey_shed_total[5m]))
            / (sum by (job) (rate(journey_shed_total[5m])) + sum by (job) (rate(journey_events_accepted_total[5m]))) > 0.01
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value | humanizePercentage }} of events are rejected because of overload or low disk space"
          runbook_url: docs/runbooks.md#eventsrefused
      - alert: HotCustomer
        expr: sum by (job) (rate(journey_hot_customer_rejections_total[5m])) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Events for one customer exceed the per-customer limit and are rejected"
          runbook_url: docs/runbooks.md#hotcustomer
      - alert: ConnectionsRefused
        expr: increase(journey_connections_closed_total{reason="refused"}[5m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is refusing connections on port {{ $labels.port }} because its connection limit is reached"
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
          summary: "Timers are firing late or not at all"
          runbook_url: docs/runbooks.md#timersoverdue
      - alert: TimersHeld
        expr: journey_timers_held == 1
        labels: { severity: critical }
        annotations:
          summary: "Timers on {{ $labels.instance }} are held because its clock jumped by more than a day"
          runbook_url: docs/runbooks.md#timersheld
      - alert: DeadLettersOld
        expr: max by (job) (dlq_oldest_age_seconds) > 900
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The oldest dead letter has been waiting for {{ $value | humanizeDuration }}"
          runbook_url: docs/runbooks.md#deadlettersold
      - alert: QueueStopped
        expr: sum by (job) (journey_stopped_queues) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Delivery queues that stopped because the dead-letter queue is full: {{ $value }}"
          runbook_url: docs/runbooks.md#queuestopped
      - alert: NobodyDelivers
        expr: |
          sum by (job) (journey_effects_ready{kind!="task"}) > 0
            and sum by (job) (rate(journey_effects_handed_over_total[10m])) == 0
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "No worker is taking effects. Pending effects: {{ $value }}"
          runbook_url: docs/runbooks.md#nobodydelivers
      # People can complete tasks in the console without a worker, so open tasks are only a warning.
      - alert: NobodyDelivers
        expr: |
          sum by (job) (journey_effects_ready{kind="task"}) > 0
            and sum by (job) (rate(journey_effects_handed_over_total[10m])) == 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "No worker is taking tasks. Pending tasks: {{ $value }}"
          runbook_url: docs/runbooks.md#nobodydelivers
      - alert: ConnectorHeldBack
        expr: journey_connector_breaker{state="closed"} == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The circuit breaker of connector {{ $labels.connector }} is open because its endpoint keeps failing"
          runbook_url: docs/runbooks.md#connectorheldback
      - alert: SenderBlocked
        expr: sum by (job, cause) (increase(journey_sender_rejections_total[30m])) > 0
        labels: { severity: warning }
        annotations:
          summary: "Receipts blame the sender for messages that did not arrive ({{ $labels.cause }})"
          runbook_url: docs/runbooks.md#senderblocked
      - alert: InstancesParked
        expr: sum by (job) (increase(journey_parked_total[15m])) > 10
        labels: { severity: warning }
        annotations:
          summary: "Instances parked at a failed step in the last 15 minutes: {{ $value | humanize }}"
          runbook_url: docs/runbooks.md#instancesparked
      - alert: CommandsQuarantined
        expr: sum by (job) (increase(journey_quarantined_total[15m])) > 0
        labels: { severity: warning }
        annotations:
          summary: "A command was quarantined after an internal error"
          runbook_url: docs/runbooks.md#commandsquarantined

  - name: journeyd-replication
    rules:
      - alert: UnderReplicated
        expr: sum by (job) (raft_under_replicated_partitions) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Under-replicated partitions: {{ $value }}. Fault tolerance is reduced"
          runbook_url: docs/runbooks.md#underreplicated
      - alert: ReplicaDivergence
        expr: sum by (job) (raft_differing_replicas) > 0
        labels: { severity: critical }
        annotations:
          summary: "Replicas that have diverged from their leader: {{ $value }}. A failover could change what customers receive"
          runbook_url: docs/runbooks.md#replicadivergence
      - alert: SlowProposals
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(raft_proposal_duration_seconds_bucket[5m]))) > 0.25
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The p99 write latency on {{ $labels.instance }} is {{ $value | humanizeDuration }}"
          runbook_url: docs/runbooks.md#slowproposals
      - alert: ApplyLagGrows
        expr: raft_apply_lag_entries > 1000 and deriv(raft_apply_lag_entries[5m]) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The apply lag on {{ $labels.instance }} is growing: {{ $value }} log entries"
          runbook_url: docs/runbooks.md#applylaggrows
      - alert: LeadersKeepChanging
        expr: max by (job) (increase(raft_leader_changes_total[1m])) > 10
        for: 3m
        labels: { severity: warning }
        annotations:
          summary: "Partition leaders are changing frequently. Each change briefly delays requests"
          runbook_url: docs/runbooks.md#leaderskeepchanging
      - alert: RebalanceStalled
        expr: |
          max by (job) (min_over_time(rebalance_moves_in_progress[30m])) > 0
            and max by (job) (changes(cluster_map_version[30m])) == 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "Partitions with a replica move in progress: {{ $value }}. No move has advanced for 30 minutes"
          runbook_url: docs/runbooks.md#rebalancestalled
      - alert: SlotMoveStalled
        expr: max by (job) (resize_move_step_age_seconds) > 60
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "A slot move has stalled. Requests for the customers of these slots may be rejected"
          runbook_url: docs/runbooks.md#slotmovestalled
      - alert: VersionSkew
        expr: count by (job) (count by (job, version) (build_info{job="journeyd"})) > 1
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "Nodes have been running different versions for an hour. An upgrade is incomplete"
          runbook_url: docs/runbooks.md#versionskew

  - name: journeyd-machine
    rules:
      - alert: DiskFull
        expr: store_disk_state{state=~"high|critical"} == 1
        labels: { severity: critical }
        annotations:
          summary: "The disk of {{ $labels.instance }} is almost full. New events are rejected"
          runbook_url: docs/runbooks.md#diskfull
      - alert: SlowFlushes
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(store_flush_duration_seconds_bucket[5m]))) > 0.05
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The p99 fsync latency on {{ $labels.instance }} is {{ $value | humanizeDuration }}"
          runbook_url: docs/runbooks.md#slowflushes
      - alert: WritesBehind
        expr: journey_unwritten_bytes / journey_resident_bytes_max > 0.85 or raft_snapshot_age_seconds > 900
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Checkpoints on {{ $labels.instance }} cannot keep up with changes to customers"
          runbook_url: docs/runbooks.md#writesbehind
      - alert: ClockSkew
        expr: abs(journey_clock_skew_seconds) > 0.5
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The clock of {{ $labels.instance }} differs from the majority of nodes by {{ $value | humanizeDuration }}"
          runbook_url: docs/runbooks.md#clockskew
      - alert: PeopleFail
        expr: max by (job, kind) (journey_changes{kind=~"failure|stall"}) > 0
        labels: { severity: warning }
        annotations:
          summary: "More customers than in previous weeks hit a {{ $labels.kind }}. Run `journeyctl discover changes` for details"
          runbook_url: docs/runbooks.md#peoplefail
      - alert: BackupOld
        expr: |
          max by (job) (journey_backup_last_success_timestamp_seconds) > 0
            and time() - max by (job) (journey_backup_last_success_timestamp_seconds) > 2 * 86400
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "No backup has succeeded for two days. The last successful backup started at {{ $value | humanizeTimestamp }}"
          runbook_url: docs/runbooks.md#backupold
      - alert: RestoreHeld
        expr: max by (job) (journey_restore_held) == 1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "The cluster is held after a restore and sends no messages"
          runbook_url: docs/runbooks.md#restoreheld
      - alert: SourceStopped
        expr: |
          max by (job, source) (journey_source_state{state=~"failing|waiting"}) == 1
            unless max by (job, source) (journey_source_state{state="reading"}) == 1
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "No node is reading source {{ $labels.source }}"
          runbook_url: docs/runbooks.md#sourcestopped
      - alert: SourceHeldBack
        expr: max by (job, source) (journey_source_held_back_seconds) > 300
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "An open transaction has blocked source {{ $labels.source }} for {{ $value | humanizeDuration }}"
          runbook_url: docs/runbooks.md#sourceheldback
      - alert: SourceSetsAside
        expr: sum by (job, source) (increase(journey_source_set_aside_total[15m])) > 0
        labels: { severity: warning }
        annotations:
          summary: "Records from source {{ $labels.source }} were rejected"
          runbook_url: docs/runbooks.md#sourcesetsaside
      - alert: StreamConsumerBehind
        expr: max by (job, workspace, consumer) (journey_stream_consumer_behind) == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "Stream consumer {{ $labels.consumer }} of workspace {{ $labels.workspace }} is behind"
          runbook_url: docs/runbooks.md#streamconsumerbehind
      - alert: HttpEventsRejected
        # Anyone can send with a browser key, so a few rejections are normal for it.
        expr: >-
          sum by (job, sender) (increase(journey_http_rejected_events_total{sender!="browser_key"}[15m])) > 0
          or sum by (job, sender) (increase(journey_http_rejected_events_total{sender="browser_key"}[15m])) > 100
        labels: { severity: warning }
        annotations:
          summary: "Events sent over HTTP ({{ $labels.sender }}) were rejected"
          runbook_url: docs/runbooks.md#httpeventsrejected
      - alert: CertificateEnds
        expr: journey_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "The TLS certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          runbook_url: docs/runbooks.md#certificateends
      - alert: RuntimeOverloaded
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(journey_runtime_delay_seconds_bucket[5m]))) > 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is short of CPU. The p99 scheduling delay is {{ $value | humanizeDuration }}"
          runbook_url: docs/runbooks.md#runtimeoverloaded
      - alert: LogLinesLost
        expr: increase(journey_log_lines_lost_total[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "Log lines dropped on {{ $labels.instance }} in the last 15 minutes: {{ $value | humanize }}"
          runbook_url: docs/runbooks.md#loglineslost
      - alert: JobRestarted
        expr: increase(journey_job_restarts_total[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "Background job {{ $labels.job_name }} on {{ $labels.instance }} was restarted after a panic"
          runbook_url: docs/runbooks.md#jobrestarted
