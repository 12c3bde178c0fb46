// Package assume assumes an identity at Google or Azure, without any secret, from each of the clouds.
//
// The identity is a service account of Google, or an application or managed identity of Azure. It must trust the identity that
// this process has at its own cloud, its home. The package gets a proof of the latter and exchanges it:
//
//	home     for gs://                                               for azblob://
//	AWS      a signed call of STS, through an identity provider      a token of STS
//	Google   the machine's credentials, which may impersonate        a token of the machine's service account
//	Azure    a token, through an identity provider                   a token, or the managed identity itself
//	a file   a token of any issuer, through an identity provider     a token of any issuer
//
// A token of Azure is that of a pod's service account, or else of the machine's managed identity.
//
// Package creds keeps the access tokens and renews them in the background, so its promises and metrics hold here, too. Errors
// have its classes. They name the missing trust, and the command that creates it.
package assume
