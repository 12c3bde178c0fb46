# make help lists the targets. Continuous integration runs nothing else.
SHELL := bash
.SHELLFLAGS := -eu -o pipefail -c
.DEFAULT_GOAL := build
MAKEFLAGS += --no-print-directory

# Most targets compile as go run does, so they share its work. These measure, build packages or need a static program, so they use the
# settings of released programs throughout.
bench e2e e2e-packages e2e-pods e2e-install rehearsal: export GOFLAGS := -trimpath $(filter-out -trimpath,$(GOFLAGS))
bench e2e e2e-packages e2e-pods e2e-install rehearsal: export CGO_ENABLED := 0

# With fewer garbage collections, the compiler and the linker take a sixth less time. Programs and tests run with the usual settings.
ROOMY := -toolexec 'env GOGC=400 GOMEMLIMIT=2GiB'

# Tools that scripts/tools.sh installs.
BIN = $(shell . scripts/cache.sh && echo "$$cache")/tools/bin
SEEDS ?= 300
REACH_SEEDS ?= 1,2,100,101,102,103,104,105
FIRST ?= 0
MUTANTS ?= true
COVERAGE ?= true
FUZZTIME ?= 10s
GUIDE ?= all
BENCHTIME ?= 1s
FOR ?= 10m
DISKLESS ?= false
FLIPS ?= 2000
REPEAT ?= 1
SEED ?=
PLATFORMS ?= linux/amd64,linux/arm64,darwin/amd64,darwin/arm64
VERSION ?=
STEPS := # not from the environment, where nobody would see that it leaves steps out

# No target is a file.
.PHONY: $(shell sed -n 's/^\([a-z][a-z0-9 -]*\):.*/\1/p' Makefile)

help:
	@awk -F ':[^#]*## ' '/^### / { print "\n" substr($$0, 5) } /^[a-z][a-z0-9-]*:.*## / { printf "  %-18s %s\n", $$1, $$2 }' Makefile

### Build

build: ## the program ./isthmus
	go build $(ROOMY) -o isthmus ./cmd/isthmus

package: ## archives, Debian and RPM packages, container images, SBOMs and the Helm chart, in dist/. PLATFORMS=linux/amd64 builds one platform
	scripts/tools.sh package
	.cache/package -chart -platforms '$(PLATFORMS)' -version '$(VERSION)'

push: ## build the container image for linux/amd64, store it in Amazon ECR, and print its name: PROFILE=production REGION=eu-west-1
	@scripts/tools.sh package
	@.cache/package -push -profile '$(PROFILE)' -region '$(REGION)' -version '$(VERSION)'

gen: ## generate the code of control/controlpb
	scripts/tools.sh gen
	PATH="$(BIN):$$PATH" buf lint
	PATH="$(BIN):$$PATH" buf generate

monitoring: ## generate the dashboards and alerts in charts/isthmus/monitoring
	go test -count=1 ./internal/test/monitoring -update

reference: monitoring ## generate the pages in docs/reference, and the list of the program's dependencies
	go test -count=1 ./cmd/isthmus/internal/commands/root ./cmd/isthmus/internal/change/clusterfile -run Reference -update
	go test -count=1 ./control -run TestI6PermissionsTable -update
	go test -count=1 ./internal/test/lint -run 'TestDependencies|TestPackageList' -update

### Checks for every change

check: ## what continuous integration runs, without the conditional steps that have passed before. STEPS='test records' runs some. Needs root
	@WITHIN='$(WITHIN)' scripts/steps.sh check $(STEPS)

test: ## all tests that need only Go
	go test $(ROOMY) -vet=off ./...

compile: ## only compile the program and all tests
	go list $(ROOMY) -tags e2e -export -test ./... >/dev/null

DATA_PATH := ./internal/wire/... ./internal/kafka/broker/... ./internal/chunk/... ./internal/relay/... ./produce/... ./fetch/... ./mirror/... ./agentgroup/... \
	./control/raft/...
