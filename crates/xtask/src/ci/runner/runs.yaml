# GitHub's rules. Each has the jobs of a workflow, which may call `./called.yml`, and how they end, in the order of the run.
# `logged` must be in the log, and `not_logged` must not.

a skipped job skips all descendants without a status function:
  jobs: |
    optional: {if: 'vars.UNSET', steps: []}
    joined: {needs: optional, if: '${{ !cancelled() }}', steps: []}
    plain: {needs: joined, steps: []}
    conditional: {needs: joined, if: needs.joined.result == 'success', steps: []}
    report: {needs: joined, if: failure(), steps: []}
  ended: [optional Skipped, joined Success, conditional Skipped, plain Skipped, report Skipped]

a filter lists the results of all needed jobs:
  jobs: |
    first: {steps: []}
    optional: {if: 'vars.UNSET', steps: []}
    found: {needs: [first, optional], if: "failure() || contains(needs.*.result, 'skipped')", steps: []}
    absent: {needs: [first, optional], if: "failure() || contains(needs.*.result, 'cancelled')", steps: []}
  ended: [first Success, optional Skipped, absent Skipped, found Success]

failure is true after any failed ancestor:
  jobs: |
    first:
      steps:
        - {id: gate, run: exit 3}
        - run: echo next
        - {if: failure() && steps.gate.outcome == 'failure', run: echo explanation}
    second: {needs: first, steps: []}
    report: {needs: second, if: failure(), steps: []}
  ended: [first Failure, second Skipped, report Success]
  logged: explanation
  not_logged: next

outputs of a matrix are combined:
  jobs: |
    build:
      strategy: {matrix: {name: "${{ fromJSON('[\"a\", \"b\"]') }}"}}
      outputs: {a: "${{ steps.set.outputs.a }}", b: "${{ steps.set.outputs.b }}"}
      steps:
        - id: set
          run: echo "${{ matrix.name }}=it's" >> "$GITHUB_OUTPUT"
    use:
      needs: build
      steps:
        - run: echo "got ${{ needs.build.outputs.a }} ${{ format('{0}!', needs.build.outputs['b']) }}"
  ended: [build Success, build Success, use Success]
  logged: "got it's it's!\n"

a stray line in the outputs fails the step, and only bash has pipefail:
  jobs: |
    stray:
      steps:
        - run: echo "digest=$(echo compiling; echo sha256:00)" >> "$GITHUB_OUTPUT"
    default: {steps: [{run: false | cat}]}
    bash: {steps: [{run: false | cat, shell: bash}]}
  ended: [bash Failure, default Success, stray Failure]

a called workflow gets typed inputs and only inherited secrets:
  jobs: |
    inherits: {uses: ./called.yml, secrets: inherit}
    without: {uses: ./called.yml}
    disabled: {uses: ./called.yml, with: {enabled: '${{ 1 == 2 }}'}}
  called: |
    on: {workflow_call: {inputs: {enabled: {default: true}}}}
    jobs:
      job: {if: inputs.enabled, environment: publish, steps: [{run: 'test -n "${{ secrets.TOKEN }}"'}]}
  ended: [disabled/job Skipped, inherits/job Success, without/job Failure]
