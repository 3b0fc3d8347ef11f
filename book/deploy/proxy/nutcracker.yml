cache:
  # Clients' packets arrive for the virtual address, and health checks for the host's own.
  listen: 0.0.0.0:6379
  redis: true

  # Clients must send this password, and the proxy sends it to the servers.
  redis_auth: {{node password}}

  # The default hash can give a whole run of keys, such as order:10 to order:99, to one server.
  hash: md5

  # Keys with the same {tag} share a server.
  hash_tag: "{}"

  # Without a timeout, a request to a frozen server waits for ever.
  timeout: 400

  # This is the default. With ejection, two proxies can send one key to different servers.
  auto_eject_hosts: false

  # The ring is built from the names, so a server can change its address and keep its keys.
  servers:
    - {{cache 1}}:6379:1 cache-1
    - {{cache 2}}:6379:1 cache-2
    - {{cache 3}}:6379:1 cache-3
