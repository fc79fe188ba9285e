name: nightly

on:
  schedule:
    - cron: '17 1 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  tests:
    runs-on: ubuntu-latest
    timeout-minutes: 360
    container:
      image: node:26-trixie
      # The tests mount small disks, and wait until killed processes have been reaped.
      options: --privileged --init
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: apt-get update && apt-get install --yes maven postgresql
      - uses: actions/setup-python@v6
        with:
          python-version: '3.15'
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - uses: actions/setup-go@v6
        with:
          go-version: '1.27'
          cache-dependency-path: clients/go/go.sum
      - uses: mamba-org/setup-micromamba@v2
      # Without CI, the random tests take new seeds.
      - run: env -u CI .ci/run --nightly

  searches:
    runs-on: ubuntu-latest
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        jobs:
          - simulator simulated-upgrades
          - races
          - planted-bugs
          - version-checks amounts
          - cross-transfer-crashes soak answers damage
          - ledger-history projection-faults
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version: 26
          cache: npm
      - run: ./scripts/nightly ${{ matrix.jobs }}

  platforms:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        include:
          - { job: systemd, packages: debootstrap iproute2 systemd-container }
          - { job: arm, packages: qemu-user }
    container:
      image: node:26-trixie
      # systemd-nspawn creates namespaces and cgroups.
      options: --privileged --init
    steps:
      - uses: actions/checkout@v5
      - run: apt-get update && apt-get install --yes --no-install-recommends ${{ matrix.packages }}
      - run: ./scripts/nightly ${{ matrix.job }}
