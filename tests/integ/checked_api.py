"""The API, with each answer held to its schema in docs/openapi.yaml."""
import functools
import os
from typing import Any

import jsonschema
import yaml
from jepsen.stage import outside
from jepsen.stage.scene import ROOT
from jepsen.stage.managers import Manager


def strict(node: Any, root: Any) -> Any:
    """A part of OpenAPI as JSON Schema, in which a key that is not listed is an error."""
    if isinstance(node, list):
        return [strict(item, root) for item in node]
    if not isinstance(node, dict):
        return node
    if "$ref" in node:
        _, _, kind, name = node["$ref"].split("/")
        return strict(root["components"][kind][name], root)
    made = {key: strict(value, root) for key, value in node.items()}
    if made.get("nullable"):
        made["type"] = [made["type"], "null"]
    if "properties" in made:
        made.setdefault("additionalProperties", False)
    return made


@functools.cache
def paths() -> Any:
    with open(os.path.join(ROOT, "docs", "openapi.yaml")) as f:
        root = yaml.safe_load(f)
    return strict(root["paths"], root)


def faults(path: str, status: int, answer: Any) -> list[str]:
    operation, = paths()[path].values()
    response = operation["responses"][str(status) if status < 400 else "default"]
    errors = jsonschema.Draft4Validator(response["content"]["application/json"]["schema"]).iter_errors(answer)
    return [f"{list(cause.absolute_path)}: {cause.message}" for error in errors for cause in error.context or [error]]


class Api(outside.Api):
    def ask(self, manager: Manager, path: str, body: Any = None, role: str | None = "admin",
            **headers: str | None) -> tuple[int, Any]:
        status, answer = super().ask(manager, path, body, role, **headers)
        route = path.partition("?")[0]
        found = faults(route, status, answer) if route.startswith("/v1/") and route in paths() else []
        assert not found, f"{route} {status} is not as cmd/regent/schemas.c says: {found}"
        return status, answer
