/** Completes the Python client with methods and result types generated from the declarations. */
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TopologyKind } from '../../../src/api/capabilities.js';
import {
  ENDPOINT_NAMES,
  endpointOf,
  type MethodEndpoint,
  receiverParamOf,
} from '../../../src/api/endpoints.js';
import { methodSchemasOf } from '../../../src/api/method.js';
import { metadataOf, type Schema, type ValueKind } from '../../../src/api/schema.js';
import {
  alternativesOf,
  enumValuesOf,
  isInProcessOnly,
  isOptional,
  type SchemaNode,
} from '../../../src/api/schema-walk.js';
import { TOPOLOGY_KINDS } from '../../../src/api/topologies.js';

const HEADER =
  '"""Generated from the method declarations. Do not edit."""\n\nfrom __future__ import annotations\n';
const KEYWORDS = ['from', 'continue', 'not', 'in', 'is', 'as', 'with', 'for', 'if'];

const PARAMETERS: Partial<Record<ValueKind, string>> = {
  node: 'str | int | tuple[str, int]',
  place: 'str | int',
  reporter: 'str | int',
  duration: 'str | float | timedelta',
  'signed-duration': 'str | float | timedelta',
  time: 'float | datetime',
  version: 'str',
  key: 'str | bytes',
  argument: 'str | bytes | float',
  pattern: 'str | Pattern[str]',
  weights: 'Mapping[Any, float]',
  data: 'Mapping[Any, Any]',
  entries: 'dict[Any, Any]',
};

/** The Python functions that convert a parameter to JSON, or a result from JSON. For a list, its items decide. */
const ENCODERS: Partial<Record<ValueKind, string>> = { data: 'to_entries' };
const DECODERS: Partial<Record<ValueKind, string>> = {
  'bytes-reply': 'decode_bytes',
  entries: 'from_entries',
  key: 'from_names',
};

