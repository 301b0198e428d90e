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
        exp_samples: [{ labels: '{alertname="PeerMessagesRejected"}', value: 1 }, { labels: '{alertname="ServerUnreachable"}', value: 1 }]
    input_series:
      - series: 'up{job="rxraft",instance="n1"}'
        values: 1x144 0 0 1 1 1 1 1 1 1 1+0x144
      - series: 'rxraft_has_leader{job="rxraft",instance="n1"}'
        values: 1x144 stale _ 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_leader_changes_total{job="rxraft",instance="n1"}'
        values: 1x144 stale _ 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_disk_wait_seconds{job="rxraft",instance="n1"}'
        values: 0x144 stale _ 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_rejected_total{job="rxraft",instance="n1"}'
        values: 0x144 stale _ 8 21 34 47 60 72 86 99+13x144
      - series: 'rxraft_kv_disk_alarms{job="rxraft",instance="n1"}'
        values: 0x144 stale _ 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_kv_outvoted{job="rxraft",instance="n1"}'
        values: 0x144 stale _ 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_etcd_connections_refused_total{job="rxraft",instance="n1",bound="maxConnections"}'
        values: 0x144 stale _ 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_etcd_connections_refused_total{job="rxraft",instance="n1",bound="maxConnectionsPerAddress"}'
        values: 0x144 stale _ 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_etcd_connections_refused_total{job="rxraft",instance="n1",bound="openFiles"}'
        values: 0x144 stale _ 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_hash_alarms{job="rxraft",instance="n1"}'
        values: 0x144 stale _ 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_http_connections_refused_total{job="rxraft",instance="n1",bound="maxConnections"}'
        values: 0x144 stale _ 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_http_connections_refused_total{job="rxraft",instance="n1",bound="maxConnectionsPerAddress"}'
        values: 0x144 stale _ 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_http_connections_refused_total{job="rxraft",instance="n1",bound="openFiles"}'
        values: 0x144 stale _ 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_http_connections_refused_total{job="rxraft",instance="n1",bound="maxPipelined"}'
        values: 0x144 stale _ 0 0 0 0 0 0 0 0+0x144
      - series: 'up{job="rxraft",instance="n2"}'
        values: 1x144 1 1 1 1 1 1 1 1 1 1+0x144
      - series: 'rxraft_has_leader{job="rxraft",instance="n2"}'
        values: 1x144 1 1 1 1 1 1 1 1 1 1+0x144
      - series: 'rxraft_leader_changes_total{job="rxraft",instance="n2"}'
        values: 1x144 1 1 1 1 1 1 1 1 1 1+0x144
      - series: 'rxraft_follower_behind_entries{job="rxraft",instance="n2",peer="n1"}'
        values: 1x144 1 1 1 1 1 1 1 1 1 1+0x144
      - series: 'rxraft_follower_behind_entries{job="rxraft",instance="n2",peer="n3"}'
        values: 1x144 0 0 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_follower_silent_seconds{job="rxraft",instance="n2",peer="n1"}'
        values: 0.076x144 1.267 6.264 11.246 16.248 21.259 26.255 31.656 36.662 41.66 41.66+0x144
      - series: 'rxraft_follower_silent_seconds{job="rxraft",instance="n2",peer="n3"}'
        values: 0.082x144 0.041 0.048 0.018 0.02 0.033 0.032 0.007 0.041 0.04 0.04+0x144
      - series: 'rxraft_disk_wait_seconds{job="rxraft",instance="n2"}'
        values: 0x144 0 0 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_rejected_total{job="rxraft",instance="n2"}'
        values: 0x144 0 0 7 13 20 28 34 40 46 52.5+6.5x144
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
        values: 1x144 1 1 1 1 1 1 1 1 1 1+0x144
      - series: 'rxraft_leader_changes_total{job="rxraft",instance="n3"}'
        values: 1x144 1 1 1 1 1 1 1 1 1 1+0x144
      - series: 'rxraft_disk_wait_seconds{job="rxraft",instance="n3"}'
        values: 0x144 0 0 0 0 0 0 0 0 0 0+0x144
      - series: 'rxraft_rejected_total{job="rxraft",instance="n3"}'
        values: 0x144 0 0 7 14 20 26 34 39 45 51.25+6.25x144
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
