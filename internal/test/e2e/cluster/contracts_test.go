//go:build e2e

package cluster

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/record/recordtest"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

func TestRecordsNameTheirSchemas(t *testing.T) {
	t.Parallel()
	l := startSmallCluster(t)
	t.Run("readers get them", func(t *testing.T) { l.in(t).notedForReaders() })
	t.Run("a contract checks them", func(t *testing.T) { l.in(t).checkedByContract() })
	t.Run("of an outside registry", func(t *testing.T) { l.in(t).outsideIDsUnderContract() })
	t.Run("beyond the budget", func(t *testing.T) { l.in(t).notedBeyondBudget() })
}

// registeredByProd registers a schema as a client of prod-1 would.
func (l *testCluster) registeredByProd(subject, kind, text string) *schemapb.Schema {
	l.t.Helper()
	got, err := l.running("prod-1").control().SubmitSchema(l.ctx, &controlpb.SubmitSchemaRequest{
		Action: controlpb.SchemaAction_SCHEMA_ACTION_REGISTER, Subject: subject, Bundle: &schemapb.Bundle{Schema: &schemapb.Schema{Type: kind, Text: text}},
	})
	l.must(err)
	return got.GetBundle().GetSchema()
}

func withSchemaID(id int32, payload string) string { return string(schema.AppendID(nil, id)) + payload }

func guidHeader(s *schemapb.Schema, indexes string) []kgo.RecordHeader {
	return []kgo.RecordHeader{{Key: schema.ValueHeader, Value: []byte("\x01" + string(s.GetGuid()) + indexes)}}
}

func (l *testCluster) analyticsSees(s *schemapb.Schema) bool {
	_, err := l.running("analytics-1").control().FindSchema(l.ctx, &controlpb.FindSchemaRequest{Id: s.GetId()})
	if schema.CodeOf(err) != schema.NoSchema {
		l.must(err)
	}
	return err == nil
}

func (l *testCluster) notedForReaders() {
	l.create("noted", 1)
	key, value, header := l.registeredByProd("a", schema.Avro, `"int"`), l.registeredByProd("b", schema.Avro, `"long"`), l.registeredByProd("c", schema.Avro, `"bytes"`)
	if slices.ContainsFunc([]*schemapb.Schema{key, value, header}, l.analyticsSees) {
		l.t.Fatal("analytics sees a schema that no topic has")
	}
	l.produce(l.client("prod", kgo.ProducerBatchCompression(kgo.GzipCompression())),
		&kgo.Record{Topic: "noted", Key: []byte(withSchemaID(key.GetId(), "")), Value: []byte(withSchemaID(value.GetId(), strings.Repeat("x", 300_000)))},
		&kgo.Record{Topic: "noted", Value: []byte{0}, Headers: guidHeader(header, "")})
	for _, s := range []*schemapb.Schema{key, value, header} {
		if !l.analyticsSees(s) {
			l.t.Errorf("analytics doesn't see %s", s.GetText())
		}
	}
}

// refusesValue checks the code and the message.
func (l *testCluster) refusesValue(topic, value string, want *kerr.Error, words string) {
	l.t.Helper()
	p := l.dial("prod-1").produce(9, topic, recordtest.Batch(recordtest.Options{Values: []string{value}}))[0]
	if p.ErrorCode != want.Code || !strings.Contains(said(p.ErrorMessage), words) {
		l.t.Errorf("%q: code %d, %q; want %d with %q", value, p.ErrorCode, said(p.ErrorMessage), want.Code, words)
	}
}

// awaitContract waits for prod-1, which may use a topic's config for another second.
func (l *testCluster) awaitContract(topic string) {
	l.must(l.dialControl().AlterTopicSchemas(l.ctx, &controlpb.AlterTopicSchemasRequest{Topic: topic, Contract: new(true)}))
	c := l.dial("prod-1")
	eventually.True(l.t, "the contract applies", func() bool {
		return c.produce(9, topic, recordtest.Batch(recordtest.Options{Size: 1}))[0].ErrorCode == kerr.InvalidRecord.Code
	})
}

