/* SPDX-License-Identifier: MIT
 *
 * The table of all commands of a story, and the code that checks and runs one. The functions of a
 * few small commands are here too. The "world" is the simulated cluster.
 */
#include <string.h>

#include "story/story.h"

enum {
    VALUE_BYTES_MAX = 200,
    OPENING_COMMANDS = 4 /* the first rows of the table: a story may begin with them */
};

/* In place of a list of options: the command reads its words itself. */
static const char free_words[] = "..";

struct story_command {
    const char *name;
    const char *usage;
    unsigned words_min;  /* least number of words, the name and the options included */
    unsigned words_max;  /* words before the options; 0 = all up to the first with a = */
    const char *options; /* the allowed options, as story_options.c describes */
    bool (*run)(struct raft_story *story);
};

static bool check_words(struct raft_story *story, const struct story_command *command);
static bool refuse_command(struct raft_story *story);
static bool run_run(struct raft_story *story);
static bool run_events(struct raft_story *story);
static bool run_stepwise(struct raft_story *story);
static bool run_count(struct raft_story *story);
static bool run_propose(struct raft_story *story);
static bool run_trace(struct raft_story *story);

static const struct story_command commands[] = {
    {"nodes",
     "nodes N [T=100ms] [beat=10ms] [prevote=off] [checkquorum=off] [net=1ms] "
     "[disk=1ms] [batch=K] [inflight=K] [tail=BYTES] [sessions=K] [snapshot=K] "
     "[trailing=K] [voters=K] [fresh] [forgetful] [seed=S loss=P twice=P late=P] [tries=K] "
     "[without=LIST] [fastfailover=on] [stagger=K] [service=slow] [flood=K] "
     "[elect=prevote|voters|candidate]",
     2, 2,
     "T= beat= prevote= checkquorum= net= disk= batch= inflight= tail= sessions= snapshot= "
     "trailing= tries= voters= fresh forgetful seed= loss= twice= dup= late= without= "
     "fastfailover= drain= stagger= service= flood= elect=",
     raft_story_nodes_command},
    {"seed", "seed S nodes=N time=60000ms [faults=LIST] [churn=1] [without=LIST] [fastfailover=on]",
     2, 2, "nodes= time= faults= churn= without= fastfailover=", raft_story_seed},
    {"replay", "replay FILE", 2, 2, "", raft_story_replay},
    {"stepwise", "stepwise", 1, 1, "", run_stepwise},
    {"state",
     "state SET .. [log=1,1,2] [term=3] [vote=n2] [commit=1] [role=leader|candidate "
     "[next=n2:3,n3:1] "
     "[match=n2:2]]",
     2, 0, "log= term= vote= commit= role= next= match=", raft_story_state},
    {"trouble", "trouble clients=3 crash=500ms ..", 2, 0, free_words, raft_story_trouble},
    {"calm", "calm", 1, 1, "", raft_story_calm},
    {"timeout", "timeout n1=150ms ..", 2, 0, free_words, raft_story_timeout},
    {"start", "start SET ..", 2, 0, "", raft_story_each_node},
    {"restart", "restart SET .. [keep=K] [--power] [--torn] [--before CALL] [--skip K]", 2, 0,
     "keep= power=1 torn=1 before= skip=", raft_story_restart},
    {"kill", "kill SET .. [keep=K] [-s KILL|TERM] [--power] [--torn] [--before CALL] [--skip K]", 2,
     0, "keep= -s:signal= power=1 torn=1 before= skip=", raft_story_kill},
    {"crash", "crash SET .. [keep=K]", 2, 0, "keep=", raft_story_kill},
    {"stop", "stop SET ..", 2, 0, "", raft_story_each_node},
    {"wipe", "wipe n1 n2 ..|all", 2, 0, "", raft_story_each_node},
    {"decay", "decay n1 INDEX", 3, 3, "", raft_story_decay},
    {"pause", "pause SET ..", 2, 0, "", raft_story_each_node},
    {"resume", "resume SET ..", 2, 0, "", raft_story_each_node},
    {"freeze", "freeze [SET ..]", 1, 0, "", raft_story_each_node},
    {"thaw", "thaw [SET ..]", 1, 0, "", raft_story_each_node},
    {"continue", "continue", 1, 1, "", raft_story_each_node},
    {"step", "step [n1] [count=K] [--all] [--until CONDITION]", 1, 0,
     "-n:count= -a:all=1 -u:until=", raft_story_step_command},
    {"break",
     "break add POINT [type=TYPE,..] [node=SET] [peer=SET] [if=CONDITION] [then=ACTION] [skip=K] "
     "[count=K] [once=1] | break rm b1|all",
     3, 3, "type= -n:node= -p:peer= if= then= skip= count= once=1", raft_story_break},
    {"poke", "poke n1 [term=5] [vote=n3] [log=1,1,2]", 3, 2, "term= vote= log=", raft_story_poke},
    {"timer", "timer n1 NAME|all pause|resume", 4, 4, "", raft_story_timer},
    {"run", "run for 100ms | run for N events | run to TIME | run until CONDITION [within=10s]", 3,
     0, free_words, run_run},
    {"until",
     "until campaign|vote|lead|append|confirm|commit|snapshot|resign|write [node=n1] [within=TIME] "
     "| until answer [within=TIME]",
     2, 2, "within= node=", raft_story_until},
    {"sender", "sender n1", 2, 2, "", raft_story_sender},
    {"elect", "elect n1 [voters=SET]", 2, 2, "voters=", raft_story_elect},
    {"clock", "clock SET +TIME", 3, 3, "rate= offset=", raft_story_clock},
    {"ask", "ask SET read|write|cas [key=1|new] [count=K]", 3, 3, "key= -n:count=", raft_story_ask},
    {"readers", "readers SET|none [key=1]", 2, 2, "key=", raft_story_readers},
    {"verify", "verify [all]", 1, 2, "", raft_story_verify},
    {"count", "count", 1, 1, "", run_count},
    {"propose", "propose n1 VALUE ..", 3, 0, free_words, run_propose},
    {"request", "request n1 c1 SEQ VALUE [known=INDEX]", 5, 5, "known=", raft_story_request},
    {"put", "put KEY VALUE [at=n1]", 3, 3, "at= via=", raft_story_kv_command},
    {"get", "get KEY [at=n1] [--stale]", 2, 2, "at= via= stale=1", raft_story_kv_command},
    {"del", "del KEY [at=n1]", 2, 2, "at= via=", raft_story_kv_command},
    {"cas", "cas KEY EXPECTED VALUE [at=n1]", 4, 4, "at= via=", raft_story_kv_command},
    {"snapshot", "snapshot SET .. [keep=K]", 2, 0, "keep=", raft_story_snapshot},
    {"campaign", "campaign n1 ..", 2, 0, "", raft_story_campaign},
    {"hint", "hint n2 n1", 3, 3, "", raft_story_hint},
    {"transfer", "transfer [n1 [n2]] [node=n1] [to=n2]", 1, 0, "node= to=", raft_story_transfer},
    {"member", "member add [n4] [learner=1] | member remove|promote|demote|replace n3", 2, 0,
     "learner=1 checked=1", raft_story_member},
    {"change", "change n1 voters=n1,n2 [learners=n3] [joining=n4] [checked=1]", 3, 2,
     "voters= learners= joining= checked=1", raft_story_change},
    {"disk",
     "disk SET .. hold|delay=TIME [for=TIME] | disk SET .. sync|release|finish|full|space|5ms "
     "[--once] | disk SET .. fail --next sync|write [--skip K]",
     3, 0, ".. for= once=1 next= skip=", raft_story_disk},
    {"expect", "expect CONDITION", 2, 0, free_words, raft_story_expect},
    {"trace", "trace [+|-]TOPIC ..", 2, 0, free_words, run_trace},
    {"partition",
     "partition SET .. [| SET ..] | partition KIND [SET|LINK ..] [add=1] [for=TIME] [seed=S]", 2, 0,
     "add=1 for= seed=", raft_story_fault},
    {"cut", "cut LINK|SET .. [for=TIME]", 2, 0, "for=", raft_story_cut},
    {"isolate", "isolate SET .. [for=TIME]", 2, 0, "for=", raft_story_cut},
    {"link",
     "link LINK|SET .. loss=20% dup=5% reorder=10% corrupt=1% delay=80ms jitter=20ms "
     "bandwidth=10mbit [for=TIME]",
     3, 0, ".. for=", raft_story_fault},
    {"network", "network LINK .. delay=80ms jitter=20ms bandwidth=10mbit loss=1% ..", 3, 0, "..",
     raft_story_network},
    {"heal", "heal [f1|SET ..] [newest=1]", 1, 0, "all=1 newest=1", raft_story_heal},
    {"delay", "delay n1>n2|m17 20ms", 3, 3, "", raft_story_delay},
    {"hold", "hold n1>n2 [TYPE ..]", 2, 0, free_words, raft_story_hold},
    {"release", "release n1>n2 ..", 2, 0, free_words, raft_story_release},
    {"deliver", "deliver n1>n2 [K|all] | deliver m17", 2, 3, "", raft_story_fate},
    {"lose", "lose n1>n2 [K|all] | lose m17", 2, 3, "", raft_story_fate},
    {"copy", "copy n1>n2 [K] | copy m17", 2, 3, "", raft_story_fate},
    {"drop", "drop n1>n2 TYPE|any [COUNT]", 3, 4, "", raft_story_drop},
    {"inject", "inject n1>n2 TYPE key=value ..", 3, 0, free_words, raft_story_inject},
};

