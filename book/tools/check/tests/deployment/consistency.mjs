// Checks that the rows, the worst findings and the changes of a report agree, as the reader gets them.
import assert from "node:assert/strict";

import { toMarkdown } from "../../../../src/play/deployment/markdown.js";
import { bySeverity, cures } from "../../../../src/play/deployment/outcomes.js";
import { adviceOf } from "../../../../src/play/deployment/trades.js";
import { label } from "../../../../src/play/deployment/words.js";

const idsOf = rows => rows.flatMap(row => row.failures).map(failure => failure.id);

export function assertConsistent(report) {
    const markdown = toMarkdown(report);
    const lineOf = (start, row) => markdown.split("\n").find(line => start.test(line) && line.includes(`**${label(row)}**`));
    const findings = report.rows.filter(row => row.suspects.length);
    const worst = findings.filter(row => lineOf(/^\d+\. /, row));
    const changes = adviceOf(report.rows);
    assert.ok(worst.length >= Math.min(3, findings.length), markdown);
    for (const row of findings) {
        const fails = reason => `${label(row)} ${reason}:\n${markdown}`;
        const isMilder = worst.every(listed => bySeverity(listed.outcome, row.outcome) < 0);
        assert.ok(worst.includes(row) || isMilder, fails("is as bad as one of the worst findings"));

        const cured = gains => gains.filter(({ before, outcome }) => cures(before, outcome));
        const helping = changes.filter(({ gains }) => idsOf(cured(gains)).some(id => idsOf([row]).includes(id)));
        const [, number] = /Change (\d+) helps here/.exec(lineOf(/^- /, row)) ?? [];
        if (number) assert.ok(helping.includes(changes[number - 1]), fails(`is not cured by change ${number}`));
        else assert.equal(helping.length, 0, fails("is cured by a change, but refers to none"));
    }
}
