// Connects mdBook's search bar and index with the scripts in `book/src/search`. Like the index, they are loaded
// when the reader opens the search. They are not modules, because browsers load no modules from a disk.

/* global path_to_root */

/** @typedef {{ title: string, body: string, breadcrumbs: string }} Section */
/** @typedef {{ ref: string, doc: Section, words?: string[] }} Result The target page highlights `words`. */
/** @typedef {{ documentStore: { docs: Record<string, Section> }, pipeline: { run(words: string[]): string[] } }} Index */
/**
 * @typedef {object} Scripts
 * @property {import("../src/search/pasted.js").Pasted} pasted
 * @property {import("../src/search/rank.js").Ranker} ranker
 * @property {import("../src/search/results.js").Decorate} decorate
 */

{
    const SCRIPTS = ["messages", "pasted", "terms", "rank", "results"];
    const ADDRESS_DELAY_MS = 400;
    const INPUT_METHOD_KEY_CODE = 229;

    const mdbook = Reflect.get(globalThis, "search");
    const { prototype } = Reflect.get(globalThis, "elasticlunr").Index;
    const bar = /** @type {HTMLInputElement} */ (document.getElementById("mdbook-searchbar"));
    const wrapper = /** @type {HTMLElement} */ (document.getElementById("mdbook-search-wrapper"));
    const scripts = /** @type {Scripts} */ ({});
    Reflect.set(globalThis, "haSearch", scripts);

    const mdbookSearch = prototype.search;
    /** @type {((query: string) => Result[]) | undefined} */
    let rank;
    /**
     * @this {Index}
     * @param {string} query
     * @param {object} options
     */
    const search = function (query, options) {
        rank ??= scripts.ranker(this.documentStore.docs, mdbook.doc_urls);
        const [ranked, mentions] = [rank(query), scripts.pasted.mentions(this, query)];
        /** @type {Result[]} */
        const literal = /\p{Script=Han}/u.test(query) ? [] : mdbookSearch.call(this, query, options);
        // An error or a field of `INFO` is meant literally, whereas a question is not.
        const found = mentions.length > 0 || /\bERR\b/.test(query) ? [...literal, ...mentions, ...ranked] : [...ranked, ...literal];
        const seen = new Set();
        const results = [...scripts.pasted.matches(this, query, mdbook.doc_urls), ...found].filter(({ ref }) => !seen.has(ref) && seen.add(ref));
        // By then, mdBook has made its list.
        queueMicrotask(() => bar.value.trim() === query && scripts.decorate(query, results));
        return results.map(({ ref, doc }) => ({ ref, doc: { ...doc, body: "" } }));
    };

    // mdBook searches when a key is released, so it misses text that is pasted with a mouse or on a phone.
    const searchNow = () => bar.dispatchEvent(new KeyboardEvent("keyup"));
    bar.addEventListener("input", event => Reflect.get(event, "isComposing") || searchNow());
    // An input method inserts words without a key event, and uses Enter, Escape and the arrows itself.
    bar.addEventListener("compositionend", searchNow);
    // This hides its keys from every handler on the page. Safari ends the composition before it reports the
    // last key, so only the key code identifies that one (WebKit bug 165004).
    const hideInputMethodKey = (/** @type {KeyboardEvent} */ event) => {
        if (event.isComposing || event.keyCode === INPUT_METHOD_KEY_CODE) event.stopPropagation();
    };
    addEventListener("keydown", hideInputMethodKey, { capture: true });
    addEventListener("keyup", hideInputMethodKey, { capture: true });

    // mdBook writes the query into the address after each key. Browsers limit how often a page may do that:
    // Safari throws an error after 100 changes in 30 seconds. So the address follows with a short delay.
    const replaceState = history.replaceState.bind(history);
    /** @type {(() => void) | null} */
    let pendingChange = null;
    const updateAddress = () => {
        pendingChange?.();
        pendingChange = null;
    };
    history.replaceState = (state, unused, url) => {
        const before = location.href;
        const hasQuery = (/** @type {string | URL} */ address) => new URL(address, before).searchParams.has("search");
        if (!url || !hasQuery(url) || !hasQuery(before)) {
            pendingChange = null;
            return replaceState(state, unused, url);
        }
        if (!pendingChange) setTimeout(updateAddress, ADDRESS_DELAY_MS);
        pendingChange = () => location.href === before && replaceState(state, unused, url);
    };
    // The browser's back button must return to the whole query.
    bar.addEventListener("blur", updateAddress);
    bar.addEventListener("keydown", event => event.key === "Enter" && updateAddress());
    // mdBook also changes the address for Escape, which repeats while it is held down.
    addEventListener("keydown", event => event.key === "Escape" && event.repeat && event.stopPropagation(), { capture: true });

    const searchFor = (/** @type {string} */ query) => {
        bar.value = query;
        searchNow();
    };
    const useSearch = (/** @type {typeof search} */ method) => {
        prototype.search = method;
        // mdBook repeats a search only after another query.
        if (mdbook.index && bar.value) ["?", bar.value].forEach(searchFor);
    };

    const load = (/** @type {string} */ name) => new Promise((onload, onerror) => {
        // @ts-expect-error: mdBook's page declares this constant.
        const src = `${path_to_root}search/${name}.js`;
        document.head.append(Object.assign(document.createElement("script"), { src, onload, onerror }));
    });
    const loadIfOpen = () => {
        if (wrapper.classList.contains("hidden")) return;
        observer.disconnect();
        // If the index arrives first, its results would be replaced while the reader chooses one.
        useSearch(() => []);
        Promise.all(SCRIPTS.map(load)).then(() => search, () => mdbookSearch).then(useSearch);
    };
    const observer = new MutationObserver(loadIfOpen);
    observer.observe(wrapper, { attributeFilter: ["class"] });
    loadIfOpen();
}
