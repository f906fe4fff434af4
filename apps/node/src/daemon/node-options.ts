/** Translates settings into options of `createNode`. */
import { appChecks } from "@revoada/apps";
import {
  backups,
  containers,
  content,
  csi,
  devicePlugins,
  type DiscoverySource,
  dns,
  libp2p,
  nfs,
  type NodeOptions,
  type NodeService,
  processes,
  seeds,
  workloads,
} from "@revoada/cluster";
import { defaultPodRange } from "@revoada/fabric/internal";
import type { HistoryLimits } from "@revoada/formation";
import { appHistories } from "@revoada/history";
import type { AskedExpectation } from "@revoada/host";
import { parseExpectedNodes, parseJoinToken } from "@revoada/host/internal";
import { readBounded } from "@revoada/host/internal/client";
import { automaticHttps } from "@revoada/https";
import { notifications } from "@revoada/notify";
import { reboots } from "@revoada/reboot";
import { standbyVolumes } from "@revoada/standby";
import { hostOf } from "@revoada/utils";
import { risks, whatIf } from "@revoada/what-if";
import { searchPortOf } from "../address/own-address.ts";
import { looksLikePath } from "../config/config.ts";
import type { NodeConfig } from "../config/node-config.ts";
import { readTextFile } from "../config/text-file.ts";
import { ConfigInvalidError } from "../errors.ts";
import { contains } from "../setup/host-address.ts";
import { traefikGuards } from "../manifests/traefik-guards.ts";
import { traefikWatch } from "../manifests/traefik-watch.ts";
import { declare } from "./declare.ts";
import { rebootOptionsOf } from "./reboot-options.ts";

const maxPeersFileBytes = 64 * 1024;
const maxSecretFileBytes = 4096;
const maxTokenFileBytes = 16 * 1024;

/** Reads how the node comes to its cluster. Rejects with a declaration error, `TOKEN_INVALID` or a file error. */
export async function entranceOf(config: NodeConfig): Promise<Pick<NodeOptions, "declaration" | "join" | "expect">> {
  const expect = await readExpectation(config);
  const declaration = config.bootstrap || expect !== undefined ? await declare(config) : undefined;
  return { expect, declaration, join: config.join === undefined ? undefined : await readToken(config.join) };
}

/** The text of a token, given as itself or as a path. */
export async function readToken(given: string): Promise<string> {
  const text = looksLikePath(given) ? (await readTextFile(given, maxTokenFileBytes)).trim() : given;
  parseJoinToken(text);
  return text;
}

/** Reads the `--bootstrap-expect` files, if configured. */
async function readExpectation(config: NodeConfig): Promise<AskedExpectation | undefined> {
  const { bootstrapExpect, expectPeers, expectSecret } = config;
  if (bootstrapExpect === undefined || expectPeers === undefined || expectSecret === undefined) return undefined;
  const text = await readTextFile(expectPeers, maxPeersFileBytes);
  const secret = Buffer.from(await readBounded(expectSecret, maxSecretFileBytes))
    .toString("latin1")
    .trim();
  return {
    count: bootstrapExpect,
    nodes: parseExpectedNodes(text, expectPeers),
    secret: Buffer.from(secret, "latin1"),
  };
}

function publicAddressOf({ publicAddress, podRange = defaultPodRange }: NodeConfig): string | undefined {
  if (publicAddress !== undefined && contains(podRange, publicAddress))
    throw new ConfigInvalidError("publicAddress", `${publicAddress} is in the pod range ${podRange}`);
  return publicAddress;
}

