// Removes passwords from pasted lines, before anything else sees them.

import { isPrompt } from "./paste-prompts.js";

const MASK = "***";
const DIRECTIVES = "requirepass|masterauth|primaryauth|auth-pass|sentinel-pass|key-file-pass";

/** Each pattern ends where a secret may begin. The rest of the line goes, because a password can contain anything. */
const SECRET = new RegExp([
    String.raw`\b(?:${DIRECTIVES})["']?[\s=:,]`,
    // ACL rules, and the commands that log in. After another word, these are names: `sentinel monitor auth`.
    String.raw`(?:(?:^|\W)[\s-]|^|[^\w\s-])(?:user|auth|hello|migrate)\s`,
    String.raw`\buser\s(?=\S{1,99}\s(?:on|off)\b)`,
    String.raw`\bsetuser\s`,
    String.raw`-cli\b.{0,200}?\sauth\s`,
    // Options, environment variables, YAML and URLs.
    String.raw`\s(?:-a|--pass|--password)[\s=](?!\*\*\*\s)`,
    String.raw`(?:password|passwd|_auth|_pass)\w{0,20}["']?\s?[=:]`,
    String.raw`://(?=\S{0,500}@)`,
].join("|"), "i");

/** In a command, the shell's rules show where a simple password ends. The options after it name the server. */
const OPTION = /(-cli\s.{0,200}?(?:-a|--pass)\s)(?:[^\s"'`\\(]{1,200}|"[^"\\`(]{0,200}"|'[^']{0,200}')(?=\s+(?:-{1,2}[a-z]|cluster |config |info\b|sentinel |role\b))/i;

/** `CONFIG GET` prints a value on the line below its name. */
const NAME_ALONE = new RegExp(String.raw`^\s{0,40}(?:> ?){0,5}(?:\d{1,4}\) )?"?(?:tls-(?:client-|alt-)?)?(?:${DIRECTIVES})"?,?\s{0,9}$`, "i");
const NAME_AFTER_PREFIX = new RegExp(String.raw`(?:[|\]\t]|\dZ)\s{0,9}(?:\d{1,4}\) )?"?[\w-]{0,11}(?:${DIRECTIVES})"?\s{0,9}$`, "i");
const NAME_WITH_REMARK = new RegExp(String.raw`\d\) "[\w-]{0,11}(?:${DIRECTIVES})"\s`, "i");

/** So does a manifest, in a container's `args` and `env`. */
const NAME_IN_LIST = new RegExp(String.raw`^\s{0,40}- (?:["']?--(?:${DIRECTIVES})|name: \S{0,60}(?:password|_auth|_pass))["']?\s{0,9}$`, "i");

/** An empty password may have no line of its own. Then the next directive follows its name, and has to stay. */
const DIRECTIVE = /^(?:append(?:only|fsync)|save|port|bind|(?:slave|replica)of|availability-zone|preload-file|shutdown-on-sigterm|(?:min|repl|replica|slave|cluster)-(?:replicas|slaves?|replica|priority|timeout|ping|backlog|diskless|announce|enabled|node|require|migration|allow)[a-z-]{0,30})(?:\s|$)/;

/** A whole reply on one line, as CSV, JSON or a Python value. */
const ONE_LINE_REPLY = /^\s{0,40}[[{]{0,2}\s?["'][\w.-]{1,60}["'][:,]/;
const STRING = /"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'/y;
const PUNCTUATION = /(?:[\s,:[\]{}]|-?\d{1,20}(?=[\s,\]}]|$)|null|NULL)*/y;
const SECRET_NAME = new RegExp(String.raw`(?:${DIRECTIVES}|password|passwd|_auth|_pass|secret|token)\w{0,20}["']$`, "i");

/** The lines with a mask in place of each password. */
export function withoutSecrets(/** @type {string[]} */ lines) {
    const isName = (line = "") => NAME_ALONE.test(line) || NAME_AFTER_PREFIX.test(line);
    return lines.map((line, index) => {
        if ([NAME_IN_LIST, NAME_WITH_REMARK].some(name => name.test(lines[index - 1] ?? ""))) return MASK;
        // Some pages put an empty line after every line.
        const isValue = isName(lines[index - 1]) || lines[index - 1]?.trim() === "" && isName(lines[index - 2]) && !lines[index + 1]?.trim();
        const isNext = () => DIRECTIVE.test(line) || isName(line) || lines[index - 1].endsWith(" ") && line.includes(" ") && isPrompt(line);
        if (isValue && line.trim() && !isNext()) return MASK;
        if (isName(line)) return line;
        return ONE_LINE_REPLY.test(line) && maskedReply(line) || masked(line.replace(OPTION, `$1${MASK}`));
    });
}

function masked(/** @type {string} */ line) {
    const found = SECRET.exec(line);
    const end = found ? found.index + found[0].length : line.length;
    return end < line.length ? line.slice(0, end) + MASK : line;
}

/** Masks single values, so that the settings after a password are still read. `null` if the line is malformed. */
function maskedReply(/** @type {string} */ line) {
    let [result, position, isSecret] = ["", 0, false];
    const take = (/** @type {RegExp} */ pattern) => {
        pattern.lastIndex = position;
        const [text = ""] = pattern.exec(line) ?? [];
        position += text.length;
        return text;
    };
    for (;;) {
        const [between, string] = [take(PUNCTUATION), take(STRING)];
        if (isSecret && /\d/.test(between) || result && string && !/[,:]/.test(between)) return null;
        result += between;
        if (!string) return position === line.length ? result : null;
        const [quote, content] = [string[0], string.slice(1, -1)];
        result += quote + (isSecret ? MASK : masked(content)) + quote;
        isSecret = SECRET_NAME.test(string);
    }
}
