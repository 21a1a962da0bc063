/** The options of a describe block whose subject is what one test or block leaves for the next. */
export const IN_ORDER: object = { shuffle: false };
