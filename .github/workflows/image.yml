# Builds and publishes the images of all lines with image-line.yml: when their sources change, every night, and on request. At
# night an image is only published if its packages or its vulnerabilities differ from the published image, or if there is none.
name: image

on:
  push:
    branches: [main]
    paths:
      - image/**
      - crates/**
      - Cargo.toml
      - Cargo.lock
      - rust-toolchain.toml
      - versions.json
      - .github/actions/build/**
      - .github/workflows/image.yml
      - .github/workflows/image-line.yml
  schedule:
    - cron: '41 4 * * *'
  workflow_dispatch:
    inputs:
      line:
        description: Only this line, such as 7.0
        type: string
      release:
        description: Only this release, such as 7.0.1
        type: string

permissions: {}

# docs/maintainers/releasing.md describes these variables.
env:
  IMAGE_REPOSITORY: ${{ vars.IMAGE_REPOSITORY }}
  CHART_REGISTRY: ${{ vars.CHART_REGISTRY }}

concurrency:
  # Two runs must not change the same tags.
  group: image
  cancel-in-progress: false

jobs:
  plan:
    name: plan
    # Somebody may start this workflow on another branch. Only main is published.
    if: github.ref == 'refs/heads/main'
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: read
    outputs:
      plan: ${{ steps.plan.outputs.plan }}
      image: ${{ steps.destination.outputs.image }}
      registry: ${{ steps.destination.outputs.image-host }}
      repository: ${{ steps.destination.outputs.image-path }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - name: Check the accepted vulnerabilities
        run: cargo xtask release ignores
      - name: Read the destination
        id: destination
        run: cargo xtask release destination >> "$GITHUB_OUTPUT"
      - name: List the releases to build
        id: plan
        env:
          LINE: ${{ inputs.line }}
          RELEASE: ${{ inputs.release }}
        run: |
          plan=$(cargo xtask release plan ${LINE:+--line "$LINE"} ${RELEASE:+--release "$RELEASE"})
          echo "plan=$plan" >> "$GITHUB_OUTPUT"

  line:
    name: ${{ matrix.release }}
    needs: plan
    strategy:
      fail-fast: false
      # All lines change tags in the same repository.
      max-parallel: 1
      matrix: ${{ fromJSON(needs.plan.outputs.plan) }}
    permissions:
      contents: read
      id-token: write # signs
      attestations: write # attests
    uses: ./.github/workflows/image-line.yml
    with:
      image: ${{ needs.plan.outputs.image }}
      registry: ${{ needs.plan.outputs.registry }}
      line: ${{ matrix.line }}
      release: ${{ matrix.release }}
      candidate: ${{ matrix.candidate }}
      architectures: ${{ toJSON(matrix.architectures) }}
      only-if-changed: ${{ github.event_name == 'schedule' }}
    secrets: inherit

  chart:
    name: chart
    # The default line may be published even if another line failed.
    if: ${{ !cancelled() && needs.plan.result == 'success' }}
    needs: [plan, line]
    permissions:
      contents: write # pushes the branch if there is no app
      pull-requests: write # opens the pull request if there is no app
      issues: write # reports failures if it is started on its own
    uses: ./.github/workflows/chart-image.yml
    secrets: inherit

  description:
    name: Docker Hub's description
    needs: [plan, line]
    if: github.event_name == 'push' && needs.plan.outputs.registry == 'docker.io'
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    environment: description
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: peter-evans/dockerhub-description@1b9a80c056b620d92cedb9d9b5a223409c68ddfa # v5.0.0
        with:
          username: ${{ vars.REGISTRY_USERNAME || vars.DOCKERHUB_USERNAME }}
          password: ${{ secrets.DOCKERHUB_DESCRIPTION_TOKEN }}
          repository: ${{ needs.plan.outputs.repository }}
          readme-filepath: docs/image.md
          enable-url-completion: true

  report-failure:
    name: report a failure
    if: failure() || contains(needs.*.result, 'cancelled')
    needs: [plan, line, chart, description]
    permissions:
      issues: write # opens an issue
    uses: ./.github/workflows/open-issue.yml
    with:
      title: image failed
