# SPDX-License-Identifier: Apache-2.0
"""The reference of the deployment file.

`parley config schema` gives the tables, keys and choices. It has no defaults or units, so those
come from the declarations that it is made from, and both must agree.
"""
from collections.abc import Callable

from facts import Json, Program, Undescribed
from keys import (SCHEMA, Changes, Key, declared_keys, keys_by_table, plugin_keys,
                  with_schema_defaults)
from markup import Pages, anchor, code, described, page, prose, table

PLUGINS_PAGE = "configuration-plugins.md"
# A store needs none of these tables, so they have a page of their own.
PROTOCOL_TABLES = {"non_repudiation", "dissemination", "program", "dapp", "topology", "oracle"}

INTRODUCTION = """
    This page lists the keys of a deployment file, which begins with `schema = {version}`.
    The defaults are those of that [schema](../operating/deployment.md#the-schema).
    [Deployment files](../operating/deployment.md) explains the file and the
    [syntax of its values](../operating/deployment.md#syntax-of-values). Two more pages have the
    [tables for protocols](configuration-protocols.md) and the
    [options of the built-in plugins](configuration-plugins.md). A *principal* is a node, and a
    *statement* is a message between nodes. The [glossary](../concepts/glossary.md) has the other
    terms.

    ## How a key changes

    The column "Change by" tells you how to change a key in a running cluster.
    [Changing a running cluster](../operating/apply.md#which-file-counts) gives the reasons.

    | Change by | What you do |
    |---|---|
    | apply | Edit the file on one host, and run `parley apply` there. `parley plan` shows first \
what the edit will do |
    | apply or reload | The same. To change only one node, edit the file on its host and run \
`parley reload` |
    | apply, then restart | Run `parley apply`, and then restart the nodes one at a time |
    | reload | Edit the file on each host, and run `parley reload` there |
    | restart | Edit the file on each host, and restart the nodes one at a time |
    | never | The stored data depends on the value, so it is fixed when the data is created |
"""

PROTOCOLS = """
    These tables of a deployment file run protocols of your own, and control how their messages
    travel. A key-value store needs none of them. [Configuration](configuration.md) has the other
    tables, and explains the column [Change by](configuration.md#how-a-key-changes).
"""

PLUGINS = """
    To set an option, replace the plugin's name with a table, as in
    `backend = { use = "multi_paxos", lease = "0s" }`. In a `[[topology]]`, the options stand beside
    `use`. `parley plugins inspect FILE` lists the options of any other plugin. Every disseminator
    also takes the [keys of its stage](configuration-protocols.md#keys-of-stages), and a topology
    under `collect` takes the [keys of that table](configuration-protocols.md#keys-of-collect).
    [Configuration](configuration.md#how-a-key-changes) explains the ways to change a key.
"""

TYPES = {
    "bool": "boolean", "int": "integer", "size": "size", "duration": "duration", "drift": "drift",
    "string": "string", "name": "name", "path": "path", "paths": "list of paths",
    "address": "address", "pair": "pair of nodes or groups", "instances": "list of names",
    "group": "node or group", "groups": "nodes or groups", "constants": "table",
    "addresses": "table of addresses", "listen": "address, or table of addresses",
}
# The types whose value may be a table, with the array in the source that has its keys.
NESTED = {"stages": "stage_fields_table", "batch": "batch_fields_table",
          "references": "references_fields_table", "collect": "collect_fields_table"}
UNITS = {
    "int": {"": 1}, "drift": {"ppm": 1},
    "size": {"B": 1, "KiB": 2**10, "MiB": 2**20, "GiB": 2**30, "TiB": 2**40},
    "duration": {"ns": 1, "us": 10**3, "ms": 10**6, "s": 10**9, "m": 60 * 10**9,
                 "h": 3600 * 10**9},
}
# The table in which each kind of plugin is named. Its options change as that table does.
PLACES = {"authenticator": "authentication", "disseminator": "dissemination", "backend": "object",
          "object": "object", "store": "object", "topology": "topology", "component": "program",
          "program": "program", "frontend": "frontend"}
# Parley reads some options itself, for the plugins that declare a guarantee, so the plugins do not
# list them. These are the guarantee, the array in the source that has the key, and the key.
GRANTED_KEYS = [("takes a target", "stage_fields_table", "target")]


def kind_title(kind: str) -> str:
    return "Storage plugin" if kind == "store" else f"{kind.capitalize()} plugin"


def quantity(value: int, kind: str) -> str:
    if value == 0:
        return "0"
    unit = [name for name, size in UNITS[kind].items() if value % size == 0][-1]
    return f"{value // UNITS[kind][unit]}{unit}"


