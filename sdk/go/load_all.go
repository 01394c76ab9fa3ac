package envcli

import (
	"context"
	"encoding/json"
	"net/http"
)

// Limits how often LoadAll reads each environment if it cannot get all of them with one request.
const passesMax = 50

// LoadAll returns the values of several environments in the order of their names, or an error and no values.
//
// From members, the values are one state: they show a transaction completely or not at all. From an agent, they are
// values that the agent had at one time. It follows each environment separately, so these can show a part of a transaction.
func (c *Client) LoadAll(ctx context.Context, names ...string) ([]Values, error) {
	limited, cancel := context.WithTimeout(ctx, c.members().config.Timeout)
	defer cancel()
	var all []Values
	var problem *Error
	if len(names) > 1 && c.members().config.Agent == "" {
		all, problem = c.loadBatch(limited, names)
	}
	if all == nil && problem == nil {
		all, problem = c.loadUntilStable(limited, names)
	}
	if problem != nil {
		problem.cause = ctx.Err()
		return nil, problem
	}
	for i, values := range all {
		values.warnIfFrozen(names[i])
	}
	return all, nil
}

type batchResponse struct {
	Environments []struct {
		Name           string
		ModifyRevision int64 `json:",string"`
		Links          struct{ Frozen bool }
		Variables      []struct {
			Name  string
			Value *string
		}
	}
}

// loadBatch returns neither values nor an error if one response cannot have all environments: they have several homes,
// are too large, or one is missing or has an invalid name. Single reads then succeed, or name the environment.
func (c *Client) loadBatch(ctx context.Context, names []string) ([]Values, *Error) {
	options := map[string]string{"view": "VIEW_FULL", "consistency": "CONSISTENCY_STRONG"}
	body, _ := json.Marshal(map[string]any{"namespace": c.Namespace(), "names": names, "options": options})
	result, problem := c.members().retry(ctx, request{target: "/envcli.v1.Environments/BatchGet", body: body})
	if problem != nil {
		if problem.Status == 0 || problem.isTemporary() || problem.Code == "unauthenticated" || problem.Code == "permission_denied" {
			return nil, problem
		}
		return nil, nil
	}
	var batch batchResponse
	if json.Unmarshal(result.body, &batch) != nil {
		return nil, malformed(result)
	}
	if len(batch.Environments) != len(names) {
		return nil, nil
	}
	all := make([]Values, len(names))
	for i, environment := range batch.Environments {
		content := make(map[string]string, len(environment.Variables))
		for _, variable := range environment.Variables {
			if variable.Value == nil {
				return nil, malformed(result)
			}
			content[variable.Name] = *variable.Value
		}
		if environment.Name != names[i] {
			return nil, malformed(result)
		}
		all[i] = Values{content: func() map[string]string { return content }, revision: environment.ModifyRevision, frozen: environment.Links.Frozen}
	}
	return all, nil
}

// loadUntilStable reads the environments in turn, until all others have been confirmed after the last new values.
// All values were then current at the time of that read. A confirmation transfers no values and is not audited.
func (c *Client) loadUntilStable(ctx context.Context, names []string) ([]Values, *Error) {
	all, etags := make([]Values, len(names)), make([]string, len(names))
	for reads, stable := 0, 0; stable < len(names); reads, stable = reads+1, stable+1 {
		if reads == passesMax*len(names) {
			return nil, errorf("TOO_BUSY", "the environments changed during each of %d attempts to read one state of them. Try again", passesMax)
		}
		i := reads % len(names)
		result, problem := c.members().retry(ctx, request{target: c.target(names[i]), etag: etags[i]})
		if problem != nil {
			return nil, problem
		}
		if result.status == http.StatusOK {
			if all[i], problem = valuesOf(result); problem != nil {
				return nil, problem
			}
			etags[i], stable = result.header.Get("ETag"), 0
		}
	}
	return all, nil
}
