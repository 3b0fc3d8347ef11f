// The scene's elements, in the order in which a reader needs them: the question, one button, the picture, and what happens
// in words. The other controls come with the first act.

import { schedule } from "./acts.js";
import { Answer } from "./answer.js";
import { bringIntoView, button, make, put, reveal, withCode } from "./dom.js";
import { Gauges } from "./gauges.js";
import { Hands } from "./hands.js";
import { History } from "./history.js";
import { sentences, t, tParts } from "./language.js";
import { grants, heldLocks } from "./locks.js";
import { Picture } from "./picture.js";
import { SpaceTime } from "./spacetime.js";
import { isLate, nextStep } from "./steps.js";
import { clock } from "./story.js";

const SPEEDS = [[t("slow motion"), 0.1], [t("real time"), 1], [t("2 × faster"), 2], [t("10 × faster"), 10]];

/** The engine refuses longer commands. */
const LONGEST_COMMAND = 64 * 1024;

/** Scrolls the log to its newest line. Spare room below that line pushes a half-visible top line out of the box. */
function scrollToEnd(log) {
    log.style.removeProperty("--spare");
    log.scrollTop = log.scrollHeight;
    const edge = log.getBoundingClientRect().top;
    const entry = [...log.children].findLast(entry => entry.getBoundingClientRect().top < edge);
    if (!entry) return;
    const { top, bottom } = entry.getBoundingClientRect();
    const lineHeight = parseFloat(getComputedStyle(entry).lineHeight);
    // Scroll positions are rounded, so a line that lacks less than a pixel is whole.
    const nextLine = Math.min(bottom, top + Math.ceil((edge - top - 1) / lineHeight) * lineHeight);
    log.style.setProperty("--spare", `${Math.max(0, nextLine - edge)}px`);
    log.scrollTop = log.scrollHeight;
}

export class View {
    constructor(player) {
        this.player = player;
        // A click anywhere in the scene gives it the keyboard's focus.
        this.root = make("section", { class: "play", tabindex: -1, onkeydown: event => this.key(event) });
        this.build();
    }

    /** Makes all elements again, for another scene or another run. */
    build() {
        const { player } = this;
        const { block, scene } = player;
        this.built = player.plan.scene;
        const hadFocus = this.root.contains(document.activeElement);
        this.told = [];
        this.root.setAttribute("aria-label", scene.title);
        this.status = make("p", { class: "play-status", role: "status" });
        this.step = button("", () => this.doStep(), "play-first");
        // A scene draws the buffer whose size the reader can choose.
        const offers = setting => scene.settings?.some(({ name }) => name === setting);
        this.picture = new Picture(host => this.choose(host), offers("repl-backlog-size"), block.simple);
        this.gauges = offers("client-output-buffer-limit") ? new Gauges() : null;
        this.log = make("div", { class: "play-log", role: "log", tabindex: 0, "aria-label": t("What happens") });
        // The answer takes space from the log, whose newest line must stay in view.
        new ResizeObserver(([{ target }]) => scrollToEnd(target)).observe(this.log);
        this.tally = make("p", { class: "play-tally" });
        this.hands = new Hands(player);
        const others = [this.hands.root, this.terminal(), this.more(), this.share()];
        // A recorded run can be watched, but not changed.
        this.messages = new SpaceTime(() => this.show());
        this.later = make("div", { class: "play-later" }, scene.isRecorded ? [] : others.shift(), this.messages.root, scene.isRecorded ? [] : others);
        this.reply = block.question ? new Answer(player) : null;
        const head = this.reply?.root ?? (scene.isRecorded || block.scene ? make("p", { class: "play-question" }, withCode(scene.about)) : this.chooser());
        this.steps = make("div", { class: block.steps?.length > 1 ? "play-steps" : null }, this.step);
        const hosts = make("div", { class: "play-hosts" }, this.picture.svg, this.picture.legend, this.gauges?.root, this.tally);
        const stage = make("div", { class: "play-stage" }, make("div", {}, head, this.steps), hosts, this.log, this.time());
        this.root.replaceChildren(stage, this.status, this.later);
        this.width = 0;
        this.resize();
        if (hadFocus) (head.querySelector("select") ?? this.step).focus();
    }

