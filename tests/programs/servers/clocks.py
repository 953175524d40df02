# SPDX-License-Identifier: MIT
"""clocks.py serve PORT: an HTTP server that responds with its monotonic clock and its date, in seconds.
It writes the files `slept` and `expired` when a sleep and a timerfd reach the date of its start plus half an hour.

clocks.py speed ADDRESS RATE: fails unless both clocks of the server can have run at this rate.
clocks.py ahead ADDRESS SECONDS: fails unless its date is this far ahead of ours.
Both allow for the time that their requests take, so they work on a busy machine.
"""
import ctypes
import http.client
import http.server
import os
import sys
import threading
import time

ABSOLUTE = 1  # TIMER_ABSTIME and TFD_TIMER_ABSTIME
SLACK = 0.25  # for the delay with which a node's clock takes a change, in seconds


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(f"{time.monotonic()} {time.time()}".encode())


def sleep_until(libc, date):
    libc.clock_nanosleep(time.CLOCK_REALTIME, ABSOLUTE, (ctypes.c_long * 2)(date, 0), None)
    open("slept", "w").close()


def await_timer(timer):
    os.read(timer, 8)
    open("expired", "w").close()


def serve(port):
    libc, date = ctypes.CDLL(None), int(time.time()) + 1800
    timer = libc.timerfd_create(time.CLOCK_REALTIME, 0)
    libc.timerfd_settime(timer, ABSOLUTE, (ctypes.c_long * 4)(0, 0, date, 0), None)
    threading.Thread(target=sleep_until, args=(libc, date), daemon=True).start()
    threading.Thread(target=await_timer, args=(timer,), daemon=True).start()
    http.server.HTTPServer(("127.0.0.1", port), Handler).serve_forever()


def ask(address):
    """Returns our date before and after a request, and the server's two clocks."""
    connection = http.client.HTTPConnection(address.removeprefix("http://"))
    before = time.time()
    connection.request("GET", "/")
    clocks = [float(word) for word in connection.getresponse().read().split()]
    return before, time.time(), clocks


def check_speed(address, rate):
    first = ask(address)
    time.sleep(1)
    second = ask(address)
    least, most = (second[0] - first[1]) * rate, (second[1] - first[0]) * rate
    for earlier, later in zip(first[2], second[2]):
        assert least - SLACK <= later - earlier <= most + SLACK, f"{later - earlier} s passed, not {least} to {most}"


def check_date(address, ahead):
    before, after, (_, date) = ask(address)
    assert before - SLACK <= date - ahead <= after + SLACK, f"the date is {date - after} s ahead"


if sys.argv[1] == "serve":
    serve(int(sys.argv[2]))
else:
    {"speed": check_speed, "ahead": check_date}[sys.argv[1]](sys.argv[2], float(sys.argv[3]))
