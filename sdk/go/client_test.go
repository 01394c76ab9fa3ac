package envcli

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

func snapshotOf(t *testing.T, body string) snapshot {
	t.Helper()
	s, problem := snapshot{}.confirmed(&response{status: 200, header: http.Header{"Etag": {"1"}}, body: []byte(body)}, time.Now())
	if problem != nil {
		t.Fatal(problem)
	}
	return s
}

func TestRejectedTokenOfAnIssuerIsRevokedAfterFiveMinutes(t *testing.T) {
	s, start := snapshotOf(t, `{}`), time.Now()
	for _, step := range []struct {
		seconds time.Duration
		reason  string
		want    State
	}{{0, "TOKEN_REJECTED", Away}, {299, "TOKEN_REJECTED", Away}, {300, "TOKEN_REJECTED", Revoked}, {301, "UNREACHABLE", Revoked}} {
		if s = s.failed(&Error{Reason: step.reason}, true, start.Add(step.seconds*time.Second)); s.status.State != step.want {
			t.Errorf("%v: got %s", step, s.status.State)
		}
	}
}

func TestUnconfirmedValuesAreAway(t *testing.T) {
	for _, c := range []struct {
		ageAtAgent, silence, wantAge time.Duration
		want                         State
	}{{0, 59, 0, Following}, {0, 60, 60, Away}, {1, 2, 3, Away}} {
		s := snapshotOf(t, `{}`)
		s.status.Age = c.ageAtAgent * time.Second
		got := s.statusAt(s.confirmedAt.Add(c.silence * time.Second))
		if got.State != c.want || got.Age != c.wantAge*time.Second || (got.Problem == nil) != (c.want == Following) {
			t.Errorf("%v: got %v", c, got)
		}
	}
}

func TestSlowLoopGetsTheNewestStateWithAllChangedNames(t *testing.T) {
	live := &Live{snapshot: snapshotOf(t, `{"A":"1","B":"","C":"1"}`), replaced: make(chan struct{})}
	for change := range live.Changes(context.Background()) {
		if change.Values.Get("A") == "2" {
			if !slices.Equal(change.Changed, []string{"A", "B", "D"}) {
				t.Errorf("got %v", change.Changed)
			}
			break
		}
		live.publish(snapshotOf(t, `{"A":"2","B":"","C":"1"}`))
		live.publish(snapshotOf(t, `{"A":"2","C":"1","D":""}`))
	}
}

func newClient(t *testing.T) (*Client, Config) {
	t.Helper()
	config := Config{Addresses: []string{"https://127.0.0.1:0"}, Token: "planted", Connection: "planted", Headers: map[string]Secret{"X-Gate": "planted"}}
	client, err := New(config)
	if err != nil {
		t.Fatal(err)
	}
	return client, config
}

func TestCancelledContextIsTheCauseOfTheError(t *testing.T) {
	client, _ := newClient(t)
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	if _, err := client.Load(ctx, "web"); !errors.Is(err, context.Canceled) || Reason(err) != "CANCELLED" {
		t.Errorf("got %v", err)
	}
}

func TestRateLimitOfABalancerIsRepeatedUnlikeAQuota(t *testing.T) {
	for body, want := range map[string]string{"<html>": "", `{"message":"Too Many Requests"}`: "", `{"reason":"NOSPACE"}`: "NOSPACE"} {
		var isLimited atomic.Bool
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			if isLimited.Swap(false) {
				http.Error(w, body, http.StatusTooManyRequests)
				return
			}
			w.Header().Set("ETag", `"1"`)
			fmt.Fprint(w, "{}")
		}))
		defer server.Close()
		client, _ := New(Config{Addresses: []string{server.URL}})
		isLimited.Store(true)
		_, read := client.Load(context.Background(), "web")
		isLimited.Store(true)
		if write := client.Call(context.Background(), "Environments/Write", nil, nil); Reason(read) != want || Reason(write) != want {
			t.Errorf("%s: got %v and %v", body, read, write)
		}
	}
}

func TestRefusalNamesTheWrongField(t *testing.T) {
	for value, want := range map[string]string{"CggKA2EuYhIBeA": "a.b", "CggKA2E": "", "": "", "!": ""} {
		body := `{"reason":"INVALID_FIELD","details":[{"type":"google.rpc.BadRequest","value":"` + value + `"}]}`
		if got := refusalOf(&response{status: 400, body: []byte(body)}, true).Field; got != want {
			t.Errorf("%s: got %q", value, got)
		}
	}
}

func TestUnknownMethodOrFieldSaysToUpgradeTheMembers(t *testing.T) {
	for _, c := range []struct {
		reason string
		isCall bool
	}{{"UNKNOWN_FIELD", true}, {"PATH_NOT_FOUND", true}, {"PATH_NOT_FOUND", false}} {
		refusal := refusalOf(&response{status: 400, body: []byte(`{"reason":"` + c.reason + `"}`)}, c.isCall)
		if strings.Contains(refusal.Message, "upgrade the members first") != c.isCall {
			t.Errorf("%v: got %q", c, refusal.Message)
		}
	}
}

func TestCallDoesNotWriteThePlaceholderOfASecret(t *testing.T) {
	client, _ := newClient(t)
	err := client.Call(context.Background(), "Environments/Write", map[string]any{"value": Secret("planted")}, nil)
	if Reason(err) != "INVALID_FIELD" {
		t.Errorf("got %v", err)
	}
}

func TestTokenOptionReplacesTheIdentityOfVariables(t *testing.T) {
	t.Setenv("ENV_CLI_CERT", "administrator.pem")
	client, _ := newClient(t)
	if token, _ := client.members().config.credential(context.Background()); token != "planted" {
		t.Error("the token is not used")
	}
}

func TestHeadersOptionReplacesTheVariable(t *testing.T) {
	t.Setenv("ENV_CLI_HEADERS", "X-Other=1")
	client, _ := newClient(t)
	if got := client.members().config.extraHeaders; len(got) != 1 || got.Get("X-Gate") != "planted" {
		t.Errorf("got %v", got)
	}
}

// server has unexported fields, below which fmt calls no method.
type server struct {
	client *Client
	values Values
	live   *Live
}

func TestNoFormatShowsASecret(t *testing.T) {
	client, config := newClient(t)
	s := snapshotOf(t, `{"KEY":"planted"}`)
	for _, value := range []any{config, client, s.values, &Live{snapshot: s}, server{client, s.values, &Live{snapshot: s}}} {
		var text strings.Builder
		fmt.Fprintf(&text, "%v %+[1]v %#[1]v %[1]s %[1]d", value)
		slog.New(slog.NewJSONHandler(&text, nil)).Info("", "value", value)
		slog.New(slog.NewTextHandler(&text, nil)).Info("", "value", value)
		if strings.Contains(text.String(), "planted") {
			t.Errorf("%T shows the secret", value)
		}
	}
}
