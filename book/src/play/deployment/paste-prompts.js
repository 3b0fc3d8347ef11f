// Recognises prompts and commands in a pasted text, and tells the engine what they show about the output below.

/** The prompt of `redis-cli`, with the server's host and port. */
const CLI_PROMPT = String.raw`(?:redis )?(\S{1,300}):(\d{1,5})(?:\[\d{1,2}\])?>`;

/** Lines that are not output, and after which another file begins. */
const PROMPT = new RegExp(`^(?:${[
    // Prompts: `$`, `ann@host:~$`, `[ann@host ~]#`, fish, `/data #`, `bash-5.1$`, macOS, `10.0.0.1:6379>`, PowerShell.
    String.raw`[$%❯➜](?:\s|$)`,
    String.raw`(?:\(\S{1,40}\) )?\[?(?:I have no name!|[\w.-]{1,64})@[\w.-]{1,200}(?:[: ]\S{0,200})?(?: \(\S{1,100}\))? ?[$#%>](?:\s|$|[a-z.])`,
    String.raw`(?:[/~]\S{0,200} ?|\w{0,4}sh-[\d.]{1,8})[$#](?:\s|$)`,
    String.raw`[\w.-]{1,64}:\S{1,100} [\w.-]{1,64}[$#](?:\s|$)`,
    CLI_PROMPT,
    String.raw`(?:redis|valkey)>`,
    String.raw`(?:PS )?[a-z]:\\[^>]{0,200}>`,
    // Commands whose prompt was not copied.
    String.raw`(?:# ?)?(?:sudo|cat|kubectl|oc|docker|docker-compose|podman|nerdctl|ssh|\S{0,100}(?:redis|valkey|ha)-cli(?:\.exe)?)\s`,
    String.raw`(?:cluster (?:nodes|shards|slots|info)|info(?: \w{1,20})?|config get \S{1,100})$`,
    String.raw`sentinel (?:masters|primaries|(?:master|primary|slaves|replicas|sentinels) \S{1,100})$`,
    // Markdown's fences, YAML's and `tail`'s separators.
    "```|---|==> ",
].join("|")})`, "i");

/** What `kubectl` and `redis-cli` print between a command and its output. */
const NOTICE = /^(?:Default(?:ed|ing) container |Warning: Using a password|kubectl exec \[POD\])/;

const HOST = /\s-h\s{1,9}([\w.:-]{1,253})(?:\s|$)/;
const PORT = /\s-p\s{0,9}(\d{1,5})(?:\s|$)/;
const POD = /\b(?:kubectl|oc)\s.{0,200}?\bexec\s(?:.{0,200}?\s)??(?:pods?\/)?([a-z][a-z\d-]{0,62}-\d{1,3})\s/;
/** `I have no name!` is the user in Bitnami's images, and a pod of a StatefulSet has a number at the end of its name. */
const IN_POD = /\b(?:kubectl|oc)\s.{0,200}?\b(?:exec|rsh|run|port-forward)\s|^I have no name!@[\w-]{1,63}-\d{1,3}:/;
/** Docker uses the first twelve digits of a container's ID as its host name. */
const IN_CONTAINER = /\b(?:docker|podman|nerdctl)[\s-].{0,200}?\bexec\s|@[\da-f]{12}:|^\/data ?[$#]/;
const FILE = /[\w.-]{1,100}\.conf\b/g;
const FILTER = /\|\s{0,9}(?:head|tail|e?grep(?!\s{1,9}-\w{0,3}v)|findstr)\b/;
const CHANGE = /\b(?:config set|sentinel (?:set|failover|remove|reset)|(?:slaveof|replicaof) \S{1,253} \w|cluster (?:failover|replicate|forget|meet|reset)|shutdown|debug sleep)/i;

export const isPrompt = (/** @type {string} */ line) => PROMPT.test(line);
export const isNotice = (/** @type {string} */ line) => NOTICE.test(line);

/** The server that has answered, as far as the command shows it. */
function server(/** @type {string} */ line) {
    const [, host, port] = new RegExp(`^${CLI_PROMPT}`).exec(line) ?? [];
    if (host) return { host, port };
    const start = line.search(/-cli\b/);
    const options = start < 0 ? "" : line.slice(start);
    const given = HOST.exec(options)?.[1];
    const isLocal = !given || given === "localhost" || given === "127.0.0.1";
    const pod = isLocal && !/\s-[hu]\s/.test(options.replace(HOST, " ")) ? POD.exec(line)?.[1] : undefined;
    const hasDefaultPort = given && !/\s-p/.test(options) && !options.endsWith("***");
    return { host: pod ?? given, port: PORT.exec(options)?.[1] ?? (hasDefaultPort ? "6379" : undefined) };
}

/** The role in the name of the only file that a command prints, such as `redis-slave.conf`. */
function role(/** @type {string} */ line) {
    const [file = "", another] = line.toLowerCase().match(FILE) ?? [];
    const [isMaster, isReplica] = [/master|primary/.test(file), /slave|replica(?!t)/.test(file)];
    return another || isMaster === isReplica ? undefined : isMaster ? "master" : "replica";
}

/** The line that takes the place of a prompt. See `book/tools/engine/src/paste.rs`. */
export function promptLine(/** @type {string} */ prompt) {
    const line = prompt.slice(0, 1000);
    // One command in a loop asks several servers.
    const values = /\b(?:for|xargs)\s/.test(line) ? {} : { ...server(line), role: role(line) };
    const words = Object.entries(values).flatMap(([name, value]) => value ? `${name}=${value}` : []);
    const flags = Object.entries({ filtered: FILTER, changes: CHANGE, pod: IN_POD, container: IN_CONTAINER });
    return ["#paste", ...words, ...flags.flatMap(([name, pattern]) => pattern.test(line) ? name : [])].join(" ");
}
