/**
 * `npm run renew [YYYY-MM-DD]` moves everything that the checks install from npm to the start of that day, or of
 * today: .ci/npm-date, the exact versions in each package.json (within their major releases) and the lock files.
 */
import { execSync } from 'node:child_process';
import {
  copyFileSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const MANIFEST = 'package.json';
const LOCK = 'package-lock.json';

const today = new Date().toISOString().slice(0, 10);
const [date = today] = process.argv.slice(2);
// A day in the future would lock nothing.
if (!/^\d{4}-\d\d-\d\d$/.test(date) || Number.isNaN(Date.parse(date)) || date > today) {
  process.stderr.write('Usage: npm run renew [YYYY-MM-DD], with today or an earlier day\n');
  process.exit(2);
}

for (const project of ['.', 'site', ...readdirSync('examples').map((name) => join('examples', name))]) {
  if (!existsSync(join(project, MANIFEST))) continue;
  // In the project's own folder, npm would keep the versions that are locked or installed there.
  const draft = mkdtempSync(join(tmpdir(), 'renew-'));
  try {
    renew(project, draft);
  } finally {
    rmSync(draft, { recursive: true, force: true });
  }
}
writeFileSync('.ci/npm-date', `${date}\n`);
process.stdout.write(`The packages are those of ${date}. Run npm ci.\n`);

/** @param {string} project @param {string} draft an empty folder */
function renew(project, draft) {
  const manifest = JSON.parse(readFileSync(join(project, MANIFEST), 'utf8'));
  /** @param {(name: string, version: string) => string} versionOf */
  const lockWith = (versionOf) => {
    for (const list of [manifest.dependencies, manifest.devDependencies])
      for (const name of Object.keys(list ?? {})) list[name] = versionOf(name, list[name]);
    writeFileSync(join(draft, MANIFEST), `${JSON.stringify(manifest, null, 2)}\n`);
    const flags =
      '--package-lock-only --omit-lockfile-registry-resolved --ignore-scripts --no-audit --no-fund';
    execSync(`npm install --before ${date} ${flags}`, { cwd: draft, stdio: 'inherit' });
    return JSON.parse(readFileSync(join(draft, LOCK), 'utf8')).packages;
  };
  // A prerelease stays, because its names need not sort by age.
  const newest = lockWith((_, version) => version.replace(/^[\d.]+$/, '^$&'));
  lockWith((name) => newest[`node_modules/${name}`].version);
  for (const file of [MANIFEST, LOCK])
    if (existsSync(join(project, file))) copyFileSync(join(draft, file), join(project, file));
}
