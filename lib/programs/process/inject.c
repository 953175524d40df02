/* SPDX-License-Identifier: MIT
 *
 * Prepares a traced program after execve(); begin with raft_inject() at the end. It maps memory in
 * the program and copies the code of inside.c there. Then it changes the symbols of the vDSO, the
 * kernel's library for reading the clock, so that they point to that code.
 */
#include "process/inject.h"

#include <elf.h>
#include <string.h>
#include <sys/auxv.h>
#include <sys/mman.h>
#include <sys/syscall.h>

#include "process/calls.h"

enum { WORD = sizeof(uint64_t), ERRNO_MAX = 4095 };
enum { GO_HEADER_BYTES = 4096 };

static uint64_t read_word(const struct raft_tracee *thread, uintptr_t from)
{
    uint64_t word = 0;
    raft_tracee_read(thread, from, &word, sizeof word);
    return word;
}

/* Searches the auxiliary vector, which follows argc, argv and the environment on the stack of a new
 * program. Returns the address of the entry, or 0. Its value is the next word. */
static uintptr_t find_auxiliary(const struct raft_tracee *thread, uintptr_t stack, uint64_t wanted)
{
    uintptr_t at = stack + WORD * (read_word(thread, stack) + 2); /* after argc, argv, nullptr */
    uint64_t type;
    while (read_word(thread, at) != 0) { /* skips the environment */
        at += WORD;
    }

    for (at += WORD; (type = read_word(thread, at)) != AT_NULL; at += 2 * WORD) {
        if (type == wanted) {
            return at;
        }
    }
    return 0;
}

/* Makes the traced program map memory for our code and, behind it, writable data. entry: the
 * program's entry point, which is overwritten for a moment. Returns the address, or 0. */
static uintptr_t map_memory(struct raft_tracee *thread, uintptr_t entry, size_t bytes)
{
    const unsigned long long map[] = {
        0, bytes, PROT_READ | PROT_EXEC, MAP_PRIVATE | MAP_ANONYMOUS, (unsigned long long)-1, 0};
    uint64_t original;
    if (!raft_tracee_read(thread, entry, &original, sizeof original)) {
        return 0;
    }

    uint64_t patched = original; /* a syscall instruction, for one call */
    memcpy(&patched, RAFT_PROCESSOR_CALL, RAFT_TRACEE_CALL_BYTES);
    raft_tracee_force(thread, entry, &patched, sizeof patched);
    long page = raft_tracee_call(thread, entry, SYS_mmap, map);
    raft_tracee_force(thread, entry, &original, sizeof original);
    if (page >= -ERRNO_MAX && page <= 0) { /* mmap has returned -errno */
        return 0;
    }

    /* Makes the part from the clock on writable; the start of the page serves for this call. */
    const unsigned long long protect[6] = {(unsigned long long)page + RAFT_INSIDE_CLOCK,
                                           bytes - RAFT_INSIDE_CLOCK, PROT_READ | PROT_WRITE};
    raft_tracee_force(thread, (uintptr_t)page, RAFT_PROCESSOR_CALL, RAFT_TRACEE_CALL_BYTES);
    bool is_writable = raft_tracee_call(thread, (uintptr_t)page, SYS_mprotect, protect) == 0;
    return is_writable ? (uintptr_t)page : 0;
}

/* The symbol table of the vDSO. The traced program has the same vDSO as this process. */
struct symbols {
    const char *image;
    const Elf64_Sym *first;
    const char *names; /* they follow the symbols */
};

static bool find_symbols(struct symbols *symbols)
{
    const char *image = (const char *)getauxval(AT_SYSINFO_EHDR);
    if (image == nullptr) {
        return false;
    }

    const Elf64_Ehdr *header = (const void *)image;
    const Elf64_Phdr *part = (const void *)(image + header->e_phoff);
    for (int i = 0; i < header->e_phnum; i++) {
        const Elf64_Dyn *entry = (const void *)(image + part[i].p_offset);
        for (; part[i].p_type == PT_DYNAMIC && entry->d_tag != DT_NULL; entry++) {
            if (entry->d_tag == DT_SYMTAB) {
                symbols->first = (const void *)(image + entry->d_un.d_ptr);
            } else if (entry->d_tag == DT_STRTAB) {
                symbols->names = image + entry->d_un.d_ptr;
            }
        }
    }

    symbols->image = image;
    return symbols->first != nullptr && symbols->names != nullptr;
}

