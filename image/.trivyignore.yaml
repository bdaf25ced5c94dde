# Accepted CRITICAL and HIGH vulnerabilities, in Trivy's format. Accept only what this project cannot fix: a vulnerability without a
# fix, or one in a library of the vendor's packages. `cargo xtask release ignores` checks this file. An entry has
#
#   - id: CVE-2026-1234
#     paths: [usr/share/one/gems/…]      # as in Trivy's report; not for packages of Ubuntu
#     purls: [pkg:gem/rexml@3.2.5]       # as in Trivy's report; packages of Ubuntu without a version: pkg:deb/ubuntu/libc6
#     expired_at: 2026-12-31             # the first day without effect, at most 180 days ahead; no quotes
#     statement: "why this is acceptable, in five words or more"
#
# If the image is not affected, the statement begins with a justification of OpenVEX and a colon
# (`vulnerable_code_not_in_execute_path: …`). Otherwise it says what users can do.
# A failed scan prints the missing entries, and so does `cargo xtask release ignores --propose trivy.json`.
vulnerabilities:
