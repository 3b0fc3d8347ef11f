// t("Take it away" /* A button: take the promise away. */): the buttons in a chapter's table of promises, and below a promise that is away the fork of its experiment.

import { bringIntoView, button, isReturning, make, setAddress, withCode } from "./dom.js";
import { loadFork } from "./files.js";
import { drawFork, playButton, wholeRun } from "./fork.js";
import { sentences, t, tParts } from "./language.js";
import { styles } from "./styles.js";

const START = "#without-";

/** Adds the buttons to the element's table, and opens the promise that the address names. */
export async function open(element) {
    await styles();
    const cells = element.querySelectorAll("tbody tr");
    const rows = JSON.parse(element.dataset.block).map((promise, place) => new Row(promise, cells[place]));
    const status = make("p", { class: "play-status", role: "status" });
    element.prepend(make("p", {}, t("Take a promise away, and compare the same run with it and without it.")), status);

    const follow = async () => {
        if (!location.hash.startsWith(START)) return;
        const row = rows.find(row => row.address === location.hash);
        status.textContent = row ? "" : t("The promise in this address is not in this chapter any more. Here are the chapter's promises.");
        await row?.takeAway();
        if (isReturning()) return;
        (row?.row ?? status).scrollIntoView();
        row?.toggle.focus({ preventScroll: true });
    };
    addEventListener("hashchange", follow);
    await follow();
    element.setAttribute("ready", "");
}

class Row {
    constructor(promise, row) {
        Object.assign(this, { promise, row, address: START + promise.id });
        this.toggle = button("", () => this.below ? this.giveBack() : this.takeAway(), "promise-toggle");
        this.toggle.setAttribute("aria-describedby", row.querySelector("span").id);
        row.lastElementChild.append(" ", this.toggle);
        this.mark(false);
    }

    mark(isAway) {
        this.row.classList.toggle("away", isAway);
        this.toggle.textContent = isAway ? t("Give it back" /* A button: give the promise back. */) : t("Take it away" /* A button: take the promise away. */);
        this.toggle.setAttribute("aria-expanded", isAway);
    }

    async takeAway() {
        if (this.below) return;
        const content = make("div", { class: "play" });
        this.below = make("tr", { class: "promise-fork" }, make("td", { colspan: 2 }, content));
        this.row.after(this.below);
        this.mark(true);
        setAddress(this.address);
        try {
            content.append(...proof(this.promise, await loadFork(this.promise.fork)));
        } catch (error) {
            content.append(make("p", { role: "alert" }, t("The runs could not be loaded ({message}). Give the promise back, and try again.", error)));
        }
        bringIntoView(content, this.row);
    }

    giveBack() {
        this.below.remove();
        this.below = null;
        this.mark(false);
        if (location.hash === this.address) setAddress("");
    }
}

function proof({ name, exercise, link, habit }, fork) {
    const values = { exercise: make("a", { href: link }, t("exercise {exercise}", { exercise })) };
    const task = habit ? tParts("You will practise this: {exercise}.", values) : tParts("You will write this decision: {exercise}.", values);
    const about = t("“{name}” is still away. The run repeats the experiment: step in whenever you like." /* The name is that of a promise. */, { name });
    return [
        make("p", { class: "fork-change" }, withCode(sentences(fork.change, t("Nothing else has changed.")))),
        drawFork(fork),
        make(
            "div",
            { class: "play-row fork-after" },
            link && make("span", {}, task),
            playButton(t("Play it yourself"), wholeRun(fork), about),
        ),
    ];
}
