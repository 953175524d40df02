/* SPDX-License-Identifier: MIT
 *
 * Converts bytes of a terminal to keys and pasted text.
 */
#include "top/edit.h"
#include "unit/cmd/raftctl/watch/top/top_fixture.h"

static struct top_keyboard keyboard;

/* Appends a key: a character, the name of another key, or pasted text in braces. */
static void add_key(uint32_t key, char *keys, size_t room)
{
    static const char *const names[] = {"up",  "down",    "left",      "right", "home",
                                        "end", "page up", "page down", "delete"};
    size_t used = strlen(keys);
    const struct top_paste *paste = &keyboard.paste;
    if (key == TOP_KEY_PASTE && paste->lines > 1) {
        snprintf(keys + used, room - used, "{%s+%u}", paste->text, paste->lines - 1);
    } else if (key == TOP_KEY_PASTE) {
        snprintf(keys + used, room - used, "{%s}", paste->text);
    } else if (key == TOP_KEY_MOUSE) {
        const struct top_mouse *mouse = &keyboard.mouse;
        snprintf(keys + used, room - used, "<button %u at %d,%d>", mouse->button, mouse->x,
                 mouse->y);
    } else if (key >= TOP_KEY_ALT) {
        snprintf(keys + used, room - used, "<alt %c>", (int)(key - TOP_KEY_ALT));
    } else if (key >= TOP_KEY_UP) {
        assert_true(key - TOP_KEY_UP < sizeof names / sizeof names[0]);
        snprintf(keys + used, room - used, "<%s>", names[key - TOP_KEY_UP]);
    } else if (key < ' ' || key == 127) {
        snprintf(keys + used, room - used, "<%u>", key);
    } else {
        struct top_edit edit = {0};
        top_edit_key(&edit, key);
        snprintf(keys + used, room - used, "%s", edit.text);
    }
}

/* Sends the bytes at once. */
static void send_bytes(const char *bytes, size_t count, bool is_line, char *keys, size_t room)
{
    uint32_t key = 0;
    top_keyboard_feed(&keyboard, (const uint8_t *)bytes, count);
    while (top_keyboard_next(&keyboard, is_line, &key)) {
        add_key(key, keys, room);
    }
}

static void wait_long(char *keys, size_t room)
{
    uint32_t key = 0;
    while (top_keyboard_patience_ms(&keyboard) > 0) {
        if (top_keyboard_quiet(&keyboard, &key)) {
            add_key(key, keys, room);
        }
    }
}

/* Sends the bytes at once, and then in two pieces with every possible cut. */
static void expect_keys(const char *bytes, size_t count, const char *wanted)
{
    for (size_t cut = 0; cut < count; cut++) {
        char keys[256] = "";
        memset(&keyboard, 0, sizeof keyboard);
        send_bytes(bytes, cut, false, keys, sizeof keys);
        send_bytes(bytes + cut, count - cut, false, keys, sizeof keys);
        wait_long(keys, sizeof keys);
        assert_string_equal(keys, wanted);
    }
}

#define EXPECT_KEYS(bytes, wanted) expect_keys(bytes, sizeof bytes - 1, wanted)

static void test_characters(void **state)
{
    (void)state;
    EXPECT_KEYS("q", "q");
    EXPECT_KEYS("\303\274\342\202\254", "\303\274\342\202\254");
    EXPECT_KEYS("\xff\xfe\xc3q\xa0x", "qx"); /* not UTF-8 */
    EXPECT_KEYS("\r\t\177", "<13><9><127>");
}

