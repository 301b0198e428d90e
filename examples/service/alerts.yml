# Alerts for Prometheus, one group for each cluster's `job`. docs/monitoring.md says how to set them up.
groups:
  - name: rxraft
    rules:
      # A job counts as a cluster if its name begins with "rxraft", or if it had our metrics within the last day.
      - alert: ClusterDown
        expr: group by (job) (up{job=~"rxraft.*"} or last_over_time(rxraft_has_leader[1d])) unless on (job) rxraft_has_leader
        for: 30s
        annotations:
          summary: No server of {{ $labels.job }} answers Prometheus. All are down, or they refuse its credentials.
          remedy: Start the servers. If they run, the targets in Prometheus say why they do not answer.
      - alert: ServerDown
        expr: up == 0 and on (job) rxraft_has_leader
        for: 1m
        annotations:
          summary: '{{ $labels.instance }} does not answer Prometheus. It is down, or it refuses its credentials.'
          remedy: Start the server. If it runs, its target in Prometheus says why it does not answer.
      - alert: NoLeader
        expr: max by (job, group) (rxraft_has_leader) == 0
        for: 30s
        annotations:
          summary: Group {{ or $labels.group "0" }} of {{ $labels.job }} has no leader. It serves no writes until a majority can talk.
          remedy: Start a majority, and check the links and the disks. See docs/troubleshooting.md#no-leader-is-known
      - alert: ShardDown
        expr: |
          (group by (job, group) (last_over_time(rxraft_has_leader[1d])) unless on (job, group) rxraft_has_leader)
          and on (job) rxraft_has_leader
        for: 30s
        annotations:
          summary: No machine of {{ $labels.job }} that answers has a replica of group {{ or $labels.group "0" }}.
          remedy: Start the machines of the group, which `rxraft shards` names. This alert ends after a day, even if they are still down.
      - alert: NoFailureTolerance
        expr: min by (job) (rxraft_failure_tolerance) < 1 unless max by (job) (rxraft_voters) < 3
        for: 5m
        annotations:
          summary: '{{ $labels.job }} stops if one more voter fails.'
          remedy: Start or mend the replicas that `rxraft status` names. If all are ready, see docs/troubleshooting.md#linkcut
      - alert: ReplicaNotReady
        expr: rxraft_ready == 0
        for: 5m
        annotations:
          summary: '{{ $labels.instance }} serves no read promptly, or waits for its vote. Its log says which, and so does /readyz beside its /metrics.'
          remedy: Find the condition of the replica in its log, and look it up in docs/troubleshooting.md#conditions
      - alert: NoCommits
        expr: max by (job) (rxraft_condition{condition="NoCommits"}) == 1
        for: 30s
        annotations:
          summary: '{{ $labels.job }} has a leader, but no command commits. `rxraft status` names the replicas to mend.'
          remedy: Start the replicas that `rxraft status` names, or mend their conditions. See docs/troubleshooting.md#nocommits
      # The conditions that are left out have alerts of their own, except BusyEventLoop: a traffic spike needs no operator.
      - alert: ReplicaUnwell
        expr: rxraft_condition{condition!~"Closing|Joining|Leaderless|Lagging|Outvoted|WrongClock|NoCommits|BusyEventLoop"} == 1
        for: 1m
        annotations:
          summary: '{{ $labels.instance }} has the condition {{ $labels.condition }}. `rxraft status` names the cause and the remedy.'
          remedy: Look up {{ $labels.condition }} in docs/troubleshooting.md#conditions
      - alert: StateNearlyFull
        expr: max by (job) (rxraft_state_bytes / rxraft_state_max_bytes) >= 0.8
        for: 5m
        annotations:
          summary: The state of {{ $labels.job }} has {{ $value | humanizePercentage }} of maxStateBytes. At the limit it cannot grow.
          remedy: Delete rows, or raise maxStateBytes together with the heap.
      # It takes a share, so that one odd command among many wakes no one. Declined commands are not failures.
      # The first half is for a store, and the second for a scan, whose one reducer has no type.
      - alert: ReducerThrows
        expr: |
          sum by (job, type) (rate(rxraft_store_commands_total{outcome="threw"}[15m]))
          / sum by (job, type) (rate(rxraft_store_commands_total[15m])) > 0.01
          or sum by (job) (rate(rxraft_proposals_total{outcome="threw"}[15m]))
          / sum by (job) (rate(rxraft_proposals_total{outcome=~"applied|declined|threw"}[15m])) > 0.01
        for: 1m
        annotations:
          summary: The reducer {{ with $labels.type }}{{ . }} {{ end }}of {{ $labels.job }} throws for {{ $value | humanizePercentage }} of its commands.
          remedy: Find the place in the leader's log. Fix the reducer, or roll the release back. Use `decline` for refusals that you expect.
      - alert: ClockWrong
        expr: rxraft_clock_error_seconds != 0
        for: 1m
        annotations:
          summary: The clock of {{ $labels.instance }} is off by {{ $value | humanizeDuration }}, so it does not lead. Check NTP.
          remedy: Check NTP on all machines, because the majority may be wrong too. The replica needs no restart.
      - alert: JobHangs
        expr: rxraft_schedule_hung_seconds > 0
        annotations:
          summary: A run of the schedule {{ $labels.name }} of {{ $labels.job }} has lasted {{ $value | humanizeDuration }}. Later ticks wait.
          remedy: End the run with `rxraft transfer`, and give the schedule a `timeoutMs`.
      - alert: ArchiveFailing
        expr: rxraft_archive_failing == 1
        for: 5m
        annotations:
          summary: '{{ $labels.instance }} has a problem with its archive, which may lack recent changes. Its log says why.'
          remedy: Read `archive.problem` in /readyz beside /metrics, and its cause in the replica's log. Check the space and the rights of the destination.
      # For a daily backup. A job that is younger than this period, or that has an archive, is left out.
      - alert: BackupMissing
        expr: |
          sum by (job) (increase(rxraft_backups_total[26h])) == 0 and on (job) last_over_time(rxraft_backups_total[7d] offset 26h)
          unless on (job) rxraft_archive_failing
        annotations:
          summary: No backup of {{ $labels.job }} was saved for 26 hours.
          remedy: Run `rxraft backup`. If it fails, it says why.
      - alert: ServerUnreachable
        expr: rxraft_follower_silent_seconds > 30
        for: 1m
        annotations:
          summary: The leader has not heard {{ $labels.peer }} for {{ $value | humanizeDuration }}.
          remedy: Start the server, or check its link to the leader. If it is gone for good, replace it.
      - alert: FollowerFallsBehind
        expr: min_over_time(rxraft_follower_behind_entries[10m]) > 10000
        annotations:
          summary: '{{ $labels.peer }} lacks {{ $value }} entries, for ten minutes now.'
          remedy: Compare its nodejs_eventloop_delay_seconds and rxraft_disk_write_duration_seconds with the other servers. Then check its network.
      - alert: DiskHangs
        expr: rxraft_disk_wait_seconds > 5
        annotations:
          summary: A write of {{ $labels.instance }} has waited for its disk for {{ $value | humanizeDuration }}.
          remedy: Its log says whether the disk is full or the thread pool is busy. Otherwise check the disk. See docs/troubleshooting.md#the-disk
      - alert: DiskNearlyFull
        expr: max by (job) (rxraft_kv_disk_alarms) > 0
        annotations:
          summary: A disk of {{ $labels.job }} is nearly full. The cluster takes only deletes; `rxraft status` names the server.
          remedy: Delete keys, or raise the quota. See docs/kv/service.md#set-a-disk-quota
      - alert: ReplicasDiffer
        expr: max by (job) (rxraft_hash_alarms) > 0
        annotations:
          summary: Servers of {{ $labels.job }} have different states. `rxraft status` names them, and says what to do.
          remedy: Replace the data of each wrong replica, one at a time. First read docs/troubleshooting.md#end-an-alarm
      - alert: ReplicaOutvoted
        expr: rxraft_kv_outvoted > 0
        annotations:
          summary: '{{ $labels.instance }} has other keys than the majority, and does not serve. Stop it, and say `rxraft repair`.'
          remedy: Stop the server, and run `rxraft repair`. Then check the memory and the disk of its machine.
      - alert: LeaderChangesOften
        expr: increase(rxraft_leader_changes_total[1h]) > 5
        annotations:
          summary: '{{ $labels.instance }} saw {{ $value }} changes of the leader in an hour.'
          remedy: Run `rxraft incident`, which names the cause of each election. See docs/troubleshooting.md#timeouts
      - alert: PeerMessagesRejected
        expr: rate(rxraft_rejected_total[5m]) > 0.2
        for: 10m
        annotations:
          summary: '{{ $labels.instance }} rejects messages. Its log names their sender and the reason.'
          remedy: Read the reason in its log. Correct the settings of the sender, or stop a sender that does not belong to the cluster.
      - alert: ClientConnectionsRefused
        expr: increase(rxraft_http_connections_refused_total[10m]) > 0 or increase(rxraft_etcd_connections_refused_total[10m]) > 0
        annotations:
          summary: '{{ $labels.instance }} refused {{ $value }} connections of clients in ten minutes: {{ $labels.bound }}.'
          remedy: For openFiles, raise `ulimit -n`. Otherwise share connections, or raise the limit. See docs/kv/http.md#bounds
