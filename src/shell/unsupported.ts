/**
 * Thrown if a container or its script needs a feature that is not emulated. The message is a clause that is
 * printed after "because".
 */
export class UnsupportedContainer extends Error {}
