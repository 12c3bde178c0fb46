// Package schemapb has the messages for schemas that agents, parsers and the control plane share.
package schemapb
