/* SPDX-License-Identifier: MIT
 *
 * What users of other tools type, and what raftctl calls it. phrases.h explains the patterns. Of
 * two rows that both lead to an accepted command line, the earlier one wins.
 *
 * A translation has the effect that the words have in the other tool, or its note says how it
 * differs. If no line has that effect, the row has only a note.
 */
#include "advice/phrases.h"

#define NODES                                                                                      \
    "nodes|node|pods|pod|po|containers|container|services|service|svc|servers|server|instances|"   \
    "peers|replicas|units|deployments|deployment|statefulset|endpoints"
#define CLUSTERS "clusters|contexts|namespaces|ns|projects"
#define SHOW     "get|list|ls|show|describe|print|display|view|cat"
#define REMOVE   "delete|del|rm|remove|destroy|erase"
#define CREATE   "create|new|init|make|launch|deploy|spawn|bootstrap|start|run|setup"
#define UNDO     "rm|remove|delete|del|clear|reset|undo|stop|off|none|end|heal|fix|restore"
#define CUT      "partition|cut|split|disconnect|isolate|separate|block|sever|netsplit|unlink"
#define FAULTS   "faults|fault|partition|partitions|link|links|network|net|delay|latency|loss"
#define NODE_COMMANDS                                                                              \
    "start|stop|restart|kill|pause|resume|status|logs|log|inspect|port|snapshot|transfer|"         \
    "campaign|member|freeze|thaw|step|heal|partition|link|disk|clock|poke|held|wait|assert|up|"    \
    "down"

const char phrase_nouns[] = NODES
    "|" CLUSTERS "|" FAULTS
    "|member|members|learner|voter|peer|replica|instance|leader|follower|cluster|context|"
    "namespace|everything|data|key|keys|volume|volumes|image|images|snapshots|breakpoint|topic";

static const char no_shell[] = "nodes are processes on this machine, so there is no shell to enter";
static const char one_by_one[] = "a running cluster changes its size by one node at a time, with "
                                 "member add or member remove NODE";
static const char no_prompt[] = "there is no prompt; the dashboard runs a command after you type :";
static const char no_flush[] = "del KEY deletes one key, and get --prefix '' lists the keys; down "
                               "--wipe deletes the whole cluster";
static const char no_watch[] =
    "keys cannot be watched, but you can read them, or follow the events";
static const char whole_cluster[] = "this command always covers the whole cluster";
static const char no_expiry[] = "keys do not expire";
static const char no_login[] = "your own clusters need no login, and listen on this machine only";
static const char no_images[] =
    "there is nothing to build or download, because the nodes are built in; up starts them";
static const char no_address[] =
    "raftctl knows the addresses of its nodes; -c NAME selects a cluster";
static const char until_undone[] = "this lasts until you undo it with resume, start or thaw";
static const char by_listing[] =
    "del deletes one key at a time, so first list the keys that have the prefix";
static const char one_key[] = "a command takes one key";
static const char by_grep[] = "to filter the lines, pipe them to grep";
static const char by_settings[] =
    "a stopped cluster takes new settings from the options of up, such as up --timing 1s";
static const char what_to_remove[] = "del KEY deletes a key, member remove NODE removes a node, "
                                     "heal removes the faults, and down --wipe deletes the cluster";
static const char what_to_reset[] = "heal removes the faults, start down starts the stopped nodes, "
                                    "down stops the cluster, and down --wipe also deletes its data";
static const char kill_or_remove[] = "a killed node keeps its data and stays a member until you "
                                     "start it again; member remove is permanent";
static const char at_once[] = "restart all stops all nodes at once; to keep the cluster available, "
                              "restart one at a time, and run wait healthy after each";
static const char by_transfer[] = "transfer hands the leadership over without a contested "
                                  "election; to force one, use kill leader";
static const char by_campaign[] = "campaign does not depose a working leader; transfer does";
static const char any_fault[] =
    "heal removes all faults, or with a node the faults that are aimed at it; to remove only "
    "one, run faults and then heal ID";
static const char one_snapshot[] =
    "a snapshot compacts the log of one node; backup FILE saves the data of the cluster";
static const char by_cas[] =
    "put always overwrites, and the only conditional or atomic update is cas KEY EXPECTED VALUE";
static const char no_count[] = "a number selects one node, as 2 selects n2; for several, name "
                               "each, or use minority or majority";

#define LINE(pattern, translation)                                                                 \
    {                                                                                              \
        NULL, pattern, translation, NULL                                                           \
    }
#define NOTED(pattern, translation, note)                                                          \
    {                                                                                              \
        NULL, pattern, translation, note                                                           \
    }
#define NOTE(pattern, note)                                                                        \
    {                                                                                              \
        NULL, pattern, "", note                                                                    \
    }
#define WITHIN(commands, pattern, translation)                                                     \
    {                                                                                              \
        commands, pattern, translation, NULL                                                       \
    }
