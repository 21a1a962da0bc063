/** A container or its script needs something that no stand-in has. The message completes "because". */
export class UnsupportedContainer extends Error {}
