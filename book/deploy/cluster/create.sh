#!/bin/sh
set -e
export REDISCLI_AUTH='{{node password}}'
cli() {
    redis-cli --tls --cert /etc/redis/cluster.crt --key /etc/redis/cluster.key \
        --cacert /etc/redis/cluster.crt "$@"
}

cli --cluster create "{{host A}}:6380" "{{host B}}:6380" "{{host C}}:6380" --cluster-yes

# `--cluster-replicas 1` does not know your racks, so give each replica its master explicitly.
add_replica() {
    id=$(cli -h "$2" -p 6380 CLUSTER MYID)
    cli --cluster add-node "$1:6380" "$2:6380" --cluster-slave --cluster-master-id "$id"
}
add_replica "{{host a1}}" "{{host A}}"
add_replica "{{host b1}}" "{{host B}}"
add_replica "{{host c1}}" "{{host C}}"
