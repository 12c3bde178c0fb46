package cloudpolicy

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/internal/text/shell"
)

// Google is what limits a role in a bucket of Google Cloud Storage. The bucket must have uniform bucket-level access.
type Google struct {
	Roles   map[string]GoogleRole   `json:"roles"`          // by id, for: gcloud iam roles create ID --file
	Bucket  GooglePolicy            `json:"bucketPolicy"`   // for: gcloud storage buckets set-iam-policy
	Folders map[string]GooglePolicy `json:"managedFolders"` // by name, for: gcloud storage managed-folders set-iam-policy

	project, bucket, member, place string
}

// GoogleConditions is how many bindings with different conditions a policy can have for one role and member.
const GoogleConditions = 20

// GoogleRole is a custom role.
type GoogleRole struct {
	Title       string   `json:"title"`
	Description string   `json:"description"`
	Stage       string   `json:"stage"`
	Permissions []string `json:"includedPermissions"`
}

// GooglePolicy is an IAM policy.
type GooglePolicy struct {
	Version  int             `json:"version"`
	Bindings []GoogleBinding `json:"bindings"`
}

// GoogleBinding gives a role to members.
type GoogleBinding struct {
	Role      string           `json:"role"`
	Members   []string         `json:"members"`
	Condition *GoogleCondition `json:"condition,omitempty"`

	id   string // of the role, which Role contains
	part string // tells it from other bindings of the role
}

// GoogleCondition restricts a binding, in CEL.
type GoogleCondition struct {
	Title      string `json:"title"`
	Expression string `json:"expression"`
}

// NewGoogle returns the custom roles and bindings of a role.
func NewGoogle(s Spec) (Google, error) {
	if strings.HasSuffix(s.Member, ".gserviceaccount.com") && !strings.Contains(s.Member, ":") {
		s.Member = "serviceAccount:" + s.Member
	}
	err := s.validate(
		check{"bucket", s.Layout.Bucket, googleBucket, "acme-stream"},
		check{"project", s.Project, googleProject, "acme-prod"},
		check{"member", s.Member, googleMember, "serviceAccount:agent@acme-prod.iam.gserviceaccount.com"},
	)
	if err != nil {
		return Google{}, err
	}
	if s.ByFolder && s.Role == iam.Control {
		return Google{}, policy.Faults{{Field: "by-folder", Reason: "is for the roles of a share: leave it out with --role control"}}
	}
	if s.ByFolder && s.Role == iam.Table {
		return Google{}, policy.Faults{{Field: "by-folder", Reason: "is not for the role table, whose conditions have the ends of its grants"}}
	}
	g := Google{
		Roles: map[string]GoogleRole{}, Bucket: GooglePolicy{Version: 3, Bindings: []GoogleBinding{}}, Folders: map[string]GooglePolicy{},
		project: s.Project, bucket: s.Layout.Bucket, member: s.Member, place: label(s.place()...),
	}
	if s.Role == iam.Table {
		return g.readTables(s.grants()[0].in)
	}
	for _, grant := range s.grants() {
		b := g.bind(grant.name, googlePermissions(grant))
		if !s.ByFolder {
			b.Condition = &GoogleCondition{Title: "isthmus " + grant.name, Expression: g.expression(grant.in)}
			g.Bucket.Bindings = append(g.Bucket.Bindings, b)
		}
		for _, a := range grant.in {
			if grant.allows(list) {
				g.bindFolder(a, g.bind("list", []string{"storage.objects.list"}))
			}
			if s.ByFolder {
				g.bindFolder(a, b)
			}
		}
	}
	return g, nil
}

// readTables adds a binding for each area, because a condition can have only a few operators. The role can't list: that would need managed
// folders, which can't stand for a prefix of topics. Engines find a table's files in its metadata.
func (g Google) readTables(areas []area) (Google, error) {
	if len(areas) > GoogleConditions {
		return Google{}, fmt.Errorf("%d grants need a condition each, but Google allows %d: grant a prefix of topics, or the whole share", len(areas), GoogleConditions)
	}
	for i, a := range areas {
		b := g.bind("table", []string{"storage.objects.get"})
		b.Condition = &GoogleCondition{Title: "isthmus table", Expression: g.expression([]area{a})}
		if !a.until.IsZero() {
			b.Condition.Expression += fmt.Sprintf(" && request.time < timestamp(%q)", a.until.UTC().Format(time.RFC3339))
		}
		b.part = "_" + strconv.Itoa(i+1)
		g.Bucket.Bindings = append(g.Bucket.Bindings, b)
	}
	return g, nil
}

