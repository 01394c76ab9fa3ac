// Package owned decides what is drift, what is a conflict and what to write, for the variables that one resource owns. It does no I/O.
package owned

import (
	"maps"
	"slices"

	"env-cli.invalid/sdk/terraform/internal/api"
)

// Kind is the argument that defines a variable.
type Kind int

// The zero Kind stands for a variable that the resource does not own.
const (
	Plain Kind = iota + 1
	Template
	Secret
)

// HiddenText replaces the text of a template that only callers with the right reveal may read.
const HiddenText = "(hidden)"

// Definition is what a configuration says about a variable. It never contains a secret.
type Definition struct {
	Kind Kind
	// Text is the plain value or the template.
	Text string
	// Version is that of a secret. 0 stands for a value that the provider did not write.
	Version int64
}

// Variable is a definition, and the revision at which the cluster had it.
type Variable struct {
	Definition
	Revision int64
}

// Set contains variables by name.
type Set map[string]Variable

// Refreshed returns the variables as the cluster has them. It omits deleted ones, also if an inherited variable has taken their place.
func (s Set) Refreshed(live api.Environment) Set {
	refreshed := Set{}
	for name, known := range s {
		if variable := live.Own(name); variable != nil {
			refreshed[name] = known.refreshed(variable)
		}
	}
	return refreshed
}

func (v Variable) refreshed(live *api.Variable) Variable {
	var definition Definition
	switch {
	case v.Kind == Secret && v.Revision == live.Revision, v.needsText(live):
		return v
	case v.Kind == Secret, live.Secret && live.Template == nil:
		// A secret whose mark was removed must not enter the state either.
		definition = Definition{Kind: Secret}
	case live.Template == nil:
		definition = Definition{Kind: Plain, Text: live.Value}
	case !live.Secret:
		definition = Definition{Kind: Template, Text: *live.Template.Text}
	case v.Kind == Template && v.isCurrent(live):
		definition = v.Definition
	default:
		definition = Definition{Kind: Template, Text: HiddenText}
	}
	return Variable{definition, live.Revision}
}

// isCurrent reports whether the definition is unchanged. The revision of a template also rises with each change of a part.
func (v Variable) isCurrent(live *api.Variable) bool {
	hasText := v.Kind == Template && live.Template != nil && live.Template.Text != nil
	return v.Revision == live.Revision || hasText && *live.Template.Text == v.Text
}

func (v Variable) needsText(live *api.Variable) bool {
	return v.Kind == Template && v.Revision != live.Revision && live.Template != nil && live.Template.Text == nil
}

// Undecided returns the masked templates for which only the text shows whether they have changed, or one of their parts.
func (s Set) Undecided(live api.Environment) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(s)), func(name string) bool {
		variable := live.Own(name)
		return variable == nil || !s[name].needsText(variable)
	})
}

// Unversioned returns the variables with the version 0, so that a change writes each secret again.
func (s Set) Unversioned() Set {
	result := Set{}
	for name, variable := range s {
		variable.Version = 0
		result[name] = variable
	}
	return result
}

// Foreign returns the own variables of the environment that are not in the set.
func (s Set) Foreign(live api.Environment) []string {
	var names []string
	for _, variable := range live.Variables {
		if _, isOwned := s[variable.Name]; !isOwned && variable.Origin == "" {
			names = append(names, variable.Name)
		}
	}
	return names
}
