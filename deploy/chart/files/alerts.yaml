# Rules for Prometheus, with or without Kubernetes. docs/operate/observability.md describes each of them.
# The labels `namespace` and `store` identify a cluster.
# docs/operate/alerts.md shows how to point `runbook_url` to your copy of that page. Until then, it opens the rule with its `description`
# in the API of Prometheus, because the paths of the web pages differ between builds.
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
          summary: >-
            {{ or $labels.store "env-cli" }}: no member that Prometheus reaches knows a leader.
          description: >-
            Run `env-cli cluster status`. If it shows a leader, check the targets of Prometheus. Otherwise start the missing voters, and check their network.
          runbook: docs/operate/alerts.md#envclinoleader
          runbook_url: '{{ $externalURL }}/api/v1/rules?type=alert&rule_name%5B%5D=EnvCliNoLeader#envclinoleader'

      - alert: EnvCliOneLossLeft
        expr: |-
          sum by (namespace, store) (env_cli_raft_is_voter * env_cli_raft_has_leader)
          == floor((max by (namespace, store) (env_cli_raft_voters) > 1) / 2) + 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: >-
            {{ or $labels.store "env-cli" }}: the cluster stops if it loses one more voter.
            {{- range printf `up{namespace=%[1]q,store=%[2]q,role="voter"} == 0
            or env_cli_raft_has_leader{namespace=%[1]q,store=%[2]q} < env_cli_raft_is_voter`
            $labels.namespace $labels.store | query | sortByLabel "instance" }} {{ or .Labels.pod .Labels.instance }} does not work.{{ end }}
          description: >-
            Restart no member, and drain no node. `env-cli cluster status` names the missing member. Start it, or replace it.
          runbook: docs/operate/alerts.md#envclionelossleft
          runbook_url: '{{ $externalURL }}/api/v1/rules?type=alert&rule_name%5B%5D=EnvCliOneLossLeft#envclionelossleft'

      - alert: EnvCliLocationNeeded
        expr: |-
          max by (namespace, store, scope) (env_cli_location_loss_survived) == 0
          and max by (namespace, store, scope) (env_cli_location_spread{scope="region"} > 1 or env_cli_location_spread{scope="zone"} > 2)
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: >-
            {{ or $labels.store "env-cli" }}: the loss of one {{ $labels.scope }} can stop the cluster.
          description: >-
            `env-cli cluster status` names the location. Start the missing voters, or move a voter to another location.
          runbook: docs/operate/alerts.md#envclilocationneeded
          runbook_url: '{{ $externalURL }}/api/v1/rules?type=alert&rule_name%5B%5D=EnvCliLocationNeeded#envclilocationneeded'

      - alert: EnvCliLeaderChanges
        expr: sum by (namespace, store) (increase(env_cli_raft_leader_changes_total[15m])) > 6
        labels: { severity: warning }
        annotations:
          summary: >-
            {{ or $labels.store "env-cli" }}: members gained or lost leadership more than 6 times in 15 minutes.
          description: >-
            Run `env-cli doctor`. Look for a slow disk, a lack of processor time or a slow network.
          runbook: docs/operate/alerts.md#envclileaderchanges
          runbook_url: '{{ $externalURL }}/api/v1/rules?type=alert&rule_name%5B%5D=EnvCliLeaderChanges#envclileaderchanges'

      - alert: EnvCliDiskSlow
        expr: rate(env_cli_log_sync_seconds_total[5m]) / rate(env_cli_log_syncs_total[5m]) > 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: >-
            {{ or $labels.store "env-cli" }}: a sync of the log of {{ or $labels.pod $labels.instance }} takes more than 100 ms on average.
          description: >-
            If `env-cli cluster status` shows this member as the leader, transfer leadership. Then look for other users of its disk, and for a limit on its IOPS.
          runbook: docs/operate/alerts.md#envclidiskslow
          runbook_url: '{{ $externalURL }}/api/v1/rules?type=alert&rule_name%5B%5D=EnvCliDiskSlow#envclidiskslow'

      - alert: EnvCliHeavyCaller
        expr: max by (namespace, store, resource) (env_cli_heavy_callers) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: >-
            {{ or $labels.store "env-cli" }}: one caller takes much of the {{ $labels.resource }} of a member.
          description: >-
            As an administrator, run `env-cli cluster status --callers` to see its name. Fix or block a faulty program, or add capacity for a legitimate one.
          runbook: docs/operate/alerts.md#envcliheavycaller
          runbook_url: '{{ $externalURL }}/api/v1/rules?type=alert&rule_name%5B%5D=EnvCliHeavyCaller#envcliheavycaller'

      - alert: EnvCliCallsFail
        expr: env_cli:error_rate > 0.05
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: >-
            {{ or $labels.store "env-cli" }}: more than 5 % of the calls fail because of the cluster.
          description: >-
            The metric env_cli_api_requests_total shows method and status. Run `env-cli doctor`, and read the logs of the members.
          runbook: docs/operate/alerts.md#envclicallsfail
          runbook_url: '{{ $externalURL }}/api/v1/rules?type=alert&rule_name%5B%5D=EnvCliCallsFail#envclicallsfail'

      - alert: EnvCliBackupOld
        expr: |-
          time() - (
            max by (namespace, store) (max_over_time(env_cli_backup_last_timestamp_seconds[2d]) > 0)
            or min by (namespace, store) (min_over_time(env_cli_process_start_time_seconds[2d]))
          ) > 2 * max by (namespace, store) (env_cli_backup_interval_seconds)
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: >-
            {{ or $labels.store "env-cli" }}: there was no backup for two intervals.
          description: >-
            `env-cli doctor` shows the last failure. On Kubernetes, read the log of the last backup Job. Create backups by hand until the cause is fixed.
          runbook: docs/operate/alerts.md#envclibackupold
          runbook_url: '{{ $externalURL }}/api/v1/rules?type=alert&rule_name%5B%5D=EnvCliBackupOld#envclibackupold'

      - alert: EnvCliStateFull
        expr: max by (namespace, store) (env_cli_state_bytes / env_cli_state_quota_bytes) > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: >-
            {{ or $labels.store "env-cli" }}: the state uses more than 80 % of its quota.
          description: >-
            `env-cli cluster quota` shows the quota. Raise it, or delete environments and compact the history.
          runbook: docs/operate/alerts.md#envclistatefull
          runbook_url: '{{ $externalURL }}/api/v1/rules?type=alert&rule_name%5B%5D=EnvCliStateFull#envclistatefull'

      - alert: EnvCliAlarmActive
        expr: max by (namespace, store, kind) (env_cli_alarms) > 0
        labels: { severity: critical }
        annotations:
          summary: >-
            {{ or $labels.store "env-cli" }}: the alarm {{ $labels.kind }} is active.
            {{- range printf `count by (subject) (env_cli_alarm_subjects{namespace=%[1]q,store=%[2]q,kind=%[3]q})`
            $labels.namespace $labels.store $labels.kind | query | sortByLabel "subject" }} It concerns the {{ .Labels.subject }}.{{ end }}
          description: >-
            `env-cli cluster alarms` shows the cause and the next step.
          runbook: docs/operate/alerts.md#envclialarmactive
          runbook_url: '{{ $externalURL }}/api/v1/rules?type=alert&rule_name%5B%5D=EnvCliAlarmActive#envclialarmactive'

      - alert: EnvCliCertificateEnds
        expr: min by (namespace, store, use) (env_cli_tls_certificate_end_timestamp_seconds{use!="client"}) - time() < 14 * 86400
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: >-
            {{ or $labels.store "env-cli" }}: a certificate ({{ $labels.use }}) ends within 14 days.
            {{- range printf `env_cli_tls_certificate_end_timestamp_seconds{namespace=%[1]q,store=%[2]q,use=%[3]q} - time() < 14 * 86400`
            $labels.namespace $labels.store $labels.use | query | sortByLabel "instance" }} {{ or .Labels.pod .Labels.instance }} reports it.{{ end }}
          description: >-
            `env-cli doctor` names the certificates and the next step. On Kubernetes, read the status of the Store first.
          runbook: docs/operate/alerts.md#envclicertificateends
          runbook_url: '{{ $externalURL }}/api/v1/rules?type=alert&rule_name%5B%5D=EnvCliCertificateEnds#envclicertificateends'

      - alert: EnvCliMirrorFails
        expr: >-
          max by (namespace, store, mirror) (env_cli_mirror_dead_letters) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: >-
            {{ or $labels.store "env-cli" }}: the mirror {{ $labels.mirror }} has a permanent failure or reported drift.
          description: >-
            `env-cli mirror status {{ reReplaceAll "(.*)/(.*)" "$2 --namespace $1" $labels.mirror }}` shows the reasons.
            Fix them, and run `env-cli mirror retry {{ reReplaceAll "(.*)/(.*)" "$2 --namespace $1" $labels.mirror }}`.
          runbook: docs/operate/alerts.md#envclimirrorfails
          runbook_url: '{{ $externalURL }}/api/v1/rules?type=alert&rule_name%5B%5D=EnvCliMirrorFails#envclimirrorfails'

      - alert: EnvCliMirrorLate
        expr: >-
          max by (namespace, store, mirror) (env_cli_mirror_oldest_due_seconds and ignoring (mirror) env_cli_raft_is_leader == 1) > 900
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: >-
            {{ or $labels.store "env-cli" }}: a delivery of the mirror {{ $labels.mirror }} has waited for more than 15 minutes.
          description: >-
            `env-cli mirror status {{ reReplaceAll "(.*)/(.*)" "$2 --namespace $1" $labels.mirror }}`
            shows whether it is paused, cannot reach its target, or waits for a rate limit.
            To end a pause, run `env-cli mirror resume {{ reReplaceAll "(.*)/(.*)" "$2 --namespace $1" $labels.mirror }}`.
          runbook: docs/operate/alerts.md#envclimirrorlate
          runbook_url: '{{ $externalURL }}/api/v1/rules?type=alert&rule_name%5B%5D=EnvCliMirrorLate#envclimirrorlate'

      - alert: EnvCliChannelFails
        expr: >-
          max by (namespace, store) (env_cli_channels_failing) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: >-
            {{ or $labels.store "env-cli" }}: a channel cannot send its notifications.
          description: >-
            `env-cli channel list` shows the channel and the reason. Its events wait.
            If its URL has changed, repeat `env-cli channel create NAME` with `--replace`.
          runbook: docs/operate/alerts.md#envclichannelfails
          runbook_url: '{{ $externalURL }}/api/v1/rules?type=alert&rule_name%5B%5D=EnvCliChannelFails#envclichannelfails'

      # Only the leader reports costs, so the last value counts during an election.
      - alert: EnvCliCostOverBudget
        expr: |
          sum by (namespace, store) (max by (namespace, store, mirror) (last_over_time(env_cli_mirror_monthly_cost_usd[5m])))
            > min by (namespace, store) (env_cli_mirror_monthly_budget_usd)
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: >-
            {{ or $labels.store "env-cli" }}: the mirrors cost about {{ printf "%.2f" $value }} USD a month, which exceeds the budget.
            {{- range printf `topk(1, env_cli_mirror_monthly_cost_usd{namespace=%[1]q,store=%[2]q})`
            $labels.namespace $labels.store | query | sortByLabel "mirror" }} The mirror {{ .Labels.mirror }} costs most.{{ end }}
          description: >-
            `env-cli cloud cost` shows the mirrors of a namespace, and `env-cli cloud advise` shows cheaper settings.
          runbook: docs/operate/alerts.md#envclicostoverbudget
          runbook_url: '{{ $externalURL }}/api/v1/rules?type=alert&rule_name%5B%5D=EnvCliCostOverBudget#envclicostoverbudget'

      - alert: EnvCliRegionSilent
        expr: max by (namespace, store, region) (env_cli_region_silence_seconds) > 10
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: >-
            {{ or $labels.store "env-cli" }}: the region {{ $labels.region }} sends no heartbeats.
          description: >-
            `env-cli region status` shows its placements and the next step. No home moves by itself.
          runbook: docs/operate/alerts.md#envcliregionsilent
          runbook_url: '{{ $externalURL }}/api/v1/rules?type=alert&rule_name%5B%5D=EnvCliRegionSilent#envcliregionsilent'

      - alert: EnvCliRegionLags
        expr: |-
          max by (namespace, store, region) (env_cli_region_lag_seconds) > 30
          unless max by (namespace, store, region) (env_cli_region_silence_seconds) > 10
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: >-
            {{ or $labels.store "env-cli" }}: a copy is more than 30 seconds behind its home {{ $labels.region }}.
          description: >-
            `env-cli region status` shows whether the copy has stopped. Otherwise check the bandwidth to the home, and the load of this leader.
          runbook: docs/operate/alerts.md#envcliregionlags
          runbook_url: '{{ $externalURL }}/api/v1/rules?type=alert&rule_name%5B%5D=EnvCliRegionLags#envcliregionlags'

      - alert: EnvCliRegionNoHome
        expr: max by (namespace, store, kind) (env_cli_region_alarms{kind=~"no-home|restored"}) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: >-
            {{ or $labels.store "env-cli" }}: a placement accepts no writes ({{ $labels.kind }}).
            {{- range printf `count by (subject) (env_cli_alarm_subjects{namespace=%[1]q,store=%[2]q,kind=%[3]q})`
            $labels.namespace $labels.store $labels.kind | query | sortByLabel "subject" }} It concerns the {{ .Labels.subject }}.{{ end }}
          description: >-
            `env-cli region status` names the placement and the command that gives it a home.
          runbook: docs/operate/alerts.md#envcliregionnohome
          runbook_url: '{{ $externalURL }}/api/v1/rules?type=alert&rule_name%5B%5D=EnvCliRegionNoHome#envcliregionnohome'

      - alert: EnvCliRegionAlarm
        expr: max by (namespace, store, kind) (env_cli_region_alarms{kind!~"region-silent|no-home|restored|conflicts"}) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: >-
            {{ or $labels.store "env-cli" }}: the federation has the alarm {{ $labels.kind }}.
            {{- range printf `count by (subject) (env_cli_alarm_subjects{namespace=%[1]q,store=%[2]q,kind=%[3]q})`
            $labels.namespace $labels.store $labels.kind | query | sortByLabel "subject" }} It concerns the {{ .Labels.subject }}.{{ end }}
          description: >-
            `env-cli region status` shows the command that ends the alarm.
          runbook: docs/operate/alerts.md#envcliregionalarm
          runbook_url: '{{ $externalURL }}/api/v1/rules?type=alert&rule_name%5B%5D=EnvCliRegionAlarm#envcliregionalarm'

      - alert: EnvCliRegionConflicts
        expr: max by (namespace, store) (env_cli_region_conflicts) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: >-
            {{ or $labels.store "env-cli" }}: this region keeps acknowledged writes that their home does not have.
          description: >-
            `env-cli conflicts list` shows them. Take or dismiss each one.
          runbook: docs/operate/alerts.md#envcliregionconflicts
          runbook_url: '{{ $externalURL }}/api/v1/rules?type=alert&rule_name%5B%5D=EnvCliRegionConflicts#envcliregionconflicts'

      - alert: EnvCliRegionDiffers
        expr: sum by (namespace, store) (increase(env_cli_region_differences_total[1h])) > 0
        labels: { severity: warning }
        annotations:
          summary: >-
            {{ or $labels.store "env-cli" }}: a copy differed from its home.
          description: >-
            The region repairs it by itself, and the log of its leader names the placement. Check `env-cli cluster alarms` in both regions for a damaged disk.
          runbook: docs/operate/alerts.md#envcliregiondiffers
          runbook_url: '{{ $externalURL }}/api/v1/rules?type=alert&rule_name%5B%5D=EnvCliRegionDiffers#envcliregiondiffers'

      - alert: EnvCliOperatorDown
        expr: |-
          (count(up{store!="", role="voter", pod!=""}) or count(max_over_time(env_cli_operator_leader[1d])))
          unless count(env_cli_operator_leader == 1)
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: >-
            No operator holds the Lease.
          description: >-
            Check the pods and the log of the operator, and its access to the API server. Until then, Secrets get no changes.
          runbook: docs/operate/alerts.md#envclioperatordown
          runbook_url: '{{ $externalURL }}/api/v1/rules?type=alert&rule_name%5B%5D=EnvCliOperatorDown#envclioperatordown'
