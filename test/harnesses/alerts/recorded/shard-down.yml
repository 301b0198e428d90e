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
            { labels: '{alertname="ShardDown"}', value: 1 },
          ]
    input_series:
      - series: 'up{job="rxraft",instance="n1"}'
        values: 1x144 0 0 0 0+0x144
      - series: 'rxraft_has_leader{job="rxraft",instance="n1"}'
        values: 1x144 stale _ _
      - series: 'rxraft_has_leader{job="rxraft",instance="n1",group="2"}'
        values: 1x144 stale _ _
      - series: 'rxraft_has_leader{job="rxraft",instance="n1",group="1"}'
        values: 1x144 stale _ _
      - series: 'rxraft_leader_changes_total{job="rxraft",instance="n1"}'
        values: 2x144 stale _ _
      - series: 'rxraft_leader_changes_total{job="rxraft",instance="n1",group="2"}'
        values: 1x144 stale _ _
      - series: 'rxraft_leader_changes_total{job="rxraft",instance="n1",group="1"}'
        values: 6x144 stale _ _
      - series: 'rxraft_follower_behind_entries{job="rxraft",instance="n1",peer="n2"}'
        values: 1x144 stale _ _
      - series: 'rxraft_follower_behind_entries{job="rxraft",instance="n1",peer="n3"}'
        values: 1x144 stale _ _
      - series: 'rxraft_follower_silent_seconds{job="rxraft",instance="n1",peer="n2"}'
        values: 0.02x144 stale _ _
      - series: 'rxraft_follower_silent_seconds{job="rxraft",instance="n1",peer="n3"}'
        values: 0.199x144 stale _ _
      - series: 'rxraft_disk_wait_seconds{job="rxraft",instance="n1"}'
        values: 0x144 stale _ _
      - series: 'rxraft_disk_wait_seconds{job="rxraft",instance="n1",group="2"}'
        values: 0x144 stale _ _
      - series: 'rxraft_disk_wait_seconds{job="rxraft",instance="n1",group="1"}'
        values: 0x144 stale _ _
      - series: 'rxraft_rejected_total{job="rxraft",instance="n1"}'
        values: 0x144 stale _ _
      - series: 'rxraft_rejected_total{job="rxraft",instance="n1",group="2"}'
        values: 0x144 stale _ _
      - series: 'rxraft_rejected_total{job="rxraft",instance="n1",group="1"}'
        values: 0x144 stale _ _
      - series: 'rxraft_kv_disk_alarms{job="rxraft",instance="n1"}'
        values: 0x144 stale _ _
      - series: 'rxraft_kv_disk_alarms{job="rxraft",instance="n1",group="2"}'
        values: 0x144 stale _ _
      - series: 'rxraft_kv_outvoted{job="rxraft",instance="n1"}'
        values: 0x144 stale _ _
      - series: 'rxraft_kv_outvoted{job="rxraft",instance="n1",group="2"}'
        values: 0x144 stale _ _
      - series: 'rxraft_etcd_connections_refused_total{job="rxraft",instance="n1",bound="maxConnections"}'
        values: 0x144 stale _ _
      - series: 'rxraft_etcd_connections_refused_total{job="rxraft",instance="n1",bound="maxConnectionsPerAddress"}'
        values: 0x144 stale _ _
      - series: 'rxraft_etcd_connections_refused_total{job="rxraft",instance="n1",bound="openFiles"}'
        values: 0x144 stale _ _
      - series: 'rxraft_etcd_connections_refused_total{job="rxraft",instance="n1",bound="maxConnections",group="2"}'
        values: 0x144 stale _ _
      - series: 'rxraft_etcd_connections_refused_total{job="rxraft",instance="n1",bound="maxConnectionsPerAddress",group="2"}'
        values: 0x144 stale _ _
      - series: 'rxraft_etcd_connections_refused_total{job="rxraft",instance="n1",bound="openFiles",group="2"}'
        values: 0x144 stale _ _
      - series: 'rxraft_hash_alarms{job="rxraft",instance="n1"}'
        values: 0x144 stale _ _
      - series: 'rxraft_http_connections_refused_total{job="rxraft",instance="n1",bound="maxConnections"}'
        values: 0x144 stale _ _
      - series: 'rxraft_http_connections_refused_total{job="rxraft",instance="n1",bound="maxConnectionsPerAddress"}'
        values: 0x144 stale _ _
      - series: 'rxraft_http_connections_refused_total{job="rxraft",instance="n1",bound="openFiles"}'
        values: 0x144 stale _ _
      - series: 'rxraft_http_connections_refused_total{job="rxraft",instance="n1",bound="maxPipelined"}'
        values: 0x144 stale _ _
      - series: 'up{job="rxraft",instance="n2"}'
        values: 1x144 1 1 1 1+0x144
      - series: 'rxraft_has_leader{job="rxraft",instance="n2"}'
        values: 1x144 1 1 1 1+0x144
      - series: 'rxraft_has_leader{job="rxraft",instance="n2",group="1"}'
        values: 1x144 0 0 0 0+0x144
      - series: 'rxraft_leader_changes_total{job="rxraft",instance="n2"}'
        values: 2x144 3 3 3 3+0x144
      - series: 'rxraft_leader_changes_total{job="rxraft",instance="n2",group="1"}'
        values: 6x144 6 6 6 6+0x144
      - series: 'rxraft_disk_wait_seconds{job="rxraft",instance="n2"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_disk_wait_seconds{job="rxraft",instance="n2",group="1"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_rejected_total{job="rxraft",instance="n2"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_rejected_total{job="rxraft",instance="n2",group="1"}'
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
      - series: 'rxraft_follower_behind_entries{job="rxraft",instance="n2",peer="n1"}'
        values: _x145 12 12 12 12+0x144
      - series: 'rxraft_follower_behind_entries{job="rxraft",instance="n2",peer="n3"}'
        values: _x145 0 0 0 0+0x144
      - series: 'rxraft_follower_silent_seconds{job="rxraft",instance="n2",peer="n1"}'
        values: _x145 1.032 6.082 11.086 11.086+0x144
      - series: 'rxraft_follower_silent_seconds{job="rxraft",instance="n2",peer="n3"}'
        values: _x145 0.033 0.049 0.047 0.047+0x144
      - series: 'up{job="rxraft",instance="n3"}'
        values: 1x144 1 1 1 1+0x144
      - series: 'rxraft_has_leader{job="rxraft",instance="n3"}'
        values: 1x144 1 1 1 1+0x144
      - series: 'rxraft_has_leader{job="rxraft",instance="n3",group="1"}'
        values: 1x144 0 0 0 0+0x144
      - series: 'rxraft_leader_changes_total{job="rxraft",instance="n3"}'
        values: 2x144 3 3 3 3+0x144
      - series: 'rxraft_leader_changes_total{job="rxraft",instance="n3",group="1"}'
        values: 6x144 6 6 6 6+0x144
      - series: 'rxraft_disk_wait_seconds{job="rxraft",instance="n3"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_disk_wait_seconds{job="rxraft",instance="n3",group="1"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_rejected_total{job="rxraft",instance="n3"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_rejected_total{job="rxraft",instance="n3",group="1"}'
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
      - series: 'up{job="rxraft",instance="n4"}'
        values: 1x144 0 0 0 0+0x144
      - series: 'rxraft_has_leader{job="rxraft",instance="n4",group="2"}'
        values: 1x144 stale _ _
      - series: 'rxraft_has_leader{job="rxraft",instance="n4",group="1"}'
        values: 1x144 stale _ _
      - series: 'rxraft_leader_changes_total{job="rxraft",instance="n4",group="2"}'
        values: 1x144 stale _ _
      - series: 'rxraft_leader_changes_total{job="rxraft",instance="n4",group="1"}'
        values: 6x144 stale _ _
      - series: 'rxraft_follower_behind_entries{job="rxraft",instance="n4",peer="n1",group="2"}'
        values: 0x144 stale _ _
      - series: 'rxraft_follower_behind_entries{job="rxraft",instance="n4",peer="n5",group="2"}'
        values: 0x144 stale _ _
      - series: 'rxraft_follower_silent_seconds{job="rxraft",instance="n4",peer="n1",group="2"}'
        values: 0.008x144 stale _ _
      - series: 'rxraft_follower_silent_seconds{job="rxraft",instance="n4",peer="n5",group="2"}'
        values: 0.064x144 stale _ _
      - series: 'rxraft_disk_wait_seconds{job="rxraft",instance="n4",group="2"}'
        values: 0x144 stale _ _
      - series: 'rxraft_disk_wait_seconds{job="rxraft",instance="n4",group="1"}'
        values: 0x144 stale _ _
      - series: 'rxraft_rejected_total{job="rxraft",instance="n4",group="2"}'
        values: 0x144 stale _ _
      - series: 'rxraft_rejected_total{job="rxraft",instance="n4",group="1"}'
        values: 0x144 stale _ _
      - series: 'rxraft_kv_disk_alarms{job="rxraft",instance="n4",group="2"}'
        values: 0x144 stale _ _
      - series: 'rxraft_kv_outvoted{job="rxraft",instance="n4",group="2"}'
        values: 0x144 stale _ _
      - series: 'rxraft_etcd_connections_refused_total{job="rxraft",instance="n4",bound="maxConnections",group="2"}'
        values: 0x144 stale _ _
      - series: 'rxraft_etcd_connections_refused_total{job="rxraft",instance="n4",bound="maxConnectionsPerAddress",group="2"}'
        values: 0x144 stale _ _
      - series: 'rxraft_etcd_connections_refused_total{job="rxraft",instance="n4",bound="openFiles",group="2"}'
        values: 0x144 stale _ _
      - series: 'rxraft_hash_alarms{job="rxraft",instance="n4"}'
        values: 0x144 stale _ _
      - series: 'rxraft_http_connections_refused_total{job="rxraft",instance="n4",bound="maxConnections"}'
        values: 0x144 stale _ _
      - series: 'rxraft_http_connections_refused_total{job="rxraft",instance="n4",bound="maxConnectionsPerAddress"}'
        values: 0x144 stale _ _
      - series: 'rxraft_http_connections_refused_total{job="rxraft",instance="n4",bound="openFiles"}'
        values: 0x144 stale _ _
      - series: 'rxraft_http_connections_refused_total{job="rxraft",instance="n4",bound="maxPipelined"}'
        values: 0x144 stale _ _
      - series: 'up{job="rxraft",instance="n5"}'
        values: 1x144 0 0 0 0+0x144
      - series: 'rxraft_has_leader{job="rxraft",instance="n5",group="2"}'
        values: 1x144 stale _ _
      - series: 'rxraft_has_leader{job="rxraft",instance="n5",group="1"}'
        values: 1x144 stale _ _
      - series: 'rxraft_leader_changes_total{job="rxraft",instance="n5",group="2"}'
        values: 1x144 stale _ _
      - series: 'rxraft_leader_changes_total{job="rxraft",instance="n5",group="1"}'
        values: 6x144 stale _ _
      - series: 'rxraft_follower_behind_entries{job="rxraft",instance="n5",peer="n1",group="1"}'
        values: 0x144 stale _ _
      - series: 'rxraft_follower_behind_entries{job="rxraft",instance="n5",peer="n2",group="1"}'
        values: 0x144 stale _ _
      - series: 'rxraft_follower_behind_entries{job="rxraft",instance="n5",peer="n3",group="1"}'
        values: 0x144 stale _ _
      - series: 'rxraft_follower_behind_entries{job="rxraft",instance="n5",peer="n4",group="1"}'
        values: 0x144 stale _ _
      - series: 'rxraft_follower_silent_seconds{job="rxraft",instance="n5",peer="n1",group="1"}'
        values: 0.029x144 stale _ _
      - series: 'rxraft_follower_silent_seconds{job="rxraft",instance="n5",peer="n2",group="1"}'
        values: 0.029x144 stale _ _
      - series: 'rxraft_follower_silent_seconds{job="rxraft",instance="n5",peer="n3",group="1"}'
        values: 0x144 stale _ _
      - series: 'rxraft_follower_silent_seconds{job="rxraft",instance="n5",peer="n4",group="1"}'
        values: 0x144 stale _ _
      - series: 'rxraft_disk_wait_seconds{job="rxraft",instance="n5",group="2"}'
        values: 0x144 stale _ _
      - series: 'rxraft_disk_wait_seconds{job="rxraft",instance="n5",group="1"}'
        values: 0x144 stale _ _
      - series: 'rxraft_rejected_total{job="rxraft",instance="n5",group="2"}'
        values: 0x144 stale _ _
      - series: 'rxraft_rejected_total{job="rxraft",instance="n5",group="1"}'
        values: 0x144 stale _ _
      - series: 'rxraft_kv_disk_alarms{job="rxraft",instance="n5",group="2"}'
        values: 0x144 stale _ _
      - series: 'rxraft_kv_outvoted{job="rxraft",instance="n5",group="2"}'
        values: 0x144 stale _ _
      - series: 'rxraft_etcd_connections_refused_total{job="rxraft",instance="n5",bound="maxConnections",group="2"}'
        values: 0x144 stale _ _
      - series: 'rxraft_etcd_connections_refused_total{job="rxraft",instance="n5",bound="maxConnectionsPerAddress",group="2"}'
        values: 0x144 stale _ _
      - series: 'rxraft_etcd_connections_refused_total{job="rxraft",instance="n5",bound="openFiles",group="2"}'
        values: 0x144 stale _ _
      - series: 'rxraft_hash_alarms{job="rxraft",instance="n5"}'
        values: 0x144 stale _ _
      - series: 'rxraft_http_connections_refused_total{job="rxraft",instance="n5",bound="maxConnections"}'
        values: 0x144 stale _ _
      - series: 'rxraft_http_connections_refused_total{job="rxraft",instance="n5",bound="maxConnectionsPerAddress"}'
        values: 0x144 stale _ _
      - series: 'rxraft_http_connections_refused_total{job="rxraft",instance="n5",bound="openFiles"}'
        values: 0x144 stale _ _
      - series: 'rxraft_http_connections_refused_total{job="rxraft",instance="n5",bound="maxPipelined"}'
        values: 0x144 stale _ _
