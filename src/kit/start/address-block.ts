/**
 * The key of an internal option with which the setup entry gives a deployment its own block of simulated IP
 * addresses. The entry uses it before it loads the code of nodes.
 */
export const ADDRESS_BLOCK_OPTION = Symbol('address block');
