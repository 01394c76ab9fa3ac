package envcli

import (
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"os"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

const (
	connectionPrefix   = "envcli-connection."
	connectionVersion  = "1"
	connectionBytesMax = 16 << 10
	addressesMax       = 16
	namespaceBytesMax  = 128
	checksumDigits     = 8

	lineVariable = "ENV_CLI_CONNECTION"
	fileVariable = "ENV_CLI_CONNECTION_FILE"
)

var (
	wordPattern     = regexp.MustCompile(`^[\w.-]+$`)
	endpointPattern = regexp.MustCompile(`^` + hostPattern + `:\d{1,5}$`)
)

// A connection is the content of a line. docs/programs/connections.md describes the format.
type connection struct {
	Endpoints, URLs []string
	Namespace       string
	TLS             *bool
	SystemCAs       bool
	WebSocket       bool

	cas   []*x509.Certificate
	token Secret
}

// connectionOfVariables refuses other variables that contradict the line.
func connectionOfVariables() (*connection, *Error) {
	name, source, text := lineVariable, lineVariable, os.Getenv(lineVariable)
	if text == "" {
		// In UTF-16, this is a byte order mark and one character more than the limit.
		content, err := readStart(os.Getenv(fileVariable), 2*(connectionBytesMax+2))
		if err != nil {
			return nil, errorf("INVALID_FIELD", "%s must be the path of a file that you can read. The line itself belongs in %s", fileVariable, lineVariable)
		}
		// Windows PowerShell writes UTF-16 for `>`. A connection has only ASCII.
		if wide, isWide := strings.CutPrefix(content, "\xff\xfe"); isWide {
			content = strings.ReplaceAll(wide, "\x00", "")
		}
		name, source, text = fileVariable, "the file of "+fileVariable, content
	}
	parsed, problem := parseConnection(text, source)
	if problem != nil {
		return nil, problem
	}
	rivals := []string{fileVariable, "ENV_CLI_ENDPOINT", "ENV_CLI_URL", "ENV_CLI_CA", "ENV_CLI_CONTEXT", "ENV_CLI_REGION_CONTEXTS"}
	if parsed.token != "" {
		rivals = append(rivals, "ENV_CLI_TOKEN", "ENV_CLI_TOKEN_FILE", "ENV_CLI_CERT", "ENV_CLI_IDENTITY")
	}
	for _, rival := range rivals {
		if rival != name && os.Getenv(rival) != "" {
			return nil, errorf("INVALID_FIELD", "%s and %s cannot be used together. Unset one of them", name, rival)
		}
	}
	return parsed, nil
}

// parseConnection never quotes the line, because it is a secret.
func parseConnection(text, source string) (*connection, *Error) {
	line := strings.TrimFunc(text, func(r rune) bool { return unicode.IsSpace(r) || r == '\ufeff' })
	var parts [6]string
	copy(parts[:], strings.SplitN(line, ".", len(parts)))
	version, fields, cas, token, checksum := parts[1], parts[2], parts[3], parts[4], parts[5]
	hash := sha256.Sum256([]byte(strings.TrimSuffix(line, "."+checksum)))
	parsed := &connection{token: Secret(token)}
	switch {
	case len(text) > connectionBytesMax:
		return nil, errorf("INVALID_FIELD", "%s is longer than %d bytes", source, connectionBytesMax)
	case !strings.HasPrefix(line, connectionPrefix):
		return nil, errorf("INVALID_FIELD", "%s does not begin with %q. Give the whole line, without quotes", source, connectionPrefix)
	case version != connectionVersion && version != "" && strings.Trim(version, "0123456789") == "":
		return nil, errorf("INVALID_FIELD", "%s has a later format. Update this program", source)
	case !wordPattern.MatchString(line):
		return nil, errorf("INVALID_FIELD", "%s contains a blank, a line break or another foreign character. Copy it again as one line", source)
	case len(checksum) < checksumDigits:
		return nil, errorf("INVALID_FIELD", "%s is cut off. Copy the whole line again", source)
	case version != connectionVersion || checksum != hex.EncodeToString(hash[:])[:checksumDigits]:
		return nil, errorf("INVALID_FIELD", "%s is damaged: its checksum is wrong. Copy it again", source)
	case parsed.decode(fields, cas) != nil || !parsed.isValid():
		return nil, errorf("INVALID_FIELD", "%s has an invalid address, namespace, CA or token. Create a new one", source)
	}
	return parsed, nil
}

func (c *connection) decode(fields, cas string) error {
	der, err := base64.RawURLEncoding.DecodeString(cas)
	if err != nil {
		return err
	}
	if c.cas, err = x509.ParseCertificates(der); err != nil {
		return err
	}
	object, err := base64.RawURLEncoding.DecodeString(fields)
	if err != nil {
		return err
	}
	return json.Unmarshal(object, c)
}

func (c *connection) isValid() bool {
	switch {
	case c.TLS == nil, len(c.Endpoints) == 0, !allMatch(c.Endpoints, endpointPattern), !allMatch(c.URLs, addressPattern):
		return false
	case len(c.Namespace) > namespaceBytesMax, !wordPattern.MatchString(c.Namespace):
		return false
	case *c.TLS:
		return !slices.ContainsFunc(c.URLs, func(url string) bool { return strings.HasPrefix(url, "http:") })
	}
	return c.token == "" && len(c.cas) == 0
}

func allMatch(list []string, pattern *regexp.Regexp) bool {
	return list != nil && len(list) <= addressesMax && !slices.ContainsFunc(list, func(each string) bool { return !pattern.MatchString(each) })
}

func containsConnection(text string) bool {
	return strings.Contains(text, connectionPrefix+connectionVersion+".")
}
