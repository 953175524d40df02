/* SPDX-License-Identifier: MIT
 *
 * Mistypes valid and invalid lines of every command, and runs each line that the advice suggests.
 *
 * The witness is the whole command, including its `run`, which the advice never calls. It runs in a
 * child, against the mocked cluster of the transcripts, until it ends or waits for an answer.
 * SEEDS=N mistypes each line N times.
 */
#include <ctype.h>
#include <fcntl.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "advice/advice.h"
#include "base/words.h"
#include "command_line.h"
#include "inject/undo.h"
#include "test/home.h"
#include "unit/cmd/raftctl/transcript_mocks.h"
#include "unit/files_fixture.h"
#include "up/up.h"

enum { SEEDS_DEFAULT = 3, LINE_BYTES = 256, RUN_US = 200000 };

/* The cluster has the nodes n2, n4 and n7. After the valid lines of a command come invalid ones. */
static const char *const lines[] = {
    "up 3 --detach --timing fast",
    "up --fresh --force",
    "up --like etcd",
    "up 99",
    "up --app shop",
    "up --force",
    "down",
    "down --wipe",
    "down --all --timeout 5s",
    "down n2",
    "ls --json",
    "ls all",
    "use",
    "path",
    "path n2",
    "config --schema",
    "config --like etcd",
    "config missing.yaml",
    "export compose --output out",
    "export compose",
    "export helm --output out",
    "connect missing.yaml",
    "start n2 n7",
    "start down",
    "start n9",
    "stop leader --wait",
    "stop nobody",
    "restart followers",
    "restart",
    "member ls",
    "member add --learner",
    "member remove n7",
    "member remove n7 --wipe",
    "member remove",
    "member ls n2",
    "member promote all",
    "transfer n2",
    "transfer followers",
    "campaign n7",
    "campaign",
    "snapshot leader --keep 10",
    "snapshot all",
    "backup saved",
    "backup",
    "restore missing",
    "kill leader --wait",
    "kill n2 --signal TERM",
    "kill n2 --signal LOUD",
    "kill n2 --power --signal TERM",
    "pause follower",
    "pause leader 5s",
    "resume paused",
    "resume",
    "partition isolate leader",
    "partition n2 n4,n7 --for 5s",
    "partition cut n2",
    "partition n2-n4",
    "link all delay=50ms loss=5%",
    "link n2:n4 loss=200%",
    "link n2 colour=red",
    "disk n2 full",
    "disk n2 round",
    "clock n2 rate=4",
    "clock n2 rate=fast",
    "heal",
    "heal n2 leader",
    "heal n2 --all",
    "faults --json",
    "faults n2",
    "chaos --for 10s --faults crash,pause",
    "chaos --faults meteor",
    "chaos 30",
    "freeze",
    "freeze n9",
    "thaw n2",
    "step --count 3",
    "step --all --until leader",
    "step --until never",
    "held n2",
    "held drop n2.7",
    "held drop",
    "held deliver n2.x",
    "break add before-send --type vote",
    "break rm b1",
    "break ls",
    "break add nowhere",
    "break rm",
    "continue --wait",
    "poke n2 term=5 vote=n4",
    "poke n2 colour=red",
    "rate 0.5",
    "rate 0",
    "rate leader 2",
    "status leader --output id,term",
    "status --output colour",
    "top --readonly",
    "events --type leader --since 5m",
    "events --type party",
    "timeline --last 10s",
    "timeline --last 0",
    "report run.html",
    "report run.pdf",
    "trace --type vote --link n2-n4",
    "trace --type shout",
    "logs n2 --lines 5",
    "logs sup",
    "logs --since soon",
    "web --listen nowhere",
    "log n2 1..5",
    "log n2 --diff n4",
    "log n2 9-3",
    "log --diff n2",
    "inspect leader",
    "inspect followers",
    "put colour blue --via n2",
    "put colour",
    "put colour blue --at n2 --via n4",
    "get colour --stale",
    "get --prefix col --keys-only",
    "get colour --keys-only",
    "del colour",
    "del colour shade",
    "cas colour blue red",
    "cas colour blue",
    "bank credit 5",
    "bank debit much",
    "bank credit 5 --stale",
    "queue put jobs hello",
    "queue get",
    "queue topics --raw",
    "call hello",
    "call hello world",
    "ask size",
    "load --rate 10",
    "load --at followers",
    "bench --clients 4 --for 1s",
    "bench --for 0",
    "bench failover --times 3",
    "bench failover --times 0",
    "wait leader healthy --timeout 5s",
    "wait up n2",
    "wait happy",
    "assert leader=n4",
    "assert up n9",
    "check --follow",
    "check --history missing",
    "run missing.raft",
    "sim --seed 3 --nodes 3",
    "sim --time 1s",
    "sim --faults meteor",
    "lab 1 --text",
    "lab 99",
    "lab --check",
    "completion bash",
    "completion tcsh",
    "version",
    "help kill",
    "help frobnicate",
    "port n2",
    "port n9",
    "test 3 -- true",
    "test true",
    "exec app -- true",
    "exec n2 -- true",
    "proxy app n2",
    "proxy leader",
    "allow crash",
    /* The words of other tools. */
    "get pods",
    "delete colour",
    "delete pod n2",
    "remove member n7",
    "set colour blue",
    "compose down --volumes",
    "reset --hard",
    "rollout restart",
    "elect n2",
    "isolate leader",
    "clear faults",
    "describe node n2",
    "exit",
    "drop all",
    "up --force-recreate",
    "flushall",
    "volume list",
    "system prune",
};

