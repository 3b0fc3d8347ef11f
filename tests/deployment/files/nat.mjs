// Containers behind NAT, with the changes that the book's table of addresses asks for.

/** @import { Host } from "./hosts.mjs" */

/** The published ports. They differ from the container's, so that a missing announcement cannot work by chance. */
export const PUBLISHED = { 6379: 7000, 6380: 7001, 16380: 7002, 26379: 7003 };
/** The prefix of a command that runs in the host's container. */
export const IN_CONTAINER = ["nsenter", "--net=/run/netns/container"];

/** As with Docker's default network, the container has the same private address on every host. */
const CONTAINER = "172.17.0.2";

/** Gives the host a container, also after each boot. */
export function addContainer(/** @type {Host} */ host) {
    const ports = Object.entries(PUBLISHED).map(([inner, published]) => `${published} : ${CONTAINER} . ${inner}`).join(", ");
    const publish = `ip daddr ${host.address} dnat ip addr . port to tcp dport map { ${ports} }`;
    return host.onBoot(`set -e
        rm -rf /run/netns
        ip netns add container
        ip link add name gateway up type veth peer name eth0 netns container
        ip address add 172.17.0.1/16 dev gateway
        ip -netns container link set lo up
        ip -netns container link set eth0 up
        ip -netns container address add ${CONTAINER}/16 dev eth0
        ip -netns container route add default via 172.17.0.1
        echo 1 >/proc/sys/net/ipv4/ip_forward
        nft 'table ip nat {
            chain incoming { type nat hook prerouting priority -100; ${publish}; }
            chain local { type nat hook output priority -100; ${publish}; }
            chain outgoing { type nat hook postrouting priority 100; ip saddr ${CONTAINER} masquerade; }
        }'`);
}

/** @type {(text: string, lines: string[]) => string} */
function inContainer(text, lines) {
    const published = text.replace(/^bind .*\n/m, "").replace("{{host 1}} 6379", `{{host 1}} ${PUBLISHED[6379]}`);
    return published + lines.map(line => `${line}\n`).join("");
}

/** @type {Record<"node" | "sentinel" | "clusterNode" | "createScript", (template: string) => string>} */
export const BEHIND_NAT = {
    node: text => inContainer(text, ["replica-announce-ip {{this host}}", `replica-announce-port ${PUBLISHED[6379]}`]),
    sentinel: text => inContainer(text, ["sentinel announce-ip {{this host}}", `sentinel announce-port ${PUBLISHED[26379]}`]),
    clusterNode: text => inContainer(text, [
        "cluster-announce-ip {{this host}}",
        `cluster-announce-port ${PUBLISHED[6379]}`,
        `cluster-announce-tls-port ${PUBLISHED[6380]}`,
        `cluster-announce-bus-port ${PUBLISHED[16380]}`,
    ]),
    createScript: text => text.replaceAll("6380", String(PUBLISHED[6380])),
};
