//! Plays requests, and remembers the last run.

use std::any::Any;
use std::panic::{self, AssertUnwindSafe};

use sim::Trace;

use crate::answer;
use crate::request::{Request, RunRequest};
use crate::simulation::Simulation;

/// Plays requests. It remembers its last run: a request that only adds to it, or asks for a part of it, is answered at once.
#[derive(Default)]
pub struct Engine {
    last: Option<Simulation>,
    /// The trace of a run that is over, to record the next run in.
    spare_trace: Option<&'static mut Trace>,
}

impl Engine {
    /// An engine that remembers nothing yet.
    pub fn new() -> Engine {
        Engine::default()
    }

    /// Plays a request. The answer depends on nothing else.
    pub fn run(&mut self, request: &str) -> String {
        let answer = match Request::read(request) {
            Ok(Request::Scenes) => Ok(answer::scenes()),
            Ok(Request::Experiment(experiment)) => Ok(answer::text(&experiment.run())),
            Ok(Request::Run(play)) => {
                // A learner's layer may end in a panic, and the next request is another one.
                let played = panic::catch_unwind(AssertUnwindSafe(|| self.play(&play)));
                played.unwrap_or_else(|panic| Err(explain(&*panic)))
            }
            Err(wrong) => Err(wrong),
        };
        answer.unwrap_or_else(|wrong| answer::error(&wrong))
    }

    fn play(&mut self, play: &RunRequest) -> Result<String, String> {
        let mut simulation = match self.last.take() {
            Some(last) if last.leads_to(play) => last,
            last => {
                self.spare_trace = last.and_then(Simulation::end).or(self.spare_trace.take());
                self.start(play)?
            }
        };
        if let Err(broken) = simulation.play(play) {
            self.spare_trace = simulation.end();
            return Err(format!("This run cannot go on ({broken}): undo your last action."));
        }
        let answer = answer::run(&simulation, play);
        self.last = Some(simulation);
        Ok(answer)
    }

    fn start(&mut self, play: &RunRequest) -> Result<Simulation, String> {
        // A world holds on to its trace for as long as it lives, and this one lives from one request to the next.
        let trace = self.spare_trace.take().unwrap_or_else(|| Box::leak(Box::default()));
        *trace = Trace::new(play.setup.name);
        Simulation::start(&play.setup, trace).map_err(|broken| format!("The scene cannot be set: {broken}"))
    }
}

impl Drop for Engine {
    fn drop(&mut self) {
        // The trace itself cannot be given back to the system, but all that was written into it.
        let trace = self.last.take().and_then(Simulation::end).or(self.spare_trace.take());
        trace.map(std::mem::take);
    }
}

/// The message of a panic that was caught, on one line.
pub fn panic_message(panic: &(dyn Any + Send)) -> String {
    let text = panic.downcast_ref::<String>().map(String::as_str).or(panic.downcast_ref::<&str>().copied());
    text.unwrap_or("without a message").replace('\n', " ")
}

/// Says in a sentence for the reader why a node has panicked.
fn explain(panic: &(dyn Any + Send)) -> String {
    let text = panic_message(panic);
    match text.strip_prefix("not yet implemented: lab ") {
        Some(exercise) => format!("This run needs an exercise that is not written yet: {exercise}."),
        None => format!("A node has panicked, and the run ends here ({text}): undo your last action."),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unwritten_exercise_is_named() {
        let said = |text: &str| explain(&text.to_string());
        let exercise = "5.1: One vote an epoch";
        assert!(said(&format!("not yet implemented: lab {exercise}")).contains(exercise));
        assert!(said("index out of bounds").contains("(index out of bounds)"));
        assert!(explain(&"a plain text").contains("(a plain text)"));
        assert!(explain(&7).contains("without a message"));
    }
}