static void test_named_keys(void **state)
{
    (void)state;
    EXPECT_KEYS("\033[A\033OB\033[1;5C\033[D", "<up><down><right><left>");
    EXPECT_KEYS("\033[H\033[4~\033[5;2~\033[6~\033[3~", "<home><end><page up><page down><delete>");
    EXPECT_KEYS("\033[1~\033[7~\033[8~\033[F\033[2~", "<home><home><end><end>");
    EXPECT_KEYS("\033Oq\033OM", "1<13>");               /* the keypad */
    EXPECT_KEYS("\033[P", "<delete>");                  /* st */
    EXPECT_KEYS("\033[3\r~\033\033[A", "<delete><up>"); /* stray control characters */
}

/* The j after each sequence must be recognized as a key. */
static void test_unknown_sequences_do_nothing(void **state)
{
    (void)state;
    EXPECT_KEYS("\033[1;2Rj", "j");                        /* Shift-F3 */
    EXPECT_KEYS("\033[24;80Rj", "j");                      /* the position of the cursor */
    EXPECT_KEYS("\033[?2004;2$yj", "j");                   /* the state of a mode */
    EXPECT_KEYS("\033[?62;22cj", "j");                     /* the type of the terminal */
    EXPECT_KEYS("\033[I\033[Oj", "j");                     /* focus reports */
    EXPECT_KEYS("\033]j", "j");                            /* Alt+] */
    EXPECT_KEYS("\033[Zj", "j");                           /* Shift-Tab */
    EXPECT_KEYS("\033[97;5uj", "j");                       /* Ctrl-a in kitty's protocol */
    EXPECT_KEYS("\033[<0;12;3mj", "j");                    /* a button of the mouse is released */
    EXPECT_KEYS("\033[<0;12Mj\033[<0;1;2;3Mj", "jj");      /* not a report of it */
    EXPECT_KEYS("\033[<0<;1;2Mj\033O<Aj", "jj");           /* '<' in a wrong place */
    EXPECT_KEYS("\033[M xXj", "j");                        /* the mouse in X10's protocol */
    EXPECT_KEYS("\033[M \303\205\303\206j", "j");          /* far to the right, mode 1005 */
    EXPECT_KEYS("\033[[Aj", "j");                          /* F1 on Linux's console */
    EXPECT_KEYS("\033OPj", "j");                           /* F1 elsewhere */
    EXPECT_KEYS("\033]11;rgb:1e1e/1e1e/1e1e\033\\j", "j"); /* the background */
    EXPECT_KEYS("\033]11;rgb:1e1e/1e1e/1e1e\007j", "j");   /* the same, ended by BEL */
    EXPECT_KEYS("\033\\j", "j");                           /* only the end of a string */
    EXPECT_KEYS("\033P>|XTerm(390)\033\\j", "j");          /* its version */
    EXPECT_KEYS("\033_Gi=1;OK\033\\\033^x\033\\\033Xx\033\\j", "j"); /* APC, PM, SOS */
    EXPECT_KEYS("\302\23324;80Rj\302\2354\302\234j", "jj"); /* CSI, OSC and ST as one character */
    EXPECT_KEYS("\033[\003", "<3>");                        /* Ctrl-C ends the sequence */
}

static void test_mouse(void **state)
{
    (void)state;
    EXPECT_KEYS("\033[<0;12;3Mj", "<button 0 at 11,2>j");
    EXPECT_KEYS("\033[<65;200;70M", "<button 65 at 199,69>");
}

static void test_long_sequences(void **state)
{
    (void)state;
    char text[5000];
    char keys[64] = "";
    memset(text, 'X', sizeof text);
    memset(&keyboard, 0, sizeof keyboard);
    send_bytes("\033P", 2, false, keys, sizeof keys);
    for (int i = 0; i < 4; i++) {
        send_bytes(text, sizeof text, false, keys, sizeof keys);
    }
    send_bytes("\033\\j\033[", 5, false, keys, sizeof keys);
    memset(text, '7', sizeof text);
    send_bytes(text, sizeof text, false, keys, sizeof keys);
    send_bytes("Rk", 2, false, keys, sizeof keys);
    assert_string_equal(keys, "jk");
}

