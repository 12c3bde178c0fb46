//go:build e2e && linux

package rehearsal

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/isthmusdata/isthmus/internal/test/e2e/security"
	"github.com/isthmusdata/isthmus/internal/test/proc"
)

// task is a task of Fargate with its one container, or a machine with its one service.
type task struct {
	proc.Process
	id        string
	eni       *eni
	service   resource   // or the machine; missing for a task that was run alone
	container attributes // its definition
	version   string     // a task is replaced when this changes
	attempt   int        // how many tasks have exited in its place
	root      string     // folder of its files; empty: it sees those of this machine
	volume    [2]string  // a folder, and where the task sees it
	user      string
	env       []string

	registered, healthy bool // guarded by World.mu
}

// launch starts a task, after all that Fargate must do from inside the VPC.
func (w *World) launch(t *task, definition resource, subnet string, groups, command []string) (err error) {
	var containers []attributes
	if err := json.Unmarshal([]byte(definition.text("container_definitions")), &containers); err != nil || len(containers) != 1 {
		return errors.Join(fmt.Errorf("%s must have one container", definition.address), err)
	}
	t.id, t.container = fmt.Sprintf("%032x", serial.Add(1)), containers[0]
	t.Name = definition.text("family") + "-" + strings.TrimLeft(t.id, "0")
	if t.eni, err = w.attachHost(t.id, subnet, groups, ""); err != nil {
		return err
	}
	for _, v := range t.container.blocks("environment") {
		t.env = append(t.env, v.text("name")+"="+v.text("value"))
	}
	entrypoint, err := w.prepare(t, definition)
	if err != nil {
		return fmt.Errorf("task %s can't start: %w", t.Name, err)
	}
	if command == nil {
		command = t.container.texts("command")
	}
	return w.start(t, definition.text("task_role_arn"), "ecs-tasks.amazonaws.com", append(entrypoint, command...))
}

var imageName = regexp.MustCompile(`^((\d{12})\.dkr\.ecr\.([a-z0-9-]+)\.amazonaws\.com)/([^:@]+)[:@](.+)$`)

// prepare gets the secrets, the log and the image with the execution role, and returns the image's entry point.
func (w *World) prepare(t *task, definition resource) (entrypoint []string, err error) {
	image, log := imageName.FindStringSubmatch(t.container.text("image")), t.container.block("logConfiguration").block("options")
	if image == nil {
		return nil, fmt.Errorf("%s is not an image in ECR", t.container.text("image"))
	}
	s, role, region := w.current(), definition.text("execution_role_arn"), image[3]
	if _, err := w.sessionIn(t.eni.region(), role, "ecs-tasks.amazonaws.com", t.id); err != nil {
		return nil, err
	}
	call := func(host, action, arn, policy string) {
		if err == nil {
			err = errors.Join(w.reach(t.eni, host), w.decide(role, action, arn, policy))
		}
	}
	for _, secret := range t.container.blocks("secrets") {
		call("secretsmanager."+regionOf(secret.text("valueFrom"))+".amazonaws.com", "secretsmanager:GetSecretValue", secret.text("valueFrom"), "")
		value, failed := w.moto.secret(secret.text("valueFrom"))
		err, t.env = errors.Join(err, failed), append(t.env, secret.text("name")+"="+value)
	}
	group := s.all("cloudwatch_log_group", "name", log.text("awslogs-group")).at(log.text("awslogs-region")).in(definition.account)
	call("logs."+log.text("awslogs-region")+".amazonaws.com", "logs:CreateLogStream", group.text("arn")+":log-stream:"+t.id, "")
	call("api.ecr."+region+".amazonaws.com", "ecr:GetAuthorizationToken", "*", "")
	for _, action := range []string{"ecr:BatchGetImage", "ecr:GetDownloadUrlForLayer"} {
		call(image[1], action, fmt.Sprintf("arn:aws:ecr:%s:%s:repository/%s", region, image[2], image[4]),
			s.all("ecr_repository_policy", "repository", image[4]).at(region).in(image[2]).text("policy"))
	}
	if err = errors.Join(err, w.reachLayers(t.eni, region)); err != nil {
		return nil, err
	}
	want := map[string]string{"": "amd64", "X86_64": "amd64", "ARM64": "arm64"}[definition.block("runtime_platform").text("cpu_architecture")]
	if repository := s.all("ecr_repository", "name", image[4]).at(region).in(image[2]); !repository.missing() {
		architecture, folder, err := w.builtByDocker(image[0])
		if err == nil && architecture != want {
			err = fmt.Errorf("the image is for %s, and the task for %s", architecture, want)
		}
		t.env = append(t.env, "PATH="+w.Clients+":"+os.Getenv("PATH"), "TMPDIR="+w.dir)
		return []string{"env", "--chdir", folder}, err
	}
	pulled, err := w.pull(region, image[2], image[4], image[5])
	if err != nil {
		return nil, err
	}
	if pulled.Architecture != want {
		return nil, fmt.Errorf("the image is for %s, and the task for %s", pulled.Architecture, want)
	}
	t.user = pulled.Config.User
	return slices.Clone(pulled.Config.Entrypoint), w.makeRoot(t, pulled.folder)
}

