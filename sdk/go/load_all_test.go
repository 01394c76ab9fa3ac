package envcli

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

const batchOfTwo = `{"environments":[{"name":"a","variables":[{"name":"A","value":""}]},{"name":"b","modifyRevision":"7"}]}`

// serve passes the number of each request, from 1.
func serve(t *testing.T, handle func(count int64, w http.ResponseWriter, r *http.Request)) string {
	t.Helper()
	for _, name := range []string{"ENV_CLI_TOKEN", "ENV_CLI_TOKEN_FILE", "ENV_CLI_CERT", "ENV_CLI_KEY", "ENV_CLI_AGENT_PASSWORD_FILE"} {
		t.Setenv(name, "")
	}
	var count atomic.Int64
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { handle(count.Add(1), w, r) }))
	t.Cleanup(server.Close)
	return server.URL
}

func loadTwo(t *testing.T, ctx context.Context, config Config) ([]Values, error) {
	t.Helper()
	config.Timeout = time.Minute
	client, err := New(config)
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	return client.LoadAll(ctx, "a", "b")
}

func TestLoadAllRepeatsItsRequestAfterEachKindOfOutage(t *testing.T) {
	address := serve(t, func(count int64, w http.ResponseWriter, _ *http.Request) {
		switch count {
		case 1:
			panic(http.ErrAbortHandler)
		case 2:
			http.Error(w, `{"reason":"TOO_BUSY"}`, http.StatusTooManyRequests)
		case 3:
			http.Error(w, `{"reason":"NO_LEADER"}`, http.StatusServiceUnavailable)
		case 4:
			http.Error(w, "a proxy", http.StatusBadGateway)
		case 5:
			w.WriteHeader(http.StatusRequestTimeout)
		case 6:
			http.Error(w, `{"reason":"REQUEST_INCOMPLETE"}`, http.StatusRequestTimeout)
		default:
			fmt.Fprint(w, batchOfTwo)
		}
	})
	var reasons []string
	all, err := loadTwo(t, context.Background(), Config{Addresses: []string{address}, OnRetry: func(err error) { reasons = append(reasons, Reason(err)) }})
	if got := fmt.Sprint(reasons, all, err); got != "[UNREACHABLE TOO_BUSY NO_LEADER UNREACHABLE UNREACHABLE REQUEST_INCOMPLETE] [Values(revision=0, names=[A]) Values(revision=7, names=[])] <nil>" {
		t.Error(got)
	}
}

func TestAttemptsGrowUntilASlowMemberCanRespond(t *testing.T) {
	address := serve(t, func(_ int64, w http.ResponseWriter, _ *http.Request) {
		time.Sleep(50 * time.Millisecond)
		fmt.Fprint(w, batchOfTwo)
	})
	retries := 0
	_, err := loadTwo(t, context.Background(), Config{Addresses: []string{address}, AttemptTimeout: 10 * time.Millisecond, OnRetry: func(error) { retries++ }})
	if err != nil || retries == 0 {
		t.Error(retries, err)
	}
}

func TestLoadAllWaitsForANameThatDoesNotResolve(t *testing.T) {
	serve(t, nil)
	before := net.DefaultResolver
	defer func() { net.DefaultResolver = before }()
	net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) { return nil, errors.New("no resolver") }}
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	var cause error
	_, err := loadTwo(t, ctx, Config{Addresses: []string{"http://member.invalid"}, OnRetry: func(err error) { cause = err; cancel() }})
	if !strings.Contains(fmt.Sprint(cause), "lookup member.invalid") || !errors.Is(err, context.Canceled) {
		t.Error(cause, err)
	}
}

func TestLoadAllReadsAnAgentUntilNothingChanges(t *testing.T) {
	for lastChange, want := range map[int64]string{1: "1 1 ", 2: "2 2 ", 5: "5 5 ", 1000: "TOO_BUSY"} {
		agent := serve(t, func(count int64, w http.ResponseWriter, r *http.Request) {
			state := fmt.Sprint(min(count, lastChange))
			if w.Header().Set("ETag", state); r.Header.Get("If-None-Match") == state {
				w.WriteHeader(http.StatusNotModified)
			} else {
				fmt.Fprintf(w, `{"A":%q}`, state)
			}
		})
		all, err := loadTwo(t, context.Background(), Config{Agent: agent})
		got := ""
		for _, values := range all {
			got += values.Get("A") + " "
		}
		if got += Reason(err); got != want {
			t.Errorf("last change before request %d: got %s", lastChange, got)
		}
	}
}

func TestTLSAtAPlainPortIsExplained(t *testing.T) {
	address := strings.Replace(serve(t, nil), "http", "https", 1)
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	var cause error
	_, _ = loadTwo(t, ctx, Config{Agent: address, OnRetry: func(err error) { cause = err; cancel() }})
	if want := "UNREACHABLE: check the agent and its address: " + address + ": this port has no TLS. Correct the port, or use http://"; fmt.Sprint(cause) != want {
		t.Error(cause)
	}
}
