// Package registry is the part of the state that holds schemas and subjects, and knows which schemas each topic has. It parses nothing
// (I4): package schemacheck parses a schema before its command is logged.
//
// A text is a stored schema. A holder is a topic, or a group with subjects of its own. A caller that sees a holder sees the holder's texts,
// and all texts that they refer to. A text is stored once, and stays while it has a holder (I18). A payer is the group whose budget a text
// counts against, or the share if a person added the text. Each payer pays for each of its texts in full, so no budget reveals which texts
// other payers have.
//
// Stored messages are immutable, and answers share memory with them.
package registry
