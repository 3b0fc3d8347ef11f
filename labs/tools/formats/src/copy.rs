//! A copy of a lab's sources in which a run-time switch selects the body of each region.
//!
//! A region with several bodies becomes a `match`. The `match` replaces the two marker lines, and each
//! alternative body is a separate file. No line moves, so the compiler's line numbers match the original
//! file.
//!
//! ```text
//! match crate::chosen::body(7) { 1 => include!("choices/5.2/half-is-enough.rs"), _ => {
//!     the body that was there
//! } }
//! ```

use std::fmt::Write;
use std::fs;
use std::path::{Path, PathBuf};

use crate::region::{self, Region};
use crate::{Result, files, lab_files, seals};

/// The environment variable that selects choices at run time: a comma-separated list of their names.
pub const CHOSEN: &str = "HA_MISTAKES";

/// The source of the run-time switch. It cannot be a dependency, because each copy has its own table of
/// names.
const SWITCH: &str = include_str!("copy/chosen.rs");

/// A file of a lab or of its solution.
pub struct Source {
    /// The path, relative to the crate's `src`.
    pub file: PathBuf,
    /// The file's contents.
    pub text: String,
    /// The regions of `text`.
    pub regions: Vec<Region>,
}

/// Reads the sources of a solution, and decodes a handout's seals. The design task is left empty, because it
/// compiles slowly and only runs in its storm.
pub fn reference(solution: &Path) -> Result<Vec<Source>> {
    let folder = solution.join("src");
    let read = |file: PathBuf| {
        let path = folder.join(&file);
        let text = if file == Path::new("task.rs") { String::new() } else { files::read(&path)? };
        let regions = region::parse(&path, &text)?;
        let bodies = regions.iter().map(|region| seals::unsealed(&region.body(&text).join("\n")));
        let mut bodies = bodies.collect::<Result<Vec<_>>>()?.into_iter();
        let text = region::replace(&text, &regions, |_| bodies.next());
        Ok(Source { regions: region::parse(&path, &text)?, file, text })
    };
    lab_files::rust_sources(solution).into_iter().map(read).collect()
}

/// An alternative body for a region.
#[derive(Clone, Debug)]
pub struct Choice {
    /// The name that selects this choice: `5.2/half-is-enough`.
    pub name: String,
    /// The [name](Region::name) of the region.
    pub region: String,
    /// Rust code.
    pub body: String,
}

/// What runs in a region when none of its choices is selected.
#[expect(missing_docs, reason = "a variant's comment explains its fields")]
pub enum Fallback {
    /// The existing body.
    Own,
    /// This one-line statement, followed by the existing body.
    After(String),
    /// This body, instead of the existing one.
    Replaced(String),
    /// The body `default`. If one of the `names` is selected, the one-line `statement` and the existing body
    /// run instead.
    Optional { names: Vec<String>, statement: String, default: String },
}

/// Writes the sources of one crate.
pub struct Generator {
    folder: PathBuf,
    /// For each `match` written so far, the names of its choices.
    names: Vec<Vec<String>>,
    /// The choices that the name `redis-7.0` selects.
    as_redis: Vec<String>,
}

impl Generator {
    /// Creates a generator that writes below `folder`.
    pub fn new(folder: &Path) -> Generator {
        Generator { folder: folder.to_path_buf(), names: Vec::new(), as_redis: Vec::new() }
    }

    /// Marks these choices as the behaviour of Redis 7.0.
    pub fn mark_as_redis(&mut self, choices: &[Choice]) {
        self.as_redis.extend(choices.iter().map(|choice| choice.name.clone()));
    }

    /// Writes a lab to `src` as a separate crate. It includes the switch if a region needs it.
    pub fn write_crate(
        mut self,
        sources: &[Source],
        choices: &[Choice],
        fallback: impl FnMut(&Region) -> Fallback,
    ) -> Result<()> {
        let switch = self.folder.join("chosen.rs");
        let module = format!("#[allow(warnings)]\n#[path = {switch:?}]\nmod chosen;\n");
        self.write_sources("src", sources, choices, fallback, &module)?;
        let code = SWITCH.replace("use crate::{AS_REDIS, NAMES};\n", &self.table());
        files::write_if_changed(&switch, &code)
    }

