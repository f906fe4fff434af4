import type { AnnexRecord } from "@revoada/fabric";
import { writeCounter } from "@revoada/utils";
import { RaftBadSnapshotError } from "../errors.ts";
import { counterBytes } from "./core/bytes.ts";
import { defaultSessionLimits } from "./core/limits.ts";
import {
  decodeSessionLimits,
  decodeSessionRecord,
  encodeSessionLimits,
  encodeSessionRecord,
  snapshotOf,
} from "./core/table-codec.ts";
import type { SessionRecord, SessionTable } from "./core/table.ts";

/** One record holds the limits, each other one a session. */
const limitsKey = Uint8Array.of(0);

function keyOf(session: number): Uint8Array {
  const key = new Uint8Array(1 + counterBytes);
  key[0] = 1;
  writeCounter(key, 1, session);
  return key;
}

/** What the last step has changed, as records. */
export function annexOf(table: SessionTable): readonly AnnexRecord[] {
  const { limits, changed, removed } = table.takeChanges();
  return [
    ...(limits === undefined ? [] : [{ key: limitsKey, value: encodeSessionLimits(limits) }]),
    ...changed.map((session) => ({ key: keyOf(session.id), value: encodeSessionRecord(session) })),
    ...removed.map((id) => ({ key: keyOf(id), value: undefined })),
  ];
}

/** Loads the table from a machine's annex. Throws `RAFT_BAD_SNAPSHOT` for malformed records. */
export function loadAnnex(table: SessionTable, records: Iterable<AnnexRecord & { readonly value: Uint8Array }>): void {
  const sessions: SessionRecord[] = [];
  let limits = defaultSessionLimits;
  for (const { key, value } of records) {
    if (key.length === 1 && key[0] === 0) {
      limits = decodeSessionLimits(value);
      continue;
    }
    const session = decodeSessionRecord(value);
    if (Buffer.compare(key, keyOf(session.id)) !== 0)
      throw new RaftBadSnapshotError(`session ${session.id} is stored under the wrong key`);
    sessions.push(session);
  }
  table.load(
    snapshotOf(
      limits,
      sessions.toSorted((left, right) => left.lastIndex - right.lastIndex),
    ),
  );
}
