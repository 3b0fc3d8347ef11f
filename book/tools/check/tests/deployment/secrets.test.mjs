// Which parts of a pasted line `secrets.js` masks.
import assert from "node:assert/strict";
import { test } from "node:test";

import { withoutSecrets } from "../../../../src/play/deployment/secrets.js";
import { PASSWORD } from "./paste-random.mjs";

const COMMANDS = ["user", "auth", "AUTH", "Hello", "migrate"];
const SPACES = [" ", "\t", "\u00a0", "\u3000"];

/** Each command that can carry a password, between the prefix and each kind of space. */
const commandsAfter = (/** @type {string} */ prefix) => COMMANDS.flatMap(command => SPACES.map(space => prefix + command + space));

test("the arguments of a command that logs in are masked, unless a word comes directly before it", () => {
    const prefixes = ["", " ", "-", "--", "- ", "> ", "127.0.0.1:6379> ", "127.0.0.1:6379>", "ping;", "ping  ", "ping --", "(", "密", "🔑\u3000"];
    for (const start of prefixes.flatMap(commandsAfter)) {
        assert.deepEqual(withoutSecrets([start + PASSWORD]), [`${start}***`]);
    }
});

test("directly after a word, the same text is a name, and the line is kept", () => {
    for (const start of ["sentinel monitor ", "monitor\t", "7\u00a0", "my-", "my", "my_"].flatMap(commandsAfter)) {
        const line = `${start}10.0.0.1 6379 2`;
        assert.deepEqual(withoutSecrets([line]), [line]);
    }
});

test("the password of each key file is masked in the reply to CONFIG GET", () => {
    for (const name of ["tls-key-file-pass", "tls-client-key-file-pass", "tls-alt-key-file-pass"]) {
        assert.deepEqual(withoutSecrets([name, PASSWORD, "appendonly", "yes"]), [name, "***", "appendonly", "yes"]);
    }
});
