// Pastes texts into the book's search, on the troubleshooting page.
{
    /** Lines as servers and client libraries print them, and operators' questions, by the entry that answers them. */
    const QUERIES = {
        "readonly": [
            "redis.exceptions.ReadOnlyError: You can't write against a read only replica.",
            "READONLY behind a managed DNS name",
            "read only replica after ElastiCache failover",
        ],
        "misconf": [
            "(error) MISCONF Errors writing to the AOF file: No space left on device",
            "Failed opening the RDB file dump.rdb (in server root dir /data) for saving: Permission denied",
            "WARNING Memory overcommit must be enabled! Without it, a background save or replication may fail under low memory condition.",
            "rdb_last_bgsave_status:err",
            "aof_last_write_status:err",
        ],
        "masterdown": [
            "master_link_status:down",
            "master_link_status: down",
            "master_link_status=down",
            "master_link_down_since_seconds:42",
            "# Replication role:slave master_host:10.0.0.1 master_port:6379 master_link_status:down",
        ],
        "private-address": [
            "sentinel monitor 127.0.0.1",
            "sentinel returns 127.0.0.1",
            "sentinel returns container IP",
            "MOVED private IP address Docker",
        ],
        "sentinel-password": [
            "All sentinels are unreachable",
            "Error: All sentinels are unreachable. Retrying from scratch after 10ms. Last error: NOAUTH Authentication required.",
            "No master found",
            "redis.sentinel.MasterNotFoundError: No master found for 'mymaster'",
            "sentinel NOAUTH",
        ],
        "bad-directive": ["Bad directive", "FATAL CONFIG FILE ERROR", "*** FATAL CONFIG FILE ERROR (Redis 7.0.15) ***"],
        "clusterdown": ["cluster_state:fail"],
        "stale-reads": ["replica lag", "lagging replica", "replication lag", "stale data", "lag=12"],
        "noreplicas": ["NOREPLICAS", "not enough good replicas", "min_slaves_good_slaves:0"],
        "output-buffer-limits": [
            "1:M 26 Dec 2026 03:12:45.120 # Client id=7 addr=10.0.0.2:51844 laddr=10.0.0.1:6379 fd=9 name= age=61 idle=61 flags=S db=0 omem=268455936 cmd=psync user=default closed for overcoming of output buffer limits.",
            "overcoming of output buffer limits",
        ],
        "not-empty": ["Slot 0 is already busy", "Node 10.0.0.1:6379 is not empty"],
        "slots-not-covered": ["Not all 16384 slots are covered", "Hash slot not served"],
        "dead-node-timeouts": [
            "a cluster client keeps timing out on a dead node, which never sends MOVED",
            "cluster client timeouts after failover",
        ],
        "new-addresses": [
            "all pods come back with new addresses; sentinels keep the old ones",
            "Kubernetes sentinel old IP",
        ],
        "tilt": ["a blocking DNS look-up causes +tilt, or prevents a failover", "sentinel DNS no failover"],
        "same-zone": ["is any master in the same zone as its replica?", "replica same availability zone"],
    };

    /** The address of the first result. No key is pressed, as with a mouse. */
    const firstHit = async query => {
        const bar = document.getElementById("mdbook-searchbar");
        bar.value = query;
        bar.dispatchEvent(new InputEvent("input"));
        // The results are completed in a microtask.
        await null;
        return document.querySelector("#mdbook-searchresults a")?.href ?? "nothing";
    };

    /** Each quoted text in the forms in which people copy it, with the ID of its entry. */
    const pasted = () => {
        const [cases, codes] = [[], new Set(["ERR", "MASTER", "PRIMARY"])];
        let id;
        for (const element of document.querySelectorAll("main h3, main .quote samp")) {
            if (element.localName === "h3") {
                id = element.id;
                continue;
            }
            const text = element.textContent.replaceAll("…", "mymaster 10.0.0.2:6379");
            for (const prefix of ["", "(error) ", "1:X 26 Dec 2026 03:12:45.120 # "]) cases.push([prefix + text, id]);
            // A code that several entries quote leads to the first of them.
            const [code] = text.split(" ");
            if (/^([A-Z]+|[+-].+)$/.test(code) && !codes.has(code)) cases.push([code, id]);
            codes.add(code);
        }
        return cases;
    };

    /** Describes each query whose first result is not its entry. */
    const misses = async () => {
        const asked = Object.entries(QUERIES).flatMap(([id, queries]) => queries.map(query => [query, id]));
        const wrong = [];
        for (const [query, id] of [...pasted(), ...asked]) {
            const hit = await firstHit(query);
            if (hit !== `${location.origin}${location.pathname}#${id}`) wrong.push(`${query}: ${hit} instead of #${id}`);
        }
        // No entry lists these fields, so any section that mentions them will do.
        for (const query of ["role:slave", "uptime_in_seconds:17", "cluster_slots_fail:5461", "state=wait_bgsave", "flags=S"]) {
            if (await firstHit(query) === "nothing") wrong.push(`${query}: nothing`);
        }
        if ((await firstHit("master_link_status:up")).endsWith("#masterdown")) wrong.push("a link that is up: #masterdown");
        return wrong;
    };

    /** Questions and other names for a subject, by the section that must come first in either edition. */
    const SUBJECTS = {
        "which-setup": ["sentinel vs cluster", "difference between Cluster and Sentinel", "哨兵和集群的区别"],
        "cheat-sheet": ["cheat sheet"],
        "six-steps": ["全量复制", "full synchronization"],
        "the-masters-decision": ["部分复制"],
        "read-write-splitting": ["读写分离"],
        "slots": ["虚拟槽", "散列插槽"],
        "where-the-snapshot-ends": ["无盘复制"],
        "data-that-lies-unevenly": ["大key", "大 key", "大ＫＥＹ"],
        "requests-that-come-unevenly": ["热点key"],
        "stale-reads": ["主从延迟"],
        "run-id": ["运行ID"],
        "why-16384": ["为什么是16384个槽"],
        "how-many": ["How many sentinels do I need", "需要几个哨兵？"],
        "from-doubt-to-certainty": ["FAIL"],
        "the-backlog": ["What is the backlog?", "backlog zxqv"],
    };
    const NONSENSE = ["asdfgh qwerty", "how do I bake a cake", "红烧肉怎么做", "(.*[\\", "__zxqv__"];

    /** Describes each of those queries that has another first result. */
    const subjectMisses = async () => {
        const cases = Object.entries(SUBJECTS).flatMap(([id, queries]) => queries.map(query => [query, `#${id}`]));
        const wrong = [];
        for (const [query, end] of [...cases, ...NONSENSE.map(query => [query, "nothing"])]) {
            const hit = await firstHit(query);
            if (!hit.endsWith(end)) wrong.push(`${query}: ${hit} instead of ${end}`);
        }
        return wrong;
    };

    /** Errors of client libraries, and symptoms in a reader's own words, by the entry that must be among the first three results. */
    const SYMPTOMS = {
        "denied": [
            "connect ECONNREFUSED 127.0.0.1:6379",
            "dial tcp 10.0.0.1:6379: connect: connection refused",
            "Error 111 connecting to redis-0.redis.svc.cluster.local:6379. Connection refused.",
            "connect ECONNREFUSED ::1:6379",
            "连不上 Redis",
        ],
        "clusterdown": ["cluster is down", "cluster unavailable", "集群不可用", "集群挂了"],
        "no-failover": ["哨兵不切换", "sentinel won't fail over", "主库挂了哨兵没有切换"],
        "latency": ["redis is slow", "Redis 很慢"],
        "oom": ["out of memory", "内存满了"],
    };

    /** Describes each symptom whose entry is not among the first three results. */
    const symptomMisses = async () => {
        const wrong = [];
        for (const [id, queries] of Object.entries(SYMPTOMS)) {
            for (const query of queries) {
                await firstHit(query);
                const hits = [...document.querySelectorAll("#mdbook-searchresults a")];
                const rank = hits.findIndex(hit => hit.pathname === location.pathname && hit.hash === `#${id}`) + 1;
                if (rank < 1 || rank > 3) wrong.push(`${query}: #${id} is ${rank ? `result ${rank}` : "not listed"}`);
            }
        }
        return wrong;
    };

    /** Log lines, error replies and spellings, by the section that must be among the first three results. */
    const MESSAGES = {
        "runbooks.html#switchover": [
            "switch over to a replica",
            "switching over",
            "切换到从节点",
            "switch over in a cluster",
            "switch-over with Sentinel",
            "FAILOVER target HOST and PORT is not a replica",
            "(error) ERR FAILOVER requires connected replicas.",
        ],
        "reference-sentinel.html#events-of-a-failover": [
            "1:X 26 Dec 2026 03:12:45.120 # -failover-abort-slave-timeout master mymaster 10.0.0.1 6379",
        ],
        "ch01-setting-up-replication.html#three-ways": ["add a replica", "how to add replicas", "添加从节点"],
        "graduation.html#moving-to-production": ["migrate to redis"],
        "ch03-read-write-splitting.html#read-write-splitting": ["从节点读取"],
        "runbooks.html#backup": ["how to back up"],
        "ch02-offsets.html#the-backlog": ["back log"],
        "ch05-failing-over.html#what-is-lost": ["splitbrain"],
        "troubleshooting.html#repl-timeout": [
            "Disconnecting timedout replica",
            "Connection with replica … lost",
            "1:M 26 Dec 2026 03:12:45.120 # Disconnecting timedout replica (streaming sync): 10.0.0.2:6379",
            "1:M 26 Dec 2026 03:12:45.120 * Connection with replica redis-1.redis.svc:6379 lost.",
            [
                "# Disconnecting timedout replica (streaming sync): 10.0.0.2:6379",
                "* Replica 10.0.0.2:6379 asks for synchronization",
                "* Unable to partial resync with replica 10.0.0.2:6379 for lack of backlog (Replica request was: 1).",
                "* Starting BGSAVE for SYNC with target: replicas sockets",
            ].map(line => `1:M 26 Dec 2026 03:12:45.120 ${line}`).join("\n"),
        ],
        "troubleshooting.html#masterdown": ["Connection with master lost.", "Connection with primary lost."],
    };

    /**
     * Describes each of those, and each text of `messages.js`, whose section is not among the first three results.
     * Without `isAllWanted`, one text stands for its group.
     */
    const messageMisses = async isAllWanted => {
        const logged = text => `1:M 26 Dec 2026 03:12:45.120 # ${text.replaceAll("…", "10.0.0.2:6379")}`;
        const listed = window.haSearch.messages.flatMap(({ urls, texts }) =>
            urls.map(url => [url, (isAllWanted ? texts : texts.slice(0, 1)).map(logged)]));
        const wrong = [];
        for (const [url, queries] of [...Object.entries(MESSAGES), ...listed]) {
            for (const query of queries) {
                await firstHit(query);
                const hits = [...document.querySelectorAll("#mdbook-searchresults a")].slice(0, 3);
                if (!hits.some(hit => (hit.pathname + hit.hash).endsWith(`/${url}`))) wrong.push(`${query}: no ${url}`);
            }
        }
        return wrong;
    };

    /** @type {(key: KeyboardEventInit) => boolean} Presses a key in the search bar. True if the search acts on it. */
    const actsOn = key => {
        const bar = document.getElementById("mdbook-searchbar");
        bar.focus();
        return !bar.dispatchEvent(new KeyboardEvent("keydown", { ...key, bubbles: true, cancelable: true }));
    };

    Object.assign(window, { firstHit, pasted, misses, subjectMisses, symptomMisses, messageMisses, actsOn });
}
