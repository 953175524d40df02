/* SPDX-License-Identifier: MIT
 *
 * Runs commands of raftctl without a cluster and in virtual time, and compares all that they do
 * with the files in transcripts/. UPDATE=1 writes these files anew; review their diff like code.
 *
 * A paragraph of a file is one run of a command. These lines are its input:
 *
 *   # TEXT          a comment
 *   @ FIELD=VALUE   changes the cluster (transcript_state.h): at the start, while the command
 *                   sleeps, or before an answer
 *   $ COMMAND       the command line
 *   < JSON          the answer to the last request (transcript_mocks.h)
 *
 * And these are its output:
 *
 *   > REQUEST       to a node, the supervisor or a child process
 *   ~ sleeps ..
 *   | TEXT          stdout
 *   ! TEXT          stderr
 *   = CODE          the exit code
 */
#include <glob.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "advice/advice.h"
#include "base/input.h"
#include "checkout.h"
#include "command_line.h"
#include "scripts/script.h"
#include "unit/cmd/raftctl/transcript_mocks.h"
#include "waiting/waiting.h"

enum { FILE_BYTES = 1 << 17, LINE_BYTES = 4096 };

/* What the commands of a file have done. Each runs in a child process, because it may exit. */
static struct {
    size_t length;
    char text[FILE_BYTES];
} *done;

static const char wrong[] = "THE INPUT DOES NOT FIT: ";
static const char *unread; /* the rest of the paragraph */
static pid_t command_pid;

static void note(const char *format, ...)
{
    va_list list;
    va_start(list, format);
    size_t room = sizeof done->text - done->length;
    size_t bytes = (size_t)vsnprintf(done->text + done->length, room, format, list);
    va_end(list);
    if (bytes >= room) { /* The command runs in a loop. */
        abort();
    }
    done->length += bytes;
}

static ssize_t write_stream(void *sign, const char *bytes, size_t count)
{
    /* A rehearsal of the advice has sent its descriptors to /dev/null, but these streams have none.
     */
    for (size_t i = 0; i < count && getpid() == command_pid; i++) {
        if (done->text[done->length - 1] == '\n') {
            note(bytes[i] == '\n' ? "%s" : "%s ", (const char *)sign);
        }
        note("%c", bytes[i]);
    }
    return (ssize_t)count;
}

static FILE *open_stream(char *sign)
{
    FILE *file = fopencookie(sign, "w", (cookie_io_functions_t){.write = write_stream});
    setbuf(file, nullptr);
    return file;
}

/* Takes the next line of input if it has this sign. Returns its text, or nullptr. */
static const char *take_line(char sign)
{
    static char line[LINE_BYTES];
    while (*unread != '\0' && strchr("#@$<\n", *unread) == nullptr) {
        unread += strcspn(unread, "\n") + 1;
    }
    if (*unread != sign) {
        return nullptr;
    }
    int length = (int)strcspn(unread, "\n");
    snprintf(line, sizeof line, "%.*s", length, unread);
    unread += length + 1;
    note("%s\n", line);
    return line + 1;
}

[[noreturn]] static void give_up(const char *why)
{
    note("%s%s\n", wrong, why);
    _exit(1);
}

static void split(const char *line, struct raft_words *words)
{
    char why[200] = "a command is missing";
    if (line == nullptr ||
        !script_split(line, &(struct script_variables){0}, words, why, sizeof why)) {
        give_up(why);
    }
}

static bool take_change(void)
{
    struct raft_words words;
    const char *line = take_line('@');
    if (line == nullptr) {
        return false;
    }
    split(line, &words);
    for (size_t i = 0; i < words.count; i++) {
        if (!world_change(words.words[i])) {
            give_up(words.words[i]);
        }
    }
    world_settle();
    return true;
}

static struct raft_json *take_answer(void)
{
    char why[200] = "an answer is missing";
    struct raft_json *json = nullptr;
    (void)take_change();
    const char *line = take_line('<');
    if (line == nullptr || raft_json_parse(line, strlen(line), &json, why, sizeof why) != RAFT_OK) {
        give_up(why);
    }
    return json;
}

/* Ends the child before the check for leaks, which would take most of its time. */
static void end_child(int code, void *context)
{
    (void)context;
    if (take_line('<') != nullptr || take_line('@') != nullptr) {
        give_up("this line was not needed");
    }
    _exit(code);
}

static void redirect_streams(void)
{
    int input = memfd_create("stdin", 0);
    for (char *at = world.input; (at = strchr(at, ';')) != nullptr;) {
        *at = '\n';
    }
    if (pwrite(input, world.input, strlen(world.input), 0) < 0 || dup2(input, STDIN_FILENO) < 0 ||
        dup2(memfd_create("stdout", 0), STDOUT_FILENO) < 0) {
        give_up("no descriptors");
    }
    command_pid = getpid();
    stdout = open_stream("|");
    stderr = open_stream("!");
}

