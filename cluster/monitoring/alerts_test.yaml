# Run with `promtool test rules alerts_test.yaml`. No alert fires on a healthy cluster, and each fires on its own metrics.
rule_files: [alerts.yaml]
evaluation_interval: 1m
tests:
  - name: a healthy cluster
    interval: 1m
    input_series:
      - { series: 'up{job="journeyd",instance="n1"}', values: '1x90' }
      - { series: 'journey_ready{job="journeyd",instance="n1"}', values: '1x90' }
      - { series: 'raft_leaderless_partitions{job="journeyd",instance="n1"}', values: '0x90' }
      - { series: 'raft_stalled_partitions{job="journeyd",instance="n1"}', values: '0x90' }
      - { series: 'raft_stopped_replicas{job="journeyd",instance="n1"}', values: '0x90' }
      - { series: 'meta_has_leader{job="journeyd",instance="n1"}', values: '1x90' }
      - { series: 'journey_changes{job="journeyd",instance="n1",kind="failure"}', values: '0x90' }
      - { series: 'journey_shed_total{job="journeyd",instance="n1",cause="PARTITION_BUSY"}', values: '0x90' }
      - { series: 'journey_events_accepted_total{job="journeyd",instance="n1"}', values: '0+3000x90' }
      - { series: 'journey_hot_customer_rejections_total{job="journeyd",instance="n1"}', values: '0x90' }
      - { series: 'journey_connections_closed_total{job="journeyd",instance="n1",port="api",reason="refused"}', values: '0x90' }
      - { series: 'journey_connections_closed_total{job="journeyd",instance="n1",port="api",reason="idle"}', values: '0+1x90' }
      - { series: 'journey_timers_overdue{job="journeyd",instance="n1",bucket="500ms"}', values: '3x90' }
      - { series: 'journey_timers_overdue{job="journeyd",instance="n1",bucket="5s"}', values: '1x90' }
      - { series: 'journey_timers_overdue{job="journeyd",instance="n1",bucket="10s"}', values: '0x90' }
      - { series: 'journey_timer_lateness_seconds_bucket{job="journeyd",instance="n1",le="5"}', values: '0+100x90' }
      - { series: 'journey_timer_lateness_seconds_bucket{job="journeyd",instance="n1",le="+Inf"}', values: '0+100x90' }
      - { series: 'journey_timers_held{job="journeyd",instance="n1"}', values: '0x90' }
      - { series: 'dlq_oldest_age_seconds{job="journeyd",instance="n1"}', values: '0x90' }
      - { series: 'journey_stopped_queues{job="journeyd",instance="n1"}', values: '0x90' }
      - { series: 'journey_effects_ready{job="journeyd",instance="n1",kind="message"}', values: '5x90' }
      - { series: 'journey_effects_ready{job="journeyd",instance="n1",kind="task"}', values: '5x90' }
      - { series: 'journey_effects_handed_over_total{job="journeyd",instance="n1"}', values: '0+100x90' }
      - { series: 'journey_connector_breaker{job="journeyd",instance="n1",connector="crm",state="closed"}', values: '1x90' }
      - { series: 'journey_connector_breaker{job="journeyd",instance="n1",connector="crm",state="open"}', values: '0x90' }
      - { series: 'journey_safety_brake_engaged{job="journeyd",instance="n1",definition="news"}', values: '0x90' }
      - { series: 'journey_parked_total{job="journeyd",instance="n1"}', values: '3x90' }
      - { series: 'journey_quarantined_total{job="journeyd",instance="n1"}', values: '1x90' }
      - { series: 'raft_under_replicated_partitions{job="journeyd",instance="n1"}', values: '0x90' }
      - { series: 'raft_differing_replicas{job="journeyd",instance="n1"}', values: '0x90' }
      - { series: 'raft_proposal_duration_seconds_bucket{job="journeyd",instance="n1",le="0.05"}', values: '0+100x90' }
      - { series: 'raft_proposal_duration_seconds_bucket{job="journeyd",instance="n1",le="+Inf"}', values: '0+100x90' }
      - { series: 'raft_apply_lag_entries{job="journeyd",instance="n1"}', values: '9x90' }
      - { series: 'raft_leader_changes_total{job="journeyd",instance="n1"}', values: '0 0 0 6x90' }
      - { series: 'resize_move_step_age_seconds{job="journeyd",instance="n1"}', values: '0x90' }
      - { series: 'rebalance_moves_in_progress{job="journeyd",instance="n1"}', values: '0x90' }
      - { series: 'cluster_map_version{job="journeyd",instance="n1"}', values: '73x90' }
      - { series: 'build_info{job="journeyd",instance="n1",version="0.1.0"}', values: '1x90' }
      - { series: 'store_disk_state{job="journeyd",instance="n1",state="ok"}', values: '1x90' }
      - { series: 'store_disk_state{job="journeyd",instance="n1",state="low"}', values: '0x90' }
      - { series: 'store_disk_state{job="journeyd",instance="n1",state="high"}', values: '0x90' }
      - { series: 'store_disk_state{job="journeyd",instance="n1",state="critical"}', values: '0x90' }
      - { series: 'store_flush_duration_seconds_bucket{job="journeyd",instance="n1",le="0.01"}', values: '0+100x90' }
      - { series: 'store_flush_duration_seconds_bucket{job="journeyd",instance="n1",le="+Inf"}', values: '0+100x90' }
      - { series: 'journey_unwritten_bytes{job="journeyd",instance="n1"}', values: '100x90' }
      - { series: 'journey_resident_bytes_max{job="journeyd",instance="n1"}', values: '1000x90' }
      - { series: 'raft_snapshot_age_seconds{job="journeyd",instance="n1"}', values: '8x90' }
      - { series: 'journey_clock_skew_seconds{job="journeyd",instance="n1"}', values: '0.01x90' }
      - { series: 'journey_backup_last_success_timestamp_seconds{job="journeyd",instance="n1"}', values: '60x90' }
      - { series: 'journey_backup_failures_total{job="journeyd",instance="n1"}', values: '1x90' }
      - { series: 'journey_restore_held{job="journeyd",instance="n1"}', values: '0x90' }
      - { series: 'journey_certificate_expiry_timestamp_seconds{job="journeyd",instance="n1"}', values: '5000000x90' }
      - { series: 'journey_runtime_delay_seconds_bucket{job="journeyd",instance="n1",le="0.001"}', values: '0+100x90' }
      - { series: 'journey_runtime_delay_seconds_bucket{job="journeyd",instance="n1",le="+Inf"}', values: '0+100x90' }
      - { series: 'journey_log_lines_lost_total{job="journeyd",instance="n1"}', values: '0x90' }
      - { series: 'journey_job_restarts_total{job="journeyd",instance="n1",job_name="usage"}', values: '1x90' }
      - { series: 'journey_source_state{job="journeyd",instance="n1",source="orders",state="reading"}', values: '1x90' }
      - { series: 'journey_source_state{job="journeyd",instance="n1",source="orders",state="failing"}', values: '0x90' }
      - { series: 'journey_source_held_back_seconds{job="journeyd",instance="n1",source="orders"}', values: '60x90' }
      - { series: 'journey_source_set_aside_total{job="journeyd",instance="n1",source="orders"}', values: '2x90' }
      - { series: 'journey_http_rejected_events_total{job="journeyd",instance="n1",sender="server_key"}', values: '2x90' }
      - { series: 'journey_http_rejected_events_total{job="journeyd",instance="n1",sender="browser_key"}', values: '0+5x90' }
    alert_rule_test:
      - { alertname: NodeDown, eval_time: 85m }
      - { alertname: NodeNotReady, eval_time: 85m }
      - { alertname: LeaderlessPartition, eval_time: 85m }
      - { alertname: PartitionStalled, eval_time: 85m }
      - { alertname: ReplicaStopped, eval_time: 85m }
      - { alertname: MetaNoQuorum, eval_time: 85m }
      - { alertname: EventsRefused, eval_time: 85m }
      - { alertname: HotCustomer, eval_time: 85m }
      - { alertname: ConnectionsRefused, eval_time: 85m }
      - { alertname: TimersOverdue, eval_time: 85m }
      - { alertname: TimersHeld, eval_time: 85m }
      - { alertname: DeadLettersOld, eval_time: 85m }
      - { alertname: QueueStopped, eval_time: 85m }
      - { alertname: NobodyDelivers, eval_time: 85m }
      - { alertname: ConnectorHeldBack, eval_time: 85m }
      - { alertname: SenderRejected, eval_time: 85m }
      - { alertname: SenderBlocked, eval_time: 85m }
      - { alertname: MessagesStalled, eval_time: 85m }
      - { alertname: BackupMissing, eval_time: 85m }
      - { alertname: RestoreLogBehind, eval_time: 85m }
      - { alertname: SafetyBrakeEngaged, eval_time: 85m }
      - { alertname: InstancesParked, eval_time: 85m }
      - { alertname: CommandsQuarantined, eval_time: 85m }
      - { alertname: UnderReplicated, eval_time: 85m }
      - { alertname: ReplicaDivergence, eval_time: 85m }
      - { alertname: SlowProposals, eval_time: 85m }
      - { alertname: ApplyLagGrows, eval_time: 85m }
      - { alertname: LeadersKeepChanging, eval_time: 85m }
      - { alertname: RebalanceStalled, eval_time: 85m }
      - { alertname: SlotMoveStalled, eval_time: 85m }
      - { alertname: VersionSkew, eval_time: 85m }
      - { alertname: DiskLow, eval_time: 85m }
      - { alertname: DiskFull, eval_time: 85m }
      - { alertname: SlowFlushes, eval_time: 85m }
      - { alertname: WritesBehind, eval_time: 85m }
      - { alertname: ClockSkew, eval_time: 85m }
      - { alertname: PeopleFail, eval_time: 85m }
      - { alertname: BackupOld, eval_time: 85m }
      - { alertname: BackupFailed, eval_time: 85m }
      - { alertname: RestoreHeld, eval_time: 85m }
      - { alertname: SourceStopped, eval_time: 85m }
      - { alertname: SourceHeldBack, eval_time: 85m }
      - { alertname: SourceSetsAside, eval_time: 85m }
      - { alertname: StreamConsumerBehind, eval_time: 85m }
      - { alertname: HttpEventsRejected, eval_time: 85m }
      - { alertname: CertificateEnds, eval_time: 85m }
      - { alertname: RuntimeOverloaded, eval_time: 85m }
      - { alertname: LogLinesLost, eval_time: 85m }
      - { alertname: JobRestarted, eval_time: 85m }
  - name: NodeDown
    interval: 1m
    input_series:
      - { series: 'up{job="journeyd",instance="n1"}', values: '1 0 0 0' }
    alert_rule_test:
      - alertname: NodeDown
        eval_time: 2m
        exp_alerts:
          - exp_labels: { instance: n1, job: journeyd, severity: critical }
            exp_annotations:
              summary: "n1 is down or unreachable"
              runbook_url: docs/runbooks.md#nodedown
  - name: NodeNotReady
    interval: 1m
    input_series:
      - { series: 'journey_ready{job="journeyd",instance="n1"}', values: '1 0x9' }
    alert_rule_test:
      - alertname: NodeNotReady
        eval_time: 4m
        exp_alerts:
          - exp_labels: { instance: n1, job: journeyd, severity: critical }
            exp_annotations:
              summary: "n1 is running but not ready to serve"
              runbook_url: docs/runbooks.md#nodenotready
  - name: LeaderlessPartition
    interval: 1m
    input_series:
      - { series: 'raft_leaderless_partitions{job="journeyd",instance="n1"}', values: '0 2x9' }
    alert_rule_test:
      - alertname: LeaderlessPartition
        eval_time: 2m
        exp_alerts:
          - exp_labels: { instance: n1, job: journeyd, severity: critical }
            exp_annotations:
              summary: "Partitions without a leader, as seen by n1: 2. Their customers are unavailable"
              runbook_url: docs/runbooks.md#leaderlesspartition
  - name: PartitionStalled
    interval: 1m
    input_series:
      - { series: 'raft_stalled_partitions{job="journeyd",instance="n1"}', values: '0 1x9' }
    alert_rule_test:
      - alertname: PartitionStalled
        eval_time: 2m
        exp_alerts:
          - exp_labels: { instance: n1, job: journeyd, severity: critical }
            exp_annotations:
              summary: "A component on n1 has pending work but makes no progress"
              runbook_url: docs/runbooks.md#partitionstalled
  - name: ReplicaStopped
    interval: 1m
    input_series:
      - { series: 'raft_stopped_replicas{job="journeyd",instance="n1"}', values: '0 1x9' }
    alert_rule_test:
      - alertname: ReplicaStopped
        eval_time: 2m
        exp_alerts:
          - exp_labels: { instance: n1, job: journeyd, severity: critical }
            exp_annotations:
              summary: "Replicas on n1 that stopped after a fatal error: 1"
              runbook_url: docs/runbooks.md#replicastopped
  - name: MetaNoQuorum
    interval: 1m
    input_series:
      - { series: 'meta_has_leader{job="journeyd",instance="n1"}', values: '1 0x9' }
    alert_rule_test:
      - alertname: MetaNoQuorum
        eval_time: 3m
        exp_alerts:
          - exp_labels: { job: journeyd, severity: critical }
            exp_annotations:
              summary: "The metadata group has no leader. Publishes, joins and replica moves are blocked"
              runbook_url: docs/runbooks.md#metanoquorum
  - name: EventsRefused
    interval: 1m
    input_series:
      - { series: 'journey_shed_total{job="journeyd",instance="n1",cause="PARTITION_BUSY"}', values: '0+60x30' }
      - { series: 'journey_events_accepted_total{job="journeyd",instance="n1"}', values: '0+3000x30' }
    alert_rule_test:
      - alertname: EventsRefused
        eval_time: 15m
        exp_alerts:
          - exp_labels: { job: journeyd, severity: warning }
            exp_annotations:
              summary: "1.961% of events are rejected because of overload or low disk space"
              runbook_url: docs/runbooks.md#eventsrefused
  - name: HotCustomer
    interval: 1m
    input_series:
      - { series: 'journey_hot_customer_rejections_total{job="journeyd",instance="n1"}', values: '0+1x30' }
    alert_rule_test:
      - alertname: HotCustomer
        eval_time: 20m
        exp_alerts:
          - exp_labels: { job: journeyd, severity: warning }
            exp_annotations:
              summary: "Events for one customer exceed the per-customer limit and are rejected"
              runbook_url: docs/runbooks.md#hotcustomer
  - name: ConnectionsRefused
    interval: 1m
    input_series:
      - { series: 'journey_connections_closed_total{job="journeyd",instance="n1",port="api",reason="refused"}', values: '0 0 0 7 7 7' }
    alert_rule_test:
      - alertname: ConnectionsRefused
        eval_time: 5m
        exp_alerts:
          - exp_labels: { instance: n1, job: journeyd, port: api, reason: refused, severity: warning }
            exp_annotations:
              summary: "n1 is refusing connections on port api because its connection limit is reached"
              runbook_url: docs/runbooks.md#connectionsrefused
  - name: TimersOverdue
    interval: 1m
    input_series:
      - { series: 'journey_timers_overdue{job="journeyd",instance="n1",bucket="10s"}', values: '3x30' }
    alert_rule_test:
      - alertname: TimersOverdue
        eval_time: 10m
        exp_alerts:
          - exp_labels: { job: journeyd, severity: critical }
            exp_annotations:
              summary: "Timers are firing late or not at all"
              runbook_url: docs/runbooks.md#timersoverdue
  - name: TimersOverdue
    interval: 1m
    input_series:
      - { series: 'journey_timer_lateness_seconds_bucket{job="journeyd",instance="n1",le="5"}', values: '0+90x30' }
      - { series: 'journey_timer_lateness_seconds_bucket{job="journeyd",instance="n1",le="10"}', values: '0+100x30' }
      - { series: 'journey_timer_lateness_seconds_bucket{job="journeyd",instance="n1",le="+Inf"}', values: '0+100x30' }
    alert_rule_test:
      - alertname: TimersOverdue
        eval_time: 10m
        exp_alerts:
          - exp_labels: { job: journeyd, severity: critical }
            exp_annotations:
              summary: "Timers are firing late or not at all"
              runbook_url: docs/runbooks.md#timersoverdue
  - name: TimersHeld
    interval: 1m
    input_series:
      - { series: 'journey_timers_held{job="journeyd",instance="n1"}', values: '0 1x9' }
    alert_rule_test:
      - alertname: TimersHeld
        eval_time: 2m
        exp_alerts:
          - exp_labels: { instance: n1, job: journeyd, severity: critical }
            exp_annotations:
              summary: "Timers on n1 are held because its clock jumped by more than a day"
              runbook_url: docs/runbooks.md#timersheld
  - name: DeadLettersOld
    interval: 1m
    input_series:
      - { series: 'dlq_oldest_age_seconds{job="journeyd",instance="n1"}', values: '0+60x30' }
    alert_rule_test:
      - alertname: DeadLettersOld
        eval_time: 20m
        exp_alerts:
          - exp_labels: { job: journeyd, severity: warning }
            exp_annotations:
              summary: "The oldest dead letter has been waiting for 20m 0s"
              runbook_url: docs/runbooks.md#deadlettersold
  - name: QueueStopped
    interval: 1m
    input_series:
      - { series: 'journey_stopped_queues{job="journeyd",instance="n1"}', values: '0 1x9' }
    alert_rule_test:
      - alertname: QueueStopped
        eval_time: 3m
        exp_alerts:
          - exp_labels: { job: journeyd, severity: critical }
            exp_annotations:
              summary: "Delivery queues that stopped because the dead-letter queue is full: 1"
              runbook_url: docs/runbooks.md#queuestopped
  - name: NobodyDelivers
    interval: 1m
    input_series:
      - { series: 'journey_effects_offered{job="journeyd",instance="n1"}', values: '0x40' }
      - { series: 'journey_effects_ready{job="journeyd",instance="n1",kind="message"}', values: '3x40' }
      - { series: 'journey_effects_ready{job="journeyd",instance="n2",kind="call"}', values: '2x40' }
      - { series: 'journey_effects_handed_over_total{job="journeyd",instance="n1"}', values: '9x40' }
    alert_rule_test:
      - alertname: NobodyDelivers
        eval_time: 30m
        exp_alerts:
          - exp_labels: { job: journeyd, severity: critical }
            exp_annotations:
              summary: "No worker is taking effects. Pending effects: 5"
              runbook_url: docs/runbooks.md#nobodydelivers
  - name: tasks without a worker are a warning
    interval: 1m
    input_series:
      - { series: 'journey_effects_ready{job="journeyd",instance="n1",kind="message"}', values: '0x40' }
      - { series: 'journey_effects_ready{job="journeyd",instance="n1",kind="task"}', values: '4x40' }
      - { series: 'journey_effects_handed_over_total{job="journeyd",instance="n1"}', values: '0x40' }
    alert_rule_test:
      - alertname: NobodyDelivers
        eval_time: 30m
        exp_alerts:
          - exp_labels: { job: journeyd, severity: warning }
            exp_annotations:
              summary: "No worker is taking tasks. Pending tasks: 4"
              runbook_url: docs/runbooks.md#nobodydelivers
  - name: messages held by quiet hours or a pause fire no alert
    interval: 1m
    input_series:
      - { series: 'journey_messages{job="journeyd",instance="n1",definition="news",status="queued"}', values: '500x40' }
      - { series: 'journey_effects_offered{job="journeyd",instance="n1"}', values: '500x40' }
      - { series: 'journey_effects_ready{job="journeyd",instance="n1",kind="message"}', values: '0x40' }
      - { series: 'journey_effects_handed_over_total{job="journeyd",instance="n1"}', values: '9x40' }
    alert_rule_test:
      - { alertname: NobodyDelivers, eval_time: 30m }
  - name: ConnectorHeldBack
    interval: 1m
    input_series:
      - { series: 'journey_connector_breaker{job="journeyd",instance="n1",connector="crm",state="closed"}', values: '1 0x20' }
    alert_rule_test:
      - alertname: ConnectorHeldBack
        eval_time: 8m
        exp_alerts:
          - exp_labels: { connector: crm, instance: n1, job: journeyd, severity: warning, state: closed }
            exp_annotations:
              summary: "The circuit breaker of connector crm is open because its endpoint keeps failing"
              runbook_url: docs/runbooks.md#connectorheldback
  - name: SenderRejected
    interval: 1m
    input_series:
      - { series: 'journey_connector_attempts_total{job="journeyd",instance="n1",connector="mail",class="blocked"}', values: '1+1x10' }
      - { series: 'journey_connector_attempts_total{job="journeyd",instance="n1",connector="mail",class="refused"}', values: '1+1x10' }
    alert_rule_test:
      - alertname: SenderRejected
        eval_time: 8m
        exp_alerts:
          - exp_labels: { class: blocked, connector: mail, job: journeyd, severity: warning }
            exp_annotations:
              summary: "The endpoint of connector mail rejects the sender (blocked)"
              runbook_url: docs/runbooks.md#senderrejected
  - name: MessagesStalled
    interval: 1m
    input_series:
      - { series: 'journey_oldest_overdue_message_seconds{job="journeyd",instance="n1",channel="email",priority="standard"}', values: '0+60x5' }
    alert_rule_test:
      - alertname: MessagesStalled
        eval_time: 4m
        exp_alerts:
          - exp_labels: { channel: email, job: journeyd, priority: standard, severity: critical }
            exp_annotations:
              summary: "standard messages on email do not leave"
              runbook_url: docs/runbooks.md#messagesstalled
  - name: BackupMissing
    interval: 4m
    input_series:
      - { series: 'journey_backup_last_success_timestamp_seconds{job="journeyd",instance="n1"}', values: '0x400' }
    alert_rule_test:
      - alertname: BackupMissing
        eval_time: 25h
        exp_alerts:
          - exp_labels: { job: journeyd, severity: warning }
            exp_annotations:
              summary: "The cluster has never been backed up"
              runbook_url: docs/runbooks.md#backupmissing
  - name: RestoreLogBehind
    interval: 1m
    input_series:
      - { series: 'journey_restore_log_behind_seconds{job="journeyd",instance="n1"}', values: '0+60x10' }
    alert_rule_test:
      - alertname: RestoreLogBehind
        eval_time: 7m
        exp_alerts:
          - exp_labels: { instance: n1, job: journeyd, severity: critical }
            exp_annotations:
              summary: "n1 does not write the restore log, so a restore would undo recent opt-outs"
              runbook_url: docs/runbooks.md#restorelogbehind
  - name: SenderBlocked
    interval: 1m
    input_series:
      - { series: 'journey_sender_rejections_total{job="journeyd",instance="n1",cause="sender_blocked"}', values: '0+1x10' }
      - { series: 'journey_sender_rejections_total{job="journeyd",instance="n1",cause="sender_account"}', values: '0x10' }
    alert_rule_test:
      - alertname: SenderBlocked
        eval_time: 8m
        exp_alerts:
          - exp_labels: { cause: sender_blocked, job: journeyd, severity: warning }
            exp_annotations:
              summary: "Receipts blame the sender for messages that did not arrive (sender_blocked)"
              runbook_url: docs/runbooks.md#senderblocked
  - name: SafetyBrakeEngaged
    interval: 1m
    input_series:
      - { series: 'journey_safety_brake_engaged{job="journeyd",instance="n1",definition="news"}', values: '0 1x9' }
      - { series: 'journey_safety_brake_engaged{job="journeyd",instance="n2",definition="news"}', values: '0 1x9' }
    alert_rule_test:
      - alertname: SafetyBrakeEngaged
        eval_time: 2m
        exp_alerts:
          - exp_labels: { definition: news, job: journeyd, severity: critical }
            exp_annotations:
              summary: "Journey news is paused because of too many bounces or complaints"
              runbook_url: docs/runbooks.md#safetybrakeengaged
  - name: InstancesParked
    interval: 1m
    input_series:
      - { series: 'journey_parked_total{job="journeyd",instance="n1"}', values: '0+1x30' }
    alert_rule_test:
      - alertname: InstancesParked
        eval_time: 15m
        exp_alerts:
          - exp_labels: { job: journeyd, severity: warning }
            exp_annotations:
              summary: "Instances parked at a failed step in the last 15 minutes: 15"
              runbook_url: docs/runbooks.md#instancesparked
  - name: CommandsQuarantined
    interval: 1m
    input_series:
      - { series: 'journey_quarantined_total{job="journeyd",instance="n1"}', values: '0 0 1x9' }
    alert_rule_test:
      - alertname: CommandsQuarantined
        eval_time: 5m
        exp_alerts:
          - exp_labels: { job: journeyd, severity: warning }
            exp_annotations:
              summary: "A command was quarantined after an internal error"
              runbook_url: docs/runbooks.md#commandsquarantined
  - name: UnderReplicated
    interval: 1m
    input_series:
      - { series: 'raft_under_replicated_partitions{job="journeyd",instance="n1"}', values: '0 4x20' }
    alert_rule_test:
      - alertname: UnderReplicated
        eval_time: 8m
        exp_alerts:
          - exp_labels: { job: journeyd, severity: warning }
            exp_annotations:
              summary: "Under-replicated partitions: 4. Fault tolerance is reduced"
              runbook_url: docs/runbooks.md#underreplicated
  - name: ReplicaDivergence
    interval: 1m
    input_series:
      - { series: 'raft_differing_replicas{job="journeyd",instance="n1"}', values: '0 1' }
      - { series: 'raft_differing_replicas{job="journeyd",instance="n2"}', values: '0 0' }
    alert_rule_test:
      - alertname: ReplicaDivergence
        eval_time: 1m
        exp_alerts:
          - exp_labels: { job: journeyd, severity: critical }
            exp_annotations:
              summary: "Replicas that have diverged from their leader: 1. A failover could change what customers receive"
              runbook_url: docs/runbooks.md#replicadivergence
  - name: SlowProposals
    interval: 1m
    input_series:
      - { series: 'raft_proposal_duration_seconds_bucket{job="journeyd",instance="n1",le="0.25"}', values: '0+90x30' }
      - { series: 'raft_proposal_duration_seconds_bucket{job="journeyd",instance="n1",le="0.5"}', values: '0+100x30' }
      - { series: 'raft_proposal_duration_seconds_bucket{job="journeyd",instance="n1",le="+Inf"}', values: '0+100x30' }
    alert_rule_test:
      - alertname: SlowProposals
        eval_time: 15m
        exp_alerts:
          - exp_labels: { instance: n1, job: journeyd, severity: warning }
            exp_annotations:
              summary: "The p99 write latency on n1 is 475ms"
              runbook_url: docs/runbooks.md#slowproposals
  - name: ApplyLagGrows
    interval: 1m
    input_series:
      - { series: 'raft_apply_lag_entries{job="journeyd",instance="n1"}', values: '0+500x30' }
    alert_rule_test:
      - alertname: ApplyLagGrows
        eval_time: 15m
        exp_alerts:
          - exp_labels: { instance: n1, job: journeyd, severity: warning }
            exp_annotations:
              summary: "The apply lag on n1 is growing: 7500 log entries"
              runbook_url: docs/runbooks.md#applylaggrows
  - name: LeadersKeepChanging
    interval: 1m
    input_series:
      - { series: 'raft_leader_changes_total{job="journeyd",instance="n1"}', values: '0+20x30' }
    alert_rule_test:
      - alertname: LeadersKeepChanging
        eval_time: 8m
        exp_alerts:
          - exp_labels: { job: journeyd, severity: warning }
            exp_annotations:
              summary: "Partition leaders are changing frequently. Each change briefly delays requests"
              runbook_url: docs/runbooks.md#leaderskeepchanging
  - name: RebalanceStalled
    interval: 1m
    input_series:
      - { series: 'rebalance_moves_in_progress{job="journeyd",instance="n1"}', values: '2x90' }
      - { series: 'cluster_map_version{job="journeyd",instance="n1"}', values: '73x90' }
    alert_rule_test:
      - alertname: RebalanceStalled
        eval_time: 50m
        exp_alerts:
          - exp_labels: { job: journeyd, severity: warning }
            exp_annotations:
              summary: "Partitions with a replica move in progress: 2. No move has advanced for 30 minutes"
              runbook_url: docs/runbooks.md#rebalancestalled
  - name: SlotMoveStalled
    interval: 1m
    input_series:
      - { series: 'resize_move_step_age_seconds{job="journeyd",instance="n1"}', values: '0+60x10' }
    alert_rule_test:
      - alertname: SlotMoveStalled
        eval_time: 5m
        exp_alerts:
          - exp_labels: { job: journeyd, severity: warning }
            exp_annotations:
              summary: "A slot move has stalled. Requests for the customers of these slots may be rejected"
              runbook_url: docs/runbooks.md#slotmovestalled
  - name: VersionSkew
    interval: 1m
    input_series:
      - { series: 'build_info{job="journeyd",instance="n1",version="0.1.0"}', values: '1x90' }
      - { series: 'build_info{job="journeyd",instance="n2",version="0.2.0"}', values: '1x90' }
    alert_rule_test:
      - alertname: VersionSkew
        eval_time: 70m
        exp_alerts:
          - exp_labels: { job: journeyd, severity: warning }
            exp_annotations:
              summary: "Nodes have been running different versions for an hour. An upgrade is incomplete"
              runbook_url: docs/runbooks.md#versionskew
  - name: DiskLow
    interval: 1m
    input_series:
      - { series: 'store_disk_state{job="journeyd",instance="n1",state="low"}', values: '0 1x20' }
    alert_rule_test:
      - alertname: DiskLow
        eval_time: 8m
        exp_alerts:
          - exp_labels: { instance: n1, job: journeyd, severity: warning, state: low }
            exp_annotations:
              summary: "Free disk space on n1 is below the `disk.low` threshold"
              runbook_url: docs/runbooks.md#disklow
  - name: DiskFull
    interval: 1m
    input_series:
      - { series: 'store_disk_state{job="journeyd",instance="n1",state="high"}', values: '0 1x20' }
    alert_rule_test:
      - alertname: DiskFull
        eval_time: 2m
        exp_alerts:
          - exp_labels: { instance: n1, job: journeyd, severity: critical, state: high }
            exp_annotations:
              summary: "The disk of n1 is almost full. New events are rejected"
              runbook_url: docs/runbooks.md#diskfull
  - name: SlowFlushes
    interval: 1m
    input_series:
      - { series: 'store_flush_duration_seconds_bucket{job="journeyd",instance="n1",le="0.05"}', values: '0+90x30' }
      - { series: 'store_flush_duration_seconds_bucket{job="journeyd",instance="n1",le="0.1"}', values: '0+100x30' }
      - { series: 'store_flush_duration_seconds_bucket{job="journeyd",instance="n1",le="+Inf"}', values: '0+100x30' }
    alert_rule_test:
      - alertname: SlowFlushes
        eval_time: 15m
        exp_alerts:
          - exp_labels: { instance: n1, job: journeyd, severity: warning }
            exp_annotations:
              summary: "The p99 fsync latency on n1 is 95ms"
              runbook_url: docs/runbooks.md#slowflushes
  - name: WritesBehind
    interval: 1m
    input_series:
      - { series: 'journey_unwritten_bytes{job="journeyd",instance="n1"}', values: '900x20' }
      - { series: 'journey_resident_bytes_max{job="journeyd",instance="n1"}', values: '1000x20' }
    alert_rule_test:
      - alertname: WritesBehind
        eval_time: 8m
        exp_alerts:
          - exp_labels: { instance: n1, job: journeyd, severity: warning }
            exp_annotations:
              summary: "Checkpoints on n1 cannot keep up with changes to customers"
              runbook_url: docs/runbooks.md#writesbehind
  - name: WritesBehind
    interval: 1m
    input_series:
      - { series: 'raft_snapshot_age_seconds{job="journeyd",instance="n1"}', values: '1000+60x20' }
    alert_rule_test:
      - alertname: WritesBehind
        eval_time: 8m
        exp_alerts:
          - exp_labels: { instance: n1, job: journeyd, severity: warning }
            exp_annotations:
              summary: "Checkpoints on n1 cannot keep up with changes to customers"
              runbook_url: docs/runbooks.md#writesbehind
  - name: ClockSkew
    interval: 1m
    input_series:
      - { series: 'journey_clock_skew_seconds{job="journeyd",instance="n1"}', values: '-0.9x20' }
    alert_rule_test:
      - alertname: ClockSkew
        eval_time: 4m
        exp_alerts:
          - exp_labels: { instance: n1, job: journeyd, severity: warning }
            exp_annotations:
              summary: "The clock of n1 differs from the majority of nodes by 900ms"
              runbook_url: docs/runbooks.md#clockskew
  - name: PeopleFail
    interval: 1m
    input_series:
      - { series: 'journey_changes{job="journeyd",instance="n1",kind="failure"}', values: '0 0 1x9' }
      - { series: 'journey_changes{job="journeyd",instance="n1",kind="transition"}', values: '1x11' }
    alert_rule_test:
      - alertname: PeopleFail
        eval_time: 5m
        exp_alerts:
          - exp_labels: { job: journeyd, kind: failure, severity: warning }
            exp_annotations:
              summary: "More customers than in previous weeks hit a failure. Run `journeyctl discover changes` for details"
              runbook_url: docs/runbooks.md#peoplefail
  - name: BackupOld
    interval: 1m
    input_series:
      - { series: 'journey_backup_last_success_timestamp_seconds{job="journeyd",instance="n1"}', values: '60x3400' }
      - { series: 'journey_backup_last_success_timestamp_seconds{job="journeyd",instance="n2"}', values: '0x3400' }
    alert_rule_test:
      - alertname: BackupOld
        eval_time: 55h
        exp_alerts:
          - exp_labels: { job: journeyd, severity: warning }
            exp_annotations:
              summary: "No backup has succeeded for two days. The last successful backup started at 1970-01-01 00:01:00 +0000 UTC"
              runbook_url: docs/runbooks.md#backupold
  - name: BackupFailed
    interval: 1m
    input_series:
      # The schedule has never succeeded, and its first attempt failed before the first scrape.
      - { series: 'journey_backup_last_success_timestamp_seconds{job="journeyd",instance="n1"}', values: '0x10' }
      - { series: 'journey_backup_failures_total{job="journeyd",instance="n1"}', values: '1x4 2x5' }
    alert_rule_test:
      - alertname: BackupFailed
        eval_time: 7m
        exp_alerts:
          - exp_labels: { job: journeyd, severity: warning }
            exp_annotations:
              summary: "A backup has failed in the last 30 minutes"
              runbook_url: docs/runbooks.md#backupfailed
  - name: RestoreHeld
    interval: 1m
    input_series:
      - { series: 'journey_restore_held{job="journeyd",instance="n1"}', values: '1x20' }
    alert_rule_test:
      - alertname: RestoreHeld
        eval_time: 18m
        exp_alerts:
          - exp_labels: { job: journeyd, severity: warning }
            exp_annotations:
              summary: "The cluster is held after a restore and sends no messages"
              runbook_url: docs/runbooks.md#restoreheld
  - name: SourceStopped
    interval: 1m
    input_series:
      - { series: 'journey_source_state{job="journeyd",instance="n1",source="orders",state="waiting"}', values: '1x10' }
      - { series: 'journey_source_state{job="journeyd",instance="n1",source="orders",state="reading"}', values: '0x10' }
      - { series: 'journey_source_state{job="journeyd",instance="n1",source="clicks",state="failing"}', values: '1x10' }
      - { series: 'journey_source_state{job="journeyd",instance="n2",source="clicks",state="reading"}', values: '1x10' }
    alert_rule_test:
      - alertname: SourceStopped
        eval_time: 8m
        exp_alerts:
          - exp_labels: { source: orders, job: journeyd, severity: critical }
            exp_annotations:
              summary: "No node is reading source orders"
              runbook_url: docs/runbooks.md#sourcestopped
  - name: SourceHeldBack
    interval: 1m
    input_series:
      - { series: 'journey_source_held_back_seconds{job="journeyd",instance="n1",source="orders"}', values: '0+60x10' }
      - { series: 'journey_source_held_back_seconds{job="journeyd",instance="n2",source="orders"}', values: '0x10' }
    alert_rule_test:
      - alertname: SourceHeldBack
        eval_time: 8m
        exp_alerts:
          - exp_labels: { source: orders, job: journeyd, severity: warning }
            exp_annotations:
              summary: "An open transaction has blocked source orders for 8m 0s"
              runbook_url: docs/runbooks.md#sourceheldback
  - name: SourceSetsAside
    interval: 1m
    input_series:
      - { series: 'journey_source_set_aside_total{job="journeyd",instance="n1",source="orders"}', values: '0 0 3x9' }
    alert_rule_test:
      - alertname: SourceSetsAside
        eval_time: 5m
        exp_alerts:
          - exp_labels: { source: orders, job: journeyd, severity: warning }
            exp_annotations:
              summary: "Records from source orders were rejected"
              runbook_url: docs/runbooks.md#sourcesetsaside
  - name: StreamConsumerBehind
    interval: 1m
    input_series:
      - { series: 'journey_stream_consumer_behind{job="journeyd",instance="n1",workspace="shop",consumer="crm"}', values: '0 0 1x9' }
    alert_rule_test:
      - alertname: StreamConsumerBehind
        eval_time: 5m
        exp_alerts:
          - exp_labels: { workspace: shop, consumer: crm, job: journeyd, severity: warning }
            exp_annotations:
              summary: "Stream consumer crm of workspace shop is behind"
              runbook_url: docs/runbooks.md#streamconsumerbehind
  - name: HttpEventsRejected
    interval: 1m
    input_series:
      - { series: 'journey_http_rejected_events_total{job="journeyd",instance="n1",sender="server_key"}', values: '0 0 3x9' }
      - { series: 'journey_http_rejected_events_total{job="journeyd",instance="n1",sender="browser_key"}', values: '0+50x11' }
    alert_rule_test:
      - alertname: HttpEventsRejected
        eval_time: 5m
        exp_alerts:
          - exp_labels: { sender: server_key, job: journeyd, severity: warning }
            exp_annotations:
              summary: "Events sent over HTTP (server_key) were rejected"
              runbook_url: docs/runbooks.md#httpeventsrejected
          - exp_labels: { sender: browser_key, job: journeyd, severity: warning }
            exp_annotations:
              summary: "Events sent over HTTP (browser_key) were rejected"
              runbook_url: docs/runbooks.md#httpeventsrejected
  - name: CertificateEnds
    interval: 1m
    input_series:
      - { series: 'journey_certificate_expiry_timestamp_seconds{job="journeyd",instance="n1"}', values: '871200x130' }
    alert_rule_test:
      - alertname: CertificateEnds
        eval_time: 2h
        exp_alerts:
          - exp_labels: { instance: n1, job: journeyd, severity: warning }
            exp_annotations:
              summary: "The TLS certificate of n1 expires in 10d 0h 0m 0s"
              runbook_url: docs/runbooks.md#certificateends
  - name: RuntimeOverloaded
    interval: 1m
    input_series:
      - { series: 'journey_runtime_delay_seconds_bucket{job="journeyd",instance="n1",le="0.1"}', values: '0+90x30' }
      - { series: 'journey_runtime_delay_seconds_bucket{job="journeyd",instance="n1",le="0.25"}', values: '0+100x30' }
      - { series: 'journey_runtime_delay_seconds_bucket{job="journeyd",instance="n1",le="+Inf"}', values: '0+100x30' }
    alert_rule_test:
      - alertname: RuntimeOverloaded
        eval_time: 20m
        exp_alerts:
          - exp_labels: { instance: n1, job: journeyd, severity: warning }
            exp_annotations:
              summary: "n1 is short of CPU. The p99 scheduling delay is 235ms"
              runbook_url: docs/runbooks.md#runtimeoverloaded
  - name: LogLinesLost
    interval: 1m
    input_series:
      - { series: 'journey_log_lines_lost_total{job="journeyd",instance="n1"}', values: '0 0 40x9' }
    alert_rule_test:
      - alertname: LogLinesLost
        eval_time: 5m
        exp_alerts:
          - exp_labels: { instance: n1, job: journeyd, severity: warning }
            exp_annotations:
              summary: "Log lines dropped on n1 in the last 15 minutes: 40"
              runbook_url: docs/runbooks.md#loglineslost
  - name: JobRestarted
    interval: 1m
    input_series:
      - { series: 'journey_job_restarts_total{job="journeyd",instance="n1",job_name="usage"}', values: '0 0 1x9' }
      - { series: 'journey_job_restarts_total{job="journeyd",instance="n1",job_name="relay"}', values: '0x11' }
    alert_rule_test:
      - alertname: JobRestarted
        eval_time: 5m
        exp_alerts:
          - exp_labels: { instance: n1, job: journeyd, job_name: usage, severity: warning }
            exp_annotations:
              summary: "Background job usage on n1 was restarted after a panic"
              runbook_url: docs/runbooks.md#jobrestarted
