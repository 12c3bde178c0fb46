package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// A module is one whose code is in the program.
type module struct {
	path, version string
	licenses      []string          // SPDX identifiers
	texts         map[string]string // its licences and notices, by their path in the module
}

// licenseFile matches the names of files with terms, or with notices that the terms want to be passed on.
var licenseFile = regexp.MustCompile(`(?i)^(licen[cs]es?|unlicense|copying|copyright|notice|patents)([-_.](?:[^.]*|txt|md))?$`)

// modules returns the modules that the program for p is built from, with their licences. It fails if a licence is missing or unknown,
// because then nobody knows whether the program may be passed on.
func (b build) modules(p platform) ([]module, error) {
	list := b.command(p, "go", "list", "-deps", "-json=Dir,Module", "./cmd/isthmus")
	out, err := list.Output()
	if err != nil {
		return nil, fmt.Errorf("list the program's modules: %w", err)
	}
	found := map[string]*module{}
	for decoder := json.NewDecoder(bytes.NewReader(out)); ; {
		var of struct {
			Dir    string
			Module *struct {
				Path, Version, Dir string
				Main               bool
			}
		}
		if err := decoder.Decode(&of); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return nil, fmt.Errorf("list the program's modules: %w", err)
		}
		if of.Module == nil || of.Module.Main {
			continue
		}
		m := found[of.Module.Path]
		if m == nil {
			m = &module{path: of.Module.Path, version: of.Module.Version, texts: map[string]string{}}
			found[m.path] = m
		}
		// A package may have terms of its own, in its folder or in one between it and the module's.
		for dir := of.Dir; strings.HasPrefix(dir, of.Module.Dir); dir = filepath.Dir(dir) {
			if err := m.read(of.Module.Dir, dir); err != nil {
				return nil, err
			}
		}
	}

	root, err := b.command(p, "go", "env", "GOROOT").Output()
	if err != nil {
		return nil, fmt.Errorf("find Go's own licence: %w", err)
	}
	std := &module{path: "std", texts: map[string]string{}}
	if err := std.read(strings.TrimSpace(string(root)), strings.TrimSpace(string(root))); err != nil {
		return nil, err
	}
	found[std.path] = std

	var modules []module
	for _, m := range found {
		if err := m.identify(); err != nil {
			return nil, err
		}
		modules = append(modules, *m)
	}
	slices.SortFunc(modules, func(a, b module) int { return strings.Compare(a.path, b.path) })
	return modules, nil
}

// read adds the texts in a folder of the module.
func (m *module) read(root, dir string) error {
	files, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	for _, file := range files {
		if file.IsDir() || !licenseFile.MatchString(file.Name()) {
			continue
		}
		name, err := filepath.Rel(root, filepath.Join(dir, file.Name()))
		if err != nil {
			return err
		}
		text, err := os.ReadFile(filepath.Join(dir, file.Name()))
		if err != nil {
			return err
		}
		m.texts[filepath.ToSlash(name)] = strings.ReplaceAll(string(text), "\r\n", "\n")
	}
	return nil
}

// allowed has the licences that the program may contain, each with a phrase of its text, in lower case and without punctuation.
// It notices added terms only if they are in refused, so read the licence of each new module.
var allowed = map[string]string{
	"Apache-2.0":   "apache license version 2 0",
	"BSD-2-Clause": "redistribution and use in source and binary forms with or without modification are permitted",
	"BSD-3-Clause": "endorse or promote products derived from",
	"CC0-1.0":      "cc0 1 0 universal",
	"MIT":          "permission is hereby granted free of charge to any person obtaining a copy",
	"MPL-2.0":      "mozilla public license version 2 0",
}

// refused has phrases of the GNU licences, and of common restrictions that authors add to an allowed licence.
var refused = []string{
	"everyone is permitted to copy and distribute verbatim copies",
	"all advertising materials mentioning",
	"commons clause",
	"for good not evil",
}

var (
	word       = regexp.MustCompile(`[a-z0-9]+`)
	noticeFile = regexp.MustCompile(`(?i)(^|/)(copyright|notice|patents)[^/]*$`) // these name no licence
)

func (m *module) identify() error {
	for file, text := range m.texts {
		words := strings.Join(word.FindAllString(strings.ToLower(text), -1), " ")
		if at := slices.IndexFunc(refused, func(phrase string) bool { return strings.Contains(words, phrase) }); at >= 0 {
			return fmt.Errorf("module %s %s has further terms in %s (%q): check by hand whether the program may contain it", m.path, m.version, file, refused[at])
		}
		found := map[string]bool{}
		for id, phrase := range allowed {
			if strings.Contains(words, phrase) {
				found[id] = true
			}
		}
		if found["BSD-3-Clause"] { // it contains the other
			delete(found, "BSD-2-Clause")
		}
		if len(found) == 0 && !noticeFile.MatchString(file) {
			return fmt.Errorf("module %s %s has an unknown licence in %s: check by hand whether the program may contain it", m.path, m.version, file)
		}
		m.licenses = slices.AppendSeq(m.licenses, maps.Keys(found))
	}
	slices.Sort(m.licenses)
	if m.licenses = slices.Compact(m.licenses); len(m.licenses) == 0 {
		return fmt.Errorf("module %s %s has no licence: check by hand whether the program may contain it", m.path, m.version)
	}
	return nil
}

// notices returns the texts that must accompany the program. Equal texts appear once, below the names of all their modules.
func notices(modules []module) []byte {
	names, order := map[string][]string{}, []string{}
	for _, m := range modules {
		for _, file := range slices.Sorted(maps.Keys(m.texts)) {
			text := strings.TrimSpace(m.texts[file])
			if names[text] == nil {
				order = append(order, text)
			}
			name := m.path + " " + m.version
			if m.path == "std" {
				name = "Go's standard library"
			}
			names[text] = append(names[text], fmt.Sprintf("%s (%s)", name, file))
		}
	}
	var out bytes.Buffer
	out.WriteString("The program isthmus contains the modules below. \"go mod download MODULE@VERSION\" gets the source of each.\n")
	for _, text := range order {
		fmt.Fprintf(&out, "\n%s\n%s\n\n%s\n", strings.Repeat("=", 80), strings.Join(names[text], "\n"), text)
	}
	return out.Bytes()
}
