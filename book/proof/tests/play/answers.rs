//! From a scene's question to its answer: nothing is hidden, and no press is without effect.

use serde_json::json;

use crate::Book;

#[test]
fn a_reader_gets_from_each_question_to_its_answer() {
    // One book and one browser for all: to make them takes longer than most of these checks.
    let Some(mut book) = Book::open() else { return };
    every_answer_is_whole_and_play_goes_on_from_it(&mut book);
    a_guess_survives_a_reload_and_arrow_keys_stay_in_the_scene(&mut book);
    acting_starts_time_and_a_run_that_goes_another_way_says_so(&mut book);
    the_picture_shows_what_the_answer_says(&mut book);
    paper_has_no_controls(&mut book);
}

fn open(book: &mut Book, page: &str) {
    book.visit(&(format!("{page}.html"), 0), 1440, "");
}

fn every_answer_is_whole_and_play_goes_on_from_it(book: &mut Book) {
    let mut right = Vec::new();
    for scene in book.scenes.clone().iter().filter(|(page, _)| page != "sandbox.html") {
        book.visit(scene, 360, "");
        right.push(book.value("player().block.answer"));
        book.click("part('[type=radio]')");
        book.value("stepUntil(answer)");
        book.holds("answer().startsWith(player().block.answer === 1 ? 'You guessed right' : 'Not quite')");
        book.holds("isWhole(part('.play-answer'))");
        book.holds("hiddenLines() === 0");
        book.holds("!part('.play').closest('.scene').nextElementSibling.matches('.outcome:not([open])')");

        // A frame's time stamp can be earlier than the click. Here it always is.
        book.value("{ const real = requestAnimationFrame; window.requestAnimationFrame = call => real(now => call(now - 50)); null }");
        book.click("part('.play-toggle')");
        book.value("until(() => now() > player().settled.at + 200)");

        if book.value("player().block.again").is_object() {
            book.click("part('.play-results button')");
            book.value(
                "stepUntil(() => player().block.again.results.every(text => answer().includes(text)))",
            );
        }
        book.is_calm(scene);
    }
    for place in 1..=3 {
        let count = right.iter().filter(|answer| **answer == place).count();
        assert!(2 * count <= right.len(), "choice {place} is right in most questions");
    }
}

fn a_guess_survives_a_reload_and_arrow_keys_stay_in_the_scene(book: &mut Book) {
    open(book, "ch05-failing-over");
    book.click("part('label:last-child [type=radio]')");
    open(book, "ch05-failing-over");
    book.holds("part('label:last-child [type=radio]').checked");
    book.value("stepUntil(answer)");
    book.click("part('[data-host=s1]')");
    book.holds("part('[data-host=s1] .ring') !== null");
    book.key("ArrowLeft", 37, "");
    book.value("until(() => player().at < player().settled.at)");
    book.key("ArrowRight", 39, "");
    book.value("until(() => player().at === player().settled.at)");
    book.value("labelled('Recorded run').then(button => button.click())");
    book.holds("isWhole(part('.recorded figure'))");
    book.holds("[...part('.recorded').querySelectorAll('text')].some(text => text.textContent === 's1')");
}

fn acting_starts_time_and_a_run_that_goes_another_way_says_so(book: &mut Book) {
    open(book, "introduction");
    for replica in ["replica-1", "replica-2"] {
        book.click(&format!("part('[data-host={replica}]')"));
        book.click("part('.play-hands button')");
        book.holds("player().playing");
        book.value(&format!("until(() => part('[data-host={replica}].dead') !== null)"));
        book.value("player().pause()");
    }
    book.value("stepUntil(() => answer().includes('has ended without answering'))");
    book.click("part('.play-answer button')");
    book.value("until(() => !answer() && lines().length === 0)");
}

fn the_picture_shows_what_the_answer_says(book: &mut Book) {
    // A vote travels for two milliseconds: it is seen only because time stops for it.
    open(book, "ch09-election");
    book.click("first()");
    book.value("until(() => highlighted().startsWith('Vote for me'))");
    book.value("until(() => answer() && highlighted() === 'My vote,My vote')");

    open(book, "ch08-redirection");
    book.value("stepUntil(() => highlighted() === 'ASK')");
    book.holds("part('[data-host=B]').textContent.includes('arrives0 keys')");
    book.value("stepUntil(answer)");
    book.holds("part('[data-host=B]').textContent.includes('slots 1337')");

    open(book, "ch10-running-it");
    book.value("stepUntil(answer)");
    book.holds("['A', 'B'].every(host => part(`[data-host=${host}]`).textContent.includes('CLUSTERDOWN'))");
}

fn paper_has_no_controls(book: &mut Book) {
    for (page, load) in
        [("ch06-distributing-data.html", "experiment()"), ("ch05-failing-over.html", "scene(0)")]
    {
        book.open_page(page, 1440, "");
        book.value(load);
        book.holds("[...document.querySelectorAll('pre.session, figure .table-wrapper')].every(box => box.scrollWidth <= box.clientWidth)");
        book.emulate(&json!({ "media": "print" }));
        book.holds(
            "![...document.querySelectorAll('.scene :is(button, input)')].some(one => one.checkVisibility())",
        );
        book.emulate(&json!({ "media": "" }));
    }
}
