// Package columns turns the values of records into the columns of a table.
//
// Each field gets a column when it first has a value, or when a schema names it. Later values are converted to its type, and a column of
// numbers gets a wider type if it needs one. A value that is not in its field's column makes its row a misfit.
//
// No record is refused, and no value changes without a trace. A row is in one of three states:
//
//	exact    the columns have all of the value, and kafka_value is null
//	kept     a column has only the nearest value, or a field has no column by design: kafka_value has the whole value
//	misfit   as kept, and kafka_error has the first reason why the value doesn't fit
package columns
