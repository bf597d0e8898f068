.DEFAULT_GOAL := help
PYTHON ?= python3
VENV   := .venv
# DJANGO=6.1 uses a second virtualenv, in which that version replaces the pinned one. It needs Python 3.12 or later.
ifneq ($(filter-out 5.2,$(DJANGO)),)
VENV   := var/django-$(DJANGO)
OTHER_DJANGO := requirements/django-$(DJANGO).txt
override PYTHON := $(shell for python in $(PYTHON) python3.15 python3.14 python3.13 python3.12 ~/.pyenv/versions/3.1[2-5]*/bin/python; do \
  $$python -c 'import sys; sys.exit(sys.version_info < (3, 12))' 2>/dev/null && echo $$python && break; done)
$(if $(PYTHON),,$(error Django $(DJANGO) needs Python 3.12 or later. Name one with PYTHON=))
endif
BIN    := $(VENV)/bin
STAMP  := $(VENV)/.installed
DEMO   := $(VENV)/.installed-demo
# So many test processes, each with a database of its own.
JOBS   ?= 3
# Let processes share bytecode. Otherwise each one would recompile all libraries.
unexport PYTHONDONTWRITEBYTECODE

help:  ## list the targets
	@grep -hE '^[a-z-]+:.*##' $(MAKEFILE_LIST) | sed -E 's/^([a-z-]+):.*## /\1\t/' | expand -t 16

INSTALL = PYTHON="$(PYTHON)" VENV=$(VENV) COMMAND="make $(MAKECMDGOALS)$(if $(DJANGO), DJANGO=$(DJANGO))" sh requirements/install.sh

$(DEMO): requirements/demo.txt
	@$(INSTALL) requirements/demo.txt
	@touch $@

$(STAMP): requirements/dev.txt requirements-labels.txt $(OTHER_DJANGO)
	@$(INSTALL) requirements/dev.txt
	@$(INSTALL) --optional requirements-labels.txt
	@$(if $(OTHER_DJANGO),$(INSTALL) $(OTHER_DJANGO))
	@touch $(DEMO) $@

install: $(STAMP)  ## create the virtualenv and install all pinned packages

demo: $(DEMO)  ## run the demo of prices, alerts and emails; SECONDS=30 limits its duration, PORT=8000 sets the port
	@$(BIN)/python -m winecellar.demo --port $(or $(PORT),8000) $(if $(SECONDS),--seconds $(SECONDS))

demo-incident: $(DEMO)  ## replay the incident with 341 dead letters, from alarm to redrive; PORT=8010 sets the port
	@$(BIN)/python -m winecellar.demo.incident --port $(or $(PORT),8010)

RUN_TESTS = JOBS=$(JOBS) ONLY="$(ONLY)" $(BIN)/python -m tests.tools.run

test: $(STAMP)  ## run all checks and the quick tests; SUITE=ci adds those of CI, ONLY=pricing runs one area, PG=16 and DJANGO=6.1 use those versions
	@SUITE=$(or $(SUITE),test) $(RUN_TESTS)

soak: $(STAMP)  ## run the long tests for MINUTES=30, shuffled by SEED=1; ONLY=chaos runs one area
	@SUITE=soak MINUTES=$(or $(MINUTES),30) SEED=$(or $(SEED),1) $(RUN_TESTS)

test-all: $(STAMP)  ## run everything without a deadline, then CI's suite on Django 6.1; with DJANGO=, everything on that version
ifeq ($(DJANGO),)
	@$(MAKE) --no-print-directory test-all DJANGO=5.2; first=$$?; \
	  $(MAKE) --no-print-directory test SUITE=ci DJANGO=6.1 && exit $$first
else
	@echo "Running everything on Django $(DJANGO) …"
	@SUITE=all $(RUN_TESTS) $(if $(OTHER_DJANGO),-m "not own_django")
endif

check: $(STAMP)  ## run only the static checks: format, templates, lint, types, imports, migrations
	@$(BIN)/python -m tests.tools.run --checks-only

format: $(STAMP)  ## format the code and indent the templates
	@$(BIN)/ruff format . && $(BIN)/ruff check --fix .
	@$(BIN)/python -m tests.tools.templates

requirements:  ## upgrade all pinned packages, with hashes
	@$(INSTALL)
	@$(BIN)/python -m tests.tools.pins

audit: $(STAMP)  ## write the SBOM, warn about outdated packages, fail on known vulnerabilities
	@$(BIN)/python -m tests.tools.audit

fuzz: $(STAMP)  ## test every parser with N=100000 malformed inputs; SEED=7 repeats a run
	@$(BIN)/python -m tests.fuzz -n $(or $(N),100000) $(if $(SEED),--seed $(SEED))

bench: $(STAMP)  ## benchmark the queue against similar queues; QUICK=1 for a small run
	@$(BIN)/python -m tests.benchmarks $(if $(QUICK),--quick)

chaos: $(STAMP)  ## inject failures for SECONDS=90 with SEED=1 at RATE=400 messages a second, then check the guarantees
	@$(BIN)/python -m tests.chaos --seconds $(or $(SECONDS),90) --seed $(or $(SEED),1) --rate $(or $(RATE),400) $(if $(REPORT),--report)

pictures: $(STAMP)  ## regenerate the manual's screenshots and the bottle images for emails
	@$(BIN)/python -m tests.browser.screenshots

stop:  ## stop the embedded Postgres servers
	@for running in "$${WINECELLAR_DIR:-var}"/*/postmaster.pid; do \
	  test -e "$$running" || continue; \
	  server=$$(basename "$$(dirname "$$running")"); \
	  WINECELLAR_PG_NAME=$${server%-*} WINECELLAR_PG_MAJOR=$${server##*-} $(BIN)/python -m winecellar.embedded_postgres stop || \
	    { echo "Could not stop the Postgres $$server. Run: make install stop" >&2; exit 1; }; \
	done

clean: stop  ## remove the virtualenv and all local data
	rm -rf $(VENV) var staticfiles

.PHONY: help install demo demo-incident test test-all soak check format requirements audit fuzz bench chaos pictures stop clean