static const struct {
    const char *name;
    uint32_t mask;
} topics[] = {
    {"roles", RAFT_SIM_ROLES},     {"substates", RAFT_SIM_SUBSTATES},
    {"why", RAFT_SIM_WHY},         {"logs", RAFT_SIM_LOGS},
    {"commits", RAFT_SIM_COMMITS}, {"messages", RAFT_SIM_MESSAGES},
    {"answers", RAFT_SIM_ANSWERS}, {"world", RAFT_SIM_WORLD},
    {"beats", RAFT_SIM_BEATS},     {"all", UINT32_MAX & ~(uint32_t)RAFT_SIM_BEATS},
};

/* These commands work only with raftctl's own nodes, and not with a user's program. */
static const char own_commands[] =
    "seed replay state trouble calm timeout decay poke timer request "
    "campaign hint member change inject";

/* These also work with a socket server, through the steps of its recipe. */
static const char step_commands[] = "snapshot transfer";

/* These may end the work of a leader. */
static const char fault_commands[] =
    "kill crash stop restart wipe pause partition cut isolate link";

/* These may lose messages too. */
static const char loss_commands[] = "drop lose hold break freeze network";

static bool is_supported(const struct raft_story *story, const char *name)
{
    if (story->guest == nullptr) {
        return true;
    }
    if (raft_story_begins(name, step_commands)) {
        return story->guest->has_sockets;
    }
    return !raft_story_begins(name, own_commands);
}

