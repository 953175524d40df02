// SPDX-License-Identifier: MIT

package labrpc

// The arguments and replies of calls travel as JSON, so that raftctl can read them. They must
// arrive as with the lab's labgob, and encoding/json differs from that:
//
//   - Tags are ignored, and so are channels and functions.
//   - An empty slice arrives as nil. A field that is zero does not overwrite the field of a reply.
//   - A value in an interface{} keeps its type, which must be registered. Except for a string it is
//     {"type": NAME, "value": ..}, and the message has an example in gob under go_types[NAME].

import (
	"bytes"
	"encoding/gob"
	"encoding/json"
	"reflect"
	"sort"
	"strings"
	"sync"
	"unicode/utf8"
)

var warned sync.Map // the types that warnOfLowerCase has seen

// encodeFields returns the keys that the arguments or the reply add to a message.
func encodeFields(value interface{}) object {
	types := object{}
	encoded := encode(reflect.ValueOf(value), types)
	fields, isStruct := encoded.(object)
	if !isStruct {
		fields = object{"value": encoded}
	}
	if len(types) > 0 {
		fields["go_types"] = types
	}
	return fields
}

// decodeFields fills the arguments or the reply from the body of a message.
func decodeFields(body object, to reflect.Value) {
	types, _ := body["go_types"].(object)
	if value, isWrapped := body["value"]; isWrapped {
		decode(value, to, types)
	} else {
		decode(body, to, types)
	}
}

// encode returns a value for encoding/json. It adds to types, unless that is nil.
func encode(v reflect.Value, types object) interface{} {
	if !v.IsValid() {
		return nil
	}
	if encodesItself(v.Type()) {
		copied := reflect.New(v.Type())
		copied.Elem().Set(v)
		data, err := copied.Interface().(gob.GobEncoder).GobEncode()
		check(err)
		return data
	}
	switch v.Kind() {
	case reflect.Ptr:
		return encode(v.Elem(), types)
	case reflect.Interface:
		return encodeInterface(v, types)
	case reflect.Struct:
		fields := object{}
		for name, field := range structFields(v) {
			fields[name] = encode(field, types)
		}
		if types != nil {
			warnOfLowerCase(v.Type())
		}
		return fields
	case reflect.Slice, reflect.Array:
		if isBytes(v.Type()) {
			return append([]byte{}, v.Bytes()...)
		}
		list := make([]interface{}, v.Len())
		for i := range list {
			list[i] = encode(v.Index(i), types)
		}
		return list
	case reflect.Map:
		var pairs [][2]interface{}
		for _, key := range v.MapKeys() {
			pairs = append(pairs, [2]interface{}{encode(key, types), encode(v.MapIndex(key), types)})
		}
		sort.Slice(pairs, func(i, j int) bool { return toJSON(pairs[i][0]) < toJSON(pairs[j][0]) })
		return pairs
	case reflect.String:
		if !utf8.ValidString(v.String()) || strings.ContainsRune(v.String(), 0) {
			return object{"bytes": []byte(v.String())}
		}
		return v.String()
	}
	return v.Interface()
}

func encodeInterface(v reflect.Value, types object) interface{} {
	value := encode(v.Elem(), types)
	if _, isText := value.(string); v.IsNil() || isText && v.Elem().Type() == reflect.TypeOf("") {
		return value
	}
	name := strings.TrimLeft(v.Elem().Type().String(), "*") // For gob a pointer is its value.
	if types != nil && types[name] == nil {
		var example bytes.Buffer
		content := v.Interface()
		check(gob.NewEncoder(&example).Encode(&content))
		types[name] = example.Bytes()
	}
	return object{"type": name, "value": value}
}