static bool is_command(const struct raft_shm_event *event, const struct waiting *waiting)
{
    (void)waiting;
    return event->type == RAFT_SHM_EVENT_COMMAND;
}

/* A command of this test alone. `await leader` waits as `up` does. `await event` waits for an
 * event of n7 as `snapshot` does. */
static int run_await(struct call *call)
{
    struct waiting waiting = {.timeout_ms = 5000};
    must(call_open(call, false));
    waiting.after = call->view->seq;
    if (strcmp(call->argv[0], "event") == 0) {
        waiting.is_awaited = is_command;
        waiting.node = 7;
        return waiting_for(call, &waiting, "up n7");
    }
    waiting.quorum_matters = true;
    return waiting_settle(call, &waiting, waiting_for(call, &waiting, "leader"));
}

static const struct command command_await = {.name = "await", .run = run_await};

/* Replaces the function that reads the choice of `raftctl use`. */
enum raft_error raft_paths_choose(const char *asked, char *name, size_t name_bytes, char *message,
                                  size_t message_bytes)
{
    (void)message, (void)message_bytes;
    raft_text_format(name, name_bytes, "%s", asked != nullptr ? asked : "demo");
    return RAFT_OK;
}

/* Does what main() of raftctl does. */
[[noreturn]] static void run_command(void)
{
    static struct call call;
    static struct raft_words words;
    world_begin();
    while (take_line('#') != nullptr || take_change()) {
    }
    split(take_line('$'), &words);
    ending_prepare(&call, (int)words.count, words.words, &advice_advisor);
    redirect_streams();
    on_exit(end_child, nullptr);
    if (strcmp(words.words[0], "await") != 0) {
        end_program(command_line_run(&call, (int)words.count, words.words));
    }
    call.command = &command_await;
    call.argv = (const char *const *)words.words + 1;
    options_add(&call.options, global_options);
    must(call_choose(&call, "demo"));
    end_program(run_await(&call));
}

static void run_paragraph(const char *text)
{
    int status = 0;
    pid_t pid = fork();
    if (pid == 0) {
        signal(SIGSEGV, SIG_DFL); /* The handler of cmocka would go on with the next test. */
        unread = text;
        run_command();
    }
    assert_int_equal(waitpid(pid, &status, 0), pid);
    note("%s", done->text[done->length - 1] != '\n' ? "(no line end)\n" : "");
    note(WIFEXITED(status) ? "= %d\n" : "= crashed\n", WEXITSTATUS(status));
}

/* Returns whether all commands did what the file says. */
static bool run_file(const char *path)
{
    char why[256];
    char *text = nullptr;
    size_t bytes = 0;
    bool is_same = true;
    assert_int_equal(raft_input_read(path, FILE_BYTES, &text, &bytes, why, sizeof why), RAFT_OK);
    done->length = 0;
    for (const char *at = text; at < text + bytes;) {
        const char *gap = strstr(at, "\n\n");
        size_t length = gap != nullptr ? (size_t)(gap - at) + 1 : strlen(at);
        note("%s", at > text ? "\n" : "");
        const char *result = done->text + done->length;
        run_paragraph(at);
        if (getenv("UPDATE") == nullptr &&
            (strlen(result) != length || memcmp(result, at, length) != 0)) {
            fprintf(stderr, "-- %s expects\n%.*s-- but got\n%s", path, (int)length, at, result);
            is_same = false;
        }
        at += length + 1;
    }
    free(text);
    if (getenv("UPDATE") != nullptr) {
        FILE *file = fopen(path, "we");
        assert_true(file != nullptr && fputs(done->text, file) >= 0 && fclose(file) == 0);
    }
    return is_same && strstr(done->text, "= crashed") == nullptr &&
           strstr(done->text, wrong) == nullptr;
}

static void commands_do_what_their_transcripts_say(void **state)
{
    static const char *const variables[] = {"RAFTCTL_CLUSTER", "RAFTCTL_HISTORY", "RAFTCTL_IN_RUN",
                                            "RAFTCTL_IN_TOP", "RAFTCTL_SEED"};
    glob_t files;
    bool is_same = true;
    (void)state;
    for (size_t i = 0; i < sizeof variables / sizeof variables[0]; i++) {
        assert_int_equal(unsetenv(variables[i]), 0);
    }
    assert_int_equal(setenv("RAFTCTL_HOME", "/nonexistent", 1), 0);
    assert_int_equal(setenv("TZ", "UTC", 1), 0);
    done = mmap(nullptr, sizeof *done, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    assert_true(done != MAP_FAILED);
    assert_int_equal(chdir(CHECKOUT "/tests/unit/cmd/raftctl/transcripts"), 0);
    assert_int_equal(glob("*.txt", 0, nullptr, &files), 0);
    for (size_t i = 0; i < files.gl_pathc; i++) {
        is_same &= run_file(files.gl_pathv[i]);
    }
    globfree(&files);
    assert_true(is_same);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(commands_do_what_their_transcripts_say)};
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