/* Redirects a symbol to the offset `function` in our code. False: it cannot be changed. */
static bool redirect(const struct raft_tracee *thread, const struct symbols *symbols,
                     const Elf64_Sym *symbol, size_t function)
{
    uintptr_t code = thread->page + RAFT_INSIDE_CODE + function;
    uint64_t value = code - thread->vdso;
    uintptr_t at = thread->vdso + (uintptr_t)((const char *)&symbol->st_value - symbols->image);
    return raft_tracee_force(thread, at, &value, sizeof value) && read_word(thread, at) == value;
}

/* Redirects all functions that read a clock. *kernel gets the original clock_gettime. */
static bool redirect_all(const struct raft_tracee *thread, const struct raft_inside_code *code,
                         uint64_t *kernel)
{
    struct symbols symbols = {.first = nullptr};
    bool is_redirected = thread->vdso != 0 && find_symbols(&symbols);
    for (const Elf64_Sym *symbol = symbols.first;
         is_redirected && (const char *)(symbol + 1) <= symbols.names; symbol++) {
        const char *name = symbols.names + symbol->st_name;
        if (strncmp(name, RAFT_PROCESSOR_VDSO_PREFIX, strlen(RAFT_PROCESSOR_VDSO_PREFIX)) == 0) {
            name += strlen(RAFT_PROCESSOR_VDSO_PREFIX);
        }

        if (strcmp(name, "clock_gettime") == 0) {
            *kernel = thread->vdso + symbol->st_value;
            is_redirected = redirect(thread, &symbols, symbol, code->clock_gettime);
        } else if (strcmp(name, "gettimeofday") == 0) {
            is_redirected = redirect(thread, &symbols, symbol, code->gettimeofday);
        } else if (strcmp(name, "time") == 0) {
            is_redirected = redirect(thread, &symbols, symbol, code->time);
        }
    }
    return is_redirected && *kernel != 0;
}

static uint64_t read_auxiliary(const struct raft_tracee *thread, uintptr_t stack, uint64_t type)
{
    return read_word(thread, find_auxiliary(thread, stack, type) + WORD);
}

/* Go's linker puts a note with the build id into the block that holds the program headers. */
static bool has_note_of_go(const struct raft_tracee *thread, uintptr_t stack)
{
    static const char note[] = "\4\0\0\0Go\0"; /* its type and name */
    char header[GO_HEADER_BYTES];
    uintptr_t start = read_auxiliary(thread, stack, AT_PHDR) / sizeof header * sizeof header;
    return raft_tracee_read(thread, start, header, sizeof header) &&
           memmem(header, sizeof header, note, sizeof note) != nullptr;
}

/* The "light" filter of system calls (calls.h) lets Go's waits pass, and knows them by an address
 * below 4 GiB. So any other program with code there gets the full filter. */
static void choose_filter(struct raft_tracee *thread, uintptr_t stack)
{
    if (read_auxiliary(thread, stack, AT_ENTRY) >> 32 != 0) {
        return;
    }

    thread->is_go = has_note_of_go(thread, stack);
    if (!thread->is_go) {
        raft_calls_add_filter(thread);
    }
}

void raft_inject(struct raft_tracee *thread, const struct raft_inside *clock, size_t timeouts,
                 bool is_light)
{
    const uint64_t ignore = AT_IGNORE;
    struct raft_inside copy = *clock;
    struct raft_inside_code code;
    struct raft_registers registers;
    if (!raft_tracee_step(thread)) { /* After execve() the stack is that of the new program. */
        return;
    }

    raft_tracee_get(thread, &registers);

    /* Our code runs only in a 64-bit program. Any other one keeps real time. */
    if (!raft_tracee_is_native(thread) || !raft_inside_code(&code)) {
        return;
    }

    uintptr_t vdso = find_auxiliary(thread, registers.stack, AT_SYSINFO_EHDR);
    thread->vdso = vdso != 0 ? read_word(thread, vdso + WORD) : 0;

    thread->page = map_memory(thread, registers.instruction,
                              RAFT_INSIDE_TIMEOUTS + timeouts * RAFT_INSIDE_TIMEOUT_BYTES);
    if (thread->page == 0) {
        return;
    }

    if (is_light) {
        choose_filter(thread, registers.stack);
    }

    raft_tracee_force(thread, thread->page + RAFT_INSIDE_CODE, code.bytes, code.size);

    copy.kernel = 0;
    if (!redirect_all(thread, &code, &copy.kernel) && vdso != 0) {
        /* Hides the vDSO: the program then reads the clock with system calls, which are traced. */
        raft_tracee_write(thread, vdso, &ignore, sizeof ignore);
    }

    raft_tracee_write(thread, thread->page + RAFT_INSIDE_CLOCK, &copy, sizeof copy);
}
