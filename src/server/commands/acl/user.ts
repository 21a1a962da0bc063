/** An ACL user: passwords, flags and selectors (struct user in server.h). */
import { type ByteString, byteStringToBytes } from '../../resp/byte-string.js';
import { sha256 } from '../../structures/sha.js';
import { Selector } from './selector.js';

/** The name under which a node's modules log in to other nodes of this process. No ACL user can have it, because of the space. */
export const INTERNAL_USER = 'internal connection';

export const DEFAULT_USER = 'default';

export class User {
  readonly name: ByteString;
  enabled = false;
  /** `nopass`: any password is accepted. */
  noPassword = false;
  /** The flag `skip-sanitize-payload` or `sanitize-payload`; null for neither. RESTORE ignores it here. */
  sanitizing: 'skip' | 'sanitize' | null;
  /** The passwords' SHA-256 hashes, in hex. */
  passwords: readonly string[] = [];
  /** The permissions given outside parentheses. */
  root: Selector;
  /** The additional selectors, given in parentheses. */
  selectors: readonly Selector[] = [];
  /** Whether the user may do everything, so no check is needed. Updated by `settle`. */
  isUnrestricted = false;

  constructor(name: ByteString, options: { readonly allChannels: boolean; readonly sanitizes: boolean }) {
    this.name = name;
    this.sanitizing = options.sanitizes ? 'sanitize' : null;
    this.root = new Selector(options.allChannels);
  }

  get allSelectors(): readonly Selector[] {
    return this.selectors.length === 0 ? [this.root] : [this.root, ...this.selectors];
  }

  /** Copies everything from `other` except its name. */
  become(other: User): void {
    this.enabled = other.enabled;
    this.noPassword = other.noPassword;
    this.sanitizing = other.sanitizing;
    this.passwords = other.passwords;
    this.root = other.root.copy();
    this.selectors = other.selectors.map((selector) => selector.copy());
    this.settle();
  }

  /** Call this after applying rules. */
  settle(): void {
    this.isUnrestricted = this.allSelectors.some((selector) => selector.allowsEverything);
  }

  accepts(password: ByteString): boolean {
    return this.enabled && (this.noPassword || this.passwords.includes(hashPassword(password)));
  }
}

export function hashPassword(password: ByteString): string {
  return Buffer.from(sha256(byteStringToBytes(password))).toString('hex');
}
