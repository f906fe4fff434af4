/** What restored resources refer to and no snapshot holds, and whether the cluster has it. */
import type { EncryptionReport } from "@revoada/access";
import { inventory, verbClient } from "@revoada/builtin-services/internal/content-methods";
import type { ContentItem } from "@revoada/content-p2p/internal";
import { encryptionStatus } from "@revoada/host/internal/methods";
import { type VolumeLine, volumeList } from "@revoada/pod-host/internal/client";
import { messageOf } from "@revoada/utils";
import type { NodeClient } from "../client.ts";
import { type Paint, renderTable } from "./output.ts";

export interface SnapshotGap {
  readonly kind: "secret" | "image" | "file" | "volume";
  readonly name: string;
  readonly state: "present" | "missing" | "unknown";
  readonly detail: string;
}

const timeoutMs = 300_000;

function secretGaps({ unreadable }: EncryptionReport): readonly SnapshotGap[] {
  const detail = "no key: revoada encryption import, with the old encryption.key";
  return unreadable.map((name) => ({ kind: "secret", name: name.replace(/^Secret /, ""), state: "missing", detail }));
}

function contentGaps(items: readonly ContentItem[]): readonly SnapshotGap[] {
  return items.map(({ kind, name, isAvailable }) =>
    isAvailable
      ? { kind, name, state: "present", detail: "" }
      : {
          kind,
          name,
          state: "missing",
          detail: `no reachable node has it: ${kind === "image" ? "push" : "add"} it again`,
        },
  );
}

function volumeState({ kind, node, state, usedBytes }: VolumeLine): Pick<SnapshotGap, "state" | "detail"> {
  if (kind === "csi" || kind === "nfs") return { state: "unknown", detail: `on ${kind.toUpperCase()} storage` };
  if (state === "missing") return { state, detail: `node ${node} does not have its directory` };
  if (state === "node gone") return { state: "missing", detail: `node ${node} is not in this cluster` };
  if (usedBytes === undefined) return { state: "unknown", detail: `see revoada volume ls` };
  return { state: "present", detail: `on node ${node}, with its current data` };
}

function volumeGaps({ volumes }: { readonly volumes: readonly VolumeLine[] }): readonly SnapshotGap[] {
  return volumes
    .filter(({ kind }) => kind !== undefined)
    .map((line) => ({ kind: "volume", name: `${line.namespace}/${line.name}`, ...volumeState(line) }));
}

/** Never rejects, because the restore has succeeded: a failed check is a line too. */
export async function snapshotGaps({ control }: NodeClient, signal: AbortSignal): Promise<readonly SnapshotGap[]> {
  const options = { signal, timeoutMs };
  const check = <Answer>(
    kind: SnapshotGap["kind"],
    answer: Promise<Answer>,
    read: (answer: Answer) => readonly SnapshotGap[],
  ): Promise<readonly SnapshotGap[]> =>
    answer.then(read, (error: unknown) => [
      { kind, name: "*", state: "unknown", detail: `not checked: ${messageOf(error)}` },
    ]);
  const checks = await Promise.all([
    check("secret", encryptionStatus.call(control, undefined, options), secretGaps),
    check("image", inventory.call(verbClient(control), undefined, options), contentGaps),
    check("volume", volumeList.call(control, undefined, options), volumeGaps),
  ]);
  return checks.flat();
}

export function renderGaps(gaps: readonly SnapshotGap[], paint: Paint): string {
  const styles = { present: "green", missing: "red", unknown: "yellow" } as const;
  const rows = gaps.map(({ kind, name, state, detail }) => [kind, name, { text: state, style: styles[state] }, detail]);
  const table = renderTable(["KIND", "NAME", "HERE", "DETAIL"], rows, paint);
  return [
    ...(gaps.length === 0 ? [] : ["the snapshot refers to these and does not hold them:\n", table]),
    "kubeconfigs and tokens of another cluster are not valid here; revoada backup carries them, with keys, images and volumes\n",
  ].join("");
}
