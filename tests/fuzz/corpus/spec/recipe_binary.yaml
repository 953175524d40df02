run: env {port}
probe: {tcp: '{port}', send: "\0\0{hex:ff 80}a", until: '\x00', numbers: big-endian, term: '(?s)(..)'}
put: {session: 'client {port}', send: '["{key}", "{value}"]', ok: '^{key}=\{value}{value64}'}
get: {session: client, send: "{key_bytes} {key}\n", value: '.data.{key}'}
