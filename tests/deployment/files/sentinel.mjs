// Installs `book/deploy/sentinel` on three hosts, as its page says.

/** @import { Lan } from "./hosts.mjs" */
/** @import { ClientOptions } from "./load.mjs" */
import { sentinelsAgree, waitUntil } from "../agreement.mjs";
import { Observer } from "../connection.mjs";
import { Member } from "./member.mjs";
import { BEHIND_NAT, IN_CONTAINER, PUBLISHED, addContainer } from "./nat.mjs";
import { Service } from "./service.mjs";
import { PASSWORDS, fill, template } from "./templates.mjs";

export class SentinelDeployment {
    /** @type {Member[]} Hosts 1, 2 and 3. */
    members = [];
    /** @type {(Observer & {service: Service})[]} */
    sentinels = [];

    static async install(/** @type {Lan} */ lan, { behindNat = false } = {}) {
        const deployment = new SentinelDeployment();
        const hosts = [await lan.add("host-1"), await lan.add("host-2"), await lan.add("host-3")];
        const prefix = behindNat ? IN_CONTAINER : [];
        for (const host of hosts) {
            const values = { "this host": host.address, "host 1": hosts[0].address };
            let node = template("sentinel/redis.conf") + (host === hosts[0] ? "" : template("sentinel/replica.conf"));
            let sentinel = template("sentinel/sentinel.conf");
            if (behindNat) {
                await addContainer(host);
                node = BEHIND_NAT.node(node);
                sentinel = BEHIND_NAT.sentinel(sentinel);
            }
            host.write("/etc/redis/redis.conf", fill(node, values));
            host.write("/etc/redis/sentinel.conf", fill(sentinel, values));

            const unit = template("sentinel/wait-for-failover.conf");
            deployment.members.push(new Member(host, unit, behindNat ? PUBLISHED[6379] : 6379, prefix));
            const service = new Service(host, [...prefix, "redis-server", "/etc/redis/sentinel.conf", "--sentinel"]);
            const endpoint = `${host.address}:${behindNat ? PUBLISHED[26379] : 26379}`;
            deployment.sentinels.push(Object.assign(new Observer(endpoint, { password: PASSWORDS["sentinel password"] }), { service }));
        }
        await waitUntil("the sentinels know everybody", () => deployment.agrees());
        return deployment;
    }

    agrees() {
        return sentinelsAgree(this.members, this.sentinels);
    }

    /** @returns {Promise<ClientOptions>} */
    async clientOptions() {
        const master = await this.sentinels[0].run("SENTINEL GET-MASTER-ADDR-BY-NAME shop");
        return { kind: "sentinel", master: master.join(":"), endpoints: this.sentinels.map(sentinel => sentinel.endpoint) };
    }
}
