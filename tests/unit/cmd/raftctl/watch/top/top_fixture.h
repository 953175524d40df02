/* SPDX-License-Identifier: MIT
 *
 * A cluster for the dashboard's tests: views with chosen values, events at chosen times, and frames
 * that are compared with files in golden/ (UPDATE=1 writes these files).
 */
#ifndef RAFT_TESTS_TOP_FIXTURE_H
#define RAFT_TESTS_TOP_FIXTURE_H

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <cmocka.h>

#include "checkout.h"
#include "top/input.h"
#include "top/panes.h"
#include "top/view.h"
#include "top/words.h"
#include "unit/cmd/raftctl/watch/top/top_picture.h"

/* 2026-01-02 12:04:31 UTC in nanoseconds. */
#define TF_NOW    UINT64_C(1767355471000000000)
#define TF_SECOND UINT64_C(1000000000)
#define TF_MS     UINT64_C(1000000)

/* It is too large for the stack. */
static struct top_model tf_model;
static struct top_frame tf_frame;
static uint64_t tf_seq;

/* The entry after index 48213, or the reply to it. */
static inline struct raft_message tf_append(bool is_reply)
{
    struct raft_message append = {
        .type = RAFT_MESSAGE_APPEND, .term = 7, .append = {.prev_index = 48213, .count = 1}};
    struct raft_message reply = {
        .type = RAFT_MESSAGE_APPEND_REPLY, .term = 7, .append_reply = {.ok = true, .index = 48214}};
    return is_reply ? reply : append;
}

static inline struct raft_view_node *tf_node(raft_id id)
{
    return &tf_model.view.nodes[id - 1];
}

static inline void tf_follow(raft_id id, raft_id leader, uint64_t term, uint64_t commit)
{
    struct raft_view_node *node = tf_node(id);
    node->process = RAFT_SHM_PROCESS_UP;
    node->node.role = RAFT_ROLE_FOLLOWER;
    node->node.substate = RAFT_SUBSTATE_SYNCED;
    node->node.term = term;
    node->node.vote = leader;
    node->node.leader = leader;
    node->node.commit = commit;
    node->node.applied = commit;
    node->node.first = 1;
    node->node.last = commit;
    node->node.last_term = term;
    node->heartbeat_age_ms = 10 + (int64_t)id;
    node->node.election_deadline = 1000000 + 700000;
}

static inline void tf_lead(raft_id id)
{
    struct raft_view_node *node = tf_node(id);
    tf_model.view.leader = id;
    node->node.role = RAFT_ROLE_LEADER;
    node->node.substate = RAFT_SUBSTATE_SENT_ENTRIES;
    node->node.vote = id;
    node->node.leader = id;
    node->node.last++;
    node->heartbeat_age_ms = -1;
    node->node.election_deadline = 0;
    uint32_t count = 0;
    for (uint32_t i = 0; i < tf_model.view.nodes_count; i++) {
        raft_id other = tf_model.view.nodes[i].id;
        if (other != id) {
            node->node.peers[count].id = other;
            node->node.peers[count].match = tf_model.view.commit;
            node->node.peers[count].next = tf_model.view.commit + 1;
            node->node.peers[count].state = RAFT_PROGRESS_REPLICATE;
            node->node.peers[count].rtt_us = 250 + other * 70;
            count++;
        }
    }
    node->node.peers_count = count;
}

/* Creates a healthy cluster: n3, or the last node, leads term 7 at commit 48213. */
static inline void tf_begin(uint32_t count)
{
    assert_int_equal(setenv("TZ", "UTC", 1), 0);
    tzset();
    top_model_init(&tf_model, "demo", false);
    tf_seq = 1030;
    struct raft_view *view = &tf_model.view;
    snprintf(view->name, sizeof view->name, "demo");
    view->supervised = true;
    view->health = RAFT_HEALTH_HEALTHY;
    view->now = 1000000;
    view->term = 7;
    view->commit = 48213;
    view->up = count;
    view->rate = 1000000;
    view->voters = count;
    view->quorum = count / 2 + 1;
    raft_config_voters(&view->config, count);
    view->nodes_count = count;
    view->cluster.election_timeout = 500000;
    raft_faults_init(&view->faults);
    for (uint32_t i = 0; i < count; i++) {
        struct raft_view_node *node = &view->nodes[i];
        node->id = i + 1;
        node->slot = i;
        node->has_record = true;
        node->member = RAFT_MEMBER_VOTER;
        node->node.id = node->id;
        node->node.incarnation = 77;
        node->service = (struct raft_shm_service){.id = node->id,
                                                  .desired_up = 1,
                                                  .pid = 4121 + i,
                                                  .incarnation = 77,
                                                  .started = TF_NOW - 192 * TF_SECOND,
                                                  .exit_code = -1,
                                                  .port = (uint16_t)(9101 + i),
                                                  .host = "127.0.0.1"};
        view->faults.ids[i] = node->id;
    }
    raft_id leader = count < 3 ? count : 3;
    for (uint32_t i = 0; i < count; i++) {
        tf_follow(i + 1, leader, 7, 48213);
    }
    tf_lead(leader);
}

