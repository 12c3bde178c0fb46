package cloudsetup

import (
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/clouds/cloudpolicy"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/internal/text/shell"
)

// azureExchange is the audience that Azure writes into its tokens for policy.AzureAudience.
const azureExchange = "fb60f99c-7a34-4190-8149-302f77469936"

// newCloudScript begins a script for gcloud or az.
func newCloudScript() *script {
	s := &script{}
	s.WriteString(cloudpolicy.Functions)
	return s
}

// googleAgents plans the service account of an invited project's agents.
func googleAgents(offer client.Offer, email string) *Plan {
	project := offer.Invitation.Account.ID
	name, _, _ := strings.Cut(email, "@")
	p := &Plan{Where: "your project " + project, Creates: []string{"service account " + name + ", which has no permissions. You may act as it"}}
	p.Summary = "the service account " + name + " in " + project
	s := newCloudScript()
	s.serviceAccount(project, email, "isthmus: agents of group "+offer.Invitation.Grant.Group)
	s.line(`ME=$(gcloud config get-value account)`)
	s.line(`case $ME in *.gserviceaccount.com) ME=serviceAccount:$ME ;; *) ME=user:$ME ;; esac`)
	s.line(`patiently gcloud iam service-accounts add-iam-policy-binding %s --project %s --role roles/iam.serviceAccountTokenCreator --member "$ME" --condition None`, email, project)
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
	s.line("ACCOUNTS=$(gcloud iam service-accounts list --project %s --format 'value(email)')", project)
	s.line(`has "$ACCOUNTS" %s || gcloud iam service-accounts create %s --project %s --description %s`, email, name, project, description)
}

func (r *resources) serviceAccount(project, name, description string) {
	r.add(label(name), "resource \"google_service_account\" \"LABEL\" {\nproject = %s\naccount_id = %s\ndescription = %s\n}", project, name, description)
}

// googleBucketRole plans a service account in the bucket's project. Agents outside Google Cloud come through a workload identity pool of
// their own, because all providers of a pool can claim its subjects.
func googleBucketRole(f client.BucketRoleFacts, o Options, l policy.Layout, who []agent) (*Plan, error) {
	if o.Project == "" {
		return lacking("The role at the bucket is a service account: name its project with --project."), nil
	}
	// A table role also trusts the catalog. Service accounts need no pool, so they may come in addition to one other identity.
	outside := slices.DeleteFunc(slices.Clone(who), func(a agent) bool { return a.cloud == client.CloudGoogle })
	var skipped []string
	if len(outside) > 1 && keepsTrust(f, o) {
		skipped = []string{noNewTrust(describe(outside), "A share can name the pool of only one identity outside Google Cloud.")}
		who, outside = slices.DeleteFunc(slices.Clone(who), func(a agent) bool { return a.cloud != client.CloudGoogle }), nil
	}
	if len(outside) > 1 || (len(who) > 1 && f.Access != string(iam.Table)) {
		return waiting("The agents have several identities: create the service account with isthmus iam policy --cloud gcp, and name it with --bucket-role."), nil
	}
	name := googleRoleName(f, l)
	email := name + "@" + o.Project + ".iam.gserviceaccount.com"
	if have := f.Role().ARN; f.Access == string(iam.Table) && have != "" && have != email { // which would keep its access beside a new one
		return lacking("The share names the service account %s, which isthmus has not created in the project %s: name its --project, "+
			"or give it the permissions that isthmus iam policy --cloud gcp --role table prints.", have, o.Project), nil
	}
	permissions, err := cloudpolicy.NewGoogle(cloudpolicy.Spec{Role: iam.Role(f.Access), Layout: l, Tables: f.Tables, Project: o.Project, Member: "serviceAccount:" + email})
	if err != nil {
		return nil, fmt.Errorf("write the permissions of %s: %w", email, err)
	}
	p := &Plan{Where: "your project " + o.Project, Creates: []string{"service account " + name + ", " + usedBy(f, o, who)}, skipped: skipped}
	s, t := newCloudScript(), resourcesFor(f, o)
	s.serviceAccount(o.Project, email, purpose(f))
	t.serviceAccount(o.Project, name, purpose(f))
	t.WriteString("\n" + strings.ReplaceAll(permissions.HCL(), `"serviceAccount:`+email+`"`, "google_service_account."+label(name)+".member"))
	const trust = "resource \"google_service_account_iam_member\" \"LABEL\" {\nservice_account_id = google_service_account.LABEL.name\nrole = \"" + mayImpersonate + "\"\nmember = "
	var members []string // as words of the shell
	for i, a := range who {
		if a.cloud == client.CloudGoogle {
			members = append(members, shell.Quote("serviceAccount:"+a.name))
			resource := trust
			if i > 0 || len(outside) > 0 {
				resource = strings.Replace(trust, "LABEL", "LABEL_"+digest(a.name), 1)
			}
			t.add(label(name), resource+"%s\n}", "serviceAccount:"+a.name)
			if !strings.HasSuffix(a.name, "@"+o.Project+".iam.gserviceaccount.com") {
				p.Creates = append(p.Creates, "trust in "+a.name+". "+cloudpolicy.DomainRestriction)
			}
			continue
		}
		kind, member := "principal://iam.googleapis.com/", "/subject/"+a.name
		if a.cloud == client.CloudAWS {
			partition := strings.Split(a.name, ":")[1]
			kind, member = "principalSet://iam.googleapis.com/", "/attribute.aws_role/arn:"+partition+":sts::"+a.account+":assumed-role/"+RoleName(a.name)
		}
		pool := name + "-" + digest(a.cloud, a.account)[:4]
		s.pool(o.Project, pool, a)
		members = append(members, kind+`"$POOL"`+shell.Quote(member))
		t.pool(label(name), o.Project, pool, a)
		t.add(label(name), trust+"join(\"\", [%s, google_iam_workload_identity_pool.LABEL.name, %s])\n}", kind, member)
		p.Creates = append(p.Creates, "workload identity pool "+pool+" for "+a.account)
	}
	// Who loses trust never gets the new permissions, and who gains it never gets the old ones.
	if !keepsTrust(f, o) {
		s.distrustOthers(o.Project, email, members)
	}
	s.WriteString(permissions.Steps())
	for _, member := range members {
		fmt.Fprintf(s, "patiently gcloud iam service-accounts add-iam-policy-binding %s --project %s --role %s --member %s --condition None\n", email, o.Project, mayImpersonate, member)
	}
	s.requireEnabled(o.Project, email) // last, so that enabling it brings back no old access
	role := client.ShareRole{Group: f.Group, Role: f.Access}
	if len(outside) == 0 {
		named := email
		if role.ARN = email; keepsTrust(f, o) && f.Role().ExternalID != "" {
			role.ExternalID = f.Role().ExternalID
			named += "," + role.ExternalID
		}
		s.line("ROLE=%s", named)
		p.Role = role
	} else {
		s.line(`ROLE=%s"$POOL"/providers/agents`, email+",//iam.googleapis.com/")
	}
	p.script, p.terraform = s.String(), t.String()
	if len(outside) > 0 {
		p.registers(f, label(name), `"${google_service_account.`+label(name)+`.email},//iam.googleapis.com/${google_iam_workload_identity_pool_provider.`+label(name)+`.name}"`)
	}
	p.byScript("gcloud", role)
	return p, nil
}

