package main

import (
	"cmp"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strings"
	"syscall"
)

const (
	pathDefault = "/usr/bin:/bin"
	// The longest NAME=value that Linux gives a process, with pages of 4 KiB.
	variableBytesMax = 131_071
)

// execute searches like execvp, but in the PATH of the command. It never returns.
func execute(command []string, variables map[string]string) {
	var entries []string
	for name, value := range variables {
		entries = append(entries, name+"="+value)
	}
	slices.Sort(entries)
	exitCode, reason := exitNoCommand, "the command does not exist"
	for _, path := range candidates(command[0], variables) {
		err := syscall.Exec(path, command, entries)
		if err == syscall.ENOEXEC {
			// A script without #!. If there is no shell either, the first error explains more.
			_ = syscall.Exec("/bin/sh", append([]string{"/bin/sh", path}, command[1:]...), entries)
		}
		switch err {
		case syscall.ENOENT, syscall.ENOTDIR:
			if _, err := os.Stat(path); err == nil {
				reason = "the interpreter in its first line does not exist, or the loader of its C library"
			}
		case syscall.EACCES:
			exitCode, reason = exitNotStarted, "the file is not executable for you"
		case syscall.E2BIG:
			fail(exitNotStarted, "cannot start '%s': %s. Select variables with --only, or get long values as files from 'env-cli agent'.", command[0], excess(entries))
		default:
			fail(exitNotStarted, "cannot start '%s': %v", command[0], err)
		}
	}
	fail(exitCode, "cannot start '%s': %s", command[0], reason)
}

func candidates(file string, variables map[string]string) (paths []string) {
	if strings.Contains(file, "/") {
		return []string{file}
	}
	folders, isSet := variables["PATH"]
	if !isSet {
		folders = pathDefault
	}
	for folder := range strings.SplitSeq(folders, ":") {
		paths = append(paths, cmp.Or(folder, ".")+"/"+file)
	}
	return paths
}

func excess(entries []string) string {
	for _, entry := range entries {
		if name, _, _ := strings.Cut(entry, "="); len(entry) > variableBytesMax && runtime.GOOS == "linux" {
			return fmt.Sprintf("%s (%d bytes) is too long. The limit is %d bytes for each variable, including its name", name, len(entry), variableBytesMax)
		}
	}
	return fmt.Sprintf("its variables (%d bytes) and arguments exceed the limit of the system", len(strings.Join(entries, "")))
}
