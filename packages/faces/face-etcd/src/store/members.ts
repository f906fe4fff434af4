import type { ClusterNode, ReadOptions, Revision, ServedFaceContext } from "@revoada/fabric";
import { encodeUtf8, keepWatching } from "@revoada/utils";
import { withPrefix } from "../core/key-range.ts";
import { hostOf, isLoopback, type Settings } from "../settings.ts";

/** A node gossips this while it serves the face. */
const servingFact = "face.etcd";
const maxPruned = 256;

/** The client URLs of the nodes that serve the face. Each node records its own. */
export class Members {
  readonly #context: ServedFaceContext;
  readonly #prefix: string;
  #url = "";

  /** Clients replace their endpoints by the list, so it has only listeners that they can use in the same way as this one. */
  constructor(context: ServedFaceContext, { auth, tls, host, advertise }: Settings) {
    const reach = isLoopback(advertise === undefined ? host : hostOf(advertise)) ? "loopback" : "network";
    this.#context = context;
    this.#prefix = `member/${tls ? "https" : "http"}-${auth ? "auth" : "open"}-${reach}/`;
  }

  /** Records this node's URL once there is a quorum, and again after a restore. Resolves when the face stops. */
  announce(url: string): Promise<void> {
    this.#url = url;
    const { keys, node, nodes, signal } = this.#context;
    const keyOf = (id: string): Uint8Array => encodeUtf8(this.#prefix + id);
    return keepWatching("failed to record the client URL", this.#context, async () => {
      const urls = await this.#urls({ signal });
      const known = new Set<string>([node.id, ...nodes.list().map(({ id }) => id)]);
      const gone = [...urls.keys()].filter((id) => !known.has(id)).slice(0, maxPruned);
      const then = [
        { type: "put", key: keyOf(node.id), value: encodeUtf8(url) } as const,
        ...gone.map((id) => ({ type: "delete", key: keyOf(id) }) as const),
      ];
      const { revision } = await keys.txn({ compare: [], then, else: [] }, { signal });
      // A node that has not heard of this one yet may prune it.
      for await (const batch of keys.watch({ start: keyOf(node.id), fromRevision: (revision + 1) as Revision, signal }))
        if (batch.type === "reset" || (batch.type === "events" && batch.events[0]?.type === "delete")) return;
    });
  }

  /** A node that is down stays in the list until the cluster evicts it. */
  async list(options: ReadOptions): Promise<readonly { readonly node: ClusterNode; readonly url: string }[]> {
    const { node: self, nodes } = this.#context;
    const urls = await this.#urls(options);
    return nodes.list().flatMap((node) => {
      if (node.id === self.id) return { node, url: this.#url };
      const url = urls.get(node.id);
      const isMember = node.isAlive
        ? node.facts.has(servingFact)
        : nodes.formation().nodes.get(node.id)?.state !== "failed";
      return url !== undefined && isMember ? { node, url } : [];
    });
  }

  async #urls(options: ReadOptions): Promise<ReadonlyMap<string, string>> {
    const { key: start, rangeEnd: end } = withPrefix(this.#prefix);
    const { entries } = await this.#context.keys.range({ start, end }, options);
    return new Map(
      entries.map(({ key, value }) => [
        Buffer.from(key.subarray(start.length)).toString(),
        Buffer.from(value).toString(),
      ]),
    );
  }
}