// googleRoleName returns the name of a role's service account. Clusters of one name may share a project, so it depends on where the share
// is. Earlier versions left that out, and a share that names such an account keeps it.
func googleRoleName(f client.BucketRoleFacts, l policy.Layout) string {
	if former := "isthmus-" + f.Access + "-" + digest(purpose(f)); strings.HasPrefix(f.Role().ARN, former+"@") {
		return former
	}
	return "isthmus-" + f.Access + "-" + digest(purpose(f), l.Bucket, l.Prefix)
}

// requireEnabled fails if a service account is disabled. It doesn't enable it, because somebody may have had a reason.
func (s *script) requireEnabled(project, email string) {
	enable, _ := ReopenCommand(email)
	s.line("DISABLED=$(patiently gcloud iam service-accounts describe %s --project %s --format 'value(disabled)')", email, project)
	s.line(`test "$DISABLED" != True || fail %s`, "The service account has its new permissions, but is disabled. Enable it, and run this again: "+enable)
}

const mayImpersonate = "roles/iam.workloadIdentityUser"

// distrustOthers lets nobody but some members impersonate a service account. These are words of the shell.
func (s *script) distrustOthers(project, email string, members []string) {
	s.line("BOUND=$(patiently gcloud iam service-accounts get-iam-policy %s --project %s "+cloudpolicy.GoogleBindings+")", email, project)
	s.line(`for BINDING in $(echo "$BOUND"); do`)
	s.line(`  case $BINDING in`)
	for _, member := range members {
		s.WriteString("    " + mayImpersonate + "," + member + ") ;;\n")
	}
	s.line(`    %s,*) gcloud iam service-accounts remove-iam-policy-binding %s --project %s --role %[1]s --member "${BINDING#*,}" --all ;;`, mayImpersonate, email, project)
	s.line("  esac\ndone")
}

// pool creates a workload identity pool for the account of an agent, and sets POOL to its name.
func (s *script) pool(project, pool string, a agent) {
	const pools, where, ids = "gcloud iam workload-identity-pools", " --project %s --location global", " --format 'value(name.basename())'"
	s.line("POOLS=$("+pools+" list"+where+ids+")", project)
	s.line(`has "$POOLS" %s || `+pools+" create %[1]s"+where, pool, project)
	s.line("PROVIDERS=$(patiently "+pools+" providers list --workload-identity-pool %s"+where+ids+")", pool, project)
	s.line(`has "$PROVIDERS" agents ||`)
	if a.cloud == client.CloudAWS {
		s.line("  patiently "+pools+" providers create-aws agents --workload-identity-pool %s"+where+" --account-id %s", pool, project, a.account)
	} else {
		s.line("  patiently "+pools+" providers create-oidc agents --workload-identity-pool %s"+where+" --issuer-uri %s --allowed-audiences %s --attribute-mapping google.subject=assertion.sub",
			pool, project, azureIssuer(a.account), azureExchange)
	}
	s.line("POOL=$(patiently "+pools+" describe %s"+where+" --format 'value(name)')", pool, project)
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
