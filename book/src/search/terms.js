// Turns a query into terms. A term is a word, or a subject of `names.toml` with all its names.

/** @typedef {{ names: string[], urls: string[] }} Subject */
/**
 * @typedef {object} Term
 * @property {string[]} names
 * @property {string[]} patterns What stands for this term in a normalised text.
 * @property {string[]} urls The sections that explain it.
 */
/** @typedef {{ term: Term, parts: Match[] }} Match A term in a query. "replica lag" has two parts. */
/** @typedef {(query: string) => { stated: Match[], implied: Match[], isSymptom: boolean, respaced: string }} Parser */
/**
 * @typedef {object} Terms
 * @property {(text: string) => string} normalise
 * @property {(text: string) => string} withoutNoise
 * @property {(subjects: Subject[], isInBook: (word: string) => boolean) => Parser} parser
 */

{
    /** Each Chinese character is a token, so spaces around Latin words make no difference. */
    const TOKEN = /[a-z0-9]+|\p{Script=Han}/gu;
    const HAN = /\p{Script=Han}/u;
    /** Words that make a question, but say nothing about its subject. mdBook's stop words are ignored too. */
    const IGNORED = new Set(`
        redis need needed explain explained mean means meaning happen happens work works use using way possible
        tutorial understanding overview between during s t issue problem
        什么 为什么 为何 为啥 怎么 怎样 怎么样 怎么办 如何 哪 哪些 哪个 哪里 多少 是否 能否 可以 需要 应该 请问 时候 之间
        的 了 吗 呢 是 有 和 与 及 或 在 中 时 后 会 能 要 个 到 由 对 把 被 将 让 用 做 都 还 就 这 那 我 你 它 办
        一个 一下 以及 还是 进行 使用 实现 原理 机制 详解 介绍 简介 概述 作用 过程 流程 问题 解决 处理 应对 工作 导致
    `.trim().split(/\s+/));
    /** These stop words change the subject, as in "read-only". */
    const KEPT = new Set(["only", "off"]);
    /** `host:port`, an IP address or a time. Those of a pasted error would match any example in the book. */
    const ADDRESS = /\b(?:[a-z\d.-]*:\d{4,5}\b|\d+(?:\.\d+){3}\b|\d\d:\d\d:[\d.]+)/gi;
    /** What precedes the message in a log line: `1:M 26 Dec 2026 03:12:45.120 # `. */
    const LOG_PREFIX = /(?:\d+:[A-Z] )?\d\d [A-Z][a-z]{2} (?:\d{4} )?[\d:.]+ [.*#-] /g;
    /** What precedes an error reply in `redis-cli`, with the code that identifies nothing. */
    const REPLY_PREFIX = /\(error\) (?:ERR )?/g;
    /** A node ID, run ID or replication ID. */
    const ID = /\b[\da-f]{40}\b/g;
    /** Each of these words, or another of its names, says that something is wrong. */
    const TROUBLE = ["not", "down", "stuck", "error", "fail", "refused", "timeout", "repeatedly", "lost"];
    /** Such a question is about how Redis works, even if it names a failure. */
    const STUDY = /\b(?:what (?:happens|if)|how (?:does|is|are)|why not)\b|原理|机制|会怎|为什么不用/i;

    const { stemmer, stopWordFilter } = Reflect.get(globalThis, "elasticlunr");
    const segmenter = Intl.Segmenter && new Intl.Segmenter("zh", { granularity: "word" });
    /** @type {Map<string, string>} */
    const stems = new Map();

    const tokensOf = (/** @type {string} */ text) => [...text.normalize("NFKC").toLowerCase().match(TOKEN) ?? []];
    const stem = (/** @type {string} */ token) => {
        // The stemmer knows only American endings.
        if (!stems.has(token)) stems.set(token, stemmer(token.replace(/(\w{5})is(?=ation|e[ds]?$|ing$)/, "$1iz")));
        return stems.get(token);
    };
    const patternOf = (/** @type {string[]} */ tokens) => ` ${tokens.map(stem).join(" ")} `;
    const normalise = (/** @type {string} */ text) => patternOf(tokensOf(text));

    /**
     * The words of a text that are worth a search.
     * @param {string[]} tokens
     */
    const wordsOf = tokens => {
        const text = tokens.map(token => (HAN.test(token) ? token : ` ${token} `)).join("");
        const segments = segmenter ? [...segmenter.segment(text)].map(({ segment }) => segment) : text.split(/( )/);
        const isIgnored = (/** @type {string} */ word) =>
            IGNORED.has(word) || !(stopWordFilter(word) || KEPT.has(word)) || (HAN.test(word) && [...word].every(ch => IGNORED.has(ch)));
        // The segmenter splits a word that it does not know into characters, so consecutive ones are joined again.
        const spaced = segments.map(word => (isIgnored(word) ? " " : word.length === 1 ? word : ` ${word} `));
        return spaced.join("").split(" ").filter(Boolean);
    };

    /** Removes the parts of a pasted line that say nothing about its subject. */
    const withoutNoise = (/** @type {string} */ text) =>
        [LOG_PREFIX, REPLY_PREFIX, ADDRESS, ID].reduce((rest, noise) => rest.replace(noise, " "), text);

    /**
     * Makes a function that gives a query the spacing of the names: "switch over" becomes "switchover", and
     * "splitbrain" becomes "split brain".
     * @param {string[][]} names The tokens of each name.
     * @param {(word: string) => boolean} isInBook
     * @returns {(tokens: string[]) => string[]}
     */
    const respacer = (names, isInBook) => {
        const english = names.filter(name => !HAN.test(name.join("")));
        const patterns = new Set(english.map(patternOf));
        const words = new Map(english.flat().map(word => [stem(word), word]));
        const compounds = new Map(english.map(name => [stem(name.join("")), name]));
        // The first word may have an ending, as in "switching over".
        const join = (/** @type {string} */ first, /** @type {string} */ second) => {
            if (patterns.has(patternOf([first, second]))) return undefined;
            const word = words.get(stem(first + second)) ?? words.get(stem(stem(first) + second));
            // The stemmer takes a word such as "al" or "s" for an ending.
            return word && stem(word) !== stem(first) ? word : undefined;
        };
        return tokens => {
            /** @type {string[]} */
            const result = [];
            for (const token of tokens) {
                const joined = result.length > 0 && join(result[result.length - 1], token);
                const compound = compounds.get(stem(token));
                if (joined) result[result.length - 1] = joined;
                else result.push(...(compound && compound.length > 1 && !isInBook(token) ? compound : [token]));
            }
            return result;
        };
    };

    /** @returns {Term[]} */
    const termsIn = (/** @type {Match[]} */ matches) => matches.flatMap(({ term, parts }) => [term, ...termsIn(parts)]);

    /** @type {Terms["parser"]} */
    const parser = (subjects, isInBook) => {
        const terms = subjects.map(subject => ({ ...subject, patterns: [...new Set(subject.names.map(normalise))] }));
        const byPattern = new Map(terms.flatMap(term => term.patterns.map(pattern => [pattern, term])));
        const names = terms.flatMap(term => term.names.map(name => ({ term, tokens: tokensOf(name) })));
        const respace = respacer(names.map(({ tokens }) => tokens), isInBook);
        const longestName = Math.max(0, ...names.map(({ tokens }) => tokens.length));

        /**
         * Takes the longest name at each position, and splits the rest into words.
         * @param {string[]} tokens
         * @param {number} limit The length of the longest name to take.
         * @returns {Match[]}
         */
        const split = (tokens, limit) => {
            const words = (/** @type {number} */ end) =>
                wordsOf(tokens.slice(0, end)).map(word => ({ term: { names: [word], patterns: [normalise(word)], urls: [] }, parts: [] }));
            for (let start = 0; start < tokens.length; start++) {
                for (let end = Math.min(start + limit, tokens.length); end > start; end--) {
                    const name = tokens.slice(start, end);
                    const term = byPattern.get(patternOf(name));
                    if (term) return [...words(start), { term, parts: partsOf(name) }, ...split(tokens.slice(end), limit)];
                }
            }
            return words(tokens.length);
        };
        const partsOf = (/** @type {string[]} */ name) => {
            const parts = split(name, name.length - 1);
            return parts.length > 1 ? parts : [];
        };
        const compounds = names.map(({ term, tokens }) => ({ term, parts: partsOf(tokens) })).filter(({ parts }) => parts.length > 0);

        const isTrouble = (/** @type {Term} */ { patterns, urls }) =>
            urls[0]?.startsWith("troubleshooting") || TROUBLE.some(word => patterns.includes(normalise(word)));

        return query => {
            const tokens = respace(tokensOf(query));
            const stated = split(tokens, longestName);
            const sources = new Map(stated.flatMap(match => termsIn([match]).map(term => [term.patterns[0], match])));
            // "How many sentinels" has all parts of "number of sentinels".
            const implied = compounds.filter(({ parts }) => {
                const used = new Set(parts.map(({ term }) => sources.get(term.patterns[0])));
                return used.size > 1 && !used.has(undefined);
            });
            // One word alone, such as `FAIL`, names a subject.
            const isSymptom = tokens.length > 1 && !STUDY.test(query) && [...stated, ...implied].some(({ term }) => isTrouble(term));
            return { stated, implied, isSymptom, respaced: patternOf(tokens) };
        };
    };

    Reflect.get(globalThis, "haSearch").terms = { normalise, withoutNoise, parser };
}