/* ESC alone is the Escape key; together with a character it is Alt and that key. */
static void test_escape_and_alt(void **state)
{
    (void)state;
    char keys[64] = "";
    memset(&keyboard, 0, sizeof keyboard);
    send_bytes("\033", 1, false, keys, sizeof keys);
    assert_string_equal(keys, "");
    assert_in_range(top_keyboard_patience_ms(&keyboard), 1, 50);
    wait_long(keys, sizeof keys);
    send_bytes("x", 1, false, keys, sizeof keys);
    assert_string_equal(keys, "<27>x");
    send_bytes("\033x\033\303\234\033\r", 7, false, keys, sizeof keys);
    wait_long(keys, sizeof keys);
    assert_string_equal(keys, "<27>x<alt x>");

    /* Alt+P looks like the start of a string, which must end before the user's next key. */
    send_bytes("\033P", 2, false, keys, sizeof keys);
    assert_in_range(top_keyboard_patience_ms(&keyboard), 1, 50);
}

/* ESC and a key at once may also be Escape and a key that was typed during a slow redraw. */
static void test_alt_acts_on_a_page_only(void **state)
{
    (void)state;
    tf_begin(3);
    tf_update();
    assert_int_equal(tf_press(TOP_KEY_ALT + 'l').want, TOP_WANT_NOTHING);
    (void)tf_press(TOP_KEY_ENTER);
    assert_int_equal(tf_press(TOP_KEY_ALT + 'x').want, TOP_WANT_NOTHING);
    assert_int_equal(tf_press(TOP_KEY_ALT + 'q').want, TOP_WANT_NOTHING);
    assert_int_equal(tf_model.mode, TOP_MODE_INSPECT);
    assert_int_equal(tf_press(TOP_KEY_ALT + 'l').want, TOP_WANT_LOGS);
    (void)tf_press(':');
    tf_type("put a");
    assert_int_equal(tf_press(TOP_KEY_ALT + 'f').want, TOP_WANT_NOTHING);
    assert_string_equal(tf_model.edit.text, "put a");
}

/* On a slow connection a sequence may arrive some time after its ESC. */
static void test_sequence_after_a_pause(void **state)
{
    (void)state;
    char keys[64] = "";
    memset(&keyboard, 0, sizeof keyboard);
    send_bytes("\033", 1, false, keys, sizeof keys);
    wait_long(keys, sizeof keys);
    send_bytes("[24;80R", 7, false, keys, sizeof keys);
    send_bytes("\033]11;X", 6, false, keys, sizeof keys);
    wait_long(keys, sizeof keys);
    send_bytes("X\033", 2, false, keys, sizeof keys);
    wait_long(keys, sizeof keys);
    send_bytes("\\j", 2, false, keys, sizeof keys);
    assert_string_equal(keys, "<27>j");
}

static void test_keys_after_escape_that_could_open_a_sequence(void **)
{
    static const char *const typed[] = {"[", "]", "O", "P", "[[]"};
    for (size_t i = 0; i < sizeof typed / sizeof typed[0]; i++) {
        char escape[64] = "";
        char keys[64] = "";
        keyboard = (struct top_keyboard){};
        send_bytes("\033", 1, false, escape, sizeof escape);
        wait_long(escape, sizeof escape);
        send_bytes(typed[i], strlen(typed[i]), false, keys, sizeof keys);
        assert_string_equal(escape, "<27>");
        assert_string_equal(keys, typed[i]);
    }
}

/* Alt+[ looks like the start of a sequence; an incomplete sequence must not block the keyboard. */
static void test_end_of_an_incomplete_sequence(void **state)
{
    (void)state;
    static const char *const begun[] = {"\033[", "\033]", "\033O", "\033P", "\033[M", "\033[3$"};
    for (size_t i = 0; i < sizeof begun / sizeof begun[0]; i++) {
        char keys[64] = "";
        memset(&keyboard, 0, sizeof keyboard);
        send_bytes(begun[i], strlen(begun[i]), false, keys, sizeof keys);
        wait_long(keys, sizeof keys);
        send_bytes("x", 1, false, keys, sizeof keys);
        assert_string_equal(keys, "x");
    }
    char keys[64] = "";
    send_bytes("\033]11;a\003", 7, false, keys, sizeof keys);
    assert_string_equal(keys, "<3>");
}

