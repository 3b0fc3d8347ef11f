// Each alert of `book/deploy/monitoring` leads to Troubleshooting: `node --test tests/deployment/files/alerts-links.test.mjs`.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { DEPLOY, template } from "./templates.mjs";

const source = file => readFileSync(join(DEPLOY, "../src", file), "utf8");

test("each alert links to an entry of Troubleshooting, and its row on the page links to the same one", () => {
    const entries = [...source("symptoms.toml").matchAll(/^\[\[group\.entry]]\nid = "(.*)"/gm)].map(([, id]) => id);
    const rows = source("monitoring.md").split("\n");
    const rules = template("monitoring/redis-alerts.yml").split("- alert: ").slice(1);
    assert.ok(rules.length > 0, "no rule was found");
    for (const rule of rules) {
        const [name] = rule.split("\n");
        const id = rule.match(/runbook_url: .*\/troubleshooting\.html#(.*)/)?.[1];
        assert.ok(entries.includes(id), `${name} links to no entry of Troubleshooting`);
        assert.ok(rows.some(row => row.startsWith(`| [\`${name}\`](troubleshooting.md#${id})`)), `${name} has no row with its link`);
    }
});
