// A scene in the page. The player keeps a run's plan (scene, seed, settings, acts) and the moment that is shown; the engine computes
// the run. To step back, to go on differently or to open a shared run, the player asks the engine for a run again.

import { complete } from "./acts.js";
import { fromAddress, toAddress } from "./address.js";
import { setAddress } from "./dom.js";
import { ask, scenes } from "./engine.js";
import { t } from "./language.js";
import { Run } from "./run.js";
import { pendingStep } from "./steps.js";
import { settlement, story } from "./story.js";
import { styles } from "./styles.js";
import { isStill } from "./traffic.js";
import { View } from "./view.js";

/** The engine computes the run so far ahead of the moment that is shown, and goes on when half of that is left. */
const AHEAD = 30_000;
/** The run goes on for so long after the reader's last action. */
const AFTERMATH = 30_000;
/** The engine refuses longer runs. */
const LONGEST = 600_000;
/** The moment that a scene shows first: by then the client has written something. */
const BEGIN = 2000;
const CLIENT = "client";
const PACE = 500;
/** The reader can undo so many actions. */
const PAST = 200;
/** Words and numbers change at most this often, so that a reader can follow them. Messages move in every frame. */
const READABLE = 100;
/** With reduced motion the picture changes at this pace, in steps. */
const STEP = 1000;
/** Time stands still for so long while a highlighted message travels, unless the reader has chosen more than the usual speed. */
const HOLD = 1800;
const SPEED = 2;
/** A repetition begins so long before the reader's first action. */
const LEAD_IN = 500;

/** The scene of a block with a `setup`, in the form in which the engine lists its own scenes. */
function describedScene({ scene, setup, length, settings, again }) {
    const hosts = setup.hosts.map(host => ({ name: host.split(":")[0] }));
    const choice = ({ setting, value }) => ({ name: setting, label: "", value: settings[setting], values: [settings[setting], value] });
    const showsWrites = setup.hosts.some(host => /: (cluster )?client/.test(host));
    return { name: scene, title: t("Nodes to play with"), about: "", hosts, length, showsWrites, settings: again ? [choice(again)] : [] };
}

export class Player {
    constructor(element) {
        this.element = element;
        this.block = JSON.parse(element.dataset.block || "{}");
        this.speed = SPEED;
    }

    /** Shows the scene, from its beginning or as the address has it. */
    async open() {
        [this.scenes] = await Promise.all([this.block.setup ? [describedScene(this.block)] : scenes(), styles()]);
        this.reset(this.block.scene ?? this.scenes[0].name);
        if (this.element.wanted()) this.takeAddress();
        await this.mount();
        addEventListener("hashchange", () => this.reopen());
    }

    /** Puts the view into the page. */
    async mount() {
        // Only until the moment that is shown: the reader's first action changes everything after it.
        await this.compute(this.at);
        this.view = new View(this);
        this.element.querySelector(".scene-preview")?.remove();
        this.element.prepend(this.view.root);
        this.element.setAttribute("ready", "");
        this.view.watch();
    }

    /** The scene from its beginning. */
    reset(name = this.plan.scene) {
        this.scene = this.scenes.find(scene => scene.name === name);
        if (!this.scene) throw new Error(`there is no scene "${name}"`);
        // The scene's client writes from the very first moment.
        const writes = this.hosts.includes(CLIENT) ? [{ at: 0, do: "load", client: CLIENT, every: PACE }] : [];
        this.begin({ scene: name, seed: 1, settings: { ...this.block.settings }, acts: writes }, this.scene.isRecorded ? 0 : BEGIN);
    }

    begin(plan, at) {
        Object.assign(this, { plan, at, seen: at, started: false, playing: false, past: [], problem: "" });
    }

    /** The same scene or another one, from its beginning. */
    async restart(name) {
        this.reset(name);
        this.remember();
        await this.compute(this.at);
        this.view.build();
    }

