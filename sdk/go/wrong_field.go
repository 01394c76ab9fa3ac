package envcli

import (
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
)

// wrongField returns the field of the first violation in the details of a refusal, or "".
func wrongField(body []byte) string {
	var refusal struct {
		Details []struct{ Type, Value string }
	}
	if json.Unmarshal(body, &refusal) != nil {
		return ""
	}
	for _, detail := range refusal.Details {
		if message, err := base64.RawStdEncoding.DecodeString(detail.Value); err == nil && detail.Type == "google.rpc.BadRequest" {
			return string(firstField(firstField(message)))
		}
	}
	return ""
}

// firstField returns the bytes of field 1 if a protobuf message starts with it. Members write fields in the order of their numbers.
func firstField(message []byte) []byte {
	const tag = 1<<3 | 2
	if len(message) == 0 || message[0] != tag {
		return nil
	}
	length, size := binary.Uvarint(message[1:])
	if size <= 0 || length > uint64(len(message)-1-size) {
		return nil
	}
	return message[1+size:][:length]
}
