package data

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/schemas"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/schema"
)

// contractFlags are the flags of topic create and topic alter that concern schemas.
type contractFlags struct {
	flags                *pflag.FlagSet
	contract, listFields bool
	forgetMissing        bool
	registry, group      string
}

func addContractFlags(cmd *cobra.Command) *contractFlags {
	c := &contractFlags{flags: cmd.Flags()}
	cli.AddOnlyTyped(c.flags, func(f *pflag.FlagSet) {
		f.BoolVar(&c.contract, "contract", false, "refuse schemas that would break readers, and records that fit no schema; --contract=false ends that")
		f.BoolVar(&c.listFields, "list-fields", false, "show the fields of its schema to all who can find the topic, also without a grant")
		f.StringVar(&c.registry, "registry", "", "outside registry whose ids the records have, as named in the agents' --source; '' for none")
		f.StringVar(&c.group, "registry-group", "", "group whose agents copy from that registry; default: the one that writes the topic")
		if cmd.Name() == "alter" {
			f.BoolVar(&c.forgetMissing, "forget-missing-schemas", false, "stop reporting the schemas that couldn't be copied, until a record names them again")
		}
	})
	return c
}

func (c *contractFlags) given() bool {
	return slices.ContainsFunc([]string{"contract", "list-fields", "registry", "registry-group", "forget-missing-schemas"}, c.flags.Changed)
}

// check comes before the command's other changes.
func (c *contractFlags) check() error {
	c.registry, c.group = strings.ToLower(strings.TrimSpace(c.registry)), strings.TrimSpace(c.group)
	if err := schema.CheckRegistry(c.registry); err != nil && c.registry != "" {
		return cli.UsageError(fmt.Errorf("--registry: %w. Its URL belongs into the file of isthmus agent --source NAME=FILE", err))
	}
	return nil
}

func (c *contractFlags) put(ctx context.Context, o *cli.Operator, name string) error {
	if !c.given() {
		return nil
	}
	r := &controlpb.AlterTopicSchemasRequest{Topic: name, RegistryGroup: c.group, ForgetMissing: c.forgetMissing}
	if c.flags.Changed("contract") {
		r.Contract = &c.contract
	}
	if c.flags.Changed("list-fields") {
		r.ListFields = &c.listFields
	}
	if c.flags.Changed("registry") {
		r.Registry = &c.registry
	}
	if _, err := findTopic(ctx, o, name); err != nil { // which suggests a similar name
		return err
	}
	if err := o.Client.AlterTopicSchemas(ctx, r); err != nil {
		return fmt.Errorf("alter the settings for the schemas of topic %s: %w", name, err)
	}
	o.NoteUnknown(ctx, "group", c.group)
	warnOfEmptyContract(ctx, o, name)
	return nil
}

// warnOfEmptyContract follows a change that was made, so an error only costs the warning.
func warnOfEmptyContract(ctx context.Context, o *cli.Operator, name string) {
	if t, err := schemas.OfTopic(ctx, o.Client, name, false); err != nil {
		o.Note("cannot check whether the topic has a schema: %v", err)
	} else if t.GetContract() && t.GetLatest() == 0 {
		fmt.Fprintln(o.Err, "warning:", schemas.NoSchemaYet(name, t.GetRegistry()))
	}
}

// topicSchemas is what commands print as JSON about the schemas of a topic.
type topicSchemas struct {
	Topic         string        `json:"topic"`
	Share         string        `json:"share"`
	Schemas       int           `json:"schemas"`
	Contract      bool          `json:"contract"`
	ListFields    bool          `json:"list_fields"`
	Registry      string        `json:"registry,omitempty"`
	RegistryGroup string        `json:"registry_group,omitempty"`
	RegistryFault string        `json:"registry_fault,omitempty"`
	Importing     bool          `json:"importing,omitempty"`
	Promoted      bool          `json:"promoted,omitempty"`
	Wanted        []wantedID    `json:"wanted"`
	Breaks        []schemaBreak `json:"breaks"`
}

type wantedID struct {
	GUID    string `json:"guid,omitempty"` // instead of the id
	ID      int32  `json:"id"`
	Key     bool   `json:"key"`
	Missing bool   `json:"missing"`
}

type schemaBreak struct {
	Time    time.Time `json:"time"`
	ID      int32     `json:"id"`
	Key     bool      `json:"key"`
	Changes []string  `json:"changes"`
	Reason  string    `json:"reason,omitempty"`
}

func topicSchemasOf(t *controlpb.TopicSchemas) *topicSchemas {
	x := &topicSchemas{
		t.GetTopic(), t.GetShare(), len(t.GetSchemas()), t.GetContract(), t.GetListFields(),
		t.GetRegistry(), t.GetRegistryGroup(), t.GetRegistryFault(), t.GetImporting(), t.GetPromoted(), []wantedID{}, []schemaBreak{},
	}
	for _, w := range t.GetWanted() {
		x.Wanted = append(x.Wanted, wantedID{textIf(w.GetId() == 0, schema.NewTag(0, w.GetGuid()).String()), w.GetId(), w.GetKey(), w.GetMissing()})
	}
	for _, b := range t.GetBreaks() {
		x.Breaks = append(x.Breaks, schemaBreak{time.UnixMilli(b.GetTime()).UTC(), b.GetId(), b.GetKey(), b.GetChanges(), b.GetReason()})
	}
	return x
}

// setLines returns the pairs of name and value that have a value.
func setLines(pairs ...string) (lines [][]any) {
	for pair := range slices.Chunk(pairs, 2) {
		if pair[1] != "" {
			lines = append(lines, []any{pair[0], pair[1]})
		}
	}
	return lines
}

func textIf(is bool, text string) string {
	if is {
		return text
	}
	return ""
}

// schemaLines is what topic describe says about schemas. t may be nil.
func schemaLines(t *controlpb.TopicSchemas) [][]any {
	n := len(t.GetSchemas())
	return setLines(
		"schemas", textIf(n > 0, fmt.Sprintf("%d (isthmus schema show %s)", n, t.GetTopic())),
		"contract", textIf(t.GetContract(), "yes"), "fields", textIf(t.GetListFields(), "listed"), "registry", schemas.Registry(t),
	)
}

// wantedIDs lists the ids that an outside registry has yet to give, or those that it won't.
func wantedIDs(t *controlpb.TopicSchemas, key, missing bool) string {
	var ids []string
	for _, w := range t.GetWanted() {
		if w.GetKey() == key && w.GetMissing() == missing {
			ids = append(ids, schema.NewTag(w.GetId(), w.GetGuid()).String())
		}
	}
	return schemas.Few(ids)
}
