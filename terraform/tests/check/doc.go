// Package check tests the Terraform modules and examples as text.
//
// It checks that the modules have the settings that security scanners look for, that every variable and output is
// described, typed and validated, and that the tables in the modules' READMEs are current. CHECK_WRITE=1 go test
// rewrites those tables.
package check
