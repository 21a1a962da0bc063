/** vitest has to transform this file when a test imports it. */
export const isLoaded = true;
