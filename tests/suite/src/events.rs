//! What the harness tells while it plays a file: one event a line, written by `events.tcl`.

/// What became of a file's cases.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Played {
    /// Names of cases that passed.
    pub(crate) passed: Vec<String>,
    /// Names of cases that failed, with the reason.
    pub(crate) failed: Vec<(String, String)>,
    /// Names of cases that our list leaves out.
    pub(crate) left_out: Vec<String>,
    /// Names of cases that Redis's harness leaves out, by their tags.
    pub(crate) skipped: Vec<String>,
    /// What went wrong between cases.
    pub(crate) outside: Vec<String>,
}

impl Played {
    /// Reads the events of a file.
    pub(crate) fn parse(events: &str) -> Played {
        let mut played = Played::default();
        let mut open: Vec<String> = Vec::new();
        for line in events.lines() {
            let mut fields = line.splitn(3, '\t');
            let (event, name, why) = (fields.next(), fields.next().unwrap_or_default(), fields.next());
            let (name, why) = (name.to_owned(), why.unwrap_or_default().trim().to_owned());
            if let Some("passed" | "failed" | "skipped") = event {
                open.pop();
            }
            match event {
                Some("begins") => open.push(name),
                Some("passed") => played.passed.push(name),
                Some("failed") => played.failed.push((name, why)),
                Some("left-out") => played.left_out.push(name),
                Some("skipped") => played.skipped.push(name),
                Some("outside") => played.outside.push(why),
                _ => {}
            }
        }
        let unended = open.into_iter().map(|name| (name, "it did not come to an end".to_owned()));
        played.failed.extend(unended);
        played
    }

    /// Whether a case has come up.
    pub(crate) fn has(&self, mut is_it: impl FnMut(&str) -> bool) -> bool {
        let failed = self.failed.iter().map(|(name, _)| name);
        let named = self.passed.iter().chain(&self.left_out).chain(&self.skipped).chain(failed);
        named.into_iter().any(|name| is_it(name))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_case_is_counted_once_and_what_never_ended_has_failed() {
        let events = "begins\ta\t\npassed\ta\t\nleft-out\tb\t\nbegins\tc\t\nfailed\tc\t Expected 1 \n\
            outside\t\tERR unknown command\nbegins\td\t\nskipped\td\t\nbegins\te\t\n";
        let played = Played::parse(events);
        assert_eq!(played.passed, ["a"]);
        assert_eq!(played.left_out, ["b"]);
        assert_eq!(played.skipped, ["d"]);
        assert_eq!(played.outside, ["ERR unknown command"]);
        let failed = [("c", "Expected 1"), ("e", "it did not come to an end")];
        assert_eq!(played.failed, failed.map(|(name, why)| (name.to_owned(), why.to_owned())));
        assert!(played.has(|name| name == "e") && !played.has(|name| name == "f"));
    }
}
