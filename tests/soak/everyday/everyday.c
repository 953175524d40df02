/* SPDX-License-Identifier: MIT
 *
 * The clients of the everyday test: everyday CLUSTER.JSON APP SEED. 64 threads use the same data,
 * and every answer is judged. Reads orders from stdin. Prints a line when it is ready, and one when
 * an order is done:
 *
 *     write COUNT BYTES PERCENT   makes so many changes, with values of at most so many bytes;
 *                                 PERCENT of them add data, the others remove, compare or read it
 *     check                       reads all data, and judges all answers since the last check
 *
 * The line begins with "ok", or with "WRONG" and the reason. Details of it are on stderr.
 */
#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "app/queue.h"
#include "base/assert.h"
#include "data.h"
#include "open.h"
#include "verdict.h"

enum { CLIENTS = 64, TIMEOUT_MS = 10000, NODES = 3 };

#define AFTER_ALL (UINT64_C(1) << 62) /* no log is so long */

struct client {
    struct test *test;
    pthread_t thread;
    uint64_t number;
    struct raft_client *link;
    struct raft_random random;
    uint8_t command[DATA_COMMAND_BYTES_MAX];
};

struct test {
    const struct data_app *app;
    struct client *clients;
    uint32_t bytes;       /* of a value, at most */
    uint32_t add_percent; /* of the changes */
    atomic_int_fast64_t left;
    atomic_uint_fast64_t time;
    atomic_uint_fast64_t unknown; /* outcomes */
    pthread_mutex_t lock;         /* of all below */
    struct raft_history *history;
    struct raft_history *next; /* of the time after a check; begins with what the check has read */
    uint64_t newest[DATA_OBJECTS_MAX + 1]; /* value that was put; for cas */
    char wrong[256];                       /* the first malformed answer */
};

/* -- operations ---------------------------------------------------------------------------------*/

static bool is_read(const struct raft_history_operation *operation)
{
    return operation->action == RAFT_HISTORY_GET || operation->action == RAFT_HISTORY_QUERY;
}

static void send(struct client *client, struct raft_history_operation *operation,
                 struct raft_client_answer *answer)
{
    struct raft_span command = {client->command,
                                client->test->app->encode(operation, client->command)};
    const struct raft_client_target any = {
        .hint = (raft_id)raft_random_below(&client->random, NODES) + 1, .timeout_ms = TIMEOUT_MS};
    ASSERT(command.bytes > 0);
    if (is_read(operation)) {
        raft_client_read(client->link, command, RAFT_READ_INDEX, &any, answer);
    } else {
        raft_client_call(client->link, command, 0, 0, TIMEOUT_MS, answer);
    }
}

/* Runs an operation and records it. Returns false if it is not known to be done. */
static bool run(struct client *client, struct raft_history_operation *operation)
{
    struct test *test = client->test;
    struct raft_client_answer answer;
    operation->client = client->number;
    operation->call = atomic_fetch_add(&test->time, 1);
    operation->done = RAFT_HISTORY_NEVER;
    send(client, operation, &answer);
    if (answer.outcome == RAFT_CLIENT_NO_LEADER || answer.outcome == RAFT_CLIENT_REFUSED) {
        return false;
    }
    pthread_mutex_lock(&test->lock);
    if (answer.outcome == RAFT_CLIENT_OK) {
        operation->done = atomic_fetch_add(&test->time, 1);
        operation->order = answer.index;
        operation->reads = is_read(operation);
        if (!test->app->decode(operation, answer.result) && test->wrong[0] == 0) {
            raft_history_text(operation, test->wrong, sizeof test->wrong);
        }
    } else {
        atomic_fetch_add(&test->unknown, 1);
    }
    (void)raft_history_add(test->history, operation);
    pthread_mutex_unlock(&test->lock);
    return answer.outcome == RAFT_CLIENT_OK;
}

static bool change(struct client *client)
{
    struct test *test = client->test;
    struct raft_history_operation operation = {
        .object = raft_random_below(&client->random, test->app->objects) + 1,
        .argument = data_new_value((uint32_t)raft_random_below(&client->random, test->bytes + 1))};
    test->app->draw(&operation, test->add_percent, &client->random);
    pthread_mutex_lock(&test->lock);
    operation.expected = operation.action == RAFT_HISTORY_CAS ? test->newest[operation.object] : 0;
    if (operation.action == RAFT_HISTORY_PUT) {
        test->newest[operation.object] = operation.argument;
    }
    pthread_mutex_unlock(&test->lock);
    return run(client, &operation);
}

