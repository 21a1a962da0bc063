/**
 * Options for an `it` or `describe` that takes about a second of CPU time or more, in a file whose other tests are quick.
 * `npm test` skips and counts it, and `npm run test:slow` runs it. A file of only such tests is named `*.slow.test.ts` instead.
 */
export const SLOW = { tags: ['slow'] };
