//! A Chromium without a window, spoken to in its own protocol over a pair of pipes: no port, no further crate.
//!
//! `--remote-debugging-pipe` lets it read commands at descriptor 3 and write answers to descriptor 4, each a JSON
//! object that ends with a zero byte. A shell lays our ordinary pipes there.

use std::io::{BufRead, BufReader, Write};
use std::path::PathBuf;
use std::process::{Child, ChildStdin, Command, Stdio};
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::time::Duration;

use anyhow::{Context, Result, bail};
use base64::prelude::{BASE64_STANDARD, Engine};
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::session::on_path;

/// Names under which it is installed.
const NAMES: [&str; 5] = ["chromium", "chromium-browser", "google-chrome", "google-chrome-stable", "chrome"];

/// When it has not answered for so long it never will. Far more than a loaded machine needs.
const PATIENCE: Duration = Duration::from_secs(180);

/// What costs more than our pages do: the pages that the browser has of its own, and a new process for each page that is opened.
const NEEDLESS: &str = "--disable-features=WebUIOmniboxPopup,WebUIOmniboxAimPopup,WebUIOmniboxFullPopup,InitialWebUI,\
                        PreloadTopChromeWebUI,Translate,OptimizationHints,MediaRouter,\
                        BackForwardCache,RenderDocument,SpareRendererForSitePerProcess";

/// The browser, with one page. Dropping it ends it.
pub struct Chromium {
    child: Child,
    input: ChildStdin,
    messages: Receiver<Value>,
    session: String,
    last_id: u64,
    /// What happened while an answer was awaited.
    events: Vec<Value>,
    /// Its profile, which goes with it.
    _profile: TempDir,
}

/// The program, if one is installed.
pub fn find() -> Option<PathBuf> {
    std::env::var_os("CHROMIUM").map(PathBuf::from).or_else(|| NAMES.into_iter().find_map(on_path))
}

impl Chromium {
    /// Starts it, with an empty page.
    ///
    /// # Errors
    /// If there is none, or it does not start.
    pub fn start() -> Result<Chromium> {
        let program = find().context("no Chromium found: install `chromium`, or name one in $CHROMIUM")?;
        let profile = tempfile::Builder::new().prefix("book-look-").tempdir()?;
        let mut command = Command::new("sh");
        command.args(["-c", "exec \"$@\" 3<&0 4>&1 >/dev/null 2>&1 </dev/null", "sh"]).arg(program);
        command.args(["--headless", "--remote-debugging-pipe", "--disable-gpu", "--no-first-run", NEEDLESS]);
        command.args([
            "--disable-site-isolation-trials",
            "--renderer-process-limit=1",
            "--disable-component-update",
        ]);
        // Its helpers give up if they are not started within 15 seconds, which a loaded machine may need.
        command.arg(format!("--ipc-connection-timeout={}", PATIENCE.as_secs()));
        // Nobody else's pages are opened here; in containers its sandbox cannot be set up.
        command.args(["--no-sandbox", "--disable-dev-shm-usage", "--disable-background-networking"]);
        command.args(["--disable-extensions", "--disable-sync", "--font-render-hinting=none"]);
        command.arg(format!("--user-data-dir={}", profile.path().display())).arg("about:blank");
        let mut child =
            command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().context("cannot start sh")?;
        let input = child.stdin.take().expect("it is piped");
        let mut output = BufReader::new(child.stdout.take().expect("it is piped"));
        let (told, messages) = channel();
        std::thread::spawn(move || {
            let mut message = Vec::new();
            // Ends when the browser does, or when nobody listens any more.
            while output.read_until(0, &mut message).is_ok_and(|read| read > 0) {
                message.pop();
                let Ok(value) = serde_json::from_slice(&message) else { return };
                if told.send(value).is_err() {
                    return;
                }
                message.clear();
            }
        });
        let (session, events) = (String::new(), Vec::new());
        let mut browser = Chromium { child, input, messages, session, last_id: 0, events, _profile: profile };
        let target = browser.call("Target.createTarget", &json!({ "url": "about:blank" }))?;
        let target = json!({ "targetId": target["targetId"], "flatten": true });
        browser.session = text(&browser.call("Target.attachToTarget", &target)?, "/sessionId").to_string();
        for domain in ["Page", "Runtime", "Log"] {
            browser.call(&format!("{domain}.enable"), &json!({}))?;
        }
        // Before the first page is opened: what is enabled while a page loads can miss its last event.
        browser.call("Page.setLifecycleEventsEnabled", &json!({ "enabled": true }))?;
        Ok(browser)
    }

    /// Carries out one command of the protocol.
    ///
    /// # Errors
    /// If it fails, or is not answered.
    pub fn call(&mut self, method: &str, params: &Value) -> Result<Value> {
        self.last_id += 1;
        let mut message = json!({ "id": self.last_id, "method": method, "params": params });
        if !self.session.is_empty() {
            message["sessionId"] = json!(self.session);
        }
        let mut bytes = message.to_string().into_bytes();
        bytes.push(0);
        self.input.write_all(&bytes).context("the browser has gone")?;
        loop {
            let message = self.next().with_context(|| format!("no answer to {method}"))?;
            if message["id"] != json!(self.last_id) {
                self.events.push(message);
            } else if let Some(error) = message.get("error") {
                bail!("{method}: {}", text(error, "/message"));
            } else {
                return Ok(message["result"].clone());
            }
        }
    }

