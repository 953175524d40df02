/* SPDX-License-Identifier: MIT
 *
 * Emulates Linux's asynchronous I/O: io_submit(2) and its relatives.
 *
 * io_submit() stores a request, and usually completes it at once with the matching synchronous
 * call. On a slow disk (disk.c), a write or a sync stays pending until the driver ends its access,
 * so a crash before then loses it. A completed request signals its eventfd, and stays in the list
 * until io_getevents() has reported it.
 */
#include <fcntl.h>
#include <linux/aio_abi.h>
#include <sys/uio.h>

#include "shim.h"

enum { CONTEXTS = 1024, REQUESTS = 4096, KEPT_PARTS = 8, RING_HEADER_BYTES = 32 };

/* The id of a context is the address of a ring, which libraries may read. Its header lacks the
 * kernel's magic number, so they call io_getevents() instead. */
struct shim_context {
    alignas(long) char ring[RING_HEADER_BYTES];
    bool is_used;
};

/* The program may reuse its iocb and its list of buffers when io_submit() has returned. */
struct shim_request {
    const struct shim_context *context;
    struct iocb iocb;
    struct iovec parts[KEPT_PARTS];
    struct io_event event;
    uint64_t access; /* that it waits for; 0 = it has completed */
    bool is_made;    /* event.res has its result */
};

struct shim_call {
    long number;
    union shim_word a[6];
};

static struct shim_context contexts[CONTEXTS];
static struct shim_request requests[REQUESTS]; /* the oldest first */
static struct shim_request *requests_end = requests;

static struct shim_context *find_context(const void *id)
{
    size_t index = ((uintptr_t)id - (uintptr_t)contexts) / sizeof *contexts;
    return index < CONTEXTS && id == &contexts[index] && contexts[index].is_used ? &contexts[index]
                                                                                 : nullptr;
}

static long create_context(int events, aio_context_t *id)
{
    if (events <= 0 || *id != 0) {
        return -EINVAL;
    }

    for (struct shim_context *context = contexts; context < contexts + CONTEXTS; context++) {
        if (!context->is_used) {
            context->is_used = true;
            *id = (aio_context_t)context;
            return 0;
        }
    }
    end_at_limit(CONTEXTS, "contexts for asynchronous I/O");
}

static bool is_read(const struct iocb *iocb)
{
    return iocb->aio_lio_opcode == IOCB_CMD_PREAD || iocb->aio_lio_opcode == IOCB_CMD_PREADV;
}

static bool is_sync(const struct iocb *iocb)
{
    return iocb->aio_lio_opcode == IOCB_CMD_FSYNC || iocb->aio_lio_opcode == IOCB_CMD_FDSYNC;
}

static bool has_parts(const struct iocb *iocb)
{
    return iocb->aio_lio_opcode == IOCB_CMD_PREADV || iocb->aio_lio_opcode == IOCB_CMD_PWRITEV;
}

/* Returns the synchronous call that has the effect of a request. */
static struct shim_call translate(const struct iocb *iocb, const struct iovec *parts)
{
    long transfer = is_read(iocb) ? SYS_preadv2 : SYS_pwritev2;
    long count = has_parts(iocb) ? (long)iocb->aio_nbytes : 1;
    return (struct shim_call){is_sync(iocb) ? SYS_fsync : transfer,
                              {{iocb->aio_fildes},
                               {(long)parts},
                               {count},
                               {iocb->aio_offset},
                               {0},
                               {iocb->aio_rw_flags}}};
}

static void make_request(struct shim_request *request, const struct iovec *parts)
{
    if (request->is_made) {
        return;
    }

    const struct shim_call call = translate(&request->iocb, parts);
    request->event.res = make_disk_call(call.number, call.a, request->access);
    request->is_made = true;
}

/* Linux copies the data of a buffered write before io_submit() returns, so a later sync covers it
 * even if its completion has not been reported. */
void make_buffered_writes(void)
{
    for (struct shim_request *request = requests; request < requests_end; request++) {
        if (request->is_made || is_sync(&request->iocb)) {
            continue;
        }

        const struct shim_call call = translate(&request->iocb, request->parts);
        if (!is_durable_call(call.number, call.a)) {
            make_request(request, request->parts);
        }
    }
}

static void complete(struct shim_request *request)
{
    make_request(request, request->parts);
    request->access = 0;

    if ((request->iocb.aio_flags & IOCB_FLAG_RESFD) != 0) {
        signal_eventfd((int)request->iocb.aio_resfd);
    }
    wake_file_waiters();
}

void complete_requests(void)
{
    for (struct shim_request *request = requests; request < requests_end; request++) {
        if (request->access != 0 && has_access_ended(request->access)) {
            complete(request);
        }
    }
}

