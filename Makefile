# Each target except install-plugin is a command of crates/xtask; `cargo xtask --help` describes them.
.PHONY: help install-plugin docs up down push check test test-system test-real test-all bench

help:
	@echo "make up              a Kubernetes cluster with OpenNebula on it; needs Docker, or root"
	@echo "make down            removes the cluster"
	@echo "make push            with REGISTRY=registry.example.org/me: builds the image, pushes it, and prints the helm install for it"
	@echo "make install-plugin  installs 'kubectl opennebula' into BINDIR, by default ~/.local/bin; needs no Rust"
	@echo "make docs            serves the manual as a site"
	@echo "make check           formatting, lints, unit tests and charts"
	@echo "make test            unit, integration and chart tests, then the lints except Clippy; installs its tools, and needs no root and no cluster"
	@echo "make test-system     stress tests, faults, image contract, Docker and the scenarios on a cluster; needs root"
	@echo "make test-all        both, and Clippy, all release lines, reproducibility, a rehearsed release and series of failovers"
	@echo "make test-real       the faults and scenarios that need real OpenNebula, from ONE_REPOSITORY or the vendor, or with PART=NAME some of them; needs root"
	@echo "make bench           measures onepod, and with ONE_REPOSITORY compares it with plain oned; needs an idle machine"

BINDIR = $(HOME)/.local/bin
# Not every shell expands the tilde in BINDIR=~/bin.
install-plugin: FOLDER = $(patsubst ~/%,$(HOME)/%,$(BINDIR:/=))
install-plugin:
	@mkdir -p "$(FOLDER)"
	@install -m 755 plugin/kubectl-opennebula "$(FOLDER)"
	@echo "Installed $(FOLDER)/kubectl-opennebula. Try: kubectl opennebula --help"
	@case ":$$PATH:" in *":$(FOLDER):"* | *":$(FOLDER)/:"*) ;; *) \
		echo "$(FOLDER) is not in PATH. Run this, and add it to your shell's profile: export PATH=\"$(FOLDER):\$$PATH\"" >&2 ;; \
	esac

XTASK = $@
test: XTASK = test --scope quick
test-system: XTASK = test --scope system
test-real: XTASK = test --scope real $(addprefix --part=,$(PART))
test-all: XTASK = test --scope all

# A machine that cannot run a target is refused before minutes of compiling. macOS has no `timeout`.
HAS_PRIVILEGES = { missing=$$(cluster/missing-privileges); [ -z "$$missing" ]; }
REQUIRE =
up: REQUIRE = $(HAS_PRIVILEGES) || $$(command -v timeout && echo 10) docker info >/dev/null 2>&1 || { \
	echo "make up needs either Docker, or privileges for a cluster of its own:"; \
	echo "  - no Docker engine answers: install or start Docker, and check that 'docker info' works for this user"; \
	echo "  - $$missing"; exit 1; } >&2
test-system test-real test-all bench: REQUIRE = $(HAS_PRIVILEGES) || { echo "make $@: $$missing" >&2; exit 1; }
check test: REQUIRE = [ "$$(uname -s)" = Linux ] || { echo "make $@ needs Linux: use a container or a virtual machine" >&2; exit 1; }

# Until xtask is compiled, cargo shows its progress. Without --package, it compiles the dependencies as the tests need them.
docs up down push check test test-system test-real test-all bench:
	@command -v cargo >/dev/null || { echo "Rust is not installed: see https://rustup.rs" >&2; exit 1; }
	@command -v cc >/dev/null || { echo "There is no C compiler: apt-get install build-essential" >&2; exit 1; }
	@$(REQUIRE)
	@if [ -x "$${CARGO_TARGET_DIR:-target}/debug/xtask" ]; then cargo run --quiet --bin xtask -- $(XTASK); else \
		echo "make $@: compiling crates/xtask first, which runs all steps (once, 1 to 2 minutes)" >&2; \
		cargo run --locked --bin xtask -- $(XTASK); \
	fi
