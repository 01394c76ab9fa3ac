package envcli

import (
	"net/http"
	"time"
)

// A member also rejects a good token of an issuer while it lacks a new signing key.
const rejectionTimeMax = 5 * time.Minute

// Twice the longest wait. A paused process sends no requests, and gets no error.
const silenceTimeMax = 2 * waitMax

// State is the state of a [Live]. The last values stay available in all states.
type State string

// Revoked and Deleted last until values arrive again, also during an outage.
const (
	Following State = "following"
	Away      State = "away"
	Revoked   State = "revoked"
	Deleted   State = "deleted"
	Closed    State = "closed"
)

// Status describes how current the values of a [Live] are.
type Status struct {
	State State
	// Age is the time since the cluster confirmed the values. It is 0 while following.
	Age time.Duration
	// Address sent the last confirmation.
	Address string
	// Problem is the last error, or nil while following.
	Problem error
	// Frozen is [Values.Frozen] of the last values.
	Frozen bool
}

// A snapshot is the result of all responses so far.
type snapshot struct {
	status      Status
	values      Values
	etag        string
	confirmedAt time.Time
	rejectedAt  time.Time
}

func (s snapshot) confirmed(r *response, now time.Time) (snapshot, *Error) {
	if r.status == http.StatusOK {
		values, problem := valuesOf(r)
		if problem != nil {
			return s, problem
		}
		s.values, s.etag = values, r.header.Get("ETag")
	}
	s.status = Status{State: Following, Age: r.age(), Address: r.address}
	s.confirmedAt, s.rejectedAt = now, time.Time{}
	return s, nil
}

func (s snapshot) failed(problem *Error, hasIssuedToken bool, now time.Time) snapshot {
	s.status.Problem = problem
	if s.status.State == Following {
		s.status.State = Away
	}
	switch problem.Reason {
	case "ENVIRONMENT_NOT_FOUND":
		s.status.State = Deleted
	case "ACCESS_DENIED", "IDENTITY_BLOCKED":
		s.status.State = Revoked
	case "TOKEN_REJECTED":
		if s.rejectedAt.IsZero() {
			s.rejectedAt = now
		}
		if !hasIssuedToken || now.Sub(s.rejectedAt) >= rejectionTimeMax {
			s.status.State = Revoked
		}
	}
	return s
}

func (s snapshot) statusAt(now time.Time) Status {
	status, silence := s.status, now.Sub(s.confirmedAt)
	status.Frozen = s.values.frozen
	if status.State == Following {
		switch {
		case status.Age > 0:
			status.Problem = errorf("UNREACHABLE", "the agent at %s gets no updates from the cluster. Check its log", status.Address)
		case silence >= silenceTimeMax:
			status.Problem = errorf("UNREACHABLE", "no request has ended for %v. Check the network, and whether the process was paused", silenceTimeMax)
		default:
			return status
		}
		status.State = Away
	}
	status.Age += silence
	return status
}
