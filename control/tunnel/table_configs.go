package tunnel

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// These topic configs are the settings of the topic's table, and not among its overrides. A request that leaves them out, or deletes
// them, changes nothing: tools that don't know them would otherwise delete rows that only the table still has.
const (
	tableFormat    = "isthmus.table.format"
	tableFreshness = "isthmus.table.freshness.ms"
	tableRetention = "isthmus.table.retention.ms"
	tableLayout    = "isthmus.table.layout"

	noTable = "none" // the format that deletes a table
)

// takeTableConfigs removes the configs of a table from a topic's overrides, and returns them.
func takeTableConfigs(overrides map[string]string) map[string]string {
	taken := map[string]string{}
	for _, key := range []string{tableFormat, tableFreshness, tableRetention, tableLayout} {
		if value, ok := overrides[key]; ok {
			taken[key] = value
			delete(overrides, key)
		}
	}
	return taken
}

// tableChange returns what configs do to the table of a topic, which need not exist yet. It is nil if they change nothing. A table costs the
// share's owner money and one of a limited number, so a grant for the topic isn't enough.
func tableChange(s *control.State, who access.Caller, tp topic.Topic, configs map[string]string) (*controlpb.ChangeTableRequest, *fault) {
	change, f := parseTableChange(s, tp, configs)
	if change != nil && !who.Open && !s.Rights(who).Decides(tp.Share) {
		return nil, &fault{kafka.PolicyViolation, "changing a table needs admin, or own for the share of the topic: ask its owner to run isthmus table"}
	}
	return change, f
}

func parseTableChange(s *control.State, tp topic.Topic, configs map[string]string) (*controlpb.ChangeTableRequest, *fault) {
	have, change := s.TableOf(tp.ID), &controlpb.ChangeTableRequest{Topic: tp.Name}
	format, formatted := configs[tableFormat]
	switch none := strings.EqualFold(strings.TrimSpace(format), noTable); {
	case len(configs) == 0, none && have == nil:
		return nil, nil
	case none:
		change.Change = &controlpb.ChangeTableRequest_Delete{Delete: true}
		return change, nil
	case have == nil && !formatted:
		return nil, &fault{kafka.InvalidConfig, fmt.Sprintf("topic %s has no table: set %s too", tp.Name, tableFormat)}
	}
	settings := table.Settings{Freshness: table.DefaultFreshness}
	if have != nil {
		settings = have.GetSettings().Decode()
	}
	before := settings
	if err := parseTableConfigs(&settings, configs); err != nil {
		return nil, &fault{kafka.InvalidConfig, err.Error()}
	}
	if settings.Format == before.Format && settings.Freshness == before.Freshness && settings.Retention == before.Retention &&
		cmp.Or(settings.Layout, table.Classic) == cmp.Or(before.Layout, table.Classic) {
		return nil, nil
	}
	encoded := controlpb.EncodeTableSettings(&settings)
	if change.Change = (&controlpb.ChangeTableRequest_Create{Create: encoded}); have != nil {
		change.Change = &controlpb.ChangeTableRequest_Alter{Alter: encoded}
	}
	if code, why := s.CheckTable(tp, encoded); code != 0 {
		return nil, &fault{code, why}
	}
	return change, nil
}

func parseTableConfigs(s *table.Settings, configs map[string]string) (err error) {
	if text, ok := configs[tableFormat]; ok {
		if s.Format, err = table.ParseFormat(text); err != nil {
			return fmt.Errorf("%s: %w, or %s", tableFormat, err, noTable)
		}
		if s.Format == table.Raw {
			s.Columns = nil
		}
	}
	if text, ok := configs[tableLayout]; ok {
		if s.Layout, err = table.ParseLayout(text); err != nil {
			return fmt.Errorf("%s: %w", tableLayout, err)
		}
	}
	if text, ok := configs[tableFreshness]; ok {
		ms, err := units.Milliseconds(text)
		if err != nil || (ms != s.Freshness.Milliseconds() && (ms < table.MinFreshness.Milliseconds() || ms > table.MaxFreshness.Milliseconds())) {
			return fmt.Errorf("%s: use a minute to a day, such as 300000 or 5m", tableFreshness)
		}
		s.Freshness = time.Duration(ms) * time.Millisecond
	}
	if text, ok := configs[tableRetention]; ok {
		if n, err := strconv.ParseUint(strings.TrimSpace(text), 10, 64); err == nil && n > 0 {
			text = strings.TrimSpace(text) + "ms"
		}
		if s.Retention, err = table.ParseRetention(text); err != nil {
			return fmt.Errorf("%s: %w", tableRetention, err)
		}
	}
	return nil
}

// changeTable proposes a result of tableChange.
func (t *Tunnel) changeTable(ctx context.Context, c *call, change *controlpb.ChangeTableRequest) (*fault, error) {
	if change == nil {
		return nil, nil
	}
	uuid := randomID()
	results, err := t.proposeAs(ctx, c, &controlpb.Command{Op: &controlpb.Command_Tables{Tables: &controlpb.TablesCommand{
		Op: &controlpb.TablesCommand_Change{Change: change}, Identity: c.who.Name(), Uuid: uuid[:],
	}}})
	if err != nil {
		return nil, fmt.Errorf("change the table of topic %s: %w", change.GetTopic(), err)
	}
	return faultOf(results[0]), nil
}

// tableConfigs returns the configs of a table, which may be nil.
func tableConfigs(t *controlpb.Table) []configValue {
	if t == nil {
		return nil
	}
	of := func(name string, kind topic.ConfigType, value, otherwise, doc string) configValue {
		v := configValue{&topic.ConfigKey{Name: name, Type: kind, Default: otherwise, Doc: doc}, value, kmsg.ConfigSourceDynamicTopicConfig}
		if value == otherwise {
			v.source = kmsg.ConfigSourceDefaultConfig
		}
		return v
	}
	s, ms := t.GetSettings(), func(n int64) string { return strconv.FormatInt(n, 10) }
	usual := table.Standard
	if s.GetLayout() == "" { // nobody has set it, so tools that compare a topic with their files must see no override after an upgrade
		usual = table.Classic
	}
	return []configValue{
		of(tableFormat, topic.TypeString, s.GetFormat(), noTable, "How values become the columns of the topic's Iceberg table: raw, json or registry. none deletes the table."),
		of(tableFreshness, topic.TypeLong, ms(s.GetFreshnessMs()), ms(table.DefaultFreshness.Milliseconds()), "How long a record may wait for its row."),
		of(tableLayout, topic.TypeString, cmp.Or(s.GetLayout(), table.Classic), usual, "The names and types of the table's new columns: standard, nested or classic."),
		of(tableRetention, topic.TypeLong, ms(s.GetRetentionMs()), "0", "How long rows stay, even if the topic no longer has them. 0 is as long as the topic, and -1 forever."),
	}
}