    takeAddress() {
        const shared = fromAddress(location.hash);
        if (!shared) return;
        const { wrong, at, ...plan } = shared;
        const isHere = this.block.scene ? plan.scene === this.block.scene : this.scenes.some(({ name }) => name === plan.scene);
        if (wrong || !isHere) {
            this.problem = wrong ?? t("The run in this address belongs to another scene. Here is this page's scene from its beginning.");
            return;
        }
        this.reset(plan.scene);
        this.plan = this.block.setup ? { ...plan, settings: { ...this.block.settings, ...plan.settings } } : plan;
        this.at = this.seen = Math.min(at, this.length);
        this.started = true;
    }

    /** Another address was put into the same window. */
    async reopen() {
        if (!location.hash.startsWith("#play=") || !this.element.wanted()) return;
        this.reset();
        this.takeAddress();
        await this.compute();
        this.view.build();
    }

    /** The names of all hosts. */
    get hosts() {
        return this.scene.hosts.map(host => host.name);
    }

    /** Where the line of time ends. */
    get length() {
        const last = this.plan.acts.at(-1)?.at ?? 0;
        return Math.min(LONGEST, Math.max(this.scene.length, last + AFTERMATH));
    }

    /** True if the reader has acted, or has seen more than the first moment. */
    get hasBegun() {
        return this.seen > BEGIN || this.plan.acts.some(act => act.at > 0);
    }

    /** True if the engine has computed the present plan. */
    get isTold() {
        return this.run?.plan === this.plan;
    }

    /** Lets the engine compute the run until this moment, unless it has done so. */
    compute(until = this.at + AHEAD) {
        this.wanted = Math.ceil(Math.min(until, this.length));
        // `ask` starts after the caller has returned. Otherwise it could end at once, and miss a plan that the caller changes next.
        this.computing ??= Promise.resolve().then(() => this.ask()).finally(() => { this.computing = null; });
        return this.computing;
    }

    async ask() {
        while (!this.isTold || this.run.end < Math.min(this.wanted, this.length)) {
            const { plan, wanted } = this;
            const answer = await this.request(plan, wanted);
            // The reader has done something meanwhile, so another run is wanted now.
            if (plan !== this.plan) continue;
            if (answer.error) {
                this.refuse(answer.error);
                continue;
            }
            this.run = new Run(answer, plan, this.block.simple);
            this.lines = this.story();
            this.settled = settlement(this.run, this.block);
            this.view?.show();
        }
    }

    /** The lines of the log. */
    story() {
        return story(this.run, this.block);
    }

    /** The engine's answer for a plan: a run, or `{error}`. */
    request(plan, until) {
        const acts = plan.acts.map(act => complete(act, this.hosts));
        return ask({ ...plan, scene: this.block.setup ?? plan.scene, acts, until, keys: this.scene.showsWrites }).catch(cause => ({ error: t("The engine has stopped: {message}", cause), cause }));
    }

    /** Returns to the plan before, because the engine refuses this one. */
    refuse(why) {
        const before = this.past.pop();
        this.playing = false;
        if (before) Object.assign(this, before);
        else if (this.started) this.reset();
        else throw new Error(why);
        this.problem = why;
    }

    /** The reader does something at the moment that is shown, and time starts. Later acts are removed, unless the reader only asks. */
    act(...acts) {
        // One millisecond later than all that is shown. (Acts at time 0 belong to the scene.)
        const at = this.at = Math.floor(this.at) + 1;
        this.seen = Math.max(this.seen, at);
        const kept = this.plan.acts.filter(act => act.at < at);
        const later = acts.every(act => act.do === "ask") ? this.plan.acts.slice(kept.length) : [];
        const dropped = this.plan.acts.length - kept.length - later.length;
        this.change({ ...this.plan, acts: [...kept, ...acts.map(act => ({ at, ...act })), ...later] });
        this.problem = dropped ? t("This removed the later actions. Undo brings them back.") : "";
        this.play();
    }

    /** Plays acts from the beginning with other settings. */
    replay(settings, acts = this.plan.acts) {
        this.change({ ...this.plan, settings, acts });
        this.jump((acts.find(act => act.at > 0)?.at ?? 0) - LEAD_IN);
        this.play();
    }

