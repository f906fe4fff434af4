/** A replica's copy of the stored state, for answers from memory. */
import type { Revision, ServiceHost } from "@revoada/fabric";
import { privateCatalog } from "@revoada/fabric/objects";
import { hasReplica } from "@revoada/service-kit/internal";
import { keepWatching, Notifier, whenAborted } from "@revoada/utils";
import { serviceName } from "./gossip.ts";
import { Store, type Stored } from "./store.ts";

const progressMs = 3_600_000;
const allKeys = { start: Uint8Array.of(), end: Uint8Array.of(255) };

type MirrorHost = Pick<ServiceHost, "node" | "nodes" | "catalog" | "clock" | "logger" | "signal">;

export class Mirror {
  /** Empty on a node without a replica. */
  state: Stored = { revision: 0 };
  /** Also notified when a member has changed. */
  readonly changed: Notifier = new Notifier();

  /** Runs until the host's signal aborts. */
  follow(host: MirrorHost): Promise<void> {
    whenAborted(
      host.signal,
      host.nodes.onChange(() => this.changed.notify()),
    );
    const isReplica = (): boolean => hasReplica(host, host.node.id);
    return keepWatching("cannot watch the reboots", host, async () => {
      await this.changed.until(isReplica, host.signal);
      const end = new AbortController();
      const signal = AbortSignal.any([end.signal, host.signal]);
      try {
        await Promise.race([this.#watch({ ...host, signal }), this.changed.until(() => !isReplica(), signal)]);
      } finally {
        end.abort();
        if (!isReplica()) this.state = { revision: 0 };
      }
    });
  }

  async #watch(host: MirrorHost): Promise<void> {
    const { catalog, signal } = host;
    const refresh = async (): Promise<void> => {
      this.state = await new Store(host).read("stale");
      this.changed.notify();
    };
    const fromRevision = (catalog.revision() + 1) as Revision;
    await refresh();
    const request = { ...allKeys, fromRevision, progressMs, signal, previous: false, resetEntries: false };
    for await (const batch of privateCatalog(catalog, serviceName).watch(request))
      if (batch.type !== "progress") await refresh();
  }
}
