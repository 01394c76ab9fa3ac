# Rules for Prometheus, with or without Kubernetes. docs/observability.md describes each of them.
# The labels `namespace` and `store` identify a cluster.
groups:
  - name: env-cli-records
    rules:
      - record: env_cli:environments_count
        expr: max by (namespace, store) (env_cli_environments)
      - record: env_cli:storage_usage
        expr: max by (namespace, store) (env_cli_storage_usage_bytes)
      - record: env_cli:api_requests
        expr: sum by (namespace, store) (env_cli_api_requests_total)
      - record: env_cli:sync_operations
        expr: sum by (namespace, store) (env_cli_sync_operations_total) or 0 * max by (namespace, store) (env_cli_raft_term)
      - record: env_cli:sync_throughput
        expr: |-
          sum by (namespace, store) (rate(env_cli_sync_operations_total{outcome=~"delivered|withdrawn"}[5m]))
          or 0 * max by (namespace, store) (env_cli_raft_term)
      - record: env_cli:error_rate
        expr: |-
          sum by (namespace, store) (rate(env_cli_api_requests_total{code=~"UNKNOWN|DEADLINE_EXCEEDED|RESOURCE_EXHAUSTED|INTERNAL|UNAVAILABLE|DATA_LOSS"}[5m]))
          / (sum by (namespace, store) (rate(env_cli_api_requests_total[5m])) > 0)
          or 0 * max by (namespace, store) (env_cli_raft_term)
      - record: env_cli:api_latency_p50
        expr: |-
          histogram_quantile(0.50, sum by (namespace, store, le) (
            rate(env_cli_api_request_duration_seconds_bucket{method=~"(Environments|Pipeline)/(Get|BatchGet|List|Write)"}[5m])
          ))
      - record: env_cli:api_latency_p95
        expr: |-
          histogram_quantile(0.95, sum by (namespace, store, le) (
            rate(env_cli_api_request_duration_seconds_bucket{method=~"(Environments|Pipeline)/(Get|BatchGet|List|Write)"}[5m])
          ))
      - record: env_cli:api_latency_p99
        expr: |-
          histogram_quantile(0.99, sum by (namespace, store, le) (
            rate(env_cli_api_request_duration_seconds_bucket{method=~"(Environments|Pipeline)/(Get|BatchGet|List|Write)"}[5m])
          ))
      - record: env_cli:latency_p95
        expr: env_cli:api_latency_p95
      - record: env_cli:resource_utilization:cpu_cores
        expr: max by (namespace, store) (rate(env_cli_process_cpu_seconds_total[5m]))
      - record: env_cli:resource_utilization:memory_bytes
        expr: max by (namespace, store) (env_cli_process_anonymous_bytes)
      - record: env_cli:resource_utilization:quota_ratio
        expr: max by (namespace, store) (env_cli_state_bytes / env_cli_state_quota_bytes)

  - name: env-cli-alerts
    rules:
      - alert: EnvCliNoLeader
        expr: |-
          (
            max by (namespace, store) (env_cli_raft_has_leader)
            or 0 * max by (namespace, store) (env_cli_store_members)
            or 0 * max by (namespace, store) (up{store!="", role="voter"})
          ) == 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: No member that Prometheus reaches knows a leader.
          runbook: docs/alerts.md#envclinoleader

      - alert: EnvCliOneLossLeft
        expr: |-
          sum by (namespace, store) (env_cli_raft_is_voter * env_cli_raft_has_leader)
          == floor((max by (namespace, store) (env_cli_raft_voters) > 1) / 2) + 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The cluster stops if it loses one more voter.
          runbook: docs/alerts.md#envclionelossleft

      - alert: EnvCliLocationNeeded
        expr: |-
          max by (namespace, store, scope) (env_cli_location_loss_survived) == 0
          and max by (namespace, store, scope) (env_cli_location_spread{scope="region"} > 1 or env_cli_location_spread{scope="zone"} > 2)
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: The loss of one zone or region can stop the cluster.
          runbook: docs/alerts.md#envclilocationneeded

      - alert: EnvCliLeaderChanges
        expr: sum by (namespace, store) (increase(env_cli_raft_leader_changes_total[15m])) > 6
        labels: { severity: warning }
        annotations:
          summary: Members gained or lost leadership more than 6 times in 15 minutes.
          runbook: docs/alerts.md#envclileaderchanges

      - alert: EnvCliDiskSlow
        expr: rate(env_cli_log_sync_seconds_total[5m]) / rate(env_cli_log_syncs_total[5m]) > 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: A sync of the log takes more than 100 ms on average.
          runbook: docs/alerts.md#envclidiskslow

      - alert: EnvCliCallsFail
        expr: env_cli:error_rate > 0.05
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: More than 5 % of the calls fail because of the cluster.
          runbook: docs/alerts.md#envclicallsfail

      - alert: EnvCliBackupOld
        expr: |-
          time() - (
            max by (namespace, store) (max_over_time(env_cli_backup_last_timestamp_seconds[2d]) > 0)
            or min by (namespace, store) (min_over_time(env_cli_process_start_time_seconds[2d]))
          ) > 2 * max by (namespace, store) (env_cli_backup_interval_seconds)
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: There was no backup for two intervals.
          runbook: docs/alerts.md#envclibackupold

      - alert: EnvCliStateFull
        expr: max by (namespace, store) (env_cli_state_bytes / env_cli_state_quota_bytes) > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The state uses more than 80 % of its quota.
          runbook: docs/alerts.md#envclistatefull

      - alert: EnvCliAlarmActive
        expr: max by (namespace, store, kind) (env_cli_alarms) > 0
        labels: { severity: critical }
        annotations:
          summary: The cluster has an active alarm.
          runbook: docs/alerts.md#envclialarmactive

      - alert: EnvCliCertificateEnds
        expr: min by (namespace, store, use) (env_cli_tls_certificate_end_timestamp_seconds{use!="client"}) - time() < 14 * 86400
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A certificate of a member or of a CA ends within 14 days.
          runbook: docs/alerts.md#envclicertificateends

      # Members before 0.6.0 report only the sum of all mirrors.
      - alert: EnvCliMirrorFails
        expr: >-
          max by (namespace, store, mirror) (env_cli_mirror_dead_letters) > 0
          or on (namespace, store) max by (namespace, store) (env_cli_outbox_dead_letters) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The mirror {{ $labels.mirror }} has a permanent failure or reported drift.
          runbook: docs/alerts.md#envclimirrorfails

      - alert: EnvCliMirrorLate
        expr: max by (namespace, store) (env_cli_outbox_oldest_due_seconds * env_cli_raft_is_leader) > 900
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: A delivery to a mirror has waited for more than 15 minutes.
          runbook: docs/alerts.md#envclimirrorlate

      # A new leader reports some costs only after an hour, so the last value counts for two hours.
      - alert: EnvCliCostOverBudget
        expr: |
          sum by (namespace, store) (max by (namespace, store, mirror) (last_over_time(env_cli_mirror_monthly_cost_usd[2h])))
            > min by (namespace, store) (env_cli_mirror_monthly_budget_usd)
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: The estimated monthly cost of the mirrors exceeds the budget.
          runbook: docs/alerts.md#envclicostoverbudget

      - alert: EnvCliRegionSilent
        expr: max by (namespace, store, region) (env_cli_region_silence_seconds) > 10
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Another region sends no heartbeats.
          runbook: docs/alerts.md#envcliregionsilent

      - alert: EnvCliRegionLags
        expr: |-
          max by (namespace, store, region) (env_cli_region_lag_seconds) > 30
          unless max by (namespace, store, region) (env_cli_region_silence_seconds) > 10
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A copy is more than 30 seconds behind its home.
          runbook: docs/alerts.md#envcliregionlags

      - alert: EnvCliRegionNoHome
        expr: max by (namespace, store, kind) (env_cli_region_alarms{kind=~"no-home|restored"}) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: A placement accepts no writes.
          runbook: docs/alerts.md#envcliregionnohome

      - alert: EnvCliRegionAlarm
        expr: max by (namespace, store, kind) (env_cli_region_alarms{kind!~"region-silent|no-home|restored|conflicts"}) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: A copy or a placement needs an operator.
          runbook: docs/alerts.md#envcliregionalarm

      - alert: EnvCliRegionConflicts
        expr: max by (namespace, store) (env_cli_region_conflicts) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: This region keeps acknowledged writes that their home does not have.
          runbook: docs/alerts.md#envcliregionconflicts

      - alert: EnvCliRegionDiffers
        expr: sum by (namespace, store) (increase(env_cli_region_differences_total[1h])) > 0
        labels: { severity: warning }
        annotations:
          summary: A copy differed from its home.
          runbook: docs/alerts.md#envcliregiondiffers

      - alert: EnvCliOperatorDown
        expr: |-
          (count(up{store!="", role="voter", pod!=""}) or count(max_over_time(env_cli_operator_leader[1d])))
          unless count(env_cli_operator_leader == 1)
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: No operator holds the Lease.
          runbook: docs/alerts.md#envclioperatordown
