//go:build e2e

package e2e

import (
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// fillNested makes a table whose nested columns evolve between its commits: a struct gains a member, a decimal gains digits, and whole
// numbers are followed by fractions. Its first commit has rows of ten days, and a row without a timestamp.
func (l *lake) fillNested() {
	const topic = "shop.nested"
	l.isthmus("topic", "create", topic, "--partitions", "1", "--config", "retention.ms=-1")
	var first []*kgo.Record
	for day := range int64(10) {
		value := fmt.Sprintf(`{"total": 1.25, "after": {"customer": {"id": %d}, "price": 10}, "lines": [{"sku": "a"}, null], "stock": {"4711": 5}}`, day)
		first = append(first, &kgo.Record{Topic: topic, Timestamp: time.UnixMilli(day*(24*time.Hour).Milliseconds() - 1), Value: []byte(value)})
	}
	write(l.t, l.prod, first...)
	l.isthmus("table", "create", topic, "--format", "json", "--layout", "nested", "--column", "total=decimal(6,2)", "--freshness", "1s")
	l.awaitRows(topic, 10)
	write(l.t, l.prod, &kgo.Record{Topic: topic, Value: []byte(`{"total": 2.75, "after": {"price": 10.5}, "lines": [{"sku": "b"}], "stock": {"4711": 6}}`)})
	l.awaitRows(topic, 11)
	l.isthmus("table", "schema", topic, "total=decimal(12,2)")
	write(l.t, l.prod, &kgo.Record{
		Topic: topic, Value: []byte(`{"total": 12345678.25, "after": {"customer": {"id": 11, "name": "Åsa"}, "price": 0.25}, "lines": [{"n": 2, "sku": "c"}], "stock": {"4711": 7}}`),
	})
	l.awaitRows(topic, 12)
}

// nestedQuery returns the query for nestedRows, given the expressions for a member of the first line, and for a key of the stock.
func nestedQuery(table, sku, stock string) string {
	return fmt.Sprintf("SELECT kafka_offset, after.customer.id, after.customer.name, CAST(after.price * 100 AS integer), CAST(total * 100 AS integer), %s, %s "+
		"FROM %s WHERE kafka_offset >= 9", sku, stock, table)
}

var nestedRows = []string{"10 <nil> <nil> 1050 275 b 6", "11 11 Åsa 25 1234567825 c 7", "9 9 <nil> 1000 125 a 5"}

func (l *lake) checkNested() {
	l.eachEngine("structs, lists and maps whose types evolve", func(e *engine) error {
		table := fmt.Sprintf(e.table, "shop_nested")
		switch e.name {
		case "pyiceberg":
			return e.expect(`[[r["kafka_offset"], (c := r["after"]["customer"] or {}).get("id"), c.get("name"), int(r["after"]["price"] * 100), int(r["total"] * 100),
				r["lines"][0]["sku"], dict(r["stock"])["4711"]] for r in `+table+`.scan(row_filter="kafka_offset >= 9").to_arrow().to_pylist()]`, nestedRows...)
		case "spark":
			return e.expect(nestedQuery(table, "lines[0].sku", "stock['4711']"), nestedRows...)
		}
		return e.expect(nestedQuery(table, "lines[1].sku", "stock['4711']"), nestedRows...)
	})
}

// checkHistory reads snapshots and manifests with PyIceberg, and with Iceberg's Java library in Spark.
func (l *lake) checkHistory() {
	l.isthmus("topic", "trim", "shop.nested", "--to", "11", "--yes")
	l.awaitRows("shop.nested", 1)
	l.eachEngine("", func(e *engine) error {
		table := fmt.Sprintf(e.table, "shop_nested")
		if e.name == "pyiceberg" {
			return e.expect(`[[len((t := `+table+`).specs()), sum(f["record_count"] for f in t.inspect.entries().column("data_file").to_pylist())]]`, "1 12")
		} else if e.name != "spark" {
			return nil
		}
		first, err := e.rows("SELECT snapshot_id FROM " + table + ".snapshots WHERE parent_id IS NULL")
		if err != nil || len(first) != 1 {
			return fmt.Errorf("the first snapshot: %q, %w", first, err)
		}
		since := fmt.Sprintf(" WITH ('start-snapshot-id' = '%s')", first[0])
		return e.expectAll(map[string][]string{
			"SELECT count(*) FROM " + table + " VERSION AS OF " + first[0]:                                      {"10"},
			"SELECT kafka_offset FROM " + table + since:                                                         {"10", "11"},
			"SELECT _change_type, count(*) FROM " + table + ".changes GROUP BY 1":                               {"DELETE 11", "INSERT 12"},
			"SELECT sum(data_file.record_count) FROM " + table + ".entries WHERE status = 2":                    {"11"},
			"SELECT sum(record_count), min(readable_metrics.kafka_offset.lower_bound) FROM " + table + ".files": {"1 11"},
		})
	})
}

func (e *engine) expectAll(wants map[string][]string) (err error) {
	for query, want := range wants {
		err = errors.Join(err, e.expect(query, want...))
	}
	return err
}
