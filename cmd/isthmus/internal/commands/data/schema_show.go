package data

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/schemas"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/formats"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
)

// shownSchema is the result of schema show.
type shownSchema struct {
	*topicSchemas
	Subject       string         `json:"subject"`
	Group         string         `json:"group,omitempty"`
	Compatibility string         `json:"compatibility,omitempty"` // empty: the default
	ReadOnly      bool           `json:"read_only"`
	Versions      []shownVersion `json:"versions"`
	URLs          []registryURL  `json:"urls"`
	Version       int32          `json:"version,omitempty"`
	ID            int32          `json:"id,omitempty"`
	Type          string         `json:"type,omitempty"`
	Record        string         `json:"record,omitempty"`
	Fields        []shownField   `json:"fields"`
	Text          string         `json:"text,omitempty"`
	Imports       []shownImport  `json:"imports,omitempty"`
}

type shownVersion struct {
	Version   int32 `json:"version,omitempty"` // 0: the topic has the schema, but the subject doesn't
	ID        int32 `json:"id"`
	OutsideID int32 `json:"outside_id,omitempty"`
	Deleted   bool  `json:"deleted"`
}

type shownField struct {
	Path   string `json:"path"`
	Type   string `json:"type"`
	Number int32  `json:"number,omitempty"`
	Doc    string `json:"doc,omitempty"`
}

type shownImport struct {
	Name string `json:"name"`
	ID   int32  `json:"id"`
	Text string `json:"text"`
}

type registryURL struct {
	Group string `json:"group"`
	URL   string `json:"url"`
}

func newSchemaShow() *cobra.Command {
	var (
		which   subjectFlags
		version versionFlag
		id      int32
		text    bool
	)
	cmd := &cobra.Command{
		Use: "show TOPIC", Aliases: []string{"describe"}, Short: "Show a topic's fields, versions and breaks, and the URL for clients", Args: cobra.ExactArgs(1),
		Long: `show describes the latest schema of a topic's values. A break is a change that running readers may not survive. A schema without a
version came with records whose producer has registered it under another subject.`,
		Example: "  isthmus schema show orders\n  isthmus schema show orders --version 2 --text > order.avsc\n  isthmus schema show common.proto --group prod",
	}
	which.add(cmd, func(f *pflag.FlagSet) {
		f.Var(&version, "version", "version to show; default: the latest")
		f.Int32Var(&id, "id", 0, "id of the schema to show, as records have it")
		f.BoolVar(&text, "text", false, "print only the schema's text")
	})
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		if version != 0 && id != 0 {
			return cli.UsageError(errors.New("give --version or --id, not both"))
		}
		subject, t, err := which.find(ctx, o, args[0], true)
		if err != nil {
			return err
		}
		s := &shownSchema{Subject: subject.Name, Group: subject.Group, Versions: []shownVersion{}, URLs: []registryURL{}, Fields: []shownField{}}
		if t != nil && len(t.GetTopicId()) == 0 {
			return s.printListed(o, t, text || s.ofKeys() || version > 0 || id != 0)
		}
		if err := s.readVersions(ctx, o, subject, t); err != nil {
			return err
		}
		switch s.choose(int32(version), id); {
		case s.ID != 0:
			if err = s.readSchema(ctx, o, subject); s.ID == t.GetLatest() && !s.ofKeys() {
				s.Fields = []shownField{}
				s.setFields(t.GetFields()) // of a filtered mirror, only those that pass
			}
		case version > 0 || id != 0:
			err = fmt.Errorf("subject %s has no such schema: leave out --version and --id to see all", subject)
		case text || (t == nil && len(s.Versions) == 0 && s.Compatibility == ""):
			err = fmt.Errorf("subject %s has no schema (isthmus schema add adds one)", subject)
		}
		if err != nil {
			return err
		}
		if text && !o.JSON {
			return s.printText(cmd.OutOrStdout(), o)
		}
		if err := s.readURLs(ctx, o, t); err != nil {
			return err
		}
		return s.print(o, t)
	})
}

func (s *shownSchema) ofKeys() bool {
	_, key := schema.TopicOf(s.Subject)
	return key
}

