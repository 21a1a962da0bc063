import { defineConfig } from 'vitest/config';

export default defineConfig({ test: { setupFiles: ['redis-test-cluster/setup'], silent: 'passed-only' } });
