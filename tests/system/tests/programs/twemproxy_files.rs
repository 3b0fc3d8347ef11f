//! `ha-proxy` accepts and rejects the same configuration files as Twemproxy.

use std::process::Command;

use system::redis_tool_or_skip;

/// Values of settings, one line each. All but `listen`, `redis` and `servers` may be left out.
const SETTINGS: &str = r#"
timeout: 400
timeout: "400"
timeout: '400'
timeout: 0400
timeout: 0
timeout: +400
timeout: -1
timeout: 4.5
timeout: 0x10
timeout: 1_000
timeout: "4 00"
timeout: ""
timeout:
timeout: ~
preconnect: true
preconnect: "true"
preconnect: 'false'
preconnect: True
preconnect: yes
preconnect: 1
preconnect: "1"
auto_eject_hosts: "true"
auto_eject_hosts: on
tcpkeepalive: "true"
hash: md5
hash: "md5"
hash: MD5
hash: 12
hash: ""
hash_tag: "{}"
hash_tag: '{}'
hash_tag: 12
hash_tag: "{"
distribution: modula
distribution: "modula"
distribution: Modula
redis_auth: secret
redis_auth: "a b"
redis_auth: 123456
redis_auth: "0123"
redis_auth: true
redis_auth: ""
redis_db: 3
redis_db: "3"
redis_db: -3
backlog: "512"
client_connections: 0
server_connections: "2"
server_failure_limit: 0
server_failure_limit: "3"
server_retry_timeout: "0"
server_retry_timeout: "x"
Timeout: 400
"timeout": 400
unknown: 1
"#;

/// Whole files, with variations of quotes, line ends and byte order marks.
const FILES: [&str; 14] = [
    "alpha:\n  listen: 127.0.0.1:22121\n  redis: true\n  servers:\n   - 127.0.0.1:7000:1\n",
    "alpha:\n  listen: 127.0.0.1:22121\n  redis: true\n  servers:\n   - 127.0.0.1:7000:1",
    "\u{feff}alpha:\n  listen: 127.0.0.1:22121\n  redis: true\n  servers:\n   - 127.0.0.1:7000:1\n",
    "alpha:\r\n  listen: 127.0.0.1:22121\r\n  redis: true\r\n  servers:\r\n   - 127.0.0.1:7000:1\r\n",
    "\"alpha\":\n  \"listen\": \"127.0.0.1:22121\"\n  redis: \"true\"\n  servers:\n   - \"127.0.0.1:7000:1 one\"\n",
    "alpha: # ours  \n  listen: 127.0.0.1:22121   \n  redis: true # not Memcached\n  servers:\n   - '127.0.0.1:7000:1'\n",
    "alpha:\n  listen: 127.0.0.1:22121\n  redis: \"false\"\n  redis: true\n  servers:\n   - 127.0.0.1:7000:1\n",
    "alpha:\n  listen: 127.0.0.1:22121\n  redis: true\n  servers:\n   - 127.0.0.1:7000:0\n",
    "alpha:\n  listen: 127.0.0.1:22121\n  redis: true\n  servers:\n   - 127.0.0.1:7000\n",
    "alpha:\n  listen: 127.0.0.1:22121\n  redis: true\n  servers:\n   - 127.0.0.1:7000:1 a\n   - 127.0.0.1:7001:1 a\n",
    "alpha:\n  listen: 127.0.0.1:22121\n  redis: true\n  servers:\n",
    "alpha:\n  listen: 127.0.0.1:22121\n  redis: true\n",
    "alpha:\n  listen: 127.0.0.1:0\n  redis: true\n  servers:\n   - 127.0.0.1:7000:1\n",
    "alpha:\n  listen: 127.0.0.1:022121\n  redis: true\n  servers:\n   - 127.0.0.1:07000:01\n",
];

#[test]
fn config_validation_matches_twemproxy() {
    let Some(nutcracker) = redis_tool_or_skip("nutcracker") else { return };
    let folder = tempfile::tempdir().expect("a temporary folder");
    let path = folder.path().join("nutcracker.yml");
    let with_setting = |line: &str| FILES[0].replace("  redis:", &format!("  {line}\n  redis:"));
    let settings = SETTINGS.trim().lines().map(with_setting);
    let mut different = Vec::new();
    for text in settings.chain(FILES.map(str::to_owned)) {
        std::fs::write(&path, &text).expect("the file is written");
        let output = Command::new(&nutcracker).arg("-t").arg("-c").arg(&path).output();
        let theirs = output.expect("nutcracker runs").status.success();
        let ours = proxy::config::Config::parse(&text);
        if ours.is_ok() != theirs {
            different.push(format!("Twemproxy accepts it: {theirs}\n{text}{ours:?}\n"));
        }
    }
    assert!(different.is_empty(), "{}", different.join("\n"));
}
