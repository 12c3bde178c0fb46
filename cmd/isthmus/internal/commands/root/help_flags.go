package root

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
)

// The headings of flags that have no heading of their own.
const ownFlags, connectionFlags, globalFlags = "Flags:", "Connection flags (or use a context):", "Global flags:"

// flagsByHeading sorts the flags of a command: its own, those under headings, those of its connection, and those of all commands.
func flagsByHeading(cmd *cobra.Command) (titles []string, flags map[string]*pflag.FlagSet) {
	titles, flags = []string{ownFlags}, map[string]*pflag.FlagSet{}
	client := (cmd.Flags().Lookup(cli.ContextFlag) != nil && cmd.Flags().Lookup("login") != nil) || cmd.Flags().Lookup("brokers") != nil
	add := func(f *pflag.Flag) {
		title := ownFlags
		switch of := f.Annotations[cli.HeadingOf]; {
		case slices.Contains([]string{"help", "version", "log-level"}, f.Name):
			title = globalFlags
		case of != nil:
			title = of[0]
		case client && cmd.Parent().Name() != "context" && (cli.IsConnection(f.Name) || f.Name == cli.ContextFlag || f.Name == "print-config"):
			title = connectionFlags
		}
		if !slices.Contains(titles, title) {
			titles = append(titles, title)
		}
		if flags[title] == nil {
			flags[title] = pflag.NewFlagSet("", pflag.ContinueOnError)
		}
		flags[title].AddFlag(f)
	}
	cmd.LocalFlags().VisitAll(add)
	cmd.InheritedFlags().VisitAll(add)
	last := func(title string) int { return slices.Index([]string{connectionFlags, globalFlags}, title) }
	slices.SortStableFunc(titles, func(a, b string) int { return last(a) - last(b) })
	return titles, flags
}

// usualFlags are the flags that --help shows of a command with many, in the order in which people need them.
var usualFlags = map[string]string{
	"agent":              "group roles control control-pin login kafka advertise listener tls-cert tls-key zone memory config",
	"bench e2e":          "consume-brokers for rate record-size partitions clients compression topic output",
	"bench produce":      "for rate record-size partitions clients compression topic output",
	"binding alter":      "arn google-account azure-identity claim uri group roles shares admin view own member catalog",
	"binding create":     "arn google-account azure-identity claim uri group roles shares admin view own member catalog",
	"catalog":            "listen advertise glue config",
	"consume":            "follow from last max consumer-group partition key where grep output",
	"context alter":      "control control-pin control-ca login brokers tls sasl-user sasl-password-file unset",
	"context create":     "control control-pin control-ca login brokers tls sasl-user sasl-password-file use",
	"control":            "bucket data-dir diskless cluster listen advertise id peers sts-regions tls-cert tls-key config",
	"control restore":    "bucket data-dir diskless cluster secrets-key share-bucket accept-gap drop-missing new-authority without-log-table without-standby config output",
	"cost":               "write read retention cloud region zones partitions compression since output",
	"doctor":             "bucket cluster share group role role-arn external-id kms-key report output",
	"erase":              "topic where key field values partition offset dry-run yes max-records now output",
	"grant create":       "group access topic prefix share until create-topics mirror where keep drop hash keep-rest yes",
	"group alter":        "roles zones note topic-prefix bytes-in bytes-out requests connections",
	"group create":       "roles zones note topic-prefix bytes-in bytes-out requests connections",
	"iam bucket-policy":  "bucket cluster account data-role listed-roles-only break-glass kms-key region output",
	"iam policy":         "role bucket cluster share group cloud account region kms-key output",
	"iam session-policy": "role bucket cluster share group topic until kms-key output",
	"iam trust":          "principal cluster group role external-id google-id azure-identity output",
	"invite create":      "account topic share access until mirror mirror-start where keep drop hash address print yes",
	"join":               "yes print module no-create out settle",
	"mirror alter":       "from where keep drop hash keep-rest envelope remove-filter dry-run history trim freshness retention yes",
	"mirror create":      "from share where keep drop hash keep-rest envelope dry-run start new-topics group print yes",
	"recover":            "discard source brokers force yes output",
	"request approve":    "until note mirror where keep drop hash keep-rest print yes",
	"share role":         "group access bucket-role principal print yes",
	"standby create":     "kms-key share-bucket share-kms-key max-lag yes print output",
	"standby failover":   "to buckets secrets-key cluster data-dir without-old-bucket yes config output",
	"standby switch":     "to buckets secrets-key cluster data-dir config output",
}

// usualOf returns the usual flags among those under a heading.
func usualOf(cmd *cobra.Command, title string, all *pflag.FlagSet) *pflag.FlagSet {
	var names []string
	switch own := usualFlags[strings.TrimPrefix(cmd.CommandPath(), "isthmus ")]; {
	case title == connectionFlags:
		names = append(slices.Clone(cli.AddressOptions), cli.ContextFlag)
	case own != "":
		names = strings.Fields(own)
	case title == ownFlags:
		return all
	}
	usual := pflag.NewFlagSet("", pflag.ContinueOnError)
	usual.SortFlags = false
	for _, name := range names {
		if f := all.Lookup(name); f != nil {
			usual.AddFlag(f)
		}
	}
	return usual
}

// printFlags prints all flags of a command, or the usual ones and the way to the others.
func printFlags(w io.Writer, cmd *cobra.Command, whole bool) {
	titles, flags := flagsByHeading(cmd)
	more := 0
	for _, title := range titles {
		all := flags[title]
		if all == nil {
			continue
		}
		shown := all
		if !whole {
			shown = usualOf(cmd, title, all)
		}
		all.VisitAll(func(f *pflag.Flag) {
			if !f.Hidden && f.Name != "help" && shown.Lookup(f.Name) == nil {
				more++
			}
		})
		if shown.HasAvailableFlags() {
			fmt.Fprintf(w, "\n%s\n%s", title, usages(shown))
		}
	}
	if more > 0 && !cmd.DisableFlagsInUseLine {
		fmt.Fprintf(w, "\n%s --help --all shows %s.\n", cmd.CommandPath(), words.Plural(int64(more), "more flag"))
	}
}

// usageColumn is the column where flag descriptions start.
const usageColumn = 30

// usages returns the flags with their descriptions. A description starts on the next line if the flag is too long.
func usages(f *pflag.FlagSet) string {
	var b strings.Builder
	for line := range strings.Lines(f.FlagUsages()) {
		line = strings.Replace(strings.TrimRight(line, " \n"), "[=true|false]", "", 1) // people type a switch without a value
		end := len(line)
		if at := strings.Index(strings.TrimLeft(line, " "), "   "); at > 0 {
			end = len(line) - len(strings.TrimLeft(line, " ")) + at
		}
		flag, usage := line[:end], strings.Split(words.Fill(strings.TrimSpace(line[end:]), helpWidth-usageColumn), "\n")
		if len(flag)+2 > usageColumn {
			fmt.Fprintln(&b, flag)
			flag = ""
		}
		for _, part := range usage {
			fmt.Fprintf(&b, "%-*s%s\n", usageColumn, flag, part)
			flag = ""
		}
	}
	return b.String()
}