static void test_bracketed_paste(void **state)
{
    (void)state;
    EXPECT_KEYS("\033[200~put a b\033[201~j", "{put a b}j");
    EXPECT_KEYS("\033[200~\r\n put a b \r\rkill n1\nkill n2\r\n\033[201~", "{ put a b +2}");
    EXPECT_KEYS("\033[200~a\033[31mb\003c\td\033[20x\0z\033[201~", "{a[31mbc d[20xz}");
    EXPECT_KEYS("\033[200~\033[201~", "{}");
    EXPECT_KEYS("\033[200~a\n \n\033[201~", "{a}");
    EXPECT_KEYS("\033[201~j", "j");
    EXPECT_KEYS("\033[200~never closed", "{never closed}");
    char keys[64] = "";
    send_bytes("\033[200~a\033[201~X\r\033[201~j", 22, false, keys, sizeof keys);
    assert_string_equal(keys, "{aX}j"); /* a closing bracket in the text */
}

/* Without brackets, text that arrives faster than typing counts as pasted. */
static void test_fast_input_counts_as_pasted(void **state)
{
    (void)state;
    char keys[256] = "";
    memset(&keyboard, 0, sizeof keyboard);
    send_bytes("kill n1,n2\rki", 13, false, keys, sizeof keys);
    send_bytes("ll\r", 3, false, keys, sizeof keys);
    assert_string_equal(keys, "");
    wait_long(keys, sizeof keys);
    assert_string_equal(keys, "{kill n1,n2+1}");
    keys[0] = '\0';
    send_bytes("jjjjjjjjjjjj", 12, false, keys, sizeof keys); /* a key held down */
    send_bytes("XxQyHw1X", 8, false, keys, sizeof keys);      /* typed ahead */
    assert_string_equal(keys, "jjjjjjjjjjjjXxQyHw1X");
    keys[0] = '\0';
    send_bytes("put a b\r", 8, true, keys, sizeof keys);
    assert_string_equal(keys, "put a b<13>");
    keys[0] = '\0';
    send_bytes("put a b\rput c d\r", 16, true, keys, sizeof keys);
    wait_long(keys, sizeof keys);
    assert_string_equal(keys, "{put a b+1}");
    keys[0] = '\0';
    send_bytes("\033", 1, false, keys, sizeof keys);
    wait_long(keys, sizeof keys);
    send_bytes("Xkill n1\r", 9, false, keys, sizeof keys);
    wait_long(keys, sizeof keys);
    assert_string_equal(keys, "<27>{Xkill n1}");
}

static void paste(const char *text)
{
    char keys[2 * TOP_EDIT_BYTES] = "";
    memset(&keyboard, 0, sizeof keyboard);
    send_bytes("\033[200~", 6, false, keys, sizeof keys);
    send_bytes(text, strlen(text), false, keys, sizeof keys);
    wait_long(keys, sizeof keys);
    top_input_paste(&tf_model, &keyboard.paste);
}

static void test_paste_needs_a_line(void **state)
{
    (void)state;
    static const uint32_t opened[] = {'?', TOP_KEY_ENTER, 'c', 'Q'};
    tf_begin(3);
    tf_update();
    paste("q");
    assert_non_null(strstr(tf_model.notice, "ignored"));
    char *picture = tf_draw(80, 24);
    assert_non_null(strstr(picture, "pasted text was ignored"));
    free(picture);
    for (size_t i = 0; i < sizeof opened / sizeof opened[0]; i++) {
        (void)tf_press(opened[i]);
        enum top_mode mode = tf_model.mode;
        assert_int_not_equal(mode, TOP_MODE_NODES);
        paste("y\ry\r");
        assert_int_equal(tf_model.mode, mode);
        assert_non_null(strstr(tf_model.notice, "ignored"));
        (void)tf_press(TOP_KEY_ESCAPE);
        assert_string_equal(tf_model.notice, "");
    }
}

