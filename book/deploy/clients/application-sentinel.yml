spring.data.redis:
  sentinel:
    master: shop
    nodes: "{{host 1}}:26379,{{host 2}}:26379,{{host 3}}:26379"
    password: ${SENTINEL_PASSWORD}
  password: ${NODE_PASSWORD}
  # The defaults are 10 s and 60 s.
  connect-timeout: 2s
  timeout: 2s
  # Use only the master, but subscribe to the sentinels, which announce a failover.
  lettuce.read-from: upstream
