// What the browser remembers of the quiz. Nothing is sent anywhere.
//
// Each question has a key of its own, and nothing is cached, so two tabs do not overwrite each other's answers.

haQuiz.storage ??= (() => {
    const PREFIX = "ha-quiz/";
    /** What the browser has refused to store. It lasts as long as the page. */
    const unsaved = new Map();
    const listeners = [];
    const notify = () => listeners.forEach(listener => listener());
    addEventListener("storage", notify);
    // A page that comes back with the Back button has missed the events in between.
    addEventListener("pageshow", notify);

    function read(key) {
        try {
            return unsaved.get(key) ?? JSON.parse(localStorage.getItem(PREFIX + key));
        } catch {
            return null;
        }
    }

    function write(key, value) {
        try {
            localStorage.setItem(PREFIX + key, JSON.stringify(value));
            unsaved.delete(key);
        } catch {
            unsaved.set(key, value);
        }
        notify();
    }

    /** How the reader has answered a question so far. A damaged record counts as none. */
    function record(question) {
        const { streak, misses, at } = read(`question/${question.id}`) ?? {};
        const isValid = [streak, misses, at].every(number => Number.isSafeInteger(number) && number >= 0);
        return isValid ? { streak, misses, at } : { streak: 0, misses: 0, at: 0 };
    }

    /** @type {(questions: { id: string }[]) => boolean} Whether the reader has answered any of these questions. */
    const isAttempted = questions => questions.some(question => record(question).at > 0);

    return {
        record,
        setRecord: (question, value) => write(`question/${question.id}`, value),
        isAttempted,
        isRight: question => record(question).streak > 0,
        missingAnswers: questions => haQuiz.missingAnswers(questions.map(record)),
        /** Unless the reader says otherwise, a chapter counts as read after its first answer. */
        isRead: chapter => read(`read/${chapter.number}`) ?? isAttempted(chapter.questions),
        setRead: (chapter, isRead) => write(`read/${chapter.number}`, isRead),
        isRefused: () => unsaved.size > 0,
        /** Calls `listener` now, and after each change in any tab. */
        watch(listener) {
            listeners.push(listener);
            listener();
        },
    };
})();
