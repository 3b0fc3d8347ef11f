//! `cargo book look --readme`: the picture at the top of the README, taken from the first scene of the book.

use std::path::Path;

use anyhow::Result;
use book::serve::Site;

use super::chromium::Chromium;

/// The path of the picture, relative to the repository.
pub const PICTURE: &str = "book/scene.png";

/// A script that plays the scene until its second step is offered, and returns the area of its stage.
const PLAY: &str = r#"(async () => {
    const scene = document.querySelector("ha-play");
    scene.scrollIntoView();
    while (!scene.hasAttribute("ready")) await new Promise(requestAnimationFrame);
    const step = scene.querySelector(".play-first");
    step.click();
    do await scene.player.next(); while (!step.checkVisibility() && scene.player.at < scene.player.length);
    const { x, y, width } = scene.getBoundingClientRect();
    const { bottom } = scene.querySelector(".play-stage").getBoundingClientRect();
    return { x: x + scrollX - 12, y: y + scrollY - 8, width: width + 24, height: bottom - y + 16, scale: 1 };
})()"#;

/// Returns the picture as PNG. `root` is the folder of the built pages.
///
/// # Errors
/// If there is no browser, or the scene does not play.
pub fn picture(root: &Path) -> Result<Vec<u8>> {
    let mut browser = Chromium::start()?;
    let site = Site::listen(root.to_path_buf(), "127.0.0.1", 0)?.without_reload();
    site.start();
    browser.open(&format!("http://{}/introduction.html", site.address()?), 820)?;
    let area = browser.value(PLAY)?;
    let picture = browser.picture(Some(area));
    site.stop();
    picture
}
