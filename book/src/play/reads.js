// The network delivers one command in two pieces. Which name does the shop show to which customer?

import { make } from "./dom.js";
import { t, tParts } from "./language.js";

const NAMES = ["Ada", "Grace", "Edsger"];
/** In the middle of the command, where nothing looks complete. */
const CUT = 15;

export class Reads {
    constructor(onchange) {
        this.cut = make("input", { type: "range", min: 0, max: 25, value: CUT, oninput: onchange });
        this.server = make("select", { onchange }, make("option", { value: "hasty" }, t("treats each read as one command")), make("option", { value: "patient" }, t("waits until a command is complete")));
        this.controls = [make("label", {}, tParts("Cut after byte {slider}", { slider: this.cut })), make("label", {}, tParts("The server {choice}", { choice: this.server }))];
        this.pieces = make("p", { class: "play-pieces" });
        this.rows = make("tbody", {});
        const head = make("tr", {}, make("th", {}, t("Customer")), make("th", {}, t("The shop shows")));
        this.picture = make("div", {}, this.pieces, make("table", { class: "play-names", "aria-live": "polite" }, make("thead", {}, head), this.rows));
    }

    /** Until the reader cuts it, the command arrives whole. */
    wanted(isCut) {
        return { cut: isCut ? Number(this.cut.value) : 0 };
    }

    show({ command, ...shown }, isCut) {
        this.cut.max = command.length;
        const cut = isCut ? Number(this.cut.value) : 0;
        const [first, second] = [command.slice(0, cut), command.slice(cut)].filter(piece => piece).map(piece => make("code", {}, escaped(piece)));
        const arrives = second ? tParts("The command for Grace arrives as {first} and {second}", { first, second }) : tParts("The command for Grace arrives as {first}", { first });
        this.pieces.replaceChildren(...arrives);
        this.rows.replaceChildren(...shown[this.server.value].map((text, place) => {
            const name = NAMES[place % NAMES.length];
            return make("tr", { class: text === name ? null : "wrong" }, make("td", {}, name), make("td", {}, text));
        }));
    }
}

/** Line ends as the chapters write them. */
function escaped(text) {
    return text.replaceAll("\r", "\\r").replaceAll("\n", "\\n");
}
