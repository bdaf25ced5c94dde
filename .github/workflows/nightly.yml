# Runs `make test-all` and `make test-real`, and tests every line on the newest four releases of Kubernetes, with the upgrade from the last published chart.
name: nightly

on:
  schedule:
    - cron: '7 1 * * *'
  workflow_dispatch:

permissions: {}

concurrency:
  group: nightly
  # A cancelled run would be reported as a failure.
  cancel-in-progress: false

jobs:
  test:
    name: make test-${{ matrix.scope }} ${{ matrix.part }}
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    permissions:
      contents: read
    strategy:
      fail-fast: false
      matrix:
        scope: [real]
        part: [faults, hosts, sites, federation, isolation, zones, guests, restores, ownership, series, move, undo, production, upgrades]
        include:
          - scope: all
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./.github/actions/restore-cache
        id: cache
        with:
          name: ${{ matrix.scope }}
      - name: Run the checks
        env:
          SCOPE: ${{ matrix.scope }}
          PART: ${{ matrix.part }}
        run: sudo --preserve-env env "PATH=$PATH" "HOME=$HOME" make "test-$SCOPE"
      - uses: ./.github/actions/save-cache
        if: ${{ !cancelled() && steps.cache.outputs.hit != 'true' }}
        with:
          key: ${{ steps.cache.outputs.key }}
      - name: Upload logs
        if: failure() || cancelled()
        uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        with:
          name: logs-${{ matrix.part || matrix.scope }}
          path: |
            .state/log
            .state/failover
          include-hidden-files: true
          retention-days: 7

  lines:
    name: release lines
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: read
    outputs:
      matrix: ${{ steps.matrix.outputs.matrix }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./.github/actions/restore-cache
        id: cache
        with:
          name: lines
      - name: List the jobs for the release lines
        id: matrix
        run: |
          matrix=$(cargo xtask ci matrix --kubernetes all)
          echo "matrix=$matrix" >> "$GITHUB_OUTPUT"
      - uses: ./.github/actions/save-cache
        if: ${{ !cancelled() && steps.cache.outputs.hit != 'true' }}
        with:
          key: ${{ steps.cache.outputs.key }}

  e2e:
    name: OpenNebula ${{ matrix.line }} on Kubernetes ${{ matrix.kubernetes }}
    needs: lines
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    permissions:
      contents: read
    strategy:
      fail-fast: false
      matrix: ${{ fromJSON(needs.lines.outputs.matrix) }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./.github/actions/restore-cache
        id: cache
        with:
          name: e2e
      - name: Run the scenarios and the upgrade
        env:
          LINE: ${{ matrix.line }}
          KUBERNETES: ${{ matrix.kubernetes }}
          # Empty until the first chart is published.
          FROM: ${{ vars.PUBLISHED_CHART }}
        run: >-
          cargo xtask e2e --on kind --line "$LINE" --kubernetes "$KUBERNETES" --packages vendor
          ${FROM:+--from "$FROM"}
      - uses: ./.github/actions/save-cache
        if: ${{ !cancelled() && steps.cache.outputs.hit != 'true' }}
        with:
          key: ${{ steps.cache.outputs.key }}
      - name: Upload logs
        if: failure() || cancelled()
        uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        with:
          name: logs-${{ matrix.line }}-${{ matrix.kubernetes }}
          path: .state/log
          include-hidden-files: true
          retention-days: 7

  report-failure:
    name: report a failure
    if: failure() || contains(needs.*.result, 'cancelled')
    needs: [test, lines, e2e]
    permissions:
      issues: write # opens an issue
    uses: ./.github/workflows/open-issue.yml
    with:
      title: nightly failed
