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
        exp_samples:
          [
            { labels: '{alertname="NoFailureTolerance"}', value: 1 },
            { labels: '{alertname="ServerDown"}', value: 1 },
            { labels: '{alertname="ServerUnreachable"}', value: 1 },
          ]
    input_series:
      - series: 'up{job="app",instance="n1"}'
        values: 1x144 1 1 1 1 1 1 1 1 1 1+0x144
      - series: 'rxraft_has_leader{job="app",instance="n1"}'
        values: 1x144 1 1 1 1 1 1 1 1 1 1+0x144
      - series: 'rxraft_leader_changes_total{job="app",instance="n1"}'
        values: 1x144 1 1 1 1 1 1 1 1 1 1+0x144
      - series: 'rxraft_follower_behind_entries{job="app",instance="n1",peer="n2"}'
        values: 0x144 0 0 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_follower_behind_entries{job="app",instance="n1",peer="n3"}'
        values: 0x144 0 0 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_follower_silent_seconds{job="app",instance="n1",peer="n2"}'
        values: 0.064x144 1.135 6.141 11.165 16.165 21.174 26.164 31.177 36.169 41.17 41.17+0x144
      - series: 'rxraft_follower_silent_seconds{job="app",instance="n1",peer="n3"}'
        values: 0.053x144 0.015 0.052 0.035 0.084 0.095 0.037 0.019 0.093 0.074 0.074+0x144
      - series: 'rxraft_disk_wait_seconds{job="app",instance="n1"}'
        values: 0x144 0 0 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_rejected_total{job="app",instance="n1"}'
        values: 8x144 8 8 8 8 8 8 8 8 8 8+0x144
      - series: 'rxraft_ready{job="app",instance="n1"}'
        values: 1x144 1 1 1 1 1 1 1 1 1 1+0x144
      - series: 'rxraft_voters{job="app",instance="n1"}'
        values: 3x144 3 3 3 3 3 3 3 3 3 3+0x144
      - series: 'rxraft_failure_tolerance{job="app",instance="n1"}'
        values: 1x144 1 0 0 0 0 0 0 0 0 0+0x144
      - series: 'up{job="app",instance="n2"}'
        values: 1x144 0 0 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_has_leader{job="app",instance="n2"}'
        values: 1x144 stale _ _ _ _ _ _ _ _
      - series: 'rxraft_leader_changes_total{job="app",instance="n2"}'
        values: 1x144 stale _ _ _ _ _ _ _ _
      - series: 'rxraft_disk_wait_seconds{job="app",instance="n2"}'
        values: 0x144 stale _ _ _ _ _ _ _ _
      - series: 'rxraft_rejected_total{job="app",instance="n2"}'
        values: 8x144 stale _ _ _ _ _ _ _ _
      - series: 'rxraft_ready{job="app",instance="n2"}'
        values: 1x144 stale _ _ _ _ _ _ _ _
      - series: 'rxraft_voters{job="app",instance="n2"}'
        values: 3x144 stale _ _ _ _ _ _ _ _
      - series: 'rxraft_failure_tolerance{job="app",instance="n2"}'
        values: 1x144 stale _ _ _ _ _ _ _ _
      - series: 'up{job="app",instance="n3"}'
        values: 1x144 1 1 1 1 1 1 1 1 1 1+0x144
      - series: 'rxraft_has_leader{job="app",instance="n3"}'
        values: 1x144 1 1 1 1 1 1 1 1 1 1+0x144
      - series: 'rxraft_leader_changes_total{job="app",instance="n3"}'
        values: 1x144 1 1 1 1 1 1 1 1 1 1+0x144
      - series: 'rxraft_disk_wait_seconds{job="app",instance="n3"}'
        values: 0x144 0 0 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_rejected_total{job="app",instance="n3"}'
        values: 8x144 8 8 8 8 8 8 8 8 8 8+0x144
      - series: 'rxraft_ready{job="app",instance="n3"}'
        values: 1x144 1 1 1 1 1 1 1 1 1 1+0x144
      - series: 'rxraft_voters{job="app",instance="n3"}'
        values: 3x144 3 3 3 3 3 3 3 3 3 3+0x144
      - series: 'rxraft_failure_tolerance{job="app",instance="n3"}'
        values: 1x144 1 0 0 0 0 0 0 0 0 0+0x144
