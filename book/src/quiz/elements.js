// `<ha-quiz>` asks questions, and `<ha-understood>` counts them on the overview. `book/tools/preprocessor/src/quiz.rs` places both.
// An answer and its reasons enter the page only after the reader's choice.

if (!customElements.get("ha-quiz")) {
    const { bank, storage } = haQuiz;
    const now = () => Math.floor(Date.now() / 1000);
    const root = new URL("..", document.currentScript.src);

    // As in `play/language.js`, which is a module: a page on a disk cannot load one.
    const tParts = (english, values) => (globalThis.haWords?.texts[english] ?? english).split(/\{(\w+)\}/).map((part, index) => (index % 2 ? values[part] : part));
    const t = (english, values) => tParts(english, values).join("");
    /** What comes between a sentence and the next one. A Chinese full stop has its space in itself. */
    const gap = sentence => (/[。？！：]$/.test(sentence) ? "" : " ");

    /** An element with properties and children. Text is never read as HTML, and a child that is false is left out. */
    const element = (tag, properties, ...children) => {
        const made = Object.assign(document.createElement(tag), properties);
        made.append(...children.flat().filter(Boolean));
        return made;
    };
    const prose = text => text.split("`").map((part, index) => (index % 2 ? element("code", {}, part) : part));
    const button = (label, onclick) => element("button", { type: "button", onclick }, label);
    const link = (label, page) => element("a", { href: new URL(page, root) }, label);

    /** The questions of an element: those of its chapter, or only those about its exercise or its promise. */
    const questionsOf = ({ dataset: { chapter, exercise, promise } }) =>
        bank.chapters.find(one => one.number === Number(chapter)).questions
            .filter(question => !exercise || question.exercise === exercise)
            .filter(question => !promise || question.promises.includes(promise));

    /** A radio button for each choice. `read` returns the index of the reader's choice, and `mark` shows the verdict. */
    function choiceControls(question) {
        const radios = question.choices.map(() => element("input", { type: "radio", name: "choice", required: true }));
        const labels = question.choices.map((choice, index) => element("label", {}, radios[index], element("span", {}, prose(choice.text))));
        const mark = chosen => {
            labels[chosen].className = "quiz-wrong";
            labels[question.answer].className = "quiz-right";
        };
        return { role: "radiogroup", labels, read: () => radios.findIndex(radio => radio.checked), mark };
    }

    /** A field for a number, with the same interface. `read` returns -1 for a number that is none of the choices. */
    function numberControls(question) {
        const input = element("input", { type: "text", inputMode: "numeric", autocomplete: "off", required: true });
        // The browser then refuses to submit the form, so a typo does not count as a wrong answer.
        input.oninput = () => input.setCustomValidity(haQuiz.parseNumber(input.value) === null ? t("Type a whole number.") : "");
        const label = element("label", {}, t("Your answer:"), input);
        return {
            role: "group",
            labels: [label],
            read: () => question.choices.findIndex(choice => Number(choice.text) === haQuiz.parseNumber(input.value)),
            mark: chosen => label.classList.add(chosen === question.answer ? "quiz-right" : "quiz-wrong"),
        };
    }

    class Quiz extends HTMLElement {
        connectedCallback() {
            this.own = questionsOf(this);
            this.isMixed = "mixed" in this.dataset;
            this.earlier = bank.chapters.filter(chapter => this.isMixed && chapter.number < Number(this.dataset.chapter));
            this.body = element("div", { className: "quiz-body" });
            const count = element("span", { className: "quiz-count" });
            const summary = element("summary", {}, this.dataset.label, " ", count);
            const details = element("details", { open: this.isMixed }, summary, this.body);
            details.ontoggle = () => this.body.hasChildNodes() || this.start();
            this.replaceChildren(details);
            if (this.isMixed) this.body.append(...this.invitation(t("Start")));
            storage.watch(() => {
                count.textContent = this.tally();
                // An answer in another tab can add a chapter.
                this.querySelectorAll(".quiz-chapters input").forEach((box, index) => {
                    box.checked = storage.isRead(this.earlier[index]);
                });
            });
        }

        tally() {
            if (!storage.isAttempted(this.own)) return "";
            const [done, all, missing] = [this.own.filter(storage.isRight).length, this.own.length, storage.missingAnswers(this.own)];
            if (missing === 0) return `✓ ${t("{done} of {all} understood", { done, all })}`;
            if (done === all) return t("{done} of {all} right. Repeat {missing} on a later day.", { done, all, missing });
            return this.isMixed ? t("{done} of {all} right in this chapter", { done, all }) : t("{done} of {all} right", { done, all });
        }

        /** The button that starts a round, with the chapters that the round is mixed from. */
        invitation(label) {
            const start = button(label, () => this.start());
            if (this.earlier.length === 0) return [start];
            const boxes = this.earlier.map(chapter => {
                const onchange = event => storage.setRead(chapter, event.target.checked);
                const box = element("input", { type: "checkbox", checked: storage.isRead(chapter), onchange });
                return element("label", {}, box, chapter.name);
            });
            const legend = element("legend", {}, t("From this chapter, and from the earlier ones that you have read:"));
            const summary = element("summary", {}, t("Choose which earlier chapters are included"));
            return [element("details", { className: "quiz-chapters" }, summary, element("fieldset", {}, legend, boxes)), start];
        }

        start() {
            const earlier = this.earlier.filter(storage.isRead).flatMap(chapter => chapter.questions);
            this.round = haQuiz.round([...this.own, ...earlier], this.own, storage.record, now());
            // A quiz that was interrupted goes on with the questions that are left. The mixed one is always a full round.
            const left = this.round.filter(question => haQuiz.priority(storage.record(question), now()) !== haQuiz.RECENT);
            if (!this.isMixed && left.length > 0) this.round = left;
            this.rightAnswers = 0;
            this.uncounted = 0;
            this.ask(0);
        }

        ask(index) {
            const question = this.round[index];
            const controls = question.numeric ? numberControls(question) : choiceControls(question);
            const place = element("small", {}, t("Question {number} of {all}", { number: index + 1, all: this.round.length }), " ");
            const legend = element("legend", {}, place, prose(question.situation));
            const group = element("fieldset", { role: controls.role, tabIndex: -1 }, legend, controls.labels);
            const feedback = element("div", { role: "status" });
            // One button answers and then goes on, so the focus stays in place while a screen reader speaks the feedback.
            const submit = element("button", {}, t("Submit" /* The button that sends the reader's answer. */));
            const isLast = index + 1 === this.round.length;
            const form = element("form", {}, group, feedback, submit);
            form.onsubmit = event => {
                event.preventDefault();
                if (group.disabled) return isLast ? this.finish() : this.ask(index + 1);
                const chosen = controls.read();
                const isRight = chosen === question.answer;
                this.rightAnswers += Number(isRight);
                storage.setRecord(question, haQuiz.answered(storage.record(question), isRight, now()));
                this.uncounted += Number(isRight && !storage.isRight(question));
                controls.mark(chosen);
                feedback.append(...this.explanation(question, chosen));
                submit.textContent = isLast ? t("Finish" /* A button. */) : t("Next question");
                submit.focus();
                group.disabled = true;
            };
            this.body.replaceChildren(form);
            group.focus();
        }

        explanation(question, chosen) {
            const [choice, right] = [question.choices[chosen], question.choices[question.answer]];
            const answer = /[.。]$/.test(right.text) ? right.text : t("{answer}." /* The right answer, as a sentence. */, { answer: right.text });
            const paragraph = (lead, text) => element("p", {}, element("strong", {}, lead), gap(lead), prose(text));
            const section = link(prose(question.heading), question.section);
            // Another page opens beside this one, so that the round goes on.
            if (section.pathname !== location.pathname) section.target = "_blank";
            return [
                paragraph(choice === right ? t("Right.") : t("Not quite."), choice?.why ?? ""),
                choice !== right && paragraph(t("The right answer:"), answer + gap(answer) + right.why),
                element("p", {}, tParts("Read: {section}", { section })),
                !storage.isRight(question) && element("small", {}, t("A right answer counts again one hour after a wrong one.")),
                storage.isRefused() && element("small", {}, t("Your browser does not store your answers. They last until you leave this page.")),
            ].filter(Boolean);
        }

        finish() {
            const score = t("This round: {right} of {all} right.", { right: this.rightAnswers, all: this.round.length });
            const count = this.uncounted;
            const early = count > 0 && t("{count} of these answers cannot count yet, because you missed the same question less than an hour ago.", { count });
            const later = this.rightAnswers < this.round.length && t("The questions that you missed will come back later.");
            const overview = tParts("See {link}.", { link: link(t("what you have understood" /* A link to the page of that name. */), "understood.html") });
            const result = element("p", { tabIndex: -1 }, element("strong", {}, score), gap(score), early && early + gap(early), later && later + gap(later), overview);
            this.body.replaceChildren(result, ...this.invitation(t("Another round")));
            result.focus();
        }
    }

    /** Counts a chapter's understood exercises, or with `data-promises` its understood promises. */
    class Understood extends HTMLElement {
        connectedCallback() {
            const questions = questionsOf(this);
            const subjects = question => ("promises" in this.dataset ? question.promises : [question.exercise]);
            const groups = [...new Set(questions.flatMap(subjects))].map(id => questions.filter(question => subjects(question).includes(id)));
            storage.watch(() => {
                const value = groups.filter(group => storage.missingAnswers(group) === 0).length;
                const count = storage.isAttempted(questions) ? t("{done} of {all}", { done: value, all: groups.length }) : t("Not started");
                this.replaceChildren(count, element("progress", { max: groups.length, value, ariaHidden: "true" }));
            });
        }
    }

    customElements.define("ha-quiz", Quiz);
    customElements.define("ha-understood", Understood);
}
