// Package identity authenticates agents and operators by what their platform gives them: an AWS role,
// a Google service account, an Azure identity or a certificate. They need no other secret.
//
// A Source creates a proof on the client's side. An Authenticator verifies it on the server's side and
// returns the identity as Proven. Match decides which identities a binding matches. Other packages
// decide what an identity may do.
//
//	aws-sigv4    The client signs a GetCallerIdentity call and does not send it. The server builds the same
//	             call, adds the signature, and asks STS who signed it.
//	aws-oidc     STS issues a token for this cluster only. The server verifies it with the keys of
//	             configured issuers.
//	google-oidc  Google issues a token for this login only: its audience has a hash of nonce and claim.
//	azure-oidc   Azure issues a token for an app that represents the control plane.
//	mtls         The client has a certificate with one SPIFFE URI. The proof is the TLS handshake.
//
// Promises, each with its tests:
//
//   - A proof is valid once, for one server, one nonce and one claim. A proof by aws-oidc contains nonce
//     and claim only if the caller may tag tokens, but can also be used only once.
//     A token of Azure is the exception: it works for every login at this server until it expires.
//   - A client chooses only five fields of a request to STS, each with a fixed format: no host, header,
//     action or body.
//   - Responses from STS and issuers have a maximum size and must have exactly the expected format.
//   - Session names have no effect, because everybody who assumes a role can choose them.
//   - Memory and waiting calls are limited. Calls to STS have rate limits for each source and each access
//     key, which are checked before the call. Forged tokens don't count against the limits for valid ones.
//
// The caller must make sure that the challenge's nonce is its own and was not used before.
//
// Errors are *Error. They have a class (ErrRefused, ErrUnavailable, ErrClock, ErrMalformed, ErrLimited)
// and advice for people.
package identity
