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
        exp_samples: [{ labels: '{alertname="ReducerThrows"}', value: 1 }]
    input_series:
      - series: 'up{job="app",instance="n1"}'
        values: 1x144 1 1 1 1+0x144
      - series: 'rxraft_has_leader{job="app",instance="n1"}'
        values: 1x144 1 1 1 1+0x144
      - series: 'rxraft_leader_changes_total{job="app",instance="n1"}'
        values: 1x144 1 1 1 1+0x144
      - series: 'rxraft_disk_wait_seconds{job="app",instance="n1"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_rejected_total{job="app",instance="n1"}'
        values: 10x144 10 10 10 10+0x144
      - series: 'rxraft_ready{job="app",instance="n1"}'
        values: 1x144 1 1 1 1+0x144
      - series: 'rxraft_voters{job="app",instance="n1"}'
        values: 3x144 3 3 3 3+0x144
      - series: 'rxraft_failure_tolerance{job="app",instance="n1"}'
        values: 1x144 1 1 1 1+0x144
      - series: 'rxraft_backups_total{job="app",instance="n1"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_state_bytes{job="app",instance="n1"}'
        values: 84x144 84 84 84 84+0x144
      - series: 'rxraft_state_max_bytes{job="app",instance="n1"}'
        values: 10000x144 10000 10000 10000 10000+0x144
      - series: 'rxraft_hash_alarms{job="app",instance="n1"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_clock_error_seconds{job="app",instance="n1"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_store_commands_total{job="app",instance="n1",type="note/written",outcome="applied"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_store_commands_total{job="app",instance="n1",type="note/written",outcome="declined"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_store_commands_total{job="app",instance="n1",type="note/written",outcome="threw"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_store_commands_total{job="app",instance="n1",type="note/written",outcome="failed"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_store_commands_total{job="app",instance="n1",type="note/decoded",outcome="applied"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_store_commands_total{job="app",instance="n1",type="note/decoded",outcome="declined"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_store_commands_total{job="app",instance="n1",type="note/decoded",outcome="threw"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_store_commands_total{job="app",instance="n1",type="note/decoded",outcome="failed"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'up{job="app",instance="n2"}'
        values: 1x144 1 1 1 1+0x144
      - series: 'rxraft_has_leader{job="app",instance="n2"}'
        values: 1x144 1 1 1 1+0x144
      - series: 'rxraft_leader_changes_total{job="app",instance="n2"}'
        values: 1x144 1 1 1 1+0x144
      - series: 'rxraft_follower_behind_entries{job="app",instance="n2",peer="n1"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_follower_behind_entries{job="app",instance="n2",peer="n3"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_follower_silent_seconds{job="app",instance="n2",peer="n1"}'
        values: 0.082x144 0.079 0.054 0.013 0.013+0x144
      - series: 'rxraft_follower_silent_seconds{job="app",instance="n2",peer="n3"}'
        values: 0.016x144 0.078 0.052 0.013 0.013+0x144
      - series: 'rxraft_disk_wait_seconds{job="app",instance="n2"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_rejected_total{job="app",instance="n2"}'
        values: 9x144 9 9 9 9+0x144
      - series: 'rxraft_ready{job="app",instance="n2"}'
        values: 1x144 1 1 1 1+0x144
      - series: 'rxraft_voters{job="app",instance="n2"}'
        values: 3x144 3 3 3 3+0x144
      - series: 'rxraft_failure_tolerance{job="app",instance="n2"}'
        values: 1x144 1 1 1 1+0x144
      - series: 'rxraft_backups_total{job="app",instance="n2"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_state_bytes{job="app",instance="n2"}'
        values: 84x144 84 84 84 84+0x144
      - series: 'rxraft_state_max_bytes{job="app",instance="n2"}'
        values: 10000x144 10000 10000 10000 10000+0x144
      - series: 'rxraft_hash_alarms{job="app",instance="n2"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_clock_error_seconds{job="app",instance="n2"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_store_commands_total{job="app",instance="n2",type="note/written",outcome="applied"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_store_commands_total{job="app",instance="n2",type="note/written",outcome="declined"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_store_commands_total{job="app",instance="n2",type="note/written",outcome="threw"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_store_commands_total{job="app",instance="n2",type="note/written",outcome="failed"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_store_commands_total{job="app",instance="n2",type="note/decoded",outcome="applied"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_store_commands_total{job="app",instance="n2",type="note/decoded",outcome="declined"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_store_commands_total{job="app",instance="n2",type="note/decoded",outcome="threw"}'
        values: 0x144 1 1 1 1+0x144
      - series: 'rxraft_store_commands_total{job="app",instance="n2",type="note/decoded",outcome="failed"}'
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
        values: 9x144 9 9 9 9+0x144
      - series: 'rxraft_ready{job="app",instance="n3"}'
        values: 1x144 1 1 1 1+0x144
      - series: 'rxraft_voters{job="app",instance="n3"}'
        values: 3x144 3 3 3 3+0x144
      - series: 'rxraft_failure_tolerance{job="app",instance="n3"}'
        values: 1x144 1 1 1 1+0x144
      - series: 'rxraft_backups_total{job="app",instance="n3"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_state_bytes{job="app",instance="n3"}'
        values: 84x144 84 84 84 84+0x144
      - series: 'rxraft_state_max_bytes{job="app",instance="n3"}'
        values: 10000x144 10000 10000 10000 10000+0x144
      - series: 'rxraft_hash_alarms{job="app",instance="n3"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_clock_error_seconds{job="app",instance="n3"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_store_commands_total{job="app",instance="n3",type="note/written",outcome="applied"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_store_commands_total{job="app",instance="n3",type="note/written",outcome="declined"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_store_commands_total{job="app",instance="n3",type="note/written",outcome="threw"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_store_commands_total{job="app",instance="n3",type="note/written",outcome="failed"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_store_commands_total{job="app",instance="n3",type="note/decoded",outcome="applied"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_store_commands_total{job="app",instance="n3",type="note/decoded",outcome="declined"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_store_commands_total{job="app",instance="n3",type="note/decoded",outcome="threw"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_store_commands_total{job="app",instance="n3",type="note/decoded",outcome="failed"}'
        values: 0x144 0 0 0 0+0x144
