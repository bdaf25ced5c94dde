# Publishes the chart when its version or its image lands on main: as a signed OCI artifact, then in the index on gh-pages.
# The chart contains its image by digest and is not published before that image. A published version never changes.
# The manual's site follows the chart to gh-pages.
name: chart

on:
  push:
    branches: [main]
    paths:
      # Contains the version. Other changes wait for the next version.
      - charts/opennebula/Chart.yaml
      - charts/released-image.txt
  workflow_dispatch:

permissions: {}

# docs/maintainers/releasing.md describes these variables.
env:
  IMAGE_REPOSITORY: ${{ vars.IMAGE_REPOSITORY }}
  CHART_REGISTRY: ${{ vars.CHART_REGISTRY }}

concurrency:
  group: chart
  cancel-in-progress: false

jobs:
  image:
    name: published image
    if: github.ref == 'refs/heads/main'
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: read
    outputs:
      published: ${{ steps.image.outputs.published }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - name: Check the chart's image
        id: image
        run: |
          published=$(cargo xtask release chart image --check)
          echo "published=$published" >> "$GITHUB_OUTPUT"

  release:
    name: release
    needs: image
    # Until the image of the chart's release is published, there is nothing to install.
    if: needs.image.outputs.published == 'true'
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    environment: publish
    permissions:
      contents: write # creates the release and updates gh-pages
      packages: write # pushes the OCI artifact
      id-token: write # signs
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
          # chart-releaser needs the branch gh-pages and the tags.
          fetch-depth: 0
      - name: Read the destination
        id: destination
        run: cargo xtask release destination >> "$GITHUB_OUTPUT"
      - name: Log in to ghcr.io
        if: steps.destination.outputs.chart-host == 'ghcr.io'
        uses: docker/login-action@dbcb813823bdd20940b903addbd779551569679f # v4.6.0
        with:
          registry: ghcr.io
          username: ${{ github.actor }}
          password: ${{ github.token }}
      - name: Log in to the image's registry
        if: steps.destination.outputs.chart-host != 'ghcr.io'
        uses: docker/login-action@dbcb813823bdd20940b903addbd779551569679f # v4.6.0
        with:
          registry: ${{ steps.destination.outputs.chart-host }}
          username: ${{ vars.REGISTRY_USERNAME || vars.DOCKERHUB_USERNAME }}
          password: ${{ secrets.REGISTRY_TOKEN || secrets.DOCKERHUB_TOKEN }}
      - uses: sigstore/cosign-installer@6f9f17788090df1f26f669e9d70d6ae9567deba6 # v4.1.2
        with:
          cosign-release: v2.6.5
      - name: Check version and changelog
        run: cargo xtask release chart check
      - name: Package the chart
        run: cargo xtask release chart package --released --out .cr-release-packages
      - name: Push to the OCI registry
        id: oci
        env:
          TARGET: oci://${{ steps.destination.outputs.charts }}
        run: |
          chart=$(cargo xtask release chart push --packages .cr-release-packages --to "$TARGET")
          echo "chart=$chart" >> "$GITHUB_OUTPUT"
      - name: Sign
        env:
          CHART: ${{ steps.oci.outputs.chart }}
        run: cosign sign --yes "$CHART"
      - name: Verify the signature
        env:
          CHART: ${{ steps.oci.outputs.chart }}
          IDENTITY: ${{ github.server_url }}/${{ github.workflow_ref }}
        run: >-
          cosign verify "$CHART" --certificate-identity "$IDENTITY"
          --certificate-oidc-issuer https://token.actions.githubusercontent.com
      - name: Publish in the index on gh-pages
        uses: helm/chart-releaser-action@3e001cb8c68933439c7e721650f20a07a1a5c61e # after v1.7.0, see renovate.json5
        with:
          skip_packaging: true
          skip_existing: true
        env:
          CR_TOKEN: ${{ github.token }}
          GIT_AUTHOR_NAME: ${{ github.actor }}
          GIT_AUTHOR_EMAIL: ${{ github.actor }}@users.noreply.github.com
          GIT_COMMITTER_NAME: ${{ github.actor }}
          GIT_COMMITTER_EMAIL: ${{ github.actor }}@users.noreply.github.com

  site:
    name: site
    # Both jobs push to gh-pages. This order and the workflow's concurrency group keep them apart.
    needs: release
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write # updates gh-pages
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - name: Build the site
        run: cargo xtask docs build
      - name: Publish beside the index on gh-pages
        env:
          GH_TOKEN: ${{ github.token }}
        run: cargo xtask docs push

  report-failure:
    name: report a failure
    if: failure() || contains(needs.*.result, 'cancelled')
    needs: [image, release, site]
    permissions:
      issues: write # opens an issue
    uses: ./.github/workflows/open-issue.yml
    with:
      title: chart failed