/* -- what the threads do ------------------------------------------------------------------------*/

static void *make_changes(void *context)
{
    struct client *client = context;
    while (atomic_fetch_sub(&client->test->left, 1) > 0) {
        if (!change(client)) {
            atomic_fetch_add(&client->test->left, 1);
        }
    }
    return nullptr;
}

/* After its next change, a client's command of unknown outcome can take effect no more. */
static void *settle(void *context)
{
    while (!change(context)) {
    }
    return nullptr;
}

static void *read_objects(void *context)
{
    struct client *client = context;
    struct test *test = client->test;
    for (int64_t object = atomic_fetch_sub(&test->left, 1); object > 0;
         object = atomic_fetch_sub(&test->left, 1)) {
        bool is_bank = test->app->model == &raft_history_bank;
        struct raft_history_operation found = {
            .object = (uint64_t)object, .action = is_bank ? RAFT_HISTORY_QUERY : RAFT_HISTORY_GET};
        while (!run(client, &found)) {
        }
        if (!is_bank && found.status == RAFT_HISTORY_OK) {
            pthread_mutex_lock(&test->lock);
            (void)raft_history_add(test->next,
                                   &(struct raft_history_operation){.order = 1,
                                                                    .object = found.object,
                                                                    .action = RAFT_HISTORY_PUT,
                                                                    .argument = found.result});
            pthread_mutex_unlock(&test->lock);
        }
    }
    return nullptr;
}

static void run_all(struct test *test, void *(*work)(void *), int64_t count)
{
    atomic_store(&test->left, count);
    for (uint32_t i = 0; i < CLIENTS; i++) {
        struct client *client = &test->clients[i];
        int error = pthread_create(&client->thread, nullptr, work, client);
        ASSERT(error == 0);
    }
    for (uint32_t i = 0; i < CLIENTS; i++) {
        (void)pthread_join(test->clients[i].thread, nullptr); /* It is joinable. */
    }
}

/* -- the queue ----------------------------------------------------------------------------------*/

/* Records a message that is still in a topic, as if the check took it and put it back; value 0: the
 * topic has no more. */
static void record_message(struct test *test, uint64_t object, uint64_t value)
{
    uint64_t now = atomic_fetch_add(&test->time, 1);
    struct raft_history_operation pop = {.call = now,
                                         .done = now,
                                         .order = AFTER_ALL + now,
                                         .object = object,
                                         .action = RAFT_HISTORY_POP,
                                         .result = value};
    pop.status = value != 0 ? RAFT_HISTORY_OK : RAFT_HISTORY_ABSENT;
    (void)raft_history_add(test->history, &pop);
    if (value != 0) {
        struct raft_history_operation push = {.order = raft_history_count(test->next) +
                                                       1, /* less than the index of a later entry */
                                              .object = object,
                                              .action = RAFT_HISTORY_PUSH,
                                              .argument = value};
        (void)raft_history_add(test->next, &push);
    }
}

static void ask_queue(struct client *client, const struct raft_queue_command *words,
                      struct raft_client_answer *answer)
{
    const struct raft_client_target any = {.timeout_ms = TIMEOUT_MS};
    struct raft_span command = {client->command,
                                raft_queue_encode(words, client->command, DATA_COMMAND_BYTES_MAX)};
    do {
        if (words->op == RAFT_QUEUE_VIEW) {
            raft_client_read(client->link, command, RAFT_READ_INDEX, &any, answer);
        } else {
            raft_client_call(client->link, command, 0, 0, TIMEOUT_MS, answer);
        }
    } while (answer->outcome != RAFT_CLIENT_OK);
}

static void create_topics(struct test *test)
{
    for (uint64_t object = 1; object <= test->app->objects; object++) {
        char name[DATA_NAME_BYTES];
        struct raft_client_answer answer;
        struct raft_queue_command words = {.op = RAFT_QUEUE_CREATE,
                                           .topic = data_name(object, name)};
        ask_queue(&test->clients[0], &words, &answer);
    }
}

