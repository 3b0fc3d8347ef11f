//! Operates each kind of control with real mouse and keyboard events, and checks its effect. A synthetic
//! event would skip what the browser and mdBook do with it. The controls of the deployment test are in
//! `deployment`.

use serde_json::json;

use crate::browser::Reader;

#[derive(Clone, Copy, PartialEq, Debug)]
enum Device {
    Mouse,
    Keyboard,
}

/// Counts attempts to leave the page instead of leaving it.
const STAY: &str = "window.turns = 0; navigation.onnavigate = event => {
    if (event.destination.sameDocument) return;
    event.preventDefault();
    turns++;
}; null";

/// The promises load when they come near the window, and would then move the text below away from a click.
const LOAD_PROMISES: &str = "customElements.whenDefined('ha-promises').then(async () => {
    const promises = document.querySelector('ha-promises');
    promises.begin();
    await promises.loading;
    return null;
})";

/// A Copy button looks pressed for only two seconds, which a test on a busy machine could miss.
const RECORD_PRESSED: &str = "window.pressed = new Set(); new MutationObserver(() => {
    document.querySelectorAll('.pressed').forEach(button => pressed.add(button.classList[0]));
}).observe(document.body, { subtree: true, attributeFilter: ['class'] }); null";

/// Parts of many commands and labels. The search's highlights split the text nodes that contain them.
const HIGHLIGHTED: &str = "cli redis the ack";

/// A reader who uses only one device.
struct User<'a> {
    reader: &'a mut Reader,
    device: Device,
    /// Whether the reader came from a search result.
    has_highlights: bool,
}

impl User<'_> {
    /// Presses a button, a fold's summary or a link.
    #[track_caller]
    fn activate(&mut self, element: &str) {
        self.operate(element, "Enter");
    }

    /// Checks a checkbox, or the first radio button of a group.
    #[track_caller]
    fn check(&mut self, element: &str) {
        self.operate(element, " ");
    }

    #[track_caller]
    fn operate(&mut self, element: &str, key: &str) {
        self.focus(element);
        if self.device == Device::Keyboard {
            self.reader.press(&[key]);
        }
    }

    #[track_caller]
    fn focus(&mut self, element: &str) {
        if self.has_highlights {
            // After a link within the page, mdBook also highlights what scripts have added meanwhile.
            self.reader.value(&format!(
                "void new Mark('main').mark('{HIGHLIGHTED}', {{ exclude: ['text', 'mark'] }})"
            ));
        }
        match self.device {
            Device::Mouse => self.reader.click(element),
            Device::Keyboard => self.reader.tab_to(element),
        }
    }

    /// Chooses the next option. The browser draws the open list outside the page, where only keys reach it.
    #[track_caller]
    fn choose_next(&mut self, select: &str) {
        self.focus(select);
        self.reader.press(&["ArrowDown"]);
        if self.device == Device::Mouse {
            self.reader.press(&["Enter"]);
        }
    }

    #[track_caller]
    fn slide_to_start(&mut self, slider: &str) {
        match self.device {
            Device::Mouse => self.reader.drag(slider, 0.5, 0.0),
            Device::Keyboard => self.operate(slider, "Home"),
        }
    }

    /// Asserts that the arrow keys do not turn the page after the last action.
    #[track_caller]
    fn assert_arrows_stay(&mut self) {
        self.reader.value(STAY);
        self.reader.press(&["ArrowRight", "ArrowLeft"]);
        self.reader.holds("turns === 0");
    }

    #[track_caller]
    fn assert_copied(&mut self, text: &str) {
        assert_eq!(self.reader.value("navigator.clipboard.readText()"), self.reader.value(text));
        self.reader.value("navigator.clipboard.writeText('')");
    }

    fn wait(&mut self, condition: &str) {
        self.reader.value(&format!("until(() => Boolean({condition}))"));
    }
}

