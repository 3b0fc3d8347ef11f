// The pages use no syntax that Safari lacks. Chromium accepts all of it, so the other tests would not notice.
import assert from "node:assert/strict";
import { readFileSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";

const ROOT = join(import.meta.dirname, "../..");
/** The last one has the scripts that `cargo book` adds to the pages. */
const FOLDERS = ["book/src", "book/theme", "book/tools/cli/src"];

/** The `file:line` of each match in the files with this extension. */
function find(/** @type {string} */ extension, /** @type {RegExp} */ pattern) {
    const files = FOLDERS.flatMap(folder => readdirSync(join(ROOT, folder), { recursive: true }).map(name => join(folder, name)));
    assert.ok(files.some(file => file.endsWith(extension)), `no file ends in ${extension}`);
    return files.filter(file => file.endsWith(extension)).flatMap(file => {
        const text = readFileSync(join(ROOT, file), "utf8");
        return [...text.matchAll(pattern)].map(({ index }) => `${file}:${text.slice(0, index).split("\n").length}`);
    });
}

// The text is searched instead of the syntax tree, because some expressions are assembled from strings.
test("no script uses lookbehind, which is a syntax error in Safari before 16.4", () => {
    const lookbehind = /\(\?<[=!]/g;
    assert.ok("/(?<!a)b/".match(lookbehind));
    assert.deepEqual(find(".js", lookbehind), []);
});

test("a property that Safari needs with a prefix follows its -webkit- form", () => {
    const properties = ["user-select", "backdrop-filter", "box-decoration-break", "hyphens", "initial-letter", "text-size-adjust"];
    const unprefixed = new RegExp(properties.map(name => String.raw`(?<!-webkit-|-webkit-${name}:[^;]*;\s*)${name}:`).join("|"), "g");
    assert.ok("p { user-select: none }".match(unprefixed));
    assert.deepEqual(find(".css", unprefixed), []);
});
