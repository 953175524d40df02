# ZooKeeper 3.8: raftctl up 3 --like zookeeper
# It runs Zab, not Raft: the leader's epoch stands for the term. Each put and get starts a JVM. For a new key,
# put starts a second one. The client replaces bytes that are not UTF-8 by U+FFFD, so get rejects any value that contains it.
# maxSessionTimeout keeps the value that it has with the usual tickTime of 2000.
# NIOServerCnxn would log each probe.
# Its package implies owner_only.
run: java -Xmx256m -XX:-UsePerfData -Dorg.slf4j.simpleLogger.log.org.apache.zookeeper.server.NIOServerCnxn=warn -cp /usr/share/java/zookeeper.jar:/usr/share/java/slf4j-simple.jar org.apache.zookeeper.server.quorum.QuorumPeerMain zoo.cfg
package: apt-get install zookeeper
each: server.{id}={host}:{port2}:{port3};{host}:{port}
join: "\n"
files:
  data/myid: '{id}'
  # The digest is that of the superuser in reconfig.sh, who alone may change the members.
  zoo.cfg: |
    tickTime=500
    maxSessionTimeout=40000
    initLimit=20
    syncLimit=4
    dataDir=./data
    admin.enableServer=false
    4lw.commands.whitelist=srvr,conf,ruok,mntr,isro
    standaloneEnabled=false
    reconfigEnabled=true
    DigestAuthenticationProvider.superDigest=raftctl:nPN4I4H6l/BpkRSS+avkOjUd6mM=
    {all}
  reconfig.sh: |
    # reconfig.sh ADDRESS OPTION MEMBER
    printf '%s\n' 'addauth digest raftctl:members' "reconfig $2 $3" |
      java -XX:-UsePerfData -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp /usr/share/java/zookeeper.jar:/usr/share/java/slf4j-nop.jar org.apache.zookeeper.ZooKeeperMain -waitforconnection -server "$1"
  relocate.sh: |
    # relocate.sh DIRECTORY: ZooKeeper writes absolute paths into zoo.cfg, which lead elsewhere after a move or a copy.
    cd "$1" || exit
    sed 's|^dataDir=.*|dataDir=./data|; s|^dynamicConfigFile=.*/|dynamicConfigFile=./|; s|^dataLogDir=.*/data$|dataLogDir=./data|' \
      zoo.cfg > relocated.cfg
    cmp -s zoo.cfg relocated.cfg || { sync relocated.cfg && mv relocated.cfg zoo.cfg && sync .; } || exit
    rm -f relocated.cfg
before_start: sh {folder}/relocate.sh {folder}
tuning: 'unless you override it, the recipe sets tickTime to 500 ms instead of the usual 2000, which shortens the timeouts of ZooKeeper'
election_timeout_ms: 2000
probe:
  - {tcp: '{port}', send: srvr, role: '(?:Mode: |is )(leader|follower|not)', term: 'Zxid: 0x(\w+)\w{8}\nMode: leader', version: 'Zookeeper version: ([\d.]+)'}
  - {tcp: '{port}', send: conf, voters: '(?m)^server\.(\d+)=\S+:participant'}
roles: {not: candidate}
# zoo.cfg has all directories and addresses, and user.dir moves its relative paths. The other flags name logs.
confine: {paths: '-Duser.dir -D*.logFile -Xlog*:file -Xlog*:/* -Xlog*../* -XX:LogFile -XX:ErrorFile'}
radix: 16
step_env: JAVA_HOME JAVA_TOOL_OPTIONS
put: {command: 'sh -c ''z="java -XX:-UsePerfData -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp /usr/share/java/zookeeper.jar:/usr/share/java/slf4j-nop.jar org.apache.zookeeper.ZooKeeperMain -waitforconnection -server {host}:{port}"; said=$($z set -s /{key} {value} 2>&1); code=$?; case $said in *"Node does not exist"*) said=$($z create /{key} {value} 2>&1); code=$?;; esac; echo "$said" | grep -v -e ^Connecting -e ^WATCHER -e ^WatchedEvent -e ^$; exit $code''', ok: '^dataVersion = |^Created /', refused: '^Node already exists'}
get: {command: 'java -XX:-UsePerfData -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Dfile.encoding=UTF-8 -Dstdout.encoding=UTF-8 -cp /usr/share/java/zookeeper.jar:/usr/share/java/slf4j-nop.jar org.apache.zookeeper.ZooKeeperMain -waitforconnection -server {host}:{port} get -s /{key}', value: '(?s)\A(?>.*?WATCHER::\n\n\N*\n)(?:null(?=(?:\n\N*){9}\ndataLength = 0\n\N*\s*\z))?((?:[^W\xef\n]++|\n(?!cZxid)|(?!WATCHER::|\xef\xbf\xbd|(?2)).)*+)(\ncZxid = (?:\N*\n){10}numChildren = \d+(?:\s|WATCHER::|WatchedEvent \N*)*\z)', missing: '(?s)\A(?!.*\ncZxid = ).*^Node does not exist'}
reads: stale
sync_at_up: true
# A new server follows the leader without a vote until it is added.
auto_join: true
add: {command: 'sh {folder}/reconfig.sh {host}:{port} -add server.{member.id}={member.host}:{member.port2}:{member.port3};{member.host}:{member.port}',
  ok: Committed new configuration, refused: 'No quorum of new config|Another reconfiguration is in progress'}
remove: {command: 'sh {folder}/reconfig.sh {host}:{port} -remove {member.id}',
  ok: Committed new configuration, refused: 'No quorum of new config|Another reconfiguration is in progress'}
removed: My id \d+ not in the peer list