    /** Inside a scene the arrow keys are Back and Next. Elsewhere mdBook turns the page with them. */
    key(event) {
        if (!["ArrowLeft", "ArrowRight"].includes(event.key) || event.altKey || event.ctrlKey || event.metaKey) return;
        event.stopPropagation();
        if (event.shiftKey || event.target.matches("input, select, textarea, .play-spacetime")) return;
        event.preventDefault();
        if (event.key === "ArrowLeft") this.player.back();
        else if (this.player.started) this.player.next();
        else this.doStep();
    }

    /** Follows the width of the page. */
    watch() {
        // In the next frame, because the new picture changes the height that is being observed.
        new ResizeObserver(() => requestAnimationFrame(() => this.resize())).observe(this.root);
        this.resize();
    }

    resize() {
        const width = Math.floor(this.picture.svg.getBoundingClientRect().width);
        if (!width || width === this.width) return;
        this.width = width;
        this.picture.place(this.player.run, width);
        this.show();
    }

    /** The sandbox has all scenes. */
    chooser() {
        const { player } = this;
        const options = player.scenes.map(({ name, title }) => make("option", { value: name, selected: name === player.scene.name }, title));
        const choose = make("select", { onchange: () => player.restart(choose.value) }, options);
        return make("div", { class: "play-question" }, make("label", {}, tParts("Scene {choice}", { choice: choose })), make("p", {}, player.scene.about));
    }

    time() {
        const { player } = this;
        this.toggle = button("", () => player.playing ? player.pause() : player.play(), "play-toggle");
        this.back = button(t("◂ Back"), () => player.back());
        this.next = button(t("Next ▸"), () => player.next());
        const oninput = () => {
            // `pause` shows the present moment again, which would move the slider back before it is read.
            player.jump(Number(this.line.value));
            player.pause();
        };
        this.line = make("input", { type: "range", min: 0, step: 100, "aria-label": t("Time"), oninput });
        this.marks = make("div", { class: "play-marks", "aria-hidden": "true" });
        this.now = make("span", { class: "play-now" });
        const options = SPEEDS.map(([name, speed]) => make("option", { value: speed, selected: speed === player.speed }, name));
        const speed = make("select", { "aria-label": t("Speed"), onchange: () => { player.speed = Number(speed.value); } }, options);
        return make(
            "div",
            { class: "play-time" },
            make("div", { class: "play-line" }, this.marks, this.line),
            make("div", { class: "play-row" }, this.back, this.toggle, this.next, speed, this.now),
        );
    }

    /** Commands to the chosen host, and what it answers. */
    terminal() {
        this.prompt = make("span");
        this.screen = make("pre", { class: "play-screen", tabindex: 0, "aria-label": t("Answers") });
        const command = make("input", { autocomplete: "off", autocapitalize: "off", spellcheck: "false", placeholder: "INFO replication" });
        const history = new History();
        command.onkeydown = event => {
            const step = { ArrowUp: -1, ArrowDown: 1 }[event.key];
            if (!step || event.isComposing) return;
            event.preventDefault();
            command.value = history.move(step, command.value);
        };
        const onsubmit = event => {
            event.preventDefault();
            const text = command.value.trim() || command.placeholder;
            if (text.length > LONGEST_COMMAND) {
                this.say(t("A command has at most {size} KB here.", { size: LONGEST_COMMAND / 1024 }));
                return;
            }
            this.player.act({ do: "ask", host: this.hands.host, command: text });
            history.add(text);
            command.value = "";
        };
        return make("details", { class: "play-terminal" }, make("summary", {}, t("Ask a node")), this.screen, make("form", { class: "play-row", onsubmit }, make("label", { class: "play-row" }, this.prompt, command), make("button", {}, t("Ask" /* A button: send the command. */))));
    }

