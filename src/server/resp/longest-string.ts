/** The maximum length of a JavaScript string: 24 less than Redis's 512 MB limit. Tests replace it with a small number. */
export const LONGEST_STRING = 2 ** 29 - 24;
