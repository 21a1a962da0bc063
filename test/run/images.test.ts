/** What the stand-ins make of the names of images, and of the commands of containers. */
import { execFileSync } from 'node:child_process';
import { describe, expect, it } from 'vitest';
import { type Image, imageOf } from '../../src/run/stand-ins/images/image.js';
import { MountedFiles } from '../../src/run/stand-ins/images/mounted-files.js';
import { serverCommandOf } from '../../src/run/stand-ins/images/server-command.js';
import { Shell } from '../../src/shell/interpreter.js';
import { needs, program } from '../support/needs.js';

const DIGEST = `@sha256:${'ab'.repeat(32)}`;

describe('the name of a Docker image', () => {
  it.each([
    ['redis', '8.8', true, false],
    ['redis:alpine', '8.8', true, false],
    ['redis:alpine3.21', '8.0', true, false],
    ['redis:alpine3.18', '7.2', false, false],
    ['redis:buster', '6.2', false, false],
    ['redis:7-bullseye', '7.0', false, false],
    ['redis:7-alpine3.21', '7.4', false, false],
    ['redis:7.0-alpine3.20', '7.0', false, false],
    ['redis:7-alpine', '7.4', false, false],
    [`docker.io/library/redis:7.2.5-bookworm${DIGEST}`, '7.2', false, false],
    ['localhost:5000/redis:5.0.3', '6.2', false, true],
    ['redis:8.0.4', '8.0', true, false],
    ['redis:8.2-alpine', '8.2', true, false],
    ['redis:6-alpine', '6.2', false, false],
    ['redis:8.10.0', '8.8', true, true],
    [`redis${DIGEST}`, '8.8', true, true],
    ['redis:unstable', '8.8', true, true],
    ['redis/redis-stack', '7.4', true, false],
    ['redis/redis-stack-server:6.2.6-v9', '7.2', true, true],
    ['redislabs/rejson:2.0.11', '7.4', true, true],
    ['valkey/valkey:8', 'valkey-8.1', false, false],
    ['valkey/valkey:7.2', 'valkey-7.2', false, false],
    ['valkey/valkey-bundle:9.1', 'valkey-9.1', false, true],
    ['bitnami/redis:7.4.1-debian-12-r0', '7.4', false, false],
  ])('%s maps to version %s (has modules: %s, prints a notice: %s)', (name, ...expected) => {
    const { version, modules, notice, mistake } = imageOf(name) as Image;
    expect(mistake).toBeUndefined();
    expect([version, modules.length > 0, notice !== null]).toEqual(expected);
  });

  it.each(['Redis:7', 'redis:', 'redis:-alpine', '/redis:7', 'redis:v7', 'valkey:8', 'redis-stack'])(
    "'%s' cannot be pulled",
    (name) => expect(imageOf(name)?.mistake).toBeTypeOf('string'),
  );

  it('shows that redis-stack has RedisInsight and redis-stack-server does not', () => {
    expect(imageOf('redis/redis-stack')?.hasInsight).toBe(true);
    expect(imageOf('redis/redis-stack-server')?.hasInsight).toBeUndefined();
  });

  it.each(['postgres:16', 'redis/redisinsight', 'oliver006/redis_exporter', ''])(
    "'%s' has no stand-in",
    (name) => expect(imageOf(name)).toBeNull(),
  );
});

