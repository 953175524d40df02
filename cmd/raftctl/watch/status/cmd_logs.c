/* SPDX-License-Identifier: MIT
 *
 * logs: prints the log files of the processes, with the name of the node before each line. With -f
 * it waits for new lines by inotify.
 */
#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/array.h"
#include "base/assert.h"
#include "base/file.h"
#include "base/text.h"
#include "children/exit_watcher.h"
#include "command/arguments.h"
#include "command/command.h"
#include "output/print.h"
#include "spec/stored.h"
#include "status/line_time.h"
#include "status/since.h"
#include "supervisor/process_log.h"

static void check_logs(struct call *call);
static int run_logs(struct call *call);

static const struct option_row logs_options[] = {
    FLAG_OPTION('f', "follow", "keep printing lines as they are written"),
    {.kind = OPTION_COUNT,
     .letter = 'n',
     .name = "lines",
     .also = "tail",
     .metavar = "N",
     .help = "show only the last N lines per node (also: --tail)",
     .max = 1000000000},
    {.kind = OPTION_TEXT,
     .name = "since",
     .metavar = "TIME",
     .help = "start at a time such as 5m (ago), 14:30 or 2025-01-31T14:30:05"},
    FLAG_OPTION(0, "by-time", "merge the lines of all nodes by their timestamps"),
    {.kind = OPTION_END},
};

const struct command command_logs = {
    .name = "logs",
    .group = GROUP_WATCH,
    .summary = "show the output of the nodes",
    .usage = "[TARGET...|sup]",
    .details = "Prints the output of the nodes and of the supervisor (`sup`). To see Raft log\n"
               "entries, use `log` instead.\n"
               "\n"
               "`--by-time` and `--since` give a line without a timestamp the time of the line\n"
               "before it. If no earlier line has a timestamp, `--since` omits the line with a\n"
               "warning.\n"
               "\n"
               "Examples:\n"
               "  raftctl logs leader --tail 5\n"
               "  raftctl logs --by-time --since 5m",
    .options = logs_options,
    .completes = "sup-and-targets",
    .completes_rest = "targets",
    .flags = COMMAND_TARGETS,
    .args_max = -1,
    .check = check_logs,
    .run = run_logs,
};

enum { LINE_MAX_BYTES = 8192 };

/* A line that waits for the merge of --by-time. */
struct kept_line {
    int64_t us;
    char *text;
};

/* One log file. */
struct log_file {
    char name[16];
    char path[PATH_MAX];
    FILE *file; /* nullptr: not there (yet) */
    enum colour colour;
    uint64_t lines; /* read so far */
    size_t partial; /* bytes in `line`, whose newline has not been read yet */
    char line[LINE_MAX_BYTES];
    int64_t us;       /* the last time that a line had; it holds for lines without one */
    int64_t since_us; /* earlier lines are omitted; the first later one resets this to 0 */
    uint64_t undated; /* lines that were omitted because their time is unknown */
    struct kept_line *kept;
    size_t kept_count;
    size_t kept_room;
    size_t kept_next; /* the first one that is not printed yet */
};

struct sources {
    uint32_t count;
    size_t room;
    struct log_file *list; /* the nodes and the supervisor */
};

static void add_source(struct sources *sources, const char *name, const char *path)
{
    static const enum colour colours[] = {CYAN, GREEN, YELLOW, BLUE, MAGENTA};
    sources->list = raft_array_reserve(sources->list, &sources->room, sources->count + 1,
                                       sizeof *sources->list);
    struct log_file *source = &sources->list[sources->count];
    memset(source, 0, sizeof *source);
    snprintf(source->name, sizeof source->name, "%s", name);
    snprintf(source->path, sizeof source->path, "%s", path);
    source->colour = colours[sources->count % (sizeof colours / sizeof colours[0])];
    sources->count++;
}

