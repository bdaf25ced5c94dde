name: Save the cache
description: Saves what restore-cache restores. Run it after failed checks, too, because compiling takes most of the time

inputs:
  key:
    description: The output `key` of restore-cache
    required: true

runs:
  using: composite
  steps:
    # Most jobs run cargo as root, and some crates have files that only their owner can read.
    - name: Give the files to the runner's user
      shell: bash
      run: |
        for folder in ~/.cargo/registry ~/.cache/opennebula-kubernetes/tools target; do
          [ ! -e "$folder" ] || sudo chown -R "$(id -u):$(id -g)" "$folder"
        done
    - name: Save crates, build output and tools
      uses: actions/cache/save@55cc8345863c7cc4c66a329aec7e433d2d1c52a9 # v6.1.0
      with:
        path: |
          ~/.cargo/registry
          ~/.cache/opennebula-kubernetes/tools
          target
        key: ${{ inputs.key }}