    /** Faults that few need, and the scene's settings. */
    more() {
        const { player } = this;
        this.chosen = (player.scene.settings ?? []).map(({ name, value, values }) => {
            const choose = make("select", { onchange: () => player.replay({ ...player.plan.settings, [name]: choose.value }) }, values.map(value => make("option", {}, value)));
            return { name, value, choose };
        });
        const fields = this.chosen.map(({ name, choose }, index) => make("label", {}, make("code", {}, name), " ", choose, ` ${player.scene.settings[index].label}`));
        const again = fields.length ? [make("p", {}, t("Play the same run again with another setting:")), ...fields] : [];
        return make("details", {}, make("summary", {}, t("More faults, other settings")), this.hands.more, again);
    }

    share() {
        const { player } = this;
        const link = () => new URL(player.address, location.href).href;
        const text = () => schedule(player.plan.acts, player.run.writes);
        this.copied = make("textarea", { class: "play-copied", readonly: true, hidden: true, "aria-label": t("Copied text") });
        const recorded = player.element.querySelector(".recorded figure");
        const unfold = ({ target }) => {
            this.reply?.question.giveAway();
            target.setAttribute("aria-expanded", player.element.toggleAttribute("unfolded"));
            bringIntoView(recorded);
        };
        return make(
            "div",
            { class: "play-row play-share" },
            button(t("From the beginning"), () => player.restart()),
            player.address && button(t("Copy link to this run"), () => this.copy(link())),
            button(t("Copy as a schedule"), () => this.copy(text())),
            recorded && button(t("Recorded run"), unfold),
            this.copied,
        );
    }

    /** Copies a text, and shows it: not every browser lets a page copy. */
    async copy(text) {
        this.copied.value = text;
        this.copied.hidden = false;
        this.copied.rows = Math.min(8, text.split("\n").length + 1);
        this.copied.select();
        const done = await navigator.clipboard?.writeText(text).then(() => true, () => false);
        this.say(done ? t("Copied.") : t("The browser did not copy the text. Please copy it from here."));
    }

    say(text) {
        this.player.problem = text;
        this.show();
    }

    choose(host) {
        this.hands.who.value = this.hands.picked = host;
        this.player.started = true;
        this.show();
    }

    doStep() {
        const { player } = this;
        const step = nextStep(player);
        if (!step) return;
        const goesBack = isLate(step, player);
        if (goesBack) player.jump(step.due);
        if (step.acts.length) player.act(...step.acts);
        else player.play();
        if (goesBack) this.say(sentences(t("The run went back to {time}, when this step was due.", { time: clock(step.due) }), player.problem));
        this.follow();
    }

    /** Time has started: the picture, its words and the controls are to be seen together, and the keyboard's focus moves to the next step, or to "Pause" until that is due. */
    follow() {
        bringIntoView(this.hands.root, this.log, this.picture.svg, this.steps);
        (this.step.hidden ? this.toggle : this.step).focus({ preventScroll: true });
    }

    /** Shows the button of the step that is due, or none. */
    offer(step) {
        const isNew = step && this.step.hidden;
        if (!step && document.activeElement === this.step) this.toggle.focus({ preventScroll: true });
        this.step.hidden = !step;
        if (step) put(this.step, step.label);
        if (!isNew || !this.root.contains(document.activeElement)) return;
        // The focus only waits on "Pause". On any other control, the reader's next key is meant for that control.
        const isWaiting = document.activeElement === this.toggle;
        if (isWaiting) this.step.focus({ preventScroll: true });
        if (isWaiting || this.player.playing) reveal(this.step, this.root);
    }