export function writePythonClient(folder: string, version: string): void {
  cpSync('src/kit/remote/python', folder, { recursive: true });
  const project = join(folder, 'pyproject.toml');
  writeFileSync(
    project,
    readFileSync(project, 'utf8')
      .replace(/^#.*\s+/, '')
      .replace('version = "0"', `version = "${version}"`),
  );
  const results = new Map<string, string>();
  const methodsOf = (topology?: TopologyKind): string =>
    ENDPOINT_NAMES.flatMap((name) => {
      const endpoint = endpointOf(name, topology) as MethodEndpoint;
      const differs = new Set(TOPOLOGY_KINDS.map((kind) => endpointOf(name, kind)?.method)).size > 1;
      const own = endpoint.method.topology ?? (differs ? topology : undefined);
      return own === topology && (topology !== undefined || !differs)
        ? methodOf(name, endpoint, results)
        : [];
    }).join('');
  writeFileSync(
    join(folder, 'redis_test_cluster/_methods.py'),
    `${HEADER}
from collections.abc import Mapping, Sequence
from datetime import datetime, timedelta
from re import Pattern
from typing import Any, Literal

from . import results
from ._client import Client, decode_bytes
from ._data import from_entries, from_names, to_entries


class Deployment(Client):
    """The methods that all topologies share."""
${methodsOf()}

class Cluster(Deployment):
    """A running cluster. Nodes are named by port, host:port or id."""
${methodsOf('cluster')}

class Server(Deployment):
    """A running standalone server."""

    @property
    def host(self) -> str:
        """The host of the primary endpoint."""
        return self.seeds[0]["host"]

    @property
    def port(self) -> int:
        """The port of the primary endpoint."""
        return self.seeds[0]["port"]

    @property
    def url(self) -> str:
        """The primary endpoint as redis://host:port, or rediss:// with TLS. It contains no password."""
        host = f"[{self.host}]" if ":" in self.host else self.host
        return f"{'rediss' if self.info()['ca'] else 'redis'}://{host}:{self.port}"
${methodsOf('standalone')}

class SentinelGroup(Deployment):
    """A running primary with its replicas and Sentinels. Nodes and Sentinels are named by port, host:port, (host, port) or id."""

    @property
    def name(self) -> str:
        """The name under which the Sentinels monitor the primary."""
        return self.describe_group()["name"]

    @property
    def primary(self) -> str:
        """The host:port of the data node that the Sentinels promoted last, running or not."""
        return self.describe_group()["primary"]

    @property
    def sentinels(self) -> list[tuple[str, int]]:
        """The addresses of the Sentinels, as redis-py's Sentinel takes them."""
        return [(seed["host"], seed["port"]) for seed in self.seeds]
${methodsOf('sentinel')}`,
  );
  const types = [...results.values()].join('\n').replaceAll('results.', '');
  writeFileSync(
    join(folder, 'redis_test_cluster/results.py'),
    `${HEADER}\nfrom typing import Any, Literal, TypedDict\n\n${types}\n`,
  );
}

function methodOf(
  short: string,
  { name, method, summary, entries }: MethodEndpoint,
  results: Map<string, string>,
): string {
  const positional = [receiverParamOf(name), ...methodSchemasOf(method).positional];
  const isPositional = ([key]: [string, Schema]): boolean =>
    positional.includes(key) || (key === 'node' && Object.keys(entries).length === 1);
  const parameterOf = ([key, schema]: [string, SchemaNode]): string => {
    if (key === 'handle') return 'handle: int | Mapping[str, object]';
    if (method.isVariadic && schema.item !== undefined) return `*${key}: ${typeOf(schema.item)}`;
    return `${snakeCase(key)}: ${typeOf(schema)}${isOptional(schema) ? ' | None = None' : ''}`;
  };
  const all = Object.entries(entries);
  const keywords = all.filter((entry) => !isPositional(entry)).map(parameterOf);
  const parameters = [
    'self',
    ...all.filter(isPositional).map(parameterOf),
    ...(keywords.length > 0 && !method.isVariadic ? ['*'] : []),
    ...keywords,
  ];
  const notes = all
    .flatMap(([key, schema]) =>
      metadataOf(schema).about ? `        ${snakeCase(key)}: ${metadataOf(schema).about}\n` : [],
    )
    .join('');
  const result = method.result?.();
  const type = result === undefined ? 'None' : typeOf(result, results);
  const sent = all.map(([key, schema]) => `"${key}": ${converted(ENCODERS, schema, snakeCase(key))}`);
  const send = `self._send("${short}", {${sent.join(', ')}})`;
  return `
    def ${snakeCase(short)}(${parameters.join(', ')}) -> ${type}:
        """${summary}${notes && `\n\n${notes}        `}"""
        ${result === undefined ? send : `result: ${type} = ${converted(DECODERS, result, send)}\n        return result`}
`;
}

function converted(functions: Partial<Record<ValueKind, string>>, schema: SchemaNode, code: string): string {
  const { kind } = metadataOf(schema.item ?? schema);
  const name = kind && functions[kind];
  return name === undefined ? code : `${name}(${code})`;
}

/** @param results given for a result; receives a TypedDict for each named object. */
function typeOf(schema: Schema, results?: Map<string, string>): string {
  const types = alternativesOf(schema)
    .filter((form) => !isInProcessOnly(form))
    .map((form) => formOf(form, results));
  return [...new Set(types), ...(schema.type === 'nullable' ? ['None'] : [])].join(' | ');
}

function formOf(
  form: SchemaNode & { pipe?: { type: string }[]; value?: Schema },
  results?: Map<string, string>,
): string {
  const { kind, name } = metadataOf(form);
  const known = results !== undefined && kind === 'node' ? 'str' : kind && PARAMETERS[kind];
  if (known !== undefined) return known;
  if (form.item !== undefined) return `${results ? 'list' : 'Sequence'}[${typeOf(form.item, results)}]`;
  if (form.value !== undefined) return `dict[str, ${typeOf(form.value, results)}]`;
  if (form.type === 'picklist')
    return `Literal[${enumValuesOf(form)
      .map((word) => `"${word}"`)
      .join(', ')}]`;
  if (form.type === 'number') return form.pipe?.some(({ type }) => type === 'integer') ? 'int' : 'float';
  if (form.entries === undefined)
    return { string: 'str', boolean: 'bool', literal: 'bool' }[form.type] ?? 'Any';
  if (results === undefined) return 'Mapping[str, Any]';
  if (name === undefined || form.type === 'loose_object') return 'dict[str, Any]';
  const fields = Object.entries(form.entries).map(([key, field]) => `"${key}": '${typeOf(field, results)}'`);
  const total = Object.values(form.entries).some(isOptional) ? ', total=False' : '';
  results.set(name, `${name} = TypedDict("${name}", {${fields.join(', ')}}${total})`);
  return `results.${name}`;
}

function snakeCase(name: string): string {
  return KEYWORDS.includes(name)
    ? `${name}_`
    : name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
}
