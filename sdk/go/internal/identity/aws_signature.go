package identity

import (
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"fmt"
	"net/http"
	"strings"
	"time"
)

// sign adds Signature Version 4 to a request for STS, whose path and query need no further encoding.
// https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_sigv-create-signed-request.html
func (c awsCredentials) sign(r *http.Request, body, region string, now time.Time) {
	const algorithm = "AWS4-HMAC-SHA256"
	stamp := now.UTC().Format("20060102T150405Z")
	r.Header.Set("X-Amz-Date", stamp)
	names := "content-type;host;x-amz-date"
	headers := fmt.Sprintf("content-type:%s\nhost:%s\nx-amz-date:%s\n", r.Header.Get("Content-Type"), r.Host, stamp)
	if c.SessionToken != "" {
		r.Header.Set("X-Amz-Security-Token", c.SessionToken)
		names, headers = names+";x-amz-security-token", headers+"x-amz-security-token:"+c.SessionToken+"\n"
	}
	canonical := strings.Join([]string{r.Method, cmp.Or(r.URL.EscapedPath(), "/"), r.URL.RawQuery, headers, names, hashOf(body)}, "\n")
	scope := stamp[:8] + "/" + region + "/sts/aws4_request"
	key := []byte("AWS4" + c.SecretAccessKey)
	for part := range strings.SplitSeq(scope, "/") {
		key = macOf(key, part)
	}
	signature := macOf(key, strings.Join([]string{algorithm, stamp, scope, hashOf(canonical)}, "\n"))
	r.Header.Set("Authorization", fmt.Sprintf("%s Credential=%s/%s, SignedHeaders=%s, Signature=%x", algorithm, c.AccessKeyID, scope, names, signature))
}

func hashOf(text string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(text))) }

func macOf(key []byte, text string) []byte {
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte(text))
	return mac.Sum(nil)
}
