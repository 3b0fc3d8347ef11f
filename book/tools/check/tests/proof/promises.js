// What the tests of promises and riddles do in a page, with the helpers of `play.js`. A check that fails throws.
{
    const require = (holds, what) => {
        if (!holds) throw new Error(`${location.pathname}${location.hash}: expected ${what}`);
    };
    const all = selector => [...document.querySelectorAll(selector)];
    const shows = (element, text) => element.textContent.includes(text.replaceAll("`", ""));
    const showsRun = (element, { lines, outcome }) => [outcome, ...lines.map(line => line.text)].every(text => shows(element, text));

    // The page's wait for an endless loop is cut short. For any other run it lasts, however busy the machine is.
    let isLooping = false;
    const [post, wait] = [Worker.prototype.postMessage, setTimeout];
    Worker.prototype.postMessage = function (request) {
        const { acts = [], until } = JSON.parse(request);
        isLooping = acts.some(act => act.command === "LOOP" && act.at <= until);
        post.call(this, request);
    };
    window.setTimeout = (call, time) => wait(call, time <= 10_000 ? time : isLooping ? 0 : 1e9);

    const runInEngine = async request => {
        const [{ ask }, { Run }] = await Promise.all(["engine", "run"].map(name => import(new URL(`play/${name}.js`, location))));
        const answer = await ask(request);
        require(!answer.error, `a run, not "${answer.error}"`);
        return new Run(answer);
    };
    const runInPlayer = async (id, request) => {
        const player = await playIt();
        player.pause();
        await player.compute(request.until);
        require(player.started && !player.problem, `a run, not "${player.problem}"`);
        require(id !== "limited-trust" || player.lines.some(line => line.text.includes("a node panics")), "a real panic that ends the run");
        return player.run;
    };

    const checkTicket = ({ ticket, choices }) => {
        require(shows(part(".riddle-ticket"), ticket.text), "the ticket");
        const text = part(".riddle-ticket").textContent.toLowerCase();
        require(!choices.some(({ promise }) => text.includes(promise.name.replaceAll("`", "").toLowerCase())), "a ticket that names no promise");
    };
    /** Reveals all hints, and returns their number. */
    const checkHints = ({ missing, choices }) => {
        const { with: kept, without } = missing.recorded;
        require(kept.outcome !== without.outcome, `an experiment that shows the lack of ${missing.id}`);
        const visible = () => all(".riddle-experiment").filter(hint => hint.offsetHeight);
        const experiments = choices.filter(({ run }) => run);
        experiments.forEach((_, count) => {
            require(visible().length === count, `${count} visible hints`);
            part(".riddle-hint").click();
            require(document.activeElement.parentNode === visible().at(-1), "the focus on the new hint");
        });
        require(!all(".riddle-hint")[0].offsetHeight, "no button after the last hint");
        for (const { promise, run } of experiments) require(visible().some(hint => showsRun(hint, run)), `the experiment of ${promise.id}`);
        return experiments.length;
    };
    const checkGuesses = ({ missing, choices }, hints) => {
        const { without } = missing.recorded;
        const mistakes = ({ request }) => String(Object.values(request.mistakes)[0]);
        const says = text => shows(part(".riddle .play-verdict"), text);
        choices.forEach(({ promise, run }, index) => {
            if (promise === missing) return;
            all(".riddle-choices button")[index].click();
            require(says("Not this one") && says("it is related") === !run, `${promise.id} to be wrong`);
            if (!run) return;
            require(run.outcome !== promise.recorded.without.outcome, `another outcome than without ${promise.id}`);
            require(!run.request || !without.request || mistakes(run) === mistakes(without), "the riddle's own wrong answers");
            require(showsRun(part(".riddle-proof"), run), `a run in which ${promise.id} holds`);
        });
        require(tryAll() === missing.name.replaceAll("`", ""), `${missing.id} to be right`);
        part(".riddle-choices .right").click();
        require(says(`Hints used: ${hints}. Wrong guesses: ${choices.length - 1}.`), "the score");
    };

    Object.assign(window, {
        promises: () => JSON.parse(all("ha-promises")[0].dataset.block),
        toggle: place => all(".promise-toggle")[place],
        /** Opens the first nodes that can be played, and returns their player. */
        playIt: async () => {
            if (!part(".fork-play").hidden) part(".fork-play").click();
            return (await until(() => part(".fork-player[ready]"))).player;
        },
        /** The page shows the recorded fork, and its engine loses as many writes as the recording says: in a player, or asked directly. */
        checkFork: async (place, inPlayer) => {
            const { id, fork: name, exercise } = promises()[place];
            const fork = await (await fetch(`forks/${name}.json`)).json();
            await until(() => part(".fork"));
            require(location.hash === `#without-${id}`, "the promise's address");
            require(getComputedStyle(part(".away td")).boxShadow !== "none", "a promise that is marked as taken away");
            require(shows(part(".fork-question"), fork.question), "the question");
            require(showsRun(part(".with"), fork.with) && showsRun(part(".without"), fork.without), "both runs");
            require(!exercise || part(".fork-after a"), "a link to the exercise");
            require(part(".table-wrapper").scrollWidth <= part(".table-wrapper").clientWidth + 1, "a table that fits");
            const { request } = fork.without;
            if (!request) return;
            const run = await (inPlayer ? runInPlayer(id, request) : runInEngine(request));
            const [played, drawn] = [run.tally(request.until).lost, all(".without i.lost").length];
            require(played === drawn || !fork.without.writes, `${drawn} lost writes, not ${played}`);
        },
        checkEnd: async (command, sentence) => {
            const player = await playIt();
            player.pause();
            await player.jump(1000);
            player.act({ do: "ask", host: "redis-1", command });
            await until(() => !player.playing && lines().at(-1).includes(sentence));
            (await labelled("Undo")).click();
            await player.jump(3000);
            require(player.run.end >= 3000 && !lines().join().includes(sentence), "a run that goes on after Undo");
        },
        /** Names each promise, and returns the only one that is right. */
        tryAll: () => {
            all(".riddle-choices button").forEach(button => button.click());
            require(all(".riddle-choices .right").length === 1, "one right choice");
            return part(".right").textContent;
        },
        /** Opens each riddle by its address. Returns how many hints each has. */
        checkRiddles: async () => {
            const { toAddress } = await import(new URL("play/riddles.js", location));
            const { riddles } = all("ha-riddle")[0];
            require(riddles.length >= 3, "three riddles or more");
            const listed = riddles[0].chapter.tickets.flatMap(ticket => ticket.promises);
            require(String(listed.sort()) === String(riddles.map(({ missing }) => missing.id).sort()), "exactly one ticket for each riddle");
            const counts = [];
            for (const riddle of riddles) {
                location.hash = toAddress(riddle, "salt");
                await until(() => part(`a[href="${location.hash}"]`));
                checkTicket(riddle);
                counts.push(checkHints(riddle));
                checkGuesses(riddle, counts.at(-1));
            }
            return counts;
        },
    });
}
null;
