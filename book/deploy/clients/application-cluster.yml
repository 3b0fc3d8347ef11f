spring.data.redis:
  # One node of each rack.
  cluster.nodes: "{{host A}}:6379,{{host B}}:6379,{{host C}}:6379"
  password: ${NODE_PASSWORD}
  # The defaults are 10 s and 60 s.
  connect-timeout: 2s
  timeout: 2s
  # A command that times out causes no reload of the slot table, and periodic reloads are off by default.
  lettuce.cluster.refresh.period: 5s
