// Finds the section that explains a pasted error or log line. Ranking by words is not enough, because a pasted
// line also has timestamps, addresses and the name of an exception.
//
// In the index, a section has its quoted texts between « and », and its keywords between ‹ and ›. Neither is
// translated, so this works alike in every language. Commas divide the keywords into items: the words of a
// question, a short query, or a field of `INFO`. A translation adds its own queries to those of a runbook.

/** @typedef {import("../../theme/search.js").Index} Index */
/** @typedef {Record<"matches" | "mentions", (index: Index, query: string) => import("../../theme/search.js").Result[]>} Pasted */
/** @typedef {{ name: string, value: string }} Field */

{
    /** This many consecutive words identify a quoted text. */
    const MIN_RUN = 4;
    /** Stands for a part of a quoted text that varies, such as an address. */
    const GAP = "…";
    /** A shorter query names a subject, which the chapters explain better. */
    const MIN_KEYWORDS = 3;
    /**
     * An error code or a Sentinel event at the start of a text. `ERR` identifies nothing, and a log line's
     * label, such as "MASTER timeout:", is not a code.
     */
    const CODE = /^(?!ERR\b)(?:[A-Z]{3,}\b(?! [a-z]+:)|[+-][a-z-]+)/;
    const QUOTE = /«\s*(.*?)\s*»/g;
    const KEYWORDS = /‹(.*?)›/;
    /** `name:value` or `name=value`. Only a name with an underscore may have a space or nothing after its colon. */
    const FIELD = /\b([a-z]\w*_\w+)[:=] ?([\w.*-]*)|\b([a-z][\w-]*)[:=]([\w.*-]+)/g;

    /**
     * Splits a text into words. An event keeps its sign, because `-tilt` is the opposite of `+tilt`.
     * @param {string} text
     * @returns {string[]}
     */
    const wordsOf = text => text.match(/(?:\B[+-](?=[a-z]))?\w+(?:-\w+)*/g) ?? [];
    const lowerWordsOf = (/** @type {string} */ text) => wordsOf(text).map(word => word.toLowerCase());

    /**
     * The greatest number of consecutive words that both lists have. A gap in `other` stands for any words,
     * and does not end a run: "Slot 0 is already busy" has four words of "ERR Slot … is already busy".
     * @param {string[]} one
     * @param {string[]} other
     */
    const longestRun = (one, other) => {
        let [longest, runs] = [0, other.map(() => 0)];
        for (const word of one) {
            runs = other.map((candidate, index) => {
                const before = runs[index - 1] ?? 0;
                if (candidate === GAP) return Math.max(before, runs[index]);
                return candidate === word ? before + 1 : 0;
            });
            longest = Math.max(longest, ...runs);
        }
        return longest;
    };

    /**
     * How many words of a quoted text the query has, or 0 if the match may be a coincidence.
     * @param {string} query
     * @param {string} quote
     */
    const quoteScore = (query, quote) => {
        const words = lowerWordsOf(quote);
        const withGaps = quote.split(GAP).flatMap(part => [...lowerWordsOf(part), GAP]);
        const run = longestRun(lowerWordsOf(query), withGaps);
        if (run >= MIN_RUN || (run > 1 && run === words.length)) return run;
        // Within a sentence, "loading" and "moved" are ordinary words.
        const code = quote.match(CODE)?.[0];
        return code && (wordsOf(query).includes(code) || query.toUpperCase() === code) ? 1 : 0;
    };

    /**
     * How many of the query's words are keywords, or 0 unless most of them are.
     * @param {Set<string>} asked
     * @param {Set<string>} keywords
     */
    const keywordScore = (asked, keywords) => {
        const count = [...asked].filter(word => keywords.has(word)).length;
        return count >= MIN_KEYWORDS && 2 * count > asked.size ? count : 0;
    };

    /**
     * Whether two texts are equal but for case, spaces and articles.
     * @param {string} query
     * @param {string} phrase
     */
    const isPhrase = (query, phrase) => {
        const compact = (/** @type {string} */ text) => text.toLowerCase().replace(/\b(?:an?|the)\b|\s/g, "");
        return compact(phrase) !== "" && compact(phrase) === compact(query);
    };

    /**
     * @param {string} text
     * @returns {Field[]}
     */
    const fieldsOf = text => [...text.toLowerCase().matchAll(FIELD)].map(match => ({ name: match[1] ?? match[3], value: match[2] ?? match[4] }));

    /**
     * How many of the `listed` fields are among the `pasted` ones. The value `*` matches any value.
     * @param {Field[]} pasted
     * @param {Field[]} listed
     */
    const fieldScore = (pasted, listed) =>
        listed.filter(({ name, value }) => pasted.some(field => field.name === name && [field.value, "*"].includes(value))).length;

    /**
     * @template {{ score: number }} Scored
     * @param {Scored[]} scored
     */
    const bestFirst = scored => scored.filter(({ score }) => score > 0).sort((one, other) => other.score - one.score);

    /**
     * The sections whose quoted texts or keywords match, the best first.
     * @param {Index} index
     * @param {string} query
     */
    const matches = (index, query) => {
        const stems = (/** @type {string} */ text) => new Set(index.pipeline.run(lowerWordsOf(text)));
        const [asked, fields] = [stems(query), fieldsOf(query)];
        const itemScore = (/** @type {string} */ item) => {
            const keywords = stems(item);
            // "lagging replica" is the same query as "replica lag".
            const hasSameWords = asked.size > 1 && asked.size === keywords.size && [...asked].every(word => keywords.has(word));
            return keywordScore(asked, keywords) || Number(hasSameWords || isPhrase(query, item));
        };
        return bestFirst(Object.entries(index.documentStore.docs).map(([ref, doc]) => {
            const quotes = [...doc.body.matchAll(QUOTE)].map(([, quote]) => quoteScore(query, quote));
            const list = doc.body.match(KEYWORDS)?.[1] ?? "";
            const items = list ? list.replace(FIELD, "").split(",").map(itemScore) : [];
            return { ref, doc, score: Math.max(0, ...quotes) + Math.max(0, ...items) + fieldScore(fields, fieldsOf(list)) };
        }));
    };

    /**
     * The sections that mention a field of the query, the best first. mdBook takes a name and its value for one
     * word, so it finds neither the name with another value nor the name alone.
     * @param {Index} index
     * @param {string} query
     */
    const mentions = (index, query) => {
        const fields = fieldsOf(query);
        if (fields.length === 0) return [];
        // Within a log line or a sentence, a name such as "id" is an ordinary word.
        const hasOnlyFields = !/[a-z]/.test(query.toLowerCase().replace(FIELD, ""));
        const wanted = fields.filter(({ name }) => hasOnlyFields || name.includes("_"));
        const sections = Object.entries(index.documentStore.docs).map(([ref, doc]) => {
            const vocabulary = new Set(lowerWordsOf(doc.body));
            const named = wanted.filter(({ name }) => vocabulary.has(name));
            const withValue = named.filter(({ value }) => vocabulary.has(value));
            return { ref, doc, vocabulary, score: named.length + withValue.length + fieldScore(named, fieldsOf(doc.body)) };
        });
        const found = bestFirst(sections);
        if (found.length > 0) return found;
        // The book does not have every field, but it may have the words of the name.
        return sections.filter(({ vocabulary }) => wanted.some(({ name }) => name.split("_").every(word => vocabulary.has(word))));
    };

    Reflect.get(globalThis, "haSearch").pasted = { matches, mentions };
}
