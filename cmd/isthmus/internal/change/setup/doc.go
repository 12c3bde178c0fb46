// Package setup is the dialogue of commands that create something at a cloud. It shows a plan of package cloudsetup, asks, and then
// applies or prints the plan.
package setup
