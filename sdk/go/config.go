package envcli

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"
)

const (
	timeoutDefault = 10 * time.Second
	tokenBytesMax  = 32 << 10
)

var (
	addressPattern = regexp.MustCompile(`^https?://([\w.-]+|\[[\da-fA-F:.]+\])(:\d{1,5})?$`)
	tokenPattern   = regexp.MustCompile(`^[ -~]+$`)
)

// Config describes a connection. Empty fields come from the variables in parentheses.
type Config struct {
	// Addresses of the members of one cluster, such as "https://host:7391" (ENV_CLI_URL, separated by commas).
	Addresses []string
	// Agent is the address of an agent, in place of Addresses (ENV_CLI_AGENT_URL). It gets no token and no certificate.
	Agent string
	// AgentPasswordFile is read for each request (ENV_CLI_AGENT_PASSWORD_FILE).
	AgentPasswordFile string
	// Namespace defaults to "default" (ENV_CLI_NAMESPACE). An agent has its own.
	Namespace string
	// CAFile defaults to the CAs of the system (ENV_CLI_CA).
	CAFile string

	// The identity is the first of a certificate (ENV_CLI_CERT, ENV_CLI_KEY), a token (ENV_CLI_TOKEN) and a token
	// file (ENV_CLI_TOKEN_FILE). If one of these fields is set, none of these variables applies.
	CertFile, KeyFile, TokenFile string
	Token                        Secret

	// Timeout limits a call with all of its attempts. It defaults to 10 seconds.
	Timeout time.Duration
	// AttemptTimeout limits the first attempt of a load, and doubles with each slow attempt.
	// Its default and its maximum is Timeout, divided by the number of addresses up to 3.
	AttemptTimeout time.Duration
	// RandomStart begins at a random address in place of the first one, so that many processes spread over the members.
	RandomStart bool
	// OnRetry gets the error before a load or a call tries all addresses again.
	OnRetry func(error)
}

// Secret is a string that fmt, slog and encoding/json do not show.
type Secret string

const secretPlaceholder = "(hidden envcli.Secret)"

// Format implements [fmt.Formatter].
func (Secret) Format(f fmt.State, _ rune) { fmt.Fprint(f, secretPlaceholder) }

// MarshalText implements [encoding.TextMarshaler].
func (Secret) MarshalText() ([]byte, error) { return []byte(secretPlaceholder), nil }

// complete applies the variables and the defaults, and checks the result.
func (c *Config) complete() *Error {
	c.Addresses = slices.Clone(c.Addresses)
	if len(c.Addresses) == 0 && c.Agent == "" {
		if c.Agent = os.Getenv("ENV_CLI_AGENT_URL"); c.Agent == "" {
			c.Addresses = strings.Split(os.Getenv("ENV_CLI_URL"), ",")
		}
	}
	if c.Agent != "" {
		if len(c.Addresses) > 0 || c.Namespace != "" || c.hasIdentity() {
			return errorf("INVALID_FIELD", "an agent has its own members, namespace and identity. Remove these options")
		}
		c.Addresses = []string{c.Agent}
		c.AgentPasswordFile = cmp.Or(c.AgentPasswordFile, os.Getenv("ENV_CLI_AGENT_PASSWORD_FILE"))
	} else if !c.hasIdentity() {
		c.CertFile, c.KeyFile = os.Getenv("ENV_CLI_CERT"), os.Getenv("ENV_CLI_KEY")
		c.TokenFile, c.Token = os.Getenv("ENV_CLI_TOKEN_FILE"), Secret(os.Getenv("ENV_CLI_TOKEN"))
	}
	c.Namespace = cmp.Or(c.Namespace, os.Getenv("ENV_CLI_NAMESPACE"), "default")
	c.CAFile = cmp.Or(c.CAFile, os.Getenv("ENV_CLI_CA"))
	if c.Timeout = cmp.Or(c.Timeout, timeoutDefault); c.Timeout < 0 || c.AttemptTimeout < 0 {
		return errorf("INVALID_FIELD", "the timeout must be positive")
	}
	for i, address := range c.Addresses {
		address = strings.TrimSuffix(strings.TrimSpace(address), "/")
		if !addressPattern.MatchString(address) {
			// A wrong address can contain a password.
			return errorf("INVALID_FIELD", "address %d must have the form https://HOST:PORT. Set ENV_CLI_URL or ENV_CLI_AGENT_URL", i+1)
		}
		if c.hasIdentity() && strings.HasPrefix(address, "http:") {
			return errorf("INVALID_FIELD", "%s: a token or a certificate needs TLS. Use https://", address)
		}
		c.Addresses[i] = address
	}
	return nil
}

func (c *Config) hasIdentity() bool {
	return c.CertFile != "" || c.KeyFile != "" || c.TokenFile != "" || c.Token != ""
}

// credential returns the present token or password, or "".
func (c *Config) credential() (string, *Error) {
	text, path := string(c.Token), c.TokenFile
	if c.Agent != "" {
		text, path = "true", c.AgentPasswordFile
	}
	if c.CertFile != "" || text+path == "" {
		return "", nil
	}
	if path != "" && c.Token == "" {
		var err error
		if text, err = readStart(path, tokenBytesMax+1); err != nil {
			// The path can be a token in the wrong variable.
			return "", errorf("TOKEN_UNAVAILABLE", "cannot read the file of the token or password. Check its path and its mode")
		}
	}
	token := strings.Trim(text, "\ufeff \t\r\n")
	if len(text) > tokenBytesMax || !tokenPattern.MatchString(token) {
		return "", errorf("TOKEN_UNAVAILABLE", "the token or password must be one line of 1 to %d ASCII characters", tokenBytesMax)
	}
	return token, nil
}

func readStart(path string, bytesMax int64) (string, error) {
	file, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer file.Close()
	content, err := io.ReadAll(io.LimitReader(file, bytesMax))
	return string(content), err
}

// tls reads the files again, so that a new connection uses renewed certificates.
func (c *Config) tls() (*tls.Config, *Error) {
	config := &tls.Config{}
	if c.CAFile != "" {
		config.RootCAs = x509.NewCertPool()
		if pem, err := os.ReadFile(c.CAFile); err != nil || !config.RootCAs.AppendCertsFromPEM(pem) {
			return nil, errorf("INVALID_FIELD", "cannot load the CA. Set ENV_CLI_CA or its option to the path of a PEM file")
		}
	}
	if c.CertFile != "" || c.KeyFile != "" {
		pair, err := tls.LoadX509KeyPair(c.CertFile, c.KeyFile)
		if err != nil {
			return nil, errorf("INVALID_FIELD", "cannot load the client certificate. Set ENV_CLI_CERT and ENV_CLI_KEY, or their options, to matching PEM files")
		}
		config.Certificates = []tls.Certificate{pair}
	}
	return config, nil
}
