// The elements <ha-play>, a scene that a reader can break, <ha-experiment>, an experiment without a cluster, <ha-promises>, a table
// of promises that can be taken away, <ha-riddle> and <ha-deployment>. A page with one of them loads this file, and the rest only when the element comes
// near the visible part of the page.
//
// A scene contains a recorded figure. Without scripts and on paper, the reader sees that figure. An experiment is then empty, and
// the promises are a plain table. An element that fails to load says so.

import { reportFailure } from "./failure.js";

const NEAR = "300px";

/** An element that loads its modules when the reader scrolls near it. */
class Near extends HTMLElement {
    connectedCallback() {
        if (this.watch) return;
        this.watch = new IntersectionObserver(entries => entries.some(entry => entry.isIntersecting) && this.begin(), { rootMargin: NEAR });
        this.watch.observe(this);
    }

    begin() {
        this.watch.disconnect();
        this.loading ??= this.load().catch(error => reportFailure(this, error));
    }
}

class Scene extends Near {
    connectedCallback() {
        super.connectedCallback();
        // An address with a run leads to its scene, wherever on the page that is, unless `theme/position.js` has a position.
        if (location.hash.startsWith("#play=") && this.wanted() && !history.state?.position) this.scrollIntoView();
    }

    /**
     * True if this element should open the run in the address: it has the run's scene, or it is the sandbox, which has all scenes. If there
     * is neither, the page's first scene opens the run and says what is wrong.
     */
    wanted() {
        const all = [...document.querySelectorAll("ha-play")];
        const name = scene => scene.getAttribute("scene");
        return this === (all.find(scene => name(scene) && location.hash.includes(`.${name(scene)}.`)) ?? all.find(scene => !name(scene)) ?? all[0]);
    }

    async load() {
        // All modules are requested at once. Otherwise the browser finds each one only in the module that imports it.
        const [{ Player }] = await Promise.all([import("./player.js"), import("./engine.js"), import("./view.js"), import("./picture.js"), import("./answer.js"), import("./run.js")]);
        this.player = new Player(this);
        await this.player.open();
    }
}

/** An element that the `open` of a module fills. An address that begins with `start` leads to it. */
function filledBy(module, start = null) {
    return class extends Near {
        connectedCallback() {
            super.connectedCallback();
            const follow = () => start && location.hash.startsWith(start) && this.begin();
            addEventListener("hashchange", follow);
            follow();
        }

        async load() {
            await (await module()).open(this);
        }
    };
}

// This file can arrive before the end of the page, and an element needs its children.
if (document.readyState === "loading") await new Promise(done => addEventListener("DOMContentLoaded", done));

customElements.define("ha-play", Scene);
customElements.define("ha-experiment", filledBy(() => import("./experiment.js")));
customElements.define("ha-promises", filledBy(() => import("./promises.js"), "#without-"));
customElements.define("ha-riddle", filledBy(() => import("./riddle.js"), "#riddle="));
customElements.define("ha-deployment", filledBy(() => import("./deployment/page.js")));
