/* SPDX-License-Identifier: MIT
 *
 * Runs a user's program in virtual time (virtual.h).
 *
 * 1. The program is loaded in advance, with raftshim (the "shim") inside it: that is a "template".
 * 2. Each start of a node forks a template. The fork is a "life"; it lasts until the node ends.
 * 3. A life runs only while we wait for it: that is a "turn". We put the time and a line of input
 *    into the "channel", our shared memory, wake the life, and wait for its reply.
 * 4. The channel then has the write() calls of the turn, which raft_virtual_read() splits into
 *    lines. A server has frames in place of its input and among its output.
 *
 * Callers use the node's clock. The shim has its own, which goes on from that of the template.
 */
#include "virtual/virtual.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "base/array.h"
#include "base/assert.h"
#include "base/clock.h"
#include "base/text.h"
#include "disk/cut.h"
#include "virtual/dialled.h"
#include "virtual/output.h"
#include "virtual/parts.h"
#include "virtual/ports.h"

/* A program seeds its random numbers while it starts, so all forks of a template draw the same
 * numbers. Therefore no two lives of a run share a template. Starting one costs as much as a whole
 * run, so a node keeps those of its first lives. To save memory, each later life starts a new
 * template in SHARED_SLOT. */
enum { SHARED_SLOT = 16 };
enum { BUFFER_BYTES_MAX = 4 << 20 }; /* as on Linux */

#define TIME_MAX (UINT64_C(1) << 61) /* ns; sums of such times fit into an int64_t */

/* The templates of a node for one command. */
struct raft_virtual_templates {
    struct raft_virtual_templates *next;
    const struct raft_command *command;
    struct raft_template slots[SHARED_SLOT + 1];
};

/* The disk errors of a node. */
struct raft_virtual_errors {
    enum raft_file_call call; /* the planned one */
    uint64_t skip;
    struct raft_disk_change failed; /* in its last turn; no call = none */
    bool has_occurred;              /* in its last life */
    int64_t calls_left;             /* of that life, after the error */
};

struct raft_virtual_node {
    struct raft_virtual_templates *templates;
    struct raft_template *template;   /* of its last life; nullptr: none */
    const struct raft_command *given; /* for its last life; it may be a start script */
    bool is_up;
    bool is_stopped; /* its last turn ended before all its threads waited */
    bool has_folder;
    bool has_started;      /* since its folder was last emptied */
    bool is_blind;         /* the model of its disk, since the last cut */
    bool has_async_io;     /* since the last cut */
    struct raft_disk disk; /* open if it has a folder */
    uint32_t lives;        /* in this run */
    uint32_t host;         /* of its last life */
    bool swaps_templates;  /* in this run, those of its lives 1 and 2, 3 and 4, and so on */
    uint64_t start_time;   /* its clock at the start of the life */
    uint64_t last_turn;    /* the time that it was last given */
    uint64_t due;          /* when it needs its next turn, on its clock */
    struct raft_virtual_errors errors;
    struct raft_virtual_end end;
    struct raft_output_reader output;
    struct raft_virtual_dialled dialled;
    char *frames; /* for its next turn, each followed by its data */
    size_t frames_bytes;
    size_t frames_capacity;
};

struct raft_virtual {
    const struct raft_virtual_program *program;
    struct raft_virtual_folder folder;
    int64_t opened;     /* the real date of raft_virtual_open(), in s */
    int64_t calls_left; /* system calls that all nodes together may still make in this run */
    char denied[sizeof((struct raft_channel *)nullptr)->denied];
    bool has_disk_fault; /* a slow disk or an error, at any time of this run */
    bool has_synced;
    struct raft_virtual_ports ports;
    struct raft_virtual_node nodes[RAFT_VIRTUAL_NODES];
};

struct raft_virtual *raft_virtual_open(const struct raft_virtual_program *program,
                                       struct raft_virtual_end *end)
{
    struct raft_virtual *cluster = raft_calloc(1, sizeof *cluster);
    cluster->program = program;
    cluster->calls_left = program->calls_max;
    cluster->opened = (int64_t)(raft_clock_read(CLOCK_REALTIME_COARSE) / 1000000000);

