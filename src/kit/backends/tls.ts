/** The certificate of a cluster with TLS, and the directives for its nodes. */

import { didYouMean } from '../../base/arguments.js';
import { RedisTestClusterError } from '../../base/error.js';
import { realNowMs } from '../../runtime/natives.js';
import { Config, type ConfigValue } from '../../server/config/config.js';
import { ConfigError } from '../../server/config/config-error.js';
import { DIRECTIVES } from '../../server/config/directives.js';
import { IGNORED_NEWER_DIRECTIVES } from '../../server/config/ignored-directives.js';
import { createCertificate, type TlsIdentity } from '../../server/io/certificate.js';
import { type TlsSettings, tlsSettingsOf } from '../../server/io/tls-settings.js';
import { modulesOf, moduleWithDirective } from '../../server/modules/index.js';
import type { BackendOptions } from './backend.js';

/** Generates the cluster's certificate and key; null without TLS. */
export function generateTlsIdentity({ tls, host }: Pick<BackendOptions, 'tls' | 'host'>): TlsIdentity | null {
  return tls ? createCertificate([host, 'localhost'], realNowMs()) : null;
}

/**
 * The directives of a node with TLS. A client needs no certificate of its own, unless the test configures
 * that.
 */
export function tlsDirectives(config: BackendOptions['config'], port: number): Record<string, ConfigValue> {
  return {
    'tls-auth-clients': 'no',
    ...config,
    port: 0,
    'tls-port': port,
    'tls-cluster': true,
    'tls-replication': true,
  };
}

/** @throws RedisTestClusterError INVALID_ARGUMENT when `config` names files that cannot be read. */
export function tlsSettingsFor(
  { config, version, modules }: Pick<BackendOptions, 'config' | 'version' | 'modules'>,
  identity: TlsIdentity | null,
): TlsSettings | null {
  if (identity === null) return null;
  try {
    return tlsSettingsOf(
      new Config(tlsDirectives(config, 0), version, false, modulesOf(version, modules)).values,
      identity,
    );
  } catch (error) {
    throw invalidConfigError(error);
  }
}

/**
 * Wraps a configuration error as INVALID_ARGUMENT, with a hint.
 * @param option the start option that has the directive.
 */
export function invalidConfigError(cause: unknown, option = 'config'): RedisTestClusterError {
  const text = cause instanceof Error ? cause.message : String(cause);
  const name = /^Bad directive .*\(in '([\w-]+)/.exec(text)?.[1] ?? '';
  const module = moduleWithDirective(name);
  const known = [...Object.keys(DIRECTIVES), ...IGNORED_NEWER_DIRECTIVES.keys()];
  const similar = known.includes(name) ? '' : didYouMean(name, known);
  const meant = module === undefined ? similar : `. It needs the option modules: ['${module}']`;
  const addsRemedy = cause instanceof ConfigError && !cause.remedy.includes(`{ modules: ['${module}'] }`);
  const remedy = addsRemedy ? cause.remedy : '';
  return new RedisTestClusterError('INVALID_ARGUMENT', `${option}: ${text}${meant}${remedy}`, { cause });
}
