# Alerts for Prometheus, one group for each cluster's `job`. docs/metrics.md says what to do about each.
groups:
  - name: rxraft
    rules:
      - alert: NoLeader
        expr: max by (job) (rxraft_has_leader) == 0
        for: 30s
        annotations:
          summary: No server of {{ $labels.job }} knows a leader. It serves no writes until a majority can talk.
      - alert: ServerUnreachable
        expr: rxraft_follower_silent_seconds > 30
        for: 1m
        annotations:
          summary: The leader has not heard {{ $labels.peer }} for {{ $value | humanizeDuration }}.
      - alert: FollowerFallsBehind
        expr: min_over_time(rxraft_follower_behind_entries[10m]) > 10000
        annotations:
          summary: '{{ $labels.peer }} lacks {{ $value }} entries, for ten minutes now.'
      - alert: DiskHangs
        expr: rxraft_disk_wait_seconds > 5
        annotations:
          summary: A write of {{ $labels.instance }} has waited for its disk for {{ $value | humanizeDuration }}.
      - alert: DiskNearlyFull
        expr: max by (job) (rxraft_kv_disk_alarms) > 0
        annotations:
          summary: A disk of {{ $labels.job }} is nearly full. The cluster takes only deletes; `rxraft status` names the server.
      - alert: ReplicasDiffer
        expr: max by (job) (rxraft_hash_alarms) > 0
        annotations:
          summary: Servers of {{ $labels.job }} have different keys. `rxraft status` names them, and says what to do.
      - alert: ReplicaOutvoted
        expr: rxraft_kv_outvoted > 0
        annotations:
          summary: '{{ $labels.instance }} has other keys than the majority, and does not serve. Stop it, and say `rxraft repair`.'
      - alert: LeaderChangesOften
        expr: increase(rxraft_leader_changes_total[1h]) > 5
        annotations:
          summary: '{{ $labels.instance }} saw {{ $value }} changes of the leader in an hour.'
      - alert: PeerMessagesRejected
        expr: rate(rxraft_rejected_total[10m]) > 1
        for: 10m
        annotations:
          summary: '{{ $labels.instance }} rejects messages. Its log names their sender and the reason.'
      - alert: ClientConnectionsRefused
        expr: increase(rxraft_http_connections_refused_total[10m]) > 0
        annotations:
          summary: '{{ $labels.instance }} refused {{ $value }} connections of clients in ten minutes: {{ $labels.bound }}.'
