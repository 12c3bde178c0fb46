// Package remote has the code that the HTTP-based stores share: connections, bodies, the time that a request may
// take, repeated requests, and the classes of errors that don't depend on the server's answer.
//
// It promises:
//
//	no copies   a body is sent from the caller's slices, and nothing reads them after Release
//	certain     a write without an answer has an unknown outcome if anything of it was sent, otherwise it wasn't carried out
//	prompt      a request ends as soon as the caller's context does
package remote
