# Shorthands. CI runs .ci/run, which needs no make.

PKG    ?= ./...
RUN    ?= .
SET    ?= hard
SEEDS  ?= 20000
COMMIT ?= $(shell git rev-parse HEAD)
NIGHT  ?= 5h

.PHONY: help test system full arm64 windows generate pictures bench bugs score sim-commit sim-night sim-merge

help: ## list the targets
	@awk -F ':.*## ' '/^[a-z0-9-]+:.*## / { printf "%-11s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)
test: ## the quick and the long tests; PKG and RUN select some
	WINDTUNNEL_EFFORT=long go test -tags=long -run '$(value RUN)' $(PKG)
system: ## also those that compile programs or start servers
	WINDTUNNEL_EFFORT=system go test -tags=long -count=1 -p=1 -timeout=1h -run '$(value RUN)' $(PKG)
full: ## also the searches of hours and the measurements, with their logs
	WINDTUNNEL_EFFORT=full go test -tags=long -count=1 -p=1 -timeout=0 -v -run '$(value RUN)' $(PKG)
arm64: ## searches and replays on an emulated arm64 machine; PARTS selects some of .ci/arm64/check
	.ci/arm64/check record
	.ci/arm64/emulate '.ci/arm64/check $(PARTS)'
windows: ## the demo and the quick tests of HEAD under Wine, with a Windows toolchain
	.ci/wine/check
generate: ## bring generated files up to date
	go generate ./...
pictures: ## the pictures of the manual; needs Chromium
	go run ./internal/dev/pictures
bench: ## the comparisons with other tools in benchmarks/performance.md
	go -C benchmarks run .
bugs: ## search for known bugs: SET is hard, fixes, libraries, stores or servers; ONLY=bbolt,pebble selects some
	go -C benchmarks run ./bugs -only '$(ONLY)' $(SET)
score: ## measure testdata/mutants/SCORE.md; resumed from out/score.jsonl, so remove that to start afresh
	mkdir -p out
	go run ./sim/mutate/mutants -scenarios -bases 10 -strategies random -timeout 20m \
		-resume out/score.jsonl -score testdata/mutants/SCORE.md
sim-commit: ## what pull requests run: SEEDS runs (20000), with COMMIT (HEAD) as the base seed
	go run ./cmd/windtunnel sim --seed-of $(COMMIT) --seeds $(SEEDS) $(SIM_FLAGS)
sim-night: export WINDTUNNEL_EFFORT = long
sim-night: ## what every night runs: a search of the scenarios for NIGHT (5h), resumed from what is kept in out
	go run ./cmd/windtunnel test ./scenarios --run '^TestScenarios$$' --no-plain --seeds 1000000000 --for $(NIGHT) --out out $(SIM_FLAGS)
sim-merge: ## what follows the shards of a night: their folders in shards become one report in merged
	go run ./cmd/windtunnel merge --out merged shards/* $(SIM_FLAGS)
