package api

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	envcli "env-cli.invalid/sdk/go"
)

// Object is a part of a request, with the fields of its message in the protos.
type Object = map[string]any

// Key identifies an environment.
type Key struct{ Namespace, Name string }

// Variable is a resolved variable. The Value of a masked secret is empty.
type Variable struct {
	Name, Value, Origin string
	Secret              bool
	Revision            int64 `json:"modifyRevision,string"`
	Template            *Template
	ExpireTime          string
	// Temporary is set by MarkTemporary.
	Temporary bool `json:"-"`
}

// Template defines a variable. Text is nil if the value is masked.
type Template struct {
	Text   *string
	Secret bool
}

// Environment has the Revision 0 if it does not exist.
type Environment struct {
	Name, Description string
	Revision          int64 `json:"modifyRevision,string"`
	Labels            map[string]string
	Variables         []Variable
	Links             struct {
		Frozen  bool
		Parents []string
		Grants  []struct {
			Scope     string
			Variables []string
		}
	}
}

// Exists reports whether the cluster has the environment.
func (e Environment) Exists() bool { return e.Revision != 0 }

// Find returns an own or inherited variable, or nil.
func (e Environment) Find(name string) *Variable {
	at, found := slices.BinarySearchFunc(e.Variables, name, func(v Variable, name string) int { return strings.Compare(v.Name, name) })
	if !found {
		return nil
	}
	return &e.Variables[at]
}

// Own returns a variable that is not inherited, or nil.
func (e Environment) Own(name string) *Variable {
	if variable := e.Find(name); variable != nil && variable.Origin == "" {
		return variable
	}
	return nil
}

// Selection limits a read. The zero value reads the newest state of all variables, with masked secrets.
type Selection struct {
	Revision  int64
	Variables []string
	Reveal    bool
}

// Get makes a strong read, whatever the default of the member is. A missing environment is not an error.
func (c *Cluster) Get(ctx context.Context, key Key, selection Selection) (Environment, error) {
	options := Object{"consistency": "CONSISTENCY_STRONG", "revision": selection.Revision}
	if selection.Reveal {
		options["view"] = "VIEW_FULL"
	}
	request := Object{"namespace": key.Namespace, "name": key.Name, "variables": selection.Variables, "options": options}
	var response struct{ Environment Environment }
	err := c.read(ctx, "Environments/Get", request, &response)
	if envcli.Reason(err) == "ENVIRONMENT_NOT_FOUND" {
		return Environment{Name: key.Name}, nil
	}
	return response.Environment, err
}

// MarkTemporary finds the variables that will return to an earlier value. Only the home knows them, so a failure marks none.
func (c *Cluster) MarkTemporary(ctx context.Context, key Key, live Environment) {
	hasMore := slices.ContainsFunc(live.Variables, func(v Variable) bool { return v.Origin == "" && v.ExpireTime != "" })
	for token := ""; hasMore; {
		var page struct {
			TemporaryValues []struct{ Variable string }
			NextPageToken   string
		}
		err := c.read(ctx, "ChangeRequests/List", Object{"namespace": key.Namespace, "scope": key.Name, "temporaryValues": true, "pageToken": token}, &page)
		for _, value := range page.TemporaryValues {
			if variable := live.Own(value.Variable); variable != nil {
				variable.Temporary = true
			}
		}
		token, hasMore = page.NextPageToken, err == nil && page.NextPageToken != ""
	}
}

// Written is the result of a write.
type Written struct {
	Revision   int64 `json:",string"`
	Dependents struct{ Frozen int }
}

// Decision returns the operations for the present state of an environment, or a refusal.
type Decision func(live Environment) ([]Object, error)

// Change writes the operations that decide returns, on condition that the environment is still the one that decide saw.
// Otherwise it calls decide again.
func (c *Cluster) Change(ctx context.Context, key Key, decide Decision) (Written, error) {
	var written Written
	err := untilUncontested(ctx, "CONDITION_FAILED", func() error {
		request, operations, err := c.decided(ctx, key, decide)
		if request == nil {
			return err
		}
		write := func() error { return c.Call(ctx, "Environments/Write", request, &written) }
		return withVariableName(alsoAtEarlierMember(operations, write), operations)
	})
	return written, err
}