/// Runs a case with each device, and with and without the search's highlights, on a page that remembers
/// nothing. Only `HA_BOOK_ALL` runs all four combinations.
fn with_each_device(page: &str, case: impl Fn(&mut User)) {
    let Some(reader) = &mut Reader::new() else { return };
    let permissions = ["clipboardReadWrite", "clipboardSanitizedWrite"];
    reader.call("Browser.grantPermissions", json!({ "permissions": permissions }));
    let mut combinations = vec![(Device::Mouse, true), (Device::Keyboard, false)];
    if book_check::is_all_wanted() {
        combinations.extend([(Device::Mouse, false), (Device::Keyboard, true)]);
    }
    for (device, has_highlights) in combinations {
        println!("{device:?}, highlights: {has_highlights}");
        let query = if has_highlights { format!("?highlight={HIGHLIGHTED}") } else { String::new() };
        reader.open(&format!("{page}{query}"), 1280);
        assert_eq!(reader.value("document.querySelector('main mark') !== null"), has_highlights);
        case(&mut User { reader, device, has_highlights });
        reader.assert_no_errors();
        reader.value("localStorage.clear()");
    }
}

/// The first element of the page that matches a selector.
fn find(selector: &str) -> String {
    format!("document.querySelector('{selector}')")
}

#[test]
fn the_time_controls_move_the_picture() {
    const SLIDER: &str = "part('.play-line input')";
    const IS_KILLED: &str = "(part('[data-host=redis-1].dead') !== null)";
    with_each_device("sandbox.html", |user| {
        user.reader.value("scene(0)");
        user.activate("first()");
        user.activate("labelled('Kill')");
        user.wait(IS_KILLED);

        // The slider also stops a scene that is playing.
        user.slide_to_start(SLIDER);
        user.reader.holds(&format!("player().at === 0 && !player().playing && !{IS_KILLED}"));
        if user.device == Device::Mouse {
            user.reader.drag(SLIDER, 0.5, 0.5);
            user.reader.holds("Math.abs(player().at - player().length / 2) < 500");
        } else {
            user.reader.press(&["ArrowRight"]);
            user.reader.shows("part('.play-now').textContent", "0:00.1");
            user.reader.press(&["End"]);
            user.reader.holds("player().length - player().at < 100");
        }
        user.wait(IS_KILLED);

        user.slide_to_start(SLIDER);
        user.activate("labelled('Next')");
        user.wait("player().at === player().stops[0]");
        user.activate("labelled('Back')");
        user.reader.holds("player().at === 0");
        user.choose_next("part('.play-time select')");
        user.wait("player().speed === 10");
        user.activate("labelled('Play')");
        user.wait("player().at > 0");
        user.activate("labelled('Pause')");
        user.reader.holds("!player().playing");
        user.assert_arrows_stay();
    });
}

#[test]
fn the_other_controls_of_a_scene_change_its_run() {
    const SCREEN: &str = "part('.play-screen').textContent";
    with_each_device("sandbox.html", |user| {
        user.reader.value("scene(0)");
        user.choose_next("part('.play-question select')");
        user.wait("part('.play').ariaLabel === player().scenes[1].title");
        user.activate("first()");

        // A keyboard picks a host from the list.
        match user.device {
            Device::Mouse => {
                user.activate("labelled('Pause')");
                user.reader.click("part('[data-host=redis-2]')");
            }
            Device::Keyboard => user.choose_next("part('.play-hands select')"),
        }
        user.reader.holds("part('[data-host=redis-2] .ring') !== null");
        user.activate("labelled('Freeze')");
        user.wait("part('[data-host=redis-2].paused')");
        user.activate("labelled('Undo')");
        user.wait("!part('[data-host=redis-2].paused')");

        user.activate("labelled('Who said what')");
        user.wait("part('.play-spacetime .play-arrow')");
        user.activate("labelled('Ask a node')");
        user.focus("part('.play-terminal input')");
        // Outside a text field, `s` and `?` are shortcuts of mdBook.
        user.reader.type_text("ECHO s?");
        user.activate("part('.play-terminal button')");
        user.wait(&format!("{SCREEN}.includes('redis-2> ECHO s?\\n\"s?\"')"));
        user.focus("part('.play-terminal input')");
        user.reader.press(&["ArrowUp", "ArrowLeft", "x", "Enter"]);
        user.wait(&format!("{SCREEN}.includes('\"sx?\"')"));

        user.activate("labelled('More faults')");
        user.choose_next("part('.play-more select')");
        user.activate("labelled('Cut one way')");
        user.wait("String(lines()).includes('nothing gets from redis-2 to redis-1.')");
        const SETTING: &str = "part('.play-more ~ label select')";
        let next = user.reader.value(&format!("{SETTING}.selectedOptions[0].nextSibling.value"));
        user.choose_next(SETTING);
        user.wait(&format!("Object.values(player().run.plan.settings).includes({next})"));

        user.activate("labelled('Pause')");
        user.activate("labelled('Copy link')");
        user.wait("part('.play-status').textContent === 'Copied.'");
        user.assert_copied("new URL(player().address, location).href");
        user.activate("labelled('From the beginning')");
        user.wait("first().checkVisibility() && lines().length === 0");
        user.assert_arrows_stay();
    });
}

