// One Redis host of a deployment: its machine, its node, and how others reach that node.

/** @import { Host } from "./hosts.mjs" */
import { readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { Observer } from "../connection.mjs";
import { Service } from "./service.mjs";
import { PASSWORDS } from "./templates.mjs";

export class Member extends Observer {
    /**
     * Starts a node from the host's `/etc/redis/redis.conf`.
     * @param {Host} host
     * @param {string} unit
     * @param {string[]} prefix A command that runs the node elsewhere, such as in a container.
     */
    constructor(host, unit, port = 6379, prefix = []) {
        super(`${host.address}:${port}`, { password: PASSWORDS["node password"] });
        this.host = host;
        this.service = new Service(host, [...prefix, "redis-server", "/etc/redis/redis.conf"], unit);
    }

    async isMaster() {
        return (await this.run("ROLE"))[0] === "master";
    }

    /** Deletes the snapshot and the AOF. In a cluster, the node keeps its identity, unless `keep` lacks that file. */
    deleteData(keep = ["nodes.conf"]) {
        const folder = this.host.path("/var/lib/redis");
        const data = readdirSync(folder).filter(name => !keep.includes(name));
        data.forEach(name => rmSync(join(folder, name), { recursive: true }));
    }
}
