//go:build e2e && linux

package rehearsal

import (
	"cmp"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/isthmusdata/isthmus/iam/standin"
)

// single is a listener with one connection.
type single struct{ conn net.Conn }

func (s *single) Addr() net.Addr { return &net.TCPAddr{} }
func (s *single) Close() error   { return nil }

func (s *single) Accept() (conn net.Conn, err error) {
	if conn, s.conn = s.conn, nil; conn == nil {
		return nil, net.ErrClosed
	}
	return conn, nil
}

// serveAWS answers the requests of a connection, which may have come through an endpoint.
func (w *World) serveAWS(conn net.Conn, endpointID string) {
	server := http.Server{ErrorLog: log.New(io.Discard, "", 0), Handler: http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
		w.handler(r, w.current().byID("vpc_endpoint", endpointID)).ServeHTTP(rw, r)
	})}
	_ = server.Serve(&single{tls.Server(conn, &tls.Config{GetCertificate: w.certificate})}) // it returns at once, and the connection goes on
}

var accessKey = regexp.MustCompile(`Credential=(\w+)/`)

// ownerOf returns the account of the profile that has signed a request, or nothing.
func (w *World) ownerOf(r *http.Request) string {
	return w.owners[append(accessKey.FindStringSubmatch(r.Header.Get("Authorization")), "", "")[1]]
}

func (w *World) handler(r *http.Request, endpoint resource) http.Handler {
	if !endpoint.missing() && !serves(endpoint, r.Host) && !hasName(endpoint, r.Host) {
		return http.HandlerFunc(func(rw http.ResponseWriter, _ *http.Request) {
			answer(rw, nil, fmt.Errorf("the endpoint for %s doesn't serve %s", endpoint.text("service_name"), r.Host))
		})
	}
	service, _, _ := strings.Cut(r.Host, ".")
	if service == "iam" {
		w.checkDrift(r)
	}
	if s3Host.MatchString(r.Host) || isDynamoDB(r.Host) || slices.Contains([]string{"sts", "iam", "kms"}, service) {
		var through *standin.Endpoint
		if doc, err := optionalPolicy(endpoint.text("policy")); err != nil {
			w.t.Errorf("%s: %v", endpoint.address, err)
		} else if !endpoint.missing() {
			through = &standin.Endpoint{ID: endpoint.id(), VPC: endpoint.text("vpc_id"), Account: endpoint.account, Policy: doc}
		}
		if isDynamoDB(r.Host) {
			return http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) { w.serveTable(rw, r, through) })
		} else if through == nil {
			return w.aws
		}
		return w.aws.Through(*through)
	}
	if strings.HasSuffix(r.Header.Get("X-Amz-Target"), ".PutLogEvents") {
		return http.HandlerFunc(w.putLogEvents)
	}
	// Only the administrator calls the other services.
	account := w.ownerOf(r)
	_, action, _ := strings.Cut(r.Header.Get("X-Amz-Target"), ".")
	do := map[string]func(string, attributes) (any, error){
		"RunTask": w.runTask, "ListTasks": w.listTasks, "DescribeTasks": w.describeTasks, "StopTask": w.stopTask, "GetLogEvents": w.logEvents,
	}[action]
	return http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
		var request attributes
		if account == "" {
			answer(rw, nil, errors.New("the access key is not that of a profile"))
		} else if service == "ec2" && r.FormValue("Action") == "RebootInstances" { // systemd starts the service again
			result, err := w.stopTask(account, attributes{"task": r.FormValue("InstanceId.1")})
			answer(rw, result, err)
		} else if do == nil {
			w.moto.proxy(account).ServeHTTP(rw, r)
		} else if err := json.NewDecoder(r.Body).Decode(&request); err != nil {
			answer(rw, nil, err)
		} else if err := w.checkRegion(r.Host, account, request); err != nil {
			answer(rw, nil, err)
		} else {
			result, err := do(account, request)
			answer(rw, result, err)
		}
	})
}

