#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# The libraries of clusters/testing under pytest and under bats --jobs.
# bats file_tags=cmd,needs:parallel,needs:pytest
load ../cli.bash
load ../helpers.bash

@test "the example tests pass side by side" {
  run -0 as_user RAFTCTL_TEST_TIMEOUT=60 "$BATS_ROOT/bin/bats" --tap --jobs 2 --no-parallelize-across-files "$testing/example.bats"
  assert_line --regexp "^ok 8 "
}

@test "the fixture for pytest deletes its cluster, and keeps the logs of a failed test" {
  require_pidfd_getfd
  cp "$testing/raftctl_pytest.py" conftest.py
  cat > test_app.py << 'END'
def test_failure(cluster):
    cluster.up(1)
    assert "wan" in cluster("ls") and cluster.env["RAFTCTL_TIMEOUT"] == "77"
    cluster("get", "nothing")

def test_failover(cluster):
    cluster.up(3, "--timing", "1500")  # followers() needs a leader, also after a stall
    cluster.start("load")
    cluster.start("exec", "app", "--", "sleep", 600)
    cluster("partition", "isolate", "app")
    cluster("allow", "warning")  # sleep connects to no node
    cluster("put", "colour", "blue")
    assert cluster.kill_leader() not in cluster.followers()
    assert cluster("get", "colour") == "blue" and "127.0.0.1" in cluster.address("n1")
END
  run -1 as_user RAFTCTL_TEST_TIMING=wan RAFTCTL_TEST_TIMEOUT=77 RAFTCTL_TEST_ARTIFACTS=kept \
    /usr/bin/python3 -m pytest -q --basetemp homes
  assert_output --partial '1 failed, 1 passed'
  assert_output --partial 'get nothing: exit code 1'
  assert_output --partial 'default: healthy'
  assert_output --partial 'leader in term 1'
  refute_output --partial ' substate '
  assert_line "The logs and a report are in $(echo "$(pwd -P)"/kept/*/default)"
  assert_equal "$(find homes -name cluster.json)" ''
  cd kept/test_failure.*/default
  assert grep -q 'test_app.py:4: Failed: .* get nothing' ../summary.txt
  assert_equal "$(echo *)" "events.txt n1.log report.html status.txt supervisor.log"
}

@test "the fixture for pytest shows a fault without effect, and ends a paused client by SIGTERM" {
  require_pidfd_getfd
  cp "$testing/raftctl_pytest.py" conftest.py
  cat > test_app.py << 'END'
import os, pathlib, signal

def test_idle(cluster):
    global client
    cluster.up(1)
    client = cluster.start("exec", "app", "--", "sh", "-c", "echo > started; exec sleep 600")
    cluster("partition", "isolate", "app")
    cluster("heal")
    cluster("allow", "warning")
    pathlib.Path("started").read_text()
    client.send_signal(signal.SIGTSTP)
    os.waitpid(client.pid, os.WUNTRACED)

def test_after():
    assert client.returncode == -signal.SIGTERM
END
  mkfifo -m 666 started
  run -0 as_user /usr/bin/python3 -m pytest -q -W error --basetemp homes
  assert_output --partial 'test_app.py:8: UserWarning: raftctl: heal: warning: client app has never tried'
  assert_output --partial '2 passed, 2 warnings'
}

@test "the fixture for pytest fails a test after a crash, unless the test allows it" {
  cp "$testing/raftctl_pytest.py" conftest.py
  cat > test_app.py << 'END'
import os, signal, pytest

@pytest.mark.parametrize("problem", ["crash", "warning"])
def test_crash(cluster, problem):
    cluster("allow", problem)
    cluster.up(1)
    os.kill(int(cluster("status", "n1", "-o", "pid")), signal.SIGSEGV)
    cluster("wait", "down", "n1")
END
  run -1 as_user /usr/bin/python3 -m pytest -q -W error::UserWarning --basetemp homes
  assert_output --partial '2 passed, 1 warning, 1 error'
  assert_line --regexp '^ERROR .*test_crash.warning'
  assert_output --partial 'UserWarning: allowed: n1 of cluster default crashed: killed by signal 11'
}

