// Package schema has what all parts of the schema registry share: ids, subjects, levels, limits and errors. It parses no schema; package
// formats does.
package schema
