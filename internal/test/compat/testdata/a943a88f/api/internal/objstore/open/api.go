package open

import auth "cloud.google.com/go/auth"
import azcore "github.com/Azure/azure-sdk-for-go/sdk/azcore"
import aws "github.com/aws/aws-sdk-go-v2/aws"
import azurestore "github.com/isthmusdata/isthmus/internal/objstore/azurestore"

type Access struct {
	Region      string
	Owner       string
	KMSKey      string
	Credentials aws.CredentialsProvider
	Google      auth.TokenProvider
	Azure       azcore.TokenCredential
	SAS         azurestore.SAS
}
