// Package columns turns the values of records into the columns of a table.
//
// Each top-level field gets a column when it first has a value. Objects and lists become JSON text. A column's type then changes only
// from int to long and from float to double, because Iceberg allows nothing else.
//
// No record is refused. If all its fields fit, its kafka_value becomes null. Otherwise it is a misfit: the fields that fit fill their
// columns, kafka_value keeps the whole value, and kafka_error has the first reason.
package columns
