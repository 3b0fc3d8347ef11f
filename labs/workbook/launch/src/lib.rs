//! What `launch` and `workbook` share: mainly, how the programs that readers wait for are built.

use std::io::IsTerminal;

/// The cargo command that builds these programs. Add `--bin NAME` for each program that is needed.
pub const BUILD: [&str; 3] = ["build", "--profile=reader", "--no-default-features"];

/// With all these packages selected, cargo enables the features that any of them needs in a dependency. So
/// these three share their dependencies, in whichever order the programs are built.
pub const PACKAGES: [&str; 3] = ["--package=workbook", "--package=book", "--package=server"];

/// Makes `eval "$(cargo workbook scratch)"` fail, and does nothing in other commands. `eval` ignores our exit
/// code, and would succeed if we printed nothing.
pub fn fail_eval() {
    if std::env::args_os().nth(1).is_some_and(|command| command == "scratch")
        && !std::io::stdout().is_terminal()
    {
        println!("false");
    }
}
