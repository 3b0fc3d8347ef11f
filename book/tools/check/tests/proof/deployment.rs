//! Tests the deployment test as a page. `tests/deployment` tests its logic in Node.js.

use std::time::Duration;

use serde_json::json;

use crate::browser::{PAGES, Reader, on_disk};

const FINISHED: &str = "until(() => part('progress').hidden)";
const CLUSTER: &str = include_str!("../deployment/pastes/23-shard-on-one-host.txt");
const REPLICATION: &str = "$ redis-cli -a hunter2 info\nrole:master\nslave0:ip=10.9.8.7,port=6379\n";
const HOSTS: &str = "part('.deployment-hosts').innerText";
const PRESET: &str = "part('select')";
/// The theme notes the reading position in the history. That is a navigation too, but it stays on the page.
const DETECT_LEAVING: &str = "navigation.onnavigate = event => {
    if (event.destination.sameDocument) return;
    window.hasLeft = true;
    event.preventDefault();
}; null";

fn open(width: u32) -> Option<Reader> {
    let mut reader = Reader::new()?;
    reader.url = on_disk(&PAGES);
    reader.open("deployment.html", width);
    reader.value("element('ha-deployment')");
    Some(reader)
}

/// Replaces the content of the text area, as the clipboard would.
fn paste(reader: &mut Reader, text: &str) {
    if reader.value("part('details').open") == false {
        reader.click("part('summary')");
    }
    reader.click("part('textarea')");
    reader.press(&["Control+a"]);
    reader.call("Input.insertText", json!({ "text": text }));
}

fn read(reader: &mut Reader, text: &str, address: &str) {
    paste(reader, text);
    reader.click("labelled('Read the text')");
    reader.value(&format!("until(() => {HOSTS}.includes('{address}'))"));
}

/// Tests all failures, and waits for the whole report.
fn test(reader: &mut Reader) {
    reader.click("first()");
    reader.value("until(() => part('.deployment-worst'))");
    reader.value(FINISHED);
}

/// Opens the player, and waits until it runs. It scrolls and takes the focus when it starts, so an earlier
/// click or key could miss its target.
fn watch_a_bad_row(reader: &mut Reader) {
    reader.click("part('tbody.bad th button')");
    reader.value("until(() => part('[role=log]')?.innerText.includes('redis-1 crashes.'))");
}

/// The form's control with this name.
fn control(name: &str) -> String {
    format!("part('[name=\"{name}\"]')")
}

#[test]
fn a_pasted_deployment_is_tested_from_a_disk() {
    let Some(mut reader) = open(390) else { return };
    paste(&mut reader, &format!("{REPLICATION}<img src=x>"));
    reader.click("part('details button')");
    reader.value("until(() => part('.deployment-hosts').innerText.includes('10.9.8.7:6379'))");
    reader.holds("!part('textarea').value.includes('hunter2') && part('img') === null");

    reader.value("first().click(); first().click()");
    reader.shows("part('.play-status').innerText", "Cancelled");
    reader.value("before(first())");
    reader.press(&["Tab", "Enter"]);
    reader.value(FINISHED);
    reader.shows("part('tbody.bad').innerText", "no automatic failover");
    reader.shows("part('.deployment-worst').innerText", "You lose all data.");
    reader.shows("part('.deployment-guesses').innerText", "The text has no address for redis-1.");
    reader.shows("part('.deployment-guesses').innerText", "zone");
    reader.shows("part('.deployment-guessed').parentNode.innerText", "A zone is lost");
    reader.shows("part('.deployment-changes').textContent", "its configuration says appendonly yes");
    reader.holds("part('.deployment-results').innerText.match(/three sentinels in three/g).length === 1");
    reader.click("part('.deployment-reference button')");
    reader.shows("document.activeElement.closest('.deployment-advice').innerText", "no → yes");

    reader.value("labelled('Copy as Markdown').then(button => button.click())");
    reader.shows("part('[readonly]').value", "stays down (redis-1) | no | until repaired |");
    reader.shows("part('[readonly]').value", "| `appendonly no` | assumed |");
    reader.holds("!JSON.stringify([part('[readonly]').value, location.href, localStorage]).includes('10.9')");

    watch_a_bad_row(&mut reader);
    reader.shows("part('[role=log]').innerText", "redis-1 writes its periodic snapshot.");
    reader.holds("!part('[role=log]').innerText.includes('You ')");
    reader.assert_no_errors();

    reader.value("part('[name=confirm]').click(); first().click()");
    reader.value(FINISHED);
    reader.holds("!part('.deployment-guessed') && !part('.deployment-guesses').innerText.includes('zone')");
}

