/** The URL holds the scene, so that it can be shared. */

export const urlParams = new URLSearchParams(location.hash.slice(1));

// The address also changes with Back and Forward, and when the user edits it.
addEventListener('hashchange', () => location.reload());

/** Reloads the page with another scene. */
export function openScene(what: Readonly<Record<string, string>>): void {
  location.hash = new URLSearchParams(what).toString();
}
