// Ranks the sections of mdBook's index by the terms of a query. As in BM25, a rare term counts more than a
// common one, and a long section needs more mentions than a short one.

/** @typedef {import("./terms.js").Term} Term */
/** @typedef {import("./terms.js").Match} Match */
/** @typedef {import("../../theme/search.js").Result} Result */
/** @typedef {(docs: Record<string, Result["doc"]>, urls: string[]) => (query: string) => Result[]} Ranker */

{
    /** A subject in the glossary, as `book/tools/preprocessor/src/names.rs` writes it. */
    const SUBJECT = /⟦(.*?)⟧/g;
    /** What a term adds to a section's score in each place. Any number of mentions in the text add at most 1. */
    const [IN_HEADING, IN_PAGE_TITLE, EXPLAINED_HERE] = [0.8, 0.3, 1.6];
    /** The weight of a part of a name. */
    const PART = 0.4;
    /** These sections mention many subjects that others explain. */
    const SECONDARY = /^(syllabus|glossary|usage|mistakes|understood|workshop|differences|ch12-|ch\d+-design-task|cheat-sheet)|#(your-|extras|check-your|further-reading)/;
    const SECONDARY_WEIGHT = 0.5;
    /** The weight of a troubleshooting entry if the query describes a symptom. */
    const SYMPTOM_WEIGHT = 1.7;
    /** No question is longer. A pasted log may be, and `pasted.js` reads all of it. */
    const MAX_QUERY = 500;

    const shared = Reflect.get(globalThis, "haSearch");
    const sum = (/** @type {number[]} */ numbers) => numbers.reduce((total, number) => total + number, 0);
    /** @returns {number} */
    const wordCount = (/** @type {Match[]} */ matches) => sum(matches.map(({ parts }) => wordCount(parts) || 1));

    /** @type {Ranker} */
    shared.ranker = (docs, urls) => {
        /** @type {import("./terms.js").Terms} */
        const { normalise, withoutNoise, parser } = shared.terms;
        const sections = Object.entries(docs).map(([ref, doc]) => ({
            ref,
            doc,
            url: urls[Number(ref)],
            heading: normalise(doc.title),
            page: normalise(doc.breadcrumbs.split("»")[0]),
            text: normalise(`${doc.title} ${doc.body.replace(SUBJECT, "")}`),
        }));
        const averageLength = sum(sections.map(({ text }) => text.length)) / sections.length;
        /**
         * Each key starts a search, and changes only one of its terms.
         * @type {Map<string, { prominence: number[], count: number, rarity: number }>}
         */
        const measured = new Map();

        /**
         * How rare a term is in the book, and how prominent in each section.
         * @param {string[]} patterns
         */
        const measure = patterns => {
            const known = measured.get(patterns.join());
            if (known) return known;
            const isIn = (/** @type {string} */ text) => Number(patterns.some(pattern => text.includes(pattern)));
            const prominence = sections.map(({ heading, page, text }) => {
                const count = sum(patterns.map(pattern => text.split(pattern).length - 1));
                const mentions = count / (count + 0.5 + text.length / averageLength);
                return mentions + IN_HEADING * isIn(heading) + IN_PAGE_TITLE * isIn(page);
            });
            const count = prominence.filter(Boolean).length;
            const result = { prominence, count, rarity: Math.log(1 + sections.length / (count + 5)) };
            measured.set(patterns.join(), result);
            return result;
        };

        /**
         * What a term adds to the score of each section.
         * @param {Term} term
         * @param {number} weight How much its mentions count.
         * @param {number} share Its share of the query. Not every question about a master asks what a master is.
         */
        const scoresOf = ({ patterns, urls }, weight, share) => {
            const exact = measure(patterns);
            // The reader may still be typing this word.
            const { prominence, rarity } = exact.count > 0 ? exact : measure(patterns.map(pattern => pattern.trimEnd()));
            return sections.map(({ url }, index) => {
                const position = urls.indexOf(url);
                return rarity * (weight * prominence[index] + (position < 0 ? 0 : EXPLAINED_HERE * share * 0.8 ** position));
            });
        };

        const allSubjects = Object.values(docs).flatMap(doc => [...doc.body.matchAll(SUBJECT)].map(([, json]) => JSON.parse(json)));
        const parse = parser(allSubjects, word => measure([normalise(word)]).count > 0);

        return wholeQuery => {
            const query = withoutNoise(wholeQuery.slice(0, MAX_QUERY));
            const { stated, implied, isSymptom, respaced } = parse(query);
            /** @type {Map<string, { term: Term, scores: number[] }>} */
            const unique = new Map();
            const add = (/** @type {Match[]} */ matches, /** @type {number} */ weight) => matches.map(match => {
                const [term, share] = [match.term, wordCount([match]) / wordCount(stated)];
                const entry = unique.get(term.patterns[0]) ?? { term, scores: scoresOf(term, weight, share) };
                unique.set(term.patterns[0], entry);
                return entry;
            });
            const asked = add(stated, 1);
            // Its words are counted already, so an implied subject only points to its sections.
            add(implied, 0);
            add(stated.flatMap(({ parts }) => parts), PART);
            const terms = [...unique.values()];
            const subjects = terms.filter(({ term }) => term.urls.length > 0);
            const phrases = [normalise(query), respaced];

            const scored = sections.flatMap(({ ref, doc, url, heading, text }, index) => {
                const isHere = (/** @type {{ scores: number[] }} */ { scores }) => scores[index] > 0;
                // One ordinary word out of many is a coincidence.
                const isRelevant = subjects.some(isHere) || asked.filter(isHere).length >= Math.max(1, asked.length / 2);
                if (!isRelevant) return [];
                let score = sum(terms.map(({ scores }) => scores[index]));
                // The query quotes a heading, a setting or a message.
                if (asked.length > 1 && phrases.some(phrase => text.includes(phrase))) score *= asked.length;
                const isWanted = phrases.includes(heading) || subjects.some(({ term }) => term.urls.includes(url));
                if (SECONDARY.test(url) && !isWanted) score *= SECONDARY_WEIGHT;
                if (isSymptom && url.startsWith("troubleshooting") && !url.endsWith("#troubleshooting")) score *= SYMPTOM_WEIGHT;
                return { ref, doc, score, words: (asked.some(isHere) ? asked : terms).filter(isHere).flatMap(({ term }) => term.names) };
            });
            return scored.sort((one, other) => other.score - one.score);
        };
    };
}
