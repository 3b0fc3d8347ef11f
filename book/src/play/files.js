// Loads the recorded forks. On a disk nothing can be fetched: there, `offline.js` replaces this module with one that contains them.

/** A promise's recorded fork: `lessons::experiment_runs::ExperimentRuns`. */
export async function loadFork(name) {
    const answer = await fetch(new URL(`../forks/${name}.json`, import.meta.url));
    if (!answer.ok) throw new Error(`${name}.json: ${answer.status}`);
    return answer.json();
}