RACE := -race -gcflags=all=-dwarf=false -vet=off -timeout 30m

# When a node's address changes, hashicorp/raft 1.7.3 writes its id again while replication reads it without the lock. The value is the
# same, but the detector reports it. So only make test runs the tests that move nodes.
race: ## the packages that a record passes, under the race detector
	CGO_ENABLED=1 go test $(RACE) -skip '^TestNodesMove' $(DATA_PATH)

race-compile: ## only compile what make race needs
	CGO_ENABLED=1 go list $(ROOMY) -race -gcflags=all=-dwarf=false -export -test $(DATA_PATH) >/dev/null

sim: ## SEEDS seeds of the simulation from FIRST on, then its mutants, which must all be caught. MUTANTS=false leaves them out
	GOGC=400 go run ./internal/test/sim/simulate -seeds $(SEEDS) -first $(FIRST) -mutants=$(MUTANTS) -coverage=$(COVERAGE)

fuzz: ## every fuzz target for FUZZTIME. Corpora are kept for the next run. RUN=pattern runs some. GUIDE=own ignores the coverage of libraries, and compiles faster
	GUIDE=$(GUIDE) scripts/fuzz.sh $(FUZZTIME) '$(or $(RUN),.)'

lint: gen-check ## linters, dead code, go.mod and generated code. Needs micromamba
	scripts/tools.sh lint
	"$(BIN)/golangci-lint" run --allow-serial-runners ./...
	scripts/deadcode.sh
	scripts/lint-other.sh
	go mod verify
	go mod tidy -diff

gen-check: gen
	@if [ -n "$$(git status --porcelain -- control/controlpb internal/mirroring/mirrorpb internal/queue/queuepb internal/schema/schemapb internal/search/searchpb)" ]; then \
		git --no-pager diff -- control/controlpb internal/mirroring/mirrorpb internal/queue/queuepb internal/schema/schemapb internal/search/searchpb; echo "generated code is out of date: commit the changes of make gen"; exit 1; fi

compat: build ## check that everything that released versions promised still works. RECORD=v1.2.3 records this version as released
	scripts/tools.sh buf
	PATH="$(BIN):$$PATH" go run ./internal/test/compat/main -binary isthmus $(if $(RECORD),-record $(RECORD))

terraform: build ## compare the Terraform modules with the program, and test two examples with the real providers. Needs no account
	scripts/terraform.sh test

helm: build ## render the Helm chart, compare it with the program, and install and restore it at an API server. Needs micromamba
	scripts/helm.sh test

### End-to-end tests. They install what they need, or fail

e2e: build ## the next six, also if one fails. Needs root
	$(MAKE) --assume-old=build --keep-going e2e-programs e2e-cluster e2e-security e2e-console e2e-packages e2e-pods

e2e-cluster: build ## commands and franz-go against whole clusters
	scripts/terraform.sh install >/dev/null
	ISTHMUS_BIN=$(CURDIR)/isthmus go test -tags e2e -count=1 -timeout 30m ./internal/test/e2e/cluster ./internal/test/cloud

CONSOLE_TEST = ISTHMUS_BIN=$(CURDIR)/isthmus ISTHMUS_SCREENSHOTS=$(CURDIR)/.cache/screenshots go test -count=1 -timeout 20m ./internal/test/e2e/console

e2e-console: build ## every page and form of the console in Chromium. Screenshots go to .cache/screenshots/index.html
	scripts/apt.sh chromium
	rm -rf .cache/screenshots
	$(CONSOLE_TEST) -tags e2e -parallel 2

# E2E runs the tests that scripts/steps.txt names for some steps.
E2E = tests=$$(scripts/steps.sh tests $(1)) && scripts/e2e.sh -run "$$tests"

e2e-programs: build ## a short case with each client, tool, stream processor and object store, and faults under load. Its parts are e2e-records, e2e-access, e2e-engines, e2e-monitoring and e2e-demo
	$(call E2E,records access engines monitoring console) -short

