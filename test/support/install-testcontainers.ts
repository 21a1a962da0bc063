/**
 * Installs Testcontainers ahead of `npm run test:docker`, for an engine whose network cannot reach npm's registry,
 * and prints its folder: `node scripts/build/run.js test/support/install-testcontainers.ts`.
 */
import { testcontainersFolder } from './docker.js';

process.stdout.write(`${await testcontainersFolder()}\n`);
