// Finds the section that explains a pasted error or log line. Ranking by words is not enough, because a pasted
// line also has timestamps, addresses and the name of an exception.
//
// In the index, a section has its quoted texts between « and », and its keywords between ‹ and ›. Neither is
// translated, so this works alike in every language. Commas divide the keywords into items: the words of a
// question, a short query, or a field of `INFO`. A translation adds its own queries to those of a task in `runbooks.md`.

/** @typedef {import("../../theme/search.js").Index} Index */
/** @typedef {import("../../theme/search.js").Result} Result */
/** @typedef {{ matches(index: Index, query: string, urls: string[]): Result[], mentions(index: Index, query: string): Result[] }} Pasted */
/** @typedef {{ name: string, value: string }} Field */

{
    /** This many consecutive words identify a quoted text. */
    const MIN_RUN = 4;
    /** No page shows the texts of `messages.js`, so a coincidence would puzzle the reader. They need a longer run. */
    const MIN_MESSAGE_RUN = 5;
    /** Stands for a part of a quoted text that varies, such as an address. */
    const GAP = "…";
    /** A shorter query names a subject, which the chapters explain better. */
    const MIN_KEYWORDS = 3;
    /**
     * An error code or a Sentinel event at the start of a text. `ERR` identifies nothing, and a log line's
     * label, such as "MASTER timeout:", is not a code.
     */
    const CODE = /^(?!ERR\b)(?:[A-Z]{3,}\b(?! [a-z]+:)|[+-][a-z-]+)/;
    /** A Sentinel event, or the code of an error reply, anywhere in a pasted line. */
    const PASTED_CODE = /(?:^|[#*] )([+-][a-z]{3,}[a-z-]*)|\(error\) (?!ERR\b)([A-Z]{3,})\b/;
    const QUOTE = /«\s*(.*?)\s*»/g;
    const KEYWORDS = /‹(.*?)›/;
    /** `name:value` or `name=value`. Only a name with an underscore may have a space or nothing after its colon. */
    const FIELD = /\b([a-z]\w*_\w+)[:=] ?([\w.*-]*)|\b([a-z][\w-]*)[:=]([\w.*-]+)/g;

    /** The end of a log line's prefix: the time, and a mark for the level. */
    const LOG_LEVEL = /\d\d:\d\d:\d\d\.\d+ ([.*#-]) /;
    const WARNING = "#";
    /** Each line of a pasted log is a search of its own, so only this many are looked up singly. */
    const MAX_LINES = 12;

    const shared = Reflect.get(globalThis, "haSearch");

    /**
     * Splits a text into words. An event keeps its sign, because `-tilt` is the opposite of `+tilt`.
     * @param {string} text
     * @returns {string[]}
     */
    const wordsOf = text => text.match(/(?:\B[+-](?=[a-z]))?\w+(?:-\w+)*/g) ?? [];
    const lowerWordsOf = (/** @type {string} */ text) => wordsOf(text).map(word => word.toLowerCase());

    const wordsWithGaps = (/** @type {string} */ text) => text.split(/…|\.{3}/).flatMap(part => [...lowerWordsOf(part), GAP]);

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
        const run = longestRun(wordsWithGaps(query), wordsWithGaps(quote));
        if (run >= MIN_RUN || (run > 1 && run === words.length)) return run;
        // Within a sentence, "loading" and "moved" are ordinary words.
        const code = quote.match(CODE)?.[0];
        return code && (wordsOf(query).includes(code) || query.toUpperCase() === code) ? 1 : 0;
    };

    /**
     * The score of each section to which `messages.js` leads for this query, by its URL.
     * @param {string} query
     */
    const messageScores = query => {
        const asked = wordsWithGaps(query.replace(/\bprimary\b/gi, "master").replace(/\bslave\b/gi, "replica"));
        const textScore = (/** @type {string} */ text) => {
            const run = longestRun(asked, wordsWithGaps(text));
            return run >= Math.min(MIN_MESSAGE_RUN, wordsOf(text).length) ? run : 0;
        };
        /** @type {Map<string, number>} */
        const scores = new Map();
        for (const { urls, texts } of /** @type {import("./messages.js").Messages[]} */ (shared.messages)) {
            const score = Math.max(...texts.map(textScore));
            // The fraction keeps the sections in their order, and after an entry that quotes as many of the words.
            urls.forEach((url, position) => scores.set(url, Math.max(scores.get(url) ?? 0, score - (position + 1) / (urls.length + 1))));
        }
        return scores;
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
     * The sections whose quoted texts, messages or keywords match, the best first.
     * @param {Index} index
     * @param {string} query
     * @param {string[]} urls The URL of each section.
     */
    const textMatches = (index, query, urls) => {
        const messages = messageScores(query);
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
            const message = messages.get(urls[Number(ref)]) ?? 0;
            return { ref, doc, score: Math.max(message, ...quotes) + Math.max(0, ...items) + fieldScore(fields, fieldsOf(list)) };
        }));
    };

    /**
     * The messages of a pasted log, the warnings first. The search bar has removed the line breaks.
     * @param {string} query
     */
    const logLinesOf = query => {
        const [, ...parts] = query.split(LOG_LEVEL);
        const lines = parts.flatMap((level, index) => (index % 2 ? [] : [{ level, text: parts[index + 1] }]));
        const rank = (/** @type {{ level: string }} */ { level }) => Number(level !== WARNING);
        return lines.sort((one, other) => rank(one) - rank(other)).map(({ text }) => text);
    };

    /**
     * Like `textMatches`, but a log begins with the best section for each line. Otherwise its longest line would win,
     * although the first warning is more often the cause.
     * @param {Index} index
     * @param {string} query
     * @param {string[]} urls
     */
    const matches = (index, query, urls) => {
        const lines = logLinesOf(query).slice(0, MAX_LINES);
        const firsts = lines.length > 1 ? lines.flatMap(line => textMatches(index, line, urls).slice(0, 1)) : [];
        return [...firsts, ...textMatches(index, query, urls)];
    };

    /**
     * The sections that mention a Sentinel event or an error code, first those that do so most often.
     * @param {Index} index
     * @param {string} code
     */
    const codeMentions = (index, code) => bestFirst(Object.entries(index.documentStore.docs).map(([ref, doc]) => {
        const score = doc.body.includes(code) ? wordsOf(doc.body).filter(word => word === code).length : 0;
        return { ref, doc, score, words: [code.replace(/^[+-]/, "")] };
    }));

    /**
     * The sections that mention a code or a field of the query, the best first. mdBook takes a name and its value
     * for one word, so it finds neither the name with another value nor the name alone.
     * @param {Index} index
     * @param {string} query
     */
    const mentions = (index, query) => {
        const [, event, errorCode] = query.match(PASTED_CODE) ?? [];
        if (event ?? errorCode) return codeMentions(index, event ?? errorCode);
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

    shared.pasted = { matches, mentions };
}
