// Keeps the reader's position in the text, for the Back button and the language switch. A browser restores a distance
// in pixels, which is wrong once a fold or an experiment has changed the page's height, and in another language.
//
// A position is saved in the history entry when the reader follows a link. While `history.state.position` is set, it
// takes precedence over the address, and other scripts do not scroll (`isReturning` in `src/play/dom.js`).

/**
 * @typedef {object} Position
 * @property {string} heading The ID of a heading, which is the same in every language.
 * @property {number} block The distance from that heading, in blocks.
 * @property {number} fraction A point in the block, from 0 at its top to 1 at its bottom.
 * @property {number} y The point's distance from the top of the window, in pixels.
 * @property {number[]} folds The indices of the open folds.
 */

{
    const main = /** @type {HTMLElement} */ (document.querySelector("main"));

    const HEADING = "h1, h2, h3, h4, h5, h6";
    /** What scripts add is not counted, because it depends on what the reader has done. */
    const ADDED = `:is(ha-play, ha-experiment, ha-riddle, ha-deployment, ha-quiz, .promise-fork) *,
        ha-promises > p, .promise-fork, .evening-end`;
    const BLOCK = `:is(${HEADING}, p, li, pre, tr, summary, figure, .scene, ha-quiz):not(${ADDED})`;
    /** The reader is assumed to read just below the menu bar: this many pixels from the top of the window. */
    const READING_LINE = 110;
    const PARAMETER = "position";

    const allBlocks = () => [...main.querySelectorAll(BLOCK)];
    const allFolds = () => [...main.querySelectorAll(`details:not(${ADDED})`)];

    /**
     * The position of the block that contains `link`, or else of the text at the reading line.
     * @param {Element} [link]
     * @returns {Position}
     */
    const measure = link => {
        const blocks = allBlocks();
        const reached = blocks.filter(block => block.checkVisibility() && block.getBoundingClientRect().top <= READING_LINE);
        const block = link?.closest(`main ${BLOCK}`) ?? reached.at(-1) ?? blocks[0];
        const index = blocks.indexOf(block);
        const headings = blocks.slice(0, index + 1).filter(earlier => earlier.matches(HEADING) && earlier.checkVisibility());
        const heading = headings.at(-1) ?? blocks[0];
        const { top, height } = block.getBoundingClientRect();
        const offset = Math.max(0, Math.min(READING_LINE - top, height));
        return {
            heading: heading.id,
            block: index - blocks.indexOf(heading),
            fraction: Number((offset / (height || 1)).toFixed(3)),
            y: Math.round(top + offset),
            folds: allFolds().flatMap((fold, index) => (fold.hasAttribute("open") ? [index] : [])),
        };
    };

    /** @param {Position} position */
    const toText = ({ heading, block, fraction, y, folds }) => [heading, block, fraction, y, ...folds].join(" ");

    /**
     * @param {string} text
     * @returns {Position}
     */
    const fromText = text => {
        const [heading, ...numbers] = text.split(" ");
        const [block, fraction, y, ...folds] = numbers.map(Number);
        return { heading, block, fraction, y, folds };
    };

    /**
     * Opens the folds of a position, and returns its block. An address may name one that no longer exists.
     * @param {Position} position
     * @returns {Element | undefined}
     */
    const reveal = ({ heading, block, folds }) => {
        const blocks = allBlocks();
        const start = blocks.findIndex(({ id }) => id === heading);
        if (start < 0) return undefined;
        allFolds().filter((_, index) => folds.includes(index)).forEach(fold => fold.setAttribute("open", ""));
        return blocks[start + block];
    };

    /** @type {(ResizeObserver | IntersectionObserver)[]} */
    const observers = [];
    const stopHolding = () => observers.splice(0).forEach(observer => observer.disconnect());
    const save = (/** @type {Position | undefined} */ position) => history.replaceState({ ...history.state, position }, "");

    const forget = () => {
        stopHolding();
        if (history.state?.position) save(undefined);
    };

    /** Scrolls to the saved position, and holds it while scenes load and change the page's height. */
    const restore = () => {
        stopHolding();
        /** @type {Position | undefined} */
        const position = history.state?.position;
        const block = position && reveal(position);
        if (!position || !block) return forget();
        // The first call comes with the next frame, and so after the browser's own scrolling.
        const sizes = new ResizeObserver(() => {
            const { top, height } = block.getBoundingClientRect();
            scrollBy({ top: top + position.fraction * height - position.y, behavior: "instant" });
            // After a jump upwards, mdBook's menu bar covers the text until it gets a second event.
            document.dispatchEvent(new Event("scroll"));
        });
        sizes.observe(main);
        // A screen reader or the browser's Find can scroll away without any input event.
        const visibility = new IntersectionObserver(entries => entries.at(-1)?.isIntersecting || forget());
        visibility.observe(block);
        observers.push(sizes, visibility);
    };

    addEventListener("pageshow", restore);
    addEventListener("popstate", restore);
    for (const type of ["wheel", "pointerdown", "keydown", "click"]) addEventListener(type, forget, { capture: true, passive: true });

    addEventListener("click", ({ target, defaultPrevented }) => {
        const link = target instanceof Element && target.closest("a[href]");
        // From a search result, Back returns to the results, which are above the text.
        if (link && !defaultPrevented && !link.closest("#mdbook-search-wrapper")) save(measure(link));
    });

    // The language switch passes the position in the query, so that it also arrives in a new tab.
    const address = new URL(location.href);
    const passed = address.searchParams.get(PARAMETER);
    if (passed !== null) {
        address.searchParams.delete(PARAMETER);
        history.replaceState({ position: fromText(passed) }, "", address);
    }

    /** Makes a link to this page in another language lead to the current position. */
    const addTo = (/** @type {HTMLAnchorElement} */ link) => {
        const position = measure();
        const query = new URLSearchParams(link.search);
        query.set(PARAMETER, toText(position));
        link.search = String(query);
        link.hash = position.heading;
    };
    Reflect.set(globalThis, "haPosition", { addTo });
}
