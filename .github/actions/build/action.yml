name: Build one architecture
description: Builds the image of a release for the runner's architecture and pushes it by digest, without a tag. Needs a login

inputs:
  image:
    description: The image's name without a tag
    required: true
  release:
    description: The OpenNebula release, X.Y.Z
    required: true
  architecture:
    description: amd64 or arm64, as the runner
    required: true

outputs:
  digest:
    description: The digest of the image
    value: ${{ fromJSON(steps.bake.outputs.metadata).image['containerimage.digest'] }}

runs:
  using: composite
  steps:
    - uses: docker/setup-buildx-action@bb05f3f5519dd87d3ba754cc423b652a5edd6d2c # v4.2.0
      with:
        cache-binary: false
    - name: Write the build definition
      shell: bash
      env:
        IMAGE: ${{ inputs.image }}
        RELEASE: ${{ inputs.release }}
        ARCHITECTURE: ${{ inputs.architecture }}
      run: >-
        cargo xtask image bake --release "$RELEASE" --architecture "$ARCHITECTURE" --push "$IMAGE" > bake.json
    - name: Build and push by digest
      id: bake
      uses: docker/bake-action@d3418bd7d0e9324001bca92fa8ba175ea7e6dc9b # v7.3.0
      with:
        source: .
        files: bake.json
        targets: image
        # image-line.yml attests the index of all architectures.
        provenance: false
        sbom: false