e2e-records e2e-access e2e-engines e2e-monitoring: build
	$(call E2E,$(@:e2e-%=%)) -short

e2e-demo: build
	$(call E2E,console) -short

e2e-security: build ## attacks between two accounts, in network namespaces. ISTHMUS_SECURITY=write updates docs/evidence/attacks.md
	scripts/security.sh

e2e-packages: ## install, upgrade and remove the packages in an empty Debian, and follow README.md in a clean clone
	scripts/packages.sh

e2e-pods: build ## run the pods of the Helm chart as processes, in network namespaces
	scripts/helm.sh pods

e2e-runner: ## test the script behind make check and make nightly, with a small table
	go test -tags e2e -count=1 ./internal/test/steps

e2e-install: ## only install what make e2e needs
	scripts/security.sh -install
	scripts/packages.sh -install
	scripts/e2e.sh -install
	scripts/terraform.sh install
	scripts/helm.sh install
	scripts/rehearsal.sh -install

compatibility: build ## run the tests with real programs, and write docs/evidence/compatibility.md. RUN=TestClients/java runs some
	ISTHMUS_COMPATIBILITY=write scripts/e2e.sh $(if $(RUN),-run '$(RUN)')

### Long tests

nightly: ## many seeds, long fuzzing and the targets below, without what has passed with this code. STEPS='sim-1 soak' runs some. WITHIN=60m stops in time
	@WITHIN='$(WITHIN)' scripts/steps.sh nightly $(STEPS)

race-long: build ## all packages with goroutines, and whole clusters, under the race detector
	scripts/terraform.sh install >/dev/null
	CGO_ENABLED=1 go test $(RACE) -skip '^TestNodesMove' $(DATA_PATH) ./internal/objstore/... ./control/... ./agent/... ./cmd/...
	ISTHMUS_BIN=$(CURDIR)/isthmus CGO_ENABLED=1 go test $(RACE) -tags e2e -count=1 ./internal/test/e2e/cluster

flakes: ## the tests of make test, shuffled, on one and two cores, idle and loaded. Short tests repeat for REPEAT seconds in each. PACKAGES=./control/... runs some
	SETTINGS='$(SETTINGS)' scripts/flakes.sh $(REPEAT) $(PACKAGES)

e2e-long: build ## the complete suites of the programs that make e2e tests only briefly. PART=clients-long, engines-long or standby runs a part
	$(call E2E,$(or $(PART),clients-long engines-long standby))

kafkadiff: build ## send the same requests to Apache Kafka and to isthmus, and compare the answers. UPDATE=yes writes docs/evidence/kafka-comparison.md. RUN=pattern runs some scenarios
	ISTHMUS_BIN=$(CURDIR)/isthmus go test -tags e2e -count=1 -timeout 30m -v -run TestSameAnswers ./internal/test/kafkadiff \
		-scenarios '$(or $(RUN),*)' $(if $(UPDATE),-update)

soak: build ## every kind of fault in a cluster of processes under load, and the alerts that it causes, for FOR, from SEED. DISKLESS=true has diskless nodes with a table, and no alerts. Needs root
	scripts/soak.sh -for $(FOR) -diskless=$(DISKLESS) $(if $(SEED),-seed $(SEED))

deployments: build ## replace, add and remove agents under Flink and client libraries, and print their pauses. RUN=direct/replace runs some variants and steps
	scripts/apt.sh nftables iproute2
	for client in flink java java-3.4 confluent-kafka confluent-kafka-2.0 franz-go sarama kafkajs; do scripts/clients/$$client.sh; done
	ISTHMUS_BIN=$(CURDIR)/isthmus go test -tags e2e -count=1 -timeout 2h -parallel 1 -v -run 'TestAgentsComeAndGo/$(RUN)' ./internal/test/e2e | grep --line-buffered -v '^ *=== '

