# Builds, scans, tests and signs the image of one release, and then sets its tags:
#
#   build → scan → candidate → contract → e2e → sign → promote
#
# GitHub skips every job after a failed or skipped one, so only `candidate` has a condition. Do not add an optional job to this chain.
name: image-line

on:
  workflow_call:
    inputs:
      image:
        description: The image's name without a tag
        required: true
        type: string
      registry:
        description: The host of the image's registry
        required: true
        type: string
      line:
        description: The release line, X.Y
        required: true
        type: string
      release:
        description: The release, X.Y.Z
        required: true
        type: string
      candidate:
        description: The tag during the tests
        required: true
        type: string
      architectures:
        description: A JSON list of amd64 and arm64
        required: true
        type: string
      only-if-changed:
        description: Whether to publish only if the image differs from the published one
        required: true
        type: boolean

permissions: {}

env:
  IMAGE: ${{ inputs.image }}
  RELEASE: ${{ inputs.release }}

jobs:
  build:
    name: build for ${{ matrix.architecture }}
    strategy:
      matrix:
        architecture: ${{ fromJSON(inputs.architectures) }}
    runs-on: ${{ matrix.architecture == 'arm64' && 'ubuntu-24.04-arm' || 'ubuntu-24.04' }}
    timeout-minutes: 60
    environment: candidate
    permissions:
      contents: read
    # The digests. Each job of the matrix sets its own output, and GitHub combines them.
    outputs:
      amd64: ${{ matrix.architecture == 'amd64' && steps.build.outputs.digest || '' }}
      arm64: ${{ matrix.architecture == 'arm64' && steps.build.outputs.digest || '' }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: docker/login-action@dbcb813823bdd20940b903addbd779551569679f # v4.6.0
        with:
          registry: ${{ inputs.registry }}
          username: ${{ vars.REGISTRY_USERNAME || vars.DOCKERHUB_USERNAME }}
          password: ${{ secrets.REGISTRY_TOKEN || secrets.DOCKERHUB_TOKEN }}
      - uses: ./.github/actions/build
        id: build
        with:
          image: ${{ inputs.image }}
          release: ${{ inputs.release }}
          architecture: ${{ matrix.architecture }}

  scan:
    name: scan for ${{ matrix.architecture }}
    needs: build
    strategy:
      # A maintainer needs the findings of all architectures.
      fail-fast: false
      matrix:
        architecture: ${{ fromJSON(inputs.architectures) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: read
    # Whether the image differs from the published one.
    outputs:
      amd64: ${{ steps.changed.outputs.amd64 }}
      arm64: ${{ steps.changed.outputs.arm64 }}
    env:
      ARCHITECTURE: ${{ matrix.architecture }}
      DIGEST: ${{ matrix.architecture == 'arm64' && needs.build.outputs.arm64 || needs.build.outputs.amd64 }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: aquasecurity/setup-trivy@81e514348e19b6112ce2a7e3ecbafe19c1e1f567 # v0.3.1
        with:
          version: v0.77.0
          cache: 'false'
      - name: Scan the image
        run: trivy image --config image/trivy.yaml --exit-code 0 --format json --output trivy.json "$IMAGE@$DIGEST"
      - name: Write the bill of materials
        run: trivy convert --format cyclonedx --output sbom.json trivy.json
      - name: Write the accepted vulnerabilities
        run: cargo xtask release ignores --vex vex.json --image "$IMAGE"
      - uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        with:
          name: scan-${{ inputs.candidate }}-${{ matrix.architecture }}
          path: |
            trivy.json
            sbom.json
            vex.json
          retention-days: 90
      - name: Fail if there are vulnerabilities
        id: gate
        run: trivy convert --config image/trivy.yaml --format table trivy.json
      - name: Print entries for image/.trivyignore.yaml
        if: failure() && steps.gate.outcome == 'failure'
        run: cargo xtask release ignores --propose trivy.json
      - name: Compare with the published image
        id: changed
        if: inputs.only-if-changed
        run: |
          changed=true
          published=$(cargo xtask release published --image "$IMAGE" --release "$RELEASE" --architecture "$ARCHITECTURE")
          if [ -n "$published" ]; then
            trivy image --config image/trivy.yaml --exit-code 0 --format json --output published.json "$published"
            changed=$(cargo xtask release changed --published published.json --candidate trivy.json)
          fi
          echo "$ARCHITECTURE=$changed" >> "$GITHUB_OUTPUT"

  candidate:
    name: candidate
    needs: [build, scan]
    if: ${{ !inputs.only-if-changed || needs.scan.outputs.amd64 == 'true' || needs.scan.outputs.arm64 == 'true' }}
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    environment: candidate
    permissions:
      contents: read
    outputs:
      digest: ${{ steps.candidate.outputs.digest }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: docker/login-action@dbcb813823bdd20940b903addbd779551569679f # v4.6.0
        with:
          registry: ${{ inputs.registry }}
          username: ${{ vars.REGISTRY_USERNAME || vars.DOCKERHUB_USERNAME }}
          password: ${{ secrets.REGISTRY_TOKEN || secrets.DOCKERHUB_TOKEN }}
      - name: Push the index of all architectures
        id: candidate
        env:
          AMD64: ${{ needs.build.outputs.amd64 }}
          ARM64: ${{ needs.build.outputs.arm64 }}
        run: |
          digest=$(cargo xtask release candidate --image "$IMAGE" --release "$RELEASE" \
            ${AMD64:+--digest "amd64=$AMD64"} ${ARM64:+--digest "arm64=$ARM64"})
          echo "digest=$digest" >> "$GITHUB_OUTPUT"

  contract:
    name: image contract on ${{ matrix.architecture }}
    needs: candidate
    strategy:
      matrix:
        architecture: ${{ fromJSON(inputs.architectures) }}
    runs-on: ${{ matrix.architecture == 'arm64' && 'ubuntu-24.04-arm' || 'ubuntu-24.04' }}
    timeout-minutes: 60
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - name: Test the image contract
        env:
          DIGEST: ${{ needs.candidate.outputs.digest }}
        run: >-
          sudo --preserve-env env "PATH=$PATH" "HOME=$HOME"
          cargo xtask release contract --image "$IMAGE" --digest "$DIGEST" --release "$RELEASE"
      - name: Upload logs
        if: failure() || cancelled()
        uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        with:
          name: logs-contract-${{ inputs.candidate }}-${{ matrix.architecture }}
          path: .state/log
          include-hidden-files: true
          retention-days: 7

  e2e:
    name: scenarios on ${{ matrix.architecture }}
    needs: [candidate, contract]
    strategy:
      matrix:
        architecture: ${{ fromJSON(inputs.architectures) }}
    runs-on: ${{ matrix.architecture == 'arm64' && 'ubuntu-24.04-arm' || 'ubuntu-24.04' }}
    timeout-minutes: 90
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - name: Run the scenarios
        env:
          DIGEST: ${{ needs.candidate.outputs.digest }}
          LINE: ${{ inputs.line }}
        run: cargo xtask e2e --on kind --line "$LINE" --image "$IMAGE@$DIGEST"
      - name: Upload logs
        if: failure() || cancelled()
        uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        with:
          name: logs-${{ inputs.candidate }}-${{ matrix.architecture }}
          path: .state/log
          include-hidden-files: true
          retention-days: 7

  sign:
    name: sign and attest
    needs: [candidate, e2e]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    environment: publish
    permissions:
      contents: read
      id-token: write # signs
      attestations: write # attests
    env:
      DIGEST: ${{ needs.candidate.outputs.digest }}
    steps:
      - uses: docker/login-action@dbcb813823bdd20940b903addbd779551569679f # v4.6.0
        with:
          registry: ${{ inputs.registry }}
          username: ${{ vars.REGISTRY_USERNAME || vars.DOCKERHUB_USERNAME }}
          password: ${{ secrets.REGISTRY_TOKEN || secrets.DOCKERHUB_TOKEN }}
      - uses: sigstore/cosign-installer@6f9f17788090df1f26f669e9d70d6ae9567deba6 # v4.1.2
        with:
          # cosign 3 does not find its own signatures on Docker Hub, but it finds those of cosign 2.
          cosign-release: v2.6.5
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: scan-${{ inputs.candidate }}-${{ fromJSON(inputs.architectures)[0] }}
      - name: Sign
        run: cosign sign --yes "$IMAGE@$DIGEST"
      - name: Verify the signature
        env:
          IDENTITY: ${{ github.server_url }}/${{ github.repository }}/.github/workflows/image-line.yml@${{ github.ref }}
        run: >-
          cosign verify "$IMAGE@$DIGEST" --certificate-identity "$IDENTITY"
          --certificate-oidc-issuer https://token.actions.githubusercontent.com
      - name: Attest the provenance
        uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        with:
          subject-name: ${{ inputs.image }}
          subject-digest: ${{ needs.candidate.outputs.digest }}
          push-to-registry: true
          create-storage-record: false
      - name: Attest the bill of materials
        uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        with:
          subject-name: ${{ inputs.image }}
          subject-digest: ${{ needs.candidate.outputs.digest }}
          sbom-path: sbom.json
          push-to-registry: true
          create-storage-record: false
      - name: Attest the accepted vulnerabilities
        run: cosign attest --yes --type openvex --predicate vex.json "$IMAGE@$DIGEST"
      - name: Verify the provenance
        env:
          GH_TOKEN: ${{ github.token }}
          SIGNER: ${{ github.repository }}/.github/workflows/image-line.yml
        run: >-
          gh attestation verify "oci://$IMAGE@$DIGEST" --repo "$GITHUB_REPOSITORY" --signer-workflow "$SIGNER"
      - name: Verify the bill of materials
        env:
          GH_TOKEN: ${{ github.token }}
          SIGNER: ${{ github.repository }}/.github/workflows/image-line.yml
        run: >-
          gh attestation verify "oci://$IMAGE@$DIGEST" --repo "$GITHUB_REPOSITORY" --signer-workflow "$SIGNER"
          --predicate-type https://cyclonedx.org/bom

  promote:
    name: set the tags
    needs: [candidate, sign]
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    environment: publish
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: docker/login-action@dbcb813823bdd20940b903addbd779551569679f # v4.6.0
        with:
          registry: ${{ inputs.registry }}
          username: ${{ vars.REGISTRY_USERNAME || vars.DOCKERHUB_USERNAME }}
          password: ${{ secrets.REGISTRY_TOKEN || secrets.DOCKERHUB_TOKEN }}
      - name: Set the tags
        # With pipefail.
        shell: bash
        env:
          DIGEST: ${{ needs.candidate.outputs.digest }}
        run: >-
          cargo xtask release promote --image "$IMAGE" --digest "$DIGEST" --release "$RELEASE"
          | tee -a "$GITHUB_STEP_SUMMARY"
