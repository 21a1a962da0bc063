/** A deployment's own DNS records, and the routes of the IP addresses in them. */
import { canonicalHost, ipOf, mappedIpv4Of } from './hosts.js';
import type { LookupResult, RoutedNode, RouteTarget, RoutingOutcome, RoutingRule } from './rule.js';

interface NameRecord {
  /** Returns the result of one DNS lookup, or undefined to leave the name to the next table. */
  answer(): LookupResult | undefined;
  nodes(): readonly RoutedNode[];
}

export class DnsTable implements RoutingRule {
  readonly #records = new Map<string, NameRecord>();
  readonly #routes = new Map<string, (port: number) => RouteTarget>();

  /** Sets the DNS record of a hostname. A null `answer` removes the record. */
  setRecord(name: string, answer: NameRecord['answer'] | null, nodes: NameRecord['nodes'] = () => []): void {
    if (answer === null) this.#records.delete(canonicalHost(name));
    else this.#records.set(canonicalHost(name), { answer, nodes });
  }

  /**
   * Sets the function that routes each connection to an IP address by its port. A null `route` removes it.
   */
  setRoute(address: string, route: ((port: number) => RouteTarget) | null): void {
    if (route === null) this.#routes.delete(canonicalHost(address));
    else this.#routes.set(canonicalHost(address), route);
  }

  lookUp(name: string): LookupResult | undefined {
    return this.#records.get(name)?.answer();
  }

  nodesNamed(name: string): readonly RoutedNode[] | undefined {
    return this.#records.get(name)?.nodes();
  }

  route(host: string, port: number): RoutingOutcome | undefined {
    const answer = this.lookUp(host);
    if (answer === undefined)
      return this.#routeOf(host, port, 'a hostname of the test has had this IP address');
    if (answer === 'hangs' || 'error' in answer) return answer;
    const { address } = answer;
    return (
      this.#routeOf(address, port, 'the test has given this hostname to a node') ?? { realHost: address }
    );
  }

  #routeOf(address: string, port: number, why: string): RoutingOutcome | undefined {
    const mapped = mappedIpv4Of(address);
    const route = this.#routes.get(mapped ?? canonicalHost(address))?.(port);
    if (route === undefined) return undefined;
    return { address: mapped === undefined ? ipOf(address) : `::ffff:${mapped}`, route, why };
  }
}
