//! Tests the deployment test as a page. `tests/deployment` tests its logic in Node.js.

use crate::browser::{PAGES, Reader, on_disk};

const PASTED: &str = r"'$ redis-cli -a hunter2 info\nrole:master\nslave0:ip=10.9.8.7,port=6379\n<img src=x>'";
const FINISHED: &str = "until(() => part('progress').hidden)";

#[test]
fn a_pasted_deployment_is_tested_from_a_disk() {
    let Some(mut reader) = Reader::new() else { return };
    reader.url = on_disk(&PAGES);
    reader.open("deployment.html", 390);
    reader.value("element('ha-deployment')");
    reader.value(&format!("part('details').open = true; part('textarea').value = {PASTED}"));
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
    reader.shows("part('.deployment-changes').textContent", "-h 10.9.8.7 -p 6379 CONFIG SET appendonly yes");
    reader.holds("part('.deployment-results').innerText.match(/three sentinels in three/g).length === 1");
    reader.click("part('.deployment-reference button')");
    reader.shows("document.activeElement.closest('.deployment-advice').innerText", "no → yes");

    reader.value("labelled('Copy as Markdown').then(button => button.click())");
    reader.shows("part('[readonly]').value", "stays down (redis-1) | no | until repaired |");
    reader.shows("part('[readonly]').value", "| `appendonly no` | assumed |");
    reader.holds("!JSON.stringify([part('[readonly]').value, location.href, localStorage]).includes('10.9')");

    reader.click("part('tbody.bad th button')");
    reader.value("until(() => part('[role=log]')?.innerText.includes('You kill redis-1.'))");
    reader.assert_no_errors();

    reader.value("part('[name=confirm]').click(); first().click()");
    reader.value(FINISHED);
    reader.holds("!part('.deployment-guessed') && !part('.deployment-guesses').innerText.includes('zone')");
}

#[test]
fn links_to_the_sandbox_lead_to_the_deployment_test() {
    let Some(mut reader) = Reader::new() else { return };
    // The link is opened in a frame, because a page that redirects never finishes loading.
    reader.open("glossary.html", 1280);
    reader.value("void (window.frame = document.body.appendChild(document.createElement('iframe')))");
    for (old, new) in [("#deployment", "/deployment.html"), ("#accuracy", "/deployment.html#accuracy")] {
        reader.value(&format!("frame.src = 'sandbox.html{old}'"));
        reader.value(&format!("until(() => frame.contentWindow.location.href.endsWith('{new}'))"));
    }
}
