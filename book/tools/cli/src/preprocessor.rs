//! Runs our preprocessor inside mdBook's process.

use std::sync::{Arc, Mutex};

use anyhow::Result;
use book_preprocessor::NAME;
use book_preprocessor::expand::{self, Expanded};
use book_preprocessor::language::{English, Language};
use mdbook_preprocessor::book::Book;
use mdbook_preprocessor::{Preprocessor, PreprocessorContext};

/// The preprocessor, see [`expand`].
#[derive(Clone)]
pub struct Workbook {
    language: Arc<dyn Language>,
    expanded: Arc<Mutex<Expanded>>,
}

impl Default for Workbook {
    fn default() -> Workbook {
        Workbook::new(Arc::new(English))
    }
}

impl Workbook {
    /// The preprocessor for pages in this language.
    pub fn new(language: Arc<dyn Language>) -> Workbook {
        Workbook { language, expanded: Arc::default() }
    }

    /// Takes the result of the last run.
    pub fn take(&self) -> Expanded {
        std::mem::take(&mut *self.expanded.lock().expect("the lock is not poisoned"))
    }
}

impl Preprocessor for Workbook {
    fn name(&self) -> &str {
        NAME
    }

    fn run(&self, context: &PreprocessorContext, mut book: Book) -> Result<Book> {
        let expanded = expand::book(&mut book, &context.root.join(&context.config.book.src), &*self.language);
        let result = expanded.check();
        *self.expanded.lock().expect("the lock is not poisoned") = expanded;
        result.map(|()| book)
    }
}