#[test]
fn unread_text_is_tested_instead_of_the_example_from_a_disk() {
    let Some(mut reader) = open(390) else { return };
    // The first text is not recognised, and the second is incomplete. Neither may start a test of the
    // example.
    for text in ["hello", "sentinel known-replica m 192.0.2.2 6379\n"] {
        paste(&mut reader, text);
        reader.click("first()");
        reader
            .value("until(() => part('table') || part('section').innerText.includes('Nothing was tested'))");
        reader.holds("!part('table') && isWhole(part('.deployment-error'))");
    }
    reader.click("labelled('Start over')");

    paste(&mut reader, CLUSTER);
    reader.holds("!part('.deployment-form').checkVisibility()");
    reader.click("first()");
    reader.value("until(() => part('table'))");
    reader.shows(HOSTS, "192.0.2.1:6380");
}

#[test]
fn nothing_survives_starting_over_or_another_paste() {
    const PAGE: &str = "part('section').innerText";
    let Some(mut reader) = open(1280) else { return };
    let reader = &mut reader;
    let paste_and_test = |reader: &mut Reader, text: &str, answer: &str| {
        paste(reader, text);
        reader.click("first()");
        reader
            .value(&format!("until(() => part('table')?.checkVisibility() || {PAGE}.includes('{answer}'))"));
        reader.holds("!part('table') && !part('[role=log]') && !part('.deployment-hosts li')");
    };
    let monitor = "sentinel monitor billing 172.30.0.9 6379 2\n";
    paste_and_test(reader, monitor, "there are no hosts");
    reader.shows(PAGE, "SENTINEL REPLICAS <name>");
    let fresh = reader.value(PAGE);

    // The reader can enter the hosts instead.
    for name in ["master", "replica redis-1", "sentinel"] {
        reader.click(&control(name));
    }
    reader.click("first()");
    reader.value("until(() => part('.deployment-worst'))");
    reader.shows("part('table').innerText", "A replica crashes");

    // Both clicks are in one task, so a test is certain to be running at the second.
    reader.value("labelled('Start over').then(button => { if (part('progress').hidden) first().click(); button.click(); })");
    reader.holds("!part('table') && part('progress').hidden");

    read(reader, REPLICATION, "10.9.8.7");
    test(reader);
    watch_a_bad_row(reader);
    paste_and_test(reader, "hello", "No line of this text");
    reader.shows(PAGE, "Your earlier pastes are kept");

    reader.click("labelled('Start over')");
    paste_and_test(reader, monitor, "there are no hosts");
    assert_eq!(reader.value(PAGE), fresh);
    reader.assert_no_errors();
}

#[test]
fn no_control_acts_on_an_old_report_while_text_is_unread() {
    let Some(mut reader) = open(1280) else { return };
    read(&mut reader, REPLICATION, "10.9.8.7");
    test(&mut reader);
    watch_a_bad_row(&mut reader);

    reader.click("part('textarea')");
    reader.type_text("x");
    let visible = "[...document.querySelectorAll('ha-deployment :is(button, input, select)')].filter(one => one.checkVisibility())";
    let labels =
        reader.value(&format!("{visible}.map(one => one.selectedOptions?.[0].text ?? one.textContent)"));
    assert_eq!(labels, json!(["Your own", "Read the text", "Start over", "Test all failures"]));
    reader.press(&["Backspace"]);
    reader.holds("part('table').checkVisibility() && part('.deployment-form').checkVisibility()");
}