#[test]
fn a_guess_is_final_once_the_run_has_begun() {
    with_each_device("introduction.html", |user| {
        user.reader.value("scene(0)");
        user.reader.holds("player().block.answer > 1");
        // Picking a host reveals nothing.
        user.reader.click("part('[data-host=redis-1]')");
        user.check("part('[type=radio]')");
        user.activate("first()");
        user.reader.click("part('.play-question').elements[player().block.answer - 1].parentElement");
        user.reader.value("stepUntil(answer)");
        user.reader.shows("answer()", "Not quite.");
    });
}

#[test]
fn an_experiment_follows_its_controls() {
    with_each_device("ch06-distributing-data.html", |user| {
        user.reader.value("element('ha-experiment', 1)");
        user.check("part('[type=radio]')");
        user.reader.press(&["ArrowDown"]);
        user.reader.holds("part('.play-question').elements[1].checked");
        user.activate("first()");
        user.wait("answer()");
        user.slide_to_start("part('[type=range]')");
        user.wait("part('.play-tally').textContent.includes('server 3 joins')");
        user.choose_next("part('select')");
        user.wait("part('.play-tally').textContent.includes('hash modulo')");
        user.reader.click("part('.play-tally')");
        user.assert_arrows_stay();
    });
}

#[test]
fn a_riddle_follows_its_buttons() {
    with_each_device("ch01-one-replica.html", |user| {
        user.reader.value("element('ha-riddle')");
        user.activate("first()");
        user.activate("labelled('Show a hint')");
        user.activate("labelled('Hint 1')");
        user.reader.holds("part('.riddle-experiment .fork-line').checkVisibility()");
        user.activate("part('.riddle-choices button')");
        user.reader.holds("/^(Right|Not this one)/.test(part('.play-verdict').textContent)");
        user.assert_arrows_stay();
    });
}

#[test]
fn a_promise_follows_its_buttons() {
    with_each_device("ch01-one-replica.html", |user| {
        user.reader.value("element('ha-promises')");
        user.activate("labelled('Take it away')");
        user.wait("part('.fork')");
        user.assert_arrows_stay();
        // This button hides itself, and so loses the focus.
        user.activate("labelled('Play it yourself')");
        user.wait("part('.fork-player .play-host')");
        user.assert_arrows_stay();
        user.activate("labelled('Give it back')");
        user.reader.holds("part('.fork') === null");
    });
}

#[test]
fn a_quiz_takes_each_kind_of_answer() {
    let part = |selector: &str| find(&format!("ha-quiz[data-mixed] {selector}"));
    with_each_device("ch02-wait-and-consistency.html", |user| {
        user.activate(&part(".quiz-chapters summary"));
        user.check(&part("[type=checkbox]"));
        user.reader.holds("haQuiz.storage.isRead(haQuiz.bank.chapters[0])");
        user.activate(&part("button"));
        user.reader.shows(&format!("{}.textContent", part("legend")), "Question 1 of");

        // A round is random, so replace it with one question of each kind.
        user.reader.value(&format!(
            "{{ const all = haQuiz.bank.chapters.flatMap(chapter => chapter.questions);
               window.quiz = {};
               quiz.round = [all.find(one => !one.numeric && one.answer === 0), all.find(one => one.numeric)];
               quiz.ask(0) }}",
            part("")
        ));
        let is_right = format!("{}.textContent.startsWith('Right.')", part("[role=status]"));
        user.check(&part("[type=radio]"));
        user.activate(&part("button"));
        user.reader.holds(&is_right);
        user.activate(&part("button"));
        user.focus(&part("[type=text]"));
        let number = user.reader.value("quiz.round[1].choices[quiz.round[1].answer].text");
        user.reader.type_text(number.as_str().expect("a text"));
        user.activate(&part("button"));
        user.reader.holds(&is_right);
        user.reader.click(&part("[role=status] strong"));
        user.assert_arrows_stay();
    });
}

