/** What was typed makes no sense; the message says what to type instead. */
export class CommandLineError extends Error {}

/** A missing or unknown subcommand, or too many arguments: exit code 2, where other errors have 1. */
export class UsageError extends CommandLineError {}
