// SPDX-License-Identifier: MIT

// Compares raftctl's encoder and decoder of gob with Go's, on values of random types.
//
//	agree CONVERT_GOB SEED COUNT
package main

import (
	"bufio"
	"bytes"
	"encoding/base64"
	"encoding/gob"
	"encoding/json"
	"fmt"
	"log"
	"math"
	"math/big"
	"math/rand"
	"net/url"
	"os"
	"os/exec"
	"reflect"
	"strconv"
	"strings"
	"time"
)

type object = map[string]any

var (
	scalars = []any{false, 0, int8(0), int64(0), uint(0), uint16(0), uint64(0), 0.0, "", []byte{}}
	anyType = reflect.TypeOf((*any)(nil)).Elem()
	names   = map[reflect.Type]string{} // of the types in interfaces
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// drawType draws a type. Only a reply can have arrays, and maps whose keys are not strings.
func drawType(depth int, isReply bool) reflect.Type {
	switch choice := rand.Intn(8); {
	case depth == 0 || choice < 2:
		return reflect.TypeOf(scalars[rand.Intn(len(scalars))])
	case choice == 2:
		return reflect.SliceOf(drawType(depth-1, isReply))
	case choice == 3 && isReply && rand.Intn(2) == 0:
		return reflect.MapOf(reflect.TypeOf(0), drawType(depth-1, isReply))
	case choice == 3:
		return reflect.MapOf(reflect.TypeOf(""), drawType(depth-1, isReply))
	case choice == 4 && isReply:
		return reflect.ArrayOf(2, drawType(depth-1, isReply))
	}

	fields := make([]reflect.StructField, 1+rand.Intn(5))
	for i := range fields {
		fields[i] = reflect.StructField{Name: fmt.Sprintf("%c%d", []rune("AKÄZ")[rand.Intn(4)], i), Type: anyType}
		if rand.Intn(6) != 0 {
			fields[i].Type = drawType(depth-1, isReply)
		}
	}
	return reflect.StructOf(fields)
}

// drawBits prefers 0 and the numbers at which the length of the encoding changes.
func drawBits() uint64 {
	power := uint64(1) << rand.Intn(64)
	return []uint64{0, power, power - 1, -power, rand.Uint64()}[rand.Intn(5)]
}

func drawText() string {
	letters := []rune("a0 \"\\\n{é€😀")
	text := make([]rune, []int{0, 1, 5, 200}[rand.Intn(4)])
	for i := range text {
		text[i] = letters[rand.Intn(len(letters))]
	}
	return string(text)
}

func register(value reflect.Value) {
	if _, ok := names[value.Type()]; ok {
		return
	}

	// The package has registered these and their slices under their own names.
	name := value.Type().String()
	element := value.Type()
	if element.Kind() == reflect.Slice {
		element = element.Elem()
	}
	if kind := element.Kind(); kind > reflect.Complex128 && kind != reflect.String {
		name = fmt.Sprint("main.T", len(names))
		gob.RegisterName(name, value.Interface())
	}
	names[value.Type()] = name
}

func drawValue(of reflect.Type, depth int, isReply bool) reflect.Value {
	value := reflect.New(of).Elem()
	switch {
	case of.Kind() == reflect.Bool:
		value.SetBool(rand.Intn(2) == 0)
	case value.CanInt():
		value.SetInt(int64(drawBits()))
	case value.CanUint():
		value.SetUint(drawBits())
	case value.CanFloat():
		value.SetFloat(float64(int64(drawBits())) * math.Pow(10, float64(rand.Intn(60)-30)))
	case of.Kind() == reflect.String:
		value.SetString(drawText())
	case of == reflect.TypeOf([]byte{}):
		value.SetBytes([]byte(drawText() + []string{"", "\x00\xff"}[rand.Intn(2)]))
	case of.Kind() == reflect.Slice:
		for i := rand.Intn(3); i >= 0; i-- {
			value.Set(reflect.Append(value, drawValue(of.Elem(), depth, isReply)))
		}
	case of.Kind() == reflect.Array:
		for i := 0; i < of.Len(); i++ {
			value.Index(i).Set(drawValue(of.Elem(), depth, isReply))
		}
	case of.Kind() == reflect.Map:
		value.Set(reflect.MakeMap(of))
		for i := rand.Intn(3); i >= 0; i-- {
			value.SetMapIndex(drawValue(of.Key(), 0, isReply), drawValue(of.Elem(), depth, isReply))
		}
	case of.Kind() == reflect.Struct:
		for i := 0; i < of.NumField(); i++ {
			if field := of.Field(i).Type; !isReply || field.Kind() != reflect.Slice || rand.Intn(3) != 0 {
				value.Field(i).Set(drawValue(field, depth, isReply))
			}
		}
	default:
		inner := drawValue(drawType(depth, isReply), depth/2, isReply)
		register(inner)
		value.Set(inner)
	}
	return value
}

// marked returns the body of a netrpc step for a value.
func marked(value reflect.Value) any {
	switch {
	case value.CanUint() && value.Uint() > math.MaxInt64:
		return object{"uint": fmt.Sprint(value.Uint())}
	case value.CanUint():
		return object{"uint": value.Uint()}
	case value.CanFloat():
		return object{"float": json.Number(strconv.FormatFloat(value.Float(), 'e', -1, 64))}
	case value.Type() == reflect.TypeOf([]byte{}):
		if bytes.IndexByte(value.Bytes(), 0) < 0 {
			return object{"bytes": string(value.Bytes())}
		}
		return object{"base64": value.Bytes()}
	case value.Kind() == reflect.Slice:
		items := []any{}
		for i := 0; i < value.Len(); i++ {
			items = append(items, marked(value.Index(i)))
		}
		return items
	case value.Kind() == reflect.Map:
		items := object{}
		for _, key := range value.MapKeys() {
			items[key.String()] = marked(value.MapIndex(key))
		}
		return object{"map": items}
	case value.Kind() == reflect.Struct:
		fields := object{}
		for i := 0; i < value.NumField(); i++ {
			fields[value.Type().Field(i).Name] = marked(value.Field(i))
		}
		return fields
	case value.Kind() == reflect.Interface:
		name := names[value.Elem().Type()]
		if strings.Contains(" bool int uint float64 string []uint8 ", " "+name+" ") {
			return object{"interface": marked(value.Elem())}
		}
		return object{"interface": marked(value.Elem()), "type": name}
	}
	return value.Interface()
}

// shows returns whether the JSON of a response shows exactly this value.
func shows(got any, value reflect.Value) bool {
	items, _ := got.([]any)
	members, _ := got.(object)
	number, _ := got.(json.Number)
	switch {
	case value.CanUint() && value.Uint() > math.MaxInt64:
		return got == fmt.Sprint(value.Uint())
	case value.CanInt() || value.CanUint():
		return string(number) == fmt.Sprint(value.Interface())
	case value.CanFloat():
		real, err := number.Float64()
		return err == nil && real == value.Float()
	case value.Type() == reflect.TypeOf([]byte{}):
		return got == base64.StdEncoding.EncodeToString(value.Bytes())
	case value.Kind() == reflect.Slice || value.Kind() == reflect.Array:
		same := items != nil && len(items) == value.Len()
		for i := range items {
			same = same && shows(items[i], value.Index(i))
		}
		return same
	case value.Kind() == reflect.Map:
		same := len(members) == value.Len()
		for _, key := range value.MapKeys() {
			same = same && shows(members[fmt.Sprint(key.Interface())], value.MapIndex(key))
		}
		return same
	case value.Kind() == reflect.Struct:
		same := len(members) == value.NumField()
		for i := 0; i < value.NumField(); i++ {
			same = same && shows(members[value.Type().Field(i).Name], value.Field(i))
		}
		return same
	case value.Kind() == reflect.Interface:
		return shows(got, value.Elem())
	}
	return got == value.Interface()
}

func checkEncoder(convert func(string) string) {
	value := drawValue(drawType(3, false), 2, false)
	body, err := json.Marshal(marked(value))
	check(err)

	answer := convert("encode " + string(body))
	stream, err := base64.StdEncoding.DecodeString(answer)
	decoded := reflect.New(value.Type())
	if err == nil {
		err = gob.NewDecoder(bytes.NewReader(stream)).DecodeValue(decoded)
	}

	// Unlike reflect.DeepEqual, this does not tell an empty slice from nil.
	again, _ := json.Marshal(marked(decoded.Elem()))
	if err != nil || !bytes.Equal(again, body) {
		log.Fatalf("%s\nwas encoded as %s\nand decoded as %s: %v", body, answer, again, err)
	}
}

// uuid decodes itself as the types of the common UUID packages do.
type uuid [16]byte

func (u *uuid) UnmarshalBinary(data []byte) error {
	if len(data) != len(u) {
		return fmt.Errorf("a UUID of %d bytes", len(data))
	}
	copy(u[:], data)
	return nil
}

func checkOwnEncodings(convert func(string) string) {
	answer := convert(`encode {"Ids": [{"uuid": 1}, {"uuid": "4660"}], "At": {"time": 1700000000},` +
		`"Link": {"binary": "a://b/c"}, "Big": {"gob": {"base64": "AgEA"}}, "Last": 7}`)
	stream, err := base64.StdEncoding.DecodeString(answer)
	check(err)

	var got struct {
		Ids  []uuid
		At   time.Time
		Link *url.URL
		Big  *big.Int
		Last int
	}
	check(gob.NewDecoder(bytes.NewReader(stream)).Decode(&got))

	text := fmt.Sprintf("%x %v %v %v %v", got.Ids, got.At, got.Link, got.Big, got.Last)
	if text != "[00000000000040008000000000000001 00000000000040008000000000001234] "+
		"2023-11-14 22:13:20 +0000 UTC a://b/c 256 7" {
		log.Fatal("types that encode themselves were decoded as ", text)
	}
}

func checkDecoder(convert func(string) string) {
	value := drawValue(drawType(3, true), 2, true)
	var stream bytes.Buffer
	check(gob.NewEncoder(&stream).EncodeValue(value))

	answer := convert("decode " + base64.StdEncoding.EncodeToString(stream.Bytes()))
	reader := json.NewDecoder(strings.NewReader(answer))
	reader.UseNumber()
	var members object
	err := reader.Decode(&members)

	var got any = members
	if value.Kind() != reflect.Struct {
		got = members["result"]
	}
	if err != nil || !shows(got, value) {
		log.Fatalf("%#v\nwas decoded as %s", value.Interface(), answer)
	}
}

func main() {
	seed, err := strconv.ParseInt(os.Args[2], 10, 64)
	check(err)
	count, err := strconv.Atoi(os.Args[3])
	check(err)
	rand.Seed(seed)

	converter := exec.Command(os.Args[1])
	converter.Stderr = os.Stderr
	input, err := converter.StdinPipe()
	check(err)
	output, err := converter.StdoutPipe()
	check(err)
	check(converter.Start())

	lines := bufio.NewReader(output)
	convert := func(line string) string {
		fmt.Fprintln(input, line)
		answer, err := lines.ReadString('\n')
		check(err)
		return strings.TrimSuffix(answer, "\n")
	}

	checkOwnEncodings(convert)
	for i := 0; i < count; i++ {
		checkEncoder(convert)
		checkDecoder(convert)
	}

	check(input.Close())
	check(converter.Wait())
	fmt.Println(count, "values agree in each direction")
}