// reach connects to a service of AWS from an interface.
func (w *World) reach(from *eni, name string) error {
	addresses := w.resolve(from.vpc, name)
	if len(addresses) == 0 {
		return fmt.Errorf("%s has no address", name)
	}
	conn, err := from.dial(context.Background(), "tcp", fmt.Sprint(addresses[0], ":", https))
	if err != nil {
		return fmt.Errorf("reach %s: %w", name, err)
	}
	return conn.Close()
}

// makeRoot gives a task its own copy of an image, which trusts the world's authority.
func (w *World) makeRoot(t *task, image string) error {
	t.root = filepath.Join(w.dir, "roots", t.Name)
	trusted := filepath.Join(t.root, "etc/ssl/certs/ca-certificates.crt")
	return errors.Join(
		os.MkdirAll(filepath.Dir(t.root), 0o755), execute("", "cp", "--archive", "--link", image, t.root), os.Mkdir(filepath.Join(t.root, "proc"), 0o755),
		os.Remove(trusted), os.WriteFile(trusted, w.authority.PEM(), 0o644), os.Link(w.resolvConf(), filepath.Join(t.root, "etc/resolv.conf")),
	)
}

// start runs a task's program as a role. Credentials and the task's metadata come from its loopback.
func (w *World) start(t *task, role, platform string, args []string) error {
	listener, err := security.VPC{Name: t.eni.Name, Address: "127.0.0.1"}.Listen(0)
	if err != nil {
		return err
	}
	mux, base := http.NewServeMux(), "http://"+listener.Addr().String()
	mux.HandleFunc("/credentials", func(rw http.ResponseWriter, _ *http.Request) {
		c, err := w.sessionIn(t.eni.region(), role, platform, t.id)
		w.taskRoles.Store(c.AccessKeyID, role)
		answer(rw, map[string]any{"AccessKeyId": c.AccessKeyID, "SecretAccessKey": c.SecretAccessKey, "Token": c.SessionToken, "Expiration": c.Expires}, err)
	})
	networks := []any{map[string]any{"NetworkMode": "awsvpc", "IPv4Addresses": []string{t.eni.Address}, "PrivateDNSName": t.eni.hostname()}}
	mux.HandleFunc("/v4", func(rw http.ResponseWriter, _ *http.Request) { answer(rw, map[string]any{"Networks": networks}, nil) })
	mux.HandleFunc("/v4/task", func(rw http.ResponseWriter, _ *http.Request) {
		answer(rw, map[string]any{"TaskARN": t.arn(), "AvailabilityZone": t.eni.subnet.text("availability_zone"), "Containers": []any{map[string]any{"Networks": networks}}}, nil)
	})
	go http.Serve(listener, mux) //nolint:errcheck // it ends when the listener is closed
	w.t.Cleanup(func() { _ = listener.Close() })
	t.env = append(t.env, "AWS_EC2_METADATA_DISABLED=true", "GCE_METADATA_HOST=127.0.0.1:1", "AWS_CONTAINER_CREDENTIALS_FULL_URI="+base+"/credentials")
	if t.container != nil {
		t.env = append(t.env, "ECS_CONTAINER_METADATA_URI_V4="+base+"/v4", "AWS_REGION="+t.eni.region())
	}
	t.Log = filepath.Join(w.Logs, t.Name+".log")
	if err := t.Start(w.command(t, args)); err != nil {
		return err
	}
	w.t.Cleanup(t.Kill)
	w.mu.Lock()
	defer w.mu.Unlock()
	t.registered, w.tasks = true, append(w.tasks, t)
	return nil
}

