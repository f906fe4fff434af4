/** Whether a new node keeps its direct routes. Clouds and VPNs drop packets with the addresses of pods, and pass them inside VXLAN. */
import type { NetworkLayout } from "@revoada/pod-network/internal";
import type { PodPaths } from "@revoada/workload/internal/objects";

type DirectRoutes = "untried" | "failed" | "settled";

/** If VXLAN fails for this long too, direct routes are tried again: their fault may have been another, and may have passed. */
const retryDirectMs = 60_000;

/** True if both ends have their routes and forward, and still nothing gets through. */
function isDropped(paths: PodPaths, self: string, peer: string, route: "direct" | "vxlan"): boolean {
  const ends = [self, peer];
  if (!ends.every((end) => paths.outcome(end, end) === "works")) return false;
  return paths.outcome(self, peer) === route && paths.outcome(peer, self) === route;
}

/** Follows the probes of one node. */
export class RouteChoice {
  #failingSinceMs: number | undefined;

  /** What the node should now record of its direct routes. */
  next(current: DirectRoutes, self: string, { peers }: NetworkLayout, paths: PodPaths, nowMs: number): DirectRoutes {
    if (current === "settled") return current;
    const route = current === "untried" ? "direct" : "vxlan";
    const tried = [...peers].filter(([, peer]) => peer.route === route).map(([name]) => name);
    const works = tried.some((peer) => ["works", "lossy"].includes(paths.outcome(self, peer) ?? route));
    const fails = !works && tried.some((peer) => isDropped(paths, self, peer, route));
    this.#failingSinceMs = fails && current === "failed" ? (this.#failingSinceMs ?? nowMs) : undefined;
    if (current === "failed") return nowMs - (this.#failingSinceMs ?? nowMs) >= retryDirectMs ? "untried" : current;
    if (works) return "settled";
    return fails ? "failed" : current;
  }
}
