//go:build e2e && linux

package rehearsal

import (
	"context"
	"crypto/sha256"
	_ "embed"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/isthmusdata/isthmus/internal/test/e2e/security"
)

//go:embed terraform.sh
var wrapper string

// writeTerraform gives the laptop its terraform, which tells the world of each apply.
func (w *World) writeTerraform() error {
	listener, err := security.VPC{Name: w.laptop.Name, Address: "127.0.0.1"}.Listen(0)
	if err != nil {
		return err
	}
	w.t.Cleanup(func() { _ = listener.Close() }) // nothing is lost with it
	applied := func(rw http.ResponseWriter, r *http.Request) {
		err := w.sync(r.FormValue("folder"))
		if err == nil {
			err = w.copyPins()
		}
		if err != nil {
			http.Error(rw, "Error: "+err.Error(), http.StatusConflict)
		}
	}
	go http.Serve(listener, http.HandlerFunc(applied)) //nolint:errcheck // it ends when the listener is closed
	script := strings.NewReplacer("{{terraform}}", os.Getenv("ISTHMUS_TERRAFORM"), "{{moto}}", motoURL, "{{profiles}}", w.file("moto-profiles"), "{{world}}", listener.Addr().String()).Replace(wrapper)
	return errors.Join(os.Mkdir(w.file("bin"), 0o755), os.WriteFile(w.file("bin/terraform"), []byte(script), 0o700))
}

// copyPins copies what the control nodes have published to moto, where Terraform reads it. The administrator must be allowed to.
func (w *World) copyPins() error {
	for _, bucket := range w.current().all("s3_bucket") {
		for _, key := range w.aws.Keys(bucket.id()) {
			if !strings.HasSuffix(key, "/pin") {
				continue
			}
			object, err := w.readPin(bucket, key)
			if err != nil {
				return fmt.Errorf("read %s: %w", key, err)
			}
			header := map[string]string{"Content-Type": *object.ContentType}
			for name, value := range object.Metadata {
				header["X-Amz-Meta-"+name] = value
			}
			pin, err := io.ReadAll(object.Body)
			_, failed := w.moto.in(bucket.text("region")).send(bucket.account, "s3", http.MethodPut, motoURL+"/"+bucket.id()+"/"+key, header, pin)
			if err := errors.Join(err, failed, object.Body.Close()); err != nil {
				return err
			}
		}
	}
	return nil
}

// steadyAfter is how long the world lets AWS take to tell Terraform that the old control nodes have stopped.
const steadyAfter = 10 * time.Second

// readPin reads a pin after steadyAfter, or as soon as the leader has reported on the bucket's access config.
func (w *World) readPin(bucket resource, key string) (*s3.GetObjectOutput, error) {
	access := w.current().all("s3_object", "bucket", bucket.id()).find("s3_object", "key", path.Dir(key)+"/access.yaml")
	hash := fmt.Sprintf("sha256:%x", sha256.Sum256([]byte(access.text("content"))))
	for began := time.Now(); ; time.Sleep(200 * time.Millisecond) {
		object, err := w.s3As(bucket).GetObject(context.Background(), &s3.GetObjectInput{Bucket: new(bucket.id()), Key: &key})
		if err != nil || object.Metadata["access"] == hash || time.Since(began) > steadyAfter {
			return object, err
		}
		if err := object.Body.Close(); err != nil {
			return nil, err
		}
	}
}
