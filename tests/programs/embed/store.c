/* SPDX-License-Identifier: MIT
 *
 * A key-value service on the library, with the mistakes and habits that raftctl must cope with.
 *
 *     store PORT [TRAIT...]
 *
 * Its port takes one line, "put KEY VALUE" or "get KEY". As a command, "nap MS" sleeps in apply,
 * "fill N" adds so many rows, and "flood" writes a result that is too large.
 * The question "count" returns the number of commands so far. The traits are:
 *
 *     clock      apply stores the time of day
 *     lossy      snapshot omits the count
 *     stale      restore keeps the count of a state that is not empty
 *     forgetful  restore loads nothing; with "half" it loads half of the rows
 *     clearing   restore drops the rows that the state had, and loads none
 *     blank      restore loads each row as zeroes
 *     expiring   restore drops the rows with the value "expired", which the digest ignores
 *     padded     each snapshot ends with up to 15 more bytes, depending on the time
 *     pieces     the snapshot is written row by row
 *     outside    it claims to keep its state on disk, and saves the index in PROGRAM.index
 *     failing    snapshot writes a part of the state, and reports a failure
 *     sum        the digest covers only the rows, so it is 0 without any
 *     bare       the snapshot has only the rows, so it is empty without any
 *     hasty      the port answers a put before it is committed
 *     local      the port answers a get from memory if the node believes that it leads
 *     tardy      the port opens two seconds after the node
 *     blind      there is no digest; "zero" makes it 0, and "other" computes it differently
 *     farewell   after SIGTERM, it joins its workers, runs a last command and closes the node
 *     workers    four threads run commands all the time
 *     grumpy     with farewell: it exits with 3
 *     mute       it closes its standard descriptors, and prints a line in each apply
 *     loud       its log callback prints to stderr; with "quiet" it prints nothing
 */
#include <arpa/inet.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include <raftctl_node.h>

enum { ROWS = 50000, LINE = 160, WORKERS = 4 };

struct row {
    char key[64];
    char value[64];
};

static struct head {
    uint64_t count;
    uint64_t changed_ns;
} head;

static struct row rows[ROWS];
static size_t rows_count;
static uint64_t rows_hash; /* the sum of the hashes of all rows */
static char **traits;
static char index_file[4096];
static struct raftctl_node *node;
static _Atomic bool is_ending;

static bool has(const char *trait)
{
    for (char **word = traits; *word != NULL; word++) {
        if (strcmp(*word, trait) == 0) {
            return true;
        }
    }
    return false;
}

static bool is_expired(const struct row *row)
{
    return has("expiring") && strcmp(row->value, "expired") == 0;
}

static uint64_t hash_row(const struct row *row)
{
    if (is_expired(row)) {
        return 0;
    }

    uint64_t hash = 0;
    for (size_t i = 0; i < sizeof *row; i++) {
        hash = hash * 1000003 + ((const uint8_t *)row)[i];
    }
    return hash;
}

/* Reads the words after the verb. Returns the index of the key, or rows_count. */
static size_t parse(const char *text, size_t bytes, char verb[8], struct row *row)
{
    char line[LINE];
    snprintf(line, sizeof line, "%.*s", (int)bytes, text);
    memset(row, 0, sizeof *row);
    sscanf(line, "%7s %63s %63s", verb, row->key, row->value);

    size_t at = 0;
    while (at < rows_count && strcmp(rows[at].key, row->key) != 0) {
        at++;
    }
    return at;
}

static void fill(size_t count)
{
    for (; count > 0 && rows_count < ROWS; count--, rows_count++) {
        rows[rows_count] = (struct row){.value = "filler"};
        snprintf(rows[rows_count].key, sizeof rows[0].key, "row%zu", rows_count);
        rows_hash += hash_row(&rows[rows_count]);
    }
}

static uint64_t read_index(void *context)
{
    char text[32] = "";
    FILE *file = fopen(index_file, "r");
    (void)context;
    if (file == NULL) {
        return 0;
    }

    bool is_read = fgets(text, sizeof text, file) != NULL;
    fclose(file);
    return is_read ? strtoull(text, NULL, 10) : 0;
}

static void save_index(uint64_t index)
{
    FILE *file = fopen(index_file, "w");
    fprintf(file, "%llu\n", (unsigned long long)index);
    fclose(file);
}

