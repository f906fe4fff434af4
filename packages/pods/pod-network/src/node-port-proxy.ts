import { createSocket, type Socket as UdpSocket } from "node:dgram";
import { once } from "node:events";
import { connect, createServer, isIPv6, type Socket } from "node:net";
import { FabricError } from "@revoada/fabric";
import { arrivalAddressOf, isLocalAddress, RecentFailures } from "@revoada/utils/node";
import { contains } from "./core/ipv4.ts";
import { readNodes } from "./core/nodes.ts";
import { type Backend, backendsOf, type NetworkObject, type Service } from "./core/services.ts";

const connectTimeoutMs = 2_000;
const maxConnectAttempts = 3;
/** How long a backend that has failed is used only if all others have too. */
const avoidMs = 10_000;
const udpIdleMs = 30_000;
/** Per port: TCP connections, UDP flows, and clients remembered for session affinity. */
const maxClients = 4096;

/** The state of the cluster that a node's network follows. */
export interface NetworkState {
  readonly services: readonly Service[];
  /** The Node objects. */
  readonly nodes: readonly NetworkObject[];
  /** The names of the nodes that the failure detector considers dead. */
  readonly deadNodes: ReadonlySet<string>;
}

function isSame(a: Backend, b: Backend): boolean {
  return a.address === b.address && a.port === b.port;
}

/** Round robin with session affinity. */
class Balancer {
  backends: readonly Backend[] = [];
  affinitySeconds: number | undefined;
  readonly #clients = new Map<string, { readonly backend: Backend; readonly untilMs: number }>();
  readonly #failures = new RecentFailures(avoidMs);
  #turn = 0;

  avoid({ address, port }: Backend): void {
    this.#failures.add(`${address}:${port}`);
  }