static void read_topics(struct test *test)
{
    struct raft_queue_command words = {.op = RAFT_QUEUE_VIEW};
    uint64_t object = 0;
    do {
        struct raft_client_answer answer;
        struct raft_queue_page page = {.next = {0, 0}};
        struct raft_queue_record record;
        ask_queue(&test->clients[0], &words, &answer);
        bool is_good = raft_queue_page_open(answer.result, &page);
        while (is_good && raft_queue_page_next(&page, &record)) {
            if (record.is_topic) {
                object = data_find_object(record.bytes);
            } else if (object != 0) { /* Other clients have other topics. */
                record_message(test, object, data_read_value(record.bytes));
            }
        }
        if (!is_good || page.records.bad) {
            (void)snprintf(test->wrong, sizeof test->wrong, "the view of the topics");
        }
        words.from = page.next;
    } while (words.from.topic != 0 || words.from.message != 0);
    for (object = 1; object <= test->app->objects; object++) {
        record_message(test, object, 0);
    }
}

/* -- orders -------------------------------------------------------------------------------------*/

static bool judge(struct test *test)
{
    struct raft_history_report report;
    raft_history_check(test->history, 0, &report);
    if (report.verdict != RAFT_HISTORY_LINEARIZABLE) {
        print_verdict(stderr, test->history, &report);
    }
    (void)printf(report.verdict == RAFT_HISTORY_ILLEGAL
                     ? "WRONG answers: no order of %" PRIu32 " operations explains object %" PRIu64
                       "\n"
                     : "ok: %" PRIu32 " operations, %" PRIu64 " of unknown outcome\n",
                 raft_history_count(test->history),
                 report.verdict == RAFT_HISTORY_ILLEGAL ? report.object
                                                        : atomic_exchange(&test->unknown, 0));
    return report.verdict != RAFT_HISTORY_ILLEGAL;
}

static bool check(struct test *test)
{
    test->next = raft_history_create(test->app->model);
    run_all(test, settle, 0);
    if (test->app->model == &raft_history_queue) {
        read_topics(test);
    } else {
        run_all(test, read_objects, test->app->objects);
    }
    bool is_good = judge(test);
    raft_history_destroy(&test->history);
    test->history = test->next;
    return is_good;
}

static bool obey(struct test *test, const char *line)
{
    unsigned count = 0;
    if (sscanf(line, "write %u %" SCNu32 " %" SCNu32, &count, &test->bytes, &test->add_percent) ==
        3) {
        run_all(test, make_changes, count);
        (void)printf("ok: %u changes\n", count);
    } else if (strcmp(line, "check\n") != 0) {
        (void)printf("WRONG order: %s", line);
        return false;
    } else if (!check(test)) {
        return false;
    }
    if (test->wrong[0] != 0) {
        (void)printf("WRONG answer: %s\n", test->wrong);
    }
    return test->wrong[0] == 0;
}

int main(int argc, char **argv)
{
    static struct test test = {.lock = PTHREAD_MUTEX_INITIALIZER, .time = 1};
    char line[256];
    test.app = argc == 4 ? data_find_app(argv[2]) : nullptr;
    if (test.app == nullptr) {
        (void)fprintf(stderr, "usage: everyday CLUSTER.JSON kv|queue|bank SEED\n");
        return 2;
    }
    test.history = raft_history_create(test.app->model);
    test.clients = calloc(CLIENTS, sizeof *test.clients);
    ASSERT(test.clients != nullptr);
    for (uint64_t i = 0; i < CLIENTS; i++) {
        struct client *client = &test.clients[i];
        *client = (struct client){.test = &test, .number = i, .link = load_open_client(argv[1])};
        raft_random_seed(&client->random, strtoull(argv[3], nullptr, 10) + i);
        if (client->link == nullptr) {
            return EXIT_FAILURE;
        }
    }
    if (test.app->model == &raft_history_queue) {
        create_topics(&test);
    }
    (void)setvbuf(stdout, nullptr, _IOLBF, 0);
    (void)printf("ok: %d clients\n", CLIENTS);
    bool is_good = true;
    while (is_good && fgets(line, sizeof line, stdin) != nullptr) {
        is_good = obey(&test, line);
    }
    for (uint32_t i = 0; i < CLIENTS; i++) {
        raft_client_close(&test.clients[i].link);
    }
    free(test.clients);
    raft_history_destroy(&test.history);
    return is_good ? EXIT_SUCCESS : EXIT_FAILURE;
}
