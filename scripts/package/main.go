// Command package writes what users install to a folder: archives, Debian and RPM packages, container images, lists of
// components (SBOM) and checksums. With -push, it builds only the image for linux/amd64, and stores it in Amazon ECR.
//
// The same commit and the same version of Go give the same bytes. So no clock, no user, no umask and no path of the machine
// may reach a file: times are the commit's, and modes are stated.
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// A build has what all platforms have in common.
type build struct {
	root    string // the repository
	work    string // for files that aren't results
	out     string // for results
	version string
	commit  string    // empty without a repository
	time    time.Time // of everything that is written
	chart   bool      // package the Helm chart
}

// A platform is one that Go builds for.
type platform struct{ os, arch string }

func main() {
	b := build{}
	flag.StringVar(&b.root, "root", ".", "the repository")
	out := flag.String("out", "dist", "the folder for the results. Results of earlier versions are deleted there")
	platforms := flag.String("platforms", "linux/amd64,linux/arm64,darwin/amd64,darwin/arm64", "what to build for")
	flag.StringVar(&b.version, "version", "", "the version, if git doesn't know it")
	flag.BoolVar(&b.chart, "chart", false, "package the Helm chart too")
	push := flag.Bool("push", false, "push the image for linux/amd64 to Amazon ECR, and write no files")
	profile := flag.String("profile", "", "the AWS profile for -push")
	region := flag.String("region", "", "the AWS region for -push")
	flag.Parse()
	syscall.Umask(0o022)
	var err error
	if *push {
		err = b.push(*profile, *region, os.Stdout)
	} else {
		err = b.run(*out, *platforms)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "package:", err)
		os.Exit(1)
	}
}

func (b build) run(out, platforms string) (err error) {
	targets, err := parsePlatforms(platforms)
	if err != nil {
		return err
	}
	if b.root, err = filepath.Abs(b.root); err != nil {
		return err
	}
	if out, err = filepath.Abs(out); err != nil {
		return err
	}
	if err := os.Chdir(b.root); err != nil { // nfpm.yaml names files of the repository
		return err
	}
	if err := b.identify(); err != nil {
		return err
	}
	fmt.Fprintln(os.Stderr, "package: version", b.version)

	// Results appear when all are complete. They are written beside their place, so that they can be renamed.
	if err := os.MkdirAll(out, 0o755); err != nil {
		return err
	}
	partial, err := os.MkdirTemp(out, ".partial-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(partial)) }()
	interrupted := make(chan os.Signal, 1)
	signal.Notify(interrupted, os.Interrupt, syscall.SIGTERM)
	go func() {
		<-interrupted
		_ = os.RemoveAll(partial) // nobody is left who could do something about an error
		os.Exit(130)
	}()
	b.work, b.out = filepath.Join(partial, "work"), filepath.Join(partial, "out")
	if err := os.MkdirAll(b.out, 0o755); err != nil {
		return err
	}

	if b.chart { // first, so that a missing Helm costs no builds
		if err := b.helmChart(); err != nil {
			return fmt.Errorf("package the Helm chart: %w", err)
		}
	}
	for _, p := range targets {
		if err := b.platform(p); err != nil {
			return fmt.Errorf("%s/%s: %w", p.os, p.arch, err)
		}
	}
	if err := writeChecksums(b.out); err != nil {
		return err
	}
	return replaceResults(b.out, out)
}

// platform writes everything for one platform.
func (b build) platform(p platform) error {
	s, err := b.stage(p)
	if err != nil {
		return err
	}
	name := filepath.Join(b.out, fmt.Sprintf("isthmus_%s_%s_%s", b.version, p.os, p.arch))
	steps := []func() error{
		func() error { return b.archive(s, name+".tar.gz") },
		func() error { return b.sbom(s, name+".cdx.json") },
	}
	if p.os == "linux" {
		steps = append(steps,
			func() error { return b.linuxPackage(s, "deb", name+".deb") },
			func() error { return b.linuxPackage(s, "rpm", name+".rpm") },
			func() error { return b.imageArchive(s, name+".image.tar") },
		)
	}
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// identify finds the version, and the time that all files get.
func (b *build) identify() error {
	s, err := checkout(b.root)
	if b.version == "" {
		if err == nil {
			b.version, err = s.version()
		}
		if err != nil {
			return err
		}
	} else {
		v, err := released(b.version)
		if err != nil {
			return err
		}
		b.version = v.String()
	}
	b.commit, b.time = s.commit, time.Unix(s.time, 0).UTC() // 1970 without a repository
	if epoch := os.Getenv("SOURCE_DATE_EPOCH"); epoch != "" {
		seconds, err := strconv.ParseInt(epoch, 10, 64)
		if err != nil {
			return fmt.Errorf("SOURCE_DATE_EPOCH: want seconds since 1970: %w", err)
		}
		b.time = time.Unix(seconds, 0).UTC()
	}
	return nil
}

func parsePlatforms(list string) ([]platform, error) {
	var platforms []platform
	for _, name := range strings.FieldsFunc(list, func(r rune) bool { return r == ',' || r == ' ' }) {
		system, arch, _ := strings.Cut(name, "/")
		if (system != "linux" && system != "darwin") || (arch != "amd64" && arch != "arm64") {
			return nil, fmt.Errorf("no packages for the platform %q: choose from linux/amd64, linux/arm64, darwin/amd64 and darwin/arm64", name)
		}
		platforms = append(platforms, platform{system, arch})
	}
	if len(platforms) == 0 {
		return nil, errors.New("name at least one platform, such as linux/amd64")
	}
	return platforms, nil
}

// replaceResults moves the files of from to the folder to, and deletes earlier results there.
func replaceResults(from, to string) error {
	old, err := filepath.Glob(filepath.Join(to, `isthmus[_\-]*`))
	if err != nil {
		return err
	}
	for _, file := range old {
		if err := os.Remove(file); err != nil {
			return err
		}
	}
	files, err := os.ReadDir(from)
	if err != nil {
		return err
	}
	for _, file := range files {
		if err := os.Rename(filepath.Join(from, file.Name()), filepath.Join(to, file.Name())); err != nil {
			return err
		}
	}
	return nil
}
