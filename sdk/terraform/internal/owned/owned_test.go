package owned

import (
	"encoding/json"
	"testing"

	envcli "env-cli.invalid/sdk/go"
	"env-cli.invalid/sdk/terraform/internal/api"
)

func plain(text string, revision int64) Set {
	return Set{"A": {Definition{Kind: Plain, Text: text}, revision}}
}

func template(text string, revision int64) Set {
	return Set{"A": {Definition{Kind: Template, Text: text}, revision}}
}

func secret(version, revision int64) Set {
	return Set{"A": {Definition{Kind: Secret, Version: version}, revision}}
}

// environment has the variable A at revision 5 with these fields, or no variable.
func environment(t *testing.T, fields string) (live api.Environment) {
	t.Helper()
	if fields == "" {
		return live
	}
	if err := json.Unmarshal([]byte(`{"variables":[{"name":"A","modifyRevision":"5",`+fields+`}]}`), &live); err != nil {
		t.Fatal(err)
	}
	return live
}

func TestRefreshed(t *testing.T) {
	for _, row := range []struct {
		rule  string
		known Set
		live  string
		want  Set
	}{
		{"a changed value is drift", plain("x", 4), `"value":"y"`, plain("y", 5)},
		{"an inherited variable is not owned", plain("x", 4), `"value":"x","origin":"base"`, nil},
		{"a marked value leaves the state", plain("x", 4), `"secret":true`, secret(0, 5)},
		{"an unchanged secret keeps its version", secret(2, 5), `"secret":true`, secret(2, 5)},
		{"a changed secret loses its version", secret(2, 4), `"secret":true`, secret(0, 5)},
		{"a secret from a backup loses its version", secret(2, 6), `"secret":true`, secret(0, 5)},
		{"an unmarked secret stays out of the state", secret(2, 4), `"value":"y"`, secret(0, 5)},
		{"a changed template is drift", template("x", 4), `"template":{"text":"y"}`, template("y", 5)},
		{"a changed part is no drift", template("x", 4), `"secret":true,"template":{"text":"x"}`, template("x", 5)},
		{"a revealed text stays out of the state", template("x", 4), `"secret":true,"template":{"text":"y"}`, template(HiddenText, 5)},
		{"a masked template stays undecided", template("x", 4), `"secret":true,"template":{}`, template("x", 4)},
	} {
		if got := row.known.Refreshed(environment(t, row.live)); got["A"] != row.want["A"] {
			t.Errorf("%s: got %v, want %v", row.rule, got, row.want)
		}
	}
}

func TestOperations(t *testing.T) {
	set := func(update string) string { return `[{"set":{"variables":[{` + update + `}]}}]` }
	for _, row := range []struct {
		rule       string
		from, to   Set
		live, want string
	}{
		{"an existing variable needs an import", nil, plain("x", 0), `"value":"x"`, "VARIABLE_EXISTS"},
		{"an override is no conflict", nil, plain("x", 0), `"origin":"base"`, set(`"name":"A","noGuess":true,"value":"x"`)},
		{"a changed value gets no guess", plain("x", 5), plain("z", 0), `"value":"x"`, set(`"name":"A","noGuess":true,"value":"z"`)},
		{"a template declares nothing", nil, template("x", 0), "", set(`"name":"A","template":"x"`)},
		{"an override of a secret is not plain", nil, plain("x", 0), `"origin":"base","secret":true`, "VARIABLE_IS_SECRET"},
		{"a secret does not become plain", secret(0, 5), plain("x", 0), `"secret":true`, "VARIABLE_IS_SECRET"},
		{"a later change is not overwritten", plain("x", 4), plain("z", 0), `"value":"y"`, "PLAN_OUTDATED"},
		{"a later change is not deleted", plain("x", 4), nil, `"value":"y"`, "PLAN_OUTDATED"},
		{"a later deletion is not undone", plain("x", 4), plain("z", 0), "", "PLAN_OUTDATED"},
		{"an untouched variable is no conflict", plain("x", 4), plain("x", 0), `"value":"y"`, "null"},
		{"an inherited variable is not deleted", plain("x", 4), nil, `"origin":"base"`, "null"},
		{"a changed part is no conflict", template("x", 4), nil, `"template":{"text":"x"}`, `[{"unset":{"names":["A"]}}]`},
		{"a new version needs a value", secret(1, 5), secret(2, 0), `"secret":true`, "SECRET_MISSING"},
		{"version 0 keeps the value", plain("x", 5), secret(0, 0), `"value":"x"`, set(`"keepValue":true,"name":"A","secret":true`)},
	} {
		operations, err := Change{From: row.from, To: row.to}.Operations(environment(t, row.live))
		got := envcli.Reason(err)
		if err == nil {
			encoded, _ := json.Marshal(operations)
			got = string(encoded)
		}
		if got != row.want {
			t.Errorf("%s: got %s, want %s", row.rule, got, row.want)
		}
	}
}
