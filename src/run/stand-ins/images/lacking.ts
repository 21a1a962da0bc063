/** A container needs something that no stand-in has. The message completes "because". */
export class Lacking extends Error {}
