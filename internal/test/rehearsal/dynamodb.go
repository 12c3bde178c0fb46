//go:build e2e && linux

package rehearsal

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/isthmusdata/isthmus/iam/standin"
)

// accountsHost begins the name under which SDKs call DynamoDB if they know the table's account.
var accountsHost = regexp.MustCompile(`^\d{12}\.ddb\.`)

// usualHost returns the name that a service has for all accounts.
func usualHost(host string) string { return accountsHost.ReplaceAllString(host, "dynamodb.") }

func isDynamoDB(host string) bool { return strings.HasPrefix(usualHost(host), "dynamodb.") }

// tables is what the world adds to moto's DynamoDB.
type tables struct {
	mu      sync.Mutex // moto doesn't check a condition and write in one step
	entries int        // writes with data that have succeeded
}

// serveTable passes a request for a table of the state to moto, if the policies of the caller, the table and the endpoint allow it.
func (w *World) serveTable(rw http.ResponseWriter, r *http.Request, through *standin.Endpoint) {
	refuse := func(code string, err error) {
		rw.WriteHeader(http.StatusBadRequest)
		answer(rw, map[string]string{"__type": code, "message": err.Error()}, nil)
	}
	var request attributes
	body, err := io.ReadAll(r.Body)
	if err := errors.Join(err, json.Unmarshal(body, &request)); err != nil {
		refuse("ValidationException", err)
		return
	}
	table := w.current().find("dynamodb_table", "arn", request.text("TableName"))
	if table.missing() || table.text("region") != regionOf(r.Host) {
		refuse("ResourceNotFoundException", fmt.Errorf("%s has no table with the ARN %s", r.Host, request.text("TableName")))
		return
	}
	_, action, _ := strings.Cut(r.Header.Get("X-Amz-Target"), ".")
	doc, err := optionalPolicy(w.policyOf(table))
	if err == nil {
		err = w.aws.DecideSigned(r, body, standin.Request{Action: "dynamodb:" + action, Resource: table.text("arn"), Policy: doc, Through: through})
	}
	if err != nil {
		refuse("AccessDeniedException", err)
		return
	}
	r.Body = io.NopCloser(bytes.NewReader(body))
	proxy := w.moto.proxy(table.account)
	proxy.ErrorHandler = func(rw http.ResponseWriter, _ *http.Request, _ error) { rw.WriteHeader(http.StatusBadGateway) } // a hedged write is cancelled
	proxy.ModifyResponse = func(response *http.Response) error {
		if response.StatusCode == http.StatusOK && request.block("Item").block("data") != nil {
			w.tables.entries++
		}
		return nil
	}
	w.tables.mu.Lock()
	defer w.tables.mu.Unlock()
	proxy.ServeHTTP(rw, r.WithContext(w.t.Context())) // moto goes on if the caller leaves, so the lock must too
}

func (w *World) policyOf(table resource) string {
	return w.current().find("dynamodb_resource_policy", "resource_arn", table.text("arn")).text("policy")
}

// checkTables reports a table that got no entry, and each role of the state that may read or write one but has no need to.
func (w *World) checkTables() (err error) {
	w.tables.mu.Lock()
	defer w.tables.mu.Unlock()
	for _, table := range w.current().all("dynamodb_table") {
		if w.t.Logf("%s has got %d entries", table.address, w.tables.entries); w.tables.entries == 0 {
			err = errors.Join(err, fmt.Errorf("the leader has written no entry to %s", table.address))
		}
		for _, role := range w.current().all("iam_role") {
			for _, action := range []string{"dynamodb:GetItem", "dynamodb:PutItem", "dynamodb:Scan"} {
				allowed := w.decide(role.text("arn"), action, table.text("arn"), w.policyOf(table)) == nil
				if allowed && !slices.Contains([]string{"isthmus-main-node", "isthmus-main-standby", "isthmus-story-recovery"}, role.text("name")) {
					err = errors.Join(err, fmt.Errorf("%s may %s at %s", role.text("arn"), action, table.address))
				}
			}
		}
	}
	return err
}
