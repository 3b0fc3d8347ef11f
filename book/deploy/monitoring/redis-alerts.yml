groups:
- name: redis
  rules:
  # A node or sentinel does not answer, so the next failure may be an outage. Without the exporter,
  # `redis_up` disappears instead of becoming 0, which is why the rule also reads `up`.
  - alert: RedisDown
    expr: redis_up == 0 or up{job="redis"} == 0
    for: 30s
    labels: {severity: critical}
    annotations:
      runbook_url: http://localhost:3000/troubleshooting.html#denied

  # No online replica has acknowledged within 4 s, the Sentinel group's `min-replicas-max-lag`. There
  # the master refuses writes. In the cluster it accepts them, and has the only copy.
  - alert: RedisNoReplica
    expr: >
      count by (group, instance) (redis_instance_info{role="master"})
      unless on (instance) redis_connected_slave_lag_seconds{slave_state="online"} <= 4
    for: 30s
    labels: {severity: critical}
    annotations:
      runbook_url: http://localhost:3000/troubleshooting.html#noreplicas

  # A replica has no link, or lacks 10 MB, which is 10 s of writes. Promoting it would lose them.
  # Two minutes leave time for one full synchronisation.
  - alert: RedisReplicaBehind
    expr: >
      min by (group, instance) (redis_master_link_up) == 0
      or redis_master_repl_offset - on (instance) group_right
        redis_connected_slave_offset_bytes{slave_state="online"} > 10e6
    for: 2m
    labels: {severity: warning}
    annotations:
      runbook_url: http://localhost:3000/troubleshooting.html#stale-reads

  # A failover can cost a full synchronisation for each of two replicas. A third suggests a loop.
  - alert: RedisRepeatedFullSyncs
    expr: increase(redis_replica_resyncs_full[15m]) >= 3
    for: 1m
    labels: {severity: warning}
    annotations:
      runbook_url: http://localhost:3000/troubleshooting.html#full-sync

  # At `maxmemory`, the node refuses writes. If every write adds data, the last 20% last 14 minutes.
  - alert: RedisMemoryHigh
    expr: >
      (redis_memory_used_bytes - redis_mem_not_counted_for_eviction_bytes)
      / redis_memory_max_bytes > 0.8
    for: 1m
    labels: {severity: warning}
    annotations:
      runbook_url: http://localhost:3000/troubleshooting.html#oom

  # After a failed AOF write or snapshot, a master refuses writes. Without rewrites, the AOF only grows.
  - alert: RedisPersistenceFailing
    expr: >
      redis_aof_last_write_status == 0 or redis_rdb_last_bgsave_status == 0
      or redis_aof_last_bgrewrite_status == 0
    for: 30s
    labels: {severity: critical}
    annotations:
      runbook_url: http://localhost:3000/troubleshooting.html#misconf

  # Most sentinels that answer say that the master is down, and no failover has helped within 30 s. One
  # is not enough: a failover's leader reports the old master until the other replica has synchronised.
  - alert: SentinelMasterDown
    expr: avg by (group) (redis_sentinel_master_status) < 0.5
    for: 30s
    labels: {severity: critical}
    annotations:
      runbook_url: http://localhost:3000/troubleshooting.html#no-failover

  # If one more sentinel fails, the rest are not a majority of those that this one knows, and cannot
  # fail over. With `unless`, the rule also fires for a sentinel that monitors nothing.
  - alert: SentinelNoSpare
    expr: >
      redis_sentinel_masters
      unless on (instance) redis_sentinel_master_ok_sentinels - 1 > redis_sentinel_master_sentinels / 2
    for: 30s
    labels: {severity: warning}
    annotations:
      runbook_url: http://localhost:3000/troubleshooting.html#no-failover

  # Some node knows no working master for some slots, and no failover has helped within 30 s.
  # `cluster_state` does not show this, because it stays `ok` with `cluster-require-full-coverage no`.
  - alert: ClusterSlotsDown
    expr: min by (group) (redis_cluster_slots_ok) < 16384
    for: 30s
    labels: {severity: critical}
    annotations:
      runbook_url: http://localhost:3000/troubleshooting.html#no-cluster-failover

  # If this rack fails, the remaining master is not a majority, so no replica can be elected.
  # Two minutes leave time to fail over and back.
  - alert: ClusterMastersInOneRack
    expr: count by (group, rack) (redis_instance_info{role="master", rack!=""}) >= 2
    for: 2m
    labels: {severity: warning}
    annotations:
      runbook_url: http://localhost:3000/troubleshooting.html#same-zone
