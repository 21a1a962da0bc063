/** The build replaces this name with the version in package.json. */
declare const PACKAGE_VERSION: string | undefined;

/** The version of this package; null for sources that were not built. */
export const VERSION = typeof PACKAGE_VERSION === 'string' ? PACKAGE_VERSION : null;