bool raft_story_execute(struct raft_story *story)
{
    for (size_t i = 0; i < sizeof commands / sizeof commands[0]; i++) {
        if (strcmp(story->words[0], commands[i].name) != 0) {
            continue;
        }

        if (story->words_count < commands[i].words_min) {
            return raft_story_fail(story, "usage: %s", commands[i].usage);
        }
        if (!story->described && i >= OPENING_COMMANDS) {
            return raft_story_fail(story, "the first command must be nodes, seed or replay");
        }

        if (!is_supported(story, commands[i].name)) {
            return raft_story_fail(story, "%s works only with built-in nodes, not with a program",
                                   commands[i].name);
        }

        /* A node "forgets" if it loses durable data. Raft promises no safety after that. */
        bool had_forgotten = story->sim != nullptr && story->sim->has_forgotten;
        bool is_fault =
            story->sim != nullptr && raft_story_begins(commands[i].name, fault_commands);

        /* `new-leader` must know which leader the fault has hit, so look before and after it. */
        if (is_fault) {
            raft_story_note_leader(story);
        }

        bool good = raft_story_arrange(story, commands[i].options, commands[i].usage) &&
                    check_words(story, &commands[i]) && commands[i].run(story);
        if (is_fault) {
            raft_story_note_fault(story);
        }

        if (story->sim != nullptr &&
            (is_fault || raft_story_begins(commands[i].name, loss_commands))) {
            story->sim->clues.has_fault = true;
        }

        if (!had_forgotten && story->sim != nullptr && story->sim->has_forgotten) {
            (void)snprintf(story->unchecked, sizeof story->unchecked,
                           "safety was not checked after %s: a lost write would pass",
                           commands[i].name);
            raft_story_warn(story,
                            "%s disables the safety checks, including those of ask and verify",
                            commands[i].name);
        }

        return good;
    }

    return refuse_command(story);
}