/* -- the witness ------------------------------------------------------------------------------- */

static void note(const char *format, ...)
{
    (void)format;
}

/* A command that sends a request, sleeps, or starts a cluster or a guard has accepted its line. */
static struct raft_json *take_answer(void)
{
    _exit(EXIT_DONE);
}

static bool take_change(void)
{
    _exit(EXIT_DONE);
}

void test_home_open(struct call *call, struct test_home *home)
{
    (void)call, (void)home;
    _exit(EXIT_DONE);
}

void up_prepare_data(struct up *up)
{
    (void)up;
    _exit(EXIT_DONE);
}

int undo_guard_start(struct call *call, const struct undo_baseline *before,
                     struct raft_process *guard)
{
    (void)call, (void)before, (void)guard;
    _exit(EXIT_DONE);
}

/* Ends the child before the check for leaks, which would take most of its time. */
static void end_child(int code, void *context)
{
    (void)context;
    _exit(code);
}

[[noreturn]] static void run_line(struct raft_words *words, int errors)
{
    static struct call call;
    int null = open("/dev/null", O_RDWR);
    if (setsid() < 0 || dup2(null, STDIN_FILENO) < 0 || dup2(null, STDOUT_FILENO) < 0 ||
        dup2(errors, STDERR_FILENO) < 0) {
        abort();
    }

    /* A simulation that is still computing has accepted its line too. */
    signal(SIGSEGV, SIG_DFL);
    setitimer(ITIMER_PROF, &(struct itimerval){.it_value.tv_usec = RUN_US}, nullptr);
    on_exit(end_child, nullptr);
    end_program(command_line_run(&call, (int)words->count, words->words));
}

static void split(const char *line, struct raft_words *words)
{
    char why[LINE_BYTES];
    assert_true(raft_words_split(line, &(struct raft_words_rules){0}, words, why, sizeof why));
}

