# Alert rules for Prometheus. Load them by `rule_files` in prometheus.yml; the job must have the name lockstep.
# Each rule is about one server: it holds for a server that is cut off from the others, and for several clusters.
# It asks the series of all folders, and after `or` those of a build that lacks them. The label folder names the folder.
groups:
  - name: lockstep
    rules:
      - alert: LockstepNoMajority
        expr: lockstep_folder_quorum == 0 or on (instance) lockstep_quorum == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Changes on {{ $labels.instance }} wait, because it is not connected to a majority of the Lockstep nodes.
          description: If only this server is named, repair its network; otherwise start the missing nodes. Files can be read and saved on every server as usual.
      - alert: LockstepNodeDown
        expr: up{job="lockstep"} == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The Lockstep node {{ $labels.instance }} does not answer.
          description: The others continue as long as a majority runs. Start it, or replace its disk (docs/servers.md).
      - alert: LockstepFolderDown
        expr: lockstep_folder_up == 0 unless lockstep_folder_stopped == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.folder }} on {{ $labels.instance }} is not replicated."
          description: "`lockstep doctor` on that server names the reason."
      - alert: LockstepFolderStopped
        expr: lockstep_folder_stopped == 1
        for: 1h
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.folder }} on {{ $labels.instance }} has been stopped for an hour."
          description: Start it by `lockstep folders start`, or end it by `lockstep folders remove`.
      - alert: LockstepBehind
        expr: lockstep_folder_commit_index - lockstep_folder_placed_index > 1000 or on (instance) lockstep_commit_index - lockstep_placed_index > 1000
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The folder of {{ $labels.instance }} is {{ $value }} changes behind.
      - alert: LockstepPeerBehind
        expr: (lockstep_folder_peer_lag > lockstep_folder_peer_lag offset 10m and min_over_time(lockstep_folder_peer_lag[10m]) > 0) or on (instance) (lockstep_peer_lag > lockstep_peer_lag offset 10m and min_over_time(lockstep_peer_lag[10m]) > 0)
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.peer }} lacks {{ $value }} changes, and more with time."
          description: Seen by {{ $labels.instance }}, which leads. `lockstep doctor` on {{ $labels.peer }} finds the reason.
      - alert: LockstepChangesWait
        expr: lockstep_folder_pending_changes > 0 or on (instance) lockstep_pending_changes > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} changes on {{ $labels.instance }} are not on the other servers."
          description: "`lockstep status` on that server names the files."
      - alert: LockstepNotInSync
        expr: lockstep_folder_in_sync == 0 or on (instance) lockstep_in_sync == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The folder of {{ $labels.instance }} has not been in sync for 10 minutes.
          description: "`lockstep doctor` on that server names the reason."
      - alert: LockstepDeletionsHalted
        expr: lockstep_folder_deletions_halted == 1 or on (instance) lockstep_deletions_halted == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: Many files are missing on {{ $labels.instance }}; nothing was deleted elsewhere.
          description: Mount the missing disk. If the files were deleted on purpose, run `lockstep resume --deletions` there.
      - alert: LockstepPlaceLoose
        expr: lockstep_folder_loose_places > 0 or on (instance) lockstep_loose_places > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: A place on {{ $labels.instance }} is not replicated.
          description: "`lockstep doctor` on that server names it, and the command that mends it."
      - alert: LockstepTooFewHolders
        expr: lockstep_folder_contents_with_too_few_holders + lockstep_folder_files_without_holder > 0 or on (instance) lockstep_contents_with_too_few_holders + lockstep_files_without_holder > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} lacks {{ $value }} versions of files that less than a majority of the servers holds."
          description: Take no server away. `lockstep status` on that server says what holds up the copying.
      - alert: LockstepFilesWaitForRoom
        expr: lockstep_folder_files_without_room > 0 or on (instance) lockstep_files_without_room > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} files on {{ $labels.instance }} do not fit on a majority of the servers."
          description: "`lockstep status` on that server names them, and how much room is lacking where."
      - alert: LockstepEntriesFail
        expr: lockstep_folder_unplaceable_entries + lockstep_folder_unreadable_entries > 0 or on (instance) lockstep_unplaceable_entries + lockstep_unreadable_entries > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} entries cannot be written or read on {{ $labels.instance }}."
          description: "`lockstep doctor` on that server names them and the reason."
      - alert: LockstepDiskFull
        expr: (lockstep_folder_free_bytes >= 0 and lockstep_folder_free_bytes < 5e9 unless lockstep_folder_free_bytes > lockstep_folder_disk_bytes / 4) or on (instance) (lockstep_free_bytes >= 0 and lockstep_free_bytes < 5e9 unless lockstep_free_bytes > lockstep_disk_bytes / 4)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Less than 5 GB, and less than a quarter of the disk, are free for the folder of {{ $labels.instance }}.
      - alert: LockstepWatchDegraded
        expr: lockstep_folder_watch_degraded == 1 or on (instance) lockstep_watch_degraded == 1
        for: 10m
        labels: {severity: info}
        annotations:
          summary: Changes on {{ $labels.instance }} are found late, because inotify has no watches left.
          description: Raise fs.inotify.max_user_watches there.
      - alert: LockstepChangesUndone
        expr: lockstep_folder_undone_changes - min_over_time(lockstep_folder_undone_changes[15m]) > 0 or on (instance) lockstep_undone_changes - min_over_time(lockstep_undone_changes[15m]) > 0
        labels: {severity: info}
        annotations:
          summary: "{{ $value }} changes on {{ $labels.instance }} were undone."
          description: A program writes on a reader. `lockstep status` there names a file.
      - alert: LockstepUndoneLarge
        expr: lockstep_folder_undone_large == 1 or on (instance) lockstep_undone_large == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The copies of undone files on {{ $labels.instance }} take more than 1 GiB, or are more than 100,000.
          description: Delete those that nobody needs, or set undone-age (docs/readers.md).
      - alert: LockstepHistoryPrunedEarly
        expr: lockstep_folder_history_pruned_early == 1 or on (instance) lockstep_history_pruned_early == 1
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.instance }} has pruned the last versions of files before history-age (limit: {{ $labels.limit }})."
          description: Raise the limit or add disk space. `lockstep status` says how far back the history reaches (docs/history.md).
      - alert: LockstepNewConflicts
        expr: lockstep_folder_conflict_copies - min_over_time(lockstep_folder_conflict_copies[15m]) > 0 or on (instance) lockstep_conflict_copies - min_over_time(lockstep_conflict_copies[15m]) > 0
        labels: {severity: info}
        annotations:
          summary: "{{ $value }} files were changed in two places at once."
          description: "`lockstep conflicts` lists both versions of each."
