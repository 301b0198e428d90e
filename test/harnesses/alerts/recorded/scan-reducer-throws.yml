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
        values: 11x144 11 11 11 11+0x144
      - series: 'rxraft_proposals_total{job="app",instance="n1",outcome="applied"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_proposals_total{job="app",instance="n1",outcome="refused"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_proposals_total{job="app",instance="n1",outcome="indeterminate"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_proposals_total{job="app",instance="n1",outcome="declined"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_proposals_total{job="app",instance="n1",outcome="threw"}'
        values: 0x144 1 1 1 1+0x144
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
        values: 0.039x144 0.044 0.03 0.095 0.095+0x144
      - series: 'rxraft_follower_silent_seconds{job="app",instance="n2",peer="n3"}'
        values: 0.033x144 0.044 0.029 0.094 0.094+0x144
      - series: 'rxraft_disk_wait_seconds{job="app",instance="n2"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_rejected_total{job="app",instance="n2"}'
        values: 10x144 10 10 10 10+0x144
      - series: 'rxraft_proposals_total{job="app",instance="n2",outcome="applied"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_proposals_total{job="app",instance="n2",outcome="refused"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_proposals_total{job="app",instance="n2",outcome="indeterminate"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_proposals_total{job="app",instance="n2",outcome="declined"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_proposals_total{job="app",instance="n2",outcome="threw"}'
        values: 0x144 0 0 0 0+0x144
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
      - series: 'up{job="app",instance="n3"}'
        values: 1x144 1 1 1 1+0x144
      - series: 'rxraft_has_leader{job="app",instance="n3"}'
        values: 1x144 1 1 1 1+0x144
      - series: 'rxraft_leader_changes_total{job="app",instance="n3"}'
        values: 1x144 1 1 1 1+0x144
      - series: 'rxraft_disk_wait_seconds{job="app",instance="n3"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_rejected_total{job="app",instance="n3"}'
        values: 11x144 11 11 11 11+0x144
      - series: 'rxraft_proposals_total{job="app",instance="n3",outcome="applied"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_proposals_total{job="app",instance="n3",outcome="refused"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_proposals_total{job="app",instance="n3",outcome="indeterminate"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_proposals_total{job="app",instance="n3",outcome="declined"}'
        values: 0x144 0 0 0 0+0x144
      - series: 'rxraft_proposals_total{job="app",instance="n3",outcome="threw"}'
        values: 0x144 0 0 0 0+0x144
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