    if (!raft_virtual_make_folder(&cluster->folder, true, end)) {
        raft_virtual_close(&cluster);
    }
    return cluster;
}

static void end_templates(struct raft_virtual_node *node)
{
    for (struct raft_virtual_templates *set; (set = node->templates) != nullptr; free(set)) {
        node->templates = set->next;
        for (int slot = 0; slot <= SHARED_SLOT; slot++) {
            raft_template_end(&set->slots[slot]);
        }
    }
}

void raft_virtual_close(struct raft_virtual **cluster)
{
    if (*cluster == nullptr) {
        return;
    }

    for (uint32_t i = 0; i < RAFT_VIRTUAL_NODES; i++) {
        struct raft_virtual_node *node = &(*cluster)->nodes[i];
        raft_virtual_kill(*cluster, i);
        end_templates(node);
        if (node->has_folder) {
            raft_disk_close(&node->disk);
        }
        raft_output_finish(&node->output);
        free(node->frames);
    }

    raft_virtual_remove_folder(&(*cluster)->folder);
    free(*cluster);
    *cluster = nullptr;
}

void raft_virtual_reset(struct raft_virtual *cluster)
{
    for (uint32_t i = 0; i < RAFT_VIRTUAL_NODES; i++) {
        raft_virtual_kill(cluster, i);
        raft_virtual_wipe(cluster, i);
        cluster->nodes[i].lives = 0;
        cluster->nodes[i].errors = (struct raft_virtual_errors){.call = RAFT_FILE_NO_CALL};
    }

    cluster->calls_left = cluster->program->calls_max;
    cluster->denied[0] = 0;
    cluster->has_synced = false;
    cluster->has_disk_fault = false;
    cluster->ports.count = 0;
}

static void name_folder(const struct raft_virtual *cluster, uint32_t node, char path[PATH_MAX])
{
    (void)snprintf(path, PATH_MAX, "%s/%02u", cluster->folder.path, node);
}

static void begin_reading(struct raft_virtual_node *node)
{
    const struct raft_channel *channel = node->template->channel;
    int64_t bytes = channel->output_bytes;

    /* The program can overwrite the channel, so the length is checked. */
    bool is_valid = bytes > 0 && (size_t)bytes <= sizeof channel->output;
    raft_output_begin_turn(&node->output,
                           (struct raft_span){channel->output, is_valid ? (size_t)bytes : 0});
}

static struct raft_virtual_templates *find_templates(struct raft_virtual_node *node,
                                                     const struct raft_command *command)
{
    struct raft_virtual_templates **at = &node->templates;
    while (*at != nullptr && (*at)->command != command) {
        at = &(*at)->next;
    }

    if (*at == nullptr) {
        *at = raft_calloc(1, sizeof **at);
        (*at)->command = command;
    }
    return *at;
}

/* Gives the node's folder the files for its next life, and returns the command of that life.
 * nullptr: *end says why. */
static const struct raft_command *prepare_folder(const struct raft_virtual_program *program,
                                                 struct raft_virtual_node *node,
                                                 const struct raft_virtual_life *life,
                                                 const char *path, struct raft_virtual_end *end)
{
    node->has_folder =
        node->has_folder || (mkdir(path, 0700) == 0 && raft_disk_open(&node->disk, path));
    if (!node->has_folder) {
        raft_virtual_fail(end, RAFT_VIRTUAL_SYSTEM, "cannot create %s: %s", path, strerror(errno));
        return nullptr;
    }

    struct raft_command *given = program->commands[life->command];
    node->given = given;
    if (!raft_command_write_files(given, path, end) ||
        !raft_virtual_make_links(program, path, end)) {
        return nullptr;
    }
    if (given->choices == nullptr) {
        return given;
    }

    const struct raft_command *chosen =
        raft_script_choose(program, given, path, node->has_started, end);
    node->has_started = true;
    return chosen != nullptr && raft_command_write_files(chosen, path, end) ? chosen : nullptr;
}

