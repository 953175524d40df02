# A template for a server that uses Go's net/rpc. Adapt its command, methods and fields, and run:
#   raftctl up 3 -f netrpc.yaml
run: ./server {host}:{port} {peers}
put: {netrpc: '{port}/Store.Put', body: '{"Key": "{key}", "Value": "{value}"}', ok: '"Err":"OK"'}
get: {netrpc: '{port}/Store.Get', body: '{"Key": "{key}"}', value: .Value, missing: '"Err":"NoKey"'}

# In a body, an object is a struct, a list is a slice, and an integer is signed. Write other Go types as follows:
#
#   {"uint": 7}                       any unsigned integer; write 2^63 or more as a string
#   {"float": 7}                      a float; a number with a fraction needs no mark
#   {"bytes": "SET {key} {value}"}    a []byte with this text
#   {"base64": "{value64}"}           a []byte with any bytes
#   {"map": {"a": 1}}                 a map with string keys
#   {"interface": "text"}             an interface that holds a string, a number, a boolean or bytes
#   {"interface": {"Key": "{key}"}, "type": "main.Op"}
#                                     an interface that holds the type registered under this name
#   {"uuid": {request_number}}        a uuid.UUID that ends with this number, and thus differs for each request
#   {"time": 1700000000}              a time.Time, in seconds since 1970
#   {"binary": "text"}                any other type with an UnmarshalBinary method, which receives these bytes
#   {"gob": "text"}                   any other type with a GobDecode method, even if it also has UnmarshalBinary
#
# In place of "text", the last two also take {"base64": "AAE="}.
#
# In a reply, unset booleans, numbers, strings and slices have their zero value, and other unset fields are omitted.
# The rule ok: '^' accepts every reply that is not an error. If the method does not exist, or its argument has the wrong
# type, the request counts as rejected.
#
# A write that matches both `ok` and a path in `refused` has an unknown outcome. That also holds for a grpc step, unless
# its rule is ok: OK, which tests only the call's status, so that a true boolean in `refused` takes precedence.
