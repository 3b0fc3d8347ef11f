// The signs that an address is not a machine, and the guesses that stand beside a verdict.
import assert from "node:assert/strict";
import { test } from "node:test";

import { withSettings, withZone } from "../../../../src/play/deployment/edits.js";
import { guessesOf, withZonesConfirmed } from "../../../../src/play/deployment/guesses.js";
import { toMarkdown } from "../../../../src/play/deployment/markdown.js";
import { ZONE_WARNINGS } from "../../../../src/play/deployment/paste-warnings.js";
import { withChangesMarked } from "../../../../src/play/deployment/sources.js";
import { preset, rowOf } from "./helpers.mjs";
import { read } from "./paste-reading.mjs";

/** `CLUSTER NODES` of two masters and their replicas, as the node with the index `myself` sees them. */
function nodes(hosts, myself = 0) {
    const id = index => "abcd"[index].repeat(40);
    const rest = index => index < 2 ? `master - 0 0 1 connected ${["0-99", "100-16383"][index]}` : `slave ${id(index - 2)} 0 0 1 connected`;
    return hosts.map((host, index) => `${id(index)} ${host}:700${index}@1700${index} ${index === myself ? "myself," : ""}${rest(index)}\n`).join("");
}

const sentinel = (own, [master, replica]) => `bind ${own}
sentinel monitor m ${master} 6379 2
sentinel known-replica m ${replica} 6379
sentinel known-sentinel m ${master} 26379 ${"a".repeat(40)}
sentinel known-sentinel m ${replica} 26379 ${"b".repeat(40)}
`;

const PRIVATE = [1, 2, 3, 4].map(number => `10.7.0.${number}`);
const PUBLIC = [1, 2, 3].map(number => `198.51.100.${number}`);
const PLAIN = nodes(PRIVATE);
const IN_POD = `$ kubectl -n shop exec -it deploy/tools -- redis-cli cluster nodes\n${PLAIN}`;
const PODS = PRIVATE.map((ip, index) => `db-${index}   1/1   Running   0   9d   ${ip}   worker-${index % 2}\n`).join("");
const SHARED = [PRIVATE[0], PRIVATE[1], PRIVATE[1], PRIVATE[2]];
const ALL = "redis-1,redis-2,redis-3,redis-4";

const SIGNS = {
    "kubectl exec": [IN_POD, `pod-addresses ${ALL}`],
    "kubectl exec with a password": [`$ kubectl exec db-0 -- redis-cli -a hunter2 cluster nodes\n${PLAIN}`, `pod-addresses ${ALL}`],
    "a shell in a pod": [`$ oc rsh db-0\nsh-5.1$ redis-cli cluster nodes\n${PLAIN}`, `pod-addresses ${ALL}`],
    "the DNS names of pods": [sentinel("0.0.0.0", ["db-0.db.shop.svc", "db-1.db.shop.svc"]), "no-address s3", "pod-addresses redis-1,redis-2,s1,s2"],
    "docker compose exec": [`$ docker compose exec db redis-cli cluster nodes\n${PLAIN}`, `container-addresses ${ALL}`],
    "a shell in a container": [`root@0123456789ab:/data# redis-cli cluster nodes\n${PLAIN}`, `container-addresses ${ALL}`],
    "a list of racks": [`${PLAIN}\n10.7.0.1 east\n10.7.0.3:7002 east`, "unread-hosts redis-1,redis-3"],
    "a list by site": [`east: 10.7.0.2, 10.7.0.4.\n\n${PLAIN}`, "unread-hosts redis-2,redis-4"],
    "a list that looks like INFO": [`${PLAIN}\nrack_a: 10.7.0.2\nb:10.7.0.4`, "unread-hosts redis-2,redis-4"],
    "a list in a comment": [`# 10.7.0.1=east\n${PLAIN}`, "unread-hosts redis-1"],
    "a list of IPv6 addresses": [`${nodes(["fd00::1", "fd00::2", "fd00::3", "fd00::4"])}\n| FD00::2 | east |`, "unread-hosts redis-2"],
    "a node that alone shares no address": [nodes(SHARED), "own-address redis-1"],
    "a private address among public ones": [nodes([...PUBLIC, PRIVATE[0]], 3), "own-address redis-4"],
    "a sentinel behind NAT": [sentinel(PRIVATE[0], PUBLIC), "own-address s1"],
    "one machine for each node": [PLAIN],
    "pods with their machines": [`${IN_POD}$ kubectl get pods -o wide\n${PODS}`],
    "a longer address and a disabled directive": [`${PLAIN}\n10.7.0.10 east\n# bind 10.7.0.1`],
    "the listener in INFO": [`${PLAIN}\nlistener0:name=tcp,bind=10.7.0.1,port=7000`],
    "an address that another node confirms": [nodes(SHARED) + nodes(SHARED, 1)],
    "a sentinel on a third machine": [sentinel(PRIVATE[2], PRIVATE)],
};

for (const [name, [text, ...expected]] of Object.entries(SIGNS)) {
    test(`${name}: ${expected.length ? "a" : "no"} warning about the zones`, async () => {
        const { warnings } = await read(text);
        assert.deepEqual(warnings.filter(({ code }) => code in ZONE_WARNINGS).map(({ code, names }) => `${code} ${names}`), expected);
    });
}

test("the Markdown has the guesses above the table, and marks the rows about zones", async () => {
    const { deployment, warnings } = await read(`${IN_POD}\n10.7.0.1 east`);
    const rows = [await rowOf(deployment, "crash redis-3"), await rowOf(deployment, "zone-lost 3")];
    const markdown = toMarkdown({ deployment, warnings, rows });
    assert.match(markdown, /has 4 zones.*`kubectl get pods -o wide`.*redis-4: snapshots.*`cluster-node-timeout 15000`.*\| Failure/s);
    assert.deepEqual(markdown.match(/.*Zones assumed/g), ["| A zone is lost (zone 3: redis-3) *Zones assumed"]);
    assert.doesNotMatch(markdown, /10\.7|\beast/);
});

test("a guess is listed until its value is set or read", async () => {
    const { deployment, warnings } = await read(nodes(SHARED));
    const after = edited => guessesOf({ deployment: withChangesMarked(deployment, edited), warnings }).join("\n");
    const afterPaste = async text => guessesOf(await read(text)).join("\n");
    const assertResolved = (open, resolved, patterns) => {
        for (const pattern of patterns) {
            assert.match(open, pattern);
            assert.doesNotMatch(resolved, pattern);
        }
    };
    const unedited = after(deployment);
    assert.match(unedited, /Behind NAT.*cluster-node-timeout/s);
    assertResolved(unedited, after(withZone(deployment, deployment.hosts[0], 2)), [/Behind NAT/, /none for redis-1/]);
    assertResolved(unedited, after(withZonesConfirmed(deployment)), [/zone/]);
    assertResolved(unedited, after(withSettings(deployment, { "cluster-node-timeout": "4000" })), [/cluster-node-timeout/]);
    assertResolved(await afterPaste(IN_POD), await afterPaste(`${IN_POD}${PODS}appendonly yes`), [/zone/, /pods/, /Assumed for/]);
});

test("a preset has no guesses", () => assert.deepEqual(guessesOf({ deployment: preset("cluster") }), []));
