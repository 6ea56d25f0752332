# Shorthands. CI runs .ci/run, which needs no make.

SEEDS     ?= 20000
FUZZ_RUNS ?= 1000000x
COMMIT    ?= $(shell git rev-parse HEAD)
NIGHT     ?= 5h
RUNS      ?= 1000
MINUTES   ?= 30
LASTS     ?= 5m
SPEED     ?= 20
BESIDE    ?= /dev/shm
ROUNDS    ?= 3
RATES     ?= 5
SAMPLE    ?= 2
BASES     ?= 3
PASSES    ?= 300
REPEATS   ?= 200

export WINDTUNNEL_LONG = 1

NODES        = ./internal/clusterhost/nodes
SIDE_BY_SIDE = -strategies random,pct,pos,portfolio -timeout 20m

.PHONY: help test race lint pictures screenshots demo paths bench fuzz cross mutants strategies score mutants-quick mutants-refresh mutants-shrink mutants-sample scenarios-tcp deployed chaos takeovers guide recipes rates gotests power planted one-seed one-hash suites projects stores servers hard types hour sim sim-commit sim-night sim-merge generate ci clusters databases equivalence mysql programs languages libraries kubernetes sim-fuzz

help: ## list the targets
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "%-15s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

test: ## all tests, with the rules of the house and of determinism
	go test -tags=long ./...

race: ## the packages that run real goroutines, under the race detector
	.ci/run race

lint: ## the pinned linter
	.ci/run lint

pictures: ## the five pictures of the manual; needs Chromium
	go run ./internal/dev/pictures

screenshots: ## the load tester's views in out/pictures, by Chromium: two widths, light and dark
	go test -count=1 ./internal/loadtest/report -run '^TestPictures$$' -pictures "$(CURDIR)/out/pictures"

bench: ## the figures of docs/reference/performance.md
	cd benchmarks && go run .

clusters: ## how fast clusters of ordinary programs run, in SPEED (20) runs each; for docs/reference/performance.md
	go test -count=1 -timeout=0 -v -run '^TestFigures' $(NODES) -runs $(SPEED)

one-hash: ## one seed of three raft servers with power cuts gives one hash: RUNS runs (1000), half of them in BESIDE (/dev/shm)
	go test -count=1 -timeout=0 -v -run '^TestOneSeedRepeats' $(NODES) -repeat.folder "$(CURDIR)/examples/raft" \
		-repeat.test TestEntriesAreKept -repeat.seed 3 -repeat.runs $(RUNS) -repeat.beside $(BESIDE)

fuzz: ## coverage-guided fuzzing of whatever decodes bytes, FUZZ_RUNS inputs each (1000000x)
	FUZZ_RUNS=$(FUZZ_RUNS) .ci/run fuzz

cross: ## compile everything for macOS and Windows
	.ci/run cross

mutants: ## reintroduce every mutant; which are caught, after how many schedules by each strategy
	go run ./sim/mutate/mutants $(SIDE_BY_SIDE)

strategies: ## guided against random: the runs until the hardest mutants are found, in out/strategies.jsonl, and the CPU time of a run
	mkdir -p out
	go run ./sim/mutate/mutants -bases 10 -strategies random,guided -timeout 20m -resume out/strategies.jsonl \
		$$(awk -F ' [|] ' '/^[|] .* [|] caught [|] [0-9]/ && !/[(]Test/ { print substr($$1, 3) }' testdata/mutants/SCORE.md | head -13)
	go build -o out/windtunnel ./cmd/windtunnel
	for s in random guided; do bash -c "time out/windtunnel sim stale-level gates-pause worker-cut-off generated-gate-away \
		--seeds 600 --seed 1 --parallel 1 --strategy $$s"; done

mutants-quick: ## the same on few seeds, compared with SCORE.md, as in CI
	.ci/run mutants unitmutants

score: ## regenerate testdata/mutants/SCORE.md, a quarter of an hour; resumed from out/score.jsonl, remove it to measure afresh
	mkdir -p out
	go run ./sim/mutate/mutants -bases 10 -strategies random -timeout 20m -resume out/score.jsonl -score testdata/mutants/SCORE.md

