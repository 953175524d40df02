/* SPDX-License-Identifier: MIT
 *
 * What a spreadsheet gets for each kind of value.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "output/csv.h"

static void text_stays_text_and_unknown_is_empty(void **state)
{
    static const char *const columns[] = {"plain",  "list", "formula", "blank",
                                          "number", "null", "missing"};
    char *text = nullptr;
    size_t bytes = 0;
    (void)state;

    struct raft_json *row = raft_json_object();
    raft_json_add_string(row, "plain", "n1");
    raft_json_add_string(row, "list", "a,\"b\"");
    raft_json_add_string(row, "formula", "=1+1");
    raft_json_add_string(row, "blank", " @x");
    raft_json_add_number(row, "number", -1.5);
    raft_json_add_null(row, "null");

    FILE *file = open_memstream(&text, &bytes);
    assert_non_null(file);
    csv_write_row(file, columns, sizeof columns / sizeof columns[0], row);
    assert_int_equal(fclose(file), 0);
    assert_string_equal(text, "n1,\"a,\"\"b\"\"\",\"'=1+1\",\"' @x\",-1.5,,\n");

    free(text);
    raft_json_free(&row);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(text_stays_text_and_unknown_is_empty)};
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