// decided returns the conditional write for the present state. It is nil after an error, and if there is nothing to write.
func (c *Cluster) decided(ctx context.Context, key Key, decide Decision) (request Object, operations []Object, err error) {
	live, err := c.Get(ctx, key, Selection{})
	if err != nil {
		return nil, nil, err
	}
	c.MarkTemporary(ctx, key, live)
	if operations, err = decide(live); err != nil || len(operations) == 0 {
		return nil, nil, err
	}
	for _, operation := range operations {
		operation["environment"] = key.Name
	}
	conditions := []Object{{"environment": key.Name, "modifyRevision": live.Revision}}
	return Object{"namespace": key.Namespace, "operations": operations, "conditions": conditions, "reason": reason}, operations, nil
}

// Warning is an effect of a write that its author may not expect.
type Warning struct{ Code, Message string }

// Preview returns the warnings of a Change. It has none if the write cannot be decided yet, which Change itself reports.
func (c *Cluster) Preview(ctx context.Context, key Key, decide Decision) ([]Warning, error) {
	ctx, cancel := context.WithTimeout(ctx, previewTimeMax)
	defer cancel()
	request, operations, _ := c.decided(ctx, key, decide)
	if request == nil {
		return nil, nil
	}
	// A plan often runs as a viewer, and must not fill the audit log with denials.
	var right struct {
		Allowed bool
		Mode    string
	}
	question := Object{"verb": "write", "namespace": key.Namespace, "environment": key.Name}
	if c.read(ctx, "Access/CanI", question, &right) == nil && !right.Allowed && right.Mode == "ACCESS_MODE_ON" {
		return nil, nil
	}
	// Other resources can write to the environment meanwhile.
	delete(request, "conditions")
	var response struct {
		Consequences struct{ Warnings []Warning }
	}
	err := alsoAtEarlierMember(operations, func() error { return c.read(ctx, "Environments/Preview", Object{"write": request}, &response) })
	return response.Consequences.Warnings, err
}

// alsoAtEarlierMember repeats a call without the field noGuess if a member of 0.8.0 refuses it. Such a member never guesses.
// The provider is upgraded before the members, because they would mark the plain values of the provider of 0.8.0.
func alsoAtEarlierMember(operations []Object, call func() error) error {
	err := call()
	if refusal, ok := errors.AsType[*envcli.Error](err); !ok || refusal.Reason != "UNKNOWN_FIELD" {
		return err
	}
	for _, operation := range operations {
		for _, update := range updatesOf(operation) {
			delete(update, "noGuess")
		}
	}
	return call()
}

func updatesOf(operation Object) []Object {
	set, _ := operation["set"].(Object)
	updates, _ := set["variables"].([]Object)
	return updates
}

// withVariableName completes a refusal that names a variable by its position, which a configuration does not show.
func withVariableName(err error, operations []Object) error {
	var refusal *envcli.Error
	if !errors.As(err, &refusal) {
		return err
	}
	for i, operation := range operations {
		for j, update := range updatesOf(operation) {
			if strings.HasPrefix(refusal.Field, fmt.Sprintf("operations[%d].variables[%d]", i, j)) {
				refusal.Message += fmt.Sprintf("\n\nThe variable is %q.", update["name"])
			}
		}
	}
	return err
}

// NotFound is the refusal for a missing environment.
func NotFound(key Key) error {
	return Refuse("ENVIRONMENT_NOT_FOUND", "The namespace %s has no environment %s. Correct the name, or create it first.", key.Namespace, key.Name)
}

// EnvironmentExists is the refusal for a new resource whose environment exists.
func EnvironmentExists(name string) error {
	return Refuse("ENVIRONMENT_EXISTS", "%s exists. Nothing was written. %s", name, StepsForNewResource(name))
}

// VariableExists is the refusal for an added variable that exists. The resource needs an import of all these names.
func VariableExists(environment, name string, imported []string, isNewResource bool) error {
	id := environment + ":" + strings.Join(imported, ",")
	steps := fmt.Sprintf("To manage it, remove the resource with 'state rm', and import it with the id %q.", id)
	if isNewResource {
		steps = StepsForNewResource(id)
	}
	return Refuse("VARIABLE_EXISTS", "%s exists in %s. Nothing was written. %s", name, environment, steps)
}

// StepsForNewResource says what to do if the object of a new resource exists. A tainted or renamed resource looks like a new one.
func StepsForNewResource(id string) string {
	return fmt.Sprintf("If the resource is tainted, use 'untaint'. If it was renamed, add a moved block. Otherwise import it with the id %q.", id)
}

// Changed is the refusal for an object that differs from the state on which the plan is based.
func Changed(object string) error {
	return Refuse("PLAN_OUTDATED", "%s changed after the plan was made. Nothing was written; plan again.", object)
}