static void recall(void *context, uint64_t index, struct raftctl_output *result)
{
    (void)context, (void)index, (void)result;
}

static void note_stored(void *context, uint64_t index)
{
    (void)context, (void)index;
}

static void apply(void *context, uint64_t index, const void *command, size_t bytes,
                  struct raftctl_output *result)
{
    char verb[8] = "";
    struct row row;
    size_t at = parse(command, bytes, verb, &row);
    (void)context;

    head.count++;
    if (has("outside")) {
        save_index(index);
    }
    if (has("clock")) {
        struct timespec now;
        clock_gettime(CLOCK_REALTIME, &now);
        head.changed_ns = (uint64_t)now.tv_nsec;
    }
    if (has("mute")) {
        dprintf(STDOUT_FILENO, "the store has applied a command\n");
    }

    if (strcmp(verb, "nap") == 0) {
        poll(NULL, 0, (int)strtol(row.key, NULL, 10));
    } else if (strcmp(verb, "fill") == 0) {
        fill(strtoul(row.key, NULL, 10));
    } else if (strcmp(verb, "flood") == 0) {
        raftctl_write(result, rows, sizeof rows);
    } else if (strcmp(verb, "put") == 0 && at < ROWS) {
        if (at == rows_count) {
            memset(&rows[rows_count++], 0, sizeof row);
        }
        rows_hash += hash_row(&row) - hash_row(&rows[at]);
        rows[at] = row;
    }
}

static void look_up(const char *question, size_t bytes, char text[LINE])
{
    char verb[8] = "";
    struct row row;
    size_t at = parse(question, bytes, verb, &row);

    if (strcmp(verb, "count") == 0) {
        snprintf(text, LINE, "%llu", (unsigned long long)head.count);
    } else if (at < rows_count) {
        snprintf(text, LINE, "value %.63s\n", rows[at].value);
    } else {
        snprintf(text, LINE, "missing\n");
    }
}

static void query(void *context, const void *question, size_t bytes, struct raftctl_output *answer)
{
    char text[LINE];
    (void)context;
    look_up(question, bytes, text);
    raftctl_write(answer, text, strlen(text));
}

static void snapshot(void *context, struct raftctl_output *image)
{
    const struct head saved = {has("lossy") ? 0 : head.count, head.changed_ns};
    (void)context;
    raftctl_write(image, &saved, has("bare") ? 0 : sizeof saved);
    if (has("failing")) {
        raftctl_fail_snapshot(image, "out of ink");
        return;
    }
    raftctl_write(image, rows, rows_count * sizeof rows[0]);

    if (has("padded")) {
        struct timespec now;
        clock_gettime(CLOCK_REALTIME, &now);
        raftctl_write(image, (const char[16]){0}, (size_t)now.tv_nsec / 1000 % 16);
    }
}

static int snapshot_piece(void *context, uint64_t *cursor, struct raftctl_output *image)
{
    (void)context;
    if (*cursor == 0) {
        raftctl_write(image, &head, sizeof head);
    } else {
        raftctl_write(image, &rows[*cursor - 1], sizeof rows[0]);
    }
    return (*cursor)++ < rows_count;
}

static int restore(void *context, const void *image, size_t bytes)
{
    size_t head_bytes = has("bare") ? 0 : sizeof head;
    (void)context;
    if (bytes % sizeof rows[0] != head_bytes && !has("padded")) {
        return 1;
    }

    if (has("forgetful")) {
        return 0;
    }

    if (!has("stale") || head.count == 0) {
        memcpy(&head, image, head_bytes);
    }
    memcpy(rows, (const char *)image + head_bytes, bytes - head_bytes);
    rows_count = bytes / sizeof rows[0];
    if (has("half")) {
        rows_count /= 2;
    }
    if (has("clearing")) {
        rows_count = 0;
    }

    if (has("blank")) {
        memset(rows, 0, rows_count * sizeof rows[0]);
    }

    size_t kept = 0;
    rows_hash = 0;
    for (size_t i = 0; i < rows_count; i++) {
        if (!is_expired(&rows[i])) {
            rows_hash += hash_row(&rows[i]);
            rows[kept++] = rows[i];
        }
    }
    rows_count = kept;
    return 0;
}

static uint64_t digest(void *context)
{
    uint64_t base = has("other") ? 2 : 1;
    (void)context;
    if (has("zero")) {
        return 0;
    }
    return has("sum") ? rows_hash : base + rows_hash + head.count * 1000003 + head.changed_ns;
}

