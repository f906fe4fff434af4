import { type ClusterNode, type FaceControllerContext, type Formation, silentLogger } from "@revoada/fabric";
import { seededRandom, type VirtualClock, virtualClock } from "@revoada/fabric/memory";
import { isPodActive, lostSessionOf, type Node, PodPaths, type Service } from "@revoada/workload/internal/objects";
import { isPodReady, type Pod } from "@revoada/workload/objects";
import type { Baseline } from "./baseline.ts";
import { CatalogCopy } from "./catalog-copy.ts";
import { Unknowns } from "./unknowns.ts";

/** Nothing outside a dry run ever answers it. */
const silence = (): Promise<never> => Promise.withResolvers<never>().promise;

/** A copy of the cluster in which some machines have died, at the monotonic time 0. */
export class World implements Disposable {
  readonly baseline: Baseline;
  readonly index: Baseline["index"];
  readonly lost: ReadonlySet<string>;
  readonly nodes: readonly ClusterNode[];
  /** What today's probes say about the remaining nodes. */
  readonly paths: PodPaths;
  readonly objects: CatalogCopy;
  readonly clock: VirtualClock;
  /** For the controllers that run in it. */
  readonly context: FaceControllerContext;
  readonly unknowns: Unknowns = new Unknowns();
  /** When each new pod has started, by uid. */
  readonly startedMs: Map<string, number> = new Map();
  readonly #alive: ReadonlySet<string | undefined>;
  readonly #end = new AbortController();

  constructor(baseline: Baseline, lost: ReadonlySet<string>, formation: Formation) {
    const { snapshot } = baseline;
    this.baseline = baseline;
    this.index = baseline.index;
    this.lost = lost;
    const hasSession = (name: string): boolean =>
      lostSessionOf(this.index.usable<Node>({ kind: "Node", name })) === undefined;
    this.nodes = snapshot.nodes.map(({ silence: _silence, ...node }) => ({
      ...node,
      isAlive: node.isAlive && !lost.has(node.name) && hasSession(node.name),
    }));
    this.paths = new PodPaths(this.nodes, formation);
    this.#alive = new Set(this.nodes.filter(({ isAlive }) => isAlive).map(({ name }) => name));
    this.objects = new CatalogCopy(baseline.objects, snapshot.revision, baseline.codec);
    this.clock = virtualClock({ wallMs: snapshot.wallMs });
    this.context = {
      objects: this.objects,
      nodes: {
        formation: () => formation,
        membership: () => snapshot.membership,
        leader: () => snapshot.leader,
        list: () => this.nodes,
        onChange: () => () => undefined,
        order: silence,
      },
      agents: { open: silence },
      access: {
        certificateAuthority: silence,
        serverCertificate: silence,
        signClient: silence,
        issueToken: silence,
        verifyToken: silence,
        tokenKeys: silence,
      },
      clock: this.clock,
      random: seededRandom(1).fork("what-if"),
      logger: silentLogger,
      signal: this.#end.signal,
    };
  }

  isAlive(node: string | undefined): boolean {
    return this.#alive.has(node);
  }

  isServing(pod: Pod): boolean {
    return (
      this.isAlive(pod.spec.nodeName) &&
      isPodActive(pod) &&
      (isPodReady(pod) || this.startedMs.has(pod.metadata.uid ?? ""))
    );
  }

  /** The pods that answer for a Service now. Undefined if it has no selector. */
  backendsOf({ metadata, spec }: Service): readonly Pod[] | undefined {
    const matchLabels = spec?.selector ?? {};
    if (Object.keys(matchLabels).length === 0) return undefined;
    return this.index.podsMatching(metadata.namespace, { matchLabels }).filter((pod) => this.isServing(pod));
  }

  [Symbol.dispose](): void {
    this.#end.abort();
  }
}