/* Adds the file of a node, unless the list has it. */
static void add_node(const struct call *call, struct sources *sources, raft_id id)
{
    char name[16];
    char path[PATH_MAX];
    snprintf(name, sizeof name, "n%u", id);
    for (uint32_t i = 0; i < sources->count; i++) {
        if (strcmp(sources->list[i].name, name) == 0) {
            return;
        }
    }

    raft_paths_node_log(&call->paths, id, path, sizeof path);
    add_source(sources, name, path);
}

/* The nodes come from cluster.json, because the status table is replaced by each `up`. */
static void add_new_members(const struct call *call, struct sources *sources)
{
    struct raft_spec spec;
    if (!raft_stored_peek(&call->paths, &spec)) {
        return; /* The cluster is being deleted. */
    }

    for (uint32_t i = 0; i < spec.nodes_count; i++) {
        add_node(call, sources, spec.nodes[i].id);
    }
}

static bool is_about_supervisor(const struct call *call)
{
    return call->argc > 0 && strcmp(call->argv[0], "sup") == 0;
}

/* Chooses the nodes of the argument, or all. Without a status table the argument must be an id. */
static void choose_nodes(struct call *call, struct raft_target *target)
{
    struct raft_spec spec;
    if (call->argc > 0 && call->view != nullptr) {
        must(call_target(call, call->argv[0], target));
        return;
    }

    must(call_spec(call, &spec));
    if (call->argc > 0) {
        must(call_stored_node(call, &spec, call->argv[0], &target->ids[target->count++]));
    }
    for (uint32_t i = 0; call->argc == 0 && i < spec.nodes_count; i++) {
        target->ids[target->count++] = spec.nodes[i].id;
    }
}

static void choose_sources(struct call *call, struct sources *sources)
{
    struct raft_target target = {.count = 0};
    char path[PATH_MAX];
    if (!is_about_supervisor(call)) {
        choose_nodes(call, &target);
    }

    for (uint32_t i = 0; i < target.count; i++) {
        add_node(call, sources, target.ids[i]);
    }

    if (call->argc == 0 || is_about_supervisor(call)) {
        raft_paths_supervisor_log(&call->paths, path, sizeof path);
        add_source(sources, "sup", path);
    }
}

static void print_line(const struct call *call, const struct log_file *source, const char *line)
{
    if (call->json) {
        struct raft_json *json = new_object("raftctl.logs/1", nullptr);
        raft_json_add_string(json, "node", source->name);
        raft_json_add_string(json, "line", line);
        print_object(json);
        return;
    }

    printf("%s%-3s |%s ", print_colour(call->colour, source->colour), source->name,
           print_colour(call->colour, PLAIN));
    raft_text_print(stdout, line);
    putchar('\n');
}

/* Prints source->line, or keeps it for print_merged(). */
static void take_line(const struct call *call, struct log_file *source, bool is_wanted)
{
    bool merges = options_given(&call->options, "by-time");
    if (merges || source->since_us > 0) {
        (void)line_time(source->line, &source->us); /* Else the former time stays. */
    }

    if (source->us < source->since_us) {
        if (is_wanted && source->us == 0) {
            source->undated++;
        }
        return;
    }
    source->since_us = 0;

    if (is_wanted && merges) {
        source->kept = raft_array_reserve(source->kept, &source->kept_room, source->kept_count + 1,
                                          sizeof *source->kept);
        source->kept[source->kept_count++] =
            (struct kept_line){source->us, raft_strdup(source->line)};
    } else if (is_wanted) {
        print_line(call, source, source->line);
    }
}

/* Returns the file whose next kept line is the oldest; nullptr if none is left. */
static struct log_file *find_oldest(const struct sources *sources)
{
    struct log_file *oldest = nullptr;
    for (struct log_file *one = sources->list; one < sources->list + sources->count; one++) {
        if (one->kept_next < one->kept_count &&
            (oldest == nullptr ||
             one->kept[one->kept_next].us < oldest->kept[oldest->kept_next].us)) {
            oldest = one;
        }
    }
    return oldest;
}

