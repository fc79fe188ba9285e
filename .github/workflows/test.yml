name: test

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        include:
          - { node: 20, options: --all }
          - { node: 22, options: '' }
          - { node: 24, options: '' }
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
      - uses: actions/setup-node@v5
        with:
          node-version: ${{ matrix.node }}
          cache: npm
      - run: ./scripts/quickstart --exit
      - if: matrix.options == '--all'
        uses: actions/setup-python@v6
        with:
          python-version: '3.11'
      - if: matrix.options == '--all'
        uses: actions/setup-go@v6
        with:
          go-version: '1.26'
          cache-dependency-path: clients/go/go.sum
      - if: matrix.options == '--all'
        run: ./scripts/clients install
      - run: ./scripts/test ${{ matrix.options }}
