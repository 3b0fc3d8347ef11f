// The elements <ha-play>, a scene that a reader can break, and <ha-experiment>, an experiment without a cluster. A page with one of
// them loads this file, and the rest only when the element comes near the visible part of the page.
//
// A scene contains a recorded figure. Where the scene cannot be played (no scripts, no WebAssembly, paper), the reader sees that
// figure. An experiment is then empty.

const NEAR = "300px";

/** An element that loads its modules when the reader scrolls near it. */
class Near extends HTMLElement {
    connectedCallback() {
        if (this.watch) return;
        this.watch = new IntersectionObserver(async entries => {
            if (!entries.some(entry => entry.isIntersecting)) return;
            this.watch.disconnect();
            try {
                await this.load();
            } catch (error) {
                this.setAttribute("recorded", "");
                // The browser's message is in the tooltip, for a reader who reports the problem.
                this.title = String(error);
            }
        }, { rootMargin: NEAR });
        this.watch.observe(this);
    }
}

class Scene extends Near {
    connectedCallback() {
        super.connectedCallback();
        // An address with a run leads to its scene, wherever on the page that is.
        if (location.hash.startsWith("#play=") && this.wanted()) this.scrollIntoView();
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

class Experiment extends Near {
    async load() {
        const { open } = await import("./experiment.js");
        await open(this);
    }
}

customElements.define("ha-play", Scene);
customElements.define("ha-experiment", Experiment);
