//! What `start` builds in the background, and how that build gives way and ends.

use crate::workbook::Workbook;

/// Stands in for cargo, and logs its priority and arguments. No lab compiles. While the file `slow` exists, a
/// lab's build holds a lock and waits for a compiler.
const CARGO: &str = r#"
if [ "$1" = workbook ]; then shift; exec "$WORKBOOK" "$@"; fi
if [ "$1" = typed ]; then flock build.lock echo 'got the lock'; exit; fi
echo "nice $(nice): $*" >> cargo.log
case "$*" in *--tests*)
    [ ! -e slow ] || flock build.lock sh -c 'echo compiling >> compiler.log; exec sleep 600'
    echo 'error: mismatched types' >&2; exit 101;;
esac
cat tools/messages.json"#;

const START: &str = "
    cargo workbook start --shape pair --book-port 7099 > start.log 2>&1 & start=$!
    await 'Ctrl-C stops' cat start.log";

fn workbook() -> Workbook {
    let workbook = Workbook::new();
    workbook.install("cargo", CARGO);
    workbook
}

#[test]
#[ignore = "uses the book's ports"]
fn the_evenings_labs_and_the_drills_nodes_are_built_in_spite_of_compile_errors() {
    let script = format!(
        "{START}; await ha-cli ls target/cluster/bin
         kill -INT $start; wait $start; test ! -e progress.toml
         cat start.log; grep -v \"^nice $(nice):\" cargo.log"
    );
    let expected = ["in the background", "lab-2", "lab-4", "lab-5", "lab-6", "server/mine"];
    let screen = workbook().expect(&script, &expected);
    assert!(!screen.contains("mismatched"), "{screen}");
}

#[test]
#[ignore = "uses the book's ports"]
fn the_build_gives_its_lock_to_a_typed_command_and_then_resumes() {
    let script = format!(
        "touch slow {START}; await compiling cat compiler.log
         cargo typed; await 2 grep -c compiling compiler.log
         kill -STOP $start; cargo typed"
    );
    workbook().expect(&script, &["got the lock", "got the lock"]);
}

#[test]
#[ignore = "uses the book's ports"]
fn no_compiler_outlives_start() {
    for signal in ["INT", "TERM", "KILL"] {
        // The compiler has inherited the lock, so the lock is free only when the compiler has exited.
        let script = format!(
            "touch slow {START}; await compiling cat compiler.log
             kill -{signal} $start; flock build.lock echo 'no compiler is left'"
        );
        workbook().expect(&script, &["no compiler is left"]);
    }
}
