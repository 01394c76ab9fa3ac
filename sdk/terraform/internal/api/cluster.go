// Package api contains the calls and messages of the cluster that the provider uses.
package api

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	envcli "env-cli.invalid/sdk/go"
)

// Limits for a change that other writers overtake. Terraform itself runs ten changes at a time.
const (
	attemptsMax = 50
	pauseMax    = 200 * time.Millisecond
)

// readAttemptsMax lets a read survive the loss of its member.
const readAttemptsMax = 3

// previewTimeMax limits the delay of a plan whose cluster does not exist yet.
const previewTimeMax = 10 * time.Second

// reason appears in the history and in grants.
const reason = "terraform"

// Cluster makes typed calls.
type Cluster struct{ *envcli.Client }

// read is Call for a method that changes nothing, and can therefore be repeated after a lost response.
func (c *Cluster) read(ctx context.Context, method string, request Object, response any) (err error) {
	for range readAttemptsMax {
		if err = c.Call(ctx, method, request, response); envcli.Reason(err) != "OUTCOME_UNKNOWN" {
			break
		}
	}
	return err
}

// untilUncontested repeats a read with its conditional write while the write is refused with the reason overtaken.
func untilUncontested(ctx context.Context, overtaken string, attempt func() error) error {
	for range attemptsMax {
		if err := attempt(); envcli.Reason(err) != overtaken {
			return err
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(rand.N(pauseMax)):
		}
	}
	return Refuse(overtaken, "Other writers were faster in %d attempts. Nothing was written; apply again.", attemptsMax)
}

// Refuse returns a refusal of the provider in the form of those of the cluster.
func Refuse(reason, format string, arguments ...any) error {
	return &envcli.Error{Reason: reason, Message: fmt.Sprintf(format, arguments...)}
}
