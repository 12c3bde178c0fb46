package main

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"encoding/binary"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/time/rate"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/filestore"
)

// s3Server speaks as much of S3's protocol as isthmus uses, and keeps the objects in a folder. It shares the cores with what is measured,
// so it computes no MD5 and checks no signature. It is no stand-in for tests: make stores has real servers.
type s3Server struct {
	store   objstore.Store
	buffers sync.Pool // of *[]byte
	uploads sync.Map  // of objstore.Multipart, by id

	bandwidth int      // bytes a second for each access key that begins with limitedKey
	links     sync.Map // of *rate.Limiter, by access key
}

const (
	limitedKey = "limited-"
	// slice is how much of a response is sent at a time. The responses on a link take turns, as TCP connections do.
	slice = 64 << 10
)

func newS3() *cobra.Command {
	cmd := &cobra.Command{Use: "s3 ADDRESS FOLDER CERTIFICATE KEY", Short: "Serve a folder as the S3 bucket bench, over TLS", Hidden: true, Args: cobra.ExactArgs(4)}
	bandwidth := cmd.Flags().Int("bandwidth", 0, "bytes a second for each access key that begins with "+limitedKey)
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		store, err := filestore.Open(args[1])
		if err != nil {
			return err
		}
		server := &http.Server{Addr: args[0], Handler: &s3Server{store: store, bandwidth: *bandwidth}, ReadHeaderTimeout: waitLimit}
		return server.ListenAndServeTLS(args[2], args[3])
	}
	return cmd
}

func (s *s3Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	buffer, ok := s.buffers.Get().(*[]byte)
	if !ok {
		buffer = new(make([]byte, 8<<20))
	}
	defer s.buffers.Put(buffer)
	err := s.serve(objstore.Lend(r.Context(), *buffer), w, r)
	status, code := http.StatusInternalServerError, "InternalError"
	switch {
	case err == nil:
		return
	case errors.Is(err, objstore.ErrNotFound):
		status, code = http.StatusNotFound, "NoSuchKey"
	case errors.Is(err, objstore.ErrExists):
		status, code = http.StatusPreconditionFailed, "PreconditionFailed"
	default:
		fmt.Fprintln(os.Stderr, r.Method, r.URL, err)
	}
	w.Header().Set("X-Amz-Request-Id", "bench") // without it, the store confirms a 404 with a second request
	http.Error(w, "<Error><Code>"+code+"</Code></Error>", status)
}

func (s *s3Server) serve(ctx context.Context, w http.ResponseWriter, r *http.Request) error {
	key, query := strings.TrimPrefix(strings.TrimPrefix(r.URL.Path, "/bench"), "/"), r.URL.Query()
	body := objstore.Room(ctx, max(r.ContentLength, 0))
	if _, err := io.ReadFull(r.Body, body); err != nil {
		return err
	}
	switch {
	case query.Has("list-type"):
		return s.list(ctx, w, r)
	case query.Has("uploads"), query.Has("uploadId"):
		return s.multipart(ctx, w, r, key, body)
	case r.Method == http.MethodPut:
		sum, err := base64.StdEncoding.DecodeString(r.Header.Get("X-Amz-Checksum-Crc32c"))
		if err != nil || len(sum) != 4 {
			return errors.New("the request has no CRC-32C")
		}
		return s.store.PutNew(ctx, key, [][]byte{body}, binary.BigEndian.Uint32(sum))
	case r.Method == http.MethodDelete:
		return s.store.Delete(ctx, key)
	}
	return s.get(ctx, w, r, key)
}

// get answers GET and HEAD.
func (s *s3Server) get(ctx context.Context, w http.ResponseWriter, r *http.Request, key string) error {
	info, err := s.store.Head(ctx, key)
	if err != nil {
		return err
	}
	first, last, status := int64(0), info.Size-1, http.StatusOK
	if wanted := r.Header.Get("Range"); wanted != "" {
		if strings.HasSuffix(wanted, "-") {
			wanted += strconv.FormatInt(last, 10)
		}
		if _, err := fmt.Sscanf(wanted, "bytes=%d-%d", &first, &last); err != nil {
			return err
		}
		w.Header().Set("Content-Range", fmt.Sprintf("bytes %d-%d/%d", first, last, info.Size))
		status = http.StatusPartialContent
	}
	var body []byte
	if r.Method == http.MethodGet && info.Size > 0 {
		if body, err = s.store.GetRange(ctx, key, first, last-first+1); err != nil {
			return err
		}
	}
	w.Header().Set("Content-Length", strconv.FormatInt(last-first+1, 10))
	w.Header().Set("Last-Modified", info.Modified.UTC().Format(http.TimeFormat))
	w.WriteHeader(status)
	_ = s.send(w, r, body) // fails if the agent has left, as it does for the slower of two GETs
	return nil
}

// send writes a body as fast as the link of the request's access key allows.
func (s *s3Server) send(w io.Writer, r *http.Request, body []byte) error {
	_, credential, limited := strings.Cut(r.Header.Get("Authorization"), "Credential="+limitedKey)
	if !limited {
		_, err := w.Write(body)
		return err
	}
	key, _, _ := strings.Cut(credential, "/")
	link, _ := s.links.LoadOrStore(key, rate.NewLimiter(rate.Limit(s.bandwidth), slice))
	for part := range slices.Chunk(body, slice) {
		if err := link.(*rate.Limiter).WaitN(r.Context(), len(part)); err != nil {
			return err
		}
		if _, err := w.Write(part); err != nil {
			return err
		}
	}
	return nil
}

func (s *s3Server) list(ctx context.Context, w io.Writer, r *http.Request) error {
	query := r.URL.Query()
	limit, err := strconv.Atoi(query.Get("max-keys"))
	if err != nil {
		return err
	}
	page, more, err := s.store.List(ctx, query.Get("prefix"), max(query.Get("start-after"), query.Get("continuation-token")), limit)
	if err != nil {
		return err
	}
	type object struct {
		Key          string
		Size         int64
		LastModified time.Time
	}
	type ListBucketResult struct {
		Contents              []object
		IsTruncated           bool
		NextContinuationToken string
	}
	result := ListBucketResult{IsTruncated: more}
	for _, o := range page {
		result.Contents, result.NextContinuationToken = append(result.Contents, object{o.Key, o.Size, o.Modified.UTC()}), o.Key
	}
	return xml.NewEncoder(w).Encode(result)
}

// multipart relies on isthmus to send the parts of an upload in order.
func (s *s3Server) multipart(ctx context.Context, w http.ResponseWriter, r *http.Request, key string, body []byte) error {
	id := r.URL.Query().Get("uploadId")
	if id == "" {
		upload, err := s.store.Multipart(context.WithoutCancel(ctx), key)
		if err != nil {
			return err
		}
		id = rand.Text()
		s.uploads.Store(id, upload)
		_, err = fmt.Fprintf(w, "<InitiateMultipartUploadResult><UploadId>%s</UploadId></InitiateMultipartUploadResult>", id)
		return err
	}
	found, ok := s.uploads.Load(id)
	if !ok {
		return objstore.ErrNotFound
	}
	upload := found.(objstore.Multipart)
	if r.Method == http.MethodPut {
		return upload.Part(ctx, [][]byte{body})
	}
	s.uploads.Delete(id)
	if r.Method == http.MethodDelete {
		return upload.Abort(ctx)
	}
	if err := upload.Complete(ctx); err != nil {
		return err
	}
	_, err := io.WriteString(w, "<CompleteMultipartUploadResult></CompleteMultipartUploadResult>")
	return err
}
