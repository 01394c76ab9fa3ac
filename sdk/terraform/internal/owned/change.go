package owned

import (
	"errors"
	"maps"
	"slices"

	envcli "env-cli.invalid/sdk/go"
	"env-cli.invalid/sdk/terraform/internal/api"
)

const noExpiry = "1970-01-01T00:00:00Z"

// Change leads from the state to the plan.
type Change struct {
	From, To Set
	Secrets  map[string]envcli.Secret
}

// Touches reports whether the plan changes a variable.
func (c Change) Touches(name string) bool { return c.From[name].Definition != c.To[name].Definition }

// Removed returns the sorted names that the plan no longer has.
func (c Change) Removed() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(c.From)), func(name string) bool { return c.To[name].Kind != 0 })
}

// Operations returns the operations of the write, or all refusals. Variables that the plan does not change cause neither.
func (c Change) Operations(live api.Environment) ([]api.Object, error) {
	var operations, updates []api.Object
	var removed []string
	var refusals []error
	for _, name := range c.Removed() {
		if live.Own(name) != nil {
			removed = append(removed, name)
			refusals = append(refusals, c.conflict(name, live))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(c.To)) {
		if c.Touches(name) {
			update, err := c.update(name, live)
			if present := live.Own(name); err == nil && present != nil && present.Temporary && update["keepValue"] == nil {
				// A write of the present value would otherwise keep its return.
				update["expireTime"] = noExpiry
			}
			updates = append(updates, update)
			refusals = append(refusals, err)
		}
	}
	if err := errors.Join(refusals...); err != nil {
		return nil, err
	}
	if len(removed) > 0 {
		operations = append(operations, api.Object{"unset": api.Object{"names": removed}})
	}
	if len(updates) > 0 {
		operations = append(operations, api.Object{"set": api.Object{"variables": updates}})
	}
	return operations, nil
}

func (c Change) conflict(name string, live api.Environment) error {
	known, isOwned := c.From[name]
	switch variable := live.Own(name); {
	case !isOwned && variable != nil:
		return api.VariableExists(live.Name, name, []string{name}, len(c.From) == 0)
	case isOwned && (variable == nil || !known.isCurrent(variable)):
		return api.Changed(name + " in " + live.Name)
	}
	return nil
}

func (c Change) update(name string, live api.Environment) (api.Object, error) {
	if err := c.conflict(name, live); err != nil {
		return nil, err
	}
	switch wanted := c.To[name]; {
	case wanted.Kind == Plain && isUnmarkedTemplate(live.Own(name)):
		// The variable would otherwise keep the mark of a part.
		return api.Object{"name": name, "value": wanted.Text, "secret": false}, nil
	case wanted.Kind == Plain:
		// Without "secret": false, the variable gets the mark that a new parent brings.
		// A guessed mark would make the next plan fail.
		return api.Object{"name": name, "value": wanted.Text, "noGuess": true}, RequirePlain(name, live)
	case wanted.Kind == Template:
		return api.Object{"name": name, "template": wanted.Text}, nil
	case wanted.Version == 0 && live.Own(name) != nil:
		return api.Object{"name": name, "keepValue": true, "secret": true}, nil
	case wanted.Version == 0 || c.Secrets[name] == "":
		// Pipelines pass a missing secret as an empty string.
		return nil, api.Refuse("SECRET_MISSING",
			"%s in %s needs a value. Nothing was written. Give it a version above 0, and a value in secrets_wo that is not empty.", name, live.Name)
	default:
		return api.Object{"name": name, "value": string(c.Secrets[name]), "secret": true}, nil
	}
}

// RequirePlain refuses a plain value for a variable that would be secret after the write.
func RequirePlain(name string, live api.Environment) error {
	variable := live.Find(name)
	if variable == nil || !variable.Secret || isUnmarkedTemplate(live.Own(name)) {
		return nil
	}
	return api.Refuse("VARIABLE_IS_SECRET",
		"%s is a secret in %s, but it is in values, which states and plans contain. Move it to secrets_wo and secret_versions.", name, live.Name)
}

func isUnmarkedTemplate(variable *api.Variable) bool {
	return variable != nil && variable.Template != nil && !variable.Template.Secret
}