// command returns a command that runs in a task, with its host name, files and user.
func (w *World) command(t *task, args []string) *exec.Cmd {
	script := fmt.Sprintf("hostname %s && ", t.eni.hostname())
	if t.root == "" {
		script += fmt.Sprintf(`mount --bind '%s' /etc/resolv.conf && exec "$@"`, w.resolvConf())
	} else {
		if t.volume[0] != "" {
			script += fmt.Sprintf("mount --bind '%s' '%s' && ", t.volume[0], t.volume[1])
		}
		if t.container.is("readonlyRootFilesystem") {
			script += fmt.Sprintf("mount --bind -o ro '%s' '%[1]s' && ", t.root)
		}
		script += fmt.Sprintf(`mount -t proc proc '%s/proc' && exec chroot --userspec=%s '%[1]s' "$@"`, t.root, t.user)
	}
	line := t.eni.Command("unshare", append([]string{"--uts", "sh", "-c", script, "sh"}, args...)...)
	cmd := exec.Command(line[0], line[1:]...)
	cmd.Env = append([]string{"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"}, t.env...)
	return cmd
}

func (t *task) arn() string {
	return fmt.Sprintf("arn:aws:ecs:%s:%s:task/%s/%s", t.eni.region(), t.eni.subnet.account, t.service.text("name"), t.id)
}

// stop takes tasks out of balancers and DNS, and then stops them all at once, which is the worst that ECS may do.
func (w *World) stop(tasks ...*task) (err error) {
	w.mu.Lock()
	tasks = slices.DeleteFunc(slices.Clone(tasks), func(t *task) bool { return !t.registered })
	for _, t := range tasks {
		t.registered, err = false, errors.Join(err, t.eni.stopRefusing())
	}
	w.mu.Unlock()
	var all errgroup.Group
	for _, t := range tasks {
		all.Go(func() error { return w.terminate(t) })
	}
	return errors.Join(err, all.Wait())
}

// terminate sends SIGTERM, kills the task after its stopTimeout, and removes its interface. ECS would kill it without a word. Here that is
// an error, because the modules must give the program the time that it needs.
func (w *World) terminate(t *task) error {
	began := time.Now()
	err := t.Stop(time.Duration(t.container.number("stopTimeout", 30)) * time.Second)
	w.t.Logf("%s has stopped after %.1f s, with exit code %d", t.Name, time.Since(began).Seconds(), t.ExitCode())
	if errors.Is(err, proc.ErrStillRunning) {
		err = fmt.Errorf("a task was killed at its stopTimeout: %w", err)
	} else {
		err = nil // the exit code is in DescribeTasks
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	return errors.Join(err, w.detach(t.eni))
}

func answer(rw http.ResponseWriter, v any, err error) {
	if err != nil {
		rw.WriteHeader(http.StatusBadRequest)
		v = map[string]string{"__type": "ClientException", "message": err.Error()}
	}
	_ = json.NewEncoder(rw).Encode(v) // the caller may have gone
}
