// Plays requests in the page's engine: `node engine.mjs engine.wasm`, a request in each line, an answer for each.
import { readFileSync } from "node:fs";
import { createInterface } from "node:readline";

const { instance } = await WebAssembly.instantiate(readFileSync(process.argv[2]), {});
const { memory, alloc, free, run } = instance.exports;

for await (const line of createInterface({ input: process.stdin })) {
    const request = new TextEncoder().encode(line);
    const at = alloc(request.length);
    new Uint8Array(memory.buffer, at, request.length).set(request);
    const answer = run(at, request.length);
    free(at, request.length);
    const length = new DataView(memory.buffer).getUint32(answer, true);
    const text = new TextDecoder().decode(new Uint8Array(memory.buffer, answer + 4, length));
    free(answer, 4 + length);
    process.stdout.write(text + "\n");
}
