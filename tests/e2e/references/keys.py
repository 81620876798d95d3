# SPDX-License-Identifier: Apache-2.0
"""The keys of a deployment file, as the tables in the source and the plugins declare them."""
import ast
import operator
import re
from collections.abc import Callable
from dataclasses import dataclass, replace
from pathlib import Path

from facts import Json, Undescribed, find, initializer, items, literal, source

SCHEMA = "apps/host/deployment/core_schema.cc"
SCHEMA_DEFAULTS = "apps/host/deployment/schema_defaults.cc"
DEFINITIONS = "apps/host/revision/settings.cc"
SCOPES = "apps/control/revision/node_settings.cc"
RELOAD_RULES = "apps/assembly/reload_rules.cc"

OPERATORS: dict[type, Callable[[int, int], int]] = {
    ast.Mult: operator.mul, ast.Div: operator.floordiv, ast.LShift: operator.lshift}


@dataclass(frozen=True)
class Key:
    name: str
    type: str  # As in parley_field_type, such as `duration`.
    required: bool
    default: str
    bounds: tuple[int, int]  # They are equal if there are none.
    help: str


def number(expression: str) -> int:
    """The value of a C++ constant expression in the table of keys."""
    def value(node: ast.expr) -> int:
        if isinstance(node, ast.Constant):
            return int(node.value)
        if isinstance(node, ast.BinOp) and type(node.op) in OPERATORS:
            return OPERATORS[type(node.op)](value(node.left), value(node.right))
        if isinstance(node, ast.Name):
            constants = source(SCHEMA) + source("core/base/limits.h")
            return number(find(rf"constexpr \S+ {node.id} = (.*?);", constants, node.id)[1])
        raise Undescribed(f"cannot compute the bound {expression}")

    plain = re.sub(r"static_cast<\S+>|std::\w+_t|limits::|['{}]", "", expression)
    return value(ast.parse(plain, mode="eval").body)


def declared_keys(array: str) -> list[Key]:
    """The keys of an array of parley_field, whose elements may be the names of variables."""
    text = source(SCHEMA)
    keys = []
    for row in initializer(text, array):
        name, kind, required, default, least, most, help_text = (
            items(row) if row.startswith("{") else initializer(text, row))
        keys.append(Key(literal(name), re.sub("^(PARLEY_FIELD|type)_", "", kind).lower(),
                        required == "1", "" if default == "nullptr" else literal(default),
                        (number(least), number(most)), literal(help_text)))
    return keys


def keys_by_table() -> dict[str, list[Key]]:
    rows = [items(row) for row in initializer(source(SCHEMA), "all_tables")]
    return {literal(row[0]): [] if row[3] == "{}" else declared_keys(row[3]) for row in rows}


def with_schema_defaults(table: str, keys: list[Key]) -> list[Key]:
    """The keys with the defaults of the latest schema, in place of those of schema 1."""
    rows = [map(literal, items(row)) for row in initializer(source(SCHEMA_DEFAULTS), "defaults")]
    defaults = {key: value for name, key, value in rows if name == table}
    return [replace(key, default=defaults.get(key.name, key.default)) for key in keys]


def constant_comment(plugin: str, constant: str) -> str:
    """The help of a compiled program's constant only repeats its declaration."""
    main = Path("apps/examples") / find(rf"parley_add_program\({plugin} \S+?/([^\s)]+)",
                                        source("CMakeLists.txt"), f"the source of {plugin}")[1]
    imports = re.findall(r'^IMPORT "(.*)";', source(str(main)), re.MULTILINE)
    text = "".join(source(str(path)) for path in [main, *(main.parent / each for each in imports)])
    comment = find(rf"\nCONSTANT \S+ {constant}\b[^;]*; *-- ([^\n]*)", text,
                   f"a comment beside the constant {constant} of {main}")[1]
    comment = re.sub(r"^ms\b", "milliseconds", comment)
    return comment[0].upper() + comment[1:]


def plugin_keys(plugin: Json) -> list[Key]:
    return [Key(each["name"], each["type"], each["required"], each["default"] or "",
                (each.get("min", 0), each.get("max", 0)),
                constant_comment(plugin["name"], each["name"])
                if each["help"].startswith("CONSTANT ") else each["help"])
            for each in plugin["fields"]]


class Changes:
    """How each key changes, according to the tables that an apply and a reload consult."""

    def __init__(self, tables: dict[str, list[Key]]) -> None:
        text = source(SCOPES)
        self.definitions = set(map(literal, initializer(source(DEFINITIONS), "definition_tables")))
        self.object_settings = re.findall(r'object_setting = "(\w+)"', source(DEFINITIONS))
        self.scopes = {literal(name): scope.removeprefix("SettingScope::")
                       for name, scope in map(items, initializer(text, "setting_scopes"))}
        # A running node refuses these keys, some only under the condition in parentheses.
        self.refused = {f"{table}.{key}": condition for table, key, condition in re.findall(
            r'"\[\[?(\w+)\]\]? (\w+)(?: \((.*)\))?"\);', source(RELOAD_RULES))}
        known = {f"{table}.{key.name}" for table in tables for key in tables[table]} | set(tables)
        if unknown := (self.definitions | self.scopes.keys() | self.refused.keys()) - known:
            raise Undescribed(f"{SCOPES} or {RELOAD_RULES} names the unknown key {min(unknown)}")

    def of(self, table: str, key: Key | None = None) -> str:
        """Without a key, the result covers the whole table."""
        path = f"{table}.{key.name}" if key else table
        scope = self.scopes.get(path, self.scopes.get(table, "Cluster"))
        if key and "can never change" in key.help:
            return "never"
        if table in self.definitions and path.removeprefix("object.") not in self.object_settings:
            return "apply"
        if scope == "Restart":
            return "apply, then restart"
        if self.refused.get(path) == "":
            return "restart"
        if scope in ("Cluster", "Rule", "Reference"):
            exception = f"; restart ({self.refused[path]})" if path in self.refused else ""
            return "apply or reload" + exception
        if scope == "Certificate":
            return "reload; apply to add or remove it"
        if scope == "Node":
            return "reload"
        raise Undescribed(f"cannot tell how a key with SettingScope::{scope} changes")
