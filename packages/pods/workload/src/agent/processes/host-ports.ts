import { createSocket } from "node:dgram";
import { createServer } from "node:net";
import { type PodNetwork, PodRuntimeError, type Random, type RunPod, type RunPort } from "@revoada/fabric";

/** An inclusive range of node ports. */
export interface PortRange {
  readonly from: number;
  readonly to: number;
}

/** Below Linux's ephemeral ports and Kubernetes' NodePorts. */
export const defaultPortRange: PortRange = { from: 20_000, to: 29_999 };

type Protocol = RunPort["protocol"];

/** Whether a program could listen on the port now. */
function isPortFree(port: number, protocol: Protocol): Promise<boolean> {
  return new Promise((resolve) => {
    if (protocol === "UDP") {
      const socket = createSocket("udp4");
      socket.once("error", () => resolve(false));
      socket.bind(port, () => socket.close(() => resolve(true)));
      return;
    }
    const server = createServer();
    server.once("error", () => resolve(false));
    server.listen({ port, exclusive: true }, () => server.close(() => resolve(true)));
  });
}

/** Assigns a node port to each port of a pod. Rejects with `RUNTIME_PORT_IN_USE`. */
export async function assignPorts(
  pod: RunPod,
  options: {
    readonly range: PortRange;
    readonly random: Random;
    /** Ports that other pods of this node were given, whether they listen yet or not. */
    readonly taken: ReadonlySet<string>;
  },
): Promise<PodNetwork["ports"]> {
  const taken = new Set(options.taken);
  const assigned: PodNetwork["ports"][number][] = [];
  for (const one of pod.ports) {
    const fixed = one.hostPort ?? (pod.hostNetwork ? one.containerPort : undefined);
    const port = fixed ?? (await findFree(one.protocol, { ...options, taken }));
    if (fixed !== undefined && (taken.has(portKey(one.protocol, fixed)) || !(await isPortFree(fixed, one.protocol))))
      throw new PodRuntimeError("RUNTIME_PORT_IN_USE", `${one.protocol} port ${fixed} of the node is in use`);
    taken.add(portKey(one.protocol, port));
    assigned.push({ ...one, port });
  }
  return assigned;
}

export function portKey(protocol: Protocol, port: number): string {
  return `${protocol}:${port}`;
}

async function findFree(
  protocol: Protocol,
  { range, random, taken }: Parameters<typeof assignPorts>[1],
): Promise<number> {
  const size = range.to - range.from + 1;
  // A random start keeps several nodes on one machine from trying the same ports.
  const start = Math.floor(random.float() * size);
  for (let offset = 0; offset < size; offset += 1) {
    const port = range.from + ((start + offset) % size);
    if (!taken.has(portKey(protocol, port)) && (await isPortFree(port, protocol))) return port;
  }
  throw new PodRuntimeError("RUNTIME_PORT_IN_USE", `no ${protocol} port from ${range.from} to ${range.to} is free`);
}
