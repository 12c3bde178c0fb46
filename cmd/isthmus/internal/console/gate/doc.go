// Package gate is everything around the pages of the console: who gets in, and what browsers may do.
//
// There are two ways in. Local serves the operator on whose machine it runs, after a link that works once. SignOn serves people at a
// control node, after single sign-on with OpenID Connect. Both give the pages a client that calls the control plane as that person, so
// the control plane makes every decision about rights. No page is served without a login.
//
// Protect refuses what other sites can make a browser send. Both ways in use it. They answer the paths below /auth/ themselves.
package gate
