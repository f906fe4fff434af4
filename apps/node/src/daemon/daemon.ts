import { existsSync } from "node:fs";
import { createNode, type CreateNodeOptions, type Node, type NodeService } from "@revoada/cluster";
import { type Auditor, FabricError, type Logger } from "@revoada/fabric";
import { readNodeFile } from "@revoada/host";
import { dataPaths } from "@revoada/host/client";
import { NameChangedError, NotInitialisedError } from "@revoada/host/internal/client";
import { ignore, Mutex } from "@revoada/utils";
import { addressWatch } from "../address/address-watch.ts";
import { awaitListen } from "../address/await-address.ts";
import { formerAddress } from "../address/former-address.ts";
import { fixedAddressOf } from "../address/own-address.ts";
import { peerSearch } from "../address/peer-search.ts";
import type { LogLevel, NodeConfig } from "../config/node-config.ts";
import { facePlugins } from "../face-packages.ts";
import { packageServices } from "../service-packages.ts";
import { withFastResolution } from "../tuning/module-resolution.ts";
import { isLimited } from "./check-settings.ts";
import { checkMemberDeclaration, checkOperators, foundingOperators } from "./declare.ts";
import { discoveryOf, entranceOf, plainOptionsOf, servicesOf } from "./node-options.ts";
import { reloadSettings } from "./methods.ts";
import { compareSettings, discoverySettings, logReload, type ReloadReport } from "./reload.ts";
import { knownTopologies } from "./topologies.ts";
export type { NodeEnd } from "@revoada/host";

/** A running node. */
export interface RunningNode extends Pick<Node, "status" | "stop" | "leave" | "rotateKey" | "ended"> {
  /** Applies the reloadable settings. If any setting is invalid, rejects and changes nothing. */
  reload(): Promise<ReloadReport>;
  /** The settings in effect, with those that were reloaded. */
  settings?(): NodeConfig;
  /** True if the node has stopped because its link has another address. Start it again. */
  hasMoved?(): boolean;
}

export interface StartOptions {
  readonly config: NodeConfig;
  readonly logger: Logger;
  /** Abandons a start that is under way. */
  readonly signal: AbortSignal;
  /** Rereads the settings. Absent if they cannot be reloaded. */
  readonly reread?: () => Promise<NodeConfig>;
  /** Changes the log level. */
  readonly setLogLevel?: (level: LogLevel) => void;
}

/** What the daemon changes in a node while it runs. */
interface LiveState {
  config: NodeConfig;
  readonly listen: string | undefined;
  /** True while the node looks for missing members on its link. */
  isSearching: boolean;
  hasMoved: boolean;
  audit: Auditor | undefined;
  /** Serializes the changes. */
  readonly mutex: Mutex;
}

/** Starts the node that the settings describe, once the machine has its address. On failure, everything it acquired is released. */
export async function startNode(options: StartOptions): Promise<RunningNode> {
  const { config, signal, logger } = options;
  const { declaration, join, expect } = await entranceOf(config);
  const isNew = !existsSync(dataPaths(config.dataDir).node);
  const file = isNew ? undefined : await readNodeFile(dataPaths(config.dataDir));
  if ((declaration ?? join ?? file) === undefined) throw new NotInitialisedError(config.dataDir);
  const listen = await awaitListen(config, file?.listen, options);
  const live: LiveState = { config, listen, isSearching: false, hasMoved: false, audit: undefined, mutex: new Mutex() };
  const reload = (): Promise<ReloadReport> => live.mutex.run(async () => reloadNode(await starting, options, live));
  /** For SIGHUP. The control socket records its own calls. */
  const auditedReload = (): Promise<ReloadReport> => {
    const turn = reload();
    const record = (outcome: "ok" | "failed") => () => live.audit?.record({ caller: "local", verb: "reload", outcome });
    turn.then(record("ok"), record("failed"));
    return turn;
  };
  const settings: NodeService = {
    name: "settings",
    create: () => ({
      methods: [reloadSettings.handle(reload)],
      start({ auditor }) {
        live.audit = auditor("control");
        return undefined;
      },
    }),
  };
  const following = addressServices(live, () => starting, file?.listen);
  const builtIn = [...servicesOf(config), settings, ...following];
  const nodeOptions: CreateNodeOptions = {
    ...plainOptionsOf(config),
    listen,
    discovery: discoveryOf(config, listen),
    bootstrap: config.bootstrap,
    declaration,
    join,
    expect,
    logger,
    signal,
    operators: (founded) => foundingOperators(config, founded),
    faces: await facePlugins(config.faces ?? []),
    services: [...builtIn, ...(await packageServices(config.services ?? [], builtIn))],
    topologies: () => knownTopologies(config.topology, config.topologyPackages),
    async accept(committed, genesis) {
      if ((await checkMemberDeclaration(config, committed, genesis)) === "outdated")
        logger.warn("the cluster has switched; remove strategy and topology from this node's settings", {
          declaration: committed.id(),
        });
      if (isNew) await checkOperators(config, genesis, committed);
    },
    restarts: false,
  };
  const starting: Promise<Node> = withFastResolution(import.meta.url, () => createNode(nodeOptions));
  const members = { reload: auditedReload, settings: () => live.config, hasMoved: () => live.hasMoved };
  const node = await starting;
  if (config.voteOnly === true && isLimited(node))
    logger.warn("this vote-only node can never vote: it has joined with a worker or observer token");
  return Object.assign(node, members);
}

/** A node at a new address starts again, which renews all that depends on the address and keeps its programs running. */
function addressServices(
  live: LiveState,
  started: () => Promise<Node>,
  previous: string | undefined,
): readonly NodeService[] {
  const { listen } = live;
  const link = live.config.interface;
  const hasMoved = previous !== undefined && fixedAddressOf(previous) !== fixedAddressOf(listen);
  const onMove = (): void => {
    live.hasMoved = true;
    started().then((node) => node.stop(), ignore("the start reports its failure"));
  };
  const search = (isOn: boolean): Promise<void> =>
    live.mutex.run(async () => {
      await (await started()).rediscover(discoveryOf(live.config, listen, isOn));
      live.isSearching = isOn;
    });
  return [
    addressWatch({ link, hasMoved, onMove }),
    formerAddress(fixedAddressOf(previous), fixedAddressOf(listen ?? previous)),
    ...(link === undefined ? [] : [peerSearch({ hasMoved, search })]),
  ];
}

async function reloadNode(node: Node, options: StartOptions, live: LiveState): Promise<ReloadReport> {
  const { reread, setLogLevel, logger } = options;
  if (reread === undefined)
    throw new FabricError(
      "NODE_NOT_RELOADABLE",
      "the settings of this node cannot be read again: it was started by a program",
    );
  const next = await reread();
  if (next.name !== undefined && next.name !== node.name)
    throw new NameChangedError(node.name, next.name, live.config.dataDir);
  const { taken, report } = await compareSettings(live.config, next, node.cluster.declaration);
  if (report.changed.some(({ name }) => discoverySettings.includes(name)))
    await node.rediscover(discoveryOf(taken, live.listen, live.isSearching));
  live.config = taken;
  if (report.changed.some(({ name }) => name === "logLevel")) setLogLevel?.(taken.logLevel);
  await node.cluster.adoption().again();
  logReload(logger, report);
  return report;
}
