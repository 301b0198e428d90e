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
        exp_samples: [{ labels: '{alertname="StateNearlyFull"}', value: 1 }]
    input_series:
      - series: 'up{job="app",instance="n1"}'
        values: 1x144 1 1 1 1+0x144
      - series: 'rxraft_has_leader{job="app",instance="n1"}'
        values: 1x144 1 1 1 1+0x144
      - series: 'rxraft_leader_changes_total{job="app",instance="n1"}'
        values: 1x144 1 1 1 1+0x144
      - series: 'rxraft_follower_behind_entries{job="app",instance="n1",peer="n2"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_follower_behind_entries{job="app",instance="n1",peer="n3"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_follower_silent_seconds{job="app",instance="n1",peer="n2"}'
        values: 0.001x144 0.001 0.063 0.058 0.058+0x144
      - series: 'rxraft_follower_silent_seconds{job="app",instance="n1",peer="n3"}'
        values: 0x144 0.02 0.044 0.083 0.083+0x144
      - series: 'rxraft_disk_wait_seconds{job="app",instance="n1"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_rejected_total{job="app",instance="n1"}'
        values: 3x144 3 3 3 3+0x144
      - series: 'rxraft_ready{job="app",instance="n1"}'
        values: 1x144 1 1 1 1+0x144
      - series: 'rxraft_voters{job="app",instance="n1"}'
        values: 3x144 3 3 3 3+0x144
      - series: 'rxraft_failure_tolerance{job="app",instance="n1"}'
        values: 1x144 1 1 1 1+0x144
      - series: 'rxraft_backups_total{job="app",instance="n1"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_state_bytes{job="app",instance="n1"}'
        values: 84x144 9084 9084 9084 9084+0x144
      - series: 'rxraft_state_max_bytes{job="app",instance="n1"}'
        values: 10000x144 10000 10000 10000 10000+0x144
      - series: 'rxraft_hash_alarms{job="app",instance="n1"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'up{job="app",instance="n2"}'
        values: 1x144 1 1 1 1+0x144
      - series: 'rxraft_has_leader{job="app",instance="n2"}'
        values: 1x144 1 1 1 1+0x144
      - series: 'rxraft_leader_changes_total{job="app",instance="n2"}'
        values: 1x144 1 1 1 1+0x144
      - series: 'rxraft_disk_wait_seconds{job="app",instance="n2"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_rejected_total{job="app",instance="n2"}'
        values: 4x144 4 4 4 4+0x144
      - series: 'rxraft_ready{job="app",instance="n2"}'
        values: 1x144 1 1 1 1+0x144
      - series: 'rxraft_voters{job="app",instance="n2"}'
        values: 3x144 3 3 3 3+0x144
      - series: 'rxraft_failure_tolerance{job="app",instance="n2"}'
        values: 1x144 1 1 1 1+0x144
      - series: 'rxraft_backups_total{job="app",instance="n2"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_state_bytes{job="app",instance="n2"}'
        values: 84x144 9084 9084 9084 9084+0x144
      - series: 'rxraft_state_max_bytes{job="app",instance="n2"}'
        values: 10000x144 10000 10000 10000 10000+0x144
      - series: 'rxraft_hash_alarms{job="app",instance="n2"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'up{job="app",instance="n3"}'
        values: 1x144 1 1 1 1+0x144
      - series: 'rxraft_has_leader{job="app",instance="n3"}'
        values: 1x144 1 1 1 1+0x144
      - series: 'rxraft_leader_changes_total{job="app",instance="n3"}'
        values: 1x144 1 1 1 1+0x144
      - series: 'rxraft_disk_wait_seconds{job="app",instance="n3"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_rejected_total{job="app",instance="n3"}'
        values: 2x144 2 2 2 2+0x144
      - series: 'rxraft_ready{job="app",instance="n3"}'
        values: 1x144 1 1 1 1+0x144
      - series: 'rxraft_voters{job="app",instance="n3"}'
        values: 3x144 3 3 3 3+0x144
      - series: 'rxraft_failure_tolerance{job="app",instance="n3"}'
        values: 1x144 1 1 1 1+0x144
      - series: 'rxraft_backups_total{job="app",instance="n3"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_state_bytes{job="app",instance="n3"}'
        values: 84x144 9084 9084 9084 9084+0x144
      - series: 'rxraft_state_max_bytes{job="app",instance="n3"}'
        values: 10000x144 10000 10000 10000 10000+0x144
      - series: 'rxraft_hash_alarms{job="app",instance="n3"}'
        values: 0x144 0 0 0 0+0x144
