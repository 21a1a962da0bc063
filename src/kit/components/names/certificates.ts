/** Decides which hosts the generated certificates of the nodes list. */
import { throwInvalidArgument } from '../../../base/arguments.js';
import type { DeploymentState } from '../deployment-state.js';
import type { TestNode } from '../nodes/test-node.js';

/** The size limit of a certificate's list of names, whose length is encoded in 16 bits. */
const MAX_CERTIFIED_BYTES = 60_000;

export class Certificates {
  readonly #kit: DeploymentState;
  readonly #usual: () => readonly string[];
  readonly #onChosen: () => void;
  readonly #chosen = new Map<TestNode, readonly string[]>();

  /** @param usual gives the hostnames and made-up addresses for the nodes whose names the test has not chosen. */
  constructor(kit: DeploymentState, usual: () => readonly string[], onChosen: () => void) {
    this.#onChosen = onChosen;
    this.#kit = kit;
    this.#usual = usual;
  }

  /** Whether the test has chosen the names in the certificate of this node. */
  isChosen(node: TestNode): boolean {
    return this.#chosen.has(node);
  }

  /** The lists of names that setCertificateNames() has set, each with a description. */
  get setByUser(): [object, string][] {
    return [...this.#chosen].map(([{ name }, names]) => [names, `the certificate names of ${name}`]);
  }

  choose(node: TestNode, names: readonly string[]): void {
    const call = 'setCertificateNames()';
    if (this.#kit.backend.issuesCertificates !== true)
      throwInvalidArgument(
        call,
        'needs the generated certificate: start with tls: true, and without tls-cert-file',
      );
    checkLength(call, names);
    this.#chosen.set(node, [...names]);
    this.issue();
    this.#onChosen();
  }

  /** Reissues the default certificate with a new hostname. */
  add(call: string, name: string): void {
    if (this.#kit.backend.identity === null) return;
    const names = [...this.#usual(), name];
    checkLength(call, names);
    this.issue(names);
  }

  /**
   * Reissues the certificates. Call it when the hostnames, addresses or instances of the nodes have changed.
   */
  issue(usual?: readonly string[]): void {
    const { backend } = this.#kit;
    if (backend.issuesCertificates !== true) return;
    const chosen = new Map([...this.#chosen].map(([{ backendNode }, names]) => [backendNode, names]));
    backend.certify?.(usual ?? this.#usual(), chosen);
  }

  clear(): void {
    this.#chosen.clear();
    this.issue();
  }
}

function checkLength(call: string, names: readonly string[]): void {
  if (names.join('...').length > MAX_CERTIFIED_BYTES)
    throwInvalidArgument(
      call,
      `with TLS, all hostnames together may have at most ${MAX_CERTIFIED_BYTES} characters`,
    );
}
