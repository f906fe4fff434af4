import { resolve } from "node:path";
import { type FabricError, type FabricFace, type FacePlugin, silentLogger } from "@revoada/fabric";
import { nodeDisk } from "@revoada/fabric/node";
import { type ClusterDeclaration, ClusterMember } from "@revoada/formation";
import { ClusterClock, disposeAll, FailureMonitor, onIgnoredDefect, RepeatedLines } from "@revoada/utils";
import type { Recorder } from "../audit/call.ts";
import type { Composition } from "../composition.ts";
import { DataDirectory, readNodeFile } from "../data-directory/data-directory.ts";
import { dataPaths } from "../data-directory/paths.ts";
import { Stamp } from "../data-directory/stamp.ts";
import { defaultStateCheckSeconds } from "../defaults.ts";
import { NotInitialisedError } from "../errors.ts";
import type { NodeLayers } from "../layers.ts";
import { AdminEndpoint } from "../monitoring/admin-endpoint.ts";
import { createMetrics } from "../monitoring/metrics.ts";
import { type CoreNode, type NodeParts, NodeProcess, rootOf } from "../node-process.ts";
import { NodeServices } from "../node-services.ts";
import { checkOptions, type CoreOptions, declarationToFound } from "../options.ts";
import { TaskRunner } from "../thread/task-runner.ts";
import { Forks } from "./forks.ts";
import { memberLayers } from "./layers.ts";
import { parseJoinToken, prepareNode } from "./prepare.ts";
import type { PrepareOptions } from "./prepared-node.ts";

/** What a composer gives the host beside the user's options. */
export interface HostParts {
  readonly layers: NodeLayers;
  /** The plugin for a declared face that none of the node's `faces` serves; undefined if it needs none. */
  readonly declaredFace?: (face: FabricFace) => Promise<FacePlugin | undefined>;
}

export interface StartedCore {
  readonly node: CoreNode;
  /** For further calls of the library user. Undefined without an audit log. */
  readonly recorder: Recorder | undefined;
}

/** Starts the node of a data directory, founding or joining a cluster if it has none. On failure, everything that it acquired is released. */
export async function startCore(
  options: CoreOptions,
  { layers, declaredFace }: HostParts,
  composition: Composition,
): Promise<StartedCore> {
  checkOptions(options);
  const config = { ...options, directory: resolve(options.directory) };
  const { directory, declaration, signal = new AbortController().signal } = config;
  const token = config.join === undefined ? undefined : parseJoinToken(config.join);
  if ((declarationToFound(config) ?? token ?? (await readNodeFile(dataPaths(directory)))) === undefined)
    throw new NotInitialisedError(
      directory,
      "pass `bootstrap: true` and a `declaration` to found one, or `join` to enter one",
    );
  const createServices = async ({ face }: ClusterDeclaration): Promise<NodeServices> => {
    const { faces = [] } = config;
    const declared = faces.some(({ protocol }) => protocol === face.kind.protocol)
      ? undefined
      : await declaredFace?.(face);
    return NodeServices.create(composition, declared === undefined ? faces : [declared, ...faces]);
  };
  // Released in reverse order when the start fails or the node stops.
  const taken = new AsyncDisposableStack();
  try {
    // Load and bind before writing anything, so that a missing package or a port conflict does not leave a new cluster on disk.
    const services = declaration && (await createServices(declaration));
    const data = taken.use(await DataDirectory.open(directory));
    const { random } = layers;
    const clock = new ClusterClock(layers.clock);
    const metrics = createMetrics();
    const failures = new FailureMonitor(config.logger ?? silentLogger, (task) =>
      metrics.count("revoada_defects_total", 1, { task }),
    );
    const { logger } = failures;
    // Without a logger, they stay warnings of the process.
    if (config.logger !== undefined) taken.defer(logIgnoredDefects(new RepeatedLines({ logger, clock })));
    const disk = nodeDisk(directory);
    const admin = new AdminEndpoint(metrics);
    if (config.adminListen !== undefined) taken.use(await admin.open(config.adminListen));
    const tasks = taken.use(new TaskRunner({ memoryBytes: config.faceMemoryBytes, logger, metrics }));
    for (const face of config.faces ?? []) tasks.preloadFace(face);
    const parts = { config, layers, token, data, disk, clock, random, logger, metrics, signal };
    const node = await prepareNode(parts);
    // The member takes ownership of both; closing twice is harmless.
    taken.defer(() => node.log.store.close());
    taken.defer(() => node.transport.shutdown());
    taken.use(node.discovery);
    return await run(
      { ...parts, node, admin, tasks, services: services ?? (await createServices(node.declaration)) },
      composition,
      failures,
      taken,
    );
  } catch (error) {
    await disposeAll(taken);
    throw rootOf(error);
  }
}

/** Logs one line a minute for each reason. Returns the function that ends it. */
function logIgnoredDefects(lines: RepeatedLines): () => void {
  return onIgnoredDefect((reason, error) => lines.write("error", "ignored a defect", reason, { reason, error }));
}

async function run(
  parts: PrepareOptions & Omit<NodeParts, "cluster">,
  composition: Composition,
  failures: FailureMonitor,
  taken: AsyncDisposableStack,
): Promise<StartedCore> {
  const { config, layers, data, node, disk, clock, random, logger, metrics } = parts;
  const { promise: damaged, resolve: onDamage } = Promise.withResolvers<FabricError>();
  const { sink = "file" } = config.audit ?? {};
  const audit = sink === "none" ? undefined : (await import("../audit/node-audit.ts")).openNodeAudit(sink, parts);
  if (audit !== undefined) taken.use(audit.log);
  const forks = new Forks(data.paths);
  const diskGauge = taken.use(composition.openDisk(data.paths.directory, clock, logger));
  let hasDiverged = false;
  // These run after the member has closed log and store.
  taken.defer(async () => {
    if (forks.isFound) await forks.setAside(layers, { disk, clock, random, logger, metrics });
  });
  taken.defer(async () => {
    if (hasDiverged) await layers.discardStore(data.paths.store);
  });
  const stamp = new Stamp(data.paths, logger);
  await stamp.check(node.origin.founding);
  // Released before a fork is set aside, whose mark it would replace.
  taken.use(stamp);
  const onDiverged = (error: FabricError): void => {
    logger.error("state diverged; discarding the store", { error });
    hasDiverged = true;
    onDamage(error);
  };
  const cluster = new ClusterMember(node.declaration, {
    ...memberLayers({ ...parts, forks, diskGauge, onDamage }),
    failingTasks: () => failures.failingTasks(),
    rollback: stamp.rollback,
    stateCheck: { intervalMs: config.stateCheckMs ?? 1000 * defaultStateCheckSeconds, onDiverged },
    onDeclared: (declaration) => running.declared(declaration),
  });
  const running: NodeProcess = new NodeProcess({ ...parts, cluster, audit }, taken);
  await running.start();
  void damaged.then((error) => running.fail(error));
  return { node: audit?.handle(running) ?? running, recorder: audit?.recorder };
}
