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
        eval_time: 780s
        exp_samples: [{ labels: '{alertname="ClientConnectionsRefused"}', value: 1 }]
    input_series:
      - series: 'up{job="rxraft",instance="n1"}'
        values: 1x144 1 1 1 1+0x144
      - series: 'rxraft_has_leader{job="rxraft",instance="n1"}'
        values: 1x144 1 1 1 1+0x144
      - series: 'rxraft_leader_changes_total{job="rxraft",instance="n1"}'
        values: 1x144 1 1 1 1+0x144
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
        values: 0x144 5 5 5 5+0x144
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
