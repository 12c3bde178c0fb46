// Package userfile reads files that an operator names. It limits their size and the time to read them. So a wrong name,
// such as a disk image, /dev/zero or a pipe without a writer, soon gives an error and takes little memory.
package userfile

import (
	"bytes"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"syscall"
	"time"

	"github.com/isthmusdata/isthmus/internal/text/units"
)

// Size limits for each type of file.
const (
	Config       = units.MiB      // options, prices, policies
	AccessConfig = 64 * units.MiB // shares, groups, grants and bindings: some 200,000 of them
	Keys         = units.MiB      // certificates, keys and tokens
	patient      = 10 * time.Second
)

// Read returns the content of a file. It fails if that is more than most bytes. The writer of a pipe must finish within ten seconds.
func Read(path string, most units.Bytes) ([]byte, error) {
	return read(path, most, patient)
}

func read(path string, most units.Bytes, timeout time.Duration) (_ []byte, err error) {
	// Without O_NONBLOCK, opening a pipe waits until another process opens it for writing.
	file, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	info, err := file.Stat()
	switch {
	case err != nil:
		return nil, err
	case info.IsDir():
		return nil, fmt.Errorf("%s is a folder: name a file", path)
	case info.Mode().IsRegular() && info.Size() > int64(most):
		return nil, tooLarge(path, most)
	}
	until := time.Now().Add(timeout)
	pipe := info.Mode()&os.ModeNamedPipe != 0
	if pipe {
		if err := file.SetReadDeadline(until); err != nil {
			return nil, fmt.Errorf("read pipe %s: %w", path, err)
		}
	}
	for {
		text, err := limited(path, file, most)
		switch {
		case errors.Is(err, os.ErrDeadlineExceeded), err == nil && pipe && len(text) == 0 && time.Now().After(until):
			return nil, fmt.Errorf("%s is a pipe, and its writer did not finish within %s", path, timeout)
		case err != nil || !pipe || len(text) > 0:
			return text, err
		}
		time.Sleep(10 * time.Millisecond) // nobody has opened the pipe for writing yet
	}
}

// ReadFrom reads r to its end. It fails if that is more than most bytes. Error messages contain name.
func ReadFrom(name string, r io.Reader, most units.Bytes) ([]byte, error) {
	return limited(name, r, most)
}

func limited(name string, r io.Reader, most units.Bytes) ([]byte, error) {
	var text bytes.Buffer
	if _, err := text.ReadFrom(io.LimitReader(r, int64(most)+1)); err != nil {
		return nil, fmt.Errorf("read %s: %w", name, err)
	}
	if text.Len() > int(most) {
		return nil, tooLarge(name, most)
	}
	return text.Bytes(), nil
}

func tooLarge(name string, most units.Bytes) error {
	return fmt.Errorf("%s is larger than %s, the limit for such files: is it the right file?", name, most)
}

// notPEM is the error for a file in another format. Key stores would need libraries, and options for their passwords.
type notPEM struct{ path string }

func (e notPEM) Error() string {
	return e.path + " holds no certificate or key in PEM. Convert PKCS12 with openssl pkcs12 -nodes, JKS first to PKCS12 with " +
		"keytool -importkeystore, DER with openssl x509 or openssl pkey, and PKCS7 with openssl pkcs7 -print_certs"
}

// Is makes it an ErrNoCertificate, which decides the exit code.
func (notPEM) Is(target error) bool { return target == ErrNoCertificate }

// ReadPEM returns a file of certificates or keys in the form that package pem reads. The file may be empty.
func ReadPEM(path string) ([]byte, error) {
	raw, err := Read(path, Keys)
	if err != nil {
		return nil, err
	}
	text, err := Decode(raw)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	hasBlock := bytes.Contains(text, []byte("CERTIFICATE-----")) || bytes.Contains(text, []byte("KEY-----"))
	if !hasBlock && len(bytes.TrimSpace(text)) > 0 {
		return nil, notPEM{path}
	}
	// Files that were joined into a chain have a mark each, and package pem silently skips the block after one.
	return bytes.ReplaceAll(text, []byte("\ufeff"), nil), nil
}

// KeyPair reads a certificate and its key from PEM files. Each may also be the PEM text itself, which no error repeats.
func KeyPair(certificate, key string) (tls.Certificate, error) {
	c, err := pemOf(certificate)
	if err != nil {
		return tls.Certificate{}, err
	}
	k, err := pemOf(key)
	if err != nil {
		return tls.Certificate{}, err
	}
	pair, err := tls.X509KeyPair(c, k)
	// Package tls wants the key's certificate first, but a converted key store may begin with its authority.
	for at := range c {
		if err != nil && bytes.HasPrefix(c[at:], []byte("\n"+pemBegin+" CERTIFICATE")) {
			if turned, err := tls.X509KeyPair(slices.Concat(c[at:], []byte("\n"), c[:at]), k); err == nil {
				return turned, nil
			}
		}
	}
	if err != nil && (bytes.Contains(k, []byte(pemBegin+" ENCRYPTED")) || bytes.Contains(k, []byte("Proc-Type: 4,ENCRYPTED"))) {
		return pair, errors.New("the key is encrypted. Decrypt it: openssl pkey -in FILE -out NEW")
	}
	return pair, err
}

// Open opens a regular file of any size, and returns that size.
func Open(path string) (*os.File, int64, error) {
	file, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil, 0, err
	}
	info, err := file.Stat()
	if err == nil && !info.Mode().IsRegular() {
		err = fmt.Errorf("%s is not a regular file", path)
	}
	if err != nil {
		return nil, 0, errors.Join(err, file.Close())
	}
	return file, info.Size(), nil
}
