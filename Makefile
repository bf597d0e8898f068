.DEFAULT_GOAL := help
PYTHON ?= python3
VENV   := .venv
# DJANGO=6.1 uses a second virtualenv, in which that version replaces the pinned one. It needs Python 3.12 or later.
ifneq ($(filter-out 5.2,$(DJANGO)),)
VENV   := var/django-$(DJANGO)
OTHER_DJANGO := requirements/django-$(DJANGO).txt
override PYTHON := $(shell for python in $(PYTHON) python3.13 python3.12 ~/.pyenv/versions/3.1[23]*/bin/python; do \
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
# Where .ci/install unpacks promtool.
export PATH := $(PATH):$(CURDIR)/var/promtool/usr/bin

help:  ## list the targets
	@grep -hE '^[a-z-]+:.*##' $(MAKEFILE_LIST) | sed -E 's/^([a-z-]+):.*## /\1\t/' | expand -t 16

PIP = $(BIN)/python -m pip $(FROM_PINS)
FROM_PINS = --disable-pip-version-check install --no-deps --require-hashes -r
# uv is several times as fast as pip. Only pip reads pip's configuration, which may name another package index.
install-pinned = $(BIN)/uv pip install --python $(BIN)/python --no-deps --require-hashes -r $(1) || $(PIP) $(1)

$(BIN)/uv: requirements/uv.txt
	@echo "Creating the virtualenv $(VENV) …"
	@test -x $(BIN)/python || $(PYTHON) -m venv --without-pip $(VENV)
	@$(PYTHON) -m pip --python $(BIN)/python $(FROM_PINS) requirements/uv.txt --no-compile || \
	  ($(BIN)/python -m ensurepip && $(PIP) requirements/uv.txt)
	@touch $@

$(DEMO): requirements/demo.txt | $(BIN)/uv
	@echo "Installing what the demo needs …"
	@$(call install-pinned,requirements/demo.txt)
	@touch $@

$(STAMP): requirements/dev.txt $(OTHER_DJANGO) | $(BIN)/uv
	@echo "Installing the application with all tools …"
	@$(call install-pinned,requirements/dev.txt)
	@$(if $(OTHER_DJANGO),$(call install-pinned,$(OTHER_DJANGO)))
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

test-all: $(STAMP)  ## run everything on Django 5.2 and 6.1, or on DJANGO= alone, without a deadline; a skip fails
ifeq ($(DJANGO),)
	@$(MAKE) --no-print-directory test-all DJANGO=5.2; first=$$?; \
	  $(MAKE) --no-print-directory test-all DJANGO=6.1 && exit $$first
else
	@echo "Running everything on Django $(DJANGO) …"
	@SUITE=all $(RUN_TESTS) $(if $(OTHER_DJANGO),-m "not own_django")
endif

check: $(STAMP)  ## run only the static checks: format, templates, lint, types, imports, migrations
	@$(BIN)/python -m tests.tools.run --checks-only

format: $(STAMP)  ## format the code and indent the templates
	@$(BIN)/ruff format . && $(BIN)/ruff check --fix .
	@$(BIN)/python -m tests.tools.templates

requirements: $(BIN)/uv  ## upgrade all pinned packages, with hashes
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

stop: $(DEMO)  ## stop the embedded Postgres servers
	@$(BIN)/python -m winecellar.embedded_postgres stop
	@WINECELLAR_PG_NAME=postgres-test $(BIN)/python -m winecellar.embedded_postgres stop
	@WINECELLAR_PG_NAME=demo $(BIN)/python -m winecellar.embedded_postgres stop
	@WINECELLAR_PG_NAME=demo-incident $(BIN)/python -m winecellar.embedded_postgres stop

clean: stop  ## remove the virtualenv and all local data
	rm -rf $(VENV) var staticfiles

.PHONY: help install demo demo-incident test test-all soak check format requirements audit fuzz bench chaos pictures stop clean
