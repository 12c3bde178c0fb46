// Package controlpb has the messages between agents and the control plane, and the commands in the control plane's log.
// Run make gen to generate it from the .proto files in this folder.
package controlpb