/* Chooses the template of the node's next life, and starts it if needed. False: that has failed. */
static bool choose_template(struct raft_virtual *cluster, uint32_t index,
                            const struct raft_virtual_life *life)
{
    struct raft_virtual_node *node = &cluster->nodes[index];

    /* A template has drawn the same random numbers in each run. So the seed chooses between two
     * orders of the templates. */
    if (node->lives == 0) {
        node->swaps_templates = (life->seed ^ life->seed >> 32) % 2 != 0;
    }
    uint64_t number = node->swaps_templates ? node->lives ^ 1 : node->lives;
    node->lives++;

    char path[PATH_MAX];
    struct raft_virtual_end end;
    name_folder(cluster, index, path);
    const struct raft_command *command = prepare_folder(cluster->program, node, life, path, &end);

    /* Without a command this is a template that never starts. */
    struct raft_virtual_templates *set = find_templates(node, command);
    struct raft_template *template = &set->slots[number < SHARED_SLOT ? number : SHARED_SLOT];
    node->template = template;
    if (command == nullptr) {
        node->end = end;
        return false;
    }

    if (template->pid != 0 && number < SHARED_SLOT) {
        return true;
    }

    raft_template_end(template);
    const struct raft_template_start start = {.command = command,
                                              .node = index,
                                              .folder = path,
                                              .guard = cluster->folder.guard,
                                              .seed = number * RAFT_VIRTUAL_NODES + index,
                                              .new_since = cluster->opened};
    return raft_template_start(template, cluster->program, &start, &node->end);
}

bool raft_virtual_start(struct raft_virtual *cluster, uint32_t index,
                        const struct raft_virtual_life *life)
{
    ASSERT(index < RAFT_VIRTUAL_NODES && !cluster->nodes[index].is_up && life->now < TIME_MAX);
    ASSERT(life->command < cluster->program->commands_count);
    struct raft_virtual_node *node = &cluster->nodes[index];
    node->is_stopped = false;
    node->start_time = node->last_turn = node->due = life->now;
    node->frames_bytes = 0;
    node->dialled = (struct raft_virtual_dialled){.count = 0};
    node->end = (struct raft_virtual_end){.cause = RAFT_VIRTUAL_ALIVE};

    if (node->errors.has_occurred) { /* See raft_virtual_plan_error(). */
        node->is_blind |= !raft_disk_sync(&node->disk);
        node->errors.has_occurred = false;
    }

    node->is_up = choose_template(cluster, index, life);
    struct raft_channel *channel = node->template->channel;
    uint64_t first_connection = raft_channel_first_connection(index, node->lives);
    raft_output_begin_life(&node->output, cluster->program->is_server ? first_connection : 0);

    if (!node->is_up) {
        if (channel != nullptr) { /* The output of a failed start may say why. */
            begin_reading(node);
        }
        raft_template_kill(node->template);
        return false;
    }

    channel->seed = life->seed;
    channel->date = (int64_t)life->now;
    channel->switch_odds = life->switch_odds;
    channel->life = node->lives;
    channel->host = node->host = life->host;
    channel->buffer_bytes =
        life->buffer_bytes < BUFFER_BYTES_MAX ? life->buffer_bytes : BUFFER_BYTES_MAX;
    channel->turns_before = channel->turns;
    channel->cause = RAFT_VIRTUAL_ALIVE;
    channel->replies = 0;
    channel->moment = (struct raft_disk_moment){0};
    channel->has_synced = channel->has_written = channel->is_blind = false;
    channel->has_async_io = channel->has_unread_input = false;
    channel->accesses_begun = channel->accesses_ended = 0;

    raft_template_wake(&channel->forks); /* The template forks the life. */
    return true;
}