  pick(client: string, failed: readonly Backend[] = []): Backend | undefined {
    const untried = this.backends.filter((one) => !failed.some((other) => isSame(one, other)));
    const working = untried.filter(({ address, port }) => !this.#failures.has(`${address}:${port}`));
    const candidates = working.length > 0 ? working : untried;
    const last = this.#clients.get(client);
    const isSticky =
      last !== undefined && last.untilMs > performance.now() && candidates.some((one) => isSame(one, last.backend));
    const backend = isSticky ? last.backend : candidates[this.#turn++ % candidates.length];
    this.#clients.delete(client);
    if (backend !== undefined && this.affinitySeconds !== undefined)
      this.#clients.set(client, { backend, untilMs: performance.now() + this.affinitySeconds * 1000 });
    if (this.#clients.size > maxClients) this.#clients.delete(this.#clients.keys().next().value as string);
    return backend;
  }
}

function relay(client: Socket, balancer: Balancer, failed: readonly Backend[] = []): void {
  if (client.destroyed) return;
  const backend = balancer.pick(client.remoteAddress ?? "", failed);
  if (backend === undefined || failed.length >= maxConnectAttempts) return void client.resetAndDestroy();
  const upstream = connect({
    host: backend.address,
    port: backend.port,
    allowHalfOpen: true,
    noDelay: true,
    keepAlive: true,
  });
  const retry = (): void => {
    balancer.avoid(backend);
    relay(client, balancer, [...failed, backend]);
  };
  upstream.setTimeout(connectTimeoutMs, () => upstream.destroy(new Error("connect timed out"))).once("error", retry);
  upstream.once("connect", () => {
    upstream
      .setTimeout(0)
      .off("error", retry)
      .on("error", () => client.destroy());
    client.pipe(upstream).pipe(client);
  });
  client.once("close", () => upstream.destroySoon());
}

/** Resolves with the function that closes the port and its connections. */
async function listenTcp(host: string, port: number, balancer: Balancer): Promise<() => void> {
  const clients = new Set<Socket>();
  const server = createServer({ allowHalfOpen: true, noDelay: true, keepAlive: true }, (client) => {
    clients.add(client.on("error", () => undefined).once("close", () => clients.delete(client)));
    relay(client, balancer);
  });
  server.maxConnections = maxClients;
  await once(server.on("error", () => undefined).listen(port, host), "listening");
  return () => {
    server.close();
    for (const client of clients) client.destroy();
  };
}

async function listenUdp(host: string, port: number, balancer: Balancer): Promise<() => void> {
  const server = createSocket(isIPv6(host) ? "udp6" : "udp4").on("error", () => undefined);
  const flows = new Map<
    string,
    { socket: UdpSocket; connected: Promise<void>; backend: Backend; timer: NodeJS.Timeout }
  >();
  const forget = (key: string): void => {
    clearTimeout(flows.get(key)?.timer);
    flows.get(key)?.socket.close();
    flows.delete(key);
  };
  server.on("message", (message, client) => {
    const key = `${client.address}:${client.port}`;
    let flow = flows.get(key);
    const previous = flow?.backend;
    if (previous === undefined || !balancer.backends.some((one) => isSame(one, previous))) {
      forget(key);
      const backend = balancer.pick(client.address);
      if (backend === undefined || client.port === 0 || flows.size >= maxClients) return;
      const socket = createSocket("udp4", (reply) => server.send(reply, client.port, client.address));
      socket.on("error", () => {
        balancer.avoid(backend);
        forget(key);
      });
      // Only a connected socket is told of "port unreachable" (udp(7)).
      const connected = new Promise<void>((resolve) =>
        socket.once("connect", resolve).connect(backend.port, backend.address),
      );
      flow = { socket, connected, backend, timer: setTimeout(forget, udpIdleMs, key) };
      flows.set(key, flow);
    }
    flow?.timer.refresh();
    void flow?.connected.then(() => {
      if (flows.get(key) === flow) flow.socket.send(message);
    });
  });
  const close = (): void => {
    for (const key of flows.keys()) forget(key);
    server.close();
  };
  const bound = once(server, "listening");
  server.bind(port, host);
  await bound.catch((error: unknown) => {
    close();
    throw error;
  });
  return close;
}

/** Serves NodePorts in user space. It needs no privileges and changes nothing on the host. */
export class NodePortProxy implements Disposable {
  readonly #node: { readonly name: string; readonly address: string };
  readonly #listeners = new Map<string, { readonly balancer: Balancer; readonly close: () => void }>();

  constructor(node: { readonly name: string; readonly address: string }) {
    this.#node = node;
  }

  /** Rejects with `NETWORK_PORT_IN_USE` after it has opened all other ports. Calls must not overlap. */
  async sync({ services, nodes, deadNodes }: NetworkState): Promise<void> {
    const routers = readNodes(nodes).filter(({ name }) => name !== this.#node.name);
    // Behind one-to-one NAT, the node can neither listen at its address nor rely on reaching it.
    const host = isLocalAddress(this.#node.address) ? this.#node.address : "0.0.0.0";
    const arrival = await arrivalAddressOf(this.#node.address);
    const obsolete = new Map(this.#listeners);
    const failures: string[] = [];
    for (const service of services) {
      for (const { name, protocol, nodePort } of service.ports) {
        if (nodePort === undefined || protocol === "sctp") continue;
        const endpoints = service.endpoints.filter(({ node }) => !service.isExternalLocal || node === this.#node.name);
        const key = `${nodePort}/${protocol}`;
        const balancer = this.#listeners.get(key)?.balancer ?? new Balancer();
        balancer.affinitySeconds = service.affinitySeconds;
        // This node has no route into the pod network, but a pod's own node forwards the same port.
        balancer.backends = backendsOf(endpoints, name, deadNodes).map((backend) => {
          if (backend.address === this.#node.address) return { ...backend, address: arrival };
          const router = routers.find(({ pods }) => contains(pods, backend.address));
          return router === undefined ? backend : { ...backend, address: router.address, port: nodePort };
        });
        if (obsolete.delete(key)) continue;
        try {
          const close = await (protocol === "tcp" ? listenTcp : listenUdp)(host, nodePort, balancer);
          this.#listeners.set(key, { balancer, close });
        } catch (error) {
          failures.push(`node port of ${service.namespace}/${service.name}: ${(error as Error).message}`);
        }
      }
    }
    for (const [key, { close }] of obsolete) if (this.#listeners.delete(key)) close();
    if (failures.length > 0) throw new FabricError("NETWORK_PORT_IN_USE", failures.join("; "), { retryable: true });
  }

  [Symbol.dispose](): void {
    for (const { close } of this.#listeners.values()) close();
    this.#listeners.clear();
  }
}