/* Refuses a command of raftctl that stories lack, and names its replacement. */
static bool refuse_command(struct raft_story *story)
{
    static const struct {
        const char *name;
        const char *advice;
    } others[] = {
        {"up", "use \"nodes N\" to create a simulated cluster"},
        {"down", "a simulated cluster leaves nothing behind, so down is not needed"},
        {"wait", "use \"run until CONDITION\" to wait in a story"},
        {"assert", "use \"expect CONDITION\" to test a condition in a story"},
        {"chaos", "use \"trouble FAULT=TIME ...\" to inject random faults"},
        {"load", "use \"trouble clients=K\" to start clients"},
    };
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
        if (strcmp(story->words[0], others[i].name) == 0) {
            return raft_story_fail(story, "%s", others[i].advice);
        }
    }
    return raft_story_fail(story, "unknown command \"%s\"", story->words[0]);
}

/* Fails for words that the command would ignore, and if options stand in place of its arguments. */
static bool check_words(struct raft_story *story, const struct story_command *command)
{
    unsigned plain = story->words_count - story->options_count; /* words that are no options */
    if (plain < command->words_min && plain < command->words_max) {
        return raft_story_fail(story, "usage: %s", command->usage);
    }

    unsigned first = command->words_max > 0 ? command->words_max : raft_story_first_option(story);
    return raft_story_options(story, first, command->options, command->usage);
}

static bool run_run(struct raft_story *story)
{
    raft_time duration;
    struct raft_sim *sim = raft_story_world(story);
    if (strcmp(story->words[1], "until") == 0) {
        return raft_story_run_until(story);
    }

    bool is_absolute = strcmp(story->words[1], "to") == 0;
    if (strcmp(story->words[1], "for") != 0 && !is_absolute) {
        return raft_story_fail(story, "expected \"run for\", \"run to\" or \"run until\"");
    }

    if (!is_absolute && story->words_count == 4 && strcmp(story->words[3], "events") == 0) {
        return run_events(story);
    }

    if (!raft_story_duration(story, story->words[2], &duration) ||
        !raft_story_options(story, 3, "", "run for 100ms, run for 3 events")) {
        return false;
    }

    raft_time until = (is_absolute ? story->sim->options.start : raft_sim_now(sim)) + duration;
    while (raft_story_step(story, until)) {
    }
    return story->why[0] == '\0'; /* Else the story has failed. */
}

static bool run_events(struct raft_story *story)
{
    uint64_t count;
    if (!raft_story_number(story, story->words[2], &count)) {
        return false;
    }

    for (; count > 0 && raft_story_next(story); count--) {
    }
    return count == 0 ||
           raft_story_fail(story,
                           "the simulation ran out of events, %llu short of the requested number",
                           (unsigned long long)count);
}

/* From here on only `run` runs events, so that they can be counted. */
static bool run_stepwise(struct raft_story *story)
{
    story->is_paced = true;
    return true;
}

/* Later conditions count from this moment. */
static bool run_count(struct raft_story *story)
{
    raft_sim_counts(raft_story_world(story), &story->since);
    return true;
}

static bool run_propose(struct raft_story *story)
{
    raft_id id;
    if (!raft_story_node(story, story->words[1], &id)) {
        return false;
    }

    for (unsigned i = 2; i < story->words_count; i++) {
        if (strlen(story->words[i]) > VALUE_BYTES_MAX) {
            return raft_story_fail(story, "a value must not exceed %d bytes", VALUE_BYTES_MAX);
        }
        raft_sim_propose(raft_story_world(story), id, story->words[i]);
    }
    return true;
}

/* "trace off +roles": applies the words from left to right. */
static bool run_trace(struct raft_story *story)
{
    uint32_t mask = story->options.topics;
    for (unsigned i = 1; i < story->words_count; i++) {
        const char *word = story->words[i];
        size_t t = 0;
        if (word[0] == '\0') {
            return raft_story_fail(story, "empty topic: expected +TOPIC, -TOPIC or off");
        }

        while (t < sizeof topics / sizeof topics[0] && strcmp(word + 1, topics[t].name) != 0) {
            t++;
        }

        if (strcmp(word, "off") == 0) {
            mask = 0;
        } else if (t == sizeof topics / sizeof topics[0] || (word[0] != '+' && word[0] != '-')) {
            return raft_story_fail(story, "unknown topic \"%s\"", word);
        } else {
            mask = word[0] == '+' ? mask | topics[t].mask : mask & ~topics[t].mask;
        }
    }

    /* The options keep the topics for a world that does not exist yet. */
    story->options.topics = mask;
    if (story->sim != nullptr) {
        raft_sim_topics(story->sim, mask);
    }
    return true;
}