// bindFolder adds a binding to the managed folder of an area. The only area of one key is the canary, which is alone in its folder.
func (g Google) bindFolder(a area, b GoogleBinding) {
	folder := a.prefix
	if a.key != "" {
		folder = path.Dir(a.key) + "/"
	}
	g.Folders[folder] = GooglePolicy{Version: 1, Bindings: append(g.Folders[folder].Bindings, b)}
}

// googlePermissions returns what a grant needs for objects. An upload in parts needs no more than one request does.
func googlePermissions(g grant) (names []string) {
	for _, p := range []struct {
		operation
		name string
	}{{create, "storage.objects.create"}, {remove, "storage.objects.delete"}, {read, "storage.objects.get"}} {
		if g.allows(p.operation) {
			names = append(names, p.name)
		}
	}
	return names
}

// BucketName returns the name of the bucket.
func (g Google) BucketName() string { return g.bucket }

// bind defines a custom role, and returns a binding of it.
func (g Google) bind(name string, permissions []string) GoogleBinding {
	id := "isthmus_" + strings.ReplaceAll(name, "-", "_")
	g.Roles[id] = GoogleRole{"isthmus " + name, "Objects of isthmus, limited by its bindings", "GA", permissions}
	return GoogleBinding{Role: "projects/" + g.project + "/roles/" + id, Members: []string{g.member}, id: id}
}

// expression is true for objects in one of the areas. IAM knows neither regular expressions nor contains() here, so
// extract finds a folder.
func (g Google) expression(areas []area) string {
	var texts []string
	for _, a := range areas {
		texts = append(texts, a.googleObjects(g.bucket))
	}
	text := strings.Join(texts, " || ")
	if len(texts) > 1 {
		text = "(" + text + ")"
	}
	return `resource.type == "storage.googleapis.com/Object" && ` + text
}

// Commands returns a script with the Steps.
func (g Google) Commands() string { return script(g.Steps()) }

// Steps returns commands of gcloud, for a script with Functions. They add to what the bucket has, and can be repeated. Those for the role
// table replace the member's earlier bindings of that role, which have the grants of their time.
func (g Google) Steps() string {
	var b strings.Builder
	fmt.Fprintf(&b, "ROLES=$(gcloud iam roles list --project=%s --format='value(name.basename())')\n", g.project)
	for _, id := range slices.Sorted(maps.Keys(g.Roles)) {
		role := g.Roles[id]
		fmt.Fprintf(&b, "has \"$ROLES\" %s ||\n  gcloud iam roles create %[1]s --project=%s --title=%s --description=%s --stage=%s --permissions=%s\n",
			id, g.project, shell.Quote(role.Title), shell.Quote(role.Description), role.Stage, strings.Join(role.Permissions, ","))
	}
	if all := g.Bucket.Bindings; len(all) > 0 && all[0].part != "" {
		fmt.Fprintf(&b, "BOUND=$(gcloud storage buckets get-iam-policy gs://%s %s)\n", g.bucket, GoogleBindings)
		fmt.Fprintf(&b, "if has \"$BOUND\" %s,%s; then\n  gcloud storage buckets remove-iam-policy-binding gs://%s --member=%[2]s --role=%[1]s --all\nfi\n",
			all[0].Role, g.member, g.bucket)
	}
	for _, binding := range g.Bucket.Bindings {
		fmt.Fprintf(&b, "patiently gcloud storage buckets add-iam-policy-binding gs://%s --member=%s --role=%s \\\n  --condition=%s\n",
			g.bucket, g.member, binding.Role, shell.Quote("title="+binding.Condition.Title+",expression="+binding.Condition.Expression))
	}
	for _, folder := range slices.Sorted(maps.Keys(g.Folders)) {
		url := "gs://" + g.bucket + "/" + folder
		fmt.Fprintf(&b, "SAID=$(gcloud storage managed-folders create %s 2>&1) ||\n  case $SAID in *'HTTPError 409'* | *'subject of a conflict'*) ;; *) fail \"$SAID\" ;; esac\n", url)
		for _, binding := range g.Folders[folder].Bindings {
			fmt.Fprintf(&b, "patiently gcloud storage managed-folders add-iam-policy-binding %s --member=%s --role=%s --condition=None\n", url, g.member, binding.Role)
		}
	}
	return b.String()
}

// GoogleBindings are the flags with which get-iam-policy prints a line ROLE,MEMBER for each member of each binding.
const GoogleBindings = "--flatten='bindings[].members' --format='csv[no-heading](bindings.role,bindings.members)'"