    fn next(&self) -> Result<Value> {
        match self.messages.recv_timeout(PATIENCE) {
            Ok(message) => Ok(message),
            Err(RecvTimeoutError::Timeout) => bail!("the browser has been silent for {PATIENCE:?}"),
            Err(RecvTimeoutError::Disconnected) => bail!("the browser has ended"),
        }
    }

    /// Opens a page in a window of this width, and waits until it has loaded. What happened before is forgotten.
    ///
    /// # Errors
    /// If it cannot be opened.
    pub fn open(&mut self, url: &str, width: u32) -> Result<()> {
        // Nothing of the page before may still be under way, and complain later.
        self.load("about:blank")?;
        self.events.clear();
        let metrics = json!({ "width": width, "height": 900, "deviceScaleFactor": 1, "mobile": width < 600 });
        self.call("Emulation.setDeviceMetricsOverride", &metrics)?;
        self.load(url)
    }

    fn load(&mut self, url: &str) -> Result<()> {
        let opened = self.call("Page.navigate", &json!({ "url": url }))?;
        if let Some(error) = opened["errorText"].as_str() {
            bail!("{error}");
        }
        let is_loaded = |event: &Value| {
            event["params"]["name"] == "load" && event["params"]["loaderId"] == opened["loaderId"]
        };
        while !self.events.iter().any(is_loaded) {
            self.events.push(self.next().with_context(|| format!("{url} never finishes loading"))?);
        }
        Ok(())
    }

    /// The value of a script, which may be a promise.
    ///
    /// # Errors
    /// If it throws.
    pub fn value(&mut self, script: &str) -> Result<Value> {
        let params = json!({ "expression": script, "awaitPromise": true, "returnByValue": true });
        let answer = self.call("Runtime.evaluate", &params)?;
        match answer.get("exceptionDetails") {
            None => Ok(answer["result"]["value"].clone()),
            Some(thrown) => bail!("{}{}", text(thrown, "/text"), text(thrown, "/exception/description")),
        }
    }

    /// What the page's scripts and its loading complained about since it was opened.
    pub fn complaints(&mut self) -> Vec<String> {
        let mut complaints = Vec::new();
        for event in std::mem::take(&mut self.events) {
            let params = &event["params"];
            match text(&event, "/method") {
                "Runtime.exceptionThrown" => {
                    let details = &params["exceptionDetails"];
                    let what = text(details, "/exception/description");
                    complaints.push(format!("a script fails: {} {what}", text(details, "/text")));
                }
                "Runtime.consoleAPICalled"
                    if ["error", "warning", "assert"].contains(&text(params, "/type")) =>
                {
                    let words = params["args"].as_array().into_iter().flatten();
                    let words: Vec<String> = words
                        .map(|word| match &word["value"] {
                            Value::Null => text(word, "/description").to_string(),
                            Value::String(words) => words.clone(),
                            other => other.to_string(),
                        })
                        .collect();
                    complaints.push(format!("console {}: {}", text(params, "/type"), words.join(" ")));
                }
                // A busy browser asks for the icon of a page when that is gone, and refuses it. That it exists is a matter of links.
                "Log.entryAdded" if params["entry"].to_string().contains("/favicon") => {}
                "Log.entryAdded" if ["error", "warning"].contains(&text(params, "/entry/level")) => {
                    let (what, url) = (text(params, "/entry/text"), text(params, "/entry/url"));
                    // The port is another one each time.
                    let path = url.splitn(4, '/').nth(3).unwrap_or(url);
                    complaints.push(format!("the browser says: {what} /{path}"));
                }
                _ => {}
            }
        }
        complaints
    }

    /// A picture of the whole page or of one area (a `Viewport` of the DevTools protocol), as PNG.
    ///
    /// # Errors
    /// If there is none.
    pub fn picture(&mut self, area: Option<Value>) -> Result<Vec<u8>> {
        let mut params = json!({ "format": "png", "captureBeyondViewport": true });
        if let Some(area) = area {
            params["clip"] = area;
        }
        let picture = self.call("Page.captureScreenshot", &params)?;
        BASE64_STANDARD.decode(text(&picture, "/data")).context("not a picture")
    }
}

impl Drop for Chromium {
    fn drop(&mut self) {
        // Asked to, it also ends its helpers and leaves the profile alone; then we can remove that.
        self.session.clear();
        let asked = self.call("Browser.close", &json!({}));
        if asked.is_err() {
            let _ = self.child.kill();
        }
        let _ = self.child.wait();
    }
}

/// The text of a field, or nothing.
fn text<'a>(value: &'a Value, pointer: &str) -> &'a str {
    value.pointer(pointer).and_then(Value::as_str).unwrap_or_default()
}
