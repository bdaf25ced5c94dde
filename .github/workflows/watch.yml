# Checks every night for new releases of the vendor and opens a pull request that adopts them.
name: watch

on:
  schedule:
    - cron: '17 3 * * *'
  workflow_dispatch:

permissions: {}

concurrency:
  group: watch
  cancel-in-progress: false

jobs:
  detect:
    name: new releases
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    environment: bump
    permissions:
      contents: write # pushes the branch if there is no app
      pull-requests: write # opens the pull request if there is no app
    outputs:
      new-lines: ${{ steps.bump.outputs.new-lines }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
          # The tags tell whether the chart's version was published.
          fetch-depth: 0
      - name: Update versions.json and write the report
        id: bump
        # Fails if a line cannot be checked. The next steps run nevertheless, for the other lines.
        run: cargo xtask ci bump --body "$RUNNER_TEMP/bump.md" >> "$GITHUB_OUTPUT"
      - name: Get a token with which the pull request starts ci
        id: app
        if: ${{ !cancelled() && steps.bump.outputs.title != '' && vars.BUMP_APP_ID != '' }}
        uses: actions/create-github-app-token@bcd2ba49218906704ab6c1aa796996da409d3eb1 # v3.2.0
        with:
          app-id: ${{ vars.BUMP_APP_ID }}
          private-key: ${{ secrets.BUMP_APP_KEY }}
          permission-contents: write
          permission-pull-requests: write
      - name: Open or update the pull request
        if: ${{ !cancelled() && steps.bump.outputs.title != '' }}
        uses: peter-evans/create-pull-request@5f6978faf089d4d20b00c7766989d076bb2fc7f1 # v8.1.1
        with:
          token: ${{ steps.app.outputs.token || github.token }}
          branch: bump/opennebula
          delete-branch: true
          # The chart and the Dockerfile contain the release of the default line.
          add-paths: |
            versions.json
            charts
            image/Dockerfile
            CHANGELOG.md
          commit-message: ${{ steps.bump.outputs.title }}
          title: ${{ steps.bump.outputs.title }}
          body-path: ${{ runner.temp }}/bump.md

  new-line:
    name: report a new line
    if: ${{ !cancelled() && needs.detect.outputs.new-lines != '' }}
    needs: detect
    permissions:
      issues: write # opens an issue
    uses: ./.github/workflows/open-issue.yml
    with:
      title: OpenNebula ${{ needs.detect.outputs.new-lines }} is available
      text: The vendor publishes a release line that is not built here. docs/maintainers/releasing.md says how to add it.
      once: true

  keep-alive:
    name: keep ${{ matrix.workflow }} alive
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    permissions:
      actions: write # enables workflows
    strategy:
      fail-fast: false
      matrix:
        workflow: [image.yml, nightly.yml, watch.yml]
    steps:
      # GitHub disables schedules after sixty days without a commit.
      - name: Enable the workflow again
        env:
          GH_TOKEN: ${{ github.token }}
          WORKFLOW: ${{ matrix.workflow }}
        run: gh api --method PUT "repos/$GITHUB_REPOSITORY/actions/workflows/$WORKFLOW/enable"

  report-failure:
    name: report a failure
    if: failure() || contains(needs.*.result, 'cancelled')
    needs: [detect, keep-alive]
    permissions:
      issues: write # opens an issue
    uses: ./.github/workflows/open-issue.yml
    with:
      title: watch failed
