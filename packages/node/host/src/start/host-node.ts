import { join, resolve } from "node:path";
import { type FabricError, silentLogger } from "@revoada/fabric";
import { nodeDisk } from "@revoada/fabric/node";
import { type ClusterDeclaration, ClusterMember } from "@revoada/formation";
import { ClusterClock, disposeAll, FailureMonitor, onIgnoredDefect, RepeatedLines } from "@revoada/utils";
import type { Rule } from "../audit/call.ts";
import { audited, overlay } from "../audit/intercept.ts";
import { DataDirectory, readNodeFile } from "../data-directory/data-directory.ts";
import { ballastName, dataPaths } from "../data-directory/paths.ts";
import { Stamp } from "../data-directory/stamp.ts";
import { defaultStateCheckSeconds } from "../defaults.ts";
import { NotInitialisedError } from "../errors.ts";
import type { HostParts, PeerFace } from "../host-parts.ts";
import { AdminEndpoint } from "../monitoring/admin-endpoint.ts";
import { createMetrics } from "../monitoring/metrics.ts";
import { type CoreNode, type NodeParts, NodeProcess, rootOf } from "../node-process.ts";
import { NodeServices } from "../node-services.ts";
import { checkOptions, type CoreOptions, declarationToFound } from "../options.ts";
import { Ballast } from "../services/disk/ballast.ts";
import { ownServices } from "../services/own-services.ts";
import { TaskRunner } from "../thread/task-runner.ts";
import { Forks } from "./forks.ts";
import { memberLayers } from "./layers.ts";
import { parseJoinToken, prepareNode } from "./prepare.ts";
import type { PrepareOptions } from "./prepared-node.ts";

/** A running node. */
export interface HostedNode extends CoreNode {
  /** Wraps the API of a feature, so that the calls that `rules` name go into the audit log like those of this handle. */
  audited<Api extends object>(api: Api, rules: { readonly [Name in keyof Api]?: Rule }): Api;
}

/** Starts the node of a data directory, founding or joining a cluster if it has none. On failure, everything that it acquired is released. */
export async function hostNode(
  options: CoreOptions,
  { layers, peerFace, declaredFace, features }: HostParts,
): Promise<HostedNode> {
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
    const services = [...features.services, ...ownServices(), ...(config.services ?? [])];
    return NodeServices.create(features, services, declared === undefined ? faces : [declared, ...faces]);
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
      peerFace,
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
  peerFace: PeerFace,
  failures: FailureMonitor,
  taken: AsyncDisposableStack,
): Promise<HostedNode> {
  const { config, layers, data, node, disk, clock, random, logger, metrics } = parts;
  const { promise: damaged, resolve: onDamage } = Promise.withResolvers<FabricError>();
  const { sink = "file" } = config.audit ?? {};
  const audit = sink === "none" ? undefined : (await import("../audit/node-audit.ts")).openNodeAudit(sink, parts);
  if (audit !== undefined) taken.use(audit.log);
  const forks = new Forks(data.paths);
  const diskGauge = taken.use(new Ballast(join(data.paths.directory, ballastName), clock, logger));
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
    ...memberLayers({ ...parts, peerFace, forks, diskGauge, onDamage }),
    failingTasks: () => failures.failingTasks(),
    rollback: stamp.rollback,
    stateCheck: { intervalMs: config.stateCheckMs ?? 1000 * defaultStateCheckSeconds, onDiverged },
    onDeclared: (declaration) => running.declared(declaration),
  });
  const running: NodeProcess = new NodeProcess({ ...parts, cluster, audit }, taken);
  await running.start();
  void damaged.then((error) => running.fail(error));
  const handle: CoreNode = audit?.handle(running) ?? running;
  return overlay(handle as HostedNode, {
    audited: (api, rules) => (audit === undefined ? api : audited<typeof api>(api, rules, () => audit.recorder)),
  });
}
