//! Checks that guessing does not pay. Authors tend to make the right choice the longest, and to ask questions
//! whose answer is "no". Over the whole book, no such strategy may do much better or worse than chance.

use lessons::questions::Question;

use crate::author::check::Problems;

/// How far a strategy may be from chance, in standard deviations.
const TOLERANCE: f64 = 2.0;

/// A guessing strategy: whether it picks this choice, given all choices of the question.
type Rule = fn(&str, &[&str]) -> bool;

const RULES: [(&str, Rule); 6] = [
    ("the first choice", |text, all| all.first() == Some(&text)),
    ("the last choice", |text, all| all.last() == Some(&text)),
    ("the longest choice", |text, all| all.iter().all(|other| other.len() <= text.len())),
    ("the shortest choice", |text, all| all.iter().all(|other| other.len() >= text.len())),
    ("\"yes\"", |text, _| begins_with(text, &["Yes"])),
    ("\"no\"", |text, _| begins_with(text, &["No", "Not", "None", "Nothing", "Nobody", "Never", "Neither"])),
];

fn begins_with(text: &str, words: &[&str]) -> bool {
    text.split(|ch: char| !ch.is_alphabetic()).next().is_some_and(|word| words.contains(&word))
}

/// Reports the strategies that differ too much from chance.
pub(super) fn clues(questions: &[Question]) -> Problems {
    let clue = |(name, takes): &(&str, Rule)| {
        let (mut right, mut expected, mut variance) = (0.0, 0.0, 0.0);
        for question in questions {
            let texts: Vec<&str> = question.choices.iter().map(|choice| choice.text.as_str()).collect();
            let chance = texts.iter().filter(|text| takes(text, &texts)).count() as f64 / texts.len() as f64;
            right += f64::from(takes(texts[question.answer()], &texts));
            expected += chance;
            variance += chance * (1.0 - chance);
        }
        (f64::abs(right - expected) > TOLERANCE * f64::sqrt(variance)).then(|| {
            format!(
                "{name} is right in {right} questions, and by chance in {expected:.0}: reword some choices"
            )
        })
    };
    RULES.iter().filter_map(clue).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::author::questions::tests::question;

    /// Ten questions with these choices, in both orders.
    fn ten(wrong: &str, right: &str) -> Vec<Question> {
        let mut question = question();
        (question.choices[0].text, question.choices[1].text) = (wrong.into(), right.into());
        let mut questions = vec![question; 10];
        questions.iter_mut().step_by(2).for_each(|question| question.choices.reverse());
        questions
    }

    #[test]
    fn a_bias_in_position_length_or_wording_is_reported() {
        for (questions, clue) in [
            (vec![question(); 10], "the last choice is right in 10 questions, and by chance in 5"),
            (ten("Two.", "Three, a majority."), "the longest choice is right in 10"),
            (ten("Yes", "No."), "\"no\" is right in 10"),
        ] {
            assert!(clues(&questions).iter().any(|found| found.starts_with(clue)), "{clue}");
        }
        assert!(clues(&[ten("Yes.", "No."), ten("No.", "Yes.")].concat()).is_empty());
    }
}