/* Converts a time of the node's clock to the shim's clock, which goes on from the template's. */
static int64_t to_shim_time(const struct raft_virtual_node *node, uint64_t time)
{
    return node->template->now + (int64_t)(time < TIME_MAX ? time : TIME_MAX) -
           (int64_t)node->start_time;
}

static uint64_t from_shim_time(const struct raft_virtual_node *node, int64_t time)
{
    uint64_t age = time > node->template->now ? (uint64_t)time - (uint64_t)node->template->now : 0;
    return age < TIME_MAX ? node->start_time + age : RAFT_VIRTUAL_NEVER;
}

/* The program can overwrite the channel, so the last path may lack its NUL byte. */
static void report_paths(const struct raft_virtual_watcher *watcher, struct raft_channel *channel)
{
    size_t bytes = MIN(channel->paths_bytes, sizeof channel->paths - 1);
    channel->paths[bytes] = 0;
    for (const char *at = channel->paths; at < channel->paths + bytes; at += strlen(at) + 1) {
        if (*at != 0) {
            watcher->note(watcher->context, at + 1, *at == RAFT_CHANNEL_WRITTEN);
        }
    }
}

/* Takes over what the turn has used of the budgets of calls, and of the planned error. */
static void count_calls(struct raft_virtual *cluster, struct raft_virtual_errors *errors,
                        const struct raft_channel *channel)
{
    /* The program can overwrite the channel, so only a planned error counts. */
    bool has_failed =
        errors->call != RAFT_FILE_NO_CALL && channel->failed.call != RAFT_FILE_NO_CALL;
    errors->failed = has_failed ? channel->failed : (struct raft_disk_change){0};
    errors->skip = channel->failing_skip;

    if (has_failed && !errors->has_occurred) {
        cluster->calls_left = channel->calls_at_error;
    }
    if (has_failed) {
        errors->call = RAFT_FILE_NO_CALL;
        errors->has_occurred = true;
        cluster->has_disk_fault = true;
    }

    *(errors->has_occurred ? &errors->calls_left : &cluster->calls_left) = channel->calls_left;
}

/* Lets the life run, and waits until it replies. Returns false if it has ended. */
static bool give_turn(struct raft_virtual *cluster, struct raft_virtual_node *node)
{
    struct raft_channel *channel = node->template->channel;
    uint32_t replies = channel->replies;
    channel->output_bytes = 0;
    channel->calls_left = node->errors.has_occurred ? node->errors.calls_left : cluster->calls_left;
    channel->failing_call = node->errors.call;
    channel->failing_skip = node->errors.skip;
    channel->failed.call = RAFT_FILE_NO_CALL;

    const struct raft_virtual_watcher *watcher = cluster->program->watcher;
    bool is_watched = watcher != nullptr && watcher->note != nullptr;
    channel->notes_paths = is_watched;
    channel->paths_bytes = 0;

    raft_template_wake(&channel->turns);
    node->is_up = raft_template_await(node->template, cluster->program, replies, &node->end);

    if (is_watched) {
        report_paths(watcher, channel);
    }

    count_calls(cluster, &node->errors, channel);
    cluster->has_synced |= channel->has_synced != 0;
    node->is_blind |= channel->is_blind != 0;
    node->has_async_io |= channel->has_async_io != 0;

    /* What a program tries after a disk error does not explain the failure of another life. */
    if (channel->denied[0] != 0 && !channel->must_end && !node->errors.has_occurred) {
        memcpy(cluster->denied, channel->denied, sizeof cluster->denied - 1);
    }

    if (node->end.cause == RAFT_VIRTUAL_SYSTEM && !channel->must_end) {
        raft_template_kill(node->template); /* The template may have ended too. */
    }
    return node->is_up;
}