healthy: build ## restart every process in turn under traffic for FOR, and expect that isthmus status never has a problem
	ISTHMUS_BIN=$(CURDIR)/isthmus ISTHMUS_DEPLOY_FOR=$(FOR) \
		go test -tags e2e -count=1 -timeout 3h -v -run 'TestDeploymentsRaiseNoProblem$$' ./internal/test/e2e | grep -v '^=== '

transactions: build ## kill control nodes and agents for FOR while clients use transactions, and check what the clients saw
	ISTHMUS_BIN=$(CURDIR)/isthmus ISTHMUS_TRANSACTIONS=$(FOR) ISTHMUS_SEED=$(SEED) \
		go test -tags e2e -count=1 -timeout 3h -v -run 'TestTransactionsKeepTheirPromises$$' ./internal/test/e2e | grep -v '^=== '

flips: ## change FLIPS single bits in each large file of a control node, which must detect each change
	go test ./control/raft -count=1 -timeout 3h -run '^TestNoChangedBitIsServed$$' -flips $(FLIPS)

years: ## 400 days of a cluster in virtual time: its state, bucket and budgets must level off
	go test ./control/internal/years -count=1 -timeout 1h -v -days 400 -scale 3000 | grep -v '^=== '

reach: build ## random changes of access in a playground: accounts must get what the owner has meant, and what each command and page says. REACH_SEEDS=7,100 runs others
	ISTHMUS_BIN=$(CURDIR)/isthmus ISTHMUS_REACH_SEEDS=$(REACH_SEEDS) \
		go test -tags e2e -count=1 -timeout 1h -run '^TestAccountsGetWhatWasSaid$$' ./internal/test/e2e/cluster

reach-mutants: ## build the program without each check that keeps a filter whole, and let the model of intent catch that
	ISTHMUS_REACH_MUTANTS=true go test -tags e2e -count=1 -timeout 1h -run '^TestMutantsOfIntent$$' ./internal/test/e2e/cluster

full-requests: ## fill each list of each Kafka request to its limit, and check what that costs. Needs 8 GiB. RUN=pattern runs some requests
	go test -tags e2e -count=1 -timeout 1h -v -run 'TestFullLists/$(RUN)' ./internal/test/requestcost | grep -v '^=== '

stores: build ## test every object store that installs here, and write docs/evidence/stores.md. Fails if that changes. STORES='minio ceph' tests some
	ISTHMUS_STORES=write scripts/stores.sh test $(STORES)

terraform-all: build ## validate and test every Terraform module and example, and all Terraform that isthmus prints, with the real providers and checkov. PART=modules, examples or scan runs one part
	scripts/terraform.sh $(or $(PART),all)

helm-long: ## install, upgrade and restore the Helm chart with the manual's commands, with the newest Helm and Kubernetes and the oldest
	scripts/helm.sh long

cloud-tools: ## let the real gcloud and az parse every command that isthmus prints or runs, and those of the manual. Needs no account
	scripts/cloud-tools.sh

terraform-moto: ## apply examples/cross-account against moto with AWS's limits, destroy it with and without records, and plan an upgrade from the released one
	scripts/terraform.sh moto

rehearsal: build ## follow docs/start/two-accounts.md up to Flink's counts in a world made of Terraform's state, and catch its mutants. RUN=pattern runs some. Needs root
	scripts/rehearsal.sh -test.run '$(or $(RUN),VPCs|SecondRegion|Mutants)'

trino: build ## let Trino query tables through the catalog
	home=$$(scripts/conda.sh trino trino-server=434) && ISTHMUS_TRINO=$$home ISTHMUS_BIN=$(CURDIR)/isthmus \
		go test -exec $(CURDIR)/scripts/offline.sh -tags e2e -count=1 -timeout 20m -run '^TestTrino$$' ./internal/test/e2e

nfs: ## buckets in folders on an NFS server, in a virtual machine. Installs qemu
	scripts/nfs.sh

### Measurements