/* Returns why the command rejects the line; nullptr = it accepts it. */
static const char *find_objection(const char *line)
{
    static char text[4 * LINE_BYTES];
    struct raft_words words;
    split(line, &words);

    int status = 0;
    int errors = memfd_create("errors", 0);
    pid_t child = fork();
    if (child == 0) {
        run_line(&words, errors);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    raft_words_finish(&words);

    memset(text, 0, sizeof text);
    assert_true(pread(errors, text, sizeof text - 1, 0) >= 0);
    close(errors);

    /* The advice promises nothing about the state, the kind or the settings of the cluster. */
    if (strstr(text, ": cluster default ") != nullptr ||
        strstr(text, "export: default: ") != nullptr || strstr(text, "--disk-faults") != nullptr ||
        strstr(text, "while time is frozen") != nullptr) {
        return nullptr;
    }

    int code = WIFEXITED(status) ? WEXITSTATUS(status) : EXIT_DONE;
    bool lacks_node = code == EXIT_NO_SUCH && strstr(text, ": no node n") != nullptr;
    return code == EXIT_USAGE || lacks_node ? text : nullptr;
}

static bool deletes_data(const char *line)
{
    static const char *const starts[] = {"del", "restore", "remove", "reset"};
    for (size_t i = 0; i < sizeof starts / sizeof starts[0]; i++) {
        if (raft_text_starts_with(line, starts[i])) {
            return true;
        }
    }
    return strstr(line, " --wip") != nullptr || strstr(line, " --fres") != nullptr ||
           strstr(line, " --accept") != nullptr || strstr(line, " --volumes") != nullptr;
}

static bool stops_nodes(const char *line)
{
    static const char *const starts[] = {
        "kill",  "stop",           "restart",       "pause",          "down",
        "chaos", "bench failover", "member remove", "member replace", "rollout restart"};
    for (size_t i = 0; i < sizeof starts / sizeof starts[0]; i++) {
        if (raft_text_starts_with(line, starts[i])) {
            return strstr(line, " --help") == nullptr;
        }
    }
    return false;
}

/* -- mistakes ---------------------------------------------------------------------------------- */

static void mistype_word(char *word, struct raft_random *random)
{
    size_t length = strlen(word);
    size_t at = raft_random_below(random, length);
    char letter = word[at];
    switch (raft_random_below(random, 5)) {
    case 0:
        memmove(word + at, word + at + 1, length - at);
        break;
    case 1:
        memmove(word + at + 1, word + at, length - at + 1);
        break;
    case 2:
        word[at] = word[(at + 1) % length];
        word[(at + 1) % length] = letter;
        break;
    case 3:
        word[at] = (char)('a' + raft_random_below(random, 26));
        break;
    default:
        word[at] = (char)toupper((unsigned char)letter);
    }
}

static void mistype(struct draft *draft, struct raft_random *random)
{
    static const char *const strays[] = {"node", "the", "all", "5", "-f", "now"};
    int at = (int)raft_random_below(random, (uint64_t)draft->count);
    char word[DRAFT_WORD_BYTES];
    memcpy(word, draft->words[at], sizeof word);

    switch (raft_random_below(random, 8)) {
    case 0:
        draft_remove(draft, at, 1);
        draft_insert(draft, (int)raft_random_below(random, (uint64_t)draft->count + 1), word);
        break;
    case 1:
        draft_insert(draft, at + 1,
                     strays[raft_random_below(random, sizeof strays / sizeof strays[0])]);
        break;
    case 2:
        at = 0; /* The command is mistyped most often. */
        /* fall through */
    default:
        if (draft->words[at][0] != '\0') {
            mistype_word(draft->words[at], random);
        }
    }
}

/* -- tests ------------------------------------------------------------------------------------- */

static struct {
    uint32_t suggested;
    uint32_t wrong;
} counts;

static void check_advice(const char *line, struct draft *typed, uint64_t seed)
{
    static struct call call;
    char *argv[DRAFT_WORDS];
    for (int i = 0; i < typed->count; i++) {
        argv[i] = typed->words[i];
    }
    advice_prepare(&call, typed->count, argv);

    char text[DRAFT_TEXT];
    draft_text(typed, text);

    const struct advice *advice = advice_find();
    for (int i = 0; i < advice->count; i++) {
        const char *objection = find_objection(advice->lines[i]);
        if (deletes_data(advice->lines[i]) && !deletes_data(line)) {
            objection = "it deletes data\n";
        }
        if (stops_nodes(advice->lines[i]) && !stops_nodes(line) && !deletes_data(line)) {
            objection = "it kills or stops nodes\n";
        }

        counts.suggested++;
        if (objection != nullptr) {
            print_error("seed %" PRIu64 ": \"%s\" leads to \"%s\": %s", seed, text,
                        advice->lines[i], objection);
            counts.wrong++;
        }
    }
}

static void suggested_lines_are_accepted_and_do_harm_only_on_request(void **state)
{
    (void)state;
    uint64_t seeds = SEEDS_DEFAULT;
    const char *wanted = getenv("SEEDS");
    assert_true(wanted == nullptr || raft_text_number(wanted, &seeds));

    for (uint64_t seed = 1; seed <= seeds; seed++) {
        struct raft_random random;
        raft_random_seed(&random, seed);
        for (size_t i = 0; i < sizeof lines / sizeof lines[0]; i++) {
            struct draft typed = {.count = 0};
            draft_replace(&typed, 0, 0, lines[i]);
            for (uint64_t left = 1 + raft_random_below(&random, 2); left > 0; left--) {
                mistype(&typed, &random);
            }
            check_advice(lines[i], &typed, seed);
        }
    }

    print_message("%u lines were suggested\n", counts.suggested);
    assert_int_equal(counts.wrong, 0);
    assert_true(counts.suggested > 20 * seeds);
}

static void every_command_has_a_check_and_a_line(void **state)
{
    (void)state;
    for (uint32_t i = 0; i < commands_count; i++) {
        bool has_line = false;
        for (size_t k = 0; k < sizeof lines / sizeof lines[0]; k++) {
            size_t bytes = strlen(commands[i]->name);
            has_line |=
                strncmp(lines[k], commands[i]->name, bytes) == 0 && !isalpha(lines[k][bytes]);
        }

        if (!command_has(commands[i], COMMAND_HIDDEN) &&
            (!has_line || commands[i]->check == nullptr)) {
            fail_msg("%s lacks a check or a line", commands[i]->name);
        }
    }
}

static void the_witness_rejects_wrong_lines(void **state)
{
    (void)state;
    assert_null(find_objection("kill leader"));
    assert_non_null(find_objection("kill leadr"));
    assert_non_null(find_objection("kill n9"));
    assert_non_null(find_objection("inspect followers"));
    assert_non_null(find_objection("member remove"));
    assert_non_null(find_objection("chaos --faults meteor"));
}

/* `up --like etcd` looks for the server, which may not be installed. No line starts it. */
static bool provide_etcd(const char *home)
{
    char path[PATH_MAX];
    raft_text_format(path, sizeof path, "%s/bin:/usr/bin:/bin", home);
    return mkdir("bin", 0700) == 0 && symlink("/bin/true", "bin/etcd") == 0 &&
           setenv("PATH", path, 1) == 0;
}

int main(void)
{
    /* The variable keeps a suggested `use` from changing the cluster of later lines. */
    static char home[] = "/tmp/raftctl-test-XXXXXX";
    if (mkdtemp(home) == nullptr || chdir(home) != 0 || setenv("RAFTCTL_HOME", home, 1) != 0 ||
        setenv("RAFTCTL_CLUSTER", "default", 1) != 0 || !provide_etcd(home)) {
        return 1;
    }
    world_begin();

    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_command_has_a_check_and_a_line),
        cmocka_unit_test(the_witness_rejects_wrong_lines),
        cmocka_unit_test(suggested_lines_are_accepted_and_do_harm_only_on_request),
    };
    int failed = cmocka_run_group_tests(tests, nullptr, nullptr);
    return remove_tree(home) != 0 ? 1 : failed;
}