/* Moves as many frames into the channel as one turn can take. */
static void hand_over_frames(struct raft_virtual_node *node)
{
    size_t bytes = 0;
    for (int count = 0; count < RAFT_CHANNEL_FRAMES && bytes < node->frames_bytes; count++) {
        struct raft_frame frame;
        memcpy(&frame, node->frames + bytes, sizeof frame);
        if (bytes + sizeof frame + frame.bytes > RAFT_CHANNEL_INPUT) {
            break;
        }
        bytes += sizeof frame + frame.bytes;
    }

    memcpy(node->template->channel->input, node->frames, bytes);
    node->template->channel->input_bytes = (int64_t)bytes;
    node->frames_bytes -= bytes;
    memmove(node->frames, node->frames + bytes, node->frames_bytes);
}

/* Other nodes may have the same port on all interfaces, so such a port is also noted with the
 * node's own host, which comes first. False: the list is full. */
static bool note_port(struct raft_virtual *cluster, uint32_t index, const struct raft_frame *frame)
{
    struct raft_frame own = *frame;
    own.from.host = cluster->nodes[index].host;
    bool has_own = own.from.host != 0 && raft_frame_host_matches(frame->from.host, own.from.host);

    return raft_virtual_ports_note(&cluster->ports, index, frame) &&
           (!has_own || raft_virtual_ports_note(&cluster->ports, index, &own));
}

/* Checks the frames of a turn before the caller reads any, and notes the ports that they open.
 * False: *end says what is wrong. */
static bool check_frames(struct raft_virtual *cluster, uint32_t index, struct raft_virtual_end *end)
{
    struct raft_output_reader ahead = cluster->nodes[index].output;
    while (raft_output_next_frame(&ahead)) {
        raft_virtual_dialled_note(&cluster->nodes[index].dialled, &ahead.frame, ahead.data);
        if (!note_port(cluster, index, &ahead.frame)) {
            return raft_virtual_fail(end, RAFT_VIRTUAL_LIMIT, "the program has more than %d ports",
                                     RAFT_VIRTUAL_PORTS_MAX);
        }

        /* On one host the second bind() would have failed. A port that nobody calls, such as one
         * for profiling, does no harm. */
        bool calls = ahead.frame.kind == RAFT_FRAME_OPEN || ahead.frame.kind == RAFT_FRAME_DATAGRAM;
        if (calls && cluster->nodes[index].host == 0 &&
            raft_virtual_ports_is_ambiguous(&cluster->ports, &ahead.frame)) {
            return raft_virtual_fail(end, RAFT_VIRTUAL_SOCKETS,
                                     "several nodes listen on port %u of the same address\n"
                                     "give each node its own {port}, or its own host in the recipe",
                                     ahead.frame.to.port);
        }
    }

    return !ahead.is_damaged ||
           raft_virtual_fail(end, RAFT_VIRTUAL_SOCKETS,
                             "the program has overwritten the memory of its virtual sockets");
}

static void drop_output(struct raft_virtual *cluster, uint32_t index)
{
    struct raft_virtual_output unread;
    while (raft_virtual_read(cluster, index, &unread)) {
    }
}

bool raft_virtual_run(struct raft_virtual *cluster, uint32_t index,
                      const struct raft_virtual_turn *turn)
{
    ASSERT(index < RAFT_VIRTUAL_NODES && cluster->nodes[index].is_up);
    struct raft_virtual_node *node = &cluster->nodes[index];
    struct raft_channel *channel = node->template->channel;
    drop_output(cluster, index);

    channel->input_bytes = 0;
    if (node->frames_bytes > 0) {
        hand_over_frames(node);
    } else if (!cluster->program->is_server && turn->line.bytes > 0 &&
               turn->line.bytes < RAFT_CHANNEL_INPUT) {
        memcpy(channel->input, turn->line.data, turn->line.bytes);
        channel->input[turn->line.bytes] = '\n';
        channel->input_bytes = (int64_t)turn->line.bytes + 1;
    }

    channel->must_end = false;
    channel->stops_at_line = turn->stops_at_line;
    channel->stops_before = turn->stops_before;
    channel->is_disk_slow = turn->is_disk_slow;
    channel->accesses_ended = MAX(channel->accesses_ended, turn->accesses_ended);
    cluster->has_disk_fault |= turn->is_disk_slow;
    channel->now = to_shim_time(node, turn->now);
    channel->horizon = to_shim_time(node, turn->horizon > turn->now ? turn->horizon : turn->now);

    give_turn(cluster, node);

    node->is_stopped = channel->due <= channel->now;
    node->due = from_shim_time(node, channel->due);
    node->last_turn = turn->now;
    begin_reading(node);

    if (cluster->program->is_server && !check_frames(cluster, index, &node->end)) {
        raft_template_kill(node->template);
        node->is_up = false;
    }

    if (node->end.cause == RAFT_VIRTUAL_LIMIT) {
        uint32_t peer = 0;
        bool has_peer = raft_virtual_route(cluster, index, &node->dialled.last, &peer);
        raft_virtual_dialled_explain(&node->dialled, has_peer ? peer + 1 : 0, &node->end);
    }
    return node->is_up;
}