mutants-refresh: ## propose edits for mutants that no longer apply
	go run ./sim/mutate/mutants -refresh

mutants-shrink: ## how small the failures of the scenarios' mutants become; for docs/reference/performance.md
	go run ./sim/mutate/mutants -bases 1 -shrink 10s \
		$$(grep -l '^scenario:' testdata/mutants/*.txtar | xargs -n1 basename | sed 's/.txtar//')

mutants-sample: ## how many of 100 mechanical mutants of the control plane, drawn by SAMPLE (2), the tests catch; a quarter of an hour
	WINDTUNNEL_LONG= go run ./internal/dev/mutsample -seed $(SAMPLE) -also ./scenarios \
		./core/gate/... ./core/manager ./core/worker ./core/client ./core/stats

scenarios-tcp: ## the scenarios that need no simulated fault, over real TCP on loopback
	go test -count=1 -parallel=8 -run '^TestScenariosOverTCP$$' ./scenarios -tcp=all

deployed: ## the binary on simulated machines: every failure of every role, failovers, upgrades from the released versions
	.ci/run deployed releases

chaos: ## five teams share simulated machines to which anything may happen, for LASTS (5m) a run; a search of MINUTES (30)
	CHAOS=$(LASTS) go run ./cmd/windtunnel test ./internal/dev/e2e/deployed --run '^TestChaos' --for $(MINUTES)m

takeovers: ## how long results stand still when a gate, manager or worker dies, what the ledger and a flood of jobs cost: ROUNDS (3) times
	go test -count=1 -v -timeout=0 -run '^TestFigures' ./cmd/windtunnel -figures $(ROUNDS)

guide: ## every command and file of the guides in docs/, in empty modules
	.ci/run guide

demo: ## the demo finds, shrinks and replays all nine faults
	.ci/run demo

paths: ## generated sequences of file and socket operations on a node and on the real kernel give the same results
	go test -count=1 -timeout=1h ./internal/clusterhost/nodedisk -programs -guests -run AsInTheKernel -sequences 10000
	go test -count=1 -timeout=1h ./internal/clusterhost/guest -databases -run AsInTheKernel -sequences 50000

rates: ## run --find-rate finds the capacity of a target that is known, RATES (5) times, and the limit of the load generator
	go test -count=1 -v -timeout=30m -run '^Test(TheHighestRateOfATargetIsFound|TheLoadGeneratorIsNamedAsTheLimit)$$' ./cmd/windtunnel -findrate $(RATES)

recipes: ## the load tests that the docs show, with less load
	.ci/run recipes

gotests: ## windtunnel test finds bugs in an ordinary module and in a copy of a well-known one, and searches packages here
	.ci/run gotests

power: ## power cuts find the mistakes of examples/logstore, and what a service has not synced
	.ci/run power

planted: ## windtunnel test finds the bug in each type with a planted one, and replays it
	go test -count=1 -v -timeout=30m -run '^TestBugsOfTypes' ./cmd/windtunnel -gotests -planted

one-seed: ## one seed of an ordinary test gives one schedule: RUNS runs (1000), also when the machine is busy
	go test -count=1 -timeout=30m ./sim/overlay -run '^TestOneSeedGivesOneRun$$' -programs -runs $(RUNS)

suites: ## the tests of well-known modules under windtunnel test, 20 runs each; ONLY=yamux,raft for some
	cd benchmarks && go run ./gotests -only "$(ONLY)"

projects: ## the database tests of four public projects under windtunnel test --with, 5 runs each; ONLY=gue,pq for some
	cd benchmarks && go run ./projects -only "$(ONLY)"

stores: ## eleven embedded stores of others under power cuts; needs strace; ONLY=bbolt,pebble for some
	cd benchmarks/clusters && go run . -only "$(ONLY)" stores

servers: ## etcd, nats-server, nsqd and serf under power cuts and partitions; ONLY=etcd for some
	cd benchmarks/clusters && go run . -only "$(ONLY)" servers

hard: ## after how many runs hard bugs are found, from five base seeds; their corrected forms pass RUNS runs (1000)
	cd benchmarks && go run ./gotests -hard gotests/testdata/hard -only "$(ONLY)" -bases 5 -seeds 300
	cd benchmarks && go run ./gotests -hard gotests/testdata/hard -only "$(ONLY)" -corrected -seeds $(RUNS)

types: ## ops.Check reports nothing about types without known bugs: the standard library's and those of other modules
	.ci/run types

databases: ## the corrected shop on PostgreSQL and Redis passes RUNS runs (1000) of each test, and one seed with crashes gives one hash
	go test -count=1 -timeout=0 -v -run TestTheShop ./internal/dev/e2e/manual -databases -shop.seeds $(RUNS)
	go test -count=1 -timeout=0 -v -run '^TestOneSeedRepeats' $(NODES) -repeat.folder "$(CURDIR)/examples/shop/servers" \
		-repeat.test TestAcknowledgedWritesSurviveCrashes -repeat.seed 3 -repeat.runs $(RUNS) -repeat.beside $(BESIDE)

equivalence: ## the CPU time of a run of SerialEquivalence on the shop, beside the latest release; for docs/reference/performance.md
	go test -count=1 -timeout=0 -v -run '^TestFiguresOfSerialEquivalence$$' ./internal/dev/e2e/manual -shop.beside 0a92090c

mysql: ## on the first mysqld in PATH, each bug of examples/mysql is found from three base seeds, each correction passes 300 runs, and one seed gives one hash
	go test -count=1 -timeout=0 -v -run '^TestMySQL$$' ./internal/dev/e2e/manual -mysql -mysql.full
	go test -count=1 -timeout=0 -v -run '^TestOneSeedRepeats' $(NODES) -repeat.folder "$(CURDIR)/examples/mysql/servers" \
		-repeat.test TestCommitsSurvivePowerCuts -repeat.seed 1 -repeat.runs 200

programs: ## each bug of examples/programs is found from BASES (3) seeds, shrunk and replayed; its correction passes PASSES runs (300), and REPEATS runs (200) give one hash; ONLY=Python,Sentinel for some
	SERVERS="-timeout=0 -servers.only=$(or $(ONLY),all) -servers.bases=$(BASES) -servers.shrink=20s \
		-servers.seeds=$(PASSES) -servers.repeats=$(REPEATS)" .ci/run servers
	$(if $(ONLY),,go test -count=1 -timeout=0 -run '^TestTheGuides/programs.md' ./internal/dev/e2e/manual -guide -servers)

languages: ## the services of examples/programs in Rust and Java; needs rustc, a JDK and libpostgresql-jdbc-java
	SERVERS=-servers.only=Rust,Java .ci/run servers

libraries: ## seven known bugs of libraries for PostgreSQL and Redis are found, and none with their fixes; ONLY=pq,asynq for some
	cd benchmarks && go run ./libraries -only "$(ONLY)"

kubernetes: ## a real kube-apiserver on loopback accepts deploy/kubernetes; needs it and etcd (conda-forge: kubernetes-server, etcd)
	go test -count=1 -run '^TestKubernetes' ./cmd/windtunnel -kubernetes

sim-fuzz: ## go test -fuzz on the scenarios, for MINUTES (30)
	go test ./scenarios -run '^$$' -fuzz FuzzScenarios -fuzztime $(MINUTES)m -sim.out=out

hour: ## an hour of virtual time: jobs come and go, nothing is left over, memory is flat
	.ci/run hour

sim: ## a campaign of SEEDS runs over all scenarios (20000)
	go run ./cmd/windtunnel sim --seeds $(SEEDS)

sim-commit: ## what pull requests run: SEEDS runs (20000), with COMMIT (HEAD) as the base seed
	go run ./cmd/windtunnel sim --seed-of $(COMMIT) --seeds $(SEEDS) $(SIM_FLAGS)

sim-night: ## what every night runs: a campaign for NIGHT (5h), resumed from what is kept in out
	go run ./cmd/windtunnel sim --for $(NIGHT) --out out $(SIM_FLAGS)

sim-merge: ## what follows the shards of a night: their folders in shards become one report in merged
	go run ./cmd/windtunnel merge shards/* --out merged $(SIM_FLAGS)

generate: ## bring generated files up to date
	go generate ./...

ci: ## everything that must hold before a change lands
	.ci/run