describe('the command of a container', () => {
  const argvOf = async (name: string, command?: string[], variables: Record<string, string> = {}) => {
    const start = { image: imageOf(name) as Image, command, entrypoint: undefined, folder: undefined };
    const { argv } = await serverCommandOf(
      { ...start, variables: Object.entries(variables) },
      new MountedFiles([]),
    );
    return argv;
  };

  it('starts the server as the entrypoint of its image does', async () => {
    expect(await argvOf('redis')).toEqual([]);
    expect(await argvOf('redis', ['--port', '7000'])).toEqual(['--port', '7000']);
    expect(await argvOf('redis', ['redis-sentinel', 's.conf'])).toEqual(['s.conf', '--sentinel']);
    expect(await argvOf('redis', ['sh', '-c', 'exec redis-server --requirepass "$P"'], { P: 'é x' })).toEqual(
      ['--requirepass', 'é x'],
    );
    expect(await argvOf('redis/redis-stack', undefined, { REDIS_ARGS: '--save 60 1' })).toEqual([
      ...['--loadmodule', '/opt/redis-stack/lib/redisearch.so', 'MAXSEARCHRESULTS', '10000'],
      '--save',
      '60',
      '1',
    ]);
    expect((await argvOf('bitnami/redis', undefined, { REDIS_PASSWORD: 'p' })).join(' ')).toContain(
      '--requirepass p',
    );
  });

  it.each([
    [['sh', '-c', 'apk add curl && redis-server'], "it runs 'apk'"],
    [['sh', '-c', 'redis-server & wait'], "its shell script uses '&'"],
    [['sh', '-c', 'redis-server /etc/*.conf'], "its shell script uses '/etc/*.conf'"],
    [['sh', '-c', 'redis-server --requirepass pa$$word'], "its shell script uses '$$'"],
    [['sh', '-c', 'cp /a /b && redis-server /b'], 'cp: /a: No such file or directory'],
    [['sh', '-c', 'echo /s > /s; /s'], 'start each other without end'],
    [['sh', '-c', 'for p in 1 2; do redis-server --port $p; done'], "its shell script uses 'for'"],
    [['sh', '-c', 'redis-server; if true'], 'has a syntax error'],
    [['sh', '-c', 'while true; do sleep 1; done'], 'has a loop that does not end'],
  ])('%j is refused, and the error says why', (command, cause) =>
    expect(argvOf('redis', command)).rejects.toThrow(cause),
  );

  it.each([
    ['redis:7-alpin', undefined, "its tag has the word 'alpin'"],
    ['redis:lastest', undefined, "its tag has the word 'lastest'"],
    ['redis:7-alpine', ['bash', '-c', 'redis-server'], 'bash: not found'],
    ['redis:7-alpine', ['sh', '-c', 'echo "#!/bin/bash\nredis-server" > /s; /s'], 'bash: not found'],
    ['redis:7', ['valkey-server'], "it runs 'valkey-server'"],
  ])('is refused for the image %s with %j', (name, command, cause) =>
    expect(argvOf(name, command)).rejects.toThrow(cause),
  );

  it('may run rm before it starts redis-server', async () => {
    const script =
      'echo a > /data/a; rm -f /data/a /data/b && redis-server $(cat /data/a) $(rm /data/a || echo gone)';
    expect(await argvOf('redis', ['sh', '-c', script])).toEqual(['gone']);
  });

  it("may use bash's [[ ]] conditions and brace expansion", async () => {
    const script = '[[ -z $A && ! ab != a* ]] && redis-server {1..2} x{a,b}';
    expect(await argvOf('redis', ['bash', '-c', script])).toEqual(['1', '2', 'xa', 'xb']);
  });

  it('is accepted for an image with any tag in another registry', async () =>
    expect(await argvOf('example.com/redis:prod')).toEqual([]));
});