/* The lines of one file keep their order, whatever their times say. */
static void print_merged(const struct call *call, const struct sources *sources)
{
    for (struct log_file *source; (source = find_oldest(sources)) != nullptr;) {
        print_line(call, source, source->kept[source->kept_next].text);
        source->kept_next++;
    }

    for (struct log_file *one = sources->list; one < sources->list + sources->count; one++) {
        for (size_t i = 0; i < one->kept_count; i++) {
            free(one->kept[i].text);
        }
        one->kept_count = one->kept_next = 0;
    }
}

static void close_source(struct log_file *source)
{
    if (source->file != nullptr) {
        fclose(source->file);
    }
    source->file = nullptr;
    source->lines = 0;
    source->us = 0;
    source->partial = 0;
}

static bool is_same_file(const struct stat *one, const struct stat *other)
{
    return one->st_dev == other->st_dev && one->st_ino == other->st_ino;
}

/* Has the process started a new file (process_log.h)? */
static bool is_replaced(const struct log_file *source)
{
    struct stat mine;
    struct stat newest;
    return fstat(fileno(source->file), &mine) == 0 && stat(source->path, &newest) == 0 &&
           !is_same_file(&mine, &newest);
}

/* Opens the next file to read. The rotated (older) file comes first, then the newest one. */
static bool open_next(struct log_file *source)
{
    char rotated[PATH_MAX + sizeof RAFT_PROCESS_LOG_FORMER];
    struct stat mine = {0};
    struct stat other;

    /* The rotated file is next, unless there is none or it is the one that was just read. */
    snprintf(rotated, sizeof rotated, "%s" RAFT_PROCESS_LOG_FORMER, source->path);
    bool is_open = source->file != nullptr && fstat(fileno(source->file), &mine) == 0;
    bool is_newest_next = stat(rotated, &other) != 0 || (is_open && is_same_file(&mine, &other));
    FILE *next = fopen(is_newest_next ? source->path : rotated, "re");
    if (next == nullptr) {
        return false;
    }

    if (source->file != nullptr) {
        fclose(source->file);
    }
    source->file = next;
    return true;
}

/* Reads the rest of the open file, and prints its lines from line `first` on. Long lines are
 * printed in pieces. */
static void read_file(const struct call *call, struct log_file *source, uint64_t first)
{
    clearerr(source->file);
    for (int c = getc(source->file); c != EOF; c = getc(source->file)) {
        bool full = source->partial == sizeof source->line - 1;
        if (c != '\n' && !full) {
            source->line[source->partial++] = (char)(c == 0 ? ' ' : c);
            continue;
        }

        source->line[source->partial] = 0;
        source->partial = 0;
        take_line(call, source, source->lines++ >= first);
        if (full && c != '\n') {
            source->line[source->partial++] = (char)c;
        }
    }
}

/* Like read_file(), but opens the log first, and follows it to a new file after a rotation. */
static void read_lines(const struct call *call, struct log_file *source, uint64_t first)
{
    if (source->file == nullptr && !open_next(source)) {
        return;
    }

    read_file(call, source, first);
    while (is_replaced(source)) {
        read_file(call, source, first); /* lines that were added just before the rotation */
        if (!open_next(source)) {
            break;
        }
        read_file(call, source, first);
    }
}

/* Prints what the files have at present. Without -f this includes a last line without a newline.
 * Returns the exit code. */
