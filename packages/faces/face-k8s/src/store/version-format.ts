import type { ResourceRef, Revision, ServedFaceContext } from "@revoada/fabric";
import { endOfRevision, formatVersion, positionOf } from "../api/resource-version.ts";

/** The revision that created this key is the first whose versions have a position. */
const markerKey = new TextEncoder().encode("positioned-versions");

/** Writes resource versions. An object that has not changed since the cluster began to issue positions keeps its bare revision. */
export class VersionFormat {
  #since = Number.POSITIVE_INFINITY;

  /** True once lists have a position. */
  get hasPositions(): boolean {
    return Number.isFinite(this.#since);
  }

  /** The version of an object that changed at `revision`. */
  ofObject(revision: Revision, ref: ResourceRef): string {
    return formatVersion(revision < this.#since ? { revision } : { revision, position: positionOf(ref) });
  }

  /** The version of a list or a bookmark, which includes all of `revision`. */
  ofList(revision: Revision): string {
    return formatVersion(this.hasPositions ? { revision, position: endOfRevision } : { revision });
  }

  /** Reads the switch, and makes it if no node has. */
  async start(context: ServedFaceContext): Promise<void> {
    const marker = await context.keys.get(markerKey, { signal: context.signal });
    if (marker !== undefined) this.#since = marker.createRevision;
    else await this.#mark(context);
  }

  async #mark({ keys, signal }: ServedFaceContext): Promise<void> {
    const { revision, results } = await keys.txn(
      {
        compare: [{ key: markerKey, target: "version", is: "=", value: 0 }],
        then: [{ type: "put", key: markerKey, value: new Uint8Array(0) }],
        else: [{ type: "get", key: markerKey }],
      },
      { signal },
    );
    const [result] = results;
    this.#since = (result?.type === "get" ? result.entries[0]?.createRevision : undefined) ?? revision;
  }
}
