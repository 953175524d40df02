# SPDX-License-Identifier: MIT
"""Drives a browser through the pipe of its DevTools protocol.

A script that imports this module has the arguments ADDRESS BROWSER [OPTION..].
"""
import contextlib
import json
import os
import subprocess
import sys

orders_in, orders = os.pipe()
answers, answers_out = os.pipe()
unread = b""
page = {}


def order(method, **params):
    global unread
    session = {} if method.startswith(("Target.", "Browser.")) else page
    os.write(orders, json.dumps({"id": 1, "method": method, "params": params, **session}).encode() + b"\0")
    while True:
        while b"\0" not in unread:
            unread += os.read(answers, 65536) or sys.exit("the browser has ended")
        text, unread = unread.split(b"\0", 1)
        if "id" in json.loads(text):
            return json.loads(text)


@contextlib.contextmanager
def opened():
    """Starts the browser, and opens the address."""
    browser = subprocess.Popen(
        ["bash", "-c", 'exec "$@" 3<&0 4>&1 >&2 </dev/null', "-", *sys.argv[2:], "--remote-debugging-pipe"],
        stdin=orders_in, stdout=answers_out)
    os.close(answers_out)
    try:
        target = order("Target.createTarget", url=sys.argv[1])["result"]["targetId"]
        page["sessionId"] = order("Target.attachToTarget", targetId=target, flatten=True)["result"]["sessionId"]
        yield
    finally:
        order("Browser.close")
        browser.wait()


def evaluate(code):
    answer = order("Runtime.evaluate", expression=code, awaitPromise=True, returnByValue=True)
    return answer.get("result", {}).get("result", {}).get("value")


def wait_until(condition):
    print("waiting until", condition, flush=True)
    code = f"new Promise((done) => setTimeout(done, 100)).then(() => Boolean(({condition})))"
    while not evaluate(code):
        pass


def raftctl(*words):
    return subprocess.run([os.environ["RAFTCTL_BIN"], *words], check=True, stdout=subprocess.PIPE).stdout


def button(text):
    """Returns the code that finds a button, if it takes a click."""
    return (f"[...document.querySelectorAll('button')].find((one) => one.textContent === '{text}' && "
            "!one.disabled && one.ariaDisabled !== 'true')")
