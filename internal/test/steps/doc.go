// Package steps tests the table and the script behind make check and make nightly. It contains only tests.
package steps