static inline void tf_event(struct raft_shm_event event, uint64_t seconds_ago, const char *text)
{
    event.seq = ++tf_seq;
    event.real = TF_NOW - seconds_ago * TF_SECOND + (tf_seq - 1030) * 7000000;
    snprintf(event.text, sizeof event.text, "%s", text);
    top_model_event(&tf_model, &event);
}

static inline void tf_trace(raft_id id, enum raft_trace_code code, raft_id peer, uint64_t number)
{
    const char *text = code == RAFT_TRACE_WON ? "election won" : "vote";
    tf_event((struct raft_shm_event){.type = RAFT_SHM_EVENT_TRACE,
                                     .node = id,
                                     .trace.code = code,
                                     .trace.peer = peer,
                                     .trace.first = number},
             15, text);
}

/* All nodes but the last one vote for the leader in term 7. */
static inline void tf_votes(raft_id leader)
{
    uint64_t votes = 1;
    tf_trace(leader, RAFT_TRACE_ELECTION_STARTED, 0, 7);
    for (raft_id id = 1; id <= tf_model.view.nodes_count; id++) {
        if (id != leader) {
            bool is_last = id == tf_model.view.nodes_count;
            tf_trace(leader, is_last ? RAFT_TRACE_VOTE_DENIED : RAFT_TRACE_VOTE_RECEIVED, id,
                     is_last ? 7 : ++votes);
        }
    }
    if (tf_model.view.nodes_count > leader) {
        tf_node(tf_model.view.nodes_count)->node.vote = 0;
    }
    tf_trace(leader, RAFT_TRACE_WON, 0, tf_model.view.nodes_count - 1);
}

/* Adds an election half a minute ago, and some commits since. */
static inline void tf_history(void)
{
    for (raft_id id = 1; id <= tf_model.view.nodes_count; id++) {
        tf_event((struct raft_shm_event){.type = RAFT_SHM_EVENT_PROCESS,
                                         .node = id,
                                         .process.state = RAFT_SHM_PROCESS_UP,
                                         .process.pid = 4120 + id},
                 20, "up");
    }
    raft_id leader = tf_model.view.leader;
    tf_event((struct raft_shm_event){.type = RAFT_SHM_EVENT_TRACE,
                                     .node = leader,
                                     .trace.code = RAFT_TRACE_TIMEOUT},
             15, "election timeout: no leader heard for 731 ms");
    tf_event((struct raft_shm_event){.type = RAFT_SHM_EVENT_SUBSTATE,
                                     .node = leader,
                                     .substate.state = RAFT_SUBSTATE_PRE_VOTE,
                                     .substate.role = RAFT_ROLE_CANDIDATE},
             15, "pre_vote");
    tf_votes(leader);
    tf_event((struct raft_shm_event){.type = RAFT_SHM_EVENT_ROLE,
                                     .node = leader,
                                     .role.from = RAFT_ROLE_CANDIDATE,
                                     .role.to = RAFT_ROLE_LEADER,
                                     .role.term = 7},
             15, "candidate -> leader, term 7");
    for (uint64_t i = 0; i < 24; i++) {
        uint64_t ms = TF_NOW / 1000000 - 12000 + i * 500;
        top_rates_add(&tf_model.rates, ms, 40000 + i * i * 14);
    }
}

/* The newest messages of a running cluster: the leader sends an entry, and the others answer. */
static inline void tf_messages(void)
{
    struct top_details *details = &tf_model.details;
    details->held_count = 0;
    for (uint32_t i = 0; i < 2 * tf_model.view.nodes_count; i++) {
        raft_id other = i / 2 + 1;
        bool is_reply = i % 2 == 1;
        if (other != tf_model.view.leader) {
            struct top_held *held = &details->held[details->held_count++];
            *held = (struct top_held){
                .node = is_reply ? tf_model.view.leader : other,
                .message = {.peer = is_reply ? other : tf_model.view.leader,
                            .type = is_reply ? RAFT_MESSAGE_APPEND_REPLY : RAFT_MESSAGE_APPEND}};
            held->message.raft = tf_append(is_reply);
        }
    }
}

