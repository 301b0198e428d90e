# Recorded from real servers by `npm run harness -- record-alerts`. outages.ts says what happened to them.
rule_files: [../../../../examples/service/alerts.yml]
evaluation_interval: 30s
tests:
  - interval: 5s
    promql_expr_test:
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 720s
        exp_samples: []
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 1440s
        exp_samples: [{ labels: '{alertname="ClusterDown"}', value: 1 }]
    input_series:
      - series: 'up{job="app",instance="n1"}'
        values: 1x144 0 0 0 0+0x144
      - series: 'rxraft_has_leader{job="app",instance="n1"}'
        values: 1x144 stale _ _
      - series: 'rxraft_leader_changes_total{job="app",instance="n1"}'
        values: 1x144 stale _ _
      - series: 'rxraft_follower_behind_entries{job="app",instance="n1",peer="n2"}'
        values: 0x144 stale _ _
      - series: 'rxraft_follower_behind_entries{job="app",instance="n1",peer="n3"}'
        values: 0x144 stale _ _
      - series: 'rxraft_follower_silent_seconds{job="app",instance="n1",peer="n2"}'
        values: 0.086x144 stale _ _
      - series: 'rxraft_follower_silent_seconds{job="app",instance="n1",peer="n3"}'
        values: 0.1x144 stale _ _
      - series: 'rxraft_disk_wait_seconds{job="app",instance="n1"}'
        values: 0x144 stale _ _
      - series: 'rxraft_rejected_total{job="app",instance="n1"}'
        values: 7x144 stale _ _
      - series: 'rxraft_ready{job="app",instance="n1"}'
        values: 1x144 stale _ _
      - series: 'rxraft_voters{job="app",instance="n1"}'
        values: 3x144 stale _ _
      - series: 'rxraft_failure_tolerance{job="app",instance="n1"}'
        values: 1x144 stale _ _
      - series: 'up{job="app",instance="n2"}'
        values: 1x144 0 0 0 0+0x144
      - series: 'rxraft_has_leader{job="app",instance="n2"}'
        values: 1x144 stale _ _
      - series: 'rxraft_leader_changes_total{job="app",instance="n2"}'
        values: 1x144 stale _ _
      - series: 'rxraft_disk_wait_seconds{job="app",instance="n2"}'
        values: 0x144 stale _ _
      - series: 'rxraft_rejected_total{job="app",instance="n2"}'
        values: 7x144 stale _ _
      - series: 'rxraft_ready{job="app",instance="n2"}'
        values: 1x144 stale _ _
      - series: 'rxraft_voters{job="app",instance="n2"}'
        values: 3x144 stale _ _
      - series: 'rxraft_failure_tolerance{job="app",instance="n2"}'
        values: 1x144 stale _ _
      - series: 'up{job="app",instance="n3"}'
        values: 1x144 0 0 0 0+0x144
      - series: 'rxraft_has_leader{job="app",instance="n3"}'
        values: 1x144 stale _ _
      - series: 'rxraft_leader_changes_total{job="app",instance="n3"}'
        values: 1x144 stale _ _
      - series: 'rxraft_disk_wait_seconds{job="app",instance="n3"}'
        values: 0x144 stale _ _
      - series: 'rxraft_rejected_total{job="app",instance="n3"}'
        values: 6x144 stale _ _
      - series: 'rxraft_ready{job="app",instance="n3"}'
        values: 1x144 stale _ _
      - series: 'rxraft_voters{job="app",instance="n3"}'
        values: 3x144 stale _ _
      - series: 'rxraft_failure_tolerance{job="app",instance="n3"}'
        values: 1x144 stale _ _