    change(plan) {
        this.past.push({ plan: this.plan, at: this.at });
        if (this.past.length > PAST) this.past.shift();
        this.plan = plan;
        this.compute();
        this.remember();
    }

    undo() {
        const before = this.past.pop();
        if (!before) return;
        this.pause();
        Object.assign(this, before, { problem: "" });
        this.jump(this.at);
    }

    play() {
        if (this.at >= this.length) this.at = 0;
        this.started = this.playing = true;
        this.heldUntil = 0;
        // Only the times of frames are compared: a frame's time can be earlier than the clock was at the click.
        let last = null;
        const frame = now => {
            if (!this.playing || !this.element.isConnected) return;
            last ??= now;
            this.frame = requestAnimationFrame(frame);
            if (isStill.matches && now - last < STEP) return;
            // A window that was in the background does not catch up.
            this.advance(Math.min(now - last, isStill.matches ? STEP : 100) * this.speed, now);
            last = now;
        };
        cancelAnimationFrame(this.frame);
        this.frame = requestAnimationFrame(frame);
        this.view.show();
    }

    advance(by, now) {
        // Time stands still until the engine has computed what the reader's last action leads to.
        if (!this.isTold || now < this.heldUntil) return;
        const { at: before, run, settled } = this;
        const highlight = this.speed <= SPEED ? run.highlights.find(({ at }) => at > before)?.at : undefined;
        // The answer to the scene's question stops the time, so that the reader can read it.
        const answer = settled?.at > before ? settled.at : undefined;
        // So does a step that comes after a fixed delay, because the answer may depend on that delay.
        const step = pendingStep(this);
        const due = step && !step.when && step.due > before ? step.due : undefined;
        this.at = Math.max(before, Math.min(before + by, run.end, highlight ?? Infinity, answer ?? Infinity, due ?? Infinity));
        this.seen = Math.max(this.seen, this.at);
        if (run.end < this.length && run.end - this.at < AHEAD / 2) this.compute();
        if (this.at === highlight) this.heldUntil = now + HOLD;
        else this.view.picture.traffic?.fly(run, before, this.at);
        if (this.at === answer || this.at === due || this.at >= this.length) this.pause();
        else if (this.at === highlight || now - this.shown >= READABLE) this.view.show();
    }

    pause() {
        this.playing = false;
        this.remember();
        this.view.show();
    }

    /** Shows another moment. */
    async jump(at) {
        this.at = Math.max(0, Math.min(at, this.length));
        this.seen = Math.max(this.seen, this.at);
        this.view.picture.traffic?.land();
        this.remember();
        this.view.show();
        await this.compute();
    }

    /** The times at which Back and Next stop: when something happens, and when a step that has to wait is offered. */
    get stops() {
        const times = [...this.lines.map(line => line.at), this.settled?.at, pendingStep(this)?.due];
        return times.filter(at => at <= this.run.end).sort((one, other) => one - other);
    }

    /** To the next thing that happens, or to the end. */
    async next() {
        this.pause();
        const { at, plan } = this;
        for (let until = at + AHEAD; ; until += AHEAD) {
            await this.compute(until);
            if (plan !== this.plan || at !== this.at) return;
            const stop = this.stops.find(stop => stop > at);
            if (stop || this.run.end >= this.length) {
                await this.jump(stop ?? this.length);
                return;
            }
        }
    }

    /** To what happened before. */
    async back() {
        this.pause();
        await this.jump(this.stops.findLast(stop => stop < this.at) ?? 0);
    }

    /** This run as a part of the page's address. */
    get address() {
        // A scene's own settings often name the cause of its failure, so the address has only those that differ.
        const isChanged = ([name, value]) => !this.block.setup || value !== this.block.settings[name];
        const settings = Object.fromEntries(Object.entries(this.plan.settings).filter(isChanged));
        return toAddress({ ...this.plan, settings, at: this.at });
    }

    /** Puts the run into the address, at a pace that browsers allow. */
    remember() {
        clearTimeout(this.remembering);
        this.remembering = setTimeout(() => {
            const isTaken = location.hash.startsWith("#play=");
            if (this.started || isTaken) setAddress(this.started ? this.address : "");
        }, 300);
    }
}
