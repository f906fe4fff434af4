import { Cluster, type HistoryLimits } from "@revoada/cluster";
import type { FabricError, MachineStore } from "@revoada/fabric";
import { nodeDisk, systemClock, systemRandom } from "@revoada/fabric/node";
import { discardFileStore, fileStore } from "@revoada/catalog/file";
import type { NodeConfig } from "../../../../apps/node/src/config/config.ts";
import { defaultStateCheckSeconds } from "../../../../apps/node/src/config/parsers.ts";
import { DataDirectory, dataPaths, readNodeFile } from "../data-directory/data-directory.ts";
import { FaceDoesNotListenError, NotInitialisedError } from "../errors.ts";
import { preloadFaces } from "../../../../apps/node/src/faces/load.ts";
import { Forks } from "./forks.ts";
import { nodeLayers } from "./layers.ts";
import { createMetrics } from "../monitoring/metrics.ts";
import { ReleaseStack } from "../../../fabric/src/util/release-stack.ts";
import { NodeServices } from "../services.ts";
import { prepareNode, parseStartRequest } from "./prepare.ts";
import { rawFace, understoodDeclaration } from "../../../../apps/node/src/daemon/declare.ts";
import { AdminEndpoint } from "../monitoring/admin-endpoint.ts";
import { archiveOf, NodeProcess, rootOf, type RunningNode, type StartOptions } from "../node-process.ts";

export type { NodeEnd, RunningNode, StartOptions } from "../node-process.ts";

/**
 * Starts the node of a data directory, creating or joining a cluster if it has none.
 *
 * On failure, everything it acquired is released.
 */
export async function startNode(options: StartOptions): Promise<RunningNode> {
  const { config, signal, logger } = options;
  const asked = await parseStartRequest(config);
  // The declared face has no network endpoint.
  if (config.faceListen !== undefined) throw new FaceDoesNotListenError((asked.declaration?.face ?? rawFace).name);
  const isNew = asked.declaration !== undefined || asked.token !== undefined;
  if (!isNew && (await readNodeFile(dataPaths(config.dataDir))) === undefined)
    throw new NotInitialisedError(config.dataDir);
  // Released in reverse order when the start fails or the node stops.
  const taken = new ReleaseStack();
  try {
    const data = taken.use(await DataDirectory.open(config.dataDir));
    const [clock, random, metrics] = [systemClock(), systemRandom(), createMetrics()];
    const disk = nodeDisk(config.dataDir);
    // Bind before writing anything, so that a port conflict does not leave a new cluster on disk.
    const admin = new AdminEndpoint(metrics);
    taken.use(await admin.open(config.adminListen));
    await preloadFaces(config.faces ?? []);
    const node = await prepareNode({ ...asked, data, disk, clock, random, logger, metrics, signal });
    // The cluster takes ownership of both; closing twice is harmless.
    taken.defer(() => node.log.store.close());
    taken.defer(() => node.transport.shutdown());
    taken.use(node.finding);
    // A damaged store is refilled by the others; the only voter replays its log, or refuses to start.
    const { promise: damaged, resolve: onDamage } = Promise.withResolvers<FabricError>();
    const store = (): Promise<MachineStore> =>
      fileStore({ directory: data.paths.store, damaged: "replace", onDamage, logger, metrics });
    const forks = new Forks(data.paths);
    // Runs after the cluster has closed log and store.
    taken.defer(() => (forks.isFound ? forks.setAside({ disk, clock, random, logger }) : undefined));
    const own: { process?: NodeProcess } = {};
    const services = new NodeServices();
    const layers = nodeLayers({
      forks,
      duties: services.duties(random),
      encryption: services.encryption,
      nodePolicy: services.nodePolicy(config),
      largeValues: services.content.values,
      leaseReads: config.leaseReads ?? false,
      ...{ node, advertise: config.advertise, history: historyOf(config), store, disk, clock, random, logger, metrics },
      chain: config.chainArchiveDir === undefined ? undefined : archiveOf(config.chainArchiveDir, config),
      declarations: (bytes) => understoodDeclaration(bytes, own.process?.config ?? config),
      onDeclared: (declaration) => own.process?.declared(declaration),
    });
    let hasDiverged = false;
    // Runs after the cluster has closed the store.
    taken.defer(() => (hasDiverged ? discardFileStore(data.paths.store) : undefined));
    const onDiverged = (error: FabricError): void => {
      logger.error("state diverged; discarding the store", { error });
      hasDiverged = true;
      onDamage(error);
    };
    const intervalMs = 1000 * (config.stateCheckSeconds ?? defaultStateCheckSeconds);
    const cluster = new Cluster(node.declaration, { ...layers, stateCheck: { intervalMs, onDiverged } });
    const running = new NodeProcess(
      { ...options, data, node, clock, random, metrics, cluster, admin, services },
      taken,
    );
    own.process = running;
    await running.start();
    void damaged.then((error) => running.fail(error));
    return running;
  } catch (error) {
    await taken.release();
    throw rootOf(error);
  }
}

function historyOf({ historyRevisions, historySeconds }: NodeConfig): HistoryLimits {
  return {
    ...(historyRevisions === undefined ? {} : { keepRevisions: historyRevisions }),
    ...(historySeconds === undefined ? {} : { keepMs: historySeconds * 1000 }),
  };
}
