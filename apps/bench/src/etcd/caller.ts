/** The etcd load generator, with one client per endpoint. Controlled by its parent over IPC. */
import { type LoadOptions, type LoadResult, runCallers } from "../load.ts";
import { beginSteadyWrites } from "../steady-writer.ts";
import { EtcdClient } from "./client.ts";

export { endWrites, nextWrite } from "../steady-writer.ts";

/** Connections per endpoint. Neither one nor ten gave higher throughput. */
const connections = 4;

let clients: readonly EtcdClient[] = [];

function keyOf(caller: number): Uint8Array {
  return new TextEncoder().encode(`caller-${caller}`);
}

export async function connect(endpoints: readonly string[]): Promise<void> {
  for (const client of clients) client[Symbol.dispose]();
  clients = endpoints.map((endpoint) => new EtcdClient(endpoint, { connections }));
  for (const client of clients) await client.status();
}

export function load(options: LoadOptions): Promise<LoadResult> {
  const keys = Array.from({ length: options.callers }, (_, caller) => keyOf(caller));
  return runCallers(options, (payload, caller) => {
    const key = keys[caller] as Uint8Array;
    const client = clients[caller % clients.length] as EtcdClient;
    return client.put(key, payload, caller);
  });
}

export function beginWrites(): void {
  const key = keyOf(0);
  beginSteadyWrites((payload, turn) => (clients[turn % clients.length] as EtcdClient).put(key, payload));
}
