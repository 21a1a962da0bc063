/** The shell of a container throws the same error as the other parts of a stand-in. */
export { Unsupported as Lacking } from '../../../shell/unsupported.js';