#define NOTED_WITHIN(commands, pattern, translation, note)                                         \
    {                                                                                              \
        commands, pattern, translation, note                                                       \
    }

const struct phrase phrases[] = {
    /* Help, and the names of other programs. */
    LINE("%command help|?|-?|-help|usage .", "help $1"),
    LINE("help %command ...", "help $1"),
    LINE("?|-?|/?|-help|usage|commands|h .", "help"),
    LINE("man|manual|doc|docs|explain|usage %command", "help $1"),
    LINE("bats ...", "help bats"),
    LINE("man|manual|doc|docs|tutorial|guide|quickstart|examples|demo ...", "help guide"),
    LINE("learn|course|exercises|exercise|lesson", "lab"),
    LINE("-v|-version|v|ver|about .", "version"),
    LINE("kv|key|keys ls|list", "get --prefix '' --keys-only"),
    LINE("raftctl|raft|sudo|docker|compose|docker-compose|kubectl|etcdctl|systemctl|redis-cli|git|"
         "kv|operator|system|take|trigger|force|do|cause",
         ""),

    /* Clusters. */
    NOTED("-h|-p|-H|--host|--port|--endpoints|--server %word", "", no_address),
    LINE(SHOW " " CLUSTERS, "ls"),
    LINE("cluster|context|" CLUSTERS " ls|list", "ls"),
    LINE("config get-contexts|get-clusters|current-context", "ls"),
    LINE("config|context|cluster use-context|use|switch|set-context %word", "use $1"),
    LINE("checkout|switch -b %word", "-c $1 up"),
    LINE("checkout|switch|context|select|cd|connect|attach %cluster", "use $1"),
    LINE("select|switch", "use"),
    LINE("branch|branches|context|whoami|" CLUSTERS " .", "ls"),
    LINE("%cluster .", "-c $1 status"),
    LINE("%recipe .", "up --like $1"),
    LINE("%number .", "up $1"),
    LINE("start %cluster", "-c $1 up"),
    LINE("stop|kill %cluster", "-c $1 down"),
    LINE("shutdown|halt|poweroff|terminate %cluster", "-c $1 down"),
    LINE(REMOVE " %cluster", "-c $1 down --wipe"),
    LINE(REMOVE " cluster %cluster", "-c $1 down --wipe"),
    LINE("cluster " REMOVE " %cluster", "-c $1 down --wipe"),
    LINE("cluster " REMOVE, "down --wipe"),
    LINE(REMOVE " cluster .", "down --wipe"),
    LINE("destroy|wipe|nuke|purge all|everything|data .", "down --wipe"),
    LINE("destroy|wipe|nuke|purge .", "down --wipe"),
    LINE("wipe|nuke|purge %cluster", "-c $1 down --wipe"),
    LINE("reset --hard", "up --fresh --force"),
    LINE("shutdown|halt|poweroff .", "down"),
    NOTE("exit|quit ...", "the cluster runs in the background until you stop it with down"),
    LINE("stop|shutdown|halt|terminate cluster|raft|raftctl", "down"),
    LINE("kill cluster|raft|raftctl", "kill all"),
    LINE("stop-all", "stop all"),
    LINE("start-all", "start all"),
    LINE("cluster stop", "down"),
    LINE("stop --all|-a .", "stop all | down"),
    LINE("stop .", "down | stop all"),
    LINE("start .", "up | start all"),
    NOTED("down all|everything", "down",
          "down stops all nodes of this cluster; with --all it stops every cluster"),
    NOTED("restart|reboot cluster|raft|raftctl", "restart all", at_once),
    NOTE("reload|reset|recreate|wipe %node ...",
         "restart NODE restarts a node with its data; member replace NODE replaces it with a new, "
         "empty node"),
    NOTE("reload|daemon-reload|reconfigure|configure ...", by_settings),
    NOTE("set timing|timeout|election-timeout|heartbeat|transport|pre-vote|prevote ...",
         by_settings),
    LINE(CREATE " cluster|raft|raftctl|nodes|servers|replicas %number", "up $1"),
    LINE(CREATE " cluster|raft|raftctl", "up"),
    LINE("cluster " CREATE, "up"),
    LINE(CREATE " %number " NODES, "up $1"),
    LINE(CREATE " %recipe", "up --like $1"),
    LINE("run|new|make|deploy|spawn|bootstrap|setup|serve %number", "up $1"),
    LINE("run|new|deploy|spawn|bootstrap|setup|serve|server|agent|dev .", "up"),
    LINE("apply|deploy|create|start -f|--file|--filename %word", "up -f $1"),
    LINE("apply|deploy|create|init|launch", "up"),
    LINE("start -n|--nodes|--replicas %number", "up $1"),
    NOTE("build|pull|install|images ...", no_images),
    NOTE("login|logout|auth|user ...", no_login),
    NOTE("config set|edit ...", by_settings),
    LINE("config view|show|get|list|ls|print|dump|--list|-l ...", "config | ls"),
    LINE(SHOW " config|configuration|settings", "config | ls"),
    LINE("validate|lint|settings", "config"),
    NOTE("generate|convert|manifest ...",
         "export systemd|compose|kubernetes -o DIR writes the files of a deployment"),
    LINE("export %word %word .", "export $1 -o $2"),
    WITHIN("export", "k8s|kube|kubectl", "kubernetes"),
    WITHIN("export", "docker|docker-compose", "compose"),

    /* Nodes. */
    LINE("up|enable|revive|respawn|unkill|bringup %node", "start $1"),
    LINE("bring up|back|online %node", "start $1"),
    LINE("wake|wakeup %node", "resume $1 | start $1"),
    NOTED("recover|repair|fix %node", "start $1 | heal $1", any_fault),
    LINE("down|disable|shutdown|halt|poweroff %node", "stop $1"),
    NOTE("down %number .", "down stops the whole cluster; stop NODE stops one node, such as n2"),
    NOTE("kill|stop|pause|restart %number " NODES " ...", no_count),
    NOTE("kill|stop|pause|restart --count|--nodes|-n %number ...", no_count),
    NOTE("kill|stop|pause|restart two|three|four|half|some ...", no_count),
    WITHIN("start|stop|restart|kill|pause|resume", "%node to %node", "$1-$2"),
    WITHIN("start|stop|restart|kill|pause|resume|logs|status", "all but|except %node", "!$1"),
    LINE("run %node .", "start $1"),
    LINE("killall .", "kill all"),
    NOTED("continue %node", "resume $1 | thaw $1", "resume undoes pause, and thaw undoes freeze"),
    NOTE("delete|del|rm|remove|erase all|followers|voters ...", what_to_remove),
    LINE("remove %node", "member remove $1"),
    LINE("remove " NODES "|member|peer|voter|learner %node", "member remove $1"),
    LINE(REMOVE " member|peer|voter|learner %node", "member remove $1"),
    LINE(REMOVE " member|peer|voter|learner %number", "member remove n$1"),
    NOTED(REMOVE " -f|--force %node", "kill $1 | member remove $1", kill_or_remove),
    NOTED(REMOVE " %node", "kill $1 | member remove $1", kill_or_remove),
    NOTED(REMOVE " " NODES " %number", "kill n$1 | member remove n$1", kill_or_remove),
    NOTED(REMOVE " " NODES " %node", "kill $1 | member remove $1", kill_or_remove),
    LINE(NODES " " REMOVE " %node", "member remove $1"),
    LINE("crash|fail|murder|shoot", "kill"),
    LINE("signal", "kill -s"),
    LINE("boot", "start"),
    LINE("reboot", "restart"),
    LINE("terminate", "stop"),
    LINE("suspend", "pause"),
    LINE("unpause", "resume"),
    LINE("unfreeze", "thaw"),
    NOTE("rollout|rolling restart ...", at_once),
    NOTE("restart --rolling|rolling ...", at_once),
    NOTE("rolling-restart|upgrade ...", at_once),
    LINE("rollout status ...", "wait healthy"),
    LINE("add|join|create|new " NODES "|member|peer|voter|follower .", "member add"),
    NOTED("add|join|create|new " NODES "|member|peer|voter ...", "member add",
          "the new node gets the next free id"),
    LINE("add|join|create|new learner ...", "member add --learner"),
    LINE(NODES " add|join|create|new ...", "member add"),
    NOTED("member add|join|create|new %word .", "member add", "the new node gets the next free id"),
    NOTE("add|grow %number ...", one_by_one),
    NOTED("add|join %word .", "member add", "the new node gets the next free id"),
    LINE("addnode|addmember|add-peer|add-voter|add-server ...", "member add"),
    LINE("add|join|meet|grow .", "member add"),
    LINE("promote|make|elect|transfer %node leader", "transfer $1"),
    NOTED("promote %node", "member promote $1 | transfer $1",
          "member promote turns a learner into a voter; transfer makes a node the leader"),
    NOTED("demote leader", "transfer | member demote leader",
          "transfer makes another node the leader; member demote takes away a node's vote"),
    LINE("promote", "member promote"),
    LINE("demote", "member demote"),
    LINE("replace", "member replace"),
    LINE("leave|forget|decommission|remove-peer|remove-node|remove-member|remove-server|kick %node",
         "member remove $1"),
    NOTED("evict %node", "stop $1 | member remove $1",
          "a stopped node stays a member; member remove is permanent"),
    NOTE("scale|resize|shrink ...", one_by_one),
    NOTE("set nodes|replicas|size ...", one_by_one),
    LINE(SHOW " members|member|voters|membership", "member ls"),
    LINE("member|members|membership|peers|list-peers|voters .", "member ls"),
    LINE("members|membership", "member"),
    WITHIN("member|break", "list|show|status", "ls"),
    WITHIN("member", "rm|delete|del|kick|leave", "remove"),
    WITHIN("break", "delete|del|clear", "rm"),
    LINE("breakpoints .", "break ls"),
    LINE("breakpoint", "break add"),
    LINE("drain|resign|abdicate|stepdown|step-down leader", "transfer"),
    NOTED("resign|abdicate|stepdown|step-down %word .", "transfer",
          "only the leader can step down; the argument of transfer is the new leader"),
    NOTE("drain|cordon|uncordon ...",
         "transfer moves the leadership to another node, stop NODE also stops the node, and member "
         "demote NODE keeps it running without a vote"),
    LINE("step down|aside", "transfer"),
    LINE("resign|abdicate|stepdown|step-down .", "transfer"),
    LINE("move-leader|handover|switchover|transfer-leader|transfer-leadership|set-leader|make-"
         "leader",
         "transfer"),
    LINE("transfer|move|change|set|make|elect leader|leadership %node", "transfer $1"),

    LINE("transfer|move leader|leadership to %node", "transfer $1"),
    LINE("transfer %node %node", "transfer $2"),
    LINE("transfer %node to %node", "transfer $2"),
    NOTED("failover|elect|reelect leader .", "transfer", by_transfer),
    LINE("failover|lead %node", "transfer $1"),
    LINE("leader %node", "status $1 | transfer $1"),
    LINE("leader|leaders|master|primary .", "status leader"),
    NOTED("elect|reelect %node", "transfer $1", by_transfer),
    NOTED("elect|reelect %number", "transfer n$1", by_transfer),
    LINE("leader transfer|move|set", "transfer"),
    NOTED("failover .", "transfer", by_transfer),
    NOTED("leader elect|election|change .", "transfer", by_transfer),
    LINE("new-leader|change-leader .", "transfer | wait new-leader"),
    NOTED("elect|reelect|force-election ...", "transfer", by_transfer),
    NOTED("new|start|hold|call election ...", "transfer", by_transfer),
    NOTED("election|elections ...", "timeline | transfer",
          "timeline shows the past elections; transfer makes another node the leader"),
    NOTED("vote .", "campaign follower", by_campaign),
    LINE("campaign .", "campaign follower"),
    NOTED("vote|timeout %node", "campaign $1", by_campaign),
    NOTED("snapshot .", "snapshot leader", one_snapshot),
    NOTE("snapshot all|cluster|save|backup .", one_snapshot),
    LINE("snapshot ls|list|status ...", "inspect leader"),
    LINE("snapshot save|backup %node", "snapshot $1"),
    LINE("snapshot save|backup %word", "backup $1"),
    LINE("snapshot restore|load %word", "restore $1"),
    LINE("backup|dump create|save", "backup"),
    LINE("snapshot create|take|now", "snapshot"),
    NOTED("defrag|compaction|compact|save %node", "snapshot $1", one_snapshot),
    NOTED("defrag|compaction|compact|bgsave|save|gc ...", "snapshot leader", one_snapshot),
    NOTED("exec|ssh|shell|sh|bash|enter|attach|debug|connect %node ...",
          "inspect $1 | logs $1 | path", no_shell),
    NOTED("shell|sh|bash|ssh|repl|cli|console|interactive ...", "top", no_prompt),
    LINE("exec %word %word", "exec $1 -- $2"),

    /* Status and history. */
    LINE("describe " NODES " %node", "inspect $1"),
    LINE("describe " NODES " %number", "inspect n$1"),
    LINE("get *", "get --prefix ''"),
    LINE(SHOW " " NODES " %node", "status $1"),
    LINE(SHOW " " NODES "|all|cluster|state|health", "status"),
    LINE(NODES " ls|list|status|ps", "status"),
    LINE("describe|inspect cluster", "status -o wide"),
    LINE("describe|inspect .", "inspect leader | status -o wide"),
    LINE("inspect|describe all", "status -o wide"),
    LINE("describe %node", "inspect $1"),
    LINE("describe", "inspect"),
    LINE(SHOW " %node", "status $1"),
    LINE(SHOW " term|terms|commit", "status"),
    LINE(SHOW " " FAULTS, "faults"),
    LINE(SHOW " %command", "$1"),
    LINE("%node .", "status $1"),
    LINE("who|whois|who-is-leader|get-leader|find-leader ...", "status leader"),
    LINE("endpoint|cluster|alarm status|health|info|list|nodes|state ...", "status"),
    LINE("endpoint hashkv ...", "status -o id,applied,digest"),
    LINE("info replication|server|cluster|all|stats", "status"),
    LINE("ping|healthz|healthcheck|health-check|is-active|is-running|ready|doctor .",
         "status | assert healthy"),
    LINE("ping|is-active|is-running %node", "assert up $1"),
    LINE("cluster|cluster-info|list-units|state|stats|metrics|role|term|commit|quorum|st|" NODES
         " .",
         "status"),
    LINE("stats|metrics|state %node", "inspect $1"),
    LINE("health|info|nodes|show|stat", "status"),
    LINE("list", "ls"),
    LINE("history", "events"),
    LINE("journal|journalctl", "logs"),
    LINE("check health|status|cluster|perf ...", "status | check"),
    LINE("verify|fsck|audit .", "check"),
    LINE("diff|compare %node %node", "log $1 --diff $2"),
    LINE("log %node %node", "log $1 --diff $2"),
    LINE("log %count", "log leader -$1.."),
    WITHIN("logs", "%count", "--lines $1"),
    LINE("diff|compare|entries|reflog .", "log"),
    LINE("entries|dump|wal %node", "log $1"),
    LINE("log -f|--follow", "logs -f"),
    LINE("log %node -f|--follow", "logs $1 -f"),
    LINE("log --tail|-n|--lines %number", "log leader -$1.. | logs --tail $1"),
    LINE("log %node --tail|-n|--lines %number", "log $1 -$2.. | logs $1 --tail $2"),
    LINE("log --since", "logs --since"),
    LINE("events leader", "events --type leader"),
    WITHIN("top|events|timeline|check|faults|web", "all", ""),
    NOTED("top|events|timeline|check|faults|web %node ...", "status $1 | logs $1", whole_cluster),
    LINE("trace %node %node", "trace --link $1-$2"),
    LINE("trace %node", "trace --link $1"),
    LINE("tcpdump|sniff|messages|traffic", "trace"),

    LINE("ui|dashboard --port", "web --port"),
    LINE("watch|follow|tail %command", "$1 -f"),
    LINE("watch|follow|monitor status|cluster|ps|" NODES, "status -w"),
    LINE("watch .", "status -w"),
    LINE("watch %node .", "status $1 -w"),
    LINE("tail", "logs"),
    LINE("graph|plot|chart .", "timeline"),
    LINE("dashboard|ui|monitor", "top"),
    LINE("dash|tui|htop|gui|view|visualize|open .", "top | web"),
    LINE("browser|browse|serve|http|webui|web-ui", "web"),
    LINE("ports|address|addresses|addr|url|urls|port-forward|endpoint|endpoints", "port"),
    LINE("where|pwd|dir|home|datadir .", "path"),
    LINE("report .", "report report.html"),

    /* Data. */
    NOTED("watch|subscribe %word ...", "get $1 | events -f", no_watch),
    NOTE("flushall|flushdb|flush|truncate ...", no_flush),
    NOTED("del|delete|rm --prefix %word ...", "get --prefix $1 --keys-only", by_listing),
    NOTE("del --prefix|--all ...", no_flush),
    NOTED("del|delete|rm %word --prefix ...", "get --prefix $1 --keys-only", by_listing),
    NOTED("setex|psetex %word %number %word", "put $1 $3", no_expiry),
    NOTE("expire|ttl|lease ...", no_expiry),
    NOTED_WITHIN("put", "EX|ex|PX|px|--ttl|--lease|--expire %word", "", no_expiry),
    LINE(SHOW " keys|data|kv|values|*", "get --prefix ''"),
    LINE("keys *", "get --prefix '' --keys-only"),
    LINE("keys|scan|dbsize .", "get --prefix '' --keys-only"),
    LINE("scan %number", "get --prefix '' --keys-only"),
    LINE("keys %glob", "get --prefix $1 --keys-only"),
    LINE("get %glob", "get --prefix $1"),
    LINE("keys %word", "get --prefix $1 --keys-only"),
    LINE("get --all|-a|-A|--prefix .", "get --prefix ''"),
    LINE("dump|data|getall .", "get --prefix ''"),
    LINE("get|read key %word .", "get $1"),
    LINE(REMOVE " key %word .", "del $1"),
    LINE("put|set key %word value %word", "put $1 $2"),
    NOTED("get|mget %word %word .", "get $1 | get $2", one_key),
    NOTED("del %key %key .", "del $1 | del $2", one_key),
    LINE("exists|mget|lookup|query %word .", "get $1"),
    LINE("read|fetch|cat", "get"),
    LINE("delete|erase|unlink %key", "del $1"),
    LINE("unset", "del"),
    LINE("set rate|speed", "rate"),
    LINE("set|write|store", "put"),
    LINE("insert|update|mset|add|propose|submit|post %key %word", "put $1 $2"),
    LINE("compare-and-swap|compare-and-set", "cas"),
    NOTE("txn|multi|incr|decr|swap|getset|setnx|append|lock ...", by_cas),
    NOTE("bench|load %number ...",
         "--for T sets the duration, and --rate N the number of requests per second"),
    LINE("benchmark|perf|stress|redis-benchmark|loadtest", "bench"),
    LINE("bank balance|get|show", "bank query"),
    LINE("credit|deposit", "bank credit"),
    LINE("debit|withdraw", "bank debit"),
    LINE("create|add topic", "queue create"),
    WITHIN("bank", "deposit|add", "credit"),
    WITHIN("bank", "withdraw", "debit"),
    WITHIN("queue", "ls|list", "topics"),
    WITHIN("queue", "push|send|publish|enqueue", "put"),
    WITHIN("queue", "pop|receive|consume|dequeue", "get"),
    WITHIN("put|get|del|cas", "--key|--value|-k", ""),
    WITHIN("put|get|del|cas",
           "--node|--endpoint|--endpoints|--host|--from|--to|--on|-n|on|from|at %node", "--at $1"),
    WITHIN("get", "--consistency s|serializable|stale", "--stale"),
    WITHIN("get", "--local|--serializable", "--stale"),
    WITHIN("get", "--print-value-only|--linearizable", ""),
    WITHIN("get", "--recurse|--recursive|-r", "--prefix"),

    /* Faults. */
    LINE("faults|fault " UNDO, "heal"),
    LINE(UNDO " faults|fault", "heal"),
    NOTED(FAULTS " " UNDO, "heal", any_fault),
    NOTED(UNDO " " FAULTS, "heal", any_fault),
    LINE(FAULTS " ls|list|show|status", "faults"),
    LINE("links|fault|network|partitions .", "faults"),
    NOTE("unpartition|reconnect|rejoin|unisolate|unblock|mend|unsplit %node ...", any_fault),
    NOTED("undo|revert .", "heal --newest",
          "this removes the newest fault of a link, disk or clock; start and resume undo kill and "
          "pause"),
    NOTED("unpartition|reconnect|rejoin|unisolate|unblock|fix|repair|recover|mend|unsplit", "heal",
          any_fault),
    NOTED("network|net connect|reconnect", "heal", any_fault),
    LINE("network|net disconnect|cut|split|partition", "partition"),
    NOTED("connect %node %node .", "heal $1 $2", any_fault),
    LINE(CUT " %node from rest|others|cluster|all|everyone", "partition isolate $1"),
    LINE(CUT " %node from|and|to|vs|with|x %node", "partition cut $1 $2"),
    LINE(CUT " --from %node --to %node", "partition one-way $1:$2"),
    LINE("cut|disconnect|block|sever|unlink %node %node", "partition cut $1 $2"),
    LINE("cut|block|unplug %node .", "partition isolate $1"),
    LINE("isolate|disconnect", "partition isolate"),
    LINE("cut", "partition cut"),
    LINE("split|netsplit|split-brain|splitbrain|partition .", "partition halves"),
    LINE("split brain", "partition halves"),
    LINE("split|netsplit|separate", "partition"),
    WITHIN("partition", "half|split|split-brain", "halves"),
    WITHIN("partition", "oneway|asymmetric", "one-way"),
    LINE("delay|latency|slow|lag|throttle %node %node %time", "link $1-$2 delay=$3"),
    LINE("delay|latency|slow|lag|throttle %node %time", "link $1 delay=$2"),
    LINE("delay|latency|slow|lag|throttle %time %node", "link $2 delay=$1"),
    LINE("delay|latency|slow|lag|throttle %node %number", "link $1 delay=$2ms"),
    LINE("delay|latency|slow|lag|throttle %time", "link all delay=$1"),
    LINE("delay|latency|lag %number", "link all delay=$1ms"),
    LINE("delay|latency|slow|lag|throttle %node .", "link $1 delay=80ms"),
    LINE("loss|packet-loss|drop|lose|flaky %node %word", "link $1 loss=$2"),
    LINE("loss|packet-loss|drop|lose|flaky %word", "link all loss=$1"),
    LINE("delay|latency .", "link all delay=80ms"),
    LINE("loss .", "link all loss=20%"),
    LINE("add|set|inject|simulate delay|latency|lag", "delay"),
    LINE("add|set|inject|simulate loss|packet-loss", "loss"),
    LINE("add|create|inject|simulate partition", "partition"),
    LINE("inject|simulate crash|failure", "kill"),
    LINE("skew|drift", "clock"),
    LINE("fill-disk|disk-full %node", "disk $1 full"),
    LINE("link %node %node --latency|--delay|latency|delay %word", "link $1-$2 delay=$3"),
    LINE("link %node %node --loss|--drop|loss|drop %word", "link $1-$2 loss=$3"),
    NOTE("netem|tc|inject|toxic ...", "link all delay=80ms slows the network down, and partition "
                                      "halves cuts it; see raftctl help faults"),
    LINE("link %node down|off|cut", "partition isolate $1"),
    LINE("link %node %node down|off|cut", "partition cut $1 $2"),
    LINE("link %word down|off|cut", "partition cut $1"),
    NOTED("link %node up|on", "heal $1", any_fault),
    NOTE("link %node %node .", "link n1-n2 delay=80ms impairs a link, and heal n1 n2 restores it"),
    WITHIN("partition|link|disk|clock", "create|set|start|make|new", ""),
    WITHIN("link", "%node %node %time", "$1-$2 delay=$3"),
    WITHIN("link", "%node to %node", "$1:$2"),
    WITHIN("link", "%node and %node", "$1-$2"),
    WITHIN("link", "--from %node --to %node", "$1:$2"),
    WITHIN("link", "%time", "delay=$1"),
    WITHIN("link|disk", "latency|lag|slow|--latency|--lag %word", "delay=$1"),
    WITHIN("link", "drop|packet-loss|lose|--drop|--packet-loss %word", "loss=$1"),
    WITHIN("chaos|load|bench|trace|web|sim", "start|run|on|begin|open", ""),
    LINE("network", "link"),
    LINE("monkey|nemesis|jepsen", "chaos"),
    NOTE("chaos|load|bench|trace|web stop|off|end ...",
         "this command runs in the foreground; press Ctrl-C to end it"),
    WITHIN("freeze|thaw", "time|clock|clocks", ""),
    LINE("simulate|fuzz", "sim"),
    LINE("play|script", "run"),
    LINE("lab ls|list|start|help|next .", "lab"),
    LINE("lab start|run|open|show %number", "lab $1"),
    LINE("pause .", "pause all | freeze"),
    LINE("slow|slowmo|slow-motion .", "rate 0.1"),
    LINE("next|tick|advance", "step"),
    LINE("cont", "continue"),
    LINE("speed", "rate"),

    /* Conditions. */
    LINE("await|wait-for|until|waitfor", "wait"),
    LINE("expect", "assert"),
    LINE("wait .", "wait leader | wait healthy"),
    NOTED(
        "wait|sleep %number .", "wait healthy --timeout $1",
        "wait ends as soon as its condition holds; for a fixed time, use the sleep of your shell"),
    WITHIN("wait", "leader %number", "leader --timeout $1"),
    LINE("wait %node .", "wait up $1"),
    WITHIN("wait|assert", "ready|Ready|ok|running|available|health|cluster", "healthy"),
    WITHIN("wait|assert", "election|elected|failover", "new-leader"),
    WITHIN("wait|assert", "sync|synced|consistent|replicated|converge|caught-up", "converged"),
    LINE("wait --for condition=Ready|condition=ready|condition=Available|condition=available ...",
         "wait healthy"),
    WITHIN("wait|assert", "--for|--until|--condition|for|until", ""),

    /* Options. */
    WITHIN("*", "--format|--output|-o|--write-out|-w json|JSON", "--json"),
    NOTED_WITHIN("*", "--format|--output|-o yaml", "--json", "there is no YAML output"),
    WITHIN("*", "-ojson|--porcelain|-j", "--json"),
    WITHIN("*", "--format|--output|-o|--write-out|-w table|text|plain|simple", ""),
    WITHIN("*", "--context|--namespace|-n|--project-name|--project|-p|--name|--profile %cluster",
           "-c $1"),
    WITHIN("*", "--no-color|--no-colour|--nocolor|--no-ansi", "--color never"),
    NOTED_WITHIN(
        "*", "--dry-run|--dryrun ...", "",
        "there is no dry run; a command that deletes a cluster asks first, unless you add --yes"),
    WITHIN("*", "--colour", "--color"),
    WITHIN("*", "--silent", "--quiet"),
    WITHIN("*", "--debug", "--verbose"),
    WITHIN("*",
           "--no-pager|-it|-ti|--tty|--interactive|--now|--no-trunc|--remove-orphans|--build|"
           "--no-deps|--no-log-prefix",
           ""),
    WITHIN("up", "--name|--project-name|-p|--context|--namespace %word", "-c $1"),
    NOTED_WITHIN("up", "--scale|--replicas", "--nodes",
                 "--nodes sets the size of a new cluster; an existing one grows with member add"),
    WITHIN("sim", "--replicas", "--nodes"),
    WITHIN("up|sim",
           "--size|--count|--servers|--members|--num|--num-nodes|--instances|"
           "--cluster-size|--peers|--workers|-N|-r|-s|-n",
           "--nodes"),
    WITHIN("up|sim",
           "--image|--recipe|--backend|--engine|--type|--kind|--impl|--server|--with|--app|"
           "--driver %recipe",
           "--like $1"),
    WITHIN("up",
           "--daemon|--background|--detached|--headless|--no-ui|--no-dashboard|--no-tui|--bg|-b",
           "-d"),
    WITHIN("up", "--wait|--foreground|--ui|--tui|--dashboard|--attach|all", ""),
    WITHIN("up", "--reset|--wipe|--renew-anon-volumes", "--fresh --force"),
    NOTED_WITHIN("up", "--force-recreate|--recreate|--clean|--new ...", "",
                 "restart all restarts the nodes with their data; up --fresh --force deletes the "
                 "data and starts over"),
    WITHIN("up", "--election-timeout|--election|--election-timeout-ms", "--timing"),
    NOTED_WITHIN("up", "--heartbeat|--heartbeat-interval %word", "--timing 1000/$1",
                 "--timing sets the election timeout too, here to 1000 ms"),
    NOTED_WITHIN("up", "--no-pre-vote|--no-prevote|--no-check-quorum", "--paper",
                 "--paper disables both pre-vote and check quorum"),
    WITHIN("up", "--port|--ports|-p", "--base-port"),
    WITHIN("up|config|export|sim", "--config|--filename|--config-file", "--file"),
    WITHIN("down", "--volumes|--purge|--delete|--remove|--rm|--destroy", "--wipe"),
    NOTED_WITHIN("down", "--clean|--data ...", "", what_to_reset),
    WITHIN("down", "--rmi %word", ""),
    NOTED_WITHIN("down", "-a|-A", "--all", "--all stops every cluster, not only this one"),
    NOTED_WITHIN("down", "--force|-f", "--timeout 0",
                 "--timeout 0 kills the nodes without waiting for their exit"),
    WITHIN("stop|restart|down", "--time|--grace-period", "--timeout"),
    LINE("stop -9|--force|-f|--kill", "kill"),
    LINE("stop %node -9|--force|-f|--kill", "kill $1"),
    WITHIN("kill|stop|pause|partition", "--wait %number", "--wait --timeout $1"),
    WITHIN("kill|stop|pause|partition|continue", "--wait %time", "--wait --timeout $1"),
    NOTED_WITHIN("pause|kill|stop|freeze", "--for|--duration|for %word", "", until_undone),
    NOTED_WITHIN("pause|kill|stop|freeze", "%time", "", until_undone),
    WITHIN("kill", "--force|-f|--hard", ""),
    WITHIN("start|stop|restart|kill|pause|resume|logs|heal", "-a|-A", "all"),
    WITHIN(NODE_COMMANDS,
           "--node|--nodes|--target|--id|--name|--pod|--member|--service|--to|--unit|-u|-n %node",
           "$1"),
    WITHIN(NODE_COMMANDS, "--node|--id|--target|--to|node|pod|server|member %number", "n$1"),
    WITHIN("status", "-f|--follow|--live", "--watch"),
    WITHIN("status", "-l|--long|--full|--wide|--details|aux|-ef", "-o wide"),
    WITHIN("status", "-o|--output role", "-o id,state"),
    WITHIN("status", "--format|--fields|--columns", "-o"),
    WITHIN("status|ls|faults|events", "-A|-a|--all|--all-namespaces|-s|--short|-l|-la|-al|--long",
           ""),
    WITHIN("events|logs|check", "-w|--watch|-F|--live|--stream", "--follow"),
    WITHIN("events|logs", "--from|--after|--start|--since-time|-S", "--since"),
    WITHIN("events|logs", "--last %time", "--since $1"),
    WITHIN("events", "--filter|--kind|--types|-t", "--type"),
    NOTED_WITHIN("events", "--tail|-n|--lines|--limit|--last %number", "--since 1m",
                 "events start at a time or at a sequence number, not at a count"),
    WITHIN("logs", "--limit|--last|--count", "--lines"),
    NOTED_WITHIN("logs", "-t|--timestamps|--time", "--by-time",
                 "each line has the timestamp that its node has written"),
    NOTED_WITHIN("logs", "-p|--previous", "",
                 "the output of a node includes that of its earlier runs"),
    NOTED_WITHIN("logs|events", "--grep|-g|--level|--priority %word", "", by_grep),
    WITHIN("logs", "supervisor", "sup"),
    WITHIN("log", "--oneline|--graph|--all", ""),
    WITHIN("timeline", "--since", "--last"),
    WITHIN("version", "--short|--client", ""),
    WITHIN("chaos|bench|load|trace|check|sim|report|partition|link|disk|clock",
           "--duration|--time|--seconds|--during|--ttl|-d|-t|--timeout", "--for"),
    WITHIN("bench", "--concurrency|--conns|--connections|--threads|--workers", "--clients"),
    WITHIN("bench|load", "--qps|--rps|--tps|--ops", "--rate"),
    NOTED_WITHIN("bench|load", "-n|--requests|--total|--count %number", "--for 10s",
                 "a run is limited by its time, not by a number of requests"),
    WITHIN("bench", "--rounds|--count|--runs|--iterations|--repeat", "--times"),
    WITHIN("web", "--host|--bind|--address", "--listen"),
    WITHIN("web", "--open", ""),
    NOTED_WITHIN("status|put|get|del|cas|member|top|logs|events|transfer|snapshot",
                 "--endpoints|--host|--hostname|--server|--url|--addr|--address|--port %word", "",
                 no_address),

    /* Words that delete different things in different tools, if no row above fits. */
    NOTE("delete|rm|remove|erase|destroy|drop ...", what_to_remove),
    NOTE("clean|cleanup|clear|teardown|uninstall|prune|reset|recreate|reinit ...", what_to_reset),
};

const size_t phrases_count = sizeof phrases / sizeof phrases[0];