bool raft_virtual_read(struct raft_virtual *cluster, uint32_t index,
                       struct raft_virtual_output *output)
{
    struct raft_virtual_node *node = &cluster->nodes[index];
    bool has_ended = node->end.cause != RAFT_VIRTUAL_ALIVE;
    if (!raft_output_next(&node->output, output) &&
        !(has_ended && raft_output_rest(&node->output, output))) {
        return false;
    }

    output->time = from_shim_time(node, node->output.write.time);
    return true;
}

void raft_virtual_give(struct raft_virtual *cluster, uint32_t index, const struct raft_frame *frame,
                       const void *data)
{
    ASSERT(index < RAFT_VIRTUAL_NODES && frame->bytes <= RAFT_FRAME_BYTES);
    struct raft_virtual_node *node = &cluster->nodes[index];
    if (!node->is_up) {
        return;
    }

    size_t used = node->frames_bytes;
    node->frames_bytes += sizeof *frame + frame->bytes;
    node->frames = raft_array_reserve(node->frames, &node->frames_capacity, node->frames_bytes, 1);
    memcpy(node->frames + used, frame, sizeof *frame);
    if (frame->bytes > 0) {
        memcpy(node->frames + used + sizeof *frame, data, frame->bytes);
    }
}

bool raft_virtual_route(const struct raft_virtual *cluster, uint32_t sender,
                        const struct raft_frame *frame, uint32_t *index)
{
    /* A port of a node that has never started cannot be open. */
    return raft_virtual_ports_find(&cluster->ports, sender, frame, index) &&
           cluster->nodes[*index].lives > 0;
}

uint64_t raft_virtual_due(const struct raft_virtual *cluster, uint32_t index)
{
    const struct raft_virtual_node *node = &cluster->nodes[index];
    if (!node->is_up) {
        return RAFT_VIRTUAL_NEVER;
    }
    return node->frames_bytes > 0 ? node->last_turn : node->due;
}

bool raft_virtual_is_stopped(const struct raft_virtual *cluster, uint32_t index)
{
    return cluster->nodes[index].is_up && cluster->nodes[index].is_stopped;
}

uint64_t raft_virtual_accesses(const struct raft_virtual *cluster, uint32_t index)
{
    const struct raft_virtual_node *node = &cluster->nodes[index];
    if (!node->is_up) {
        return 0;
    }

    /* The program can overwrite the channel, but each access needs a system call. */
    return MIN(node->template->channel->accesses_begun, (uint64_t)cluster->program->calls_max);
}

void raft_virtual_plan_error(struct raft_virtual *cluster, uint32_t index, enum raft_file_call call,
                             uint64_t skip)
{
    cluster->nodes[index].errors.call = (uint8_t)call;
    cluster->nodes[index].errors.skip = skip;
}

const struct raft_disk_change *raft_virtual_error(const struct raft_virtual *cluster,
                                                  uint32_t index)
{
    const struct raft_disk_change *failed = &cluster->nodes[index].errors.failed;
    return failed->call != RAFT_FILE_NO_CALL ? failed : nullptr;
}

