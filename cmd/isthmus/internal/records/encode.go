package records

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"unicode/utf8"

	"github.com/tidwall/gjson"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/formats"
)

// encoder converts keys or values from JSON to a schema's format.
type encoder struct {
	key    bool
	id     int32
	schema *formats.Schema
}

// encoders reads the schemas that the options name.
func (p *Produce) encoders(ctx context.Context) (all []encoder, _ error) {
	r, err := p.Brokers.Registry()
	if err != nil {
		return nil, err
	}
	defer r.Close()
	for i, version := range []int32{p.Input.KeySchema, p.Input.Schema} {
		if version == 0 {
			continue
		}
		e := encoder{key: i == 0}
		subject := schema.SubjectOf(p.Topic, e.key)
		if e.schema, e.id, err = r.ByVersion(ctx, subject, version); schema.CodeOf(err).Status() == http.StatusNotFound {
			err = fmt.Errorf("%w (isthmus schema show %s lists its versions, and isthmus schema add adds one)", err, subject)
		}
		if err != nil {
			return nil, fmt.Errorf("read the schema %s: %w", subject, err)
		}
		all = append(all, e)
	}
	return all, nil
}

// encode leaves null as it is.
func (e encoder) encode(r *kgo.Record) error {
	data, header := sideOf(r, e.key)
	if *data == nil {
		return nil
	}
	payload, err := e.schema.FromJSON(*data)
	if err != nil && e.key { // keys that are strings come without quotes
		if quoted, unfit := e.schema.FromJSON(appendQuoted(nil, string(*data))); unfit == nil && utf8.Valid(*data) {
			payload, err = quoted, nil
		} else {
			return fmt.Errorf("its key doesn't fit the schema: %w", err)
		}
	}
	if err != nil {
		return fmt.Errorf("its value doesn't fit the schema: %w", err)
	}
	*data = append(schema.AppendID(nil, e.id), payload...)
	r.Headers = slices.DeleteFunc(r.Headers, func(h kgo.RecordHeader) bool { return h.Key == header }) // readers would prefer it to the id
	return nil
}

// takeDecoded gives a record what consume -o json has decoded, where the input is to be encoded again.
func (i Input) takeDecoded(raw []byte, r *kgo.Record) {
	for at, version := range []int32{i.KeySchema, i.Schema} {
		if version == 0 {
			continue
		}
		if found := gjson.GetBytes(raw, decodedNames[at]); found.Exists() {
			data, _ := sideOf(r, at == 0)
			*data = []byte(found.Raw)
		}
	}
}
