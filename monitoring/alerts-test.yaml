# Tests of the alert rules. Run them with: promtool test rules alerts-test.yaml
# west and east are two clusters that one Prometheus monitors. Each test lists the servers for which an alert must fire.
rule_files: [alerts.yaml]
evaluation_interval: 1m
tests:
  - name: a server that is partitioned from its cluster raises an alert
    interval: 1m
    input_series:
      - {series: 'lockstep_folder_quorum{folder="/shared", instance="west1"}', values: '1x9'}
      - {series: 'lockstep_folder_quorum{folder="/shared", instance="west2"}', values: '1x9'}
      - {series: 'lockstep_folder_quorum{folder="/shared", instance="west3"}', values: '1 1 0x7'}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="LockstepNoMajority", alertstate="firing"})
        eval_time: 2m
        exp_samples: []
      - expr: count by (instance) (ALERTS{alertname="LockstepNoMajority", alertstate="firing"})
        eval_time: 4m
        exp_samples: [{labels: '{instance="west3"}', value: 1}]
  - name: only the cluster that has lost its quorum raises alerts
    interval: 1m
    input_series:
      - {series: 'lockstep_folder_quorum{folder="/shared", instance="west1"}', values: '0x9'}
      - {series: 'lockstep_folder_quorum{folder="/shared", instance="west2"}', values: '0x9'}
      - {series: 'lockstep_folder_quorum{folder="/shared", instance="east1"}', values: '1x9'}
      - {series: 'lockstep_folder_quorum{folder="/shared", instance="east2"}', values: '1x9'}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="LockstepNoMajority", alertstate="firing"})
        eval_time: 2m
        exp_samples: [{labels: '{instance="west1"}', value: 1}, {labels: '{instance="west2"}', value: 1}]
  - name: a node that does not respond raises an alert
    interval: 1m
    input_series:
      - {series: 'up{job="lockstep", instance="west1"}', values: '0x9'}
      - {series: 'up{job="lockstep", instance="west2"}', values: '1x9'}
      - {series: 'up{job="other", instance="web"}', values: '0x9'}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="LockstepNodeDown", alertstate="firing"})
        eval_time: 4m
        exp_samples: []
      - expr: count by (instance) (ALERTS{alertname="LockstepNodeDown", alertstate="firing"})
        eval_time: 6m
        exp_samples: [{labels: '{instance="west1"}', value: 1}]
  - name: a folder that is far behind raises an alert
    interval: 1m
    input_series:
      - {series: 'lockstep_folder_commit_index{folder="/shared", instance="west1"}', values: '5000x20'}
      - {series: 'lockstep_folder_placed_index{folder="/shared", instance="west1"}', values: '3000x20'}
      - {series: 'lockstep_folder_commit_index{folder="/shared", instance="west2"}', values: '5000x20'}
      - {series: 'lockstep_folder_placed_index{folder="/shared", instance="west2"}', values: '4900x20'}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="LockstepBehind", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{instance="west1"}', value: 1}]
  - name: a peer whose lag grows raises an alert, but a peer that is catching up or busy does not
    interval: 1m
    input_series:
      - {series: 'lockstep_folder_peer_lag{folder="/shared", instance="west1", peer="node2"}', values: '10+10x30'}
      - {series: 'lockstep_folder_peer_lag{folder="/shared", instance="east1", peer="node3"}', values: '900-10x30'}
      - {series: 'lockstep_folder_peer_lag{folder="/shared", instance="east1", peer="node2"}', values: '0 5 0 7 0 9 0 5 0 7 0 9 0 5 0 7 0 9 0 5 0 7 0 9'}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="LockstepPeerBehind", alertstate="firing"})
        eval_time: 21m
        exp_samples: [{labels: '{instance="west1"}', value: 1}]
  - name: changes that remain uncommitted raise an alert
    interval: 1m
    input_series:
      - {series: 'lockstep_folder_pending_changes{folder="/shared", instance="west1"}', values: '3x20'}
      - {series: 'lockstep_folder_pending_changes{folder="/shared", instance="west2"}', values: '3 3 3 3 3 0 3 3 3 3 3 3 3'}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="LockstepChangesWait", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{instance="west1"}', value: 1}]
  - name: a folder that is not in sync raises an alert
    interval: 1m
    input_series:
      - {series: 'lockstep_folder_in_sync{folder="/shared", instance="west1"}', values: '0x20'}
      - {series: 'lockstep_folder_in_sync{folder="/shared", instance="west2"}', values: '0 0 0 0 0 1 0 0 0 0 0 0 0'}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="LockstepNotInSync", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{instance="west1"}', value: 1}]
  - name: halted deletions raise an alert
    interval: 1m
    input_series:
      - {series: 'lockstep_folder_deletions_halted{folder="/shared", instance="west1"}', values: '1x9'}
      - {series: 'lockstep_folder_deletions_halted{folder="/shared", instance="west2"}', values: '0x9'}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="LockstepDeletionsHalted", alertstate="firing"})
        eval_time: 2m
        exp_samples: [{labels: '{instance="west1"}', value: 1}]
  - name: a directory added with lockstep place raises an alert when it is no longer replicated
    interval: 1m
    input_series:
      - {series: 'lockstep_folder_loose_places{folder="/shared", instance="west1"}', values: '1x20'}
      - {series: 'lockstep_folder_loose_places{folder="/shared", instance="west2"}', values: '0x20'}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="LockstepPlaceLoose", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{instance="west1"}', value: 1}]
  - name: file versions that are stored on too few servers raise an alert
    interval: 1m
    input_series:
      - {series: 'lockstep_folder_contents_with_too_few_holders{folder="/shared", instance="west1"}', values: '3x20'}
      - {series: 'lockstep_folder_contents_with_too_few_holders{folder="/shared", instance="west2"}', values: '3x5 0x14'}
      - {series: 'lockstep_folder_files_without_holder{folder="/shared", instance="west1"}', values: '0x20'}
      - {series: 'lockstep_folder_files_without_holder{folder="/shared", instance="west2"}', values: '0x20'}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="LockstepTooFewHolders", alertstate="firing"})
        eval_time: 16m
        exp_samples: [{labels: '{instance="west1"}', value: 1}]
  - name: a file that does not fit on a majority of the servers raises an alert
    interval: 1m
    input_series:
      - {series: 'lockstep_folder_files_without_room{folder="/shared", instance="west1"}', values: '1x20'}
      - {series: 'lockstep_folder_files_without_room{folder="/shared", instance="west2"}', values: '0x20'}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="LockstepFilesWaitForRoom", alertstate="firing"})
        eval_time: 6m
        exp_samples: [{labels: '{instance="west1"}', value: 1}]
  - name: files that cannot be written or read raise an alert
    interval: 1m
    input_series:
      - {series: 'lockstep_folder_unplaceable_entries{folder="/shared", instance="west1"}', values: '1x20'}
      - {series: 'lockstep_folder_unplaceable_entries{folder="/shared", instance="west2"}', values: '0x20'}
      - {series: 'lockstep_folder_unplaceable_entries{folder="/shared", instance="west3"}', values: '0x20'}
      - {series: 'lockstep_folder_unreadable_entries{folder="/shared", instance="west1"}', values: '0x20'}
      - {series: 'lockstep_folder_unreadable_entries{folder="/shared", instance="west2"}', values: '2x20'}
      - {series: 'lockstep_folder_unreadable_entries{folder="/shared", instance="west3"}', values: '0x20'}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="LockstepEntriesFail", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{instance="west1"}', value: 1}, {labels: '{instance="west2"}', value: 1}]
  - name: a nearly full disk raises an alert, but a disk of unknown size or the small disk of a witness does not
    interval: 1m
    input_series:
      - {series: 'lockstep_folder_free_bytes{folder="/shared", instance="west1"}', values: '4000000000x9'}
      - {series: 'lockstep_folder_free_bytes{folder="/shared", instance="west2"}', values: '6000000000x9'}
      - {series: 'lockstep_folder_free_bytes{folder="/shared", instance="west3"}', values: '-1x9'}
      - {series: 'lockstep_folder_free_bytes{folder="/shared", instance="witness"}', values: '900000000x9'}
      - {series: 'lockstep_folder_disk_bytes{folder="/shared", instance="witness"}', values: '1000000000x9'}
      - {series: 'lockstep_folder_disk_bytes{folder="/shared", instance="west1"}', values: '100000000000x9'}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="LockstepDiskFull", alertstate="firing"})
        eval_time: 6m
        exp_samples: [{labels: '{instance="west1"}', value: 1}]
  - name: incomplete inotify watches raise an alert
    interval: 1m
    input_series:
      - {series: 'lockstep_folder_watch_degraded{folder="/shared", instance="west1"}', values: '1x20'}
      - {series: 'lockstep_folder_watch_degraded{folder="/shared", instance="west2"}', values: '0x20'}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="LockstepWatchDegraded", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{instance="west1"}', value: 1}]
  - name: a reader raises alerts when it reverts changes and when the saved copies grow large
    interval: 1m
    input_series:
      - {series: 'lockstep_folder_undone_changes{folder="/shared", instance="west1"}', values: '2x5 3x9'}
      - {series: 'lockstep_folder_undone_changes{folder="/shared", instance="west2"}', values: '7x15'}
      - {series: 'lockstep_folder_undone_large{folder="/shared", instance="west1"}', values: '0x15'}
      - {series: 'lockstep_folder_undone_large{folder="/shared", instance="west2"}', values: '1x15'}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="LockstepChangesUndone", alertstate="firing"})
        eval_time: 7m
        exp_samples: [{labels: '{instance="west1"}', value: 1}]
      - expr: count by (instance) (ALERTS{alertname="LockstepUndoneLarge", alertstate="firing"})
        eval_time: 7m
        exp_samples: [{labels: '{instance="west2"}', value: 1}]
  - name: a history that is pruned before history-age raises an alert
    interval: 1m
    input_series:
      - {series: 'lockstep_folder_history_pruned_early{folder="/shared", instance="west1",limit="none"}', values: '0x9'}
      - {series: 'lockstep_folder_history_pruned_early{folder="/shared", instance="west2",limit="disk"}', values: '1x9'}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="LockstepHistoryPrunedEarly", alertstate="firing"})
        eval_time: 7m
        exp_samples: [{labels: '{instance="west2"}', value: 1}]
  - name: a database that lags raises an alert, but its usual pause does not
    interval: 1m
    input_series:
      - {series: 'lockstep_folder_database_lag_seconds{folder="/shared", instance="west1"}', values: '0+60x20'}
      - {series: 'lockstep_folder_database_lag_seconds{folder="/shared", instance="east1"}', values: '240x20'}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="LockstepDatabaseLagging", alertstate="firing"})
        eval_time: 12m
        exp_samples: [{labels: '{instance="west1"}', value: 1}]
  - name: new conflict copies raise an alert, but old conflict copies do not
    interval: 1m
    input_series:
      - {series: 'lockstep_folder_conflict_copies{folder="/shared", instance="west1"}', values: '2x5 3x40'}
      - {series: 'lockstep_folder_conflict_copies{folder="/shared", instance="east1"}', values: '7x50'}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="LockstepNewConflicts", alertstate="firing"})
        eval_time: 7m
        exp_samples: [{labels: '{instance="west1"}', value: 1}]
      - expr: count by (instance) (ALERTS{alertname="LockstepNewConflicts", alertstate="firing"})
        eval_time: 40m
        exp_samples: []
  - name: each folder without a quorum raises one alert, and the series without a folder label raises no duplicate
    interval: 1m
    input_series:
      - {series: 'lockstep_quorum{instance="west1"}', values: '1x9'}
      - {series: 'lockstep_folder_quorum{instance="west1", folder="/shared"}', values: '1x9'}
      - {series: 'lockstep_folder_quorum{instance="west1", folder="/photos"}', values: '0x9'}
      - {series: 'lockstep_quorum{instance="west2"}', values: '0x9'}
      - {series: 'lockstep_folder_quorum{instance="west2", folder="/shared"}', values: '0x9'}
    promql_expr_test:
      - expr: count by (instance, folder) (ALERTS{alertname="LockstepNoMajority", alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - {labels: '{instance="west1", folder="/photos"}', value: 1}
          - {labels: '{instance="west2", folder="/shared"}', value: 1}
  - name: a folder that cannot start and a folder that was stopped raise different alerts
    interval: 1m
    input_series:
      - {series: 'lockstep_folder_up{instance="west1", folder="/photos"}', values: '0x70'}
      - {series: 'lockstep_folder_stopped{instance="west1", folder="/photos"}', values: '0x70'}
      - {series: 'lockstep_folder_up{instance="west1", folder="/old"}', values: '0x70'}
      - {series: 'lockstep_folder_stopped{instance="west1", folder="/old"}', values: '1x70'}
    promql_expr_test:
      - expr: count by (folder) (ALERTS{alertname="LockstepFolderDown", alertstate="firing"})
        eval_time: 6m
        exp_samples: [{labels: '{folder="/photos"}', value: 1}]
      - expr: count by (folder) (ALERTS{alertname="LockstepFolderStopped", alertstate="firing"})
        eval_time: 61m
        exp_samples: [{labels: '{folder="/old"}', value: 1}]
