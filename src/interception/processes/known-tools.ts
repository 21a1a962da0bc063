/** The programs that are known to be no Redis clients, by kind of tool. */

/** Each kind has patterns for whole names, as nameOfProgram() returns them, separated by white space. */
const NAMES = {
  /** The built-ins of a shell, and the utilities that scripts use for files, text and processes. */
  shell: `\\. : \\[ \\[\\[ alias break cd continue declare disown echo eval exec exit export false getopts hash jobs kill
    let local popd printf pushd pwd read readonly return set shift shopt source test trap true type typeset ulimit
    umask unalias unset wait
    g?awk base64 basename bc bzip2 cat chgrp chmod chown cksum cmp comm cp cut date dd diff dirname env envsubst expr
    file fold fuser [ef]?grep g(un)?zip head install jq killall ln logger ls lsof md5(sum)? mkdir mkfifo mktemp mv
    netstat nl od paste patch pgrep pidof pkill printenv ps readlink realpath rev rg rm rmdir rsync g?sed seq
    sha\\d*sum sleep sort split ss stat sync tac tail tar taskkill tee touch tr truncate uniq unzip uuidgen wc which
    xxd xz yes yq zcat zip zstd
    call copy del dir findstr md move rd ren xcopy`,
  /** What reporters and libraries run to query the terminal and the machine, or to watch files. */
  system: `arch chcp clear cls df du free getconf getent hostname id ioreg ldd locale lsb_release lscpu nproc reg
    resize scutil stty sw_vers sysctl system_profiler tasklist tput tty uname uptime ver vm_stat watchman where whoami
    wmic open xdg-open`,
  /** What scripts run to download a file, or to wait for a web server. */
  http: 'curl wget',
  /** These run a program that their arguments name. */
  launcher: 'command find flock xargs xvfb-run',
  versionControl: 'git git-lfs hg jj sl svn',
  packageManager: 'apk apt apt-get brew corepack dpkg npm npx pip[\\d.]* pnpm pnpx yarn yarnpkg',
  taskRunner: 'g?make just lerna moon nx task turbo',
  container: 'docker docker-compose docker-credential-.* nerdctl podman podman-compose',
  /** Compilers, bundlers, linters and converters. */
  compiler: `biome buf c\\+\\+ cc clang(\\+\\+)? cmake dprint esbuild g\\+\\+ gcc lightningcss ninja oxfmt oxlint protoc
    rustc sass swc tailwindcss tsc tsgo tsgolint openssl`,
  /** The engines of Prisma. */
  orm: '(query|schema|migration|introspection)-engine.* prisma-fmt.*',
  /** The browsers of end-to-end tests, with their drivers and video recorder. */
  browser: `(google[-\\s])?chrom(e|ium).* headless_shell firefox.* geckodriver msedge.* microsoft[-\\s]edge.* pw_run.*
    safaridriver ffmpeg.* ffprobe cypress xvfb`,
  /** The clients and servers of other databases. */
  database: `psql pg_\\w+ postgres initdb (create|drop)(db|user) mysql\\w* mariadb.* mongo.* sqlite3 sqlcmd duckdb
    clickhouse(-client)? cockroach cqlsh`,
  redisServer: '(redis|valkey|keydb)(-stack)?-(server|sentinel|check-).* dragonfly',
} as const;

export type ToolKind = keyof typeof NAMES;

const PATTERNS = Object.entries(NAMES).map(
  ([kind, names]) => [kind as ToolKind, new RegExp(`^(${names.split(/\s+/).join('|')})$`)] as const,
);

/** @param name the name of a program, as nameOfProgram() returns it. */
export function toolKindOf(name: string): ToolKind | undefined {
  return PATTERNS.find(([, pattern]) => pattern.test(name))?.[0];
}