static int print_all(const struct call *call, struct sources *sources, int64_t since_us)
{
    int code = EXIT_DONE;
    bool follows = options_given(&call->options, "follow");
    bool limited = options_given(&call->options, "lines");
    uint64_t limit = options_number(&call->options, "lines", 0);

    for (uint32_t i = 0; i < sources->count; i++) {
        struct log_file *source = &sources->list[i];
        uint64_t first = 0;
        if (limited) { /* Counts the lines without printing any, then begins again. */
            read_lines(call, source, UINT64_MAX);
            if (!follows && source->partial > 0) {
                source->lines++;
            }
            first = source->lines > limit ? source->lines - limit : 0;
            close_source(source);
        }

        source->since_us = since_us;
        read_lines(call, source, first);
        if (source->file == nullptr && errno != ENOENT) {
            code = complain(call, exit_of_errno(errno), "cannot read %s: %s", source->path,
                            strerror(errno));
        } else if (!follows && source->partial > 0 && source->lines >= first) {
            source->line[source->partial] = 0;
            take_line(call, source, true);
        }

        source->since_us = 0; /* Lines that are written from now on are recent enough. */
        if (source->undated > 0) {
            call_warn(call, "%s: --since omits %llu line%s without a timestamp", source->name,
                      (unsigned long long)source->undated, raft_plural(source->undated));
        }
    }

    print_merged(call, sources);
    return code;
}

/* Sleeps until something changes in the watched folders. False: standard output was closed. */
static bool wait_for_change(int fd)
{
    alignas(struct inotify_event) char buffer[4096];
    struct pollfd fds[] = {{.fd = fd, .events = POLLIN}, output_reader()};
    if (poll(fds, 2, -1) < 0) {
        return errno == EINTR;
    }
    return fds[1].revents == 0 && (read(fd, buffer, sizeof buffer) > 0 || errno == EINTR);
}

/* Watches the cluster's folder for new and longer files, and its parent for the removal of the
 * folder: inotify does not report that while the log files are open here. */
static int open_inotify(const char *data)
{
    char parent[PATH_MAX];
    snprintf(parent, sizeof parent, "%s/..", data);
    int fd = inotify_init1(IN_CLOEXEC);
    if (fd >= 0 && (inotify_add_watch(fd, data, IN_MODIFY | IN_CREATE | IN_MOVED_TO) < 0 ||
                    inotify_add_watch(fd, parent, IN_DELETE | IN_MOVED_FROM) < 0)) {
        raft_file_close(&fd);
    }
    return fd;
}

/* Ends when standard output is closed or the cluster's folder is removed. */
static int follow(const struct call *call, struct sources *sources)
{
    const char *data = call->paths.data;
    struct stat first;
    struct stat now;
    int fd = stat(data, &first) == 0 ? open_inotify(data) : -1;
    if (fd < 0) {
        return complain(call, exit_of_errno(errno), "cannot follow %s: %s", data, strerror(errno));
    }

    bool more = true;
    while (more) {
        if (call->argc == 0 || strcmp(call->argv[0], "all") == 0) {
            add_new_members(call, sources);
        }

        /* The files are read once more before the first wait, because inotify does not report what
         * was written before its start. */
        for (uint32_t i = 0; i < sources->count; i++) {
            read_lines(call, &sources->list[i], 0);
        }

        print_merged(call, sources);
        more = stat(data, &now) == 0 && now.st_ino == first.st_ino && fflush(stdout) == 0 &&
               wait_for_change(fd);
    }

    close(fd);
    return EXIT_DONE;
}

/* Returns --since in microseconds; 0 = not given. */
static int64_t read_since(const struct call *call)
{
    int64_t since_us = 0;
    const char *since = options_text(&call->options, "since", nullptr);
    if (since != nullptr && !since_read(since, since_now_us(), &since_us)) {
        fatal(call, EXIT_USAGE, "--since: expected " SINCE_WANTED ", got \"%s\"", since);
    }
    return since_us;
}

static void check_logs(struct call *call)
{
    (void)read_since(call);
    if (!is_about_supervisor(call)) {
        check_targets(call);
    }
}

static int run_logs(struct call *call)
{

    struct sources sources = {0};
    must(call_open(call, true));
    choose_sources(call, &sources);

    int code = print_all(call, &sources, read_since(call));
    if (options_given(&call->options, "follow")) {
        code = follow(call, &sources);
    }

    for (uint32_t i = 0; i < sources.count; i++) {
        close_source(&sources.list[i]);
        free(sources.list[i].kept);
    }
    free(sources.list);
    return code;
}
