# ZooKeeper 3.8: raftctl up 3 --like zookeeper
# It runs Zab, not Raft: the leader's epoch stands for the term. Each put and get starts a JVM. A new key is first
# made empty, which counts as missing. The client replaces bytes that are not UTF-8 by U+FFFD, so get takes no value with it.
run: java -Xmx256m -XX:-UsePerfData -cp /usr/share/java/zookeeper.jar:/usr/share/java/slf4j-simple.jar org.apache.zookeeper.server.quorum.QuorumPeerMain zoo.cfg
package: apt-get install zookeeper
each: server.{id}={host}:{port2}:{port3}
join: "\n"
files: {data/myid: '{id}', zoo.cfg: "tickTime=500\ninitLimit=20\nsyncLimit=4\ndataDir=./data\nclientPortAddress={host}\nclientPort={port}\nadmin.enableServer=false\n{all}\n"}
election_timeout_ms: 2000
probe: {tcp: '{port}', send: srvr, role: '(?:Mode: |is )(leader|follower|standalone|not)', term: 'Zxid: 0x(\w+)\w{8}\nMode: leader'}
roles: {not: candidate, standalone: leader}
radix: 16
put: {command: 'sh -c ''printf "create /{key} \"\"\nset -s /{key} {value}\n" | java -XX:-UsePerfData -cp /usr/share/java/zookeeper.jar org.apache.zookeeper.ZooKeeperMain -waitforconnection -server {host}:{port}''', ok: '^dataVersion = '}
get: {command: 'java -XX:-UsePerfData -Dfile.encoding=UTF-8 -Dstdout.encoding=UTF-8 -cp /usr/share/java/zookeeper.jar org.apache.zookeeper.ZooKeeperMain -waitforconnection -server {host}:{port} get -s /{key}', value: '(?s)path:null\n((?:(?!WATCHER::|\xef\xbf\xbd).)+)\ncZxid = ', missing: '^Node does not exist|^dataLength = 0$'}
reads: stale