bool raft_virtual_has_unread_input(const struct raft_virtual *cluster, uint32_t index)
{
    const struct raft_virtual_node *node = &cluster->nodes[index];
    return node->is_up && node->template->channel->has_unread_input != 0;
}

bool raft_virtual_take_written(struct raft_virtual *cluster, uint32_t index)
{
    const struct raft_virtual_node *node = &cluster->nodes[index];
    if (!node->is_up) {
        return false;
    }

    bool has_written = node->template->channel->has_written != 0;
    node->template->channel->has_written = false;
    return has_written;
}

struct raft_disk_moment raft_virtual_moment(const struct raft_virtual *cluster, uint32_t index)
{
    const struct raft_virtual_node *node = &cluster->nodes[index];
    return node->is_up ? node->template->channel->moment : (struct raft_disk_moment){0};
}

const struct raft_virtual_end *raft_virtual_end(const struct raft_virtual *cluster, uint32_t index)
{
    return &cluster->nodes[index].end;
}

const char *raft_virtual_denied(const struct raft_virtual *cluster)
{
    return cluster->denied;
}

/* Gives the life a last turn, in which the shim ends it. That is no crash, so `end` stays ALIVE. */
void raft_virtual_kill(struct raft_virtual *cluster, uint32_t index)
{
    struct raft_virtual_node *node = &cluster->nodes[index];
    if (node->is_up) {
        bool is_server = cluster->program->is_server;
        if (is_server) { /* Its last frames replace its output. */
            drop_output(cluster, index);
        }

        node->template->channel->must_end = true;
        if (give_turn(cluster, node)) {
            raft_template_kill(node->template); /* It lives on: it has overwritten the channel. */
        }
        node->is_up = false;
        node->end = (struct raft_virtual_end){.cause = RAFT_VIRTUAL_ALIVE};

        if (is_server) {
            begin_reading(node);
        }
    }
}

void raft_virtual_quit(struct raft_virtual *cluster, uint32_t index)
{
    struct raft_virtual_node *node = &cluster->nodes[index];
    if (node->is_up) {
        node->template->channel->wants_stacks = true;
        (void)raft_virtual_run(cluster, index,
                               &(struct raft_virtual_turn){.now = 0}); /* It ends. */
        node->template->channel->wants_stacks = false;
    }
}

void raft_virtual_cut(struct raft_virtual *cluster, uint32_t index, struct raft_random *torn,
                      struct raft_disk_loss *loss)
{
    struct raft_virtual_node *node = &cluster->nodes[index];
    ASSERT(!node->is_up);
    *loss = (struct raft_disk_loss){.files = 0};

    if (node->is_blind || (node->has_async_io && !cluster->has_disk_fault)) {
        raft_disk_note_blind(&node->disk);
    }
    node->has_async_io = false;

    /* After an error the records are out of date, so the next cut must not use them. */
    node->is_blind = node->has_folder && !raft_disk_cut(&node->disk, torn, loss);
}

bool raft_virtual_has_synced(const struct raft_virtual *cluster)
{
    return cluster->has_synced;
}

bool raft_virtual_has_file(const struct raft_virtual *cluster)
{
    for (uint32_t i = 0; i < RAFT_VIRTUAL_NODES; i++) {
        const struct raft_virtual_node *node = &cluster->nodes[i];
        if (node->has_folder && raft_command_has_stored(node->given, node->disk.folder)) {
            return true;
        }
    }
    return false;
}

void raft_virtual_wipe(struct raft_virtual *cluster, uint32_t index)
{
    char path[PATH_MAX];
    if (cluster->nodes[index].has_folder) {
        name_folder(cluster, index, path);
        raft_virtual_empty_folder(path);
        raft_text_append(path, sizeof path, RAFT_DISK_UNDO);
        raft_virtual_empty_folder(path);
        cluster->nodes[index].is_blind = false;
        cluster->nodes[index].has_async_io = false;
        cluster->nodes[index].has_started = false;
    }
}
