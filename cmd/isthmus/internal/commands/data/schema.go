package data

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/schemas"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/text/units"
)

func newSchema() *cobra.Command {
	return cli.Parent("schema", "List, show, add and import the schemas of topics", "  isthmus schema add orders order.avsc\n  isthmus schema show orders",
		newSchemaList(), newSchemaShow(), newSchemaAdd(), newSchemaAlter(), newSchemaDelete(), newSchemaImport())
}

// subjectFlags say which subject a command's first argument stands for.
type subjectFlags struct {
	group string
	key   bool
}

// add also adds the command's other flags. Variables such as ISTHMUS_GROUP and ISTHMUS_VERSION are meant for something else.
func (s *subjectFlags) add(cmd *cobra.Command, more func(*pflag.FlagSet)) {
	cli.AddOnlyTyped(cmd.Flags(), func(f *pflag.FlagSet) {
		f.BoolVar(&s.key, "key", false, "the schemas of the topic's keys, not of its values")
		f.StringVar(&s.group, "group", "", "take TOPIC as a subject of this group, such as common.proto")
		more(f)
	})
}

// find returns the subject, and its topic or nil. It also takes orders-value for orders, as other tools do.
func (s *subjectFlags) find(ctx context.Context, o *cli.Operator, name string, fields bool) (schemas.Subject, *controlpb.TopicSchemas, error) {
	subject := schemas.Subject{Group: strings.TrimSpace(s.group), Name: strings.TrimSpace(name)}
	switch {
	case name == "" || subject == schemas.Subject{}:
		return subject, nil, cli.UsageError(errors.New("name a topic, or a subject with its --group"))
	case subject.Group != "" && s.key:
		return subject, nil, cli.UsageError(errors.New("--key with --group: only topics have keys, so leave one of them out"))
	case subject.Group != "":
		own, err := findOwn(ctx, o, schemas.Subject{Group: subject.Group, Name: name})
		return own, nil, err
	}
	found, err := o.Client.ListTopicSchemas(ctx, &controlpb.ListTopicSchemasRequest{Topic: subject.Name, Fields: fields})
	key := s.key
	if base, ofKeys := schema.TopicOf(subject.Name); base != "" && !key && schema.CodeOf(err) == schema.NoSubject {
		key = ofKeys
		found, err = o.Client.ListTopicSchemas(ctx, &controlpb.ListTopicSchemasRequest{Topic: base, Fields: fields})
	}
	if schema.CodeOf(err) == schema.NoSubject {
		names, more := o.TopicNames(ctx)
		err = errors.Join(fmt.Errorf("%s (for a subject that belongs to no topic, add --group GROUP)", o.Sight(ctx).Missing("topic", subject.Name, names)), more)
	}
	if err != nil {
		return subject, nil, err
	}
	return schemas.Subject{Name: schema.SubjectOf(found[0].GetTopic(), key)}, found[0], nil
}

// findOwn returns a subject of a group. Spaces around its name count only if a client has registered it so.
func findOwn(ctx context.Context, o *cli.Operator, s schemas.Subject) (schemas.Subject, error) {
	if err := checkGroup(ctx, o, s.Group); err != nil {
		return s, err
	}
	found, err := s.Read(ctx, o.Client)
	if name := strings.TrimSpace(s.Name); name != s.Name && name != "" && len(found.GetVersions()) == 0 && (err == nil || schema.CodeOf(err) == schema.InvalidSubject) {
		s.Name = name
		found, err = s.Read(ctx, o.Client)
	}
	if topic := found.GetSight().GetTopic(); topic != "" {
		return s, fmt.Errorf("subject %s belongs to topic %s: if you mean that, leave out --group", s.Name, topic)
	}
	return s, err
}

// checkGroup refuses a misspelt group, whose subjects nobody would find again.
func checkGroup(ctx context.Context, o *cli.Operator, group string) error {
	if o.Sight(ctx) == cli.SeesSome { // the control plane accepts only the caller's own groups
		return nil
	}
	budgets, err := o.Client.Budgets(ctx, "") // they also name a group whose agents have stopped
	var known []string
	for _, b := range budgets {
		known = append(known, b.Group)
	}
	if err == nil && !slices.Contains(known, group) {
		err = fmt.Errorf("%s (isthmus group create creates one)", cli.SeesAll.Missing("group", group, known))
	}
	return err
}

// versionFlag is the number of a version, schema.Latest, or 0 if it is not set.
type versionFlag int32

// Set implements pflag.Value.
func (v *versionFlag) Set(text string) error {
	if text = strings.ToLower(strings.TrimSpace(text)); text == "latest" {
		*v = schema.Latest
		return nil
	}
	n, err := units.ParseBetween(strings.TrimPrefix(text, "v"), 1, math.MaxInt32)
	if *v = versionFlag(n); err != nil {
		return errors.New("write latest, or the number of a version (isthmus schema show lists them, and isthmus schema add takes a file)")
	}
	return nil
}

// String implements pflag.Value.
func (v *versionFlag) String() string {
	switch *v {
	case 0:
		return ""
	case schema.Latest:
		return "latest"
	}
	return strconv.Itoa(int(*v))
}

// Type implements pflag.Value.
func (*versionFlag) Type() string { return "version" }

func newSchemaList() *cobra.Command {
	var group string
	cmd := &cobra.Command{
		Use: "list", Short: "List the topics that have schemas, or the subjects of a group",
		Long: `list shows the topics that have schemas. The subjects TOPIC-key and TOPIC-value belong to their topic. All others belong to the group
whose clients have registered them, and --group lists those.`,
		Example: "  isthmus schema list\n  isthmus schema list --group prod",
	}
	cli.AddOnlyTyped(cmd.Flags(), func(f *pflag.FlagSet) { f.StringVar(&group, "group", "", "list this group's own subjects") })
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, _ []string) error {
		if group = strings.TrimSpace(group); group != "" {
			return listSubjects(ctx, o, group)
		}
		all, err := o.Client.ListTopicSchemas(ctx, &controlpb.ListTopicSchemasRequest{})
		if err != nil {
			return err
		}
		data, rows := []*topicSchemas{}, [][]any{}
		for _, t := range all {
			x, last := topicSchemasOf(t), time.Time{}
			for _, b := range x.Breaks {
				last = b.Time
			}
			data = append(data, x)
			rows = append(rows, []any{x.Topic, x.Share, x.Schemas, words.YesOrNo(x.Contract), words.OrDash(x.Registry), len(x.Wanted), words.TimeOrDash(last)})
		}
		return o.Print(data, "TOPIC\tSHARE\tSCHEMAS\tCONTRACT\tREGISTRY\tNOT COPIED\tLAST BREAK", rows)
	})
}

func listSubjects(ctx context.Context, o *cli.Operator, group string) error {
	if err := checkGroup(ctx, o, group); err != nil {
		return err
	}
	all, level, err := schemas.OfGroup(ctx, o.Client, group)
	if err != nil {
		return err
	}
	type row struct {
		Subject       string `json:"subject"`
		Versions      int    `json:"versions"`
		Deleted       int    `json:"deleted"`
		Compatibility string `json:"compatibility"`
	}
	data, rows := []row{}, [][]any{}
	for _, s := range all {
		live := len(schemas.Live(s))
		r := row{s.GetName(), live, len(s.GetVersions()) - live, cmp.Or(s.GetLevel(), level)}
		data, rows = append(data, r), append(rows, []any{r.Subject, r.Versions, r.Deleted, r.Compatibility})
	}
	return o.Print(data, "SUBJECT\tVERSIONS\tDELETED\tCOMPATIBILITY", rows)
}
