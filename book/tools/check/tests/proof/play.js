// What the tests of the player do in a page: each function looks at the element that `element` has chosen.
{
    let play = null;
    const patience = 150_000;

    /** Waits until `wanted` gives something, and gives that. */
    const until = async wanted => {
        for (const end = performance.now() + patience; performance.now() < end;) {
            const found = wanted();
            if (found) return found;
            await new Promise(done => setTimeout(done, 20));
        }
        throw new Error(`in vain: ${wanted} (${play?.title}) ${play?.innerText.slice(0, 600)}`);
    };

    const part = selector => play.querySelector(selector);
    const lines = () => [...part("[role=log]").children].map(line => line.textContent);
    const buttons = () => [...play.querySelectorAll("button, summary")].filter(button => button.checkVisibility() && !button.disabled);
    /** The time that is shown, in milliseconds. */
    const now = () => Number(part("input[type=range]")?.value ?? 0);

    Object.assign(window, {
        until, part, lines, now,
        /** Chooses an element of the page, as a reader finds it. */
        element: async (name, place = 0) => {
            play = document.querySelectorAll(name)[place];
            // An address leads there by itself.
            if (!location.hash) play.scrollIntoView();
            await until(() => play.hasAttribute("ready"));
        },
        scene: place => element("ha-play", place),
        experiment: () => element("ha-experiment"),
        /** Everything that an experiment shows, with each of its controls at each end. */
        tried: async () => {
            const picture = () => part(".play > div + div + div").textContent;
            const seen = [picture()];
            for (const control of [...play.querySelectorAll(".play-row :is(input, select)")].reverse()) {
                const before = picture();
                if (control.localName === "select") control.selectedIndex = control.options.length - 1;
                else control.value = control.min;
                control.dispatchEvent(new Event(control.localName === "select" ? "change" : "input"));
                seen.push(await until(() => picture() !== before && picture()));
            }
            return seen;
        },
        first: () => part(".play-first"),
        player: () => play.player,
        /** What stands below the question. */
        answer: () => part(".play-answer").innerText,
        /** Takes each step when it is offered, and goes to the next thing that happens, until `wanted` holds. */
        stepUntil: async wanted => {
            while (!wanted()) {
                if (first().checkVisibility()) first().click();
                else if (play.player.at >= play.player.length) throw new Error(`the run has ended: ${play.innerText}`);
                await play.player.next();
            }
        },
        /** From now on the player's frames are 100 ms apart on its clock, and wait for no screen. `until` looks every few frames. */
        hurry: () => {
            let time = performance.now();
            window.requestAnimationFrame = call => setTimeout(() => call(time += 100), 5);
            window.cancelAnimationFrame = timer => clearTimeout(timer);
        },
        /** True if the element is in the window, and nothing covers or cuts its first line or its last. */
        isWhole: element => {
            const { x, width, top, bottom } = element.getBoundingClientRect();
            return [top + 3, bottom - 3].every(y => element.contains(document.elementFromPoint(x + width / 2, y)));
        },
        /** How many lines of the picture pass behind a host. */
        hiddenLines: () => {
            const boxes = [...play.querySelectorAll(".play-host rect:not(.ring)")].map(box => box.getBBox());
            const isHidden = ({ x, y }) => boxes.some(box => x > box.x && x < box.x + box.width && y > box.y + 1 && y < box.y + box.height - 1);
            const points = line => Array.from({ length: 30 }, (_, index) => line.getPointAtLength(line.getTotalLength() * index / 30));
            return [...play.querySelectorAll(".play-picture .play-link")].filter(line => points(line).some(isHidden)).length;
        },
        /** The words of the highlighted messages. */
        highlighted: () => [...play.querySelectorAll(".play-message")].map(message => message.textContent).join(),
        /** Puts the keyboard's focus before an element. */
        before: element => {
            const focusable = [...document.querySelectorAll("a[href], button, input, select, summary, textarea, [tabindex]")];
            const reachable = focusable.filter(one => one.checkVisibility() && one.tabIndex >= 0 && !one.matches(":disabled"));
            reachable[reachable.indexOf(element) - 1].focus();
        },
        /** Where to click an element, once it has stopped moving and the book's menu bar does not cover it. */
        middle: element => {
            let before = null;
            return until(() => {
                element.scrollIntoView({ block: "center", behavior: "instant" });
                document.dispatchEvent(new Event("scroll"));
                const { x, y, width, height } = element.getBoundingClientRect();
                const [point, last] = [[x + width / 2, y + height / 2], before];
                before = `${point} ${scrollY}`;
                return before === last && element.contains(document.elementFromPoint(...point)) && point;
            });
        },
        labelled: label => until(() => buttons().find(button => button.textContent.includes(label))),
        press: async label => {
            const button = await labelled(label);
            // Not `now()`: the slider is rounded to 100 ms, and lags behind while the scene plays.
            const { at } = play.player;
            button.click();
            await until(() => play.player.at !== at);
        },
        /** Does the first thing that can be done to the chosen host, and returns what the log says to it. */
        differently: async () => {
            const before = lines();
            part(".play-hands button").click();
            return until(() => lines().find(line => !before.includes(line) && line.includes("You ")));
        },
        /** All that a reader sees of a run. */
        shown: () => [lines(), part(".play-tally").textContent, part(".play-picture").getAttribute("aria-label"), now()],
        /** The address follows the run a little later. */
        isInAddress: () => location.hash === play.player.address,
        address: () => location.hash,
        /** Acts with whatever could confuse whoever reads them. */
        odd: async () => {
            const from = file => import(new URL(`play/${file}.js`, location));
            const acts = [
                { at: 2001, do: "cut", from: ["a", "b_c"], to: [], oneWay: false },
                { at: 2002, do: "ask", host: "a", command: "SET \"~.é\" \u0007\\b" },
                { at: 2003, do: "fill-disk", host: "a" },
                { at: 1e6, do: "jump", host: "a", ms: -30000 },
                { at: 1e6 + 1, do: "heal-all" },
            ];
            return { acts, ...await from("address"), ...await from("acts") };
        },
        /** A whole address gives what was put into it; one that was cut off anywhere, or changed, says so. */
        misreadAddresses: async () => {
            const { acts, toAddress, fromAddress } = await odd();
            const run = { scene: "a", seed: 7, at: 3000, settings: { "min-replicas": "1" }, acts };
            const address = toAddress(run);
            const parts = [...address].map((_, end) => address.slice(0, end)).filter(part => part.startsWith("#play="));
            const wrong = [...parts, address.replace("2001", "2000"), `${address}~`].filter(text => !fromAddress(text).wrong);
            const sorted = run => JSON.stringify(Object.entries(run).sort());
            return sorted(fromAddress(address)) === sorted(run) ? wrong : [address, ...wrong];
        },
        tooWide: () => Math.max(0, document.scrollingElement.scrollWidth - document.documentElement.clientWidth),
        /** Presses what is there, again and again. Returns how long the page was busy at most. */
        random: async (seed, times) => {
            const random = below => {
                seed = Math.imul(seed ^ (seed >>> 15), 0x2c1b3c6d) + 0x9e3779b9 | 0;
                return (seed >>> 8) % below;
            };
            let slowest = 0;
            const watch = new PerformanceObserver(list => list.getEntries().forEach(({ duration }) => { slowest = Math.max(slowest, duration); }));
            watch.observe({ type: "longtask" });
            for (let time = 0; time < times; time++) {
                const choices = [...play.querySelectorAll("select, input, button, summary, .play-host")].filter(one => one.checkVisibility() && !one.disabled);
                const one = choices[random(choices.length)];
                if (one.localName === "select") {
                    one.selectedIndex = random(one.options.length);
                    one.dispatchEvent(new Event("change"));
                } else if (one.type === "range") {
                    one.value = random(Number(one.max));
                    one.dispatchEvent(new Event("input"));
                } else if (one.localName === "input" && one.type !== "radio") {
                    one.value = ["INFO replication", "ROLE", "SHUTDOWN", "DEBUG SLEEP 5", "SET a \"b", "<img src=x onerror=alert(1)>", "x".repeat(1e6)][random(7)];
                    one.form.requestSubmit();
                } else {
                    one.dispatchEvent(new MouseEvent(one.matches(".play-host") ? "pointerup" : "click", { bubbles: true }));
                }
                await new Promise(done => setTimeout(done, random(120)));
            }
            await until(() => play.hasAttribute("ready"));
            watch.disconnect();
            return Math.round(slowest);
        },
    });
}
null;
