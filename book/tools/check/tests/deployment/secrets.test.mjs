// `secrets.js` may not use lookbehind, so it spells out what can precede a command that logs in. The rule is much
// easier to read with lookbehind, so a copy of the module with that form is the reference here.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";

import { withoutSecrets } from "../../../../src/play/deployment/secrets.js";
import { PASSWORD, generator } from "./paste-random.mjs";

const SEEDS = 50_000;
const LOOKBEHIND = String.raw`(?<!\w[\s-]?)(?:user|auth|hello|migrate)\s`;
const COMMANDS = ["user", "auth", "AUTH", "Hello", "migrate"];
const SPACES = [" ", "\t", "\u00a0", "\u3000"];
/** The other patterns are among these, because the match that begins first wins, and the two forms begin at different characters. */
const PIECES = [
    ...SPACES, ...COMMANDS, ..."--aZ7_>$#:;|=.,@\"'([{é密🔑",
    "127.0.0.1:6379>", "sentinel monitor", "redis-cli", " -a ", "--pass", "://", "auth-pass", "setuser", "_auth", " on",
];

/**
 * Loads `secrets.js` with `LOOKBEHIND` in place of its pattern for these commands.
 * @returns {Promise<typeof withoutSecrets>}
 */
async function loadReference() {
    const url = new URL("../../../../src/play/deployment/secrets.js", import.meta.url);
    const source = readFileSync(url, "utf8")
        .replace(/`.*\(\?:user\|auth\|.*`/, `\`${LOOKBEHIND}\``)
        .replaceAll('from "./', `from "${new URL(".", url)}`);
    assert.ok(source.includes(LOOKBEHIND), "secrets.js has no pattern for the commands that log in");
    return (await import(`data:text/javascript,${encodeURIComponent(source)}`)).withoutSecrets;
}

test("the pattern without lookbehind masks exactly what the one with lookbehind masks", async () => {
    const reference = await loadReference();
    let masked = 0;
    for (let seed = 0; seed < SEEDS; seed++) {
        const rng = generator(seed);
        const noise = () => Array.from({ length: rng.below(5) }, () => rng.pick(PIECES)).join("");
        const line = noise() + rng.pick(COMMANDS) + rng.pick(SPACES) + noise() + PASSWORD;
        const [[actual], [expected]] = [withoutSecrets([line]), reference([line])];
        assert.equal(actual, expected, `seed ${seed}: ${JSON.stringify({ line, actual, expected })}`);
        masked += Number(!actual.includes(PASSWORD));
    }
    assert.ok(masked > SEEDS / 4 && masked < SEEDS, `${masked} of ${SEEDS} lines were masked`);
});

test("the password of each key file is masked in the reply to CONFIG GET", () => {
    for (const name of ["tls-key-file-pass", "tls-client-key-file-pass", "tls-alt-key-file-pass"]) {
        assert.deepEqual(withoutSecrets([name, PASSWORD, "appendonly", "yes"]), [name, "***", "appendonly", "yes"]);
    }
});