/* Returns the error with which io_submit() refuses a request, or 0. */
static long check_request(const struct iocb *iocb)
{
    if (REAL(fcntl, iocb->aio_fildes, F_GETFD) < 0) {
        return -EBADF;
    }
    if (iocb->aio_lio_opcode > IOCB_CMD_FDSYNC && !has_parts(iocb)) {
        return deny(EINVAL, "this operation of io_submit()", false);
    }
    if (!is_sync(iocb) && iocb->aio_offset < 0) {
        return -EINVAL;
    }

    /* tmpfs, which usually has the node's folder, lacks this flag. */
    if ((iocb->aio_rw_flags & RWF_NOWAIT) != 0) {
        return -EOPNOTSUPP;
    }
    return requests_end == requests + REQUESTS ? -EAGAIN : 0;
}

static void add_request(const struct shim_context *context, const struct iocb *iocb)
{
    struct shim_request *request = requests_end++;
    *request =
        (struct shim_request){context, *iocb, .event = {iocb->aio_data, (uintptr_t)iocb, 0, 0}};

    const union shim_word buffer = {(long)iocb->aio_buf};
    const struct iovec *parts = has_parts(iocb) ? buffer.p : request->parts;
    if (!has_parts(iocb)) {
        request->parts[0] = (struct iovec){buffer.p, iocb->aio_nbytes};
    } else if (iocb->aio_nbytes <= KEPT_PARTS) {
        copy_out(request->parts, buffer.p, iocb->aio_nbytes * sizeof *request->parts);
    } else { /* The list is too long to keep, so only the completion can wait. */
        make_request(request, parts);
    }

    if (is_sync(iocb)) {
        make_buffered_writes();
    }
    if (!is_read(iocb)) {
        const struct shim_call call = translate(iocb, parts);
        request->access = begin_access(call.number, call.a);
        channel->has_written |= !is_sync(iocb);
    }
    if (request->access == 0) {
        complete(request);
    }
}

static long submit(const struct shim_context *context, long count, struct iocb *const *list)
{
    stop_template();
    channel->has_async_io = true;

    for (long i = 0; i < count; i++) {
        long error = check_request(list[i]);
        if (error != 0) {
            return i > 0 ? i : error;
        }
        add_request(context, list[i]);
    }
    return count < 0 ? -EINVAL : count;
}

static long count_requests(const struct shim_context *context, bool is_complete)
{
    long count = 0;
    for (const struct shim_request *request = requests; request < requests_end; request++) {
        if (request->context == context && (request->access == 0) == is_complete) {
            count++;
        }
    }
    return count;
}

/* Removes at most `most` completed requests, and returns their number. `to` may be nullptr. */
static long take_events(const struct shim_context *context, struct io_event *to, long most)
{
    struct shim_request *kept = requests;
    long count = 0;
    for (const struct shim_request *request = requests; request < requests_end; request++) {
        if (request->context != context || request->access != 0 || count == most) {
            *kept++ = *request;
            continue;
        }

        if (to != nullptr) {
            to[count] = request->event;
        }
        count++;
    }

    requests_end = kept;
    return count;
}

/* The arguments are: context, least count, most count, events, timeout. */
static long await_events(const struct shim_context *context, const union shim_word *a)
{
    long deadline = deadline_of(a[4].p, false, 0);
    if (a[1].n < 0 || a[1].n > a[2].n) {
        return -EINVAL;
    }

    while (context->is_used && count_requests(context, true) < a[1].n && now < deadline) {
        if (!await_files(deadline)) {
            return -EINTR;
        }
    }

    long count = take_events(context, a[3].p, a[2].n);
    return count > 0 ? count : note_empty_poll(0);
}

/* As on Linux, it waits for the pending requests. */
static long destroy_context(struct shim_context *context)
{
    while (count_requests(context, false) > 0) {
        await_files(NEVER);
    }

    take_events(context, nullptr, REQUESTS);
    context->is_used = false;
    wake_file_waiters();
    return 0;
}

/* A pending request must reach its file while its descriptor still names that file. */
static long release_descriptor(int fd)
{
    for (struct shim_request *request = requests; request < requests_end; request++) {
        if ((int)request->iocb.aio_fildes == fd) {
            make_request(request, request->parts);
        }
    }
    return NOT_OURS;
}

long aio_call(long number, const union shim_word *a)
{
    struct shim_context *context = find_context(a[0].p);
    switch (number) {
    case SYS_io_setup: return create_context(a[0].i, a[1].p);
    case SYS_io_submit: return context != nullptr ? submit(context, a[1].n, a[2].p) : -EINVAL;
    case SYS_io_getevents:
    case SYS_io_pgetevents: return context != nullptr ? await_events(context, a) : -EINVAL;
    case SYS_io_destroy: return context != nullptr ? destroy_context(context) : -EINVAL;
    case SYS_io_cancel: return -EINVAL; /* Linux cannot cancel reads and writes either. */
    case SYS_close: return release_descriptor(a[0].fd);
    case SYS_dup2:
    case SYS_dup3: return release_descriptor(a[1].fd);
    default: return NOT_OURS;
    }
}
