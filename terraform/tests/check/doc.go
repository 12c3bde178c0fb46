// Package check reads the modules and examples as text.
//
// It checks that the modules follow the rules of common security scanners, that every variable and output is described,
// typed and validated, and that each README lists the current inputs and outputs. CHECK_WRITE=1 go test writes those
// lists.
package check