    /// Writes a lab as one module of a larger crate, and returns the module's declaration.
    pub fn write_module(
        &mut self,
        name: &str,
        mut sources: Vec<Source>,
        mut choices: Vec<Choice>,
    ) -> Result<String> {
        let texts = sources.iter_mut().map(|source| &mut source.text);
        for text in texts.chain(choices.iter_mut().map(|choice| &mut choice.body)) {
            *text = text.replace("crate::", &format!("crate::{name}::"));
        }
        self.write_sources(name, &sources, &choices, |_| Fallback::Own, "")?;
        let root = self.folder.join(name).join("lib.rs");
        Ok(format!("#[allow(warnings, clippy::all)]\n#[path = {root:?}]\npub mod {name};\n"))
    }

    /// The definitions of `NAMES`, with which the switch maps names to numbers, and of `AS_REDIS`.
    pub fn table(&self) -> String {
        let rows: String = self.names.iter().map(|names| format!("    &{names:?},\n")).collect();
        let (count, as_redis) = (self.names.len(), &self.as_redis);
        format!("const NAMES: [&[&str]; {count}] = [\n{rows}];\nconst AS_REDIS: &[&str] = &{as_redis:?};\n")
    }

    fn write_sources(
        &mut self,
        folder: &str,
        sources: &[Source],
        choices: &[Choice],
        mut fallback: impl FnMut(&Region) -> Fallback,
        switch: &str,
    ) -> Result<()> {
        let folder = self.folder.join(folder);
        let mut texts = Vec::new();
        for source in sources {
            let mut lines: Vec<String> = source.text.lines().map(str::to_owned).collect();
            for region in &source.regions {
                self.rewrite(&mut lines[region.open..=region.close], region, choices, fallback(region))?;
            }
            texts.push(lines.join("\n"));
        }
        for (source, text) in sources.iter().zip(texts) {
            // Add the switch module only if needed, because its name could clash with a learner's module.
            let end = if source.file == Path::new("lib.rs") && !self.names.is_empty() { switch } else { "" };
            files::write_if_changed(&folder.join(&source.file), &format!("{text}\n{end}"))?;
        }
        for file in files::rust_files(&folder)? {
            if sources.iter().all(|source| source.file != file) {
                let _ = fs::remove_file(folder.join(file));
            }
        }
        Ok(())
    }

    /// Rewrites the `lines` of a region, including its two markers.
    fn rewrite(
        &mut self,
        lines: &mut [String],
        region: &Region,
        choices: &[Choice],
        fallback: Fallback,
    ) -> Result<()> {
        let [open, body @ .., close] = lines else { return Ok(()) };
        let (name, indent) = (region.name(), &region.indent);
        let choices: Vec<&Choice> = choices.iter().filter(|choice| choice.region == name).collect();
        let mut names: Vec<String> = choices.iter().map(|choice| choice.name.clone()).collect();
        let mut arms = String::new();
        let reference = |body: &str| self.include("reference", &name.replace(' ', "-"), body);
        match fallback {
            Fallback::Own => {}
            Fallback::After(statement) => *open = format!("{indent}{statement}"),
            Fallback::Replaced(other) => {
                body.fill(String::new());
                *open = format!("{indent}{}", reference(&other)?);
            }
            Fallback::Optional { names: own, statement, default } => {
                // These names have no arm of their own, so they select the existing body.
                names.extend(own);
                arms = format!("0 => {}, ", reference(&default)?);
                *open = statement;
            }
        }
        if names.is_empty() {
            return Ok(());
        }
        for (number, choice) in (1..).zip(&choices) {
            let body = self.include("choices", &choice.name, &choice.body)?;
            let _ = write!(arms, "#[allow(warnings)] {number} => {body}, ");
        }
        let number = self.names.len();
        *open = format!("{indent}match crate::chosen::body({number}) {{ {arms}_ => {{ {}", open.trim());
        *close = format!("{indent}}} }}");
        self.names.push(names);
        Ok(())
    }

    /// Writes a body to a file, and returns the expression that runs it.
    fn include(&self, folder: &str, name: &str, body: &str) -> Result<String> {
        let path = self.folder.join(folder).join(format!("{name}.rs"));
        files::write_if_changed(&path, &format!("{{\n{body}\n}}\n"))?;
        Ok(format!("include!({path:?})"))
    }
}

/// The name of the choice whose body is stored in this file of a copy.
pub fn choice_in(file: &Path) -> Option<String> {
    Some(files::slashes(file).rsplit_once("choices/")?.1.strip_suffix(".rs")?.to_string())
}
