// The record of a client's writes.

/**
 * The times are in milliseconds. A write is `confirmed` once `WAIT` has reported that some or all replicas have it.
 * @typedef {{key: string, at: number, acknowledged?: number, confirmed?: "some" | "all"}} Write
 */

/** Each time from a write to the next `OK`. The last one has no end if the client is still waiting. */
export function waitsOf(/** @type {Write[]} */ writes) {
    /** @type {{from: number, to?: number}[]} */
    const waits = [];
    for (const { at, acknowledged } of writes) {
        const last = waits.at(-1);
        if (last && last.to === undefined) last.to = acknowledged;
        else waits.push({ from: at, to: acknowledged });
    }
    return waits;
}