// decode reverses encode.
func decode(from interface{}, to reflect.Value, types object) {
	list, isList := from.([]interface{})
	fields, _ := from.(object)
	switch kind := to.Kind(); {
	case from == nil || isList && len(list) == 0:
	case encodesItself(to.Type()):
		check(to.Addr().Interface().(gob.GobDecoder).GobDecode(toBytes(from)))
	case kind == reflect.Ptr:
		if to.IsNil() {
			to.Set(reflect.New(to.Type().Elem()))
		}
		decode(from, to.Elem(), types)
	case kind == reflect.Interface && fields == nil:
		to.Set(reflect.ValueOf(from))
	case kind == reflect.Interface:
		var example interface{}
		check(gob.NewDecoder(bytes.NewReader(toBytes(types[fields["type"].(string)]))).Decode(&example))
		to.Set(decodeNew(fields["value"], reflect.TypeOf(example), types))
	case kind == reflect.Struct:
		for name, field := range structFields(to) {
			decode(fields[name], field, types)
		}
	case kind == reflect.Map:
		to.Set(reflect.MakeMap(to.Type()))
		for _, item := range list {
			pair := item.([]interface{})
			key := decodeNew(pair[0], to.Type().Key(), types)
			to.SetMapIndex(key, decodeNew(pair[1], to.Type().Elem(), types))
		}
	case isList:
		if kind == reflect.Slice {
			to.Set(reflect.MakeSlice(to.Type(), len(list), len(list)))
		}
		for i, item := range list {
			decode(item, to.Index(i), types)
		}
	case kind == reflect.String && fields != nil:
		to.SetString(string(toBytes(fields["bytes"])))
	case from != "" && from != false && from != json.Number("0"):
		check(json.Unmarshal([]byte(toJSON(from)), to.Addr().Interface()))
	}
}

func decodeNew(from interface{}, t reflect.Type, types object) reflect.Value {
	value := reflect.New(t).Elem()
	decode(from, value, types)
	return value
}

// structFields returns the fields that gob sends, by name. Those of an embedded struct stand beside
// the others, so that raftctl finds a term in a common header.
func structFields(v reflect.Value) map[string]reflect.Value {
	fields := map[string]reflect.Value{}
	if v.Kind() != reflect.Struct {
		return fields
	}
	for i := 0; i < v.NumField(); i++ {
		about, kind := v.Type().Field(i), v.Field(i).Kind()
		switch {
		case about.PkgPath != "" || kind == reflect.Chan || kind == reflect.Func:
		case about.Anonymous && kind == reflect.Struct && !encodesItself(about.Type):
			for name, inner := range structFields(v.Field(i)) {
				if promoted, exists := v.Type().FieldByName(name); !exists || promoted.Index[0] != i {
					name = about.Name + "." + name
				}
				fields[name] = inner
			}
		default:
			fields[about.Name] = v.Field(i)
		}
	}
	return fields
}

func warnOfLowerCase(t reflect.Type) {
	if _, isKnown := warned.LoadOrStore(t, true); isKnown {
		return
	}
	for i := 0; i < t.NumField(); i++ {
		if t.Field(i).PkgPath != "" {
			logger.Printf("the field %s of %s is not sent: its name must begin with a capital letter",
				t.Field(i).Name, t)
		}
	}
}

// encodesItself is true for types such as time.Time.
func encodesItself(t reflect.Type) bool {
	return reflect.PtrTo(t).Implements(reflect.TypeOf((*gob.GobEncoder)(nil)).Elem())
}

func isBytes(t reflect.Type) bool {
	return t.Kind() == reflect.Slice && t.Elem().Kind() == reflect.Uint8
}

func toBytes(base64 interface{}) (data []byte) {
	check(json.Unmarshal([]byte(toJSON(base64)), &data))
	return data
}

func toJSON(value interface{}) string {
	text, err := json.Marshal(value)
	check(err)
	return string(text)
}

// parse reads the first value of the text. Numbers stay as they are written: a float64 would change
// large ones.
func parse(text []byte, to interface{}) error {
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	return decoder.Decode(to)
}
