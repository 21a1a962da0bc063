import { defineConfig } from '@playwright/test';
import which from 'which';

const baseURL = `http://localhost:${process.env.PORT ?? 3000}`;
// Without a Chromium on the PATH, Playwright uses the one from `npx playwright install chromium`.
const executablePath = which.sync('chromium', { nothrow: true }) ?? undefined;

export default defineConfig({
  workers: 1, // all tests share the cluster and its faults
  webServer: { command: 'npm start', url: `${baseURL}/health`, reuseExistingServer: false },
  use: { baseURL, launchOptions: { executablePath } },
});