bench: build ## compare isthmus with Apache Kafka, in about 100 minutes on an idle machine. Writes bench/results and docs/evidence/benchmarks.md. RUN=pattern runs some cases
	scripts/kafka.sh install
	scripts/clients/java.sh
	scripts/clients/confluent-kafka.sh
	scripts/apt.sh kcat
	go run ./bench run --profiles .cache/profiles --page docs/evidence/benchmarks.md --run '$(or $(RUN),^(loop|produce|defaults|logins|bursts|transactions|tail|idle|memory|latency|waits|replay|calls|sequencer|rebalance|tables|schemas|mirror|apart|history|compacted|keys|grow|diskless|far|ratio))'

bench-short: build ## most cases of make bench for a few seconds each, to check that they run and lose no records
	scripts/kafka.sh install
	scripts/clients/java.sh
	scripts/clients/confluent-kafka.sh
	scripts/apt.sh kcat
	go run ./bench run --short --out '' --run '$(or $(RUN),^(loop|produce-|defaults-(java|librdkafka)-full-advised$$|logins-scram|tail-|history-|compacted-|latency-(example|low)|waits|replay|calls-default|bursts|transactions|idle|memory|sequencer|rebalance|tables-json|schemas-avro-small|mirror|apart$$|diskless|far-|ratio-))'

bench-compare: ## the ratios of two results, with a test of significance: OLD=a.json NEW=b.json
	go run ./bench compare $(OLD) $(NEW)

bench-micro: ## Go benchmarks of the data path and the control plane
	go test -run '^$$' -bench . -benchtime $(BENCHTIME) ./internal/record ./internal/segment ./control ./produce ./fetch

bench-throttle: build ## plot a share whose bucket throttles beside another share, as docs/architecture/data/throttle.svg
	go run ./bench throttle

hostile: build ## what honest clients keep beside hostile clients and a hostile account, and what strangers cost at the agent of a guest
	ISTHMUS_BIN=$(CURDIR)/isthmus ISTHMUS_HOSTILE=each go test -tags e2e -count=1 -timeout 30m -v -run 'TestHostile(Crowd|Account)$$' ./internal/test/e2e | grep -v '^=== '

scale: build ## what 6,000 partitions and 2,000 connections cost one agent of each role, how long reads hold the control plane's state, how soon 2,000 clients have logged in again, how long the console's pages take, and what 500 partners cost
	ISTHMUS_BIN=$(CURDIR)/isthmus go test -tags e2e -count=1 -timeout 10m -v -run '(TestScale|TestReconnect)$$' ./internal/test/e2e | grep -v '^=== '
	scripts/apt.sh chromium
	ISTHMUS_MEASURE=1 $(CONSOLE_TEST) -tags e2e -v -run 'TestALargeCluster|TestManyConsumerGroups' | grep -v '^=== '
	ISTHMUS_MEASURE=1 $(CONSOLE_TEST) -tags e2e -v -run TestAMesh | grep -v '^=== '

scale-sim: ## clusters of 2 to 1,000 agents in virtual time, and what limits them
	go run ./internal/test/scale/simulate

### Maintenance

console-picture: build ## take the pictures of the console and the demo in docs/ again
	scripts/apt.sh chromium
	$(CONSOLE_TEST) -tags e2e,picture -run TestPicture

dependencies: ## known vulnerabilities, and newer versions of the modules in go.mod
	scripts/dependencies.sh

cloud: build ## prove isthmus at real AWS, after a question: PRODUCTION=profile ANALYTICS=profile REGION=eu-west-1. STORY=terraform ADDRESS=203.0.113.7 follows the manual
	go build -o .cache/cloud ./internal/test/cloud
	@.cache/cloud -production '$(PRODUCTION)' -analytics '$(ANALYTICS)' -region '$(REGION)' -story '$(or $(STORY),invitation)' -address '$(ADDRESS)' $(OPTIONS)

terraform-live: ## plan a folder that uses the modules, with a real account: ISTHMUS_TERRAFORM_DIR=folder
	scripts/terraform.sh live