// readVersions puts the schemas without a version first, so that the last one is the latest.
func (s *shownSchema) readVersions(ctx context.Context, o *cli.Operator, subject schemas.Subject, t *controlpb.TopicSchemas) error {
	found, err := subject.Read(ctx, o.Client)
	if err != nil {
		return err
	}
	if s.Compatibility, s.ReadOnly = found.GetLevel(), found.GetReadOnly(); t != nil {
		s.topicSchemas = topicSchemasOf(t)
	}
	for _, e := range t.GetSchemas() {
		same := func(v *controlpb.SubjectVersion) bool {
			return v.GetId() == e.GetId() && v.GetOutsideId() == e.GetOutsideId()
		}
		if e.GetKey() == s.ofKeys() && !slices.ContainsFunc(found.GetVersions(), same) {
			s.Versions = append(s.Versions, shownVersion{ID: e.GetId(), OutsideID: e.GetOutsideId()})
		}
	}
	for _, v := range found.GetVersions() {
		s.Versions = append(s.Versions, shownVersion{v.GetVersion(), v.GetId(), v.GetOutsideId(), v.GetDeleted()})
	}
	return nil
}

func (s *shownSchema) choose(version, id int32) {
	for _, v := range s.Versions {
		chosen := !v.Deleted
		if version > 0 {
			chosen = v.Version == version
		} else if id != 0 {
			chosen = v.ID == id || v.OutsideID == id
		}
		if chosen {
			s.Version, s.ID = v.Version, v.ID
		}
	}
}

func (s *shownSchema) readSchema(ctx context.Context, o *cli.Operator, subject schemas.Subject) error {
	b, err := subject.Schema(ctx, o.Client, s.ID)
	if err != nil {
		return err
	}
	parsed, err := formats.Parse(b)
	if err != nil {
		return fmt.Errorf("schema %d: %w", s.ID, err)
	}
	s.Type, s.Record, s.Text = parsed.Type(), parsed.Record(), b.GetSchema().GetText()
	s.setFields(parsed.Fields())
	names := map[int32]string{}
	for _, part := range append(slices.Clone(b.GetImports()), b.GetSchema()) {
		for _, ref := range part.GetReferences() {
			names[ref.GetId()] = ref.GetName()
		}
	}
	for _, part := range b.GetImports() {
		s.Imports = append(s.Imports, shownImport{names[part.GetId()], part.GetId(), part.GetText()})
	}
	return nil
}

func (s *shownSchema) setFields(all []*schemapb.Field) {
	for _, f := range all {
		s.Fields = append(s.Fields, shownField{f.GetPath(), f.GetType(), f.GetNumber(), f.GetDoc()})
	}
}

// readURLs finds the listeners that the caller may know about, of the groups that may use the subject.
func (s *shownSchema) readURLs(ctx context.Context, o *cli.Operator, t *controlpb.TopicSchemas) error {
	rights, err := o.Client.Rights(ctx)
	if err != nil {
		return err
	}
	uses, groups := map[string]bool{s.Group: true}, rights.Member
	if rights.SeesAll() {
		groups = []string{""}
	}
	if t != nil {
		access, err := o.Client.Access(ctx, client.AccessQuery{Topic: t.GetTopic()})
		if err != nil {
			return err
		}
		for _, a := range access.Groups {
			uses[a.Group] = uses[a.Group] || a.Allowed
		}
	}
	for _, group := range groups {
		users, err := o.Client.Users(ctx, group)
		if err != nil {
			return err
		}
		for _, l := range users.Listeners {
			if uses[l.Group] && len(l.Addresses) > 0 {
				s.URLs = append(s.URLs, registryURL{l.Group, schemas.URL(l.Addresses[0], l.TLS, t.GetRegistry())})
			}
		}
	}
	return nil
}

// printText escapes the text only for a terminal, because a file must give the same id again.
func (s *shownSchema) printText(out io.Writer, o *cli.Operator) error {
	if cli.IsTerminal(out) {
		out, s.Text = o.Out, strings.TrimSuffix(s.Text, "\n")+"\n"
	}
	_, err := io.WriteString(out, s.Text)
	if len(s.Imports) > 0 {
		o.Note("it refers to %s, which --output json prints too", words.Plural(int64(len(s.Imports)), "other schema"))
	}
	return err
}