    /** Shows the present moment. */
    show() {
        const { player } = this;
        const { run, at, started } = player;
        // The player is not in the page yet.
        if (!this.width) return;
        player.shown = performance.now();
        if (run.plan.scene !== this.built) {
            this.build();
            return;
        }
        put(this.status, player.problem);
        this.root.classList.toggle("started", started);
        this.offer(nextStep(player));
        this.picture.show(run, at, player.scene.isRecorded ? null : this.hands.picked);
        this.tell();
        if (!started) return;
        this.gauges?.show(run.transfers ?? [], at);
        this.count();
        put(this.toggle, player.playing ? t("Pause" /* A button: stop the time. */) : t("Play" /* A button: let the time run. */));
        // Not `disabled`, which would take the keyboard's focus out of the scene.
        this.back.setAttribute("aria-disabled", at <= 0);
        this.next.setAttribute("aria-disabled", at >= player.length);
        put(this.now, clock(at));
        this.line.max = player.length;
        this.line.value = at;
        this.line.setAttribute("aria-valuetext", clock(at));
        for (const { name, value, choose } of this.chosen) choose.value = player.plan.settings[name] ?? value;
        this.messages.show(run, at);
        this.hands.show();
        put(this.prompt, `${this.hands.host}>`);
        this.answer();
        this.reply?.show();
    }

    /** Counts the writes. Where clients take a lock and write no steady load, it counts the lock's holders instead. */
    count() {
        const { run, at, scene, block } = this.player;
        const tally = run.tally(at, block.steps?.flatMap(step => step.acts));
        const isAboutLock = grants(run, at).length > 0 && !run.plan.acts.some(act => act.do === "load");
        const holders = Math.max(0, ...heldLocks(run, at).map(lock => lock.holders));
        const writes = tally.unanswered
            ? t("Writes: {acknowledged} acknowledged, {refused} refused, {unanswered} unanswered, {lost} lost", tally)
            : t("Writes: {acknowledged} acknowledged, {refused} refused, {lost} lost", tally);
        const counts = tally.untracked ? t("{counts}. Not checked for loss: {untracked} of the writes that you typed.", { counts: writes, ...tally }) : writes;
        put(this.tally, isAboutLock ? t("Clients that hold the lock: {holders}", { holders }) : counts);
        this.tally.hidden = scene.isRecorded || !run.writes.length && !run.typed.length;
        this.tally.classList.toggle("lost", isAboutLock ? holders > 1 : tally.lost > 0);
    }

    /** Shows the log until now. Lines that are there already stay, so that a screen reader reads out only the new ones. */
    tell() {
        const { player } = this;
        const lines = player.started ? player.lines.filter(line => line.at <= player.at) : [];
        const key = line => `${line.at} ${line.text}`;
        let same = 0;
        while (same < this.told.length && same < lines.length && this.told[same] === key(lines[same])) same++;
        if (same === this.told.length && same === lines.length) return;
        while (this.log.children.length > same) this.log.lastChild.remove();
        for (const line of lines.slice(same)) {
            this.log.append(make("p", { class: line.kind }, make("span", { class: "at" }, clock(line.at)), " ", ...withCode(line.text)));
        }
        this.told = lines.map(key);
        scrollToEnd(this.log);
        const seen = player.lines.filter(line => line.at <= Math.min(player.seen, player.length));
        this.marks.replaceChildren(...seen.map(line => make("i", { class: line.kind, style: `inset-inline-start:${100 * line.at / player.length}%` })));
    }

    /** What the terminal shows: all commands until now with their answers. */
    answer() {
        const { run, at } = this.player;
        const text = run.plan.acts.flatMap((act, index) => act.do === "ask" && act.at <= at ? `${act.host}> ${act.command}\n${run.reply(index, at)}` : []).join("\n");
        if (this.screen.textContent === text) return;
        put(this.screen, text);
        this.screen.scrollTop = this.screen.scrollHeight;
    }
}
