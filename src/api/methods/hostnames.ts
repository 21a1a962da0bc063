/** Methods for the deployment's table of names. */
import * as v from 'valibot';
import type { Methods } from '../method.js';
import { duration, node, nonEmpty, oneOf, oneOrMore, optional, withMetadata } from '../schema.js';
import { NODE_METHODS } from './nodes.js';
import { faultSchema } from './results.js';

/** Labels of at most 63 characters. The last one is no number, which rules out IP addresses. JSON Schema allows no flags. */
const HOSTNAME = /^(?![Ll][Oo][Cc][Aa][Ll][Hh][Oo][Ss][Tt]\.?$)(?:[\w-]{1,63}\.)*(?!\d+\.?$)[\w-]{1,63}\.?$/;

export const hostnameSchema = (maxLength = 253) =>
  withMetadata(v.pipe(v.string(), v.maxLength(maxLength), v.regex(HOSTNAME)), {
    expects: `a hostname of at most ${maxLength} characters other than localhost, such as 'redis.example.test' (only ASCII letters, digits, hyphens, underscores and dots)`,
  });

const delay = () => optional(duration(), 'Virtual time for which lookups still get the former answer.');
const needs = ['hostnames'] as const;
const certified = () =>
  withMetadata(
    v.union([
      v.pipe(v.string(), v.maxLength(253), v.regex(/^(?:\*\.)?[\w.-]+$/)),
      v.pipe(v.string(), v.ipv6()),
    ]),
    {
      expects: "a hostname or an IP address, such as 'redis.example.test' or '*.example.test'",
    },
  );

export const HOSTNAME_METHODS = {
  pointHostname: {
    summary:
      'Points a hostname at one or more nodes, for the nodes, the Sentinels and clients in virtual time.',
    params: () => ({ hostname: hostnameSchema(), node: oneOrMore(node()) }),
    options: () => ({ delay: delay() }),
    form: 'sync',
    needs,
  },
  setCertificateNames: {
    summary: 'Gives a node a certificate that lists only these hostnames and IP addresses.',
    params: () => ({ node: node(), names: nonEmpty(certified()) }),
    form: 'sync',
    needs,
  },
  followPrimary: {
    summary: 'Points a hostname at the primary, and moves it after each failover.',
    params: () => ({ hostname: hostnameSchema() }),
    options: () => ({ delay: delay() }),
    form: 'sync',
    topology: 'standalone',
    needs,
  },
  failHostname: {
    summary: 'Makes the lookups of a hostname fail or hang.',
    params: () => ({ hostname: hostnameSchema() }),
    options: () => ({ how: optional(oneOf('ENOTFOUND', 'EAI_AGAIN', 'hang'), 'Default ENOTFOUND.') }),
    result: faultSchema,
    form: 'sync',
    needs,
  },
  reschedule: {
    summary: 'Restarts a node with a new IP address for its hostnames. The old address swallows packets.',
    params: () => ({ node: node() }),
    options: () => {
      const { data, loadingFor } = NODE_METHODS['node.restart'].options();
      return { data, loadingFor, delay: delay() };
    },
    needs,
    skipsTime: true,
  },
} as const satisfies Methods;