#[test]
fn arrow_keys_keep_the_work_from_a_disk() {
    let Some(mut reader) = open(1280) else { return };
    read(&mut reader, include_str!("../deployment/pastes/22-two-sentinels.txt"), "192.0.2.3");
    let work = format!("[part('textarea').value, {HOSTS}, part('details').innerText]");
    let before = reader.value(&work);

    // A closed list takes each option that an arrow key passes.
    for list in [PRESET.to_string(), control("kind")] {
        for keys in [["ArrowDown", "ArrowUp"], ["ArrowRight", "ArrowLeft"]] {
            reader.tab_to(&list);
            reader.press(&keys[..1]);
            assert_ne!(reader.value(&work), before, "{list}");
            reader.press(&keys[1..]);
            assert_eq!(reader.value(&work), before, "{list}");
        }
    }
    reader.press(&["ArrowUp", "ArrowDown"]);
    assert_eq!(reader.value(&work), before);

    // A click on plain text moves the focus to the page's body.
    reader.value(DETECT_LEAVING);
    reader.click("part('legend')");
    reader.press(&["ArrowRight", "ArrowLeft"]);
    reader.holds("!window.hasLeft");
}

#[test]
fn leaving_the_page_keeps_the_work_and_stores_nothing_from_a_disk() {
    let Some(mut reader) = open(1280) else { return };
    let asks = "!dispatchEvent(new Event('beforeunload', { cancelable: true }))";
    reader.holds(&format!("!({asks})"));
    paste(&mut reader, REPLICATION);
    reader.holds(asks);

    reader.value("setTimeout(() => history.back())");
    let deadline = supervisor::Deadline::after(Duration::from_secs(150));
    while let Err(error) = reader.browser.call("Page.handleJavaScriptDialog", &json!({ "accept": false })) {
        assert!(deadline.left().is_some(), "the browser does not ask: {error:#}");
    }
    reader.shows("part('textarea').value", "10.9.8.7");

    reader.value(DETECT_LEAVING);
    reader.click("document.querySelector('main a[href^=runbooks]')");
    reader.holds("!window.hasLeft");
    let tabs = reader.call("Target.getTargets", json!({}));
    assert!(
        tabs["targetInfos"].as_array().expect("a list").iter().any(|tab| tab["openerFrameId"].is_string()),
        "{tabs}"
    );
    reader.holds("!/hunter2|10\\.9/.test(JSON.stringify([location.href, history.state, localStorage, sessionStorage]))");
}

#[test]
fn the_findings_name_the_host_of_a_shard() {
    let Some(mut reader) = open(360) else { return };
    read(&mut reader, &format!("{CLUSTER}$ cat redis.conf\ncluster-node-timeout 2000\n"), "192.0.2.1:6380");
    test(&mut reader);
    for selector in [".deployment-worst", "table", ".deployment-changes"] {
        reader.shows(&format!("part('{selector}').innerText"), "zone 1: 192.0.2.1");
    }
    reader.shows("part('table').innerText", "This affects redis-1 and redis-4");
    reader.shows("part('.deployment-changes').innerText", "Zone 2 is the zone of 192.0.2.2");
    reader.assert_no_errors();
}

/// How the reader operates a control.
#[derive(Clone, Copy)]
enum Device {
    Mouse,
    Keyboard,
}

impl Device {
    fn focus(self, reader: &mut Reader, element: &str) {
        match self {
            Device::Mouse => reader.click(element),
            Device::Keyboard => reader.tab_to(element),
        }
    }

    /// Operates a button, a checkbox or a fold.
    fn activate(self, reader: &mut Reader, element: &str) {
        self.focus(reader, element);
        if let Device::Keyboard = self {
            reader.press(&[" "]);
        }
    }