// printListed is for somebody who only finds the topic in the listings.
func (s *shownSchema) printListed(o *cli.Operator, t *controlpb.TopicSchemas, wantsMore bool) error {
	limit := fmt.Sprintf("without a grant, you see only the latest fields of the values of topic %s (isthmus find %[1]s says how to ask for one)", t.GetTopic())
	if wantsMore {
		return errors.New(limit)
	}
	o.Note("%s", limit)
	s.setFields(t.GetFields())
	data := map[string]any{"topic": t.GetTopic(), "share": t.GetShare(), "type": t.GetType(), "record": t.GetRecord(), "fields": s.Fields}
	return o.Print(data, fieldsHeading, s.fieldRows())
}

const fieldsHeading = "FIELD\tTYPE\tDOC"

func (s *shownSchema) fieldRows() (rows [][]any) {
	for _, f := range s.Fields {
		rows = append(rows, []any{f.Path, f.Type, words.OrDash(strings.Join(strings.Fields(f.Doc), " "))})
	}
	return rows
}

func (s *shownSchema) summary(t *controlpb.TopicSchemas) [][]any {
	about := textIf(s.Version > 0, fmt.Sprintf("version %d, ", s.Version)) + fmt.Sprintf("id %d, %s %s", s.ID, s.Type, s.Record)
	if s.ID == 0 && t.GetAwaitsSchema() {
		about = "none yet: a filtered mirror gets a schema with the first record that names it"
	} else if s.ID == 0 {
		about = "none (isthmus schema add adds one)"
	}
	wanted, missing := wantedIDs(t, s.ofKeys(), false), wantedIDs(t, s.ofKeys(), true)
	lines := setLines(
		"subject", s.Subject+textIf(s.ReadOnly, " (read-only)"), "group", s.Group, "schema", strings.TrimSpace(about),
		"keys", textIf(!s.ofKeys() && slices.ContainsFunc(t.GetSchemas(), (*controlpb.TopicSchema).GetKey), "have schemas too, which --key shows"),
		"compatibility", cmp.Or(s.Compatibility, fmt.Sprintf("%s, unless the topic's owner or the writing group has another default", schema.DefaultLevel)),
		"contract", textIf(t != nil, words.YesOrNo(t.GetContract())), "fields", textIf(t.GetListFields(), "listed"),
		"registry", schemas.Registry(t), "fault", t.GetRegistryFault(),
		"wanted ids", textIf(wanted != "", wanted+" (not copied yet)"),
		"missing ids", textIf(missing != "", missing+" (the registry lacks them, or they may not leave it)"),
		"url", textIf(len(s.URLs) == 0, schemas.URL("YOUR-AGENTS:9092", true, t.GetRegistry())+" (http without TLS)"),
	)
	for _, u := range s.URLs {
		lines = append(lines, []any{"url", u.URL + " (group " + u.Group + ")"})
	}
	return lines
}

func (s *shownSchema) print(o *cli.Operator, t *controlpb.TopicSchemas) error {
	err := o.Print(s, "", s.summary(t))
	table := func(heading string, rows [][]any) {
		if err == nil && !o.JSON && len(rows) > 0 {
			err = o.Print(nil, "\n"+heading, rows)
		}
	}
	var versions, breaks [][]any
	for _, v := range s.Versions {
		number := words.OrDash(textIf(v.Version > 0, fmt.Sprint(v.Version))) + textIf(v.Deleted, " (deleted)")
		versions = append(versions, []any{number, fmt.Sprint(v.ID) + textIf(v.OutsideID > 0, fmt.Sprintf(", or %d at the registry", v.OutsideID))})
	}
	for _, b := range topicSchemasOf(t).Breaks {
		for _, change := range b.Changes {
			breaks = append(breaks, []any{words.TimeOrDash(b.Time), b.ID, textIf(b.Key, "in keys: ") + change, words.OrDash(b.Reason)})
		}
	}
	table(fieldsHeading, s.fieldRows())
	table("VERSION\tID", versions)
	table("BREAK\tID\tCHANGE\tREASON", breaks)
	return err
}
