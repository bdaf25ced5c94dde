# Tests every pull request and every push to main. Each job runs a command that works locally, too; those that need chroots and
# namespaces run as root.
name: ci

on:
  pull_request:
  push:
    branches: [main]
  merge_group:

permissions: {}

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  lint:
    name: format and lints
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./.github/actions/restore-cache
        id: cache
        with:
          name: lint
      - name: Check formatting, lints, licences, scripts and workflows
        run: sudo --preserve-env env "PATH=$PATH" "HOME=$HOME" cargo xtask check lint
      - uses: ./.github/actions/save-cache
        if: ${{ !cancelled() && steps.cache.outputs.hit != 'true' }}
        with:
          key: ${{ steps.cache.outputs.key }}
      - name: Upload logs
        if: failure() || cancelled()
        uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        with:
          name: logs-lint
          path: .state/log
          include-hidden-files: true
          retention-days: 7

  tests:
    name: tests of the crates
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./.github/actions/restore-cache
        id: cache
        with:
          name: tests
      - name: Run unit and integration tests
        run: sudo --preserve-env env "PATH=$PATH" "HOME=$HOME" cargo xtask check tests
      - uses: ./.github/actions/save-cache
        if: ${{ !cancelled() && steps.cache.outputs.hit != 'true' }}
        with:
          key: ${{ steps.cache.outputs.key }}
      - name: Upload logs
        if: failure() || cancelled()
        uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        with:
          name: logs-tests
          path: .state/log
          include-hidden-files: true
          retention-days: 7

  chart:
    name: chart
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./.github/actions/restore-cache
        id: cache
        with:
          name: chart
      - name: Lint and test the charts
        run: sudo --preserve-env env "PATH=$PATH" "HOME=$HOME" cargo xtask check chart
      - name: Validate the charts against the schemas of each Kubernetes release
        run: sudo --preserve-env env "PATH=$PATH" "HOME=$HOME" cargo xtask manifests --kubernetes all
      - uses: ./.github/actions/save-cache
        if: ${{ !cancelled() && steps.cache.outputs.hit != 'true' }}
        with:
          key: ${{ steps.cache.outputs.key }}
      - name: Upload logs
        if: failure() || cancelled()
        uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        with:
          name: logs-chart
          path: .state/log
          include-hidden-files: true
          retention-days: 7

  image:
    name: image contract
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./.github/actions/restore-cache
        id: cache
        with:
          name: image
      - name: Test the image contract of each line
        run: sudo --preserve-env env "PATH=$PATH" "HOME=$HOME" cargo xtask image contract
      - name: Compare the layers of two builds
        run: sudo --preserve-env env "PATH=$PATH" "HOME=$HOME" cargo xtask image reproduce
      - name: Run the Docker commands of the pages
        run: sudo --preserve-env env "PATH=$PATH" "HOME=$HOME" cargo xtask docker
      - uses: ./.github/actions/save-cache
        if: ${{ !cancelled() && steps.cache.outputs.hit != 'true' }}
        with:
          key: ${{ steps.cache.outputs.key }}
      - name: Upload logs
        if: failure() || cancelled()
        uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        with:
          name: logs-image
          path: .state/log
          include-hidden-files: true
          retention-days: 7

  faults:
    name: faults
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./.github/actions/restore-cache
        id: cache
        with:
          name: faults
      - name: Run the fault tests
        run: sudo --preserve-env env "PATH=$PATH" "HOME=$HOME" cargo xtask faults
      - uses: ./.github/actions/save-cache
        if: ${{ !cancelled() && steps.cache.outputs.hit != 'true' }}
        with:
          key: ${{ steps.cache.outputs.key }}
      - name: Upload logs
        if: failure() || cancelled()
        uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        with:
          name: logs-faults
          path: .state/log
          include-hidden-files: true
          retention-days: 7

  hypervisors:
    name: tutorial with two hypervisors
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./.github/actions/restore-cache
        id: cache
        with:
          name: hypervisors
      - name: Run the scenarios with hypervisors
        run: sudo --preserve-env env "PATH=$PATH" "HOME=$HOME" cargo xtask e2e --packages vendor hypervisors
      - name: Run the tests that read the vendor's files
        run: sudo --preserve-env env "PATH=$PATH" "HOME=$HOME" cargo xtask check vendor-files
      - uses: ./.github/actions/save-cache
        if: ${{ !cancelled() && steps.cache.outputs.hit != 'true' }}
        with:
          key: ${{ steps.cache.outputs.key }}
      - name: Upload logs
        if: failure() || cancelled()
        uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        with:
          name: logs-hypervisors
          path: .state/log
          include-hidden-files: true
          retention-days: 7

  rehearsal:
    name: rehearsal of a release
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./.github/actions/restore-cache
        id: cache
        with:
          name: rehearsal
      - name: Check that the gate finds vulnerable libraries
        run: sudo --preserve-env env "PATH=$PATH" "HOME=$HOME" cargo xtask release gate
      - name: Rehearse a release
        run: sudo --preserve-env env "PATH=$PATH" "HOME=$HOME" cargo xtask release rehearse
      - uses: ./.github/actions/save-cache
        if: ${{ !cancelled() && steps.cache.outputs.hit != 'true' }}
        with:
          key: ${{ steps.cache.outputs.key }}
      - name: Upload logs
        if: failure() || cancelled()
        uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        with:
          name: logs-rehearsal
          path: .state/log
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
          matrix=$(cargo xtask ci matrix --kubernetes newest)
          echo "matrix=$matrix" >> "$GITHUB_OUTPUT"
      - uses: ./.github/actions/save-cache
        if: ${{ !cancelled() && steps.cache.outputs.hit != 'true' }}
        with:
          key: ${{ steps.cache.outputs.key }}

  e2e:
    name: OpenNebula ${{ matrix.line }} on kind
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
      - name: Run the scenarios with the vendor's packages
        env:
          LINE: ${{ matrix.line }}
          KUBERNETES: ${{ matrix.kubernetes }}
        run: >-
          cargo xtask e2e --on kind --line "$LINE" --kubernetes "$KUBERNETES" --packages vendor
      - uses: ./.github/actions/save-cache
        if: ${{ !cancelled() && steps.cache.outputs.hit != 'true' }}
        with:
          key: ${{ steps.cache.outputs.key }}
      - name: Upload logs
        if: failure() || cancelled()
        uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        with:
          name: logs-${{ matrix.line }}
          path: .state/log
          include-hidden-files: true
          retention-days: 7

  required:
    # The check that branch protection requires. Its name does not depend on the release lines.
    name: required
    if: always()
    needs: [lint, tests, chart, image, faults, hypervisors, rehearsal, lines, e2e]
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    permissions: {}
    steps:
      - uses: re-actors/alls-green@05ac9388f0aebcb5727afa17fcccfecd6f8ec5fe # v1.2.2
        with:
          jobs: ${{ toJSON(needs) }}

  report-failure:
    name: report a failure
    if: (failure() || contains(needs.*.result, 'cancelled')) && github.event_name == 'push'
    needs: [lint, tests, chart, image, faults, hypervisors, rehearsal, lines, e2e]
    permissions:
      issues: write # opens an issue
    uses: ./.github/workflows/open-issue.yml
    with:
      title: ci failed on main
