# The default of one minute would more than double the delay of the urgent alerts.
global:
  scrape_interval: 10s
  evaluation_interval: 10s

rule_files: [redis-alerts.yml]

scrape_configs:
  - job_name: redis
    # Roles change with each failover, so no label says which node is a master.
    static_configs:
      - targets: ["{{host 1}}:6379", "{{host 2}}:6379", "{{host 3}}:6379"]
        labels: {group: shop}
      - targets: ["{{host 1}}:26379", "{{host 2}}:26379", "{{host 3}}:26379"]
        labels: {group: shop}

      # Redis does not know your racks, so only these labels tell the rules about them.
      - targets: ["{{host A}}:6379", "{{host c1}}:6379"]
        labels: {group: cluster, rack: "1"}
      - targets: ["{{host B}}:6379", "{{host a1}}:6379"]
        labels: {group: cluster, rack: "2"}
      - targets: ["{{host C}}:6379", "{{host b1}}:6379"]
        labels: {group: cluster, rack: "3"}

    # Send each request to the exporter, with the server's address as a parameter.
    metrics_path: /scrape
    relabel_configs:
      - {source_labels: [__address__], target_label: __param_target}
      - {source_labels: [__address__], target_label: instance}
      - {target_label: __address__, replacement: "127.0.0.1:9121"}
