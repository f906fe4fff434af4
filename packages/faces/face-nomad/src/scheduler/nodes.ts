import { parseQuantity } from "@revoada/utils";
import {
  conditionOf,
  diskPressureTaint,
  firstIdOf,
  networkTaint,
  type Node,
  notReadyTaint,
  providerPrefix,
  unreachableTaint,
} from "@revoada/workload/internal/objects";
import { type Fields, mapValues } from "../decode.ts";
import { apiGroup, formatUuid, nomadVersion, region } from "../names.ts";
import { type ClientNode, isLive, newRecord } from "../state/records.ts";
import type { Transaction } from "../state/transaction.ts";
import { isoTime } from "../time.ts";
import { lostAtMs } from "./lost-after.ts";

/** Nomad counts CPU in MHz and the cluster in cores. Every core is worth this much. */
export const coreMHz = 2500;
export const mebibyte = 1_048_576;
export const metaPrefix: string = `meta.${apiGroup}/`;
const volumePrefix = `volume.${apiGroup}/`;
const keptEvents = 10;

export function withPrefix(prefix: string, fields: Fields<string>): Fields<string> {
  return Object.fromEntries(Object.entries(fields).map(([key, value]) => [prefix + key, value]));
}

/** The entries whose key starts with `prefix`, without it. */
export function underPrefix(prefix: string, fields: Fields<string> = {}): Fields<string> {
  return Object.fromEntries(
    Object.entries(fields).flatMap(([key, value]) =>
      key.startsWith(prefix) ? [[key.slice(prefix.length), value]] : [],
    ),
  );
}

export function datacenterOf(zone = "default"): string {
  return zone === "default" ? "dc1" : zone;
}

const knownProperties = new WeakMap<ClientNode, Fields<string>>();

/** What constraints and interpolations can refer to. */
export function propertiesOf(node: ClientNode): Fields<string> {
  const properties = knownProperties.getOrInsertComputed(node, () => ({
    ...withPrefix("attr.", node.Attributes),
    ...withPrefix("meta.", node.Meta),
    ...withPrefix("node.", {
      "unique.id": node.ID,
      "unique.name": node.Name,
      datacenter: node.Datacenter,
      class: node.NodeClass,
      pool: node.NodePool,
      region,
    }),
  }));
  return properties;
}

function attributesOf({ metadata, status }: Node, address: string, capacity: ClientNode["capacity"]): Fields<string> {
  const {
    operatingSystem = "linux",
    kernelVersion = "",
    architecture = "",
    osImage = operatingSystem,
  } = status?.nodeInfo ?? {};
  const runtimes = new Set(status?.runtimeHandlers?.map(({ name }) => name));
  return {
    "kernel.name": operatingSystem,
    "kernel.version": kernelVersion,
    "kernel.arch": architecture.replace("amd64", "x86_64").replace("arm64", "aarch64"),
    "os.name": osImage.replace(/ .*/, "").toLowerCase(),
    "cpu.arch": architecture,
    "cpu.numcores": String(Math.ceil(capacity.cpuMHz / coreMHz)),
    "cpu.frequency": String(coreMHz),
    "cpu.totalcompute": String(capacity.cpuMHz),
    "memory.totalbytes": String(capacity.memoryMB * mebibyte),
    "nomad.version": nomadVersion,
    "nomad.service_discovery": "true",
    "unique.hostname": metadata.name,
    "unique.network.ip-address": address,
    ...(runtimes.has("process") ? { "driver.raw_exec": "1", "driver.exec": "1" } : {}),
    ...(runtimes.has("cri") ? { "driver.docker": "1" } : {}),
  };
}

/** The runtime that starts nothing, on a node whose others work. */
function brokenRuntimeOf(spec: Node["spec"]): string | undefined {
  return spec?.taints?.find(({ key }) => key === notReadyTaint)?.value || undefined;
}

/** A restarting node stays `ready`. A lost one is `disconnected` until the last `lost_after` of its allocations ends. */
function standingOf(tx: Transaction, { spec, status }: Node, ID: string): Pick<ClientNode, "Status" | "silence"> {
  const ready = conditionOf(status?.conditions, "Ready");
  if (spec?.taints?.some(({ key }) => key === unreachableTaint)) {
    const isAwaited = tx.by("allocations", "node", ID).some((one) => isLive(one) && !tx.isDue(lostAtMs(tx, one) ?? 0));
    return { Status: isAwaited ? "disconnected" : "down", silence: "lost" };
  }
  if (ready?.reason === "NodeRestarting") return { Status: "ready", silence: "restarting" };
  const isUsable = ready?.status === "True" || brokenRuntimeOf(spec) !== undefined;
  return { Status: isUsable ? "ready" : "down", silence: null };
}

