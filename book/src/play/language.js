// The words of the player in the language of the page. A translated page has them in `haWords`; on an English one nothing changes.
//
// `cargo book translate` finds the texts in the calls of `t` and `tParts`, so each must stand there whole, in double quotes.

const { texts = {}, engine = {} } = globalThis.haWords ?? {};
const PLACEHOLDER = /\{(\w+)\}/;
const WIDE = /[\u2e80-\u9fff\uff01-\uff60]/g;

const filled = (template, values) => template.split(PLACEHOLDER).map((part, index) => index % 2 ? values[part] : part);

/** A text as a list of its parts, with a value in the place of each `{name}`. A value may be an element. */
export const tParts = (english, values) => filled(texts[english] ?? english, values);

/** A text with a value in the place of each `{name}`. */
export const t = (english, values) => tParts(english, values).join("");

/** The longest first: a short one would take the words of a longer one for a value. */
const TEMPLATES = Object.keys(engine).sort((one, other) => other.length - one.length).map(english => {
    const parts = english.split(PLACEHOLDER).map((part, index) => index % 2 ? `(?<${part}>.+?)` : part.replace(/\W/g, "\\$&"));
    // The second place of a name repeats the first.
    const once = parts.map((part, index) => index % 2 && parts.indexOf(part) < index ? ".+?" : part);
    return { pattern: new RegExp(`^${once.join("")}$`), translation: engine[english] };
});

/** A text of the engine, which speaks only English. It is recognised by its template in `book/po/elsewhere.toml`. */
export function fromEngine(english) {
    const found = TEMPLATES.find(({ pattern }) => pattern.test(english));
    return found ? filled(found.translation, found.pattern.exec(english).groups).join("") : english;
}

/** A sentence that another one follows. A Chinese full stop has its space in itself. */
export const spaced = sentence => /[。？！：]$/.test(sentence) ? sentence : `${sentence} `;

/** Sentences, one after the other. */
export const sentences = (...all) => all.filter(Boolean).map(spaced).join("").trimEnd();

/** How many letters are as wide as a text: a Chinese sign counts as two. */
export const columns = text => text.replace(WIDE, "..").length;
