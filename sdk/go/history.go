package envcli

import (
	"cmp"
	"regexp"
	"strconv"
)

// The tag of a member begins with its cluster and its epoch, which rises with each restore. That of an agent does not.
var historyPattern = regexp.MustCompile(`^(?:W/)?"([0-9a-f]{32})\.(\d+)[.-]`)

const (
	replacedCluster = "replaced-cluster"
	emptyCluster    = "empty-cluster"
	lostAccess      = "lost-access"
)

var messageByCause = map[string]string{
	replacedCluster: "the member has the state from before a restore. " +
		"Stop it, and start the restored members. To keep its state instead, create a backup of it and restore that. " +
		"If this program has followed a drill or another copy by mistake, restart it",
	emptyCluster: "the values are from another cluster, and this one does not have them. " +
		"Restore a backup of the first cluster, or create the environment in the new one",
	lostAccess: "the cluster was restored or replaced, and does not know the token or the grant of this client. " +
		"Repeat its grants with 'env-cli access grant', and then replace a lost token by one from 'env-cli token create', or add its issuer again",
}

// historyOutage returns an error if another history than that of the values with etag explains the result of a read.
func historyOutage(address, etag string, result *response, problem *Error) *Error {
	known := historyPattern.FindStringSubmatch(etag)
	if known == nil {
		return nil
	}
	cluster, epoch, reason := known[1], known[2], ""
	if problem != nil {
		// A member names only the parts that can explain its refusal.
		cluster, epoch, reason = cmp.Or(problem.Metadata["cluster_id"], cluster), cmp.Or(problem.Metadata["epoch"], epoch), problem.Reason
	} else if found := historyPattern.FindStringSubmatch(result.header.Get("ETag")); found != nil {
		cluster, epoch = found[1], found[2]
	}
	isMissing, isRefused := reason == "ENVIRONMENT_NOT_FOUND", reason == "TOKEN_REJECTED" || reason == "ACCESS_DENIED"
	var cause string
	switch {
	case cluster == known[1] && numberOf(epoch) < numberOf(known[2]) && (problem == nil || isMissing || isRefused):
		cause = replacedCluster
	case isMissing && cluster != known[1]:
		cause = emptyCluster
	case isRefused && (cluster != known[1] || epoch != known[2]):
		cause = lostAccess
	default:
		return nil
	}
	return &Error{Reason: "UNREACHABLE", Message: address + ": " + messageByCause[cause], Metadata: map[string]string{"cause": cause}}
}

// historyCause is empty unless [historyOutage] has returned the error.
func historyCause(err error) string {
	if problem, isOwn := err.(*Error); isOwn && messageByCause[problem.Metadata["cause"]] != "" {
		return problem.Metadata["cause"]
	}
	return ""
}

func numberOf(digits string) uint64 {
	number, _ := strconv.ParseUint(digits, 10, 64)
	return number
}
