// Package standin has servers for tests that behave like Google Cloud Storage and Azure Blob Storage. They keep objects in
// memory, and allow requests by the policies that package cloudpolicy writes. Package iam/standin does the same for AWS.
//
// The servers ask for the permissions that the clouds' documentation names for each request. They know the requests that
// the stores of isthmus send: Google's JSON API, and the REST API of Azure with the account in the path.
//
// A member is any named identity that can get permissions. Admit assigns a bearer token to a member, and the token ""
// stands for requests without one. Stores send tokens over TLS only, so Listen serves a stand-in with TLS. Processes get
// their tokens from the stand-in itself: Environment returns the variables that tell them how.
//
//	google := standin.NewGoogle()
//	google.AddBucket("acme")
//	err := google.Allow("agent", policy) // from cloudpolicy.NewGoogle
//	server, err := standin.Listen(google, t.TempDir())
//	defer server.Close()
//	variables, err := google.Environment(server, "agent")
//	url := "gs://acme?" + server.Options()
package standin
