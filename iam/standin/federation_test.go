package standin_test

import (
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sts"
)

// TestIdentitiesOfOtherClouds: each account decides which tenants of Azure it accepts tokens of, and for which audiences. Google needs no
// identity provider, and its tokens have the authorized party where others have the audience.
func TestIdentitiesOfOtherClouds(t *testing.T) {
	const tenant, object, app = "0b0f7a5c-3c1e-4d52-9a5e-6d3f0a1b2c3d", "5e2d1c0b-9a88-4776-9655-443322110000", "api://isthmus/aws"
	const issuer = "sts.windows.net/" + tenant + "/"
	w := newFixture(t)
	w.IdentityProvider(data, "https://"+issuer, app)
	role := func(account, principal, condition string) string {
		return w.Role(account, "r", document(t, `{"Effect":"Allow","Action":"sts:AssumeRoleWithWebIdentity","Principal":{"Federated":"`+principal+`"},
			"Condition":{"StringEquals":{`+condition+`}}}`), document(t, mayAll))
	}
	assume := func(role, token string) error {
		_, err := w.sts(aws.Credentials{}).AssumeRoleWithWebIdentity(t.Context(), &sts.AssumeRoleWithWebIdentityInput{
			RoleArn: aws.String(role), RoleSessionName: aws.String("g-1"), WebIdentityToken: aws.String(token),
		})
		return err
	}
	google := w.GoogleToken("42", "a@b.iam.gserviceaccount.com", "sts.amazonaws.com")
	azure := w.AzureToken(tenant, object, app)

	r := role(data, "accounts.google.com", `"accounts.google.com:sub":"42","accounts.google.com:oaud":"sts.amazonaws.com","accounts.google.com:aud":"42"`)
	if err := assume(r, google); err != nil {
		t.Error(err)
	}
	mustCode(t, assume(r, azure), "AccessDenied")
	mustCode(t, assume(r, w.GoogleToken("43", "a@b.iam.gserviceaccount.com", "sts.amazonaws.com")), "AccessDenied")
	mustCode(t, assume(role(data, "accounts.google.com", `"accounts.google.com:aud":"sts.amazonaws.com"`), google), "AccessDenied")

	r = role(data, "arn:aws:iam::"+data+":oidc-provider/"+issuer, `"`+issuer+`:sub":"`+object+`","`+issuer+`:aud":"`+app+`"`)
	if err := assume(r, azure); err != nil {
		t.Error(err)
	}
	mustCode(t, assume(r, google), "AccessDenied")
	mustCode(t, assume(r, w.AzureToken(tenant, object, "api://isthmus")), "InvalidIdentityToken")
	mustCode(t, assume(r, w.AzureToken(object, object, app)), "InvalidIdentityToken")
	mustCode(t, assume(role(prod, "arn:aws:iam::"+data+":oidc-provider/"+issuer, `"`+issuer+`:sub":"`+object+`"`), azure), "InvalidIdentityToken")
	w.clock.move(25 * time.Hour)
	mustCode(t, assume(r, azure), "ExpiredTokenException")
}
