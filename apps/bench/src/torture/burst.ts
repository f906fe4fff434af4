import { Worker } from "node:worker_threads";
import { connectNode, type NodeClient } from "@revoada/node";
import { isFabricError } from "@revoada/fabric";
import { type Daemon, Fleet } from "../fleet.ts";

/** Options of {@link burst}. */
export interface BurstOptions {
  readonly directory: string;
  readonly signal: AbortSignal;
  /** Writes that are asked for at once, over the leader's control socket. */
  readonly callers: number;
  /** YAML bodies of 1 MB that are applied concurrently, along with a list and a snapshot. */
  readonly large: number;
  /** Threads that use the CPU meanwhile. */
  readonly busy: number;
}

/** The result of one burst. */
export interface BurstFigures {
  readonly acknowledged: number;
  readonly tookMs: number;
  /** Leader changes and errors. */
  readonly findings: readonly string[];
}

const connections = 48;
const largeResources = 400;
const paddingBytes = 2_500;

const encoder = new TextEncoder();

function small(name: string): Uint8Array {
  return encoder.encode(
    `apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: ${name}\ndata:\n  key: value of ${name}\n`,
  );
}

function many(name: string): Uint8Array {
  const padding = "x".repeat(paddingBytes);
  const one = (at: number): string =>
    `apiVersion: v1\nkind: Secret\nmetadata:\n  name: ${name}-${at}\ndata:\n  key: ${padding}\n`;
  return encoder.encode(Array.from({ length: largeResources }, (_, at) => one(at)).join("---\n"));
}

async function drain(chunks: AsyncIterable<unknown>): Promise<void> {
  for await (const _ of chunks);
}

/** Asks the leader of a cluster that has just formed for many writes at once. */
export async function burst(options: BurstOptions): Promise<BurstFigures> {
  const { directory, signal, callers, large, busy } = options;
  // Not detached: Linux schedules by session, and the busy threads must compete with the daemons.
  await using fleet = new Fleet({ directory, size: 3, hostOf: () => ({ detached: false }) });
  await fleet.form();
  const before = await fleet.whole({ alive: 3 });
  signal.throwIfAborted();
  const clients = await connectAll(before.daemon, Math.min(connections, callers));
  const burners = Array.from({ length: busy }, () => new Worker("for (;;);", { eval: true }));
  try {
    const { refused, ...figures } = await ask(clients, callers, large);
    const after = await fleet.leader();
    const from = before.status.consensus.term;
    const to = after.status.consensus.term;
    const findings = [...refused].map(([code, count]) => `${count} callers got ${code}`);
    if (from !== to) findings.unshift(`the leader of term ${from} was replaced, it is term ${to} now`);
    return { ...figures, findings };
  } finally {
    await Promise.all([
      ...clients.map((client) => client[Symbol.asyncDispose]()),
      ...burners.map((one) => one.terminate()),
    ]);
  }
}

/** Connects one at a time: on a busy host, the last of many simultaneous connections would time out before the burst starts. */
async function connectAll(daemon: Daemon, count: number): Promise<readonly NodeClient[]> {
  const clients: NodeClient[] = [];
  while (clients.length < count) clients.push(await connectNode(daemon.directory));
  return clients;
}

async function ask(
  clients: readonly NodeClient[],
  callers: number,
  large: number,
): Promise<{ readonly acknowledged: number; readonly tookMs: number; readonly refused: ReadonlyMap<string, number> }> {
  const refused = new Map<string, number>();
  let acknowledged = 0;
  const count = (work: Promise<unknown>): Promise<void> =>
    work.then(
      () => void (acknowledged += 1),
      (error: unknown) => {
        const code = isFabricError(error) ? error.code : String(error);
        refused.set(code, (refused.get(code) ?? 0) + 1);
      },
    );
  const through = (at: number): NodeClient["face"] => (clients[at % clients.length] as NodeClient).face;
  const startedMs = performance.now();
  const work = Array.from({ length: callers }, (_, at) =>
    count(through(at).apply({ format: "yaml", body: small(`caller-${at}`) })),
  );
  for (let at = 0; at < large; at += 1)
    work.push(count(through(at).apply({ format: "yaml", body: many(`large-${at}`) })));
  work.push(count(through(0).list({ kind: "ConfigMap" })), count(drain(through(1).snapshot())));
  await Promise.all(work);
  return { acknowledged, refused, tookMs: performance.now() - startedMs };
}
