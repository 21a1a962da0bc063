/** The arguments that Bitnami's images make of their variables. https://github.com/bitnami/containers/tree/main/bitnami/redis */
import { termsFor } from '../../../server/releases/releases.js';
import type { ShellEnvironment } from '../../../shell/tools.js';
import { UnsupportedContainer } from '../../../shell/unsupported.js';
import type { Image } from './image.js';

/** Converts the variables of a Bitnami container to server arguments, or throws UnsupportedContainer. */
export function bitnamiArguments({ kind, version }: Image, shell: ShellEnvironment): string[] {
  const { name } = termsFor(version);
  const prefix = name.toUpperCase();
  const value = (suffix: string): string => {
    const names = [suffix, suffix.replace('MASTER', 'PRIMARY')].map((one) => `${prefix}_${one}`);
    const file = shell.variables.get(`${names[0]}_FILE`);
    const text = file ? shell.files.read(shell.pathOf(file)) : null;
    if (file && text === null) throw new UnsupportedContainer(`the file in ${names[0]}_FILE is not mounted`);
    return text?.trimEnd() ?? names.map((one) => shell.variables.get(one)).find(Boolean) ?? '';
  };
  const isOn = (text = ''): boolean => /^(yes|true|1)$/i.test(text);
  const given = (directive: string, text: string, ...before: string[]): string[] =>
    text === '' ? [] : [`--${directive}`, ...before, text];
  if (isOn(value('TLS_ENABLED')) || isOn(value('SENTINEL_TLS_ENABLED')))
    throw new UnsupportedContainer("it sets up TLS through Bitnami's variables");

  if (kind === 'bitnami-sentinel') {
    const set = value('MASTER_SET') || (name === 'redis' ? 'mymaster' : 'myprimary');
    const primary = [value('MASTER_HOST') || name, value('MASTER_PORT_NUMBER') || '6379'];
    const lines = [
      `sentinel monitor ${set} ${primary.join(' ')} ${value('SENTINEL_QUORUM') || 2}`,
      `sentinel down-after-milliseconds ${set} ${value('SENTINEL_DOWN_AFTER_MILLISECONDS') || 60_000}`,
      `sentinel failover-timeout ${set} ${value('SENTINEL_FAILOVER_TIMEOUT') || 180_000}`,
      'sentinel resolve-hostnames yes',
      ...(value('MASTER_PASSWORD') === ''
        ? []
        : [`sentinel auth-pass ${set} ${JSON.stringify(value('MASTER_PASSWORD'))}`]),
    ];
    const file = `/opt/bitnami/${name}-sentinel/etc/sentinel.conf`;
    shell.files.write(
      file,
      shell.files.read(`/opt/bitnami/${name}-sentinel/mounted-etc/sentinel.conf`) ?? `${lines.join('\n')}\n`,
    );
    return [
      file,
      ...given('daemonize', 'no'),
      ...given('port', value('SENTINEL_PORT_NUMBER')),
      ...given('requirepass', value('SENTINEL_PASSWORD')),
      '--sentinel',
    ];
  }

  const password = value('PASSWORD');
  const mounted = (file: string): string[] =>
    [`/opt/bitnami/${name}/mounted-etc/${file}`].filter((path) => shell.files.read(path) !== null);
  if (password === '' && !isOn(shell.variables.get('ALLOW_EMPTY_PASSWORD')))
    throw new UnsupportedContainer(
      `its image starts only with ${prefix}_PASSWORD or ALLOW_EMPTY_PASSWORD=yes`,
    );
  const isReplica = /^(slave|replica)$/.test(value('REPLICATION_MODE'));
  const ownLogin = kind === 'bitnami-cluster' || value('REPLICATION_MODE') !== '' ? password : '';
  const [file] = mounted(`${name}.conf`);
  const settings = [
    ...given('port', value('PORT_NUMBER')),
    ...['--appendonly', value('AOF_ENABLED') || 'yes', '--save', value('RDB_POLICY').replaceAll('#', ' ')],
    ...given('requirepass', password),
    ...given('masterauth', isReplica ? value('MASTER_PASSWORD') : value('MASTER_PASSWORD') || ownLogin),
    ...given('aclfile', value('ACLFILE')),
    ...given('databases', value('DATABASES')),
    ...(isReplica ? ['--replicaof', value('MASTER_HOST'), value('MASTER_PORT_NUMBER') || '6379'] : []),
    ...(kind === 'bitnami-cluster' ? ['--cluster-enabled', 'yes'] : []),
    ...(value('DISABLE_COMMANDS').match(/[^\s,]+/g) ?? []).flatMap((command) => [
      '--rename-command',
      command,
      '',
    ]),
    ...mounted('overrides.conf').flatMap((path) => ['--include', path]),
  ];
  return [
    ...(file === undefined ? settings : [file, '--daemonize', 'no']),
    ...(value('EXTRA_FLAGS').match(/\S+/g) ?? []),
  ];
}