@test "the fixture for pytest fails a test after a violation, a rejected command or a forgotten wait" {
  cp "$testing/raftctl_pytest.py" conftest.py
  write_unsafe_node
  cat > test_app.py << 'END'
def test_unsafe(cluster):
    cluster.up(3, "--", "python3", "unsafe.py")
    while cluster.run("check").returncode != 10:
        cluster.run("put", "colour", "blue")

def test_typo(cluster):
    cluster.start("load", "--rte", 50).wait()

def test_forgotten(cluster):
    cluster.up(1)
    cluster.start("wait", "term>=1000", "--timeout", "10m")

def test_unnoticed(cluster):
    import os
    cluster.up(1)
    assert cluster.start("assert", "no-leader", "down n1").wait() == 1
    os.waitid(os.P_PID, cluster.start("--quiet", "assert", "down n1").pid, os.WEXITED | os.WNOWAIT)
    monitor = cluster.start("assert", "down all")
    os.waitid(os.P_PID, monitor.pid, os.WEXITED | os.WNOWAIT)
    monitor.terminate()
    monitor.wait()
END
  run -1 as_user /usr/bin/python3 -m pytest -q --basetemp homes
  assert_output --partial '4 passed, 4 errors'
  assert_output --partial 'cluster default is UNSAFE'
  assert_output --partial 'raftctl load --rte 50: rejected'
  assert_output --partial 'was still running'
  assert_output --partial "raftctl --quiet assert 'down n1' failed unnoticed"
  assert_output --partial "raftctl assert 'down all' failed unnoticed"
  refute_output --partial 'assert no-leader'
}

@test "an allowance in session_cluster covers only its test, or the tests of its fixture" {
  cp "$testing/raftctl_pytest.py" conftest.py
  cat > test_app.py << 'END'
import pytest

@pytest.fixture(scope="session")
def shared(session_cluster):
    session_cluster.up(1)
    return session_cluster

@pytest.fixture(scope="session")
def tolerant(shared):
    shared("allow", "warning")

@pytest.fixture(scope="class")
def tolerant_class(shared):
    shared("allow", "warning")

def test_before(shared):
    shared.run("load", "--before")

def test_allows(shared):
    shared.run("load", "--own")
    shared("allow", "warning")

class TestClass:
    def test_first(self, tolerant_class):
        pass

    def test_second(self, shared):
        shared.run("load", "--class")

def test_after(shared):
    shared.run("load", "--after")

def test_tolerant(tolerant):
    pass
END
  run -1 as_user /usr/bin/python3 -m pytest -q --basetemp homes -k 'not tolerant'
  for option in own class; do assert_line --regexp "^allowed: raftctl load --$option"; done
  for option in before after; do assert_line --regexp "^raftctl load --$option"; done
  assert_line --regexp '^ERROR test_app.py::test_before'
  assert_line --regexp '^raftctl load --before.*during "test_app.py::test_before"'
  refute_line --regexp '^ERROR .*(test_allows|TestClass)'
  run -0 as_user /usr/bin/python3 -m pytest -q --basetemp homes test_app.py::test_{tolerant,before}
}

@test "the fixture for pytest passes the test timing as a default, which a server ignores" {
  cp "$testing/raftctl_pytest.py" conftest.py
  printf '%s\n' "run: sh -c 'echo leader; exec sleep 600' {port} {election_ms}" "probe: {file: log, role: '^(leader)'}" > server.yaml
  cat > test_app.py << 'END'
def test_timing(cluster):
    cluster.up(1, "-f", "server.yaml")
    assert "wan" not in cluster("ls") and "RAFTCTL_TIMING" not in cluster.env
END
  run -0 as_user RAFTCTL_TEST_TIMING=wan /usr/bin/python3 -m pytest -q --basetemp homes
}