static void log_line(void *context, int level, const char *text)
{
    (void)context;
    if (has("loud")) {
        fprintf(stderr, "store[%d] %s\n", level, text);
    }
}

static enum raftctl_error put(const char *line, size_t bytes)
{
    if (has("hasty")) {
        return raftctl_submit(node, line, bytes, NULL, NULL);
    }
    return raftctl_call(node, line, bytes, 1000, NULL, NULL);
}

static size_t get(const char *line, size_t bytes, char answer[LINE])
{
    bool leads = raftctl_status_number(node, "leader") == raftctl_status_number(node, "id");
    if (has("local") && leads) {
        look_up(line, bytes, answer);
        return strlen(answer);
    }

    size_t room = LINE;
    raftctl_ask(node, line, bytes, 1000, answer, &room);
    return room;
}

static void *serve(void *context)
{
    int client = *(int *)context;
    char line[LINE];
    char answer[LINE];
    ssize_t got = read(client, line, sizeof line);

    if (got > 0 && line[0] == 'g') {
        send(client, answer, get(line, (size_t)got, answer), MSG_NOSIGNAL);
    } else if (got > 0 && put(line, (size_t)got) == RAFTCTL_OK) {
        send(client, "stored\n", 7, MSG_NOSIGNAL);
    }

    close(client);
    free(context);
    return NULL;
}

static int listen_on(const char *port)
{
    const struct sockaddr_in address = {.sin_family = AF_INET,
                                        .sin_port = htons((uint16_t)strtol(port, NULL, 10)),
                                        .sin_addr = {htonl(INADDR_LOOPBACK)}};
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
    if (bind(listener, (const struct sockaddr *)&address, sizeof address) != 0 ||
        listen(listener, 64) != 0) {
        return perror("store"), 1;
    }

    for (;;) {
        pthread_t thread;
        int *client = malloc(sizeof *client);
        *client = accept(listener, NULL, NULL);
        pthread_create(&thread, NULL, serve, client);
        pthread_detach(thread);
    }
}

static void *work(void *context)
{
    while (!is_ending) {
        if (raftctl_call(node, "tick", 4, 600000, NULL, NULL) != RAFTCTL_OK) {
            poll(NULL, 0, 10);
        }
    }
    return context;
}

static int run_until(const sigset_t *signals)
{
    pthread_t workers[WORKERS];
    int count = has("workers") ? WORKERS : 0;
    for (int i = 0; i < count; i++) {
        pthread_create(&workers[i], NULL, work, NULL);
    }

    sigwait(signals, &(int){0});
    is_ending = true;
    for (int i = 0; i < count; i++) {
        pthread_join(workers[i], NULL);
    }

    /* raftctl_close has to wait for this command. */
    raftctl_submit(node, "farewell", 8, NULL, NULL);
    raftctl_close(node);
    return has("grumpy") ? 3 : 0;
}

int main(int argc, char **argv)
{
    if (argc < 2) {
        return 2;
    }
    traits = argv + 2;
    snprintf(index_file, sizeof index_file, "%s.index", argv[0]);

    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, SIGTERM);
    if (has("farewell")) {
        sigprocmask(SIG_BLOCK, &signals, NULL);
    }
    for (int fd = 0; has("mute") && fd <= STDERR_FILENO; fd++) {
        close(fd);
    }

    char why[256];
    const struct raftctl_config config = {.size = sizeof config,
                                          .apply = apply,
                                          .query = query,
                                          .snapshot = has("pieces") ? NULL : snapshot,
                                          .snapshot_piece = has("pieces") ? snapshot_piece : NULL,
                                          .restore = restore,
                                          .applied = has("outside") ? read_index : NULL,
                                          .recall = has("outside") ? recall : NULL,
                                          .stored = has("outside") ? note_stored : NULL,
                                          .digest = has("blind") ? NULL : digest,
                                          .log = has("loud") || has("quiet") ? log_line : NULL};
    node = raftctl_open(&config, why, sizeof why);
    if (node == NULL) {
        return fprintf(stderr, "store: %s\n", why), 1;
    }

    if (has("tardy")) {
        poll(NULL, 0, 2000);
    }
    return has("farewell") ? run_until(&signals) : listen_on(argv[1]);
}