#[test]
fn the_controls_around_the_text_work() {
    with_each_device("ch01-one-replica.html", |user| {
        let fold = find("main details:not(.outcome, ha-quiz *)");
        user.activate(&format!("{fold}.firstElementChild"));
        user.reader.holds(&format!("{fold}.open"));
        user.assert_arrows_stay();

        let block = find("main > pre[data-copy]:has(.command)");
        user.reader.value(LOAD_PROMISES);
        user.reader.value(RECORD_PRESSED);
        user.activate(&format!("{block}.querySelector('.copy')"));
        user.wait("pressed.has('copy')");
        user.assert_copied(&format!("{block}.dataset.copy"));
        user.assert_arrows_stay();
        // The button for one command follows the pointer.
        user.reader.hover(&format!("{block}.querySelector('.command')"));
        user.activate(&find(".copy-line"));
        user.wait("pressed.has('copy-line')");
        user.assert_copied(&format!("{block}.querySelector('.command').textContent"));

        // In the text, the arrow keys still turn the page.
        user.reader.click(&find("main > p:not(:has(a))"));
        user.reader.press(&["ArrowRight"]);
        user.reader.holds("turns === 1");

        user.activate(&find("#mdbook-theme-toggle"));
        user.activate(&find("#mdbook-theme-navy"));
        user.reader.holds("document.documentElement.matches('.navy')");
        user.reader.press(&["Escape"]);
        user.activate(&find("#mdbook-sidebar-toggle"));
        user.wait("!document.documentElement.matches('.sidebar-visible')");
        // The menu bar slides to the left with the page.
        user.wait(&format!("{}.getAnimations().length === 0", find(".page-wrapper")));
        user.activate(&find("#mdbook-search-toggle"));
        user.wait("document.activeElement.id === 'mdbook-searchbar'");
        user.reader.type_text("PSYNC2");
        user.wait(&find("#mdbook-searchresults a[href*=ch03-]"));
    });
}

/// Presses each Copy button of a page, and returns what it copied and what it said. The clipboard is a stub,
/// which refuses every text if `isRefused` is set.
const COPY_ALL: &str = "(async () => {
    let copied;
    navigator.clipboard.writeText = async text => {
        if (window.isRefused) throw new DOMException('', 'NotAllowedError');
        copied = text;
    };
    const results = [];
    for (const element of document.querySelectorAll('pre[data-copy], pre[data-copy] :is(.command, .typed)')) {
        element.dispatchEvent(new Event('pointerover', { bubbles: true }));
        const button = element.querySelector(':scope > .copy') ?? document.querySelector('.copy-line');
        copied = null;
        button.click();
        await new Promise(done => new MutationObserver(done).observe(button, { attributeFilter: ['class'] }));
        results.push({ copied, said: button.ariaLabel });
    }
    return results;
})()";

#[test]
fn highlights_do_not_change_what_is_copied() {
    let Some(reader) = &mut Reader::new() else { return };
    for page in ["graduation.html", "ch00-the-wire.html"] {
        reader.open(page, 1280);
        let plain =
            reader.value(&format!("{COPY_ALL}.then(results => results.map(({{ copied }}) => copied))"));
        assert!(plain.as_array().is_some_and(|texts| texts.len() > 10), "{plain}");

        reader.open(&format!("{page}?highlight={HIGHLIGHTED}"), 1280);
        reader.holds("document.querySelector('.command mark') !== null");
        let results = reader.value(COPY_ALL);
        for (index, result) in results.as_array().expect("a list").iter().enumerate() {
            assert_eq!(*result, json!({ "copied": plain[index], "said": "Copied" }));
        }
    }
    reader.value("window.isRefused = true");
    reader
        .holds(&format!("{COPY_ALL}.then(results => results.every(({{ said }}) => said === 'Not copied'))"));
}

