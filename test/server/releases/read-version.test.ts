import { expect, it } from 'vitest';
import { readVersion, resolveVersion, versionProblem } from '../../../src/server/releases/read-version.js';

it.each([
  ['7.2', '7.2'],
  ['7.2.4', '7.2'],
  ['Redis-7.2', '7.2'],
  [7.2, '7.2'],
  [7.0, '7.0'],
  [' redis:7.4.11\n', '7.4'],
  ['v8.8.x', '8.8'],
  ['valkey-9.1.2', 'valkey-9.1'],
  ['Valkey 9.0', 'valkey-9.0'],
  ['7', '7.4'],
  ['7.x', '7.4'],
  ['8', '8.8'],
  ['7-alpine', '7.4'],
  ['7.2.4-alpine3.19', '7.2'],
  ['redis:7.4-bookworm', '7.4'],
  ['docker.io/library/redis:7.0', '7.0'],
  [`localhost:5000/redis:7.2@sha256:${'0a'.repeat(32)}`, '7.2'],
  ['bitnami/redis-cluster:7.2.4-debian-12-r9', '7.2'],
  ['valkey/valkey:8', 'valkey-8.1'],
  ['valkey/valkey:9-trixie', 'valkey-9.1'],
  ['valkey/valkey', 'valkey-9.1'],
  ['redis:6-alpine', '6.2'],
  ['8.0.6', '8.0'],
  ['valkey/valkey:7', 'valkey-7.2'],
  ['redis/redis-stack:7.2.0-v10', '7.2'],
  ['redis/redis-stack-server', '7.4'],
  ['latest', '8.8'],
  ['redis', '8.8'],
  ['redis:alpine', '8.8'],
])('reads %j as %s', (input, version) => {
  expect(readVersion(input)).toBe(version);
});

it.each([
  ['8.10', '8.8'],
  ['redis:8.12.0-alpine', '8.8'],
  ['redis:9', '8.8'],
  ['valkey/valkey:9.2', 'valkey-9.1'],
  ['valkey-10.0', 'valkey-9.1'],
])('runs the newer release %s as %s', (input, version) => {
  expect(readVersion(input)).toBeUndefined();
  expect(resolveVersion(input)).toBe(version);
});

it.each([
  ['6.0', '6.2'],
  ['redis:5-alpine', '6.2'],
  ['9', 'valkey-9.1'],
  ['7.1', '7.0'],
  ['8.1.6', 'valkey-8.1'],
  ['9.1', 'valkey-9.1'],
  ['valkey-7.0', 'valkey-7.2'],
  ['9.2', 'valkey-9.1'],
])('refuses the version %s, and suggests %s', (input, nearest) => {
  expect(resolveVersion(input)).toBeUndefined();
  expect(versionProblem(input)).toContain(`got '${input}'. The nearest release is '${nearest}'`);
});

it.each(['redis/redis-stack:6.2.6-v10', 'redis/redis-stack-server:edge'])(
  'answers the version %s with a hint about the modules option',
  (input) => {
    expect(resolveVersion(input)).toBeUndefined();
    expect(versionProblem(input)).toContain("use version '8.8' with modules: true");
  },
);

it.each(['', 'redis:', 'postgres:7', `redis@sha256:${'0a'.repeat(32)}`, '7.2\nforged', null, Number.NaN, {}])(
  'refuses %j and lists the releases in one line',
  (input) => {
    expect(resolveVersion(input)).toBeUndefined();
    expect(versionProblem(input)).toMatch(/^must be one of 6\.2, .*valkey-9\.1, got \S+$/);
  },
);
