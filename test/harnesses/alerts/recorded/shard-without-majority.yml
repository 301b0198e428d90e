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
            { labels: '{alertname="NoLeader"}', value: 1 },
            { labels: '{alertname="ServerDown"}', value: 1 },
            { labels: '{alertname="ServerUnreachable"}', value: 1 },
          ]
    input_series:
      - series: 'up{job="rxraft",instance="n1"}'
        values: 1x144 0 0 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_has_leader{job="rxraft",instance="n1"}'
        values: 0x144 stale _ _ _ _ _ _ _ _
      - series: 'rxraft_has_leader{job="rxraft",instance="n1",group="2"}'
        values: 1x144 stale _ _ _ _ _ _ _ _
      - series: 'rxraft_has_leader{job="rxraft",instance="n1",group="1"}'
        values: 1x144 stale _ _ _ _ _ _ _ _
      - series: 'rxraft_leader_changes_total{job="rxraft",instance="n1"}'
        values: 4x144 stale _ _ _ _ _ _ _ _
      - series: 'rxraft_leader_changes_total{job="rxraft",instance="n1",group="2"}'
        values: 1x144 stale _ _ _ _ _ _ _ _
      - series: 'rxraft_leader_changes_total{job="rxraft",instance="n1",group="1"}'
        values: 2x144 stale _ _ _ _ _ _ _ _
      - series: 'rxraft_disk_wait_seconds{job="rxraft",instance="n1"}'
        values: 0.06x144 stale _ _ _ _ _ _ _ _
      - series: 'rxraft_disk_wait_seconds{job="rxraft",instance="n1",group="2"}'
        values: 0x144 stale _ _ _ _ _ _ _ _
      - series: 'rxraft_disk_wait_seconds{job="rxraft",instance="n1",group="1"}'
        values: 0x144 stale _ _ _ _ _ _ _ _
      - series: 'rxraft_rejected_total{job="rxraft",instance="n1"}'
        values: 0x144 stale _ _ _ _ _ _ _ _
      - series: 'rxraft_rejected_total{job="rxraft",instance="n1",group="2"}'
        values: 0x144 stale _ _ _ _ _ _ _ _
      - series: 'rxraft_rejected_total{job="rxraft",instance="n1",group="1"}'
        values: 0x144 stale _ _ _ _ _ _ _ _
      - series: 'rxraft_kv_disk_alarms{job="rxraft",instance="n1"}'
        values: 0x144 stale _ _ _ _ _ _ _ _
      - series: 'rxraft_kv_disk_alarms{job="rxraft",instance="n1",group="2"}'
        values: 0x144 stale _ _ _ _ _ _ _ _
      - series: 'rxraft_kv_outvoted{job="rxraft",instance="n1"}'
        values: 0x144 stale _ _ _ _ _ _ _ _
      - series: 'rxraft_kv_outvoted{job="rxraft",instance="n1",group="2"}'
        values: 0x144 stale _ _ _ _ _ _ _ _
      - series: 'rxraft_etcd_connections_refused_total{job="rxraft",instance="n1",bound="maxConnections"}'
        values: 0x144 stale _ _ _ _ _ _ _ _
      - series: 'rxraft_etcd_connections_refused_total{job="rxraft",instance="n1",bound="maxConnectionsPerAddress"}'
        values: 0x144 stale _ _ _ _ _ _ _ _
      - series: 'rxraft_etcd_connections_refused_total{job="rxraft",instance="n1",bound="openFiles"}'
        values: 0x144 stale _ _ _ _ _ _ _ _
      - series: 'rxraft_etcd_connections_refused_total{job="rxraft",instance="n1",bound="maxConnections",group="2"}'
        values: 0x144 stale _ _ _ _ _ _ _ _
      - series: 'rxraft_etcd_connections_refused_total{job="rxraft",instance="n1",bound="maxConnectionsPerAddress",group="2"}'
        values: 0x144 stale _ _ _ _ _ _ _ _
      - series: 'rxraft_etcd_connections_refused_total{job="rxraft",instance="n1",bound="openFiles",group="2"}'
        values: 0x144 stale _ _ _ _ _ _ _ _
      - series: 'rxraft_hash_alarms{job="rxraft",instance="n1"}'
        values: 0x144 stale _ _ _ _ _ _ _ _
      - series: 'rxraft_http_connections_refused_total{job="rxraft",instance="n1",bound="maxConnections"}'
        values: 0x144 stale _ _ _ _ _ _ _ _
      - series: 'rxraft_http_connections_refused_total{job="rxraft",instance="n1",bound="maxConnectionsPerAddress"}'
        values: 0x144 stale _ _ _ _ _ _ _ _
      - series: 'rxraft_http_connections_refused_total{job="rxraft",instance="n1",bound="openFiles"}'
        values: 0x144 stale _ _ _ _ _ _ _ _
      - series: 'rxraft_http_connections_refused_total{job="rxraft",instance="n1",bound="maxPipelined"}'
        values: 0x144 stale _ _ _ _ _ _ _ _
      - series: 'up{job="rxraft",instance="n2"}'
        values: 1x144 1 1 1 1 1 1 1 1 1 1+0x144
      - series: 'rxraft_has_leader{job="rxraft",instance="n2"}'
        values: 1x144 1 1 1 1 1 1 1 1 1 1+0x144
      - series: 'rxraft_has_leader{job="rxraft",instance="n2",group="1"}'
        values: 1x144 1 1 1 1 1 1 1 1 1 1+0x144
      - series: 'rxraft_leader_changes_total{job="rxraft",instance="n2"}'
        values: 4x144 5 5 5 5 5 5 5 5 5 5+0x144
      - series: 'rxraft_leader_changes_total{job="rxraft",instance="n2",group="1"}'
        values: 2x144 2 2 2 2 2 2 2 2 2 2+0x144
      - series: 'rxraft_disk_wait_seconds{job="rxraft",instance="n2"}'
        values: 0x144 0 0 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_disk_wait_seconds{job="rxraft",instance="n2",group="1"}'
        values: 0x144 0 0 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_rejected_total{job="rxraft",instance="n2"}'
        values: 0x144 0 0 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_rejected_total{job="rxraft",instance="n2",group="1"}'
        values: 0x144 0 0 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_kv_disk_alarms{job="rxraft",instance="n2"}'
        values: 0x144 0 0 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_kv_outvoted{job="rxraft",instance="n2"}'
        values: 0x144 0 0 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_etcd_connections_refused_total{job="rxraft",instance="n2",bound="maxConnections"}'
        values: 0x144 0 0 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_etcd_connections_refused_total{job="rxraft",instance="n2",bound="maxConnectionsPerAddress"}'
        values: 0x144 0 0 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_etcd_connections_refused_total{job="rxraft",instance="n2",bound="openFiles"}'
        values: 0x144 0 0 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_hash_alarms{job="rxraft",instance="n2"}'
        values: 0x144 0 0 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_http_connections_refused_total{job="rxraft",instance="n2",bound="maxConnections"}'
        values: 0x144 0 0 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_http_connections_refused_total{job="rxraft",instance="n2",bound="maxConnectionsPerAddress"}'
        values: 0x144 0 0 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_http_connections_refused_total{job="rxraft",instance="n2",bound="openFiles"}'
        values: 0x144 0 0 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_http_connections_refused_total{job="rxraft",instance="n2",bound="maxPipelined"}'
        values: 0x144 0 0 0 0 0 0 0 0 0 0+0x144
      - series: 'up{job="rxraft",instance="n3"}'
        values: 1x144 1 1 1 1 1 1 1 1 1 1+0x144
      - series: 'rxraft_has_leader{job="rxraft",instance="n3"}'
        values: 0x144 1 1 1 1 1 1 1 1 1 1+0x144
      - series: 'rxraft_has_leader{job="rxraft",instance="n3",group="1"}'
        values: 1x144 1 1 1 1 1 1 1 1 1 1+0x144
      - series: 'rxraft_leader_changes_total{job="rxraft",instance="n3"}'
        values: 2x144 3 3 3 3 3 3 3 3 3 3+0x144
      - series: 'rxraft_leader_changes_total{job="rxraft",instance="n3",group="1"}'
        values: 2x144 2 2 2 2 2 2 2 2 2 2+0x144
      - series: 'rxraft_disk_wait_seconds{job="rxraft",instance="n3"}'
        values: 0x144 0 0 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_disk_wait_seconds{job="rxraft",instance="n3",group="1"}'
        values: 0x144 0 0 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_rejected_total{job="rxraft",instance="n3"}'
        values: 0x144 0 0 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_rejected_total{job="rxraft",instance="n3",group="1"}'
        values: 0x144 0 0 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_kv_disk_alarms{job="rxraft",instance="n3"}'
        values: 0x144 0 0 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_kv_outvoted{job="rxraft",instance="n3"}'
        values: 0x144 0 0 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_etcd_connections_refused_total{job="rxraft",instance="n3",bound="maxConnections"}'
        values: 0x144 0 0 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_etcd_connections_refused_total{job="rxraft",instance="n3",bound="maxConnectionsPerAddress"}'
        values: 0x144 0 0 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_etcd_connections_refused_total{job="rxraft",instance="n3",bound="openFiles"}'
        values: 0x144 0 0 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_hash_alarms{job="rxraft",instance="n3"}'
        values: 0x144 0 0 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_http_connections_refused_total{job="rxraft",instance="n3",bound="maxConnections"}'
        values: 0x144 0 0 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_http_connections_refused_total{job="rxraft",instance="n3",bound="maxConnectionsPerAddress"}'
        values: 0x144 0 0 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_http_connections_refused_total{job="rxraft",instance="n3",bound="openFiles"}'
        values: 0x144 0 0 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_http_connections_refused_total{job="rxraft",instance="n3",bound="maxPipelined"}'
        values: 0x144 0 0 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_follower_behind_entries{job="rxraft",instance="n3",peer="n1"}'
        values: _x145 13 13 13 13 13 13 13 13 13 13+0x144
      - series: 'rxraft_follower_behind_entries{job="rxraft",instance="n3",peer="n2"}'
        values: _x145 1 0 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_follower_silent_seconds{job="rxraft",instance="n3",peer="n1"}'
        values: _x145 0.583 5.579 10.628 15.649 20.651 25.659 30.653 35.727 40.705 40.705+0x144
      - series: 'rxraft_follower_silent_seconds{job="rxraft",instance="n3",peer="n2"}'
        values: _x145 0.13 0.088 0.076 0.017 0.021 0.013 0.022 0.063 0.073 0.073+0x144
      - series: 'up{job="rxraft",instance="n4"}'
        values: 1x144 0 0 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_has_leader{job="rxraft",instance="n4",group="2"}'
        values: 1x144 stale _ _ _ _ _ _ _ _
      - series: 'rxraft_has_leader{job="rxraft",instance="n4",group="1"}'
        values: 1x144 stale _ _ _ _ _ _ _ _
      - series: 'rxraft_leader_changes_total{job="rxraft",instance="n4",group="2"}'
        values: 1x144 stale _ _ _ _ _ _ _ _
      - series: 'rxraft_leader_changes_total{job="rxraft",instance="n4",group="1"}'
        values: 2x144 stale _ _ _ _ _ _ _ _
      - series: 'rxraft_follower_behind_entries{job="rxraft",instance="n4",peer="n1",group="2"}'
        values: 4x144 stale _ _ _ _ _ _ _ _
      - series: 'rxraft_follower_behind_entries{job="rxraft",instance="n4",peer="n5",group="2"}'
        values: 0x144 stale _ _ _ _ _ _ _ _
      - series: 'rxraft_follower_silent_seconds{job="rxraft",instance="n4",peer="n1",group="2"}'
        values: 0.112x144 stale _ _ _ _ _ _ _ _
      - series: 'rxraft_follower_silent_seconds{job="rxraft",instance="n4",peer="n5",group="2"}'
        values: 0.022x144 stale _ _ _ _ _ _ _ _
      - series: 'rxraft_disk_wait_seconds{job="rxraft",instance="n4",group="2"}'
        values: 0x144 stale _ _ _ _ _ _ _ _
      - series: 'rxraft_disk_wait_seconds{job="rxraft",instance="n4",group="1"}'
        values: 0x144 stale _ _ _ _ _ _ _ _
      - series: 'rxraft_rejected_total{job="rxraft",instance="n4",group="2"}'
        values: 0x144 stale _ _ _ _ _ _ _ _
      - series: 'rxraft_rejected_total{job="rxraft",instance="n4",group="1"}'
        values: 0x144 stale _ _ _ _ _ _ _ _
      - series: 'rxraft_kv_disk_alarms{job="rxraft",instance="n4",group="2"}'
        values: 0x144 stale _ _ _ _ _ _ _ _
      - series: 'rxraft_kv_outvoted{job="rxraft",instance="n4",group="2"}'
        values: 0x144 stale _ _ _ _ _ _ _ _
      - series: 'rxraft_etcd_connections_refused_total{job="rxraft",instance="n4",bound="maxConnections",group="2"}'
        values: 0x144 stale _ _ _ _ _ _ _ _
      - series: 'rxraft_etcd_connections_refused_total{job="rxraft",instance="n4",bound="maxConnectionsPerAddress",group="2"}'
        values: 0x144 stale _ _ _ _ _ _ _ _
      - series: 'rxraft_etcd_connections_refused_total{job="rxraft",instance="n4",bound="openFiles",group="2"}'
        values: 0x144 stale _ _ _ _ _ _ _ _
      - series: 'rxraft_hash_alarms{job="rxraft",instance="n4"}'
        values: 0x144 stale _ _ _ _ _ _ _ _
      - series: 'rxraft_http_connections_refused_total{job="rxraft",instance="n4",bound="maxConnections"}'
        values: 0x144 stale _ _ _ _ _ _ _ _
      - series: 'rxraft_http_connections_refused_total{job="rxraft",instance="n4",bound="maxConnectionsPerAddress"}'
        values: 0x144 stale _ _ _ _ _ _ _ _
      - series: 'rxraft_http_connections_refused_total{job="rxraft",instance="n4",bound="openFiles"}'
        values: 0x144 stale _ _ _ _ _ _ _ _
      - series: 'rxraft_http_connections_refused_total{job="rxraft",instance="n4",bound="maxPipelined"}'
        values: 0x144 stale _ _ _ _ _ _ _ _
      - series: 'up{job="rxraft",instance="n5"}'
        values: 1x144 1 1 1 1 1 1 1 1 1 1+0x144
      - series: 'rxraft_has_leader{job="rxraft",instance="n5",group="2"}'
        values: 1x144 1 0 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_has_leader{job="rxraft",instance="n5",group="1"}'
        values: 1x144 1 1 1 1 1 1 1 1 1 1+0x144
      - series: 'rxraft_leader_changes_total{job="rxraft",instance="n5",group="2"}'
        values: 1x144 1 1 1 1 1 1 1 1 1 1+0x144
      - series: 'rxraft_leader_changes_total{job="rxraft",instance="n5",group="1"}'
        values: 2x144 2 2 2 2 2 2 2 2 2 2+0x144
      - series: 'rxraft_follower_behind_entries{job="rxraft",instance="n5",peer="n1",group="1"}'
        values: 0x144 1 2 2 2 2 2 2 2 6 6+0x144
      - series: 'rxraft_follower_behind_entries{job="rxraft",instance="n5",peer="n2",group="1"}'
        values: 0x144 0 0 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_follower_behind_entries{job="rxraft",instance="n5",peer="n3",group="1"}'
        values: 0x144 0 0 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_follower_behind_entries{job="rxraft",instance="n5",peer="n4",group="1"}'
        values: 0x144 1 2 2 2 2 2 2 2 6 6+0x144
      - series: 'rxraft_follower_silent_seconds{job="rxraft",instance="n5",peer="n1",group="1"}'
        values: 0.035x144 1.167 6.251 11.202 16.253 21.243 26.243 31.241 36.281 41.293 41.293+0x144
      - series: 'rxraft_follower_silent_seconds{job="rxraft",instance="n5",peer="n2",group="1"}'
        values: 0.154x144 0.034 0.101 0.013 0.076 0.099 0.098 0.101 0.018 0.009 0.009+0x144
      - series: 'rxraft_follower_silent_seconds{job="rxraft",instance="n5",peer="n3",group="1"}'
        values: 0.154x144 0.034 0.005 0.013 0.004 0.098 0.092 0.1 0.017 0.009 0.009+0x144
      - series: 'rxraft_follower_silent_seconds{job="rxraft",instance="n5",peer="n4",group="1"}'
        values: 0.136x144 1.341 6.425 11.376 16.427 21.417 26.417 31.415 36.455 41.467 41.467+0x144
      - series: 'rxraft_disk_wait_seconds{job="rxraft",instance="n5",group="2"}'
        values: 0x144 0 0 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_disk_wait_seconds{job="rxraft",instance="n5",group="1"}'
        values: 0x144 0 0 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_rejected_total{job="rxraft",instance="n5",group="2"}'
        values: 0x144 0 0 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_rejected_total{job="rxraft",instance="n5",group="1"}'
        values: 0x144 0 0 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_kv_disk_alarms{job="rxraft",instance="n5",group="2"}'
        values: 0x144 0 0 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_kv_outvoted{job="rxraft",instance="n5",group="2"}'
        values: 0x144 0 0 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_etcd_connections_refused_total{job="rxraft",instance="n5",bound="maxConnections",group="2"}'
        values: 0x144 0 0 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_etcd_connections_refused_total{job="rxraft",instance="n5",bound="maxConnectionsPerAddress",group="2"}'
        values: 0x144 0 0 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_etcd_connections_refused_total{job="rxraft",instance="n5",bound="openFiles",group="2"}'
        values: 0x144 0 0 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_hash_alarms{job="rxraft",instance="n5"}'
        values: 0x144 0 0 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_http_connections_refused_total{job="rxraft",instance="n5",bound="maxConnections"}'
        values: 0x144 0 0 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_http_connections_refused_total{job="rxraft",instance="n5",bound="maxConnectionsPerAddress"}'
        values: 0x144 0 0 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_http_connections_refused_total{job="rxraft",instance="n5",bound="openFiles"}'
        values: 0x144 0 0 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_http_connections_refused_total{job="rxraft",instance="n5",bound="maxPipelined"}'
        values: 0x144 0 0 0 0 0 0 0 0 0 0+0x144
