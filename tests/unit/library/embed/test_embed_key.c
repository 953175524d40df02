/* SPDX-License-Identifier: MIT
 *
 * Embedded nodes with a key: how it is given, and how a cluster without one gets it.
 */
#include <fcntl.h>
#include <sys/stat.h>

#include "unit/library/embed/embed_fixture.h"

static const uint8_t key[RAFT_KEY_BYTES] = {7, 7, 7};

/* Node i + 1 of three, with its log on disk. */
static struct raft_server *open_third(uint32_t i, const uint8_t *its_key)
{
    char path[128];
    const struct raft_server_place others[] = {{(i + 1) % 3 + 1, nullptr, endpoints[(i + 1) % 3]},
                                               {(i + 2) % 3 + 1, nullptr, endpoints[(i + 2) % 3]}};
    struct raft_server_config config = raft_server_defaults();
    (void)snprintf(path, sizeof path, "%s/n%u", directory, i + 1);
    config.cluster = "embed";
    config.working_dir = path;
    config.app = raft_app_bank_create();
    config.self = (struct raft_server_place){.id = i + 1, .endpoint = endpoints[i]};
    config.others = others;
    config.others_count = 2;
    config.election_timeout = 200000;
    config.heartbeat_interval = 20000;
    config.key = its_key;
    config.key_file = its_key != nullptr ? nullptr : "none";
    return open_server(&config);
}

/* Sends a command until a leader accepts it, and returns the balance. Node `first` knows the
 * leader.
 */
static int64_t call_bank(struct raft_server *servers[3], uint32_t first, enum raft_bank_op op,
                         int64_t amount)
{
    uint8_t bytes[RAFT_BANK_COMMAND_BYTES_MAX];
    uint8_t buffer[64];
    const struct raft_bank_command what = {op, amount};
    struct raft_span command = {bytes, raft_bank_encode(&what, bytes, sizeof bytes)};
    const struct raft_server_wait wait = {TIMEOUT_MS, buffer, sizeof buffer};
    struct raft_server_reply reply = {.status = RAFT_REPLY_NOT_LEADER};
    struct raft_bank_result result;
    while (reply.status != RAFT_REPLY_OK) {
        raft_id leader = 0;
        assert_int_equal(raft_server_wait_leader(servers[first], TIMEOUT_MS, &leader, nullptr),
                         RAFT_OK);
        assert_int_equal(raft_server_call(servers[leader - 1], command, &wait, &reply), RAFT_OK);
    }
    assert_true(raft_bank_result(reply.result, &result));
    return result.balance;
}

static void nodes_get_a_key_one_by_one(void **state)
{
    struct raft_server *servers[3];
    pthread_t threads[3];
    (void)state;
    for (uint32_t i = 0; i < 3; i++) {
        servers[i] = open_third(i, nullptr);
        threads[i] = start_loop(servers[i]);
    }
    int64_t balance = call_bank(servers, 0, RAFT_BANK_CREDIT, 42);
    for (uint32_t i = 0; i < 3; i++) {
        end_loop(&servers[i], threads[i]);
        servers[i] = open_third(i, key);
        threads[i] = start_loop(servers[i]);
    }
    assert_int_equal(call_bank(servers, 2, RAFT_BANK_QUERY, 0), balance);
    for (uint32_t i = 0; i < 3; i++) {
        char path[128];
        end_loop(&servers[i], threads[i]);
        (void)snprintf(path, sizeof path, "%s/n%u", directory, i + 1);
        remove_files(path);
    }
}

/* One node after the other gets the new key besides the former one, then the new one alone. */
static void a_running_cluster_gets_a_new_key(void **state)
{
    static const struct raft_keys stages[] = {{2, {{8}, {7, 7, 7}}}, {1, {{8}}}};
    const struct raft_keys none = {.count = 0};
    struct raft_server *servers[3];
    pthread_t threads[3];
    int64_t balance = 0;
    (void)state;
    for (uint32_t i = 0; i < 3; i++) {
        servers[i] = open_third(i, key);
        threads[i] = start_loop(servers[i]);
    }
    for (uint32_t i = 0; i < 6; i++) {
        assert_int_equal(raft_server_change_keys(servers[i % 3], &stages[i / 3]), RAFT_OK);
        int64_t former = balance;
        balance = call_bank(servers, i % 3, RAFT_BANK_CREDIT, 1);
        assert_true(balance > former); /* A credit without an answer may have been applied too. */
    }
    assert_int_equal(raft_server_change_keys(servers[0], &none), RAFT_INVALID);
    assert_int_equal(raft_server_change_keys(nullptr, &none), RAFT_CLOSED);
    assert_int_equal(raft_server_read_keys(servers[0], "/no/key", message, sizeof message),
                     RAFT_NOT_FOUND);
    assert_non_null(strstr(message, "the key /no/key cannot be read"));
    for (uint32_t i = 0; i < 3; i++) {
        char path[128];
        end_loop(&servers[i], threads[i]);
        (void)snprintf(path, sizeof path, "%s/n%u", directory, i + 1);
        remove_files(path);
    }
}

