/** The type of a parameter that takes options. */

/**
 * The options as a function accepts them: an option that is `undefined` gets its default, as in
 * `version: process.env.REDIS_VERSION`. This differs from `Options` only with `exactOptionalPropertyTypes`.
 */
export type OptionsInput<Options> = {
  [Name in keyof Options]: undefined extends Options[Name]
    ? Options[Name] | NestedInput<Options[Name]> | undefined
    : Options[Name];
};

/** The same for an option whose value has only optional fields, such as `virtualTime`. A record such as `config` has none. */
type NestedInput<Value> = Value extends object
  ? string extends keyof Value
    ? never
    : object extends Value
      ? { [Name in keyof Value]: Value[Name] | undefined }
      : never
  : never;
