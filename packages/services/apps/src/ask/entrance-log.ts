/** What the checks have learnt of the public addresses. It is stored, or a new leader would take a closed firewall for a missing hairpin. */

/** Of an address that an Ingress has had. */
export interface EntranceRecord {
  /** The nodes that have got a connection to it from outside. */
  readonly reachers: readonly string[];
  /** The ports at which such a node has failed, until any gets through again. */
  readonly closedPorts: readonly number[];
}

const unreached: EntranceRecord = { reachers: [], closedPorts: [] };

export class EntranceLog {
  readonly #records = new Map<string, EntranceRecord>();
  #onChange: (() => void) | undefined;

  /** By address. */
  get records(): ReadonlyMap<string, EntranceRecord> {
    return this.#records;
  }

  load(stored: ReadonlyMap<string, EntranceRecord>, onChange: () => void): void {
    for (const [address, record] of stored) this.#records.set(address, record);
    this.#onChange = onChange;
  }

  recordOf(address: string): EntranceRecord {
    return this.#records.get(address) ?? unreached;
  }

  /** Adds the entrances that Ingresses have now, and forgets the addresses that are no entrances any more. */
  update(entrances: { has(address: string): boolean }, ofIngresses: Iterable<string>): void {
    for (const address of ofIngresses)
      if (entrances.has(address) && !this.#records.has(address)) this.#set(address, unreached);
    for (const address of this.#records.keys()) {
      if (entrances.has(address)) continue;
      this.#records.delete(address);
      this.#onChange?.();
    }
  }

  noteReached(address: string, port: number, node: string): void {
    const { reachers, closedPorts } = this.recordOf(address);
    if (reachers.includes(node) && !closedPorts.includes(port)) return;
    this.#set(address, {
      reachers: [...new Set([...reachers, node])],
      closedPorts: closedPorts.filter((one) => one !== port),
    });
  }

  noteClosed(address: string, port: number): void {
    const { reachers, closedPorts } = this.recordOf(address);
    if (!closedPorts.includes(port)) this.#set(address, { reachers, closedPorts: [...closedPorts, port] });
  }

  #set(address: string, record: EntranceRecord): void {
    this.#records.set(address, record);
    this.#onChange?.();
  }
}
