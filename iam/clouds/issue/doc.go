// Package issue gets short-lived tokens that allow one role at one share, and nothing else. They are made from the credentials of this
// process, which need all permissions that the tokens have.
//
//	Google  a Credential Access Boundary limits an access token to the keys and requests that the role needs
//	Azure   a shared access signature allows the requests that the role needs, in the whole container. So a container with objects of
//	        anybody else gets none
//
// Tokens are valid for an hour at most. Google's expire with the token that they are derived from, which a metadata server gives out
// until five minutes before it expires.
package issue