static void check(struct raft_server_config *config, enum raft_error error, const char *text)
{
    struct raft_server *server;
    config->app = &make_probe()->base;
    assert_int_equal(raft_server_open(config, &server, message, sizeof message), error);
    assert_null(server);
    if (strstr(message, text) == nullptr) {
        fail_msg("%s", message);
    }
}

static void a_wrong_key_file_is_refused(void **state)
{
    struct raft_server_config config = raft_server_defaults();
    char path[128];
    (void)state;
    config.cluster = "embed";
    config.working_dir = directory;
    config.self = (struct raft_server_place){.id = 1, .endpoint = endpoints[0]};
    (void)snprintf(path, sizeof path, "%s/key", directory);
    check(&config, RAFT_INVALID, "head -c 32 /dev/urandom"); /* No key is given. */
    config.key_file = path;
    check(&config, RAFT_NOT_FOUND, "cannot be read (No such file or directory)");
    FILE *file = fopen(path, "we");
    assert_non_null(file);
    assert_int_equal(fwrite(key, 1, sizeof key, file), sizeof key);
    assert_int_equal(fclose(file), 0);
    assert_int_equal(chmod(path, 0644), 0);
    check(&config, RAFT_PERMISSION, "has mode 0644");
    config.key = key;
    check(&config, RAFT_INVALID, "key_file: must be NULL when key is set");
    config.key = nullptr;
    assert_int_equal(chmod(path, 0600), 0);
    config.app = &make_probe()->base;
    struct raft_server *server = open_server(&config);
    raft_server_free(&server);
    assert_int_equal(unlink(path), 0);
}

/* Whether the key is in the writable memory of this process. The test never has it there as a
 * whole. free() overwrites the first 16 bytes of a block, so the second half is looked for. */
static bool is_in_memory(uint8_t (*byte_of)(size_t))
{
    enum { MAPPING_MAX = 64 << 20, HALF = RAFT_KEY_BYTES / 2 }; /* Sanitizers have larger ones. */
    static uint8_t page[4096];
    char line[512];
    size_t found = 0;
    FILE *maps = fopen("/proc/self/maps", "re");
    int memory = open("/proc/self/mem", O_RDONLY | O_CLOEXEC);
    assert_true(maps != nullptr && memory >= 0);
    while (found < HALF && fgets(line, sizeof line, maps) != nullptr) {
        char *rest;
        uint64_t at = strtoull(line, &rest, 16);
        uint64_t end = strtoull(rest + 1, &rest, 16);
        if (strncmp(rest, " rw", 3) != 0 || end - at > MAPPING_MAX) {
            end = at;
        }
        for (; at < end && pread(memory, page, sizeof page, (off_t)at) > 0; at += sizeof page) {
            bool may_match = found > 0 || memchr(page, byte_of(HALF), sizeof page) != nullptr;
            for (size_t i = 0; may_match && found < HALF && i < sizeof page; i++) {
                found = page[i] == byte_of(HALF + found) ? found + 1 : page[i] == byte_of(HALF);
            }
        }
    }
    explicit_bzero(page, sizeof page);
    assert_int_equal(fclose(maps) | close(memory), 0);
    return found == HALF;
}

static volatile uint8_t secret_step = 37; /* so that the compiler stores no copy */

static uint8_t find_secret(size_t at)
{
    return (uint8_t)(at * at * secret_step + at + 11);
}

/* Opens a node with the key, and lets it read the file again. Returns whether a copy was left. */
static bool leaves_copy(void)
{
    char path[128];
    struct raft_server_config config = make_config(make_probe(), make_gate());
    (void)snprintf(path, sizeof path, "%s/key", directory);
    int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    for (size_t i = 0; i < RAFT_KEY_BYTES; i++) {
        assert_int_equal(write(fd, &(uint8_t){find_secret(i)}, 1), 1);
    }
    assert_int_equal(close(fd), 0);
    config.key_file = path;
    struct raft_server *server = open_server(&config);
    bool is_left = is_in_memory(find_secret);
    pthread_t thread = start_loop(server);
    assert_int_equal(raft_server_read_keys(server, path, message, sizeof message), RAFT_OK);
    end_loop(&server, thread);
    assert_int_equal(unlink(path), 0);
    return is_left || is_in_memory(find_secret);
}

static void a_key_from_a_file_leaves_no_copy(void **state)
{
    static volatile uint8_t copy[RAFT_KEY_BYTES];
    (void)state;
    (void)leaves_copy(); /* At a first call the dynamic linker saves registers on the stack. */
    secret_step += 2;
    assert_false(leaves_copy());
    for (size_t i = 0; i < sizeof copy; i++) {
        copy[i] = find_secret(i);
    }
    assert_true(is_in_memory(find_secret));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(nodes_get_a_key_one_by_one, make_directory,
                                        remove_directory),
        cmocka_unit_test_setup_teardown(a_running_cluster_gets_a_new_key, make_directory,
                                        remove_directory),
        cmocka_unit_test_setup_teardown(a_key_from_a_file_leaves_no_copy, make_directory,
                                        remove_directory),
        cmocka_unit_test_setup_teardown(a_wrong_key_file_is_refused, make_directory,
                                        remove_directory),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
