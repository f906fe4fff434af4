import type { Logger } from "@revoada/fabric";
import {
  publishedPorts,
  restoreScript,
  withDockerRules,
  withoutDockerRules,
} from "../core/host-firewall/docker-rules.ts";
import type { HostPort } from "../core/port-rules.ts";
import type { Listener } from "../core/listener.ts";
import { listIptables, restoreIptables } from "./iptables.ts";

async function rewrite(change: (listing: string) => string): Promise<void> {
  for (const table of await listIptables("filter")) {
    const script = restoreScript(table.listing, change(table.listing));
    if (script !== "") await restoreIptables(table, script);
  }
}

export function removeDockerRules(): Promise<void> {
  return rewrite(withoutDockerRules);
}

/** A listener on one address leaves the others to a host port that has all. */
function isTakenBy(listeners: readonly Listener[], { protocol, hostIp, hostPort }: HostPort): boolean {
  return listeners.some(
    (one) => one.protocol === protocol.toLowerCase() && one.port === hostPort && ["", hostIp].includes(one.address),
  );
}

/** Shares the host's firewall and ports with Docker. */
export class DockerRules {
  readonly #logger: Logger | undefined;
  #hasFailed = false;
  #yielded: ReadonlySet<number> = new Set();

  constructor(logger: Logger | undefined) {
    this.#logger = logger;
  }

  /** The host ports of pods that Docker has kept. */
  get yielded(): readonly number[] {
    return [...this.#yielded];
  }

  /** Adds, repairs or removes this package's rules in the chain `DOCKER-USER`. Never rejects, because Services must be updated without them too. */
  async sync(): Promise<void> {
    try {
      await rewrite(withDockerRules);
      this.#hasFailed = false;
    } catch (error) {
      if (!this.#hasFailed) this.#logger?.warn("failed to update the rules in Docker's chain", { error });
      this.#hasFailed = true;
    }
  }

  /** The host ports that Docker does not publish. It keeps the others, whichever came first. */
  async yieldHostPorts(ports: readonly HostPort[], listeners: readonly Listener[]): Promise<readonly HostPort[]> {
    // Docker listens on its ports also without its proxy, and that is cheaper to find out.
    const tables = ports.some((port) => isTakenBy(listeners, port)) ? await listIptables("nat") : [];
    const published = tables.flatMap(({ listing }) => publishedPorts(listing));
    const taken = ports.filter((port) => isTakenBy(published, port));
    for (const { hostPort, protocol, address } of taken.filter((port) => !this.#yielded.has(port.hostPort)))
      this.#logger?.warn("a pod does not get its host port, which Docker publishes", { hostPort, protocol, address });
    this.#yielded = new Set(taken.map(({ hostPort }) => hostPort));
    return ports.filter((port) => !taken.includes(port));
  }
}
