# Continuous integration runs only targets of this file.
SHELL := bash
.SHELLFLAGS := -eu -o pipefail -c
.DEFAULT_GOAL := build

# All targets use the settings of released programs, so nothing is compiled twice. Only make lint runs go vet.
export GOFLAGS := -trimpath -vet=off $(filter-out -trimpath -vet=off,$(GOFLAGS))
export CGO_ENABLED ?= 0

BIN := $(CURDIR)/.cache/tools/bin
SEEDS ?= 300
QUICK ?= 0
FUZZTIME ?= 10s
GUIDE ?= all
BENCHTIME ?= 1s
FOR ?= 10m
FLIPS ?= 2000
SEED ?=
PLATFORMS ?= linux/amd64,linux/arm64,darwin/amd64,darwin/arm64
VERSION ?=

.PHONY: dependencies build test race sim fuzz lint e2e e2e-long e2e-security nightly flips compat helm terraform terraform-live terraform-schema hostile scale scale-sim compatibility soak transactions bench bench-short bench-compare bench-micro bench-throttle nfs gen gen-check

build: ## build the program isthmus
	go build -o isthmus ./cmd/isthmus

.PHONY: package
package: ## write archives, Debian and RPM packages, container images, SBOMs and the Helm chart to dist: make package PLATFORMS=linux/amd64
	scripts/tools.sh package
	$(BIN)/package -chart -platforms '$(PLATFORMS)' -version '$(VERSION)'

test: ## all tests that need only Go
	go test ./...

CONCURRENT := ./internal/wire/... ./internal/broker/... ./internal/chunk/... ./internal/objstore/... ./internal/cow/... \
	./control/... ./produce/... ./fetch/... ./agentgroup/... ./cmd/...
RACE := -race -gcflags=all=-dwarf=false

# When a node's address changes, hashicorp/raft 1.7.3 writes its id again while replication reads it without the lock. The value is the
# same, but the detector reports it. So only make test runs the tests that move nodes. The same holds for the commands of the docs:
# with the detector, their processes take the processors from the tests beside them.
race: ## the packages with goroutines, with the race detector
	CGO_ENABLED=1 go test $(RACE) -timeout 30m -skip '^TestNodesMove|^TestCommandsOfTheDocs$$' $(CONCURRENT)

.PHONY: race-compile
race-compile: ## only compile what make race needs
	CGO_ENABLED=1 GOGC=400 go list $(RACE) -export -test $(CONCURRENT) >/dev/null

sim: ## the simulation of control plane, agents, network and bucket from seeds, and its mutants: make sim SEEDS=n QUICK=n
	go run ./internal/test/sim/simulate -seeds $(SEEDS) -quick $(QUICK)

fuzz: ## all fuzz targets, each for FUZZTIME. New inputs are kept in .cache/fuzz
	GUIDE=$(GUIDE) scripts/fuzz.sh $(FUZZTIME)

lint: gen-check ## linters, go.mod, and whether generated code is up to date
	scripts/tools.sh lint
	$(BIN)/golangci-lint run --allow-serial-runners ./...
	go mod verify
	go mod tidy -diff

gen: ## generate code
	scripts/tools.sh gen
	PATH="$(BIN):$$PATH" buf lint
	PATH="$(BIN):$$PATH" buf generate

gen-check: gen
	@if [ -n "$$(git status --porcelain -- control/controlpb)" ]; then \
		git --no-pager diff -- control/controlpb; echo "generated code is out of date: commit the changes of make gen"; exit 1; fi

compat: build ## check that nothing is missing on which users of released versions rely: make compat RECORD=v1 records this version as released
	scripts/tools.sh compat
	PATH="$(BIN):$$PATH" go run ./internal/test/compat/main -binary isthmus $(if $(RECORD),-record $(RECORD))

terraform: build ## format, validate and test the Terraform modules and examples, and compare them with iam/policy. Needs no registry and no account
	scripts/terraform.sh test

helm: build ## render the Helm chart for several sets of values, validate the result, and compare it with the program. Needs no cluster and no helm
	scripts/helm.sh test

terraform-live: ## plan a folder that uses the modules, with a real account: make terraform-live ISTHMUS_TERRAFORM_DIR=...
	scripts/terraform.sh live

dependencies: ## known vulnerabilities, and newer versions of the modules in go.mod. Not a part of continuous integration
	scripts/dependencies.sh

terraform-schema: ## read the provider's schema again, from its published package
	scripts/terraform.sh schema

