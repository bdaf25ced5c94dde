name: Something does not work
description: The front-end does not start, stops, or does something else than the documentation says.
body:
  - type: markdown
    attributes:
      value: onepod replaces the passwords that it knows in everything it prints. Look for those of other systems before you paste.
  - type: textarea
    id: what
    attributes:
      label: What happened, and what did you expect?
    validations:
      required: true
  - type: input
    id: versions
    attributes:
      label: Versions
      description: Chart, image tag, Kubernetes and its distribution, database.
      placeholder: chart 0.3.0, 7.4.0-r1, Kubernetes 1.35 (RKE2), bundled MariaDB
    validations:
      required: true
  - type: textarea
    id: report
    attributes:
      label: Report
      description: >-
        Attach the archive that [`kubectl opennebula report`](https://github.com/pablodelarco/opennebula-kubernetes/blob/main/docs/plugin.md#report-a-bug)
        writes, which also works while the pod crashes. It contains no Secret, but its logs can hold your users' data, so read them first.
        With Docker, paste the output of `onepod status` and the container's last log lines.
