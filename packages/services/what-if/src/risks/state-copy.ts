/** Runs the predictions behind the risks. Loaded on first use. */
import type { NodeId, ServiceHost } from "@revoada/fabric";
import { recordOf } from "@revoada/standby/internal";
import { fieldOf } from "@revoada/utils";
import { copyLabel, standbyKind } from "@revoada/workload/internal/objects";
import { predictInThread, snapshotOf } from "../ask.ts";
import { controlPlaneAfter } from "../engine/quorum.ts";
import type { Snapshot } from "../snapshot.ts";
import { readDataFacts } from "./data-facts.ts";
import { digestOf } from "./digest.ts";
import { plaintextWarnings, readPodRouters } from "./plaintext.ts";
import { assess, type Assessment, withoutNamespaces } from "./report.ts";
import type { StateCopy } from "./standing-answer.ts";
import { warningsOf } from "./warnings.ts";

function liveNames({ nodes }: Snapshot): readonly string[] {
  return nodes.flatMap(({ name, isAlive }) => (isAlive ? name : []));
}

/** A copy has local volumes, and nobody depends on it. */
async function namesOfCopies({ objects, signal }: ServiceHost): Promise<readonly string[]> {
  const { items } = await objects.list({ group: "", kind: "Namespace" }, { consistency: "stale", signal });
  return items.flatMap((item) => (fieldOf(fieldOf(item.value["metadata"], "labels"), copyLabel) ? item.ref.name : []));
}

export async function copyState(host: ServiceHost): Promise<StateCopy> {
  const { objects, signal } = host;
  const snapshot = await snapshotOf(host, signal);
  const { items } = await objects.list(standbyKind, { revision: snapshot.revision, consistency: "stale", signal });
  const records = items.flatMap((item) => recordOf(item) ?? []);
  const losses = liveNames(snapshot).map((name) => [name]);
  const warnings = [
    ...plaintextWarnings(await readPodRouters(host)),
    ...warningsOf(await readDataFacts(host, snapshot.repository !== undefined, records)),
  ];
  return {
    digest: digestOf(snapshot, records) + JSON.stringify(warnings),
    async assess() {
      const predictions = await predictInThread(host, snapshot, losses, signal);
      return {
        ...assess(withoutNamespaces(predictions, await namesOfCopies(host))),
        warnings,
      };
    },
  };
}

/** The risks once a node has left: it hands its vote on, and is then lost together with each of the others. */
export async function assessLeave(host: ServiceHost, node: NodeId): Promise<Assessment | undefined> {
  const snapshot = await snapshotOf(host, host.signal);
  const leaving = snapshot.nodes.find(({ id }) => id === node)?.name;
  if (leaving === undefined) return undefined;
  const { formation } = controlPlaneAfter(snapshot, new Set([leaving]));
  const pairs = liveNames(snapshot)
    .filter((name) => name !== leaving)
    .map((name) => [leaving, name]);
  const after = { ...snapshot, formation, logVoters: undefined };
  const [alone, ...predictions] = await predictInThread(host, after, [[leaving], ...pairs], host.signal);
  // What depends on the leaving node alone is its own risk, and not one of each other node.
  const own = new Set(alone?.outages.map(({ id }) => id));
  const further = predictions.map(({ lost, outages, doubts }) => ({
    doubts,
    lost: lost.filter((name) => name !== leaving),
    outages: outages.filter(({ id }) => !own.has(id)),
  }));
  return assess(alone?.survives === false ? [alone, ...further] : further);
}
