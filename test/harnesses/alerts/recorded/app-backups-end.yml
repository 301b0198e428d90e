# Recorded from real servers by `npm run harness -- record-alerts`. outages.ts says what happened to them.
rule_files: [../../../../examples/service/alerts.yml]
evaluation_interval: 30s
tests:
  - interval: 60s
    promql_expr_test:
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 720s
        exp_samples: []
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 97920s
        exp_samples: [{ labels: '{alertname="BackupMissing"}', value: 1 }]
    input_series:
      - series: 'up{job="app",instance="n1"}'
        values: 1x12 1 1 1 1+0x1620
      - series: 'rxraft_has_leader{job="app",instance="n1"}'
        values: 1x12 1 1 1 1+0x1620
      - series: 'rxraft_leader_changes_total{job="app",instance="n1"}'
        values: 1x12 1 1 1 1+0x1620
      - series: 'rxraft_follower_behind_entries{job="app",instance="n1",peer="n2"}'
        values: 0x12 0 0 0 0+0x1620
      - series: 'rxraft_follower_behind_entries{job="app",instance="n1",peer="n3"}'
        values: 0x12 0 0 0 0+0x1620
      - series: 'rxraft_follower_silent_seconds{job="app",instance="n1",peer="n2"}'
        values: 0.068x12 0.133 0.092 0.001 0.001+0x1620
      - series: 'rxraft_follower_silent_seconds{job="app",instance="n1",peer="n3"}'
        values: 0.059x12 0.116 0.08 0.109 0.109+0x1620
      - series: 'rxraft_disk_wait_seconds{job="app",instance="n1"}'
        values: 0x12 0 0 0 0+0x1620
      - series: 'rxraft_rejected_total{job="app",instance="n1"}'
        values: 3x12 3 3 3 3+0x1620
      - series: 'rxraft_ready{job="app",instance="n1"}'
        values: 1x12 1 1 1 1+0x1620
      - series: 'rxraft_voters{job="app",instance="n1"}'
        values: 3x12 3 3 3 3+0x1620
      - series: 'rxraft_failure_tolerance{job="app",instance="n1"}'
        values: 1x12 1 1 1 1+0x1620
      - series: 'rxraft_backups_total{job="app",instance="n1"}'
        values: 0x12 0 0 0 0+0x1620
      - series: 'rxraft_state_bytes{job="app",instance="n1"}'
        values: 84x12 84 84 84 84+0x1620
      - series: 'rxraft_state_max_bytes{job="app",instance="n1"}'
        values: 10000x12 10000 10000 10000 10000+0x1620
      - series: 'rxraft_hash_alarms{job="app",instance="n1"}'
        values: 0x12 0 0 0 0+0x1620
      - series: 'up{job="app",instance="n2"}'
        values: 1x12 1 1 1 1+0x1620
      - series: 'rxraft_has_leader{job="app",instance="n2"}'
        values: 1x12 1 1 1 1+0x1620
      - series: 'rxraft_leader_changes_total{job="app",instance="n2"}'
        values: 1x12 1 1 1 1+0x1620
      - series: 'rxraft_disk_wait_seconds{job="app",instance="n2"}'
        values: 0x12 0 0 0 0+0x1620
      - series: 'rxraft_rejected_total{job="app",instance="n2"}'
        values: 3x12 3 3 3 3+0x1620
      - series: 'rxraft_ready{job="app",instance="n2"}'
        values: 1x12 1 1 1 1+0x1620
      - series: 'rxraft_voters{job="app",instance="n2"}'
        values: 3x12 3 3 3 3+0x1620
      - series: 'rxraft_failure_tolerance{job="app",instance="n2"}'
        values: 1x12 1 1 1 1+0x1620
      - series: 'rxraft_backups_total{job="app",instance="n2"}'
        values: 0x12 1 1 1 1+0x1620
      - series: 'rxraft_state_bytes{job="app",instance="n2"}'
        values: 84x12 84 84 84 84+0x1620
      - series: 'rxraft_state_max_bytes{job="app",instance="n2"}'
        values: 10000x12 10000 10000 10000 10000+0x1620
      - series: 'rxraft_hash_alarms{job="app",instance="n2"}'
        values: 0x12 0 0 0 0+0x1620
      - series: 'up{job="app",instance="n3"}'
        values: 1x12 1 1 1 1+0x1620
      - series: 'rxraft_has_leader{job="app",instance="n3"}'
        values: 1x12 1 1 1 1+0x1620
      - series: 'rxraft_leader_changes_total{job="app",instance="n3"}'
        values: 1x12 1 1 1 1+0x1620
      - series: 'rxraft_disk_wait_seconds{job="app",instance="n3"}'
        values: 0x12 0 0 0 0+0x1620
      - series: 'rxraft_rejected_total{job="app",instance="n3"}'
        values: 2x12 2 2 2 2+0x1620
      - series: 'rxraft_ready{job="app",instance="n3"}'
        values: 1x12 1 1 1 1+0x1620
      - series: 'rxraft_voters{job="app",instance="n3"}'
        values: 3x12 3 3 3 3+0x1620
      - series: 'rxraft_failure_tolerance{job="app",instance="n3"}'
        values: 1x12 1 1 1 1+0x1620
      - series: 'rxraft_backups_total{job="app",instance="n3"}'
        values: 0x12 0 0 0 0+0x1620
      - series: 'rxraft_state_bytes{job="app",instance="n3"}'
        values: 84x12 84 84 84 84+0x1620
      - series: 'rxraft_state_max_bytes{job="app",instance="n3"}'
        values: 10000x12 10000 10000 10000 10000+0x1620
      - series: 'rxraft_hash_alarms{job="app",instance="n3"}'
        values: 0x12 0 0 0 0+0x1620
