/** Saves and restores a node's directives, users and cached scripts. */
import type { Node } from '../node.js';

/** @returns a function that restores the settings on a fresh node, inside Node.handle(). */
export function saveSettings({ config, acl, scripting }: Node): (node: Node) => void {
  const scripts = scripting?.saveCache() ?? [];
  if (config.changes === 0 && scripts.length === 0) return () => undefined;
  const directives = config.saveChanges();
  const users = acl.copyUsers();
  return (node) => {
    node.hasRestoredSettings = true;
    // Directives come first, because some of them change the default user or empty the script cache.
    node.config.restoreChanges(directives);
    node.acl.restoreUsers(users);
    node.scripting?.restoreCache(scripts);
  };
}