@test "a library from an earlier release fails with the advice to copy it again" {
  run -5 raftctl review
  assert_output --partial 'copy it again'
}

@test "the fixtures for pytest find the project's raftctl.yaml from any working directory" {
  mkdir -p shop/tests
  cp "$testing/raftctl_pytest.py" shop/tests/conftest.py
  echo 'app: bank' > shop/raftctl.yaml
  cat > shop/tests/test_app.py << 'END'
def test_project(cluster, session_cluster):
    for each in cluster, session_cluster:
        each.up(1)
        assert "bank" in each("ls")
END
  run -0 as_user /usr/bin/python3 -m pytest -q --basetemp homes shop/tests
}

@test "the clusters of pytest's fixtures stop when it is killed" {
  cp "$testing/raftctl_pytest.py" conftest.py
  cat > test_app.py << 'END'
import os, pathlib, signal

def test_start(session_cluster):
    session_cluster.up(1)

def test_killed(session_cluster, cluster):
    cluster.up(1)
    pathlib.Path("pids").write_text(" ".join(one("status", "n1", "-o", "pid") for one in (session_cluster, cluster)))
    os.kill(os.getpid(), signal.SIGKILL)
END
  run -137 as_user /usr/bin/python3 -m pytest -q --basetemp homes
  read -ra pids <<< "$(< pids)"
  assert_equal "${#pids[@]}" 2
  for pid in "${pids[@]}"; do await_exit "$pid"; done
  while compgen -G 'homes/*/data/default/running' > /dev/null; do poll_pause; done
}

@test "no runner tests the built-in Raft if only the project's cluster knows its program" {
  mkdir shop
  cp "$CHECKOUT/clusters/own/raft.py" "$testing/raftctl_pytest.py" shop
  printf '%s\n' 'from raftctl_pytest import cluster' 'def test_up(cluster): cluster.up(1)' > shop/test_up.py
  printf '%s\n' "load '$testing/raftctl.bash'" 'teardown() { cluster_down; }' '@test up { cluster_up 1; }' > shop/up.bats
  echo 'name: shop' > shop/raftctl.yaml
  local user=(as_user RAFTCTL_HOME="$PWD/outer" env -C shop -u RAFTCTL_TEST_OUTER_HOME)
  "${user[@]}" "$RAFTCTL_BIN" up 1 -d --owner $$ -- /usr/bin/python3 raft.py
  "${user[@]}" "$RAFTCTL_BIN" down -c shop

  run -5 "${user[@]}" "$RAFTCTL_BIN" test 1 -- raftctl put a 1
  assert_output --partial 'cluster shop runs a program'
  run -1 "${user[@]}" "$BATS_ROOT/bin/bats" up.bats
  assert_output --partial 'cluster shop runs a program'
  run -1 "${user[@]}" /usr/bin/python3 -m pytest -q --basetemp homes
  assert_output --partial 'cluster shop runs a program'

  echo 'program: /usr/bin/python3 raft.py' >> shop/raftctl.yaml
  run -0 "${user[@]}" "$RAFTCTL_BIN" test 1 -- raftctl put a 1
}

@test "a last test with xfail does not excuse the verdict of pytest's shared cluster" {
  cp "$testing/raftctl_pytest.py" conftest.py
  cat > test_app.py << 'END'
import pytest

@pytest.fixture(scope="module")
def typo(session_cluster): session_cluster.run("load", "--rte", 50)

def test_first(typo): pass

@pytest.mark.xfail
def test_last(): assert False
END
  run -1 as_user /usr/bin/python3 -m pytest -q --basetemp homes
  assert_output --partial '1 passed, 1 xfailed, 1 error'
  assert_output --partial 'allow warning'
}
