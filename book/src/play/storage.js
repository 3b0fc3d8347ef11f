// What the scenes remember from one visit to the next.

/** A browser may refuse its storage. Then nothing is remembered, and the result is `null`. */
export function withStorage(use) {
    try {
        return use(localStorage);
    } catch {
        return null;
    }
}