#[test]
fn the_language_switch_keeps_a_run_only_while_its_scene_is_in_view() {
    /// The part of the address to which the switch leads.
    fn switch(user: &mut User) -> String {
        user.reader.value(
            "navigation.onnavigate = event => {
                if (event.destination.sameDocument) return;
                event.preventDefault();
                window.destination = new URL(event.destination.url);
            }; window.destination = null",
        );
        // The menu bar appears when the reader scrolls up.
        user.reader.value("scrollBy(0, -100), document.dispatchEvent(new Event('scroll'))");
        let link = find("a.language");
        match user.device {
            Device::Mouse => user.reader.click_in_place(&link),
            Device::Keyboard => {
                user.reader.value(&format!("{link}.focus({{ preventScroll: true }})"));
                user.reader.press(&["Enter"]);
            }
        }
        user.wait("destination?.pathname.endsWith('/zh-CN/ch09-election.html')");
        user.reader.value("destination.hash").as_str().expect("a text").into()
    }

    with_each_device("ch09-election.html", |user| {
        user.reader.value("scene(0)");
        user.activate("first()");
        user.activate("labelled('Pause')");
        user.wait("isInAddress()");
        assert_eq!(switch(user), user.reader.value("address()"));

        user.reader.value("document.querySelectorAll('ha-play')[1].scrollIntoView(), scene(1)");
        let section = user.reader.value(
            "'#' + [...document.querySelectorAll('main :is(h2, h3)')]
                .findLast(heading => heading.compareDocumentPosition(first()) & Node.DOCUMENT_POSITION_FOLLOWING).id",
        );
        assert_eq!(switch(user), section);
    });
}

#[test]
fn a_step_with_a_fixed_delay_has_its_effect_also_when_it_is_pressed_late() {
    let Some(mut reader) = Reader::new() else { return };
    reader.visit(&("ch08-redirection.html".into(), 0), 1280, "");
    reader.click("first()");
    // By this time the whole slot has moved, and the reply would be `MOVED`.
    reader.value("player().pause(), player().jump(18000)");
    reader.click("labelled('Read a key that has moved')");
    reader.value("until(() => answer() || highlighted())");
    reader.shows("highlighted()", "ASK");
    reader.value("until(answer)");
    reader.shows("part('.play-status').textContent", "went back to 0:05.5");
}

/// Opens the sandbox's scene "Acknowledged, then lost".
fn open_lost_write(reader: &mut Reader) {
    reader.visit(&("sandbox.html".into(), 0), 1280, "");
    reader.value("player().restart('lost-write')");
}

/// Picks a host in the picture, and presses the first of its buttons whose label starts with this text.
#[track_caller]
fn act_on(reader: &mut Reader, host: &str, label: &str) {
    reader.click(&format!("part('[data-host={host}]')"));
    let button = format!(
        "[...part('.play-hands').querySelectorAll('button')].find(one => one.textContent.startsWith('{label}'))"
    );
    reader.holds(&format!("{button} !== undefined"));
    reader.click(&button);
    reader.value("player().pause(), player().jump(player().at + 1000)");
}

#[test]
fn a_master_can_be_cut_off_together_with_its_client() {
    let Some(reader) = &mut Reader::new() else { return };
    let at_once = [("redis-1", "Cut off with client")];
    let one_by_one = [("redis-1", "Cut off"), ("client", "Cut off")];
    for steps in [&one_by_one[..], &at_once] {
        open_lost_write(reader);
        for (host, label) in steps {
            act_on(reader, host, label);
        }
        reader.value("player().jump(20000)");
        act_on(reader, "redis-1", "Repair all links");
        reader.value("player().jump(45000)");
        reader.holds("player().run.tally(player().at).lost > 10");
    }

    // A host that has lost one link can still be cut off from the others.
    open_lost_write(reader);
    for sentinel in ["s1", "s2"] {
        act_on(reader, sentinel, "Cut off");
    }
    reader.shows("lines()", "You cut s2 off from all other hosts.");
}

/// A button that is replaced between the press and the release of the mouse gets no click.
#[test]
fn the_buttons_of_a_host_stay_in_place_while_the_client_writes() {
    let Some(reader) = &mut Reader::new() else { return };
    reader.visit(&("sandbox.html".into(), 0), 1280, "");
    for (scene, host) in [("lost-write", "redis-1"), ("lone-majority", "A")] {
        reader.value(&format!("player().restart('{scene}')"));
        reader.click(&format!("part('[data-host={host}]')"));
        reader.value("player().jump(2250).then(() => { window.kill = part('.play-hands button') })");
        reader.value("(async () => { for (let at = 2250; at < 9000; at += 250) await player().jump(at) })()");
        reader.holds("kill.isConnected");
    }
}