func (l *testCluster) checkedByContract() {
	producer := l.client("prod")
	for _, c := range []struct{ kind, text, indexes, valid, invalid string }{
		{schema.Avro, `"string"`, "", "\x04ok", "\x08ok"},
		{schema.Protobuf, `syntax = "proto3"; message M { string s = 1; }`, "\x00", "\x0a\x02ok", "\x0a\x08ok"},
		{schema.JSON, `{"type":"string"}`, "", `"ok"`, "7"},
	} {
		name := "bound-" + c.kind
		l.create(name, 1)
		s, ofKeys := l.registeredByProd(name+"-value", c.kind, c.text), l.registeredByProd(name+"-key", schema.Avro, `"null"`)
		l.awaitContract(name)
		invalid := withSchemaID(s.GetId(), c.indexes+c.invalid)
		if err := producer.ProduceSync(l.ctx, texts(name, invalid)...).FirstErr(); !errors.Is(err, kerr.InvalidRecord) {
			l.t.Errorf("%s: an invalid value gets %v", c.kind, err)
		}
		l.produce(producer, texts(name, withSchemaID(s.GetId(), c.indexes+c.valid))[0], &kgo.Record{Topic: name},
			&kgo.Record{Topic: name, Value: []byte(c.valid), Headers: guidHeader(s, c.indexes)})
		l.refusesValue(name, invalid, kerr.InvalidRecord, "record 0 breaks the contract")
		l.refusesValue(name, withSchemaID(ofKeys.GetId(), ""), kerr.InvalidRecord, "doesn't have for values")

		l.must(l.dialControl().AlterTopicSchemas(l.ctx, &controlpb.AlterTopicSchemasRequest{Topic: name, Contract: new(false)}))
		l.produce(producer, texts(name, invalid)...)
	}
}

func (l *testCluster) outsideIDsUnderContract() {
	l.create("outside", 1)
	l.must(l.dialControl().AlterTopicSchemas(l.ctx, &controlpb.AlterTopicSchemasRequest{Topic: "outside", Registry: new("corp"), RegistryGroup: "prod", Import: true}))
	l.awaitContract("outside")
	l.refusesValue("outside", withSchemaID(7, "\x01"), kerr.InvalidRecord, "isthmus schema import corp")
	control := l.running("prod-1").control()
	found, err := control.ListTopicSchemas(l.ctx, &controlpb.ListTopicSchemasRequest{Topic: "outside"})
	l.must(err)
	l.must(control.CopySchema(l.ctx, &controlpb.CopySchemaRequest{
		TopicId: found[0].GetTopicId(), Registry: "corp", OutsideId: 7, Bundle: &schemapb.Bundle{Schema: &schemapb.Schema{Type: schema.Avro, Text: `"boolean"`}},
	}))
	l.produce(l.client("prod"), texts("outside", withSchemaID(7, "\x01"))...)
}

// notedBeyondBudget: an idempotent producer goes on after the refusal, and the refused record never appears.
func (l *testCluster) notedBeyondBudget() {
	l.create("full", 1)
	value, producer := withSchemaID(l.registeredByProd("d", schema.Avro, `"float"`).GetId(), "1234"), l.client("prod")
	l.must(l.dialControl().PutGroup(l.ctx, client.AgentGroup{Name: "prod", Budgets: client.Budgets{SchemaBytes: new(int64(1))}}))
	l.refusesValue("full", value, kerr.PolicyViolation, "--schema-bytes")
	for _, next := range []string{"first", "second"} {
		if err := producer.ProduceSync(l.ctx, texts("full", value)...).FirstErr(); !errors.Is(err, kerr.PolicyViolation) {
			l.t.Errorf("got %v", err)
		}
		l.produce(producer, texts("full", next)...)
	}
	if got := values(l.read("full", 2)); !slices.Equal(got, []string{"first", "second"}) {
		l.t.Errorf("read %q", got)
	}
}
