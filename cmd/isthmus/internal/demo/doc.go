// Package demo shows isthmus at work between two accounts, in one process.
//
// Agents of group prod produce in one account, agents of group analytics fetch in another. An S3 and an STS in this process
// stand in for those of AWS and enforce the policies that isthmus iam policy prints. A producer and a consumer of game events
// run against the agents. Sign-ups reach analytics through a filtered mirror, without their email addresses. A thief who has the
// credentials of the agents of both accounts tries what those credentials must not allow. A page on loopback
// shows all of it, kills agents, and revokes the access of group analytics. It is the first page of a console.
//
// The demo fails if an acknowledged event is lost, duplicated or reordered, if an email address arrives, or if an attempt of the thief
// succeeds.
package demo
