# Alert rules for Prometheus. Load them with `rule_files` in prometheus.yml. The scrape job must be named lockstep.
# Each rule evaluates one server, so the rules also work during a network partition and for several clusters.
# The rules query the per-folder metrics, whose label `folder` names the folder.
groups:
  - name: lockstep
    rules:
      - alert: LockstepNoMajority
        expr: lockstep_folder_quorum == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Replication is paused on {{ $labels.instance }}, because it cannot reach a majority of the Lockstep nodes.
          description: If the alert fires only for this server, check its network connection. Otherwise, start the nodes that are down. Files can still be read and saved on every server.
      - alert: LockstepNodeDown
        expr: up{job="lockstep"} == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The Lockstep node {{ $labels.instance }} does not respond.
          description: The other nodes keep working as long as a majority is running. Start the node, or replace it if its disk is lost (docs/servers.md).
      - alert: LockstepFolderDown
        expr: lockstep_folder_up == 0 unless lockstep_folder_stopped == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.folder }} on {{ $labels.instance }} is not replicated."
          description: Run `lockstep doctor` on that server to find the cause.
      - alert: LockstepFolderStopped
        expr: lockstep_folder_stopped == 1
        for: 1h
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.folder }} on {{ $labels.instance }} has been stopped for an hour."
          description: Start the folder with `lockstep folders start`, or remove it with `lockstep folders remove`.
      - alert: LockstepBehind
        expr: lockstep_folder_commit_index - lockstep_folder_placed_index > 1000
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The folder of {{ $labels.instance }} is {{ $value }} changes behind.
      - alert: LockstepPeerBehind
        expr: lockstep_folder_peer_lag > lockstep_folder_peer_lag offset 10m and min_over_time(lockstep_folder_peer_lag[10m]) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.peer }} is {{ $value }} changes behind, and the lag is growing."
          description: The leader {{ $labels.instance }} reports this lag. Run `lockstep doctor` on {{ $labels.peer }} to find the cause.
      - alert: LockstepChangesWait
        expr: lockstep_folder_pending_changes > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} changes on {{ $labels.instance }} have not been replicated to the other servers."
          description: Run `lockstep status` on that server to list the files.
      - alert: LockstepNotInSync
        expr: lockstep_folder_in_sync == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The folder of {{ $labels.instance }} has not been in sync for 10 minutes.
          description: Run `lockstep doctor` on that server to find the cause.
      - alert: LockstepDeletionsHalted
        expr: lockstep_folder_deletions_halted == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: Many files are missing on {{ $labels.instance }}. They were not deleted on the other servers.
          description: Mount the missing disk. If the files were deleted on purpose, run `lockstep resume --deletions` on that server.
      - alert: LockstepPlaceLoose
        expr: lockstep_folder_loose_places > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: A directory added with `lockstep place` on {{ $labels.instance }} is no longer replicated.
          description: Run `lockstep doctor` on that server to see the directory and the command that fixes it.
      - alert: LockstepTooFewHolders
        expr: lockstep_folder_contents_with_too_few_holders + lockstep_folder_files_without_holder > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is missing {{ $value }} file versions that are stored on fewer than a majority of the servers."
          description: Do not remove a server now. Run `lockstep status` on that server to see what is delaying the copying.
      - alert: LockstepFilesWaitForRoom
        expr: lockstep_folder_files_without_room > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} files on {{ $labels.instance }} cannot be replicated, because too few servers have enough free space."
          description: Run `lockstep status` on that server to list the files and to see which servers need more space.
      - alert: LockstepEntriesFail
        expr: lockstep_folder_unplaceable_entries + lockstep_folder_unreadable_entries > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} entries cannot be written or read on {{ $labels.instance }}."
          description: Run `lockstep doctor` on that server to list the entries and the cause.
      - alert: LockstepDiskFull
        expr: lockstep_folder_free_bytes >= 0 and lockstep_folder_free_bytes < 5e9 unless lockstep_folder_free_bytes > lockstep_folder_disk_bytes / 4
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The disk of the folder on {{ $labels.instance }} has less than 5 GB and less than 25 % free space.
      - alert: LockstepWatchDegraded
        expr: lockstep_folder_watch_degraded == 1
        for: 10m
        labels: {severity: info}
        annotations:
          summary: Changes on {{ $labels.instance }} are detected late, because inotify has no watches left.
          description: Raise fs.inotify.max_user_watches on that server.
      - alert: LockstepChangesUndone
        expr: lockstep_folder_undone_changes - min_over_time(lockstep_folder_undone_changes[15m]) > 0
        labels: {severity: info}
        annotations:
          summary: "{{ $value }} local changes on {{ $labels.instance }} were reverted."
          description: An application is writing to the folder on a reader, which is read-only. Run `lockstep status` on that server to see an affected file.
      - alert: LockstepUndoneLarge
        expr: lockstep_folder_undone_large == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The saved copies of reverted files on {{ $labels.instance }} exceed 1 GiB or 100,000 files.
          description: Delete the copies that are not needed, or set undone-age (docs/readers.md).
      - alert: LockstepHistoryPrunedEarly
        expr: lockstep_folder_history_pruned_early == 1
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.instance }} has pruned the last versions of files before history-age (limit: {{ $labels.limit }})."
          description: Raise the limit or add disk space. `lockstep status` shows how far back the history reaches (docs/history.md).
      - alert: LockstepDatabaseLagging
        expr: lockstep_folder_database_lag_seconds > 600
        labels: {severity: warning}
        annotations:
          summary: "A SQLite transaction has waited on {{ $labels.instance }} for more than ten minutes."
          description: Run `lockstep status` on that server (docs/databases.md).
      - alert: LockstepNewConflicts
        expr: lockstep_folder_conflict_copies - min_over_time(lockstep_folder_conflict_copies[15m]) > 0
        labels: {severity: info}
        annotations:
          summary: "{{ $value }} files were changed on two servers at the same time."
          description: Run `lockstep conflicts` to list both versions of each file.
