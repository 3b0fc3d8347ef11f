// The log's sentences for the acts of a failure. The player's own begin with "You", but here the test has caused them.

/** @import { Act } from "./types.js" */
import { list } from "../acts.js";
import { t } from "../language.js";

/** Two commands only stand in for what a server does by itself; see `checkpoint` in `requests.js`. */
function commandText(/** @type {Act} */ act) {
    if (act.command === "SAVE") return t("{host} writes its periodic snapshot.", act);
    if (act.command === "BGREWRITEAOF") return t("The append-only file of {host} reaches the disk.", act);
    return t("The operator sends a command to {host}: {command}", act);
}

/** @type {Record<string, (act: Act) => string>} By the verb of the act. */
const SENTENCES = {
    ask: commandText,
    kill: act => act.unsynced === "lost" ? t("{host} loses power.", act) : t("{host} crashes.", act),
    "lose-data": act => t("{host} crashes, and loses its data files.", act),
    stop: act => t("The operator shuts {host} down.", act),
    restart: act => t("{host} is started again.", act),
    pause: act => t("{host} freezes.", act),
    resume: act => t("{host} resumes.", act),
    cut: act => t("The network fails between {hosts} and all other hosts.", { hosts: list(act.from) }),
    "heal-all": () => t("The network works again."),
    write: act => t("{client} writes once more.", act),
};

export const narration = (/** @type {Act} */ act) => SENTENCES[act.do](act);
