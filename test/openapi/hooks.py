"""Makes most of Schemathesis's requests reach a handler, by giving them real ids and the admin's password."""

import collections
import functools
import os

import requests
import schemathesis
from schemathesis.core.failures import ServerError

URL, TOKEN, PASSWORD = (os.environ[name] for name in ("PEER_URL", "PEER_TOKEN", "PEER_PASSWORD"))
KEPT = os.environ["PEER_KEEPS"].split(",")
# Every fourth request of an operation stays as it was generated.
UNCHANGED_EVERY = 4
LONGEST_WAIT_MS = 100
# These need another machine, so 503 is right. With the start of its `detail`.
UNREACHABLE = {
    "POST /api/v2/k3s-releases": "Download from ",
    "POST /api/v2/mqtt/discover": "Cannot connect to ",
    "POST /api/v2/nodes/{id}/provision": "Could not connect to ",
}

calls = collections.Counter()


@functools.cache
def listed(path, _operation):
    """The objects below a path when an operation begins. The admin and their token are left out, since the run needs them."""
    # The other pins belong to devices, which refuse everybody else.
    query = {"name": "spare"} if path == "/api/v2/pins" else {}
    answer = requests.get(URL + path, query, headers={"Authorization": f"Bearer {TOKEN}"}, timeout=30)
    items = answer.json().get("items", []) if answer.ok else []
    return [item for item in items if isinstance(item, dict) and item.get("name") not in KEPT]


def pick(path, operation):
    items = listed(path, operation)
    return items[calls[operation] % len(items)] if items else {}


def fill_path(case, operation):
    """Returns the object that the path now names."""
    path, item = case.operation.path, {}
    for name, generated in case.path_parameters.items():
        collection = path.split(f"/{{{name}}}")[0]
        item = pick("/api/v2/nodes" if name == "node" else collection.format(**case.path_parameters), operation)
        case.path_parameters[name] = item.get(name, item.get("id", item.get("name", generated)))
    return item


def fill_fields(value, real):
    for name, field in value.items() if isinstance(value, dict) else enumerate(value):
        if isinstance(field, (dict, list)):
            fill_fields(field, real)
        elif isinstance(field, str) and real.get(name):
            value[name] = real[name]


@schemathesis.hook
def before_call(_context, case, _kwargs):
    operation = case.operation.label
    calls[operation] += 1
    parts = [part for part in (case.query, case.body) if isinstance(part, dict)]
    for part in parts:
        if isinstance(part.get("waitMs"), (int, float)):
            part["waitMs"] = min(part["waitMs"], LONGEST_WAIT_MS)
    # A few wrong passwords would lock the admin out.
    real = {"password": PASSWORD}
    if calls[operation] % UNCHANGED_EVERY != 0:
        item = fill_path(case, operation) if case.path_parameters else {}
        device = pick("/api/v2/devices", operation).get("name")
        real |= {"node": "pi-a", "device": device, "token": item.get("token")}
        real |= {name: value for name, value in (case.path_parameters or {}).items() if name == "name"}
        (case.headers or {}).pop("If-Match", None)
    for part in parts:
        fill_fields(part, real)


@schemathesis.hook
def filter_failure(_context, failure, case, response):
    detail = UNREACHABLE.get(case.operation.label)
    if not isinstance(failure, ServerError) or response.status_code != 503 or detail is None:
        return True
    return not response.json()["detail"].startswith(detail)


@schemathesis.hook
def after_call(_context, case, response):
    with open("answers.txt", "a") as answers:
        print(response.status_code, case.operation.label, file=answers)