func (w *World) runTask(account string, request attributes) (any, error) {
	definition := w.current().all("ecs_task_definition", "family", request.text("taskDefinition")).at(regionOf(request.text("cluster"))).in(account)
	network := request.block("networkConfiguration").block("awsvpcConfiguration")
	if cluster := w.current().find("ecs_cluster", "arn", request.text("cluster")); cluster.account != account {
		return nil, fmt.Errorf("account %s lacks the cluster %s", account, request.text("cluster"))
	}
	if definition.account != account || len(network.texts("subnets")) == 0 || w.current().byID("subnet", network.texts("subnets")[0]).account != account {
		return nil, fmt.Errorf("account %s lacks the definition or the subnets of %v, in that cluster's region", account, request)
	}
	t, command := &task{}, request.block("overrides").block("containerOverrides").texts("command")
	if err := w.launch(t, definition, network.texts("subnets")[0], network.texts("securityGroups"), command); err != nil {
		return nil, err // ECS would start the task, and stop it with this reason
	}
	return map[string]any{"tasks": []any{map[string]string{"taskArn": t.arn()}}}, nil
}

func (w *World) listTasks(account string, request attributes) (any, error) {
	arns := []string{}
	for _, t := range w.running(func(t *task) bool {
		return t.service.account == account && t.service.text("cluster") == request.text("cluster")
	}) {
		arns = append(arns, t.arn())
	}
	return map[string]any{"taskArns": arns}, nil
}

// taskOf returns the task whose id a name ends with.
func (w *World) taskOf(account, name string) (*task, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	i := slices.IndexFunc(w.tasks, func(t *task) bool { return strings.HasSuffix(name, t.id) && t.eni.subnet.account == account })
	if i < 0 {
		return nil, fmt.Errorf("account %s has no task %s", account, name)
	}
	return w.tasks[i], nil
}

func (w *World) describeTasks(account string, request attributes) (any, error) {
	var all []attributes
	for _, arn := range request.texts("tasks") {
		t, err := w.taskOf(account, arn)
		if err != nil {
			return nil, err
		}
		described := attributes{"taskArn": arn, "lastStatus": "RUNNING", "healthStatus": "UNKNOWN"}
		if t.Exited() {
			described["lastStatus"], described["containers"] = "STOPPED", []attributes{{"exitCode": t.ExitCode()}}
		} else if len(w.running(func(other *task) bool { return other == t && t.healthy })) > 0 {
			described["healthStatus"] = "HEALTHY"
		}
		all = append(all, described)
	}
	return map[string]any{"tasks": all}, nil
}

// stopTask kills a task at once. ECS would send SIGTERM first, which hides what a crash does.
func (w *World) stopTask(account string, request attributes) (any, error) {
	t, err := w.taskOf(account, request.text("task"))
	if err != nil {
		return nil, err
	}
	w.mu.Lock()
	if t.registered && t.container != nil { // a machine that reboots keeps its interface
		err = t.eni.stopRefusing()
	}
	w.mu.Unlock()
	t.Kill()
	return attributes{}, err
}

// logEvents returns the whole lines of a task's log after the token, which is an offset.
func (w *World) logEvents(account string, request attributes) (any, error) {
	t, err := w.taskOf(account, request.text("logStreamName"))
	if err != nil {
		return nil, err
	}
	options := t.container.block("logConfiguration").block("options")
	stream := options.text("awslogs-stream-prefix") + "/" + t.container.text("name") + "/" + t.id
	if request.text("logGroupName") != options.text("awslogs-group") || request.text("logStreamName") != stream {
		return nil, fmt.Errorf("the log is %s in %s", stream, options.text("awslogs-group"))
	}
	text, errLog := os.ReadFile(t.Log)
	offset, err := strconv.Atoi(cmp.Or(request.text("nextToken"), "0"))
	if err := errors.Join(err, errLog); err != nil {
		return nil, err
	}
	var events []attributes
	for line := range strings.Lines(string(text[min(offset, len(text)):])) {
		if message, whole := strings.CutSuffix(line, "\n"); whole || t.Exited() {
			events, offset = append(events, attributes{"message": message}), offset+len(line)
		}
	}
	return map[string]any{"events": events, "nextForwardToken": strconv.Itoa(offset)}, nil
}
