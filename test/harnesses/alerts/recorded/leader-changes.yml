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
        exp_samples: [{ labels: '{alertname="LeaderChangesOften"}', value: 1 }]
    input_series:
      - series: 'up{job="rxraft",instance="n1"}'
        values: 1x144 1 1 1 1+0x144
      - series: 'rxraft_has_leader{job="rxraft",instance="n1"}'
        values: 1x144 1 1 1 1+0x144
      - series: 'rxraft_leader_changes_total{job="rxraft",instance="n1"}'
        values: 2x144 9 9 9 9+0x144
      - series: 'rxraft_disk_wait_seconds{job="rxraft",instance="n1"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_rejected_total{job="rxraft",instance="n1"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_kv_disk_alarms{job="rxraft",instance="n1"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_kv_outvoted{job="rxraft",instance="n1"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_etcd_connections_refused_total{job="rxraft",instance="n1",bound="maxConnections"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_etcd_connections_refused_total{job="rxraft",instance="n1",bound="maxConnectionsPerAddress"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_etcd_connections_refused_total{job="rxraft",instance="n1",bound="openFiles"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_hash_alarms{job="rxraft",instance="n1"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_http_connections_refused_total{job="rxraft",instance="n1",bound="maxConnections"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_http_connections_refused_total{job="rxraft",instance="n1",bound="maxConnectionsPerAddress"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_http_connections_refused_total{job="rxraft",instance="n1",bound="openFiles"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_http_connections_refused_total{job="rxraft",instance="n1",bound="maxPipelined"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_follower_behind_entries{job="rxraft",instance="n1",peer="n2"}'
        values: _x145 0 0 0 0+0x144
      - series: 'rxraft_follower_behind_entries{job="rxraft",instance="n1",peer="n3"}'
        values: _x145 0 0 0 0+0x144
      - series: 'rxraft_follower_silent_seconds{job="rxraft",instance="n1",peer="n2"}'
        values: _x145 0.011 0.026 0.033 0.033+0x144
      - series: 'rxraft_follower_silent_seconds{job="rxraft",instance="n1",peer="n3"}'
        values: _x145 0.011 0.026 0.033 0.033+0x144
      - series: 'up{job="rxraft",instance="n2"}'
        values: 1x144 1 1 1 1+0x144
      - series: 'rxraft_has_leader{job="rxraft",instance="n2"}'
        values: 1x144 1 1 1 1+0x144
      - series: 'rxraft_leader_changes_total{job="rxraft",instance="n2"}'
        values: 2x144 9 9 9 9+0x144
      - series: 'rxraft_disk_wait_seconds{job="rxraft",instance="n2"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_rejected_total{job="rxraft",instance="n2"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_kv_disk_alarms{job="rxraft",instance="n2"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_kv_outvoted{job="rxraft",instance="n2"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_etcd_connections_refused_total{job="rxraft",instance="n2",bound="maxConnections"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_etcd_connections_refused_total{job="rxraft",instance="n2",bound="maxConnectionsPerAddress"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_etcd_connections_refused_total{job="rxraft",instance="n2",bound="openFiles"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_hash_alarms{job="rxraft",instance="n2"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_http_connections_refused_total{job="rxraft",instance="n2",bound="maxConnections"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_http_connections_refused_total{job="rxraft",instance="n2",bound="maxConnectionsPerAddress"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_http_connections_refused_total{job="rxraft",instance="n2",bound="openFiles"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_http_connections_refused_total{job="rxraft",instance="n2",bound="maxPipelined"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'up{job="rxraft",instance="n3"}'
        values: 1x144 1 1 1 1+0x144
      - series: 'rxraft_has_leader{job="rxraft",instance="n3"}'
        values: 1x144 1 1 1 1+0x144
      - series: 'rxraft_leader_changes_total{job="rxraft",instance="n3"}'
        values: 2x144 9 9 9 9+0x144
      - series: 'rxraft_follower_behind_entries{job="rxraft",instance="n3",peer="n1"}'
        values: 2x144 stale _ _
      - series: 'rxraft_follower_behind_entries{job="rxraft",instance="n3",peer="n2"}'
        values: 2x144 stale _ _
      - series: 'rxraft_follower_silent_seconds{job="rxraft",instance="n3",peer="n1"}'
        values: 0.095x144 stale _ _
      - series: 'rxraft_follower_silent_seconds{job="rxraft",instance="n3",peer="n2"}'
        values: 0.058x144 stale _ _
      - series: 'rxraft_disk_wait_seconds{job="rxraft",instance="n3"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_rejected_total{job="rxraft",instance="n3"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_kv_disk_alarms{job="rxraft",instance="n3"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_kv_outvoted{job="rxraft",instance="n3"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_etcd_connections_refused_total{job="rxraft",instance="n3",bound="maxConnections"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_etcd_connections_refused_total{job="rxraft",instance="n3",bound="maxConnectionsPerAddress"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_etcd_connections_refused_total{job="rxraft",instance="n3",bound="openFiles"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_hash_alarms{job="rxraft",instance="n3"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_http_connections_refused_total{job="rxraft",instance="n3",bound="maxConnections"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_http_connections_refused_total{job="rxraft",instance="n3",bound="maxConnectionsPerAddress"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_http_connections_refused_total{job="rxraft",instance="n3",bound="openFiles"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_http_connections_refused_total{job="rxraft",instance="n3",bound="maxPipelined"}'
        values: 0x144 0 0 0 0+0x144
