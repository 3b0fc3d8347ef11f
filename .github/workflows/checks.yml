# The checks on each push and pull request, and the nightly parts each night or by hand. If the owner has opted in, the main branch
# is also published as a web site. See .ci/README.md.
name: checks

on:
  # Other branches are checked through their pull requests, so nothing runs twice.
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

# The runs of one branch follow each other, so that no older commit is published last. A push to a pull request cancels its run.
concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

permissions:
  contents: read

jobs:
  # The parts of `.ci/run`, side by side.
  checks:
    strategy:
      fail-fast: false
      matrix:
        # The other three have already checked the commit that a night runs on.
        part: >-
          ${{ fromJSON((github.event_name == 'schedule' || github.event_name == 'workflow_dispatch')
          && '["nightly-node", "nightly-seeds", "nightly-suites", "nightly-drills", "nightly-programs", "nightly-copies",
          "nightly-sessions", "nightly-shells", "nightly-platforms", "nightly-deployment", "nightly-shipped", "nightly-pages",
          "nightly-rust"]'
          || '["lints", "tests", "book"]') }}
    runs-on: ubuntu-latest
    # Debian has everything that `.ci/run` installs, and a fixed release of Rust has no new lints.
    container:
      image: rust:1.100-bookworm
      # Without an init process, nothing reaps orphans, and a stopped daemon stays a zombie.
      # A browser needs more shared memory than a container's 64 MB.
      # Each night, tests/deployment and the sessions with a full disk create namespaces. They mount folders in them, which
      # Docker's AppArmor profile forbids.
      options: >-
        --init --shm-size=1g
        ${{ contains(fromJSON('["nightly-sessions", "nightly-deployment", "nightly-shipped"]'), matrix.part)
        && '--cap-add=SYS_ADMIN --cap-add=NET_ADMIN --security-opt=apparmor=unconfined' || '' }}
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
        with:
          # `tests` reads the last release's answers from the history.
          fetch-depth: ${{ matrix.part == 'tests' && '0' || '1' }}
      - run: rustup component add clippy rustfmt
      # The files belong to the runner's user, and git asks about that.
      - run: git config --global --add safe.directory "$PWD"
      # The release that .ci/js has the types for. Debian's is 18.
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      # It installs actionlint, mdBook, geckodriver and newer Redis and Valkey, which Debian does not have.
      - uses: mamba-org/setup-micromamba@v3
      # The container of `book` may create no namespaces, so it leaves the sessions with a full disk or their own network
      # to `nightly-sessions`, and the files of book/deploy to `nightly-shipped`, whose kernel may lack IPVS.
      # `nightly-sessions` skips a claim about some releases of Redis or Valkey if it has another release.
      # The copies of `nightly-copies` have no `.git`.
      - run: >-
          bash .ci/run --strict
          ${{ matrix.part == 'book' && '--allow-skip "user namespaces"' || '' }}
          ${{ matrix.part == 'nightly-sessions' && '--allow-skip "for other versions"' || '' }}
          ${{ matrix.part == 'nightly-shipped' && '--allow-skip "LVS serves"' || '' }}
          ${{ matrix.part == 'nightly-copies' && '--allow-skip "not a git clone"' || '' }}
          ${{ matrix.part }}
      # A job that runs out of time counts as cancelled.
      - if: failure() || cancelled()
        uses: actions/upload-artifact@v7
        with:
          name: logs-${{ matrix.part }}-${{ github.run_attempt }}
          path: |
            target/*.log
            target/step-*
            target/cluster/*.log
            target/*/target/cluster/*.log

  # On the systems that most readers have, with the Rust that they install.
  reader:
    # Neither system has been tested, so a failure here must not fail the run.
    continue-on-error: true
    strategy:
      fail-fast: false
      matrix:
        system: [macos-latest, windows-latest]
    runs-on: ${{ matrix.system }}
    timeout-minutes: 60
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v7
      - run: rustup toolchain install stable --profile minimal --no-self-update && rustup default stable
      # Whichever release Homebrew has today.
      - if: runner.os == 'macOS'
        run: brew install redis
      - run: bash .ci/reader
      - if: failure() || cancelled()
        uses: actions/upload-artifact@v7
        with:
          name: logs-${{ matrix.system }}-${{ github.run_attempt }}
          path: |
            target/*.log
            target/cluster/*.log

  # The only job that needs GitHub Pages. A fork does not inherit the variable.
  publish:
    if: vars.PUBLISH_BOOK == 'true' && github.event_name == 'push' && github.ref_name == github.event.repository.default_branch
    needs: checks
    runs-on: ubuntu-latest
    permissions:
      contents: read
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.pages.outputs.page_url }}
    steps:
      - uses: actions/checkout@v7
      - run: rustup toolchain install 1.100 --profile minimal --no-self-update && rustup default 1.100
      # The 404 page is served at any address, so it must know the site's path: /REPOSITORY/, or / with a custom domain.
      - id: site
        uses: actions/configure-pages@v6
      # English at the top, Chinese below /zh-CN/.
      - run: cargo book build --output target/site
        env:
          MDBOOK_OUTPUT__HTML__SITE_URL: ${{ steps.site.outputs.base_path }}/
      - uses: actions/upload-pages-artifact@v5
        with:
          path: target/site
      - id: pages
        uses: actions/deploy-pages@v5