static void test_paste_into_a_line(void **state)
{
    (void)state;
    tf_begin(3);
    tf_update();
    (void)tf_press(':');
    tf_type("put ");
    paste("name Z\303\274rich\302\233\nkill n1\n");
    assert_string_equal(tf_model.edit.text, "put name Z\303\274rich");
    assert_non_null(strstr(tf_model.notice, "first of 2 lines"));
    struct top_request request = tf_press(TOP_KEY_ENTER);
    assert_int_equal(request.want, TOP_WANT_RUN);
    assert_string_equal(request.text, "put name Z\303\274rich");
    (void)tf_press('/');
    paste("election");
    assert_string_equal(tf_model.filter, "election");
    assert_string_equal(tf_model.notice, "");
    char text[2 * TOP_EDIT_BYTES];
    memset(text, 'x', sizeof text - 1);
    text[sizeof text - 1] = '\0';
    paste(text);
    assert_int_equal(tf_model.edit.length, TOP_EDIT_BYTES - 1);
    assert_non_null(strstr(tf_model.notice, "truncated"));
}

static void test_limit_of_typing_ahead(void **state)
{
    static const char *const rows[][2] = {{"XxQyHw1Xx", "{XxQyHw1Xx}"},
                                          {":kill n1,n2", ":{kill n1,n2}"},
                                          {"jkjk\033[Ajkjkj", "jkjk<up>jkjkj"}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char keys[64] = "";
        memset(&keyboard, 0, sizeof keyboard);
        send_bytes(rows[i][0], strlen(rows[i][0]), false, keys, sizeof keys);
        wait_long(keys, sizeof keys);
        assert_string_equal(keys, rows[i][1]);
    }
}

static void test_paste_tells_exactly_when_it_is_cut(void **state)
{
    char text[TOP_EDIT_BYTES + 1] = "";
    (void)state;
    tf_begin(3);
    for (size_t bytes = TOP_EDIT_BYTES - 1; bytes <= TOP_EDIT_BYTES; bytes++) {
        tf_type("\033:");
        memset(text, 'x', bytes);
        paste(text);
        assert_int_equal(tf_model.notice[0] != '\0', bytes == TOP_EDIT_BYTES);
    }
    tf_type("\b\b");
    paste("abc");
    assert_string_equal(tf_model.notice,
                        "pasted text was truncated: the line had room for 2 bytes");
    paste("\n");
    assert_string_equal(tf_model.notice, "the pasted text is blank");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_characters),
        cmocka_unit_test(test_named_keys),
        cmocka_unit_test(test_unknown_sequences_do_nothing),
        cmocka_unit_test(test_mouse),
        cmocka_unit_test(test_long_sequences),
        cmocka_unit_test(test_escape_and_alt),
        cmocka_unit_test(test_alt_acts_on_a_page_only),
        cmocka_unit_test(test_sequence_after_a_pause),
        cmocka_unit_test(test_keys_after_escape_that_could_open_a_sequence),
        cmocka_unit_test(test_end_of_an_incomplete_sequence),
        cmocka_unit_test(test_bracketed_paste),
        cmocka_unit_test(test_fast_input_counts_as_pasted),
        cmocka_unit_test(test_paste_needs_a_line),
        cmocka_unit_test(test_paste_into_a_line),
        cmocka_unit_test(test_limit_of_typing_ahead),
        cmocka_unit_test(test_paste_tells_exactly_when_it_is_cut),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
