# Prometheus alert rules for Ironkeel nodes. docs/observe.md explains how to load them.
groups:
  - name: ironkeel
    rules:
      - alert: IronkeelNodeDown
        # A target is a node if its job is named ironkeel, or if it has exported ironkeel_info. The alert's own series
        # keeps it firing once that sample is older than the range.
        expr: >-
          up == 0 and on (job, instance)
          (up{job="ironkeel"} or last_over_time(ironkeel_info[1d]) or ALERTS{alertname="IronkeelNodeDown"})
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} cannot be scraped"
          description: Check that the node runs, and read the end of its log. After a planned removal, delete the scrape target.
      - alert: IronkeelNodeNotReady
        expr: ironkeel_ready == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} cannot serve"
          description: Read /readyz on the node for the reason. Start the missing members, or replace a node that lost its state.
      - alert: IronkeelViolation
        expr: ironkeel_violations_total > 0 or ironkeel_understudy == 1
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} found a bug in its host code"
          description: The node refused a step. Keep the trace file that its log names, and follow docs/repair.md#a-node-logs-a-violation.
      - alert: IronkeelMonitorWarning
        expr: ironkeel_monitor_refusals_total > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} took a step that its proved TLA+ module forbids"
          description: Keep its log and any trace file that the log names, and follow docs/repair.md#exit-codes-and-restarts.
      - alert: IronkeelResultsDiffer
        expr: ironkeel_results_differ_batch > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} differs from node {{ $labels.peer }} since batch {{ $value }} ({{ $labels.request }})"
          description: No majority agrees, so clients get no results. Start the members that are down, or follow docs/repair.md#no-majority-agrees.
      - alert: IronkeelRequestsStalled
        expr: min_over_time(ironkeel_requests_owed[2m]) > 0 and rate(ironkeel_requests_total[2m]) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} accepts requests and executes none"
          description: The leader cannot reach a majority. Check ironkeel_peer_up.
      - alert: IronkeelPeerUnreachable
        expr: ironkeel_peer_up == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot reach node {{ $labels.peer }}"
          description: Check that node and the network. One more failure may cost the quorum.
      - alert: IronkeelFrequentLeaderChanges
        expr: changes(ironkeel_leader[10m]) > 4
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} keeps gaining and losing leadership"
          description: Check disk syncs, CPU and the network, or raise the election timeout (viewTimeoutMs in IronRSM).
      - alert: IronkeelReplicaBehind
        expr: ironkeel_behind_batches > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot keep up"
          description: Compare its disk and CPU with those of the other replicas.
      - alert: IronkeelSlowDisk
        expr: histogram_quantile(0.99, rate(ironkeel_sync_seconds_bucket[5m])) > 0.05
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Disk syncs on {{ $labels.instance }} take over 50 ms"
          description: Replies wait for these syncs. Use a faster disk.
      - alert: IronkeelStorageSetAside
        expr: ironkeel_storage_set_aside > 0
        labels: { severity: warning }
        annotations:
          summary: "The disk of {{ $labels.instance }} lost data"
          description: The node copies the data from its peers. Check the disk and delete the old files, as in docs/repair.md#a-nodes-files-are-damaged.
      - alert: IronkeelReplicaDiverged
        expr: ironkeel_storage_diverged > 0
        labels: { severity: warning }
        annotations:
          summary: "The state of {{ $labels.instance }} differed from the other replicas' {{ $value }} times"
          description: The node copies their state, and waits longer each time. Remove the cause and delete the old files, as in docs/repair.md#replicas-differ.
      - alert: IronkeelOverloaded
        expr: rate(ironkeel_dropped_total{reason="InboxFull"}[5m]) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} drops packets"
          description: Reduce the load, or use a faster machine.
      - alert: IronkeelSessionsEvicted
        expr: rate(ironkeel_sessions_missed_total[5m]) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Active clients of {{ $labels.instance }} lose their sessions"
          description: Raise sessionsMax, as in docs/configuration.md.
      - alert: IronkeelMemoryQuota
        expr: ironkeel_store_used_bytes / ironkeel_store_quota_bytes > 0.8
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is close to its memory quota, at which it refuses writes"
          description: Delete keys, or raise the quota with more memory or disk space, as in docs/nodes.md#set-the-quota.
      - alert: IronkeelConsumerLag
        expr: >-
          ironkeel_consumer_lag_seconds > 600
          or ironkeel_consumer_lag_bytes / ignoring (consumer) group_left ironkeel_store_quota_bytes > 0.1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The consumer {{ $labels.consumer }} is behind, and its events will fill the memory quota"
          description: Start its worker or read that worker's log, as in docs/http.md#consumer-lag-and-retention.
      - alert: IronkeelIdempotencyKeys
        expr: ironkeel_idempotency_keys_bytes / ironkeel_idempotency_keys_quota_bytes > 0.8
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is close to its limit of idempotency keys, at which it refuses writes with new keys"
          description: Shorten the service's retention.keysMs or raise the quota, as in docs/http.md#retry-a-write-with-an-idempotency-key.
      - alert: IronkeelConnectionLimit
        expr: ironkeel_gateway_connections / ironkeel_gateway_connections_max > 0.9
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is close to its limit of Redis connections"
          description: Look for clients that leak connections, or raise the limit on open files.
      - alert: IronkeelCertificateExpires
        expr: ironkeel_certificate_expiry_timestamp_seconds - time() < 30 * 86400
        labels: { severity: warning }
        annotations:
          summary: "The {{ $labels.role }} certificate on {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          description: Renew it, as in docs/secure.md#certificate-expiry. Clients cannot connect after it has expired.
      - alert: IronkeelBackupOverdue
        # A restart sets the metric to 0, so the rule looks back. It leaves a new cluster 26 hours for its first backup.
        expr: >-
          time() - max by (job, cluster) (max_over_time(ironkeel_backup_timestamp_seconds[26h])) > 26 * 3600
          and on (job, cluster) max_over_time(ironkeel_backup_timestamp_seconds[1d] offset 26h)
          and on (job, cluster) ironkeel_backup_timestamp_seconds
        labels: { severity: warning }
        annotations:
          summary: "Cluster {{ $labels.cluster }} has had no complete backup for 26 hours"
          description: Read the log of the scheduled backup, or set one up as in docs/backup.md#schedule-backups.
      - alert: IronkeelLoginsRefused
        expr: rate(ironkeel_logins_refused_total[5m]) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} keeps refusing a {{ $labels.credential }}"
          description: A client still uses an old credential, or someone is guessing.
      - alert: IronkeelRequestsFailing
        # A series appears with the first request of its name, and increase would miss that request.
        expr: >-
          increase(ironkeel_service_requests_total{outcome="failed"}[10m]) > 0
          or (ironkeel_service_requests_total{outcome="failed"} > 0 unless ironkeel_service_requests_total offset 10m)
        labels: { severity: warning }
        annotations:
          summary: "The request {{ $labels.request }} fails on {{ $labels.instance }}"
          description: The service has a bug. The event requestFailed in the node's log has the stack.
