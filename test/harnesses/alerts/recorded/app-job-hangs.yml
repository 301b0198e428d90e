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
        exp_samples: [{ labels: '{alertname="JobHangs"}', value: 1 }]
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
        values: 9x144 9 9 9 9+0x144
      - series: 'rxraft_ready{job="app",instance="n1"}'
        values: 1x144 1 1 1 1+0x144
      - series: 'rxraft_voters{job="app",instance="n1"}'
        values: 3x144 3 3 3 3+0x144
      - series: 'rxraft_failure_tolerance{job="app",instance="n1"}'
        values: 1x144 1 1 1 1+0x144
      - series: 'rxraft_condition{job="app",instance="n1",condition="Closing"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_condition{job="app",instance="n1",condition="AwaitingSnapshot"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_condition{job="app",instance="n1",condition="Unreadable"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_condition{job="app",instance="n1",condition="Joining"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_condition{job="app",instance="n1",condition="Leaderless"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_condition{job="app",instance="n1",condition="Lagging"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_condition{job="app",instance="n1",condition="Outvoted"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_condition{job="app",instance="n1",condition="DiskFull"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_condition{job="app",instance="n1",condition="NoFileDescriptors"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_condition{job="app",instance="n1",condition="DiskStalled"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_condition{job="app",instance="n1",condition="NoRoomForSnapshot"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_condition{job="app",instance="n1",condition="HungStateMachine"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_condition{job="app",instance="n1",condition="WrongClock"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_condition{job="app",instance="n1",condition="MissingSlices"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_condition{job="app",instance="n1",condition="BusyThreadPool"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_condition{job="app",instance="n1",condition="SlowDisk"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_condition{job="app",instance="n1",condition="NoSuccessor"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_condition{job="app",instance="n1",condition="NoCommits"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_condition{job="app",instance="n1",condition="FollowerStalled"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_condition{job="app",instance="n1",condition="LinkCut"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_backups_total{job="app",instance="n1"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_state_bytes{job="app",instance="n1"}'
        values: 84x144 88 88 88 88+0x144
      - series: 'rxraft_state_max_bytes{job="app",instance="n1"}'
        values: 10000x144 10000 10000 10000 10000+0x144
      - series: 'rxraft_hash_alarms{job="app",instance="n1"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_clock_error_seconds{job="app",instance="n1"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_schedule_hung_seconds{job="app",instance="n1",name="sync"}'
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
        values: 0.04x144 0.045 0.031 0.011 0.011+0x144
      - series: 'rxraft_follower_silent_seconds{job="app",instance="n2",peer="n3"}'
        values: 0.044x144 0.046 0.032 0.014 0.014+0x144
      - series: 'rxraft_disk_wait_seconds{job="app",instance="n2"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_rejected_total{job="app",instance="n2"}'
        values: 10x144 10 10 10 10+0x144
      - series: 'rxraft_ready{job="app",instance="n2"}'
        values: 1x144 1 1 1 1+0x144
      - series: 'rxraft_voters{job="app",instance="n2"}'
        values: 3x144 3 3 3 3+0x144
      - series: 'rxraft_failure_tolerance{job="app",instance="n2"}'
        values: 1x144 1 1 1 1+0x144
      - series: 'rxraft_condition{job="app",instance="n2",condition="Closing"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_condition{job="app",instance="n2",condition="AwaitingSnapshot"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_condition{job="app",instance="n2",condition="Unreadable"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_condition{job="app",instance="n2",condition="Joining"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_condition{job="app",instance="n2",condition="Leaderless"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_condition{job="app",instance="n2",condition="Lagging"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_condition{job="app",instance="n2",condition="Outvoted"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_condition{job="app",instance="n2",condition="DiskFull"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_condition{job="app",instance="n2",condition="NoFileDescriptors"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_condition{job="app",instance="n2",condition="DiskStalled"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_condition{job="app",instance="n2",condition="NoRoomForSnapshot"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_condition{job="app",instance="n2",condition="HungStateMachine"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_condition{job="app",instance="n2",condition="WrongClock"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_condition{job="app",instance="n2",condition="MissingSlices"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_condition{job="app",instance="n2",condition="BusyThreadPool"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_condition{job="app",instance="n2",condition="SlowDisk"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_condition{job="app",instance="n2",condition="NoSuccessor"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_condition{job="app",instance="n2",condition="NoCommits"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_condition{job="app",instance="n2",condition="FollowerStalled"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_condition{job="app",instance="n2",condition="LinkCut"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_backups_total{job="app",instance="n2"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_state_bytes{job="app",instance="n2"}'
        values: 84x144 88 88 88 88+0x144
      - series: 'rxraft_state_max_bytes{job="app",instance="n2"}'
        values: 10000x144 10000 10000 10000 10000+0x144
      - series: 'rxraft_hash_alarms{job="app",instance="n2"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_clock_error_seconds{job="app",instance="n2"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_schedule_hung_seconds{job="app",instance="n2",name="sync"}'
        values: 0x144 0 5.703 10.706 10.706+0x144
      - series: 'rxraft_store_commands_total{job="app",instance="n2",type="note/written",outcome="applied"}'
        values: 0x144 1 1 1 1+0x144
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
        values: 0x144 0 0 0 0+0x144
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
      - series: 'rxraft_condition{job="app",instance="n3",condition="Closing"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_condition{job="app",instance="n3",condition="AwaitingSnapshot"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_condition{job="app",instance="n3",condition="Unreadable"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_condition{job="app",instance="n3",condition="Joining"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_condition{job="app",instance="n3",condition="Leaderless"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_condition{job="app",instance="n3",condition="Lagging"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_condition{job="app",instance="n3",condition="Outvoted"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_condition{job="app",instance="n3",condition="DiskFull"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_condition{job="app",instance="n3",condition="NoFileDescriptors"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_condition{job="app",instance="n3",condition="DiskStalled"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_condition{job="app",instance="n3",condition="NoRoomForSnapshot"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_condition{job="app",instance="n3",condition="HungStateMachine"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_condition{job="app",instance="n3",condition="WrongClock"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_condition{job="app",instance="n3",condition="MissingSlices"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_condition{job="app",instance="n3",condition="BusyThreadPool"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_condition{job="app",instance="n3",condition="SlowDisk"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_condition{job="app",instance="n3",condition="NoSuccessor"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_condition{job="app",instance="n3",condition="NoCommits"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_condition{job="app",instance="n3",condition="FollowerStalled"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_condition{job="app",instance="n3",condition="LinkCut"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_backups_total{job="app",instance="n3"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_state_bytes{job="app",instance="n3"}'
        values: 84x144 88 88 88 88+0x144
      - series: 'rxraft_state_max_bytes{job="app",instance="n3"}'
        values: 10000x144 10000 10000 10000 10000+0x144
      - series: 'rxraft_hash_alarms{job="app",instance="n3"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_clock_error_seconds{job="app",instance="n3"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_schedule_hung_seconds{job="app",instance="n3",name="sync"}'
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
