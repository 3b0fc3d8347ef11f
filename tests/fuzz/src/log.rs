//! Fuzzes the reader behind `cargo workbook cluster log`.

use log_reader::{Account, Layout, Reader};

/// Reads `data` as several logs, which are separated by form feeds. The first line of each is its path.
pub fn read(mut reader: Reader, data: &[u8]) -> Account {
    for file in data.split(|byte| *byte == b'\x0c') {
        let (path, log) = file.split_at(file.iter().position(|byte| *byte == b'\n').unwrap_or(0));
        reader.read(&String::from_utf8_lossy(path), log).expect("the log is in memory");
    }
    reader.finish()
}

/// Prints the logs in `data` in every form, without colours.
///
/// # Panics
/// If the reader panics, or if its output has a control character other than a newline.
pub fn check(data: &[u8]) {
    colored::control::set_override(false);
    let tiny = Layout { all: false, columns: Some(1), rows: Some(1) };
    let layouts = [Layout::default(), Layout { all: true, columns: Some(80), rows: Some(24) }, tiny];
    for reader in [Reader::default(), Reader::with_routine_lines()] {
        let account = read(reader, data);
        let reports = layouts.map(|layout| account.report(layout));
        for text in reports.into_iter().chain([false, true].map(|all| account.lines(all))) {
            assert!(
                !text.contains(|ch: char| ch.is_control() && ch != '\n'),
                "a control character: {text:?}"
            );
        }
    }
}