def type_of(key: Key, schema: Json) -> str:
    if key.type == "choice":
        return code(*schema["enum"])
    if key.type in ("plugin", "plugins"):
        kind = schema.get("items", schema)["$ref"].split("/")[-1]
        link = f"[{key.type}]({PLUGINS_PAGE}#{anchor(kind_title(kind))}s)"
        return link if key.type == "plugin" else f"list of {link}"
    if key.type in NESTED:
        words = [word for form in schema.get("anyOf", []) for word in form.get("enum", [])]
        link = f"[{'list' if 'items' in schema else 'table'}](#keys-of-{key.name})"
        return f"{code(*words)} or a {link}" if words else link
    if key.type not in TYPES:
        raise Undescribed(f"{key.name} has the unknown type {key.type}")
    least, most = key.bounds
    if key.type == "group" and most == 1:
        return "node"
    if least == most or key.type not in UNITS:
        return TYPES[key.type]
    if most == 2**63 - 1:
        return f"{TYPES[key.type]}, at least {quantity(least, key.type)}"
    return f"{TYPES[key.type]}, {quantity(least, key.type)} to {quantity(most, key.type)}"


def default_of(key: Key) -> str:
    if key.required:
        return "required"
    if not key.default:
        return "not set"
    is_bare = key.type in ("bool", "int") or key.default in ("[]", "{}")
    return code(key.default if is_bare else f'"{key.default}"')


def key_table(keys: list[Key], properties: Json, change: Callable[[Key], str] | None) -> str:
    heads = ["Key", "Type", "Default", *(["Change by"] if change else []), "Meaning"]
    return table(heads, [[code(key.name), type_of(key, properties.get(key.name, {})),
                          default_of(key), *([change(key)] if change else []),
                          described(key.help, key.name)] for key in keys])


def table_blocks(name: str, schema: Json, keys: list[Key], changes: Changes) -> list[str]:
    (entry,) = schema.get("patternProperties", {name: schema.get("items", schema)}).values()
    properties = entry.get("properties", {})
    if {key.name: key.help for key in keys} != {key: each.get("description")
                                                for key, each in properties.items()}:
        raise Undescribed(f"the program and {SCHEMA} disagree on [{name}]; build the program")
    blocks = [f"## `[[{name}]]`" if "items" in schema else f"## `[{name}]`",
              described(schema["description"], name),
              key_table(keys, properties, lambda key: changes.of(name, key))]
    if not keys:
        blocks.append(f"Change by: {changes.of(name)}.")
    for key in keys:
        if key.type in NESTED:
            nested = declared_keys(NESTED[key.type])
            blocks += [f"### Keys of `{key.name}`", key_table(nested, {}, None)]
            if nested[0].name == "use":
                blocks.append(f"The [options of the plugin]({PLUGINS_PAGE}) may stand beside them.")
    return blocks


def options_of(plugin: Json) -> list[Key]:
    granted = [key for guarantee, array, name in GRANTED_KEYS if guarantee in plugin["guarantees"]
               for key in declared_keys(array) if key.name == name]
    return plugin_keys(plugin) + granted


def check_granted_keys(plugins: list[Json]) -> None:
    """Fails if a guarantee or a key was renamed, so that the option is not silently left out."""
    for guarantee, array, name in GRANTED_KEYS:
        if not any(guarantee in plugin["guarantees"] for plugin in plugins):
            raise Undescribed(f"no plugin declares the guarantee '{guarantee}'")
        if not any(key.name == name for key in declared_keys(array)):
            raise Undescribed(f"{array} has no key {name}")


def plugins_page(plugins: list[Json], changes: Changes) -> str:
    check_granted_keys(plugins)
    blocks = [prose(PLUGINS)]
    for kind in sorted({plugin["kind"] for plugin in plugins}):
        if kind not in PLACES:
            raise Undescribed(f"cannot tell where plugins of kind {kind} are named")
        # A node opens its storage only when it starts.
        suffix = ", then restart" if kind == "store" else ""
        change = changes.of(PLACES[kind]) + suffix
        own = [plugin for plugin in plugins if plugin["kind"] == kind]
        plain = [plugin["name"] for plugin in own if not options_of(plugin)]
        blocks += [f"## {kind_title(kind)}s", f"Change their options by: {change}."
                   + (f" These have no options: {code(*plain)}." if plain else "")]
        for plugin in own:
            if options := options_of(plugin):
                blocks += [f"### {kind_title(kind)} `{plugin['name']}`",
                           key_table(options, {}, None)]
    return page("Options of the built-in plugins", blocks)


def configuration_pages(program: Program) -> Pages:
    schemas = program.json("config", "schema")["properties"]
    version = max(schemas.pop("schema")["enum"])
    tables = keys_by_table()
    if tables.keys() != schemas.keys():
        raise Undescribed(f"the program and {SCHEMA} have different tables; build the program")
    changes = Changes(tables)
    store, protocols = [prose(INTRODUCTION).format(version=version)], [prose(PROTOCOLS)]
    for name, keys in tables.items():
        blocks = protocols if name in PROTOCOL_TABLES else store
        blocks += table_blocks(name, schemas[name], with_schema_defaults(name, keys), changes)
    return {"configuration.md": page("Configuration", store),
            "configuration-protocols.md": page("Configuration of protocols", protocols),
            PLUGINS_PAGE: plugins_page(program.plugins, changes)}
