"""Who gets into the ports of a manager, and who does not."""
import contextlib
import json
import os
import socket
import time

import pytest
from jepsen.stage.managers import Group
from jepsen.stage.outside import Api, token_of
from jepsen.stage.scene import wait_for


@pytest.fixture
def api(scene):
    made = Api(Group(scene, managers_n=1, tls=True))
    made.group.start()
    return made


@contextlib.contextmanager
def crowd(port, count, data):
    with contextlib.ExitStack() as stack:
        held = []
        for _ in range(count):
            held.append(stack.enter_context(socket.create_connection(("127.0.0.1", port), 20)))
            held[-1].sendall(data)
            if data.endswith(b"\r\n\r\n"):
                assert b" 200 " in held[-1].recv(1000)
        yield held


def test_idle_connections_make_room(api):
    manager = api.group.managers[0]
    ports = api.ports[manager.name]
    for data in (b"", b"GET /live", b"GET /liveness HTTP/1.1\r\n\r\n"):
        with crowd(ports["plain"], 300, data) as held:
            assert api.plain(manager, "/liveness")[0] == 200
            with contextlib.suppress(ConnectionResetError):
                assert held[0].recv(1) == b""
    for data in (b"", b"shop/"):
        with crowd(ports["agent_check"], 300, data):
            assert api.send(manager, "agent_check", b"db1\n").startswith("down")
    with crowd(ports["listen"], 140, b""):
        assert api.ask(manager, "/v1/whoami")[0] == 200


def test_unreadable_users_raise_an_alarm_and_an_empty_file_has_none(scene):
    group = Group(scene, tls=True)
    api = Api(group, alarms={"after": "1s"})
    group.start()

    def count_alarms():
        return group.regent("alarm", "list", check=False)[1].count("cannot read the users")

    def answers():
        return {api.ask(manager, "/v1/whoami")[0] for manager in group.managers}

    os.remove(api.users)
    wait_for("each manager has an alarm", 30, lambda: count_alarms() == 3)
    assert answers() == {200}
    for text in ("", "# No user for now.\n"):
        scene.write("users.yaml", text)
        wait_for("no token is valid", 20, lambda: answers() == {401})
        api.write_users()
        wait_for("the users are back", 20, lambda: answers() == {200})
    wait_for("the alarms end", 30, lambda: count_alarms() == 0)


def test_wrong_tokens_are_slowed_down(api):
    def send(connection, role):
        connection.request("GET", "/v1/whoami", headers={"Authorization": f"Bearer {token_of(role)}"})
        return connection

    def status(connection):
        response = connection.getresponse()
        code = json.loads(response.read()).get("code")
        assert code == {200: None, 401: "unauthorized", 429: "too_many_requests"}[response.status]
        return response.status

    manager = api.group.managers[0]
    user, *guessers = connections = [api.connect(manager) for _ in range(61)]
    for connection in connections:
        connection.connect()
    assert status(send(user, "admin")) == 200
    began = time.monotonic()
    for number, connection in enumerate(guessers):
        send(connection, f"guess{number}")
    assert status(send(user, "admin")) == 200
    answers = [status(connection) for connection in guessers]
    assert set(answers) == {401, 429}
    assert answers.count(401) <= 11 + 10 * (time.monotonic() - began)
    assert api.ask(manager, "/v1/whoami")[0] == 200