    /// Chooses a neighbouring option of a list. The open list is a window of the browser, which takes only
    /// keys.
    fn choose(self, reader: &mut Reader, list: &str, arrow: &str) {
        self.focus(reader, list);
        match self {
            Device::Mouse => {
                reader.value(&format!("until(() => {list}.matches(':open'))"));
                reader.press(&[arrow, "Enter"]);
            }
            Device::Keyboard => reader.press(&[arrow]),
        }
    }

    fn fill(self, reader: &mut Reader, field: &str, text: &str) {
        self.focus(reader, field);
        reader.press(&["Control+a"]);
        reader.type_text(text);
    }
}

fn operate_each_kind_of_control(device: Device) {
    let Some(mut reader) = open(1280) else { return };
    let reader = &mut reader;
    device.activate(reader, "part('summary')");
    device.fill(reader, "part('textarea')", "role:master");
    reader.press(&["Enter"]);
    reader.type_text("slave0:ip=10.9.8.7,port=6379");
    reader.press(&["Enter"]);
    device.activate(reader, "labelled('Read the text')");
    reader.value(&format!("until(() => {HOSTS}.includes('10.9.8.7:6379'))"));
    device.activate(reader, "labelled('Start over')");
    reader.holds(&format!("part('textarea').value === '' && !{HOSTS}.includes('10.9.8.7')"));

    device.choose(reader, PRESET, "ArrowUp");
    reader.value(&format!("until(() => !{HOSTS}.includes('sentinel'))"));
    device.activate(reader, &control("replica redis-1"));
    device.activate(reader, &control("replica redis-1"));
    device.activate(reader, &control("remove redis-4"));
    device.activate(reader, &control("down redis-3"));
    device.activate(reader, &control("clients 2"));
    device.choose(reader, &control("zone redis-2"), "ArrowDown");
    device.choose(reader, &control("appendonly"), "ArrowDown");
    device.fill(reader, &control("save"), "60 1");
    device.fill(reader, &control("rolloutTime"), "0");
    device.activate(reader, "first()");
    reader.value("until(() => part('.play-status').innerText.includes('A rollout must restart a host'))");
    device.fill(reader, &control("rolloutTime"), "3");
    device.activate(reader, "first()");
    reader.value("until(() => part('.deployment-worst'))");
    reader.value(FINISHED);

    // The Markdown describes the deployment that was tested, so it shows the effect of each control above.
    device.activate(reader, "labelled('Copy as Markdown')");
    for text in [
        "| redis-2 (assumed) | replica of redis-1 | 3 (set) |",
        "replica of redis-1, already down",
        "The clients are in zone 1.",
        "| `appendonly yes` | set |",
        "| `save 60 1` | set |",
        "stops each host for 3 s.",
    ] {
        reader.shows("part('[readonly]').value", text);
    }
    reader.holds("!part('[readonly]').value.includes('redis-4 (')");

    device.activate(reader, "part('.deployment-worst button')");
    reader.holds("document.activeElement.matches('tbody.bad th button')");
    device.activate(reader, "part('tbody.bad th button')");
    reader.value("until(() => part('[role=log]')?.innerText.includes('redis-1 crashes.'))");
    device.activate(reader, "labelled('Back to the table')");
    reader.holds("!part('[role=log]') && document.activeElement === part('tbody.bad th button')");

    device.activate(reader, "part('.deployment-reference button')");
    reader.holds("document.activeElement.closest('.deployment-advice') !== null");
    device.activate(reader, "labelled('How to make this change')");
    reader.holds("part('.deployment-advice ol').checkVisibility()");
    let before = reader.value(HOSTS);
    device.activate(reader, "labelled('Apply and compare')");
    reader.value("until(() => part('.play-status').innerText.includes('Since the last change'))");
    assert_ne!(reader.value(HOSTS), before);
    device.activate(reader, "labelled('Undo the last change')");
    assert_eq!(reader.value(HOSTS), before);
    reader.assert_no_errors();
}

#[test]
fn each_kind_of_control_works_with_the_mouse() {
    operate_each_kind_of_control(Device::Mouse);
}

#[test]
fn each_kind_of_control_works_with_the_keyboard() {
    operate_each_kind_of_control(Device::Keyboard);
}
