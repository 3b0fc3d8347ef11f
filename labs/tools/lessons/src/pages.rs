//! Which pages of the book belong to a chapter. Their file names tell, so no tool has to parse `SUMMARY.md`.

/// The pages under Operations that have a part's settings, protocol details and edge cases, each with the
/// part's chapters.
pub const DETAILS: [(&str, &[u32]); 3] = [
    ("replication-details.md", &[1, 2, 3]),
    ("sentinel-details.md", &[4, 5]),
    ("cluster-details.md", &[6, 7, 8, 9]),
];

/// The page that says where Redis and `ha-server` differ.
const DIFFERENCES: &str = "differences.md";

/// The chapter of a page or a group whose name begins with `chNN-`.
pub fn chapter_of(name: &str) -> Option<u32> {
    let (digits, _) = name.strip_prefix("ch")?.split_once('-')?;
    digits.parse().ok().filter(|_| digits.len() == 2)
}

/// The page with a chapter's design task and extras. Only chapters 1 to 9 have one.
pub fn design_task(chapter: u32) -> String {
    format!("ch{chapter:02}-design-task.md")
}

/// Whether the claims that are named after `page` are also about `other`. A chapter's claims cover all its
/// pages, the details of its part, and the page of differences.
pub fn claims_cover(page: &str, other: &str) -> bool {
    let Some(chapter) = chapter_of(page) else { return page == other };
    let has_details = DETAILS.iter().any(|(name, chapters)| *name == other && chapters.contains(&chapter));
    chapter_of(other) == Some(chapter) || has_details || other == DIFFERENCES
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_begins_with_its_chapter() {
        let names = ["ch08-create", "ch10-running-it.md", "cheat-sheet.md", "ch8-x", "ch08"];
        assert_eq!(names.map(chapter_of), [Some(8), Some(10), None, None, None]);
    }

    #[test]
    fn a_chapters_claims_cover_only_the_pages_about_its_subject() {
        for other in ["ch04-design-task.md", "sentinel-details.md", "differences.md"] {
            assert!(claims_cover("ch04-down.md", other), "{other}");
            assert!(!claims_cover("runbooks.md", other), "{other}");
        }
        for other in ["ch05-design-task.md", "cluster-details.md", "runbooks.md"] {
            assert!(!claims_cover("ch04-down.md", other), "{other}");
        }
        assert!(claims_cover("runbooks.md", "runbooks.md"));
    }
}