/* Fills the details of a frame of this size. Term 6 ends at entry 48190. */
static inline void tf_logs(int width, int height)
{
    struct top_needs needs;
    top_view_needs(&tf_model, width, height, &needs);
    if (needs.messages && tf_model.view.leader != 0) {
        tf_messages();
    }
    for (uint32_t i = 0; i < tf_model.view.nodes_count; i++) {
        struct top_log *log = &tf_model.details.logs[i];
        raft_index last = tf_node(i + 1)->node.last;
        *log =
            (struct top_log){TOP_LOG_CURRENT, {last, last > 48190 ? 2 : 1, {{1, 6}, {48191, 7}}}};
    }
}

/* Time stands; a message of the leader and an answer wait. */
static inline void tf_freeze(void)
{
    tf_model.view.frozen = true;
    struct top_details *details = &tf_model.details;
    for (uint32_t i = 0; i < tf_model.view.nodes_count; i++) {
        struct raft_view_node *node = &tf_model.view.nodes[i];
        node->frozen = true;
        node->node.timer = tf_model.view.now + 12300 * (i + 1);
        if (node->id == tf_model.view.leader) {
            continue;
        }
        struct top_held *held = &details->held[details->held_count++];
        *held = (struct top_held){
            .node = node->id,
            .message = {.id = 7 + i, .peer = tf_model.view.leader, .type = RAFT_MESSAGE_APPEND}};
        snprintf(held->message.text, sizeof held->message.text,
                 "append from n%u: term 7, 1 after 48213^7, commit 48213", tf_model.view.leader);
        held->message.raft = tf_append(false);
    }
}

/* The live checks hold. */
static inline void tf_checks(void)
{
    tf_model.has_checks = true;
    for (uint32_t i = 0; i < RAFT_LIVE_COUNT; i++) {
        tf_model.checks[i].state = RAFT_LIVE_OK;
        tf_model.checks[i].judged = 1000 + i;
    }
}

static inline void tf_cut(raft_id from, raft_id to, uint64_t id)
{
    struct raft_fault *fault = &tf_model.view.faults.list[id - 1];
    tf_model.view.faults.used |= UINT64_C(1) << (id - 1);
    fault->id = id;
    fault->since = tf_seq;
    snprintf(fault->kind, sizeof fault->kind, "cut");
    snprintf(fault->target, sizeof fault->target, "n%u-n%u", from, to);
    tf_model.view.health = RAFT_HEALTH_DEGRADED;
    fault->row[from - 1] |= UINT64_C(1) << (to - 1);
    fault->row[to - 1] |= UINT64_C(1) << (from - 1);
}

static inline void tf_kill(raft_id id)
{
    struct raft_view_node *node = tf_node(id);
    node->process = RAFT_SHM_PROCESS_DOWN;
    node->service.exit_signal = 9;
    node->service.exit_asked = 1;
    node->service.desired_up = 0;
    node->service.ended = TF_NOW - 5 * TF_SECOND;
    tf_model.view.up--;
    tf_event((struct raft_shm_event){.type = RAFT_SHM_EVENT_COMMAND}, 5, "kill n5");
    tf_event((struct raft_shm_event){.type = RAFT_SHM_EVENT_PROCESS,
                                     .node = id,
                                     .process.state = RAFT_SHM_PROCESS_DOWN,
                                     .process.exit_signal = 9},
             5, "exited, signal 9, up 3m12");
}

/* The node has heard no leader for 9 seconds, and no majority would vote for it. */
static inline void tf_lose_leader(raft_id id)
{
    struct raft_view_node *node = tf_node(id);
    node->node.role = RAFT_ROLE_CANDIDATE;
    node->node.substate = RAFT_SUBSTATE_PRE_VOTE;
    node->node.leader = 0;
    node->node.commit = 47790;
    node->node.applied = 47790;
    node->node.last = 47790;
    node->lag = 423;
    node->heartbeat_age_ms = 9041;
    node->overdue = true;
    tf_event((struct raft_shm_event){.type = RAFT_SHM_EVENT_SUBSTATE,
                                     .node = id,
                                     .substate.state = RAFT_SUBSTATE_PRE_VOTE,
                                     .substate.role = RAFT_ROLE_CANDIDATE},
             8, "pre_vote (candidate, term 7)");
}

