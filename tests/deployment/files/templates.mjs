// The files of `book/deploy`, whose placeholders have the form `{{node password}}`.

import { readFileSync } from "node:fs";
import { join } from "node:path";

export const DEPLOY = join(import.meta.dirname, "../../../book/deploy");
export const PASSWORDS = { "node password": "password-of-the-nodes", "sentinel password": "password-of-the-sentinels" };

/** The space makes a placeholder two arguments, which a directive for one password refuses. */
const PLACEHOLDER = /\{\{(\w+(?: \w+)+)\}\}/g;

export const template = (/** @type {string} */ path) => readFileSync(join(DEPLOY, path), "utf8");

/**
 * Replaces each placeholder with its value, or with one of `PASSWORDS`.
 * @type {(text: string, values: Record<string, string>) => string}
 */
export function fill(text, values) {
    /** @type {Record<string, string>} */
    const all = { ...PASSWORDS, ...values };
    return text.replace(PLACEHOLDER, (placeholder, name) => {
        if (!(name in all)) throw new Error(`${placeholder} has no value.`);
        return all[name];
    });
}
