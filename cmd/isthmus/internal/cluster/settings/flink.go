package settings

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/text/printable"
)

// flinkTypes has the Avro types whose name alone tells how Flink reads them.
var flinkTypes = map[string]string{
	"boolean": "BOOLEAN", "int": "INT", "long": "BIGINT", "float": "FLOAT", "double": "DOUBLE", "bytes": "BYTES", "string": "STRING",
	"date": "DATE", "time-millis": "TIME(3)", "timestamp-millis": "TIMESTAMP(3)",
}

// maxColumns keeps the page short.
const maxColumns = 50

// flinkTable returns the statement for a sheet that has Kafka's settings. Flink SQL reads only Avro with a registry.
func (c Connection) flinkTable(s *sheet) string {
	var options strings.Builder
	write := func(prefix string, pairs ...[2]string) {
		for _, p := range pairs {
			fmt.Fprintf(&options, "  '%s%s' = '%s',\n", prefix, p[0], strings.ReplaceAll(p[1], "'", "''"))
		}
	}
	write("", [2]string{"connector", "kafka"}, [2]string{"topic", c.Topic})
	write("properties.", s.pairs...)
	columns, format := "payload STRING", "raw"
	if c.Format == schema.Avro {
		columns, format = c.flinkColumns(s), "avro-confluent"
		ofKafka := len(s.pairs)
		c.secureRegistry(s)
		write("avro-confluent.", [2]string{"url", printable.Line(c.Registry)})
		write("avro-confluent.properties.", s.pairs[ofKafka:]...)
		if c.Writes {
			write("avro-confluent.", [2]string{"schema", "SCHEMA"})
			s.note("Fill in SCHEMA, which isthmus schema show prints with --text.")
		}
	}
	return fmt.Sprintf("CREATE TABLE events (%s) WITH (\n%s  'format' = '%s'\n);", columns, &options, format)
}

func (c Connection) flinkColumns(s *sheet) string {
	var columns []string
	for _, f := range c.Fields {
		plain := strings.TrimSuffix(strings.TrimPrefix(f.GetType(), "null or "), " or null")
		kind := flinkTypes[plain]
		if kind == "" || strings.Contains(f.GetPath(), ".") || len(columns) == maxColumns {
			continue
		}
		if c.Writes && plain == f.GetType() { // a writer's columns must equal its schema
			kind += " NOT NULL"
		}
		columns = append(columns, "`"+strings.ReplaceAll(printable.Line(f.GetPath()), "`", "``")+"` "+kind)
	}
	if len(columns) < max(1, len(c.Fields)) {
		s.note("Not every field has a column here. The topic's page lists the fields: add those that you need.")
	}
	return cmp.Or(strings.Join(columns, ", "), "COLUMNS")
}
