package envcli

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
)

// Error is the type of all errors of this package. It contains no secret.
type Error struct {
	// Reason is stable, such as "ENVIRONMENT_NOT_FOUND". docs/reference/errors.md lists all reasons.
	Reason  string
	Message string
	// Code is the class of a refusal, such as "not_found". Without a response of env-cli, it is empty, or
	// "unavailable" for an outage of the token service of a platform.
	Code     string
	Metadata map[string]string
	// Field is the path of the wrong field of the request, such as "operations[0].variables[1].name", or "".
	Field string `json:"-"`
	// Status is the HTTP status, or 0 without a response.
	Status int

	cause error
}

func (e *Error) Error() string { return e.Reason + ": " + e.Message }

// Unwrap returns the error of the context, if the context ended the call.
func (e *Error) Unwrap() error { return e.cause }

// Reason returns the reason of the [Error] in the chain of err, or "".
func Reason(err error) string {
	if own, ok := errors.AsType[*Error](err); ok {
		return own.Reason
	}
	return ""
}

func errorf(reason, format string, args ...any) *Error {
	return &Error{Reason: reason, Message: fmt.Sprintf(format, args...)}
}

// isTemporary reports whether another attempt is safe and can succeed.
func (e *Error) isTemporary() bool {
	switch e.Reason {
	case "UNREACHABLE":
		return !e.isOfGateway()
	case "RIGHTS_CHANGED", "DEADLINE_EXCEEDED":
		return true
	case "TOKEN_UNAVAILABLE":
		return e.Code == "unavailable"
	}
	return e.Status == http.StatusServiceUnavailable || e.Status == http.StatusRequestTimeout || e.Reason == "TOO_BUSY"
}

// refusalOf needs a reason in the body, because the 404 of a proxy is no deletion.
func refusalOf(r *response, isCall bool) *Error {
	var refusal Error
	err := json.Unmarshal(r.body, &refusal)
	if err != nil || refusal.Reason == "" {
		// An overloaded member or client can exceed the time for receiving a request, which is then not executed.
		if r.status == http.StatusRequestTimeout {
			return noResponse(r.address, "the request did not arrive in time", false)
		}
		// A balancer does not forward a request above its rate limit.
		if r.status == http.StatusTooManyRequests {
			return noResponse(r.address, "too many requests (HTTP status 429)", false)
		}
		// The 504 of a member has a code.
		if r.status >= http.StatusBadGateway && refusal.Code == "" {
			return noResponse(r.address, fmt.Sprintf("the proxy cannot reach a member (HTTP %d): check that one runs, and its port in the proxy", r.status), isCall)
		}
		if r.status >= http.StatusInternalServerError {
			return noResponse(r.address, fmt.Sprint("HTTP status ", r.status), isCall)
		}
		refusal = *errorf("OTHER", "%s returned HTTP status %d. Check that it is the HTTP API of env-cli, and not its gRPC port. A connection (ENV_CLI_CONNECTION) has the addresses of both", r.address, r.status)
	}
	if refusal.Reason == "UNKNOWN_FIELD" || isCall && refusal.Reason == "PATH_NOT_FOUND" {
		refusal.Message += ". If the member is older than this client, upgrade the members first"
	}
	refusal.Status = r.status
	refusal.Field = wrongField(r.body)
	return &refusal
}

func noResponse(address, cause string, mayBeExecuted bool) *Error {
	if mayBeExecuted {
		unknown := errorf("OUTCOME_UNKNOWN", "%s: %s. The call may have been executed; read the state before you repeat it", address, cause)
		unknown.Metadata = map[string]string{"problem": address + ": " + cause}
		return unknown
	}
	return errorf("UNREACHABLE", "%s: %s", address, cause)
}

// malformed omits the error of the decoder, which can quote a value.
func malformed(r *response) *Error {
	return errorf("MALFORMED_ANSWER", "the response of %s has an unexpected form. Check that it is the HTTP API of env-cli", r.address)
}
