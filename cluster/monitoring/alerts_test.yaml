# `promtool test rules alerts_test.yaml`: a healthy cluster fires nothing, and each alert fires by the figures that it is for.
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
      - { series: 'journey_effects_offered{job="journeyd",instance="n1"}', values: '5x90' }
      - { series: 'journey_effects_handed_over_total{job="journeyd",instance="n1"}', values: '0+100x90' }
      - { series: 'journey_connector_breaker{job="journeyd",instance="n1",connector="crm",state="closed"}', values: '1x90' }
      - { series: 'journey_connector_breaker{job="journeyd",instance="n1",connector="crm",state="open"}', values: '0x90' }
      - { series: 'journey_parked_total{job="journeyd",instance="n1"}', values: '3x90' }
      - { series: 'journey_quarantined_total{job="journeyd",instance="n1"}', values: '1x90' }
      - { series: 'raft_under_replicated_partitions{job="journeyd",instance="n1"}', values: '0x90' }
      - { series: 'raft_differing_replicas{job="journeyd",instance="n1"}', values: '0x90' }
      - { series: 'raft_proposal_duration_seconds_bucket{job="journeyd",instance="n1",le="0.05"}', values: '0+100x90' }
      - { series: 'raft_proposal_duration_seconds_bucket{job="journeyd",instance="n1",le="+Inf"}', values: '0+100x90' }
      - { series: 'raft_apply_lag_entries{job="journeyd",instance="n1"}', values: '9x90' }
      - { series: 'raft_leader_changes_total{job="journeyd",instance="n1"}', values: '0 0 0 6x90' }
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
      - { series: 'journey_certificate_expiry_timestamp_seconds{job="journeyd",instance="n1"}', values: '5000000x90' }
      - { series: 'journey_runtime_delay_seconds_bucket{job="journeyd",instance="n1",le="0.001"}', values: '0+100x90' }
      - { series: 'journey_runtime_delay_seconds_bucket{job="journeyd",instance="n1",le="+Inf"}', values: '0+100x90' }
      - { series: 'journey_log_lines_lost_total{job="journeyd",instance="n1"}', values: '0x90' }
      - { series: 'journey_source_state{job="journeyd",instance="n1",source="orders",state="reading"}', values: '1x90' }
      - { series: 'journey_source_state{job="journeyd",instance="n1",source="orders",state="failing"}', values: '0x90' }
      - { series: 'journey_source_set_aside_total{job="journeyd",instance="n1",source="orders"}', values: '2x90' }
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
      - { alertname: InstancesParked, eval_time: 85m }
      - { alertname: CommandsQuarantined, eval_time: 85m }
      - { alertname: UnderReplicated, eval_time: 85m }
      - { alertname: ReplicaDivergence, eval_time: 85m }
      - { alertname: SlowProposals, eval_time: 85m }
      - { alertname: ApplyLagGrows, eval_time: 85m }
      - { alertname: LeadersKeepChanging, eval_time: 85m }
      - { alertname: RebalanceStalled, eval_time: 85m }
      - { alertname: VersionSkew, eval_time: 85m }
      - { alertname: DiskLow, eval_time: 85m }
      - { alertname: DiskFull, eval_time: 85m }
      - { alertname: SlowFlushes, eval_time: 85m }
      - { alertname: WritesBehind, eval_time: 85m }
      - { alertname: ClockSkew, eval_time: 85m }
      - { alertname: PeopleFail, eval_time: 85m }
      - { alertname: BackupOld, eval_time: 85m }
      - { alertname: SourceStopped, eval_time: 85m }
      - { alertname: SourceSetsAside, eval_time: 85m }
      - { alertname: CertificateEnds, eval_time: 85m }
      - { alertname: RuntimeOverloaded, eval_time: 85m }
      - { alertname: LogLinesLost, eval_time: 85m }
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
              summary: "n1 does not answer: its process is gone, or nobody reaches it"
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
              summary: "n1 runs and cannot serve"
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
              summary: "partitions without a leader, as n1 sees it: 2; their customers are not served"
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
              summary: "something on n1 has work and does not move"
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
              summary: "replicas on n1 that have stopped for good: 1"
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
              summary: "the metadata have no leader: nothing is published, no node joins, no replica moves"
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
              summary: "1.961% of the events are refused for load or disk"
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
              summary: "a single customer sends more than one customer may: what is too much is refused"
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
              summary: "n1 refuses connections at its port api: all that may be open are in use"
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
              summary: "timers fire late, or do not fire"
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
              summary: "timers fire late, or do not fire"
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
              summary: "no timer fires on n1: its clock went ahead by more than a day"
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
              summary: "a message, call or task failed for good and nobody has looked at it for 20m 0s"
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
              summary: "queues that stand still because the dead letters take all of their room: 1"
              runbook_url: docs/runbooks.md#queuestopped
  - name: NobodyDelivers
    interval: 1m
    input_series:
      - { series: 'journey_effects_offered{job="journeyd",instance="n1"}', values: '5x40' }
      - { series: 'journey_effects_handed_over_total{job="journeyd",instance="n1"}', values: '9x40' }
    alert_rule_test:
      - alertname: NobodyDelivers
        eval_time: 30m
        exp_alerts:
          - exp_labels: { job: journeyd, severity: critical }
            exp_annotations:
              summary: "nobody takes any message, call or task; waiting: 5"
              runbook_url: docs/runbooks.md#nobodydelivers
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
              summary: "the endpoint of connector crm keeps failing: what is for it waits"
              runbook_url: docs/runbooks.md#connectorheldback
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
              summary: "instances that stopped at a step that failed, within 15 minutes: 15"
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
              summary: "deciding a command failed in the node itself: it was set aside, its customer goes on"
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
              summary: "partitions with fewer replicas in order than wanted: 4; less may be lost than planned"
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
              summary: "replicas with another state than their leader: 1; what customers get depends on who leads"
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
              summary: "on n1 one write in a hundred takes 475ms and more"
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
              summary: "n1 applies more slowly than its log grows: 7500 entries wait"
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
              summary: "leaders of partitions keep changing: each change costs its customers a moment"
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
              summary: "partitions with a replica on the move: 2; nothing has come further for 30 minutes"
              runbook_url: docs/runbooks.md#rebalancestalled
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
              summary: "the nodes have run different releases for an hour: an upgrade was not finished"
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
              summary: "the disk of n1 is below its mark `low`"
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
              summary: "the disk of n1 is nearly full: new events are refused"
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
              summary: "the disk of n1 takes 95ms for one flush in a hundred"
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
              summary: "n1 writes customers to its disk more slowly than they change"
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
              summary: "n1 writes customers to its disk more slowly than they change"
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
              summary: "the clock of n1 is wrong by 900ms, by those of most nodes"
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
              summary: "more people than in the weeks before meet a failure; `journeyctl discover changes` says where"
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
              summary: "no backup was taken for two days; the last one that succeeded is 1970-01-01 00:01:00 +0000 UTC"
              runbook_url: docs/runbooks.md#backupold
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
              summary: "no node reads the source orders"
              runbook_url: docs/runbooks.md#sourcestopped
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
              summary: "records of the source orders gave no events"
              runbook_url: docs/runbooks.md#sourcesetsaside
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
              summary: "the certificate of n1 ends in 10d 0h 0m 0s"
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
              summary: "n1 has more to do than its processors can: work waits 235ms"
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
              summary: "n1 could not write lines of its log: 40 within 15 minutes"
              runbook_url: docs/runbooks.md#loglineslost
