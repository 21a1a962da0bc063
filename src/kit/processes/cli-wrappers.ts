export { NODE, removeWrappers as removeCliWrappers } from './wrappers.js';
