import { once } from "node:events";
import { type AddressInfo, createServer, isIP, type Socket } from "node:net";
import { kubernetesEndpointKey } from "@revoada/access/internal";
import type { AgentAccess } from "@revoada/fabric";
import {
  formatAddress,
  hostOf,
  isLoopback,
  messageOf,
  Notifier,
  onAbort,
  parseAddress,
  retry,
  sleep,
  splitAddress,
} from "@revoada/utils";
import { kubeletPort, metricsFact } from "@revoada/workload/internal/controller";
import type { Node } from "@revoada/workload/internal/objects";
import { objectOf } from "@revoada/workload/objects";
import type { PodHostNeeds } from "../needs.ts";
import type { RuntimeReport } from "../programs.ts";
import { isTrusted } from "../volumes/context.ts";
import { kubeletProtocol, maxConnections } from "./protocol.ts";
import type { KubeletServer } from "./server.ts";

const replayWaitMs = 30_000;

interface ListenerContext extends PodHostNeeds {
  readonly agents: AgentAccess;
  /** The Node's `InternalIP`. */
  readonly address: () => string;
}

/** The port that monitoring tools expect of a kubelet, until the signal aborts. Before the first connection it is only a socket. */
export class KubeletListener {
  readonly #context: ListenerContext;
  readonly #port = Promise.withResolvers<number>();
  #server: Promise<KubeletServer> | undefined;
  #error: string | undefined;

  /** `listen` is `auto`, `off` or an address. */
  constructor(context: ListenerContext, listen = "auto") {
    this.#context = context;
    const withdraw = context.transport.handle(kubeletProtocol, {
      onStream: async (stream) => (await import("./relay.ts")).acceptRelayed(stream, await this.#load(), context),
    });
    onAbort(context.signal, withdraw);
    void retry("failed to serve the node's metrics", context, () => this.#start(listen));
  }

  /** Resolves once the Node needs a new `daemonEndpoints`. */
  get port(): Promise<number> {
    return this.#port.promise;
  }

  reports(): readonly RuntimeReport[] {
    return this.#error === undefined ? [] : [{ name: "metrics", state: "starting", error: this.#error }];
  }

  async #start(listen: string): Promise<void> {
    const { node, objects, transport, logger, signal } = this.#context;
    await this.#untilReplayed();
    if (listen !== "auto" && listen !== "off") return this.#listen(splitAddress(listen));
    const stored = await objects.get({ kind: "Node", name: node.name }, { consistency: "stale", signal });
    const previous = (stored && objectOf<Node>(stored).status?.daemonEndpoints?.kubeletEndpoint?.Port) ?? 0;
    if (listen === "off") return previous === 0 ? undefined : this.#port.resolve(0);
    if (previous === 0) await this.#untilKubernetesIsServed();
    const peerHost = parseAddress(transport.listening()[0] ?? "")?.host ?? "";
    const host = isIP(peerHost) === 0 ? "127.0.0.1" : peerHost;
    // Without a quorum, Prometheus would not learn of another port than the previous one.
    const listenElsewhere = (): Promise<void> =>
      this.#listen({ host, port: previous }).catch(() => this.#listen({ host, port: 0 }));
    if (isLoopback(formatAddress(host, 0))) return listenElsewhere();
    await this.#listen({ host, port: kubeletPort }).catch((error: unknown) => {
      logger.warn("serving the node's metrics on another port than kubelet's", { reason: messageOf(error) });
      return listenElsewhere();
    });
  }

  /** After a crash, the replica shows an old Node and old roles until it has applied its log again. */
  async #untilReplayed(): Promise<void> {
    const { cluster, clock, signal } = this.#context;
    const { consensus } = cluster.replica();
    const { commitIndex } = consensus.status();
    const untilMs = clock.monotonicMs() + replayWaitMs;
    while (!signal.aborted && consensus.status().appliedIndex < commitIndex && clock.monotonicMs() < untilMs)
      await sleep(50, this.#context);
  }

  async #untilKubernetesIsServed(): Promise<void> {
    const { nodes, signal } = this.#context;
    const changed = new Notifier();
    const isServed = (): boolean =>
      nodes
        .membership()
        .members.values()
        .some(({ keys }) => keys.has(kubernetesEndpointKey));
    await changed.until(isServed, signal).finally(nodes.onChange(() => changed.notify()));
  }

  async #listen({ host, port }: { readonly host: string; readonly port: number }): Promise<void> {
    const { node, cluster, logger, signal } = this.#context;
    if (signal.aborted) return;
    const server = createServer({ pauseOnConnect: true, noDelay: true }, (socket) => void this.#accept(socket));
    server.maxConnections = maxConnections;
    await once(server.listen({ host, port }), "listening").catch((error: unknown) => {
      this.#error = messageOf(error);
      throw error;
    });
    this.#error = undefined;
    if (signal.aborted) return void server.close();
    onAbort(signal, () => server.close());
    server.on("error", (error) => logger.warn("the metrics listener reported an error", { error }));
    const bound = (server.address() as AddressInfo).port;
    cluster.gossip().set(metricsFact, formatAddress(node.addresses.map(hostOf)[0] ?? host, bound));
    logger.info("serving the node's metrics", { address: formatAddress(host, bound) });
    this.#port.resolve(bound);
  }

  async #accept(socket: Socket): Promise<void> {
    const context = this.#context;
    socket.on("error", () => socket.destroy());
    socket.once(
      "close",
      onAbort(context.signal, () => socket.destroy()),
    );
    try {
      if (isTrusted(context, context.node.id))
        (await (await this.#load()).prepare(context.node.id, context.address()))(socket);
      else await (await import("./relay.ts")).relay(socket, context.address(), context);
    } catch (error) {
      context.metrics.count("revoada_metrics_connection_failures_total");
      context.logger.debug("failed to serve a connection for metrics", { error });
      socket.destroy();
    }
  }

  #load(): Promise<KubeletServer> {
    return (this.#server ??= import("./server.ts").then((module) => new module.KubeletServer(this.#context)));
  }
}
