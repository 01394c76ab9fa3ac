package envcli

import (
	"maps"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
)

const (
	headersMax          = 16
	headerNameBytesMax  = 128
	headerValueBytesMax = 8192
)

var (
	headerNamePattern  = regexp.MustCompile("^[\\w!#$%&'*+.^`|~-]+$")
	headerValuePattern = regexp.MustCompile(`^[ -~]*$`)
	// They are left out, and not refused, because the command line reads the same variable and can send some of them.
	ownHeaders = strings.Fields(`accept-encoding authorization connect-timeout-ms connection content-encoding content-length
		content-type expect host if-none-match transfer-encoding upgrade x-env-cli x-env-cli-agent`)
)

// selectHeaders checks the option or the variable. Its errors quote no header.
func (c *Config) selectHeaders() *Error {
	if c.Agent != "" {
		return nil
	}
	source, pairs := "the option for headers", [][2]string{}
	for _, name := range slices.Sorted(maps.Keys(c.Headers)) {
		pairs = append(pairs, [2]string{name, string(c.Headers[name])})
	}
	if c.Headers == nil {
		source = "ENV_CLI_HEADERS"
		for part := range strings.SplitSeq(os.Getenv(source), ",") {
			if name, value, isPair := strings.Cut(part, "="); isPair {
				pairs = append(pairs, [2]string{name, value})
			} else if strings.TrimSpace(part) != "" {
				pairs = append(pairs, [2]string{})
			}
		}
	}
	if len(pairs) > headersMax {
		return errorf("INVALID_FIELD", "%s has more than %d headers", source, headersMax)
	}
	c.extraHeaders = http.Header{}
	for i, pair := range pairs {
		name, value := strings.TrimSpace(pair[0]), strings.TrimSpace(pair[1])
		if len(name) > headerNameBytesMax || len(value) > headerValueBytesMax || !headerNamePattern.MatchString(name) || !headerValuePattern.MatchString(value) {
			return errorf("INVALID_FIELD", "header %d of %s is not valid. Each needs a name and a value of printable ASCII characters, as in NAME=VALUE,NAME=VALUE", i+1, source)
		}
		if !slices.Contains(ownHeaders, strings.ToLower(name)) {
			c.extraHeaders.Set(name, value)
		}
	}
	return nil
}
