import { mkdtemp } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { InvalidValueError } from "@revoada/fabric";
import type { ClusterDeclaration, RunningCluster } from "@revoada/formation";
import { ClusterAlreadyStartedError, ClusterNotStartedError } from "@revoada/formation/internal";
import { disposeAll, ignore, Mutex, refuseUnknown } from "@revoada/utils";
import { declaredFace } from "./builtin-faces.ts";
import { createNode, type CreateNodeOptions, defaultReadyMs, type Node } from "./create-node.ts";

const chosenOptions = ["directory", "bootstrap", "declaration", "join", "expect"] as const;
/** The options of `createNode` that a cluster in this process leaves to its user. */
export type LocalNodeOptions = Omit<CreateNodeOptions, (typeof chosenOptions)[number]>;

/** The nodes of a cluster in this process. */
export interface LocalOptions {
  /** Default: the fewest that the topology needs. */
  readonly count?: number;
  /** The options of each node, or a function of its index. */
  readonly each?: LocalNodeOptions | ((index: number) => LocalNodeOptions | Promise<LocalNodeOptions>);
}

/** Options of a cluster's start. */
export interface StartOptions {
  /** How long nodes in this process may take to form the cluster and serve their faces. Default: ten minutes. */
  readonly timeoutMs?: number;
}

/** Real nodes in this process, on loopback, in a temporary directory. */
export class LocalNodes implements AsyncDisposable {
  readonly #declaration: ClusterDeclaration;
  readonly #options: Required<LocalOptions>;
  readonly #nodes: Node[] = [];
  /** Present from the beginning of a start to that of a shutdown. */
  #taken: AsyncDisposableStack | undefined;
  #isRunning = false;
  /** Serializes starts and shutdowns. */
  readonly #mutex = new Mutex();

  constructor(declaration: ClusterDeclaration, options: LocalOptions) {
    const { name, minNodes } = declaration.topology;
    refuseUnknown("cluster", options, ["count", "each"]);
    const { count = minNodes, each = {} } = options;
    if (!Number.isInteger(count) || count < minNodes)
      throw new InvalidValueError("nodes", count, `a whole number from ${minNodes}, which ${name} needs`);
    this.#declaration = declaration;
    this.#options = { count, each };
  }

  get declaration(): ClusterDeclaration {
    return this.live()[0]?.cluster.declaration ?? this.#declaration;
  }

  live(): readonly Node[] {
    return this.#isRunning ? this.#nodes.filter(({ cluster }) => cluster.isRunning()) : [];
  }

  first(): Node {
    const [node] = this.live();
    if (node === undefined) throw new ClusterNotStartedError(this.#declaration.id());
    return node;
  }

  isRunning(): boolean {
    return this.#isRunning;
  }

  running(): RunningCluster {
    return this.first().cluster.running();
  }

  async start(options: StartOptions = {}): Promise<void> {
    if (this.#taken !== undefined) throw new ClusterAlreadyStartedError(this.#declaration.id());
    const taken = (this.#taken = new AsyncDisposableStack());
    await this.#mutex.run(() =>
      this.#start(taken, options).catch(async (error: unknown) => {
        this.#taken = undefined;
        // Report the original error rather than a cleanup failure.
        await disposeAll(taken).catch(ignore("the original error is thrown"));
        throw error;
      }),
    );
  }

  async shutdown(): Promise<void> {
    const taken = this.#taken;
    if (!this.#isRunning || taken === undefined) throw new ClusterNotStartedError(this.#declaration.id());
    this.#isRunning = false;
    this.#taken = undefined;
    await this.#mutex.run(() => disposeAll(taken));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#mutex.idle();
    await (this.#isRunning ? this.shutdown() : this.#mutex.idle());
  }

  async #start(taken: AsyncDisposableStack, { timeoutMs = defaultReadyMs }: StartOptions): Promise<void> {
    const untilMs = performance.now() + timeoutMs;
    const { count } = this.#options;
    const nodes = this.#nodes;
    const { removeTree } = await import("@revoada/utils/runtime");
    const root = await mkdtemp(join(tmpdir(), "revoada-"));
    taken.defer(() => removeTree(root));
    // All at once, since a node that is left alone waits for a quorum.
    taken.defer(async () => {
      await Promise.all(nodes.splice(0).map((node) => node.discard()));
    });
    for (let index = 0; index < count; index += 1) {
      const token = await nodes[0]?.joinToken({ uses: 1 });
      const entrance = { directory: join(root, String(index + 1)), declaration: this.#declaration, join: token };
      nodes.push(await createNode({ ...(await this.#optionsOf(index)), ...entrance, bootstrap: index === 0 }));
    }
    for (const node of nodes) await node.ready({ timeoutMs: untilMs - performance.now() });
    this.#isRunning = true;
  }

  async #optionsOf(index: number): Promise<LocalNodeOptions> {
    const { each } = this.#options;
    const { face, strategy } = this.#declaration;
    const { faces = [], ...own } = typeof each === "function" ? await each(index) : each;
    const chosen = chosenOptions.find((name) => name in own);
    if (chosen !== undefined)
      throw new InvalidValueError("nodeOptions", chosen, "no such option: createNode() starts a durable node");
    const isGiven = faces.some(({ protocol }) => protocol === face.kind.protocol);
    const declared = isGiven ? undefined : await declaredFace(face, true);
    const zones = "minZones" in strategy.placement ? strategy.placement.minZones : 1;
    return {
      name: `node-${index + 1}`,
      listen: "127.0.0.1:0",
      zone: zones > 1 ? `zone-${(index % zones) + 1}` : undefined,
      faces: declared === undefined ? faces : [declared, ...faces],
      ...own,
    };
  }
}