/* n4 is cut from n3 and n5 and cannot win an election; n5 is killed. */
static inline void tf_trouble(void)
{
    tf_event((struct raft_shm_event){.type = RAFT_SHM_EVENT_COMMAND}, 9, "partition cut n4-n3,n5");
    tf_cut(3, 4, 1);
    tf_cut(4, 5, 2);
    tf_model.timeline.reading.cuts = (struct raft_cuts){{3, 4, 5}, {2, 5, 2}};
    tf_lose_leader(4);
    tf_event((struct raft_shm_event){.type = RAFT_SHM_EVENT_TRACE,
                                     .node = 4,
                                     .trace.code = RAFT_TRACE_VOTE_DENIED},
             8, "pre-vote denied by n1");
    tf_kill(5);
    tf_node(5)->lag = 559;
    tf_node(5)->node.commit = 47655;
    tf_node(1)->process = RAFT_SHM_PROCESS_PAUSED;
    tf_event((struct raft_shm_event){.type = RAFT_SHM_EVENT_PROCESS,
                                     .node = 1,
                                     .process.state = RAFT_SHM_PROCESS_PAUSED},
             3, "paused");
}

/* Like raft_view_judge(), but keeps what a test has set. */
static inline void tf_update(void)
{
    struct raft_view *view = &tf_model.view;
    view->voters_up = 0;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        view->voters_up += view->nodes[i].process == RAFT_SHM_PROCESS_UP ? 1 : 0;
    }
    view->has_quorum = raft_view_would_have_quorum(view, &view->config);
    view->seq = tf_seq;
    top_model_update(&tf_model, TF_NOW);
}

/* Presses a key; returns the request. */
static inline struct top_request tf_press(uint32_t key)
{
    static struct top_request request;
    top_input(&tf_model, key, &request);
    return request;
}

static inline void tf_type(const char *text)
{
    for (; *text; text++) {
        (void)tf_press((unsigned char)*text);
    }
}

static inline void expect_run(uint32_t key, const char *command)
{
    struct top_request request = tf_press(key);
    assert_int_equal(request.want, TOP_WANT_RUN);
    assert_string_equal(request.text, command);
}

static inline void expect_nothing(uint32_t key)
{
    assert_int_equal(tf_press(key).want, TOP_WANT_NOTHING);
}

/* Returns the frame as text; the caller frees it. */
static inline char *tf_draw(int width, int height)
{
    char *text = nullptr;
    size_t bytes = 0;
    FILE *file = open_memstream(&text, &bytes);
    assert_non_null(file);
    tf_model.screen_width = width;
    tf_model.screen_height = height;
    top_view_draw(&tf_model, &tf_frame, width, height);
    top_frame_print(&tf_frame, file);
    fclose(file);
    return text;
}

static inline void tf_expect(int width, int height, const char *words, bool is_shown)
{
    char *text = tf_draw(width, height);
    if ((strstr(text, words) != nullptr) != is_shown) {
        fail_msg("\"%s\" is %s in\n%s", words, is_shown ? "missing" : "there", text);
    }
    free(text);
}

/* The same while the newest election is chosen with the key e. */
static inline void tf_expect_votes(int width, int height, const char *words, bool is_shown)
{
    tf_type("e");
    tf_expect(width, height, words, is_shown);
    tf_model.shown_term = 0;
}

/* Compares the result of tf_draw() with golden/NAME.txt, and frees it. */
static inline void tf_compare(const char *name, char *drawn)
{
    char path[1024];
    snprintf(path, sizeof path, "%s/tests/unit/cmd/raftctl/watch/top/golden/%s.txt", CHECKOUT,
             name);
    if (getenv("PICTURES")) {
        top_picture_write(&tf_frame, getenv("PICTURES"), name);
    }
    FILE *file = fopen(path, getenv("UPDATE") ? "w+" : "r");
    if (!file) {
        fail_msg("cannot open %s; UPDATE=1 makes it", path);
    }
    if (getenv("UPDATE")) {
        fputs(drawn, file);
        rewind(file);
    }
    char *golden = calloc(1, 1 << 16);
    assert_non_null(golden);
    size_t got = fread(golden, 1, (1 << 16) - 1, file);
    golden[got] = '\0';
    fclose(file);
    if (strcmp(drawn, golden) != 0) {
        print_message("-- %s expected\n%s-- drawn\n%s", path, golden, drawn);
    }
    assert_string_equal(drawn, golden);
    free(golden);
    free(drawn);
}

static inline void tf_golden(const char *name, int width, int height)
{
    tf_logs(width, height);
    tf_compare(name, tf_draw(width, height));
}

/* Returns a letter for the state of a node in a column of the roles; age 0 is the newest. */
static inline char tf_role_letter(raft_id id, uint32_t age)
{
    return " .szxpclL"[top_pane_role_at(&tf_model, id, age, TOP_RATES_MS * TF_MS)];
}

#endif