/** The options that need no file to be read. */
export function plainOptionsOf(config: NodeConfig): NodeOptions {
  const { listen, advertise, adminListen, name, zone, rack, upgradeVersion, leaseReads, stateCheckSeconds } = config;
  return {
    ...{ listen, advertise, adminListen, name, zone, rack, upgradeVersion, leaseReads },
    dialBack: config.dialBack && config.dialBack === "on",
    publicAddress: publicAddressOf(config),
    directory: config.dataDir,
    voteOnly: config.voteOnly,
    discovery: discoveryOf(config),
    history: historyOf(config),
    chainArchive: { directory: config.chainArchiveDir, keepBlocks: config.chainKeepBlocks },
    snapshots: { keep: config.snapshotKeep, intervalMs: config.snapshotSeconds && 1000 * config.snapshotSeconds },
    retention: { eventMs: config.eventSeconds && 1000 * config.eventSeconds, incidents: config.incidentKeep },
    audit: { sink: config.audit, maxBytes: config.auditSize },
    faceMemoryBytes: config.faceMemory,
    stateCheckMs: stateCheckSeconds === undefined ? undefined : 1000 * stateCheckSeconds,
  };
}

export function servicesOf(config: NodeConfig): readonly NodeService[] {
  const { processes: mode = "off", processIds = [], cniConfigDir, resolvConf } = config;
  const ids = processIds.map((range) => range.split("-").map(Number)).map(([from = 1, to = 0]) => ({ from, to }));
  const onHost = processes({ ownUser: mode === "own-user", ids });
  const standby = standbyVolumes({ poolDirectory: config.standbyDir, bytesPerSecond: config.standbyRate });
  return [
    content({
      registry: config.registry,
      mirrors: config.registryMirrors,
      quotaBytes: config.contentQuota,
      uploadBytesPerSecond: config.contentUploadLimit,
    }),
    standby.service,
    workloads({
      // With processes off, a node that leaves still stops those of an earlier start.
      runtimes: [
        mode === "off" ? { ...onHost, open: async () => undefined } : onHost,
        containers({ socket: config.containers, logs: config.containerLogs }),
      ],
      volumes: [csi({ kubeletDirectory: config.kubeletDir }), nfs(), standby.plugin],
      devices: devicePlugins({ kubeletDirectory: config.kubeletDir }),
      network: { mode: config.podNetwork, range: config.podRange, cniConfigDir, resolvConf },
      addresses: {
        interface: config.addressInterface,
        hook: config.addressHook,
        loadBalancer: config.loadBalancer && config.loadBalancer === "on",
      },
      diskReserveBytes: config.diskReserve,
      memoryReserveBytes: config.memoryReserve,
      metricsListen: config.metricsListen,
    }),
    backups(),
    whatIf(),
    risks(),
    automaticHttps(),
    appChecks(),
    appHistories(),
    traefikWatch(),
    traefikGuards(),
    notifications(),
    reboots(rebootOptionsOf(config)),
  ];
}

/** `at` is where the node listens. One that follows its link uses mDNS on that link, also unasked while it looks for members. */
export function discoveryOf(config: NodeConfig, at?: string, isSearching = false): readonly DiscoverySource[] {
  const { seeds: addresses = [], discover = [], libp2pListen: listen, libp2pPeers: peers = [] } = config;
  const mdns = isSearching || discover.includes("mdns");
  const isOnLink = mdns && config.interface !== undefined && at !== undefined;
  const onLink = isOnLink ? { mdnsAddress: hostOf(at), port: searchPortOf(config) } : {};
  return [
    ...(addresses.length > 0 ? [seeds(addresses)] : []),
    ...discover.filter((source) => source.startsWith("dns:")).map((source) => dns(source.slice("dns:".length))),
    ...(mdns || listen !== undefined || peers.length > 0 ? [libp2p({ mdns, listen, peers, ...onLink })] : []),
  ];
}

function historyOf({ historyRevisions, historySeconds, historySize }: NodeConfig): HistoryLimits {
  return {
    ...(historyRevisions === undefined ? {} : { keepRevisions: historyRevisions }),
    ...(historySeconds === undefined ? {} : { keepMs: historySeconds * 1000 }),
    ...(historySize === undefined ? {} : { maxBytes: historySize }),
  };
}
