// Starts the page's first scene, and opens its folds, so that `page.js` sees all that a reader can.
(async () => {
    const scene = /** @type {HTMLElement & {player: {next(): Promise<void>}}} */ (document.querySelector("ha-play"));
    const frame = () => new Promise(requestAnimationFrame);
    scene.scrollIntoView();
    while (!scene.hasAttribute("ready")) {
        if (scene.title) throw new Error(`the scene does not load: ${scene.title}`);
        await frame();
    }
    /** @type {HTMLElement} */ (scene.querySelector(".play-first")).click();
    await scene.player.next();
    for (const fold of scene.querySelectorAll("details")) fold.open = true;
    while (!scene.querySelector(".play-spacetime svg")) await frame();
    await frame();
})()
