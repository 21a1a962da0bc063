/** Guesses the application's client libraries from its programs and its project, for clients that do not tell their name. */

import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseJson } from '../../api/drill-outcome.js';
import { decodeText } from '../../base/text.js';
import { NODE_CLIENT } from '../../drills/client-libraries.js';

const OTHER_LANGUAGES = [
  {
    client: 'redis-py',
    program:
      /^(?:python[\d.]*|flask|gunicorn|uvicorn|hypercorn|daphne|fastapi|celery|rq|uv|poetry|pipenv|.*\.py)$/,
    files: ['requirements.txt', 'pyproject.toml', 'Pipfile'],
  },
  {
    client: 'redis-rb',
    program: /^(?:ruby[\d.]*|bundle|rails|rackup|rake|puma|sidekiq|.*\.rb)$/,
    files: ['Gemfile'],
  },
];
const JOB_QUEUES: Readonly<Record<string, string>> = { celery: 'Celery', sidekiq: 'Sidekiq' };
/** The clients of Node.js, each with the packages that bring it. */
const PACKAGES = {
  ioredis: ['ioredis', 'bull', 'bullmq'],
  iovalkey: ['iovalkey'],
  'node-redis': ['redis', '@redis/client'],
};

export interface StartedPrograms {
  /** The names of those other than Node.js. */
  readonly others: readonly string[];
  readonly hasNode: boolean;
}

export function guessClients({ others, hasNode }: StartedPrograms, folder = '.'): string[] {
  const dependencies = hasNode ? dependenciesIn(join(folder, 'package.json')) : [];
  const ofNode = Object.entries(PACKAGES).flatMap(([client, names]) =>
    names.some((name) => dependencies.includes(name)) ? client : [],
  );
  if (others.length === 0) return ofNode.length > 0 || !hasNode ? ofNode : [NODE_CLIENT];
  const started = OTHER_LANGUAGES.filter(({ program }) => others.some((name) => program.test(name)));
  // A script, or a tool such as make, hides which language it starts.
  const ofFiles = OTHER_LANGUAGES.filter(({ files }) => files.some((name) => existsSync(join(folder, name))));
  const queues = Object.entries(JOB_QUEUES).flatMap(([name, queue]) => (others.includes(name) ? queue : []));
  return [...ofNode, ...(started.length > 0 ? started : ofFiles).map(({ client }) => client), ...queues];
}

function dependenciesIn(file: string): string[] {
  const manifest = existsSync(file) ? parseJson(decodeText(readFileSync(file))) : undefined;
  return Object.keys(Object(Object(manifest).dependencies));
}
