// What the tests of the quiz do in a page.
void Object.assign(window, {
    next: (target, event) => new Promise(done => target.addEventListener(event, done, { once: true })),
    /** Chooses the quiz that the other functions look at. */
    select(filter, page = document) {
        window.quiz = page.querySelector(`ha-quiz${filter}`);
        window.opened = next(part("details"), "toggle");
    },
    part: selector => quiz.querySelector(selector),
    unfold() {
        part("summary").click();
        return opened;
    },
    questions: () => haQuiz.bank.chapters.flatMap(chapter => chapter.questions),
    plain: text => text.replaceAll("`", ""),
    /** The question on the screen, found by its words. */
    asked: () => questions().find(question => part("legend").textContent.endsWith(plain(question.situation))),
    rightAnswers: () => Number(part(".quiz-count").textContent.match(/\d+/)),
    type(text) {
        part("[type=text]").value = text;
        part("[type=text]").dispatchEvent(new Event("input"));
    },
    /** Replaces the round with these questions, in this order. */
    ask(...ids) {
        quiz.round = ids.map(id => questions().find(question => question.id === id));
        quiz.ask(0);
    },
    answer(isRight) {
        const question = asked();
        const chosen = question.choices.findIndex(choice => (choice.mistake === null) === isRight);
        if (question.numeric) type(question.choices[chosen].text);
        else quiz.querySelectorAll("label")[chosen].click();
        part("button").click();
        return question;
    },
    /** Answers a whole round, and returns its questions. */
    play(isRight) {
        if (!part("form")) part("button").click();
        const round = [];
        while (part("form")) {
            round.push(answer(isRight));
            part("button").click();
        }
        return round;
    },
    /** @type {(round: { exercise: string }[]) => string} The chapter of each question, in order. */
    chaptersOf: round => round.map(question => question.exercise[0]).join(""),
    /** @type {(chapter: number, record: object) => void} Stores an old answer, as another tab would. */
    attempt(chapter, record) {
        const { id } = questions().find(question => question.exercise.startsWith(`${chapter}.`));
        localStorage.setItem(`ha-quiz/question/${id}`, JSON.stringify({ streak: 0, misses: 0, at: 1, ...record }));
        dispatchEvent(new Event("storage"));
    },
    anHourPasses() {
        const later = Date.now() + 3_600_000;
        Date.now = () => later;
    },
    /** Where a finger hits a part of the quiz. */
    target(selector) {
        part(selector).scrollIntoView({ block: "center", behavior: "instant" });
        const { left, right, top, height } = part(selector).getBoundingClientRect();
        if (height < 40 || left < 0 || right > 360) throw new Error(`${selector} does not fit a finger on a phone`);
        return { x: (left + right) / 2, y: top + height / 2 };
    },
});
