package cloudsetup

import (
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/internal/clouds/cloudpolicy"
)

// azureExchange is the audience that Azure writes into its tokens for policy.AzureAudience.
const azureExchange = "fb60f99c-7a34-4190-8149-302f77469936"

// googleAgents plans the service account of an invited project's agents.
func googleAgents(offer client.Offer, email string) *Plan {
	project := offer.Invitation.Account.ID
	name, _, _ := strings.Cut(email, "@")
	p := &Plan{Where: "your project " + project, Creates: []string{"service account " + name + ", which has no permissions. You may act as it"}}
	var s script
	s.serviceAccount(project, email, "isthmus: agents of group "+offer.Invitation.Grant.Group)
	s.line(`ME=$(gcloud config get-value account)`)
	s.line(`case $ME in *.gserviceaccount.com) ME=serviceAccount:$ME ;; *) ME=user:$ME ;; esac`)
	s.line(`gcloud iam service-accounts add-iam-policy-binding %s --project %s --role roles/iam.serviceAccountTokenCreator --member "$ME"`, email, project)
	var t resources
	t.serviceAccount(project, name, "isthmus: agents of group "+offer.Invitation.Grant.Group)
	t.add(label(name), "variable \"LABEL_user\" {\ndescription = \"Who runs isthmus join, such as user:ada@example.com\"\ntype = string\n}")
	t.add(label(name), "resource \"google_service_account_iam_member\" \"LABEL\" {\nservice_account_id = google_service_account.LABEL.name\n"+
		"role = \"roles/iam.serviceAccountTokenCreator\"\nmember = var.LABEL_user\n}")
	p.script, p.terraform = s.String(), t.String()
	p.byScript("gcloud", client.ShareRole{})
	return p
}

func (s *script) serviceAccount(project, email, description string) {
	name, _, _ := strings.Cut(email, "@")
	s.line("gcloud services enable iam.googleapis.com iamcredentials.googleapis.com sts.googleapis.com --project %s", project)
	s.line("gcloud iam service-accounts describe %s --project %s >/dev/null 2>&1 ||", email, project)
	s.line("  gcloud iam service-accounts create %s --project %s --description %s", name, project, description)
	// A new service account can take a minute to become visible.
	s.line("for _ in 1 2 3 4 5 6 7 8 9 10 11 12; do gcloud iam service-accounts describe %s --project %s >/dev/null 2>&1 && break; sleep 5; done", email, project)
}

func (r *resources) serviceAccount(project, name, description string) {
	r.add(label(name), "resource \"google_service_account\" \"LABEL\" {\nproject = %s\naccount_id = %s\ndescription = %s\n}", project, name, description)
}

