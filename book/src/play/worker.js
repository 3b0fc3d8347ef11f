// The engine's thread: it takes requests and answers with runs. While it computes, the page stays usable.

import { lean } from "./messages.js";

const file = new URL("engine.wasm", self.location.href);
let engine = null;

async function load() {
    const answer = await fetch(file);
    if (!answer.ok) throw new Error(`${file.pathname}: ${answer.status}`);
    // A browser compiles the file while it arrives, but only if the server sends the right type. Not every server does.
    const isNamed = answer.headers.get("Content-Type") === "application/wasm";
    const { instance } = await (isNamed ? WebAssembly.instantiateStreaming(answer) : WebAssembly.instantiate(await answer.arrayBuffer()));
    return instance.exports;
}

function run({ alloc, free, run, memory }, request) {
    const text = new TextEncoder().encode(request);
    const at = alloc(text.length);
    new Uint8Array(memory.buffer, at, text.length).set(text);
    const told = run(at, text.length);
    free(at, text.length);
    const length = new DataView(memory.buffer).getUint32(told, true);
    const answer = new TextDecoder().decode(new Uint8Array(memory.buffer, told + 4, length));
    free(told, length + 4);
    return answer;
}

self.onmessage = async ({ data: request }) => {
    try {
        engine ??= await load();
        self.postMessage({ begun: true });
        const answer = JSON.parse(run(engine, request));
        self.postMessage({ run: Array.isArray(answer) ? answer : lean(answer) });
    } catch ({ name, message }) {
        self.postMessage({ failed: { name, message } });
    }
};
