package agent

import (
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/agent/internal/schemacopy"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/contract"
	"github.com/isthmusdata/isthmus/internal/schema/contract/contracttest"
	"github.com/isthmusdata/isthmus/internal/wire"
)

func TestAFilterIsToldWhyItHasNoSchema(t *testing.T) {
	var control contracttest.Source
	control.Schemas.Store(int32(1), contracttest.Schema{Wanted: true})
	control.Schemas.Store(int32(2), contracttest.Schema{})
	f := filterSchemas{nil, contract.NewCache(&control, 1<<20), map[string]*schemacopy.Values{}, wire.NewRateLog(slog.New(slog.DiscardHandler), time.Hour)}
	for _, c := range []struct {
		kafka string
		id    int32
		away  bool
		want  string
	}{
		{"", 1, false, "has not been copied"},
		{"", 2, false, "may need an upgrade"},
		{"", 3, false, "<nil>"},
		{"", 3, true, "the agent's log says why"},
		{"old", 1, false, "--source old has no section registry"},
	} {
		control.Away.Store(c.away)
		s, err := f.find(t.Context(), &mirrorpb.Source{Kafka: c.kafka, Topic: "orders"}, schema.Tag{ID: c.id}, time.Now())
		if s != nil || !strings.Contains(fmt.Sprint(err), c.want) || strings.Contains(fmt.Sprint(err), "is away") {
			t.Errorf("%+v: got %v, %v", c, s, err)
		}
	}
}

func TestOnlyARefusedSchemaForAHeaderWithholdsRecords(t *testing.T) {
	f := filterSchemas{log: wire.NewRateLog(slog.New(slog.DiscardHandler), time.Hour)}
	for _, code := range []schema.Code{schema.Conflict, schema.NotPermitted, schema.Unsupported} {
		for _, ofHeader := range []bool{true, false} {
			err := f.refusal(&mirrorpb.Mirror{}, ofHeader, schema.Errorf(code, "refused"))
			if err == nil || errors.Is(err, filter.ErrHeaderSchemas) != (ofHeader && code == schema.Conflict) {
				t.Errorf("code %d, for a header %t: got %v", code, ofHeader, err)
			}
		}
	}
}
