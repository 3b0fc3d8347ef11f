// The reader's actions ("acts"): as sentences, as lines of lab 10's schedules, and as fields for the address.

/** The fields of each act, in the order in which the address has them: a host, a list of hosts, a number, a yes or no. */
export const FIELDS = {
    kill: { host: "text" },
    restart: { host: "text" },
    pause: { host: "text" },
    resume: { host: "text" },
    "fill-disk": { host: "text" },
    "free-disk": { host: "text" },
    cut: { from: "list", to: "list", oneWay: "flag" },
    heal: { from: "list", to: "list", oneWay: "flag" },
    slow: { from: "list", to: "list", ms: "number" },
    fast: { from: "list", to: "list" },
    jump: { host: "text", ms: "number" },
    "heal-all": {},
    write: { client: "text" },
    load: { client: "text", every: "number" },
    ask: { host: "text", command: "text" },
};

/** Names as in a sentence: `A, B and C`. */
export const list = hosts => hosts.length < 2 ? hosts.join("") : `${hosts.slice(0, -1).join(", ")} and ${hosts.at(-1)}`;

/** The act as the engine takes it. In the page, an empty `to` means all other hosts; the engine wants their names. */
export function complete(act, hosts) {
    if (act.to?.length !== 0) return act;
    return { ...act, to: hosts.filter(host => !act.from.includes(host)) };
}

/** What the reader has done, as a sentence. */
export function words(act) {
    const others = () => list(act.to) || "all other hosts";
    switch (act.do) {
        case "kill": return `You kill ${act.host}.`;
        case "restart": return `You start ${act.host} again.`;
        case "pause": return `You freeze ${act.host}.`;
        case "resume": return `You let ${act.host} go on.`;
        case "fill-disk": return `You fill the disk of ${act.host}.`;
        case "free-disk": return `You free the disk of ${act.host}.`;
        case "slow-disk": return `You let each sync of the disk of ${act.host} take ${act.ms} ms.`;
        case "cut": return act.oneWay
            ? `You cut one direction: nothing gets from ${list(act.from)} to ${others()}.`
            : `You cut ${list(act.from)} off from ${others()}.`;
        case "heal": return `You repair the links between ${list(act.from)} and ${others()}.`;
        case "heal-all": return "You repair all links.";
        case "slow": return `You slow the links between ${list(act.from)} and ${others()} down to ${act.ms} ms.`;
        case "fast": return `You make the links between ${list(act.from)} and ${others()} fast again.`;
        case "jump": return `You set the clock of ${act.host} ${Math.abs(act.ms) / 1000} s ${act.ms < 0 ? "back" : "ahead"}.`;
        case "write": return `You let ${act.client} write once.`;
        case "load": if (act.client === "operator") return act.every ? `You let the operator take a step every ${act.every} ms.` : "You let the operator stop.";
            return act.every ? `You let ${act.client} write every ${act.every} ms.` : `You let ${act.client} stop writing.`;
        case "ask": return `You ask ${act.host}: ${act.command.length > 60 ? `${act.command.slice(0, 60)}…` : act.command}`;
        default: return act.do;
    }
}

// JSON's strings are Rust's, but for some control characters.
const rust = { b: "u{8}", f: "u{c}" };
const text = word => JSON.stringify(word).replace(/\\(?:u(....)|(.))/g, (_, code, mark) => `\\${code ? `u{${code}}` : rust[mark] ?? mark}`);
const names = hosts => `&[${hosts.map(text).join(", ")}]`;

/** The event of lab 10's schedules that does the same as this act, or `null` if there is none. */
function event(act, writes) {
    const sides = () => `${names(act.from)}, ${act.to.length ? names(act.to) : "&[REST]"}`;
    switch (act.do) {
        case "kill": case "restart": case "pause": case "resume": return `${act.do}(${text(act.host)})`;
        case "cut": return `${act.oneWay ? "cut_one_way" : "cut"}(${sides()})`;
        case "heal": return `mend(${sides()})`;
        case "heal-all": return "mend_all()";
        case "slow": return `slow(${sides()}, Millis(${act.ms}))`;
        case "fast": return `fast(${sides()})`;
        case "jump": return `jump(${text(act.host)}, ${act.ms})`;
        case "ask": return `say(${text(act.host)}, ${text(act.command)})`;
        case "write": {
            const write = writes.find(write => write.at >= act.at && write.client === act.client);
            return write && `say(${text(act.client)}, ${text(`SET ${write.key} ${write.value}`)})`;
        }
        default: return null;
    }
}

/**
 * The acts as a schedule, the text that lab 10 takes. In the lab, clients write only what the schedule says. So the schedule gets
 * one of the writes that this run has lost.
 */
export function schedule(acts, writes) {
    const moments = acts.filter(act => act.at > 0).map(act => ({ at: act.at, text: event(act, writes) ?? `// ${words(act)}` }));
    const gone = writes.filter(write => write.lost !== null && write.outcome === "acknowledged");
    // A write from the middle is lost in the lab, too, if its times differ by a few milliseconds.
    const lost = gone[gone.length >> 1];
    if (lost) moments.push({ at: lost.at, text: `say(${text(lost.client)}, ${text(`SET ${lost.key} ${lost.value}`)})` });
    moments.sort((one, other) => one.at - other.at);
    const number = at => String(at).replace(/\B(?=(\d{3})+$)/g, "_");
    const lines = moments.map(({ at, text }) => text.startsWith("//") ? `    ${text}` : `    .at(Millis(${number(at)}), ${text})`);
    return ["Schedule::new()", ...lines].join("\n");
}
