// Command isthmus runs and operates a Kafka-compatible cluster that spans cloud accounts: agents in one account produce, agents in
// another fetch, and all of them store records in buckets.
//
// Exit codes: 0 success; 1 the command failed, or a check found a fault; 2 the command line or the configuration is wrong;
// 130 a second interrupt ended a graceful stop. isthmus doctor has its own.
package main

import (
	"os"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/headroom"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/commands/root"
)

// version is set by release builds, with -ldflags "-X main.version=VERSION".
var version = cli.Declared

func main() {
	headroom.Release()
	os.Exit(root.Main(version))
}