function describe(tx: Transaction, source: Node, current: ClientNode | undefined, ID: string): ClientNode {
  const { metadata, spec, status } = source;
  const marks = { ...metadata.labels, ...metadata.annotations };
  const amount = (name: string): number => parseQuantity(status?.allocatable?.[name]) ?? 0;
  const capacity = {
    cpuMHz: Math.floor(amount("cpu") * coreMHz),
    memoryMB: Math.floor(amount("memory") / mebibyte),
    diskMB: Math.floor(amount("ephemeral-storage") / mebibyte),
    pods: amount("pods"),
  };
  const brokenRuntime = brokenRuntimeOf(spec);
  const address = status?.addresses?.find(({ type }) => type === "InternalIP")?.address ?? "";
  return {
    ...(current ?? { ID, StatusUpdatedAt: 0, DrainStrategy: null, LastDrain: null, Events: [], ...newRecord }),
    Name: metadata.name,
    Datacenter: marks[`${apiGroup}/datacenter`] ?? datacenterOf(marks["topology.kubernetes.io/zone"]),
    NodeClass: marks[`${apiGroup}/class`] ?? "",
    NodePool: marks[`${apiGroup}/pool`] ?? "default",
    ...standingOf(tx, source, ID),
    SchedulingEligibility: spec?.unschedulable === true || current?.DrainStrategy ? "ineligible" : "eligible",
    Attributes: attributesOf(source, address, capacity),
    Meta: underPrefix(metaPrefix, marks),
    HostVolumes: mapValues(underPrefix(volumePrefix, marks), (path, Name) => ({
      Name,
      Path: path.replace(/:ro$/, ""),
      ReadOnly: path.endsWith(":ro"),
    })),
    address,
    capacity,
    taints: (spec?.taints ?? [])
      .filter(({ effect }) => effect !== "PreferNoSchedule")
      // The other built-in taints repeat the status and the eligibility.
      .filter(({ key }) => key === diskPressureTaint || !key.startsWith("node.kubernetes.io/"))
      .map(({ key }) => key)
      .concat(brokenRuntime === undefined ? [] : `${notReadyTaint}=${brokenRuntime}`)
      .concat(spec?.taints?.some(({ key }) => key === networkTaint.key) ? networkTaint.key : []),
  };
}

export function addNodeEvent(tx: Transaction, node: ClientNode, Subsystem: string, Message: string): void {
  const { Events } = tx.get("nodes", node.ID) ?? node;
  tx.patch("nodes", node, {
    Events: [...Events, { Message, Subsystem, Timestamp: isoTime(tx.nowMs), CreateIndex: tx.revision }].slice(
      -keptEvents,
    ),
  });
}

/** Nomad's id of a node: the first half of its first id in the cluster, as a UUID. */
export function clientId(node: Node | undefined): string {
  return formatUuid(firstIdOf(node));
}

/** Brings one node record up to date with its Node object. */
export function syncNode(tx: Transaction, source: Node): void {
  const current = tx.get("nodes", clientId(source));
  const node = tx.put("nodes", describe(tx, source, current, clientId(source)));
  if (current?.silence && !node.silence) tx.patch("nodes", node, { returnedMs: tx.nowMs });
  if (node.Status !== current?.Status) {
    const change = node.Status === "ready" ? "Node reregistered by heartbeat" : "Node heartbeat missed";
    tx.patch("nodes", node, { StatusUpdatedAt: Math.floor(tx.nowMs / 1000) });
    addNodeEvent(tx, node, "Cluster", current === undefined ? "Node registered" : change);
  }
  if (tx.get("pools", node.NodePool) === undefined)
    tx.put("pools", { Name: node.NodePool, Description: "", Meta: {}, ...newRecord });
}

/** Keeps one node record for each member of the cluster whose agent has registered. */
export function syncNodes(tx: Transaction): void {
  const sources = tx
    .all("kubeNodes")
    .filter(
      ({ spec, status }) => spec?.providerID?.startsWith(providerPrefix) && status?.allocatable && status.conditions,
    );
  const ids = new Set(sources.map(clientId));
  for (const source of sources) if (!tx.isFull) syncNode(tx, source);
  for (const { ID } of tx.all("nodes")) if (!ids.has(ID) && !tx.isFull) tx.delete("nodes", ID);
}

/** Eligibility is the Node's `unschedulable` flag, so it holds for every face. */
export function setEligible(tx: Transaction, node: ClientNode, isEligible: boolean): void {
  const source = tx.get("kubeNodes", node.Name);
  if (source !== undefined)
    syncNode(tx, tx.patch("kubeNodes", source, { spec: { ...source.spec, unschedulable: !isEligible } }));
}
