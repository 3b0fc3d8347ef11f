// Tries each interactive part of the book once in WebKitGTK, which has Safari's engine, and in Firefox.
// `cargo test -p book-check` tests them thoroughly in Chromium.
//
// After `cargo book build`: `xvfb-run --auto-servernum node --test tests/browsers/pages.test.mjs`.
// `HA_BOOK_SITE` names another folder than `book/book`.
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import process from "node:process";
import { after, before, describe, test } from "node:test";
import { pathToFileURL } from "node:url";

import { Browser, DRIVERS, serve } from "./webdriver.mjs";

const SITE = resolve(process.env.HA_BOOK_SITE ?? join(import.meta.dirname, "../../book/book"));
const CHAPTER = "ch01-one-replica.html";
/** WebKit allows 100 changes of the address in a row, and Firefox 1000. */
const TOO_MANY = 1100;

assert.ok(existsSync(join(SITE, CHAPTER)), `${SITE} has no book: run \`cargo book build\``);
const host = await serve(SITE);
const [SERVED, ON_DISK] = [`http://${host}`, pathToFileURL(SITE).href];

for (const [name, driver] of Object.entries(DRIVERS)) describe(name, () => {
    const browser = new Browser();
    before(() => browser.start(driver, host));
    after(() => browser.stop());

    const assertNoErrors = async () => assert.deepEqual(await browser.run(() => [...new Set(window.errors)]), []);

    /**
     * A test that begins on a page, and fails on the page's uncaught errors.
     * @type {(title: string, url: string, body: () => Promise<void>) => void}
     */
    const pageTest = (title, url, body) => test(title, async () => {
        await browser.open(url);
        await body();
        await assertNoErrors();
    });

    /** Scrolls to an element, and waits until its scripts have loaded. */
    async function load(/** @type {string} */ element) {
        await browser.find(element);
        await browser.find(`${element}[ready]`);
    }

    /** Answers a question of the chapter, and returns whether the overview page can read the record. */
    async function isAnswerShared(/** @type {string} */ root) {
        await browser.click("ha-quiz summary");
        const type = await browser.until(() => document.querySelector("ha-quiz form input")?.type);
        if (type === "text") await browser.type("ha-quiz form input", "1");
        else await browser.click("ha-quiz form label");
        await browser.click("ha-quiz form button");
        await browser.find("ha-quiz [role=status]", "Read:");
        const isStored = () => Object.keys(localStorage).some(key => key.startsWith("ha-quiz/question/"));
        assert.ok(await browser.run(isStored));
        await assertNoErrors();
        await browser.open(`${root}/understood.html`);
        await browser.find("ha-understood progress");
        return browser.run(isStored);
    }

    for (const [source, root] of [["a server", SERVED], ["disk", ON_DISK]]) {
        pageTest(`a scene from ${source} plays until its question is settled`, `${root}/${CHAPTER}`, async () => {
            await load("ha-play");
            await browser.click("ha-play .play-question label", "Nothing from before");
            await browser.click("ha-play .play-first", "Kill the master");
            await browser.click("ha-play .play-first", "Start it again");
            await browser.find("ha-play .play-answer", "The master came back empty");
        });

        pageTest(`the overview from ${source} sees a chapter's answer, or says that it cannot`, `${root}/${CHAPTER}`, async () => {
            const isShared = await isAnswerShared(root);
            assert.equal(isShared, name !== "Firefox" || root === SERVED);
            assert.equal(await browser.run(() => document.querySelector("main").innerText.includes("cannot see your answers")), !isShared);
        });
    }

    pageTest("a promise can be taken away and played", `${SERVED}/${CHAPTER}`, async () => {
        await load("ha-promises");
        await browser.click(".promise-toggle");
        await browser.find(".fork-outcome");
        await browser.click(".fork-after .fork-play");
        await browser.find(".fork-player[ready] .play-host");
    });

    pageTest("an element is found although the page redraws it at once", `${SERVED}/glossary.html`, async () => {
        await browser.run(() => {
            const heading = document.querySelector("main h1");
            heading.scrollIntoView = () => heading.replaceWith(heading.cloneNode(true));
        });
        await browser.find("main h1");
    });

    pageTest("a promise opens even if the browser refuses to change the address", `${SERVED}/${CHAPTER}`, async () => {
        await load("ha-promises");
        await browser.run(count => {
            for (let change = 0; change < count; change++) {
                try {
                    history.replaceState(null, "");
                } catch {
                    break;
                }
            }
            document.querySelector(".promise-toggle").click();
        }, TOO_MANY);
        await browser.until(() => document.querySelector(".fork-outcome") || window.errors.length > 0);
    });

    for (const [folder, query, page, anchor] of [["", "-tilt", "troubleshooting", "tilt"], ["zh-CN/", "轮换密码", "runbooks", "password"]]) {
        pageTest(`the search finds ${query}, also after fast typing`, `${SERVED}/${folder}glossary.html`, async () => {
            await browser.click("#mdbook-search-toggle");
            await browser.type("#mdbook-searchbar", "PSYNC2");
            await browser.find("#mdbook-searchresults a[href*='ch03-']");
            // Keys that the driver sends are too slow to reach the limit on a busy machine.
            await browser.run(async (count, query) => {
                const bar = document.getElementById("mdbook-searchbar");
                for (const value of [...Array.from({ length: count }, (_, index) => "zzz" + " ".repeat(index % 2)), query]) {
                    bar.value = value;
                    bar.dispatchEvent(new InputEvent("input"));
                    // As after a real key, the page's microtasks run before the next one.
                    await Promise.resolve();
                }
            }, TOO_MANY, query);
            await assertNoErrors();
            await browser.find(`#mdbook-searchresults a[href*='${page}.html'][href$='#${anchor}']`);
            await browser.until(query => new URLSearchParams(location.search).get("search") === query, query);
        });
    }

    pageTest("holding Escape stays below the limit on address changes", `${SERVED}/glossary.html`, async () => {
        await browser.run(count => {
            for (let index = 0; index < count; index++) {
                document.body.dispatchEvent(new KeyboardEvent("keydown", { key: "Escape", repeat: index > 0, bubbles: true }));
            }
        }, TOO_MANY);
    });

    pageTest("the deployment test masks a password, and plays the failures of a paste", `${SERVED}/deployment.html`, async () => {
        await load("ha-deployment");
        await browser.click(".deployment-paste summary");
        await browser.type(".deployment-paste textarea", "> AUTH hunter2\n> INFO\nrole:master\nslave0:ip=192.0.2.7,port=6379\n");
        await browser.click(".deployment-paste button");
        await browser.find(".deployment-hosts", "192.0.2.7:6379");
        assert.doesNotMatch(await browser.run(() => document.querySelector(".deployment-paste textarea").value), /hunter2/);
        await browser.click("ha-deployment .play-first");
        await browser.find(".deployment-worst", "You lose all data.");
    });

    pageTest("commands are copied without their prompts", `${SERVED}/ch06-building-a-cluster.html`, async () => {
        await browser.run(() => {
            const session = document.querySelector("pre.session:has(.prompt)");
            session.closest("details")?.setAttribute("open", "");
            getSelection().setBaseAndExtent(session.previousElementSibling, 0, session, session.childNodes.length);
        });
        await browser.pressWithControl("c");
        await browser.run(() => document.querySelector("main").appendChild(document.createElement("textarea")).focus());
        await browser.pressWithControl("v");
        const copied = await browser.until(() => document.activeElement.value);
        assert.match(copied, /^READONLY$/m);
        assert.match(copied, /^ha-cli /m);
    });
});