e2e: build ## a short test with each real program. Installs what it needs, or fails
	scripts/packages.sh
	scripts/security.sh
	scripts/helm.sh pods
	scripts/e2e.sh -short

.PHONY: e2e-install
e2e-install: ## only install what make e2e needs
	scripts/security.sh -install
	scripts/packages.sh -install
	scripts/e2e.sh -install

e2e-long: build ## the complete suites of the programs that make e2e tests only briefly
	scripts/e2e.sh -long

nightly: build ## the tests that take too long for every change, with a table of results: make nightly, or only some: make nightly STEPS='sim soak'
	scripts/nightly.sh $(STEPS)

flips: ## change single bits in a control node's data directory, and check that each change is detected
	go test ./control/raft -count=1 -timeout 30m -run '^TestNoChangedBitIsServed$$' -flips $(FLIPS)

e2e-security: build ## the test of access control between two accounts, in network namespaces. Needs root
	scripts/security.sh

.PHONY: e2e-packages
e2e-packages: ## the test of the packages and of the commands in README.md. Needs root
	scripts/packages.sh

hostile: build ## tables of the throughput and latency that other clients keep beside hostile clients, and beside a hostile account
	ISTHMUS_BIN=$(CURDIR)/isthmus ISTHMUS_HOSTILE=each go test -tags e2e -count=1 -timeout 30m -v -run 'TestHostile(Crowd|Account)$$' ./internal/test/e2e | grep -v '^=== '

scale-sim: ## a table of clusters with 2 to 1,000 agents in virtual time, and what limits them
	go run ./internal/test/scale/simulate

scale: build ## a table of what thousands of partitions and connections cost one agent of each role
	ISTHMUS_BIN=$(CURDIR)/isthmus go test -tags e2e -count=1 -timeout 10m -v -run 'TestScale$$' ./internal/test/e2e | grep -v '^=== '

compatibility: build ## run make e2e and write docs/tables/compatibility.md instead of comparing it: make compatibility RUN=TestClients/java
	ISTHMUS_COMPATIBILITY=write scripts/e2e.sh $(if $(RUN),-run '$(RUN)')

soak: build ## cause faults in a cluster of processes under load: make soak FOR=2m SEED=7
	scripts/soak.sh -for $(FOR) $(if $(SEED),-seed $(SEED))

transactions: build ## kill control nodes and agents while clients use transactions, and check that Kafka's promises explain what they saw: make transactions FOR=2m SEED=7
	ISTHMUS_BIN=$(CURDIR)/isthmus ISTHMUS_TRANSACTIONS=$(FOR) ISTHMUS_SEED=$(SEED) \
		go test -tags e2e -count=1 -timeout 3h -v -run 'TestTransactionsKeepTheirPromises$$' ./internal/test/e2e | grep -v '^=== '

.PHONY: stores
stores: build ## examine all object stores that install here, and write the table in docs/operate/buckets.md. Fails if the table has changed: make stores STORES='minio ceph'
	ISTHMUS_STORES=write scripts/stores.sh test $(STORES)

nfs: ## test buckets in folders on an NFS server, in a virtual machine. Installs qemu
	scripts/nfs.sh

bench-throttle: build ## plot a share whose bucket throttles and another share, as docs/architecture/data/throttle.svg
	go run ./bench throttle

bench: build ## compare isthmus with Apache Kafka. Takes half an hour on an otherwise idle machine, and writes bench/results and docs/tables/benchmarks.md
	scripts/kafka.sh install
	go run ./bench run --profiles bench/results/profiles --page docs/tables/benchmarks.md --run '$(or $(RUN),^(produce|bursts|transactions|tail|cold|idle|memory|latency|calls|sequencer|apart))'

bench-short: build ## the cases of make bench, except the long ones, for a few seconds each, to check that they run and lose no records
	scripts/kafka.sh install
	go run ./bench run --short --out '' --run '$(or $(RUN),^(produce-large|produce-16k|produce-100b|produce-s3-tls|tail-|cold-|latency-default|calls-default|bursts|transactions|idle|memory|sequencer|apart-file))'

bench-compare: ## the ratios of two results, with a test of significance: make bench-compare OLD=a.json NEW=b.json
	go run ./bench compare $(OLD) $(NEW)

bench-micro: ## Go benchmarks of the data path and the control plane
	go test -run '^$$' -bench . -benchtime $(BENCHTIME) ./internal/record ./internal/segment ./control ./produce ./fetch