describe("the built-in shell that interprets a container's command", () => {
  // biome-ignore-start lint/suspicious/noTemplateCurlyInString: these are variables of the shell.
  const SCRIPTS = [
    `A="x  y"; printf '[%s]' $A "$A" '$A' a\\ b "" \${B:-"$A"z} \${A:+set}`,
    'false && echo no || echo yes; true || echo no; echo $?',
    '[ "$(echo PONG | grep -i pong)" = PONG ] || exit 3; exit 4',
    'set -e; false || echo on; false; echo off',
    'A=1\ncat <<EOF\n"$A" \\$A\nEOF\ncat <<\'EOF\'\n$A `x`\nEOF\n',
    'echo a \\\n b # comment\necho "c#d" 2>&1 >/dev/null',
    'until true; do echo no; done; if ! [ -n "$B" ]; then echo unset; else echo set; fi',
    'if false\nthen echo 1\nelif true; then\n if true; then echo 2; fi\nfi && echo 3',
    `printf 'a $H\\n\${P}\\n' | sed -e 's/$H/h/g' -e 's|\${P}|1 2|' | awk '{ print $2 }'`,
    'A=; while [ "$A" != xx ]; do A=x$A; echo $A; done',
    'set -eu; echo ${A:-a}; echo "$A"; echo off',
    'set -o nounset; set +u; echo "$A" on',
    'set -e; export A=$(false); echo on; A=$(false); echo off',
    'A=$(exit 3); echo $?; set -o errexit; echo $(false; echo off) on',
    'P=old; P=new echo $P; P=new sh -c "echo \\$P"; A=1 B=$A; echo $P $B',
    `P="a b"; printf '[%s]' \${P:+--pass "$P"} \${N:-""} \${N:+x} x\${N:-1 "2 3"}y "\${N:-c d}"`,
    `set -e -- a "b c"; set -- "$@" d; set -o nounset; printf '[%s]' "$@" $# "$*"`,
    `A=1; B=2; export B; D=4 true; D=5; set -a; C=3; sh -c 'echo $A,$B,$C,$D'; echo $(echo $A)`,
    'for a in 1 "2 3" 4 5; do [ "$a" = 1 ] && continue; echo $a; [ ! "$a" = 4 ] || break; done',
    'f() { echo "$1"; shift; return $#; }; f a b c; echo $? `echo d` $((7000 + 2 * (3 - 1))) {1..2}',
    'for a in b.conf x "*"; do case $a in "*") echo star;; *.conf|y) echo ${a%.*} ${a##*.};; [a-z]) echo letter;; esac; done',
    'A=1; (A=2; exit 3); echo $? $A; { echo a; echo b; } | grep b; : ${B:=2}; unset A; echo $A$B',
    'set -e; if true; then false && true; fi; ! true; echo on; (false); echo off',
    'cat <<-END\n\t\\$A \\"\n\tEND',
    'sh -ec "false; echo off"; echo $?',
    'X=1; echo a | X=2; echo $X; echo a | exit 3; echo after $?; exit 300',
    `echo a1 | grep -E '^[[:lower:]][[:digit:]]+$'; echo 'a 1' | sed 's/[[:space:]]/-/'`,
  ];
  // biome-ignore-end lint/suspicious/noTemplateCurlyInString: see above.

  const programs = needs(...['dash', 'sh', 'cat', 'grep', 'sed', 'awk'].map((name) => program(name)));

  it.each([
    ['cat <<< a', '<<<'],
    ["echo 1 | grep -E '\\d'", 'grep with'],
    ["echo a | grep -E '(?:a)'", '(?'],
    ["echo 1 | sed 's/\\d/x/'", 'sed with'],
    ["echo a | grep -E '[[:constructor:]]'", '[:constructor:]'],
  ])('refuses %s', async (script, words) => {
    const streams = { stdin: '', isTty: false, print: () => undefined, printError: () => undefined };
    const shell = new Shell(new MountedFiles([]), [], '/', {});
    await expect(shell.run(['sh', '-c', script], streams)).rejects.toThrow(words);
  });

  it('gives the same output and exit status as dash', programs, async () => {
    for (const script of SCRIPTS) {
      let output = '';
      const print = (text: string): void => {
        output += text;
      };
      const shell = new Shell(new MountedFiles([]), [], '/', {});
      const code = await shell.run(['sh', '-c', script], {
        stdin: '',
        isTty: false,
        print,
        printError: () => undefined,
      });
      const real = execFileSync('sh', ['-c', 'dash -c "$0"; echo $?', script], {
        env: { PATH: process.env['PATH'] },
        stdio: 'pipe',
      });
      expect(`${output}${code}\n`, script).toBe(String(real));
    }
  });
});
