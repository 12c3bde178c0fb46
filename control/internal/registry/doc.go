// Package registry is the part of the state that holds schemas, subjects, and what each topic has of them. It parses nothing (I4): package
// schemacheck does that before a command is logged.
//
// A holder is a topic, or a group with subjects of its own. Whoever sees a holder sees its texts, and all that they refer to. A text is
// stored once, and stays while it has a holder (I18). A payer is a group, or a share for what people add. Each payer pays for each of its
// texts in full, so no budget reveals what others have.
//
// Stored messages are immutable, and answers share memory with them.
package registry
