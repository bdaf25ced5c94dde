# Opens a pull request that sets the newest image of the default line in the chart, as a patch release of the chart.
name: chart-image

on:
  workflow_call:
  workflow_dispatch:

permissions: {}

# docs/maintainers/releasing.md describes these variables.
env:
  IMAGE_REPOSITORY: ${{ vars.IMAGE_REPOSITORY }}
  CHART_REGISTRY: ${{ vars.CHART_REGISTRY }}

concurrency:
  group: chart-image
  cancel-in-progress: false

jobs:
  update:
    name: set the newest image
    if: github.ref == 'refs/heads/main'
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    environment: bump
    permissions:
      contents: write # pushes the branch if there is no app
      pull-requests: write # opens the pull request if there is no app
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
          # The tags tell whether the chart's version was published.
          fetch-depth: 0
      - name: Set the newest published image
        run: cargo xtask release chart image
      - name: Get a token with which the pull request starts ci
        id: app
        if: vars.BUMP_APP_ID != ''
        uses: actions/create-github-app-token@bcd2ba49218906704ab6c1aa796996da409d3eb1 # v3.2.0
        with:
          app-id: ${{ vars.BUMP_APP_ID }}
          private-key: ${{ secrets.BUMP_APP_KEY }}
          permission-contents: write
          permission-pull-requests: write
      - name: Open or update the pull request
        uses: peter-evans/create-pull-request@5f6978faf089d4d20b00c7766989d076bb2fc7f1 # v8.1.1
        with:
          token: ${{ steps.app.outputs.token || github.token }}
          branch: chart/image
          delete-branch: true
          add-paths: |
            charts
            CHANGELOG.md
          commit-message: 'chore(chart): use the newest image'
          title: 'chore(chart): use the newest image'
          body: The newest published image of the default line. Merging this publishes the chart.

  report-failure:
    name: report a failure
    # If another workflow calls this one, it reports failures itself.
    if: (failure() || contains(needs.*.result, 'cancelled')) && github.workflow == 'chart-image'
    needs: update
    permissions:
      issues: write # opens an issue
    uses: ./.github/workflows/open-issue.yml
    with:
      title: chart-image failed
