/* SPDX-License-Identifier: MIT
 *
 * Plays story files and compares each with its new trace.
 *
 *   run_stories FILE ..            fails at the first difference
 *   UPDATE=1 run_stories FILE ..   rewrites the traces in the files
 */
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "story/play.h"

enum { STORY_BYTES_MAX = 4 * 1024 * 1024 };

static char *read_file(const char *path)
{
    FILE *file = fopen(path, "rb");
    if (file == nullptr) {
        return nullptr;
    }
    char *text = malloc(STORY_BYTES_MAX + 1);
    size_t bytes = text == nullptr ? 0 : fread(text, 1, STORY_BYTES_MAX, file);
    if (text != nullptr) {
        text[bytes] = '\0';
    }
    (void)fclose(file); /* A file that was only read has nothing to flush. */
    return text;
}

static bool write_file(const char *path, const char *text)
{
    FILE *file = fopen(path, "wb");
    if (file == nullptr) {
        return false;
    }
    bool good = fputs(text, file) >= 0;
    return fclose(file) == 0 && good;
}

/* Prints the first line that differs. */
static void print_difference(const char *path, const char *expected, const char *real)
{
    unsigned line = 1;
    while (*expected != '\0' && *expected == *real) {
        line += *expected == '\n' ? 1 : 0;
        expected++;
        real++;
    }
    while (line > 1 && expected[-1] != '\n') {
        expected--;
        real--;
    }
    fprintf(stderr, "%s:%u: the trace differs\n  expected: %.*s\n  real:     %.*s\n", path, line,
            (int)strcspn(expected, "\n"), expected, (int)strcspn(real, "\n"), real);
}

static bool play(const char *path)
{
    char message[400] = "";
    char *real = nullptr;
    size_t bytes = 0;
    char *text = read_file(path);
    FILE *out = open_memstream(&real, &bytes);
    if (text == nullptr || out == nullptr) {
        fprintf(stderr, "%s: cannot be read\n", path);
        free(text);
        return false;
    }
    bool good = raft_story_play(text, out, message, sizeof message);
    (void)fclose(out); /* A memory stream cannot fail to close. */
    if (!good) {
        fprintf(stderr, "%s:%s\nthe story so far:\n%s", path, message, real);
    } else if (getenv("UPDATE") != nullptr) {
        good = write_file(path, real);
    } else if (strcmp(text, real) != 0) {
        print_difference(path, text, real);
        good = false;
    }
    free(text);
    free(real);
    return good;
}

int main(int argc, char **argv)
{
    int failed = argc < 2;
    for (int i = 1; i < argc; i++) {
        failed += !play(argv[i]);
    }
    return failed > 0;
}