// googleBucketRole plans a service account in the bucket's project. Agents outside Google Cloud come through a workload identity pool of
// their own, because all providers of a pool can claim its subjects.
func googleBucketRole(f client.BucketRoleFacts, o Options, l policy.Layout, who []agent) (*Plan, error) {
	if o.Project == "" {
		return waiting("The role at the bucket is a service account: name its project with --project."), nil
	}
	// A table role also trusts the catalog. Service accounts need no pool, so they may come in addition to one other identity.
	first := max(slices.IndexFunc(who, func(a agent) bool { return a.cloud != client.CloudGoogle }), 0)
	more := slices.Delete(slices.Clone(who), first, first+1)
	if slices.ContainsFunc(more, func(a agent) bool { return a.cloud != client.CloudGoogle || f.Access != string(iam.Table) }) {
		return waiting("The agents have several identities: create the service account with isthmus iam policy --cloud gcp, and name it with --bucket-role."), nil
	}
	a, name := who[first], "isthmus-"+f.Access+"-"+digest(purpose(f))
	email := name + "@" + o.Project + ".iam.gserviceaccount.com"
	permissions, err := cloudpolicy.NewGoogle(cloudpolicy.Spec{Role: iam.Role(f.Access), Layout: l, Tables: f.Tables, Project: o.Project, Member: "serviceAccount:" + email})
	if err != nil {
		return nil, fmt.Errorf("write the permissions of %s: %w", email, err)
	}
	p := &Plan{Where: "your project " + o.Project, Creates: []string{fmt.Sprintf("service account %s, which only %s may use", name, describe(who))}}
	var s script
	var t resources
	s.serviceAccount(o.Project, email, purpose(f))
	s.WriteString(permissions.Commands())
	t.serviceAccount(o.Project, name, purpose(f))
	t.WriteString("\n" + strings.ReplaceAll(permissions.HCL(), `"serviceAccount:`+email+`"`, "google_service_account."+label(name)+".member"))
	const trust = "resource \"google_service_account_iam_member\" \"LABEL\" {\nservice_account_id = google_service_account.LABEL.name\nrole = \"roles/iam.workloadIdentityUser\"\nmember = "
	const bind = "gcloud iam service-accounts add-iam-policy-binding %s --project %s --role roles/iam.workloadIdentityUser --member "
	for _, other := range more {
		s.line(bind+"%s", email, o.Project, "serviceAccount:"+other.name)
		t.add(label(name), strings.Replace(trust, "LABEL", "LABEL_"+digest(other.name), 1)+"%s\n}", "serviceAccount:"+other.name)
	}
	if a.cloud == client.CloudGoogle {
		s.line(bind+"%s", email, o.Project, "serviceAccount:"+a.name)
		s.line("ROLE=%s", email)
		t.add(label(name), trust+"%s\n}", "serviceAccount:"+a.name)
		p.Role = client.ShareRole{Group: f.Group, Role: f.Access, ARN: email}
		p.script, p.terraform = s.String(), t.String()
		p.byScript("gcloud", p.Role)
		return p, nil
	}
	kind, member := "principal", "/subject/"+a.name
	if a.cloud == client.CloudAWS {
		partition := strings.Split(a.name, ":")[1]
		kind, member = "principalSet", "/attribute.aws_role/arn:"+partition+":sts::"+a.account+":assumed-role/"+RoleName(a.name)
	}
	pool := name + "-" + digest(a.cloud, a.account)[:4]
	s.pool(o.Project, pool, a)
	s.line(bind+`%s"$POOL"%s`, email, o.Project, kind+"://iam.googleapis.com/", member)
	s.line(`ROLE=%s"$POOL"/providers/agents`, email+",//iam.googleapis.com/")
	t.pool(label(name), o.Project, pool, a)
	t.add(label(name), trust+"join(\"\", [%s, google_iam_workload_identity_pool.LABEL.name, %s])\n}", kind+"://iam.googleapis.com/", member)
	p.Creates = append(p.Creates, "workload identity pool "+pool+" for "+a.account)
	p.script, p.terraform = s.String(), t.String()
	p.registers(f, label(name), `"${google_service_account.`+label(name)+`.email},//iam.googleapis.com/${google_iam_workload_identity_pool_provider.`+label(name)+`.name}"`)
	p.byScript("gcloud", client.ShareRole{Group: f.Group, Role: f.Access})
	return p, nil
}

// pool creates a workload identity pool for the account of an agent, and sets POOL to its name.
func (s *script) pool(project, pool string, a agent) {
	const pools, where = "gcloud iam workload-identity-pools", " --project %s --location global"
	s.line(pools+" describe %s"+where+" >/dev/null 2>&1 ||", pool, project)
	s.line("  "+pools+" create %s"+where, pool, project)
	s.line(pools+" providers describe agents --workload-identity-pool %s"+where+" >/dev/null 2>&1 ||", pool, project)
	if a.cloud == client.CloudAWS {
		s.line("  "+pools+" providers create-aws agents --workload-identity-pool %s"+where+" --account-id %s", pool, project, a.account)
	} else {
		s.line("  "+pools+" providers create-oidc agents --workload-identity-pool %s"+where+" --issuer-uri %s --allowed-audiences %s --attribute-mapping google.subject=assertion.sub",
			pool, project, azureIssuer(a.account), azureExchange)
	}
	s.line("POOL=$("+pools+" describe %s"+where+" --format 'value(name)')", pool, project)
}

func (r *resources) pool(label, project, pool string, a agent) {
	r.add(label, "resource \"google_iam_workload_identity_pool\" \"LABEL\" {\nproject = %s\nworkload_identity_pool_id = %s\n}", project, pool)
	const provider = "resource \"google_iam_workload_identity_pool_provider\" \"LABEL\" {\nproject = %s\n" +
		"workload_identity_pool_id = google_iam_workload_identity_pool.LABEL.workload_identity_pool_id\nworkload_identity_pool_provider_id = \"agents\"\n"
	if a.cloud == client.CloudAWS {
		r.add(label, provider+"\naws {\naccount_id = %s\n}\n}", project, a.account)
		return
	}
	r.add(label, provider+"attribute_mapping = { \"google.subject\" = \"assertion.sub\" }\n\noidc {\nissuer_uri = %s\nallowed_audiences = [%s]\n}\n}", project, azureIssuer(a.account), azureExchange)
}
