# Each target is a verb of crates/xtask; `cargo xtask --help` describes them.
.PHONY: help up down push test check bench

help:
	@echo "make check   formatting, lints, unit tests and charts; needs no root and no cluster"
	@echo "make up      a Kubernetes cluster with OpenNebula on it; the first run compiles Kubernetes for 5 to 10 minutes"
	@echo "make down    removes the cluster"
	@echo "make push    with REGISTRY=registry.example.org/me: builds the image, pushes it, and prints the helm install for it"
	@echo "make test    every check, including the fault suite and the scenarios on a cluster"
	@echo "make bench   compares onepod with other supervisors; needs an idle machine"

# Until xtask is compiled, cargo shows its progress.
up down push test check bench:
	@command -v cargo >/dev/null || { echo "Rust is not installed: see https://rustup.rs"; exit 1; }
	@command -v cc >/dev/null || { echo "There is no C compiler: apt-get install build-essential"; exit 1; }
	@if [ -x "$${CARGO_TARGET_DIR:-target}/debug/xtask" ]; then cargo xtask $@; else \
		echo "make $@: compiling crates/xtask first, which runs all steps (once, 1 to 2 minutes)"; \
		cargo run --locked --package xtask -- $@; \
	fi
