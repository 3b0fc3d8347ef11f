// Installs `book/deploy/cluster` on six hosts, as its page says.

/** @import { Lan } from "./hosts.mjs" */
/** @import { ClientOptions } from "./load.mjs" */
import { copyFileSync } from "node:fs";
import { clusterAgrees, waitUntil, waitUntilAllAnswer } from "../agreement.mjs";
import { Member } from "./member.mjs";
import { BEHIND_NAT, IN_CONTAINER, PUBLISHED, addContainer } from "./nat.mjs";
import { fill, template } from "./templates.mjs";

const NAMES = ["A", "B", "C", "a1", "b1", "c1"];
export const RACKS = [["A", "c1"], ["B", "a1"], ["C", "b1"]];

export class ClusterDeployment {
    /** @type {Member[]} In the order of `NAMES`. */
    members = [];

    static async install(/** @type {Lan} */ lan, { behindNat = false } = {}) {
        const deployment = new ClusterDeployment();
        const hosts = [];
        for (const name of NAMES) hosts.push(await lan.add(name));
        const addresses = Object.fromEntries(hosts.map(host => [`host ${host.name}`, host.address]));
        const [first] = hosts;

        await first.run(`cd /etc/redis\n${fill(template("cluster/certificate.sh"), addresses)}`);
        for (const host of hosts) {
            for (const file of ["/etc/redis/cluster.crt", "/etc/redis/cluster.key"]) copyFileSync(first.path(file), host.path(file));
            const node = template("cluster/redis.conf");
            if (behindNat) await addContainer(host);
            host.write("/etc/redis/redis.conf", fill(behindNat ? BEHIND_NAT.clusterNode(node) : node, { "this host": host.address }));
            const unit = template("cluster/wait-for-failover.conf");
            deployment.members.push(behindNat ? new Member(host, unit, PUBLISHED[6379], IN_CONTAINER) : new Member(host, unit));
        }
        await waitUntilAllAnswer(deployment.members);

        const script = template("cluster/create.sh");
        await first.run(fill(behindNat ? BEHIND_NAT.createScript(script) : script, addresses));
        await waitUntil("the replicas are synchronised", () => deployment.agrees());
        return deployment;
    }

    /** The members of each rack. */
    get racks() {
        return RACKS.map(names => this.members.filter(member => names.includes(member.host.name)));
    }

    agrees() {
        return clusterAgrees(this.members);
    }

    /** Makes A, B and C the masters again, with `CLUSTER FAILOVER`. */
    async failBack() {
        for (const member of this.members.slice(0, 3)) {
            if (!await member.isMaster()) await this.failOverTo(member);
        }
    }

    async failOverTo(/** @type {Member} */ replica) {
        // A request expires after five seconds, and a master votes only once in two node timeouts for one shard.
        await waitUntil(`${replica.host.name} is a master`, async () => {
            await replica.query("CLUSTER FAILOVER");
            return waitUntil("", () => replica.isMaster(), 6000).then(() => true, () => false);
        });
        await waitUntil("the cluster agrees", () => this.agrees());
    }

    /** @returns {Promise<ClientOptions>} */
    async clientOptions() {
        // With `--cluster create`, each of these tags belongs to another shard.
        const shards = [];
        for (const tag of ["{b}", "{c}", "{a}"]) shards.push({ tag, slot: await this.members[0].run(`CLUSTER KEYSLOT ${tag}`) });
        return { kind: "cluster", shards, endpoints: this.members.map(member => member.endpoint) };
    }
}
